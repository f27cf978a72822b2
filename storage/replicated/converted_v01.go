package replicated

import (
	"context"
	"fmt"

	"hedgehog/storage/sqlite"
)

// The applied index of a database that was converted from release b596399 refers to a log that cannot be read any more. The
// database is marked until its replicated state is that of a new cluster or was replaced.

// b596399Mark is SQLite's application id of a marked database. Others have 0.
const b596399Mark = 0xb596399

// MarkConverted marks the state as converted; see IsConverted.
func MarkConverted(ctx context.Context, tx sqlite.Tx) error { return setMark(ctx, tx, b596399Mark) }

// IsConverted reports whether the replicated state comes from a release whose log this one cannot read. Either a new
// cluster begins with it, or the node joins another one, whose state replaces it.
func (db *DB) IsConverted(ctx context.Context) (bool, error) {
	converted, err := isConverted(ctx, db.file)
	if err != nil {
		return false, fmt.Errorf("read application id: %w", err)
	}
	return converted, nil
}

// StartLog sets the applied index of a converted state: 1 if a new cluster begins with it, 0 if the node joins another
// cluster.
func (db *DB) StartLog(ctx context.Context, index int) error {
	err := db.file.Update(ctx, sqlite.SyncFull, func(tx sqlite.Tx) error {
		_, err := tx.Exec(ctx, "UPDATE replicated SET applied_index = ?1, applied_term = ?1", index)
		return err
	})
	if err != nil {
		return fmt.Errorf("start log: %w", err)
	}
	return nil
}

// EndConversion reports that a new cluster has begun with the replicated state.
func (db *DB) EndConversion(ctx context.Context) error {
	err := db.file.Update(ctx, sqlite.SyncFull, func(tx sqlite.Tx) error { return setMark(ctx, tx, 0) })
	if err != nil {
		return fmt.Errorf("end conversion: %w", err)
	}
	return nil
}

// dropConverted deletes a converted state before the first entry of another cluster's log is applied.
func dropConverted(ctx context.Context, tx sqlite.Tx) error {
	converted, err := isConverted(ctx, tx)
	if err != nil || !converted {
		return err
	}
	return deleteState(ctx, tx)
}

func isConverted(ctx context.Context, q sqlite.Querier) (bool, error) {
	var mark int64
	err := q.Row(ctx, "PRAGMA application_id").Scan(&mark)
	return mark == b596399Mark, err
}

func setMark(ctx context.Context, tx sqlite.Tx, mark int) error {
	_, err := tx.Exec(ctx, fmt.Sprint("PRAGMA application_id = ", mark))
	return err
}
