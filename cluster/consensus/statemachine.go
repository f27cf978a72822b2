package consensus

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Command is a committed log entry.
type Command struct {
	Index, Term uint64
	Data        []byte
	Unattended  bool // no proposer on this node waits for the result
}

// StateMachine is this node's copy of the replicated state, stored on disk. Its methods
// are called one at a time, except the write function of a snapshot, which may run
// concurrently with ApplyBatch.
type StateMachine interface {
	// ApplyBatch applies the commands in order, and stores their effects and the index
	// of the last one in a single transaction. It returns one result per command, which
	// Propose returns to the proposer. A result that is an error means that the command
	// was rejected, which must be the same on every node. If the transaction itself
	// fails, ApplyBatch returns that error as the results, and LastIndex must not
	// change.
	ApplyBatch(commands []Command) []any

	// LastIndex returns the index of the last command whose effects are stored, or 0 if
	// there is none. After a batch whose last result is an error, it tells whether the batch was stored.
	LastIndex() (uint64, error)

	// Snapshot captures the present state, including LastIndex. write writes it and is
	// called at most once. release frees it and is called exactly once.
	Snapshot() (write func(io.Writer) error, release func(), err error)

	// Restore replaces the whole state, including LastIndex, with a snapshot in a
	// single transaction. The snapshot comes from this node's disk or from the leader.
	Restore(r io.Reader) error
}

// applier connects the Raft library to the StateMachine. It skips commands that are
// already applied. After a batch could not be stored, it applies nothing more: the
// library would continue with the next batch and leave a gap.
type applier struct {
	fsm       StateMachine
	failed    chan struct{} // closed when failure is set
	proposers *atomic.Int64 // see Consensus; may be nil

	mu       sync.Mutex
	applied  uint64 // the state machine's last stored index
	failure  error
	restored error // error of the last Restore, which the library discards
}

// notApplied is the response for a command that is committed, but that this node could
// not store.
type notApplied struct{ err error }

func newApplier(fsm StateMachine) (*applier, error) {
	applied, err := fsm.LastIndex()
	if err != nil {
		return nil, fmt.Errorf("read the state machine's index: %w", err)
	}
	return &applier{fsm: fsm, applied: applied, failed: make(chan struct{})}, nil
}

// ApplyBatch implements raft.BatchingFSM.
func (a *applier) ApplyBatch(logs []*raft.Log) []any {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err := verifyEntries(logs...); err != nil && a.failure == nil {
		a.failure = fmt.Errorf("%w: %w", ErrCorrupt, err)
		close(a.failed)
	}
	results := make([]any, len(logs))
	commands := make([]Command, 0, len(logs))
	places := make([]int, 0, len(logs))
	unattended := a.proposers != nil && a.proposers.Load() == 0
	for i, entry := range logs {
		if entry.Type == raft.LogCommand && entry.Index > a.applied {
			commands = append(commands, Command{Index: entry.Index, Term: entry.Term, Data: entry.Data, Unattended: unattended})
			places = append(places, i)
		}
	}
	if len(commands) == 0 {
		return results
	}
	answers, err := a.apply(commands)
	for i, place := range places {
		if err != nil {
			results[place] = notApplied{err}
		} else {
			results[place] = answers[i]
		}
	}
	return results
}

// apply stores the commands. After an error, the applier has failed for good.
func (a *applier) apply(commands []Command) ([]any, error) {
	if a.failure != nil {
		return nil, a.failure
	}
	answers := a.fsm.ApplyBatch(commands)
	last := commands[len(commands)-1].Index
	if len(answers) != len(commands) {
		return nil, a.fail(fmt.Errorf("commands %d to %d: %d results for %d commands", commands[0].Index, last, len(answers), len(commands)))
	}
	if failure, failed := answers[len(answers)-1].(error); failed {
		stored, err := a.fsm.LastIndex()
		if err != nil {
			return nil, a.fail(fmt.Errorf("read the state machine's index: %w", err))
		}
		if stored < last {
			return nil, a.fail(fmt.Errorf("commands %d to %d: %w", commands[0].Index, last, failure))
		}
	}
	a.applied = last
	return answers, nil
}

func (a *applier) fail(err error) error {
	a.failure = fmt.Errorf("%w: %w", ErrApply, err)
	close(a.failed)
	return a.failure
}

// err returns the error that stopped the applier, or nil.
func (a *applier) err() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.failure
}

// withStateMachineErrors adds the errors of the state machine to an error of the
// library, which discards them.
func (a *applier) withStateMachineErrors(err error) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil {
		return nil
	}
	return errors.Join(err, a.failure, a.restored)
}

// Apply implements raft.FSM. The library calls it only during Recover.
func (a *applier) Apply(entry *raft.Log) any {
	return a.ApplyBatch([]*raft.Log{entry})[0]
}

// Snapshot implements raft.FSM.
func (a *applier) Snapshot() (raft.FSMSnapshot, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.failure != nil {
		return nil, a.failure
	}
	write, release, err := a.fsm.Snapshot()
	if err != nil {
		return nil, fmt.Errorf("snapshot of the state machine: %w", err)
	}
	return &snapshot{write: write, release: release}, nil
}

// Restore implements raft.FSM.
func (a *applier) Restore(r io.ReadCloser) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.failure != nil {
		return a.failure
	}
	if err := a.fsm.Restore(r); err != nil {
		a.restored = fmt.Errorf("restore the state machine: %w", err)
		return a.restored
	}
	a.restored = nil
	applied, err := a.fsm.LastIndex()
	if err != nil {
		return a.fail(fmt.Errorf("read the state machine's index: %w", err))
	}
	a.applied = applied
	return nil
}

// snapshot implements raft.FSMSnapshot.
type snapshot struct {
	write   func(io.Writer) error
	release func()
}

func (s *snapshot) Persist(sink raft.SnapshotSink) error {
	if err := s.write(sink); err != nil {
		return errors.Join(fmt.Errorf("write snapshot: %w", err), sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return fmt.Errorf("close snapshot: %w", err)
	}
	return nil
}

func (s *snapshot) Release() { s.release() }
