package simulation_test

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/data/collector"
)

// delayWrite simulates a write to the machine's disk: it blocks while the disk is slow
// and fails while it is full.
func (inc *incarnation) delayWrite(what string) error {
	w := inc.machine.w
	w.mu.Lock()
	slow, full := inc.machine.slow, inc.machine.full
	w.mu.Unlock()
	if slow > 0 {
		wait := time.NewTimer(w.randomDuration(inc.name+" writes "+what, slow/2, slow))
		defer wait.Stop()
		select {
		case <-wait.C:
		case <-inc.ended:
		}
	}
	if full {
		return fmt.Errorf("write %s: %w", what, syscall.ENOSPC)
	}
	return nil
}

// slowStore is a collector's store on the machine's disk.
type slowStore struct {
	collector.Store
	incarnation *incarnation
}

func (s slowStore) Write(ctx context.Context, b collector.Batch) error {
	if err := s.incarnation.delayWrite("a batch"); err != nil {
		return err
	}
	return s.Store.Write(ctx, b)
}

// slowStateMachine is the replicated state on the machine's disk.
type slowStateMachine struct {
	consensus.StateMachine
	incarnation *incarnation
}

func (s slowStateMachine) ApplyBatch(commands []consensus.Command) []any {
	m := s.incarnation.machine
	m.w.mu.Lock()
	fails := m.logFails
	m.w.mu.Unlock()
	if fails {
		return slices.Repeat([]any{syscall.ENOSPC}, len(commands))
	}
	// A node stops if it cannot apply a command, so a full disk alone does not fail here.
	_ = s.incarnation.delayWrite("committed changes")
	results := s.StateMachine.ApplyBatch(commands)
	if !s.incarnation.hasEnded() {
		s.incarnation.machine.w.recorder.applied(s.incarnation.name, commands, results)
	}
	return results
}
