package replicated

import (
	"context"
	"fmt"

	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// Fork is a private copy of the state in memory, without its history. Commands have the same effect on it as on the log.
// Only one goroutine may use it at a time.
type Fork struct {
	*DB
	changed Scope
}

// lastDeals selects the latest finished position of each symbol of a basket, by which the symbols take turns. While
// a fork is made, source is the original database.
const lastDeals = `SELECT (SELECT rowid FROM source.positions p INDEXED BY positions_by_symbol
	WHERE p.symbol = s.symbol AND p.book = s.book AND p.finished = 1 ORDER BY p.end_time DESC LIMIT 1)
	FROM source.position_sums s WHERE s.finished > 0 AND '` + basketDocument + `' || s.book IN (SELECT name FROM source.documents)`

// forkedRows limits the tables that grow with time, or that trading does not read.
var forkedRows = map[string]string{
	"positions": "WHERE rowid IN (SELECT rowid FROM source.positions INDEXED BY positions_unsettled WHERE settled = 0 UNION " + lastDeals + ")",
	"equity":    "WHERE 0", "audit_log": "WHERE 0", "proposals": "WHERE 0", "tokens": "WHERE 0", "watermarks": "WHERE 0",
}

// Fork returns a copy of the present state. The caller must close it.
func (db *DB) Fork(ctx context.Context) (*Fork, error) {
	parts := []sqlite.Part{{Table: "replicated"}, {Table: "position_sums"}}
	for _, t := range replicatedTables {
		parts = append(parts, sqlite.Part{Table: t.name, Rows: forkedRows[t.name]})
	}
	file, err := db.file.Fork(ctx, parts)
	if err != nil {
		return nil, err
	}
	return &Fork{DB: New(file)}, nil
}

// Close frees the copy.
func (f *Fork) Close() { _ = f.file.Close() } // nothing is lost

// Apply applies a command to the copy. If the command fails, it returns Result.Err.
func (f *Fork) Apply(ctx context.Context, c Command) (r Result, err error) {
	data, err := c.Encode()
	if err != nil {
		return r, err
	}
	err = f.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) (err error) {
		if r, err = applyEntry(ctx, tx, Entry{Data: data}); err == nil {
			err = r.Err
		}
		return err
	})
	f.changed = Scope{All: f.changed.All || r.Scope.All, Symbols: append(f.changed.Symbols, r.Scope.Symbols...)}
	return r, err
}

// ForkNode is the node that owns every symbol of a Fork, in epoch 1.
const ForkNode = "fork"

// Step applies the step of a book in place of the symbol's owner.
func (f *Fork) Step(ctx context.Context, s strategy.Step) (Result, error) {
	err := f.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		_, err := tx.Exec(ctx, "INSERT OR REPLACE INTO assignments (symbol, node, run, epoch, since_time, next) VALUES (?, ?, 1, 1, 1, '')",
			s.Symbol, ForkNode)
		return err
	})
	if err != nil {
		return Result{}, fmt.Errorf("take over %s: %w", s.Symbol, err)
	}
	s.Epoch = 1
	return f.Apply(ctx, Command{Step: &StepChange{Node: ForkNode, Step: s}})
}

// TakeChanged returns what the commands since the last call can have affected.
func (f *Fork) TakeChanged() Scope {
	changed := f.changed
	f.changed = Scope{}
	return changed
}

// BookSymbols returns the symbols that have a book, sorted.
func (f *Fork) BookSymbols(ctx context.Context) ([]string, error) {
	return sqlite.Collect(ctx, f.file, sqlite.ScanText, "SELECT DISTINCT symbol FROM books ORDER BY symbol")
}
