package replicated

import (
	"context"
	"fmt"

	"hedgehog/storage/sqlite"
)

// keepProposals is the number of log entries for which the result of a proposal is kept.
// Proposers retry for seconds, in which a busy cluster commits a few hundred entries.
const keepProposals = 4096

// storedResult returns the result of the proposal, without Settings; ok is false if it was not
// applied before. Failed proposals are not stored, because they have changed nothing.
func storedResult(ctx context.Context, tx sqlite.Tx, proposal string) (r Result, ok bool, err error) {
	if proposal == "" {
		return Result{}, false, nil
	}
	err = tx.Row(ctx, "SELECT applied, revision FROM proposals WHERE proposal = ?", proposal).Scan(&r.Applied, &r.Revision)
	if sqlite.IsNoRows(err) {
		return Result{}, false, nil
	}
	if err != nil {
		return Result{}, false, fmt.Errorf("proposal %s: %w", proposal, err)
	}
	return r, true, nil
}

// storeResult stores the result of a proposal and deletes those that are too old.
func storeResult(ctx context.Context, tx sqlite.Tx, index uint64, proposal string, r Result) error {
	if proposal == "" {
		return nil
	}
	if _, err := tx.Exec(ctx, "INSERT INTO proposals (log_index, proposal, applied, revision) VALUES (?, ?, ?, ?)",
		index, proposal, r.Applied, r.Revision); err != nil {
		return fmt.Errorf("store result of proposal %s: %w", proposal, err)
	}
	if index <= keepProposals {
		return nil
	}
	_, err := tx.Exec(ctx, "DELETE FROM proposals WHERE log_index <= ?", index-keepProposals)
	return err
}
