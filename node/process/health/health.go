// Package health finds out what a node cannot do.
//
// A Monitor repeats a probe of each operation that the node's symbols need, whether the node has symbols or not. An
// operation is suspected after one failure. It becomes a fault after failing for five seconds, and stays one until
// its probe succeeds. The node reports the result to the leader, which places symbols by it (package cluster).
package health

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"hedgehog/cluster"
	"hedgehog/exchange"
)

// retryPause is the pause after a failed probe. Like the probes' own intervals it is not round, so that they do not
// coincide with other timers in the simulation.
const retryPause = time.Second + 29*time.Microsecond

// ErrNoResult is returned by a probe that could not try its operation. The health stays as it is.
var ErrNoResult = errors.New("not probed")

// Probe tests an operation.
type Probe struct {
	Kind cluster.FaultKind
	// Failure says what does not work. The fault's text is Failure followed by the latest error.
	Failure string
	// Every is the pause after a success, and Timeout how long Try may take.
	Every, Timeout time.Duration
	// Slow returns the known cause of a timeout, or nil. It is optional.
	Slow func() error
	// Try tries the operation once. Its calls do not overlap.
	Try func(context.Context) error
}

// Config configures a Monitor.
type Config struct {
	Probes []Probe
	// Conditions are faults that other parts know for certain, so they count at once. Each returns the text of the fault,
	// or "" if there is none, and must not block.
	Conditions map[cluster.FaultKind]func() string
	// Changed is called when a probe's fault has begun or ended.
	Changed func()
	Now     func() time.Time
}

// Monitor knows the health of its node. Its methods are safe for concurrent use.
type Monitor struct {
	config Config
	log    *slog.Logger

	mu         sync.Mutex
	operations map[cluster.FaultKind]operation
}

// New returns a Monitor whose probes have not failed yet.
func New(c Config, log *slog.Logger) *Monitor {
	return &Monitor{config: c, log: log, operations: make(map[cluster.FaultKind]operation)}
}

// Health returns the current health.
func (m *Monitor) Health() (h cluster.Health) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, kind := range cluster.FaultKinds() {
		if condition := m.config.Conditions[kind]; condition != nil {
			m.operations[kind] = m.operations[kind].known(condition(), m.config.Now())
		}
		switch o := m.operations[kind]; {
		case o.faulty:
			h.Faults = append(h.Faults, cluster.Fault{Kind: kind, Text: o.text, Since: o.since})
		case o.failures > 0:
			h.Suspected = append(h.Suspected, kind)
		}
	}
	return h
}

// Run runs the probes until ctx ends, and returns the cause.
func (m *Monitor) Run(ctx context.Context) error {
	var probing sync.WaitGroup
	for _, p := range m.config.Probes {
		probing.Go(func() { m.repeat(ctx, p) })
	}
	probing.Wait()
	return context.Cause(ctx)
}

func (m *Monitor) repeat(ctx context.Context, p Probe) {
	for pause := retryPause; exchange.Sleep(ctx, pause) == nil; {
		if pause = p.Every; m.try(ctx, p) != nil {
			pause = retryPause
		}
	}
}

// try runs a probe once and records the result. A probe that ignores its context, as a write to a hanging disk does,
// fails again with each timeout until it returns.
func (m *Monitor) try(ctx context.Context, p Probe) error {
	began, late := m.config.Now(), fmt.Errorf("no answer within %s", p.Timeout)
	if p.Slow != nil {
		late = cmp.Or(p.Slow(), late)
	}
	limited, cancel := context.WithTimeout(ctx, p.Timeout)
	defer cancel()
	result := make(chan error, 1)
	go func() { result <- p.Try(limited) }()
	hanging := time.NewTicker(p.Timeout + retryPause)
	defer hanging.Stop()
	for {
		select {
		case err := <-result:
			if deadline, _ := limited.Deadline(); err != nil && !time.Now().Before(deadline) {
				err = late
			}
			if ctx.Err() == nil && !errors.Is(err, ErrNoResult) {
				m.record(p, began, err)
			}
			return err
		case <-hanging.C:
			m.record(p, began, late)
		}
	}
}

func (m *Monitor) record(p Probe, began time.Time, err error) {
	m.mu.Lock()
	before, after := m.operations[p.Kind], operation{}
	if err != nil {
		after = before.failed(p.Failure+": "+err.Error(), began, m.config.Now())
	}
	m.operations[p.Kind] = after
	m.mu.Unlock()
	switch {
	case after.faulty == before.faulty:
		return
	case after.faulty:
		m.log.Error("node is unhealthy", "fault", p.Kind, "error", err)
	default:
		m.log.Info("fault has ended", "fault", p.Kind)
	}
	m.config.Changed()
}
