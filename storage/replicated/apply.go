package replicated

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// Entry is an entry of the Raft log that contains a command.
type Entry struct {
	Index, Term uint64 // Index rises from command to command, not always by one
	Data        []byte // as returned by Command.Encode
}

// Result is the outcome of a command. It is the same on every node.
type Result struct {
	Index    uint64     // of the command's entry
	Settings []Settings // for Command.Settings: the new settings, in the order of its symbols
	Revision int64      // for Command.Step: the new revision of the book; for Command.Script: the version
	Applied  int        // number of the command's elements that took effect or were in effect already
	// Refused has the reasons for the orders of Command.Step that were refused, by client order id.
	Refused map[string]*strategy.Refusal
	Steps   []Result // for Command.Steps: the result of each
	// Tokens are the tokens that the command has created or revoked. It is empty for a
	// repeated proposal.
	Tokens []Token
	Scope  Scope // what the command can have affected, even if it failed
	// Err is the reason why the command failed and changed nothing: ErrInvalid,
	// ErrConflict, ErrUnknownSymbol, ErrUnknownNode or ErrUnknownToken.
	Err error

	// Routine is set for the frequent commands that affect nothing in memory, and for which no other node waits. A node that lacks
	// them is like any follower that lags.
	Routine bool
}

// ApplyEntries applies entries in order and returns a result for each. All changes and the
// index of the last entry are stored in one transaction.
//
// Entries that were applied before, according to their index, are skipped and have an empty
// result. A command that fails or cannot be decoded changes nothing but counts as applied,
// and the entries after it are applied.
//
// ApplyEntries returns an error only if it has applied none of the entries: ErrNewerPeer,
// or a failure of the database. It does not flush to disk. After a loss of power the last
// entries may be missing together with their index, and must be applied again from the log. So may routine entries
// after a crash, since their commit is deferred; see sqlite.Defer. The caller must not change entries afterwards.
func (db *DB) ApplyEntries(ctx context.Context, entries []Entry) ([]Result, error) {
	return db.write(ctx, entries, func(ctx context.Context, tx sqlite.Tx) ([]Result, error) {
		return db.applyAfterBacklog(ctx, tx, entries)
	})
}

func (db *DB) write(ctx context.Context, entries []Entry, apply func(context.Context, sqlite.Tx) ([]Result, error)) ([]Result, error) {
	results, err := sqlite.Defer(ctx, db.file, apply, func(results []Result) bool {
		return !slices.ContainsFunc(results, func(r Result) bool { return !r.Routine })
	})
	if err != nil {
		return nil, fmt.Errorf("apply %d entries: %w", len(entries), err)
	}
	return results, nil
}

// ComputeTime returns the total time of the entries that have been applied and the rows that have been restored, without commits and
// waits for locks. It depends on the processor rather than the disk, and does not grow while the disk hangs.
func (db *DB) ComputeTime() time.Duration { return time.Duration(db.computeTime.Load()) }

func (db *DB) applyEntries(ctx context.Context, tx sqlite.Tx, entries []Entry) ([]Result, error) {
	last, term, err := scanApplied(tx.Row(ctx, selectApplied))
	if err != nil {
		return nil, err
	}
	if last == 0 {
		if err := dropConverted(ctx, tx); err != nil {
			return nil, err
		}
	}
	index, results := last, make([]Result, len(entries))
	for i, e := range entries {
		if e.Index <= index {
			continue
		}
		began := time.Now()
		if results[i], err = applyEntry(ctx, tx, e); err != nil {
			return nil, fmt.Errorf("entry %d: %w", e.Index, err)
		}
		db.computeTime.Add(int64(time.Since(began)))
		results[i].Index = e.Index
		index, term = e.Index, e.Term
	}
	if index == last {
		return results, nil
	}
	_, err = tx.Exec(ctx, "UPDATE replicated SET applied_index = ?, applied_term = ?", index, term)
	return results, err
}

// applyEntry returns the outcome of the entry's command. The error is for failures that do
// not depend on the command, after which the node cannot go on.
func applyEntry(ctx context.Context, tx sqlite.Tx, e Entry) (Result, error) {
	c, err := DecodeCommand(e.Data)
	if errors.Is(err, ErrNewerPeer) {
		return Result{}, err
	}
	if err != nil {
		return Result{Err: err}, nil
	}
	change := c.changes()[0] // DecodeCommand has checked that there is exactly one
	r, err := applyCommand(ctx, tx, e, c, change)
	steps := c.AllSteps()
	if len(steps) == 0 || r.Err != nil {
		tx.ClearMemo() // see stepInput
	}
	scope := change.scope()
	r.Scope = Scope{All: scope.All, Symbols: append(r.Scope.Symbols, scope.Symbols...)}
	frequent := len(steps) > 0 && !steps[0].Open || c.Marks != nil || c.Watermarks != nil || c.Commission != nil
	r.Routine = frequent && !r.Scope.All && len(r.Scope.Symbols) == 0
	return r, err
}

// applyCommand applies the command, or changes nothing if it fails.
func applyCommand(ctx context.Context, tx sqlite.Tx, e Entry, c Command, change change) (Result, error) {
	if c.Term != 0 && c.Term != e.Term {
		return Result{Err: fmt.Errorf("%w: decided in term %d, committed in term %d", ErrConflict, c.Term, e.Term)}, nil
	}
	if _, err := tx.Exec(ctx, "SAVEPOINT command"); err != nil {
		return Result{}, err
	}
	result, err := applyOnce(ctx, tx, e.Index, c.ProposalID, change, c.Audit)
	if err != nil {
		commandErr := sqlite.Classify(err)
		if !isCommandError(commandErr) {
			return Result{}, err
		}
		if _, err := tx.Exec(ctx, "ROLLBACK TO command"); err != nil {
			return Result{}, err
		}
		result = Result{Err: commandErr}
	}
	_, err = tx.Exec(ctx, "RELEASE command")
	return result, err
}

// commandErrors depend only on the command and the state, so that they are the same on every node.
var commandErrors = []error{ErrInvalid, ErrConflict, ErrUnknownSymbol, ErrUnknownNode, ErrUnknownToken}

func isCommandError(err error) bool {
	return slices.ContainsFunc(commandErrors, func(target error) bool { return errors.Is(err, target) })
}

// applyOnce makes the change, or only returns its result if the proposal was applied before.
func applyOnce(ctx context.Context, tx sqlite.Tx, index uint64, proposal string, change change, audit *Audit) (Result, error) {
	r, before, err := storedResult(ctx, tx, proposal)
	if err != nil {
		return Result{}, err
	}
	if before {
		if c, ok := change.(resultCompleter); ok {
			return c.completeResult(ctx, tx, r)
		}
		return r, nil
	}
	if r, err = applyAudited(ctx, tx, change, audit); err != nil {
		return Result{}, err
	}
	return r, storeResult(ctx, tx, index, proposal, r)
}

// resultCompleter is a change whose result has more than storeResult stores.
type resultCompleter interface {
	// completeResult adds the rest to the result of a change that was applied before.
	completeResult(ctx context.Context, tx sqlite.Tx, r Result) (Result, error)
}

// Applied returns the index and term of the last entry that was applied, or 0 and 0 if none
// was.
func (db *DB) Applied(ctx context.Context) (index, term uint64, err error) {
	index, term, err = scanApplied(db.file.Row(ctx, selectApplied))
	if err != nil {
		return 0, 0, fmt.Errorf("read applied index: %w", sqlite.Classify(err))
	}
	return index, term, nil
}

const selectApplied = "SELECT applied_index, applied_term FROM replicated"

func scanApplied(row sqlite.Scanner) (index, term uint64, err error) {
	err = row.Scan(&index, &term)
	return index, term, err
}
