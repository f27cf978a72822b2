package check

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy/audit"
)

// Path is that of the call with which nodes fetch each other's Statement.
const Path = "/evidence"

const (
	// shareEvery is how often nodes fetch each other's statements, and prompt their traders.
	shareEvery = 1250*time.Millisecond + 7*time.Microsecond
	// fetchTimeout is how long a node waits for a statement.
	fetchTimeout = 2 * time.Second
)

// Statement is what a node tells the others.
type Statement struct {
	Report  *audit.Report          `json:"report"` // the latest of any node
	Watches map[string]audit.Watch `json:"watches,omitempty"`
	// Reads reports whether the node takes its turn.
	Reads bool `json:"reads,omitempty"`
}

// validate returns an error for times that would keep the nodes from reading, or evidence from expiring.
func (s *Statement) validate(now exchange.Micros) error {
	r, latest := s.Report, now+audit.Every
	if r == nil {
		return errors.New("no report")
	}
	if r.Time < 0 || r.Time > latest || r.AllRead > r.Time || r.Next < r.Time || r.Next > r.Time+audit.MaxEvery {
		return fmt.Errorf("report of %d, with the next at %d and all symbols at %d: want times up to %d", r.Time, r.Next, r.AllRead, latest)
	}
	for symbol, w := range s.Watches {
		for book, at := range w.Answered {
			if at > latest {
				return fmt.Errorf("answer of %.40q of %.40q at %d: want a time up to %d", book, symbol, at, latest)
			}
		}
	}
	return nil
}

// Statement returns that of this node.
func (c *Checker) Statement() Statement {
	return Statement{Report: c.Report(), Watches: c.traders.Watches(), Reads: c.reads()}
}

// share fetches the statements of the other nodes and prompts the traders, until ctx ends.
func (c *Checker) share(ctx context.Context) error {
	prompted := c.Report()
	for {
		var fetching sync.WaitGroup
		for _, p := range c.cluster.Peers() {
			if p.Name != c.cluster.Name() {
				fetching.Go(func() { c.fetch(ctx, p.Name) })
			}
		}
		fetching.Wait()
		report := c.Report()
		c.traders.Prompt(report, prompted)
		prompted = report
		if err := exchange.Sleep(ctx, shareEvery); err != nil {
			return err
		}
	}
}

// fetch takes the statement of a node. If there is none, the one before stays until its evidence expires.
func (c *Checker) fetch(ctx context.Context, node string) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	var s Statement
	err := c.cluster.Get(ctx, node, Path, &s)
	if err == nil {
		err = s.validate(c.config.ExchangeTime())
	}
	if err != nil {
		c.log.Debug("evidence not fetched", "peer", node, "error", err)
		return
	}
	c.take(s.Report)
	c.traders.Observe(s.Watches)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.peers[node] = s
}

// statements returns the latest statement of each node, with only the watches for this one.
func (c *Checker) statements() map[string]Statement {
	all := map[string]Statement{c.cluster.Name(): {Watches: c.traders.Watches()}}
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.Copy(all, c.peers)
	return all
}

// Evidence returns a function that gives the evidence about a symbol, as it is now.
func (c *Checker) Evidence() func(symbol string) audit.Evidence {
	report, all, assignments, now := c.Report(), c.statements(), c.cluster.State().Assignments, c.config.ExchangeTime()
	c.mu.Lock()
	failed := c.failed > report.Time
	c.mu.Unlock()
	findings := make(map[string][]audit.Finding)
	for _, f := range report.Lasting() {
		findings[f.Symbol] = append(findings[f.Symbol], f)
	}
	return func(symbol string) audit.Evidence {
		owner := all[assignments[symbol].Node]
		watch, watched := owner.Watches[symbol]
		if !watched {
			watch.Halted, _ = c.symbols.Halted(symbol)
		}
		var liquidation *audit.Liquidation
		if l, reported := report.Liquidations[symbol]; reported {
			liquidation = &l
		}
		return audit.Evidence{
			Now: now, Checked: report.Fresh(now), Failed: failed, Findings: findings[symbol],
			Unpriced: slices.Contains(report.Unpriced, symbol), Liquidation: liquidation, Watch: watch,
			Assigned: exchange.MicrosOf(assignments[symbol].Since),
		}
	}
}
