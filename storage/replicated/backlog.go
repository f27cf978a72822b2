package replicated

import (
	"bytes"
	"context"
	"slices"

	"hedgehog/storage/sqlite"
)

// maxBacklog is the most bytes of steps that wait. It bounds the delay of the next query or other command to about ten milliseconds.
const maxBacklog = 32 << 10

// backlog holds the steps of a transaction that are not applied yet. Applying them in a batch takes less CPU time.
type backlog struct{ entries []Entry }

// backlogKey is the sqlite.Memo key of a transaction's backlog.
type backlogKey struct{}

func backlogOf(tx sqlite.Tx) *backlog {
	b, _ := sqlite.Memo(tx, backlogKey{}, func() (*backlog, error) { return new(backlog), nil })
	return b
}

// ApplyUnattended is ApplyEntries for a node on which no proposer waits for the results. It may defer steps until the commit, and
// return empty results for them. Queries see no difference, since they wait for the commit.
func (db *DB) ApplyUnattended(ctx context.Context, entries []Entry) ([]Result, error) {
	if slices.ContainsFunc(entries, needsResult) {
		return db.ApplyEntries(ctx, entries)
	}
	return db.write(ctx, entries, func(ctx context.Context, tx sqlite.Tx) ([]Result, error) {
		baskets, err := sqlite.Memo(tx, stepInput{kind: "any basket"}, func() (exists bool, err error) {
			err = tx.Row(ctx, "SELECT EXISTS (SELECT 1 FROM documents WHERE name GLOB '"+basketDocument+"*')").Scan(&exists)
			return exists, err
		})
		if err != nil {
			return nil, err
		}
		b := backlogOf(tx)
		if baskets || sizeOf(b.entries)+sizeOf(entries) > maxBacklog { // the steps of baskets can have a Scope
			return db.applyAfterBacklog(ctx, tx, entries)
		}
		b.entries = append(b.entries, entries...)
		tx.BeforeCommit(func() error { return b.apply(context.WithoutCancel(ctx), db, tx) })
		return slices.Repeat([]Result{{Routine: true}}, len(entries)), nil
	})
}

// needsResult reports whether an entry may have a Scope, without which the node would keep its former settings. Among steps, that is
// one that ends its book.
func needsResult(e Entry) bool { return !IsStep(e.Data) || bytes.Contains(e.Data, []byte(`"end":`)) }

func sizeOf(entries []Entry) (size int) {
	for _, e := range entries {
		size += len(e.Data)
	}
	return size
}

func (db *DB) applyAfterBacklog(ctx context.Context, tx sqlite.Tx, entries []Entry) ([]Result, error) {
	if err := backlogOf(tx).apply(ctx, db, tx); err != nil {
		return nil, err
	}
	return db.applyEntries(ctx, tx, entries)
}

// apply empties the backlog.
func (b *backlog) apply(ctx context.Context, db *DB, tx sqlite.Tx) (err error) {
	if entries := b.entries; len(entries) > 0 {
		b.entries = nil
		_, err = db.applyEntries(ctx, tx, entries)
	}
	return err
}
