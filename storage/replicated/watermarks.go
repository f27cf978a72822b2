package replicated

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// WatermarksChange raises the watermarks of symbols. The watermark is the trade id up to
// which the cluster has stored all trades. A lower id has no effect unless Reset is set.
//
// The change is fenced: watermarks of a symbol that is not assigned to Node, or not in the
// epoch that Epochs has for it, are skipped. Result.Applied is the number of the others.
type WatermarksChange struct {
	// Reset is set after the exchange has restarted its trade ids. Watermarks then has the
	// ids of its latest trades, and stored watermarks above them are deleted.
	Reset      bool             `json:"reset,omitempty"`
	Node       string           `json:"node"`
	Epochs     map[string]int64 `json:"epochs"` // by symbol, for every symbol in Watermarks
	Watermarks map[string]int64 `json:"watermarks"`
	// Skipped has the ids between the old and the new watermark that were not collected; see Collection.
	Skipped map[string][]exchange.IDRun `json:"skipped,omitempty"`
}

func (c *WatermarksChange) validate() error {
	if err := validNode("node", c.Node, false); err != nil {
		return err
	}
	for _, symbol := range slices.Sorted(maps.Keys(c.Epochs)) {
		if err := cmp.Or(validSymbol(symbol), validNumber("epoch of "+symbol, c.Epochs[symbol], 1)); err != nil {
			return err
		}
	}
	for _, symbol := range slices.Sorted(maps.Keys(c.Watermarks)) {
		if err := validNumber("watermark of "+symbol, c.Watermarks[symbol], 0); err != nil {
			return err
		}
		if n := len(c.Skipped[symbol]); n > MaxSkipped {
			return invalid("skipped runs of "+symbol, n, fmt.Sprint("at most ", MaxSkipped))
		}
		if c.Epochs[symbol] == 0 {
			return invalid("epoch of", symbol, "one for every changed symbol")
		}
	}
	return nil
}

// scope is empty, because nodes read watermarks when they need them.
func (c *WatermarksChange) scope() Scope { return Scope{} }

func (c *WatermarksChange) apply(ctx context.Context, tx sqlite.Tx) (r Result, err error) {
	change := c.raise
	if c.Reset {
		change = c.reset
	}
	for _, symbol := range slices.Sorted(maps.Keys(c.Watermarks)) {
		a, err := storedAssignment(ctx, tx, symbol)
		if err != nil {
			return r, err
		}
		if a.Node != c.Node || a.Epoch != c.Epochs[symbol] {
			continue
		}
		if err := change(ctx, tx, symbol); err != nil {
			return r, fmt.Errorf("watermark of %s: %w", symbol, err)
		}
		r.Applied++
	}
	return r, nil
}

func (c *WatermarksChange) raise(ctx context.Context, tx sqlite.Tx, symbol string) error {
	id := c.Watermarks[symbol]
	skip := func(runs ...exchange.IDRun) error {
		return updateCollection(ctx, tx, symbol, func(record *Collection) {
			record.Skipped = exchange.IDSet{}.With(runs...).Intersect(exchange.IDs(record.End, id+1)).With(record.Skipped...)
		})
	}
	if runs := c.Skipped[symbol]; len(runs) > 0 {
		if err := skip(runs...); err != nil {
			return err
		}
	}
	if n, err := tx.Exec(ctx, "UPDATE watermarks SET trade_id = max(trade_id, ?) WHERE symbol = ?", id, symbol); err != nil || n > 0 {
		return err
	}
	if err := skip(exchange.IDRun{End: id + 1}); err != nil { // collecting begins after the first watermark
		return err
	}
	_, err := tx.Exec(ctx, "INSERT INTO watermarks (symbol, trade_id) VALUES (?, ?)", symbol, id)
	return err
}

func (c *WatermarksChange) reset(ctx context.Context, tx sqlite.Tx, symbol string) error {
	if n, err := tx.Exec(ctx, "DELETE FROM watermarks WHERE symbol = ? AND trade_id > ?", symbol, c.Watermarks[symbol]); err != nil || n == 0 {
		return err
	}
	return updateCollection(ctx, tx, symbol, func(record *Collection) { *record = Collection{Restarts: record.Restarts + 1} })
}

// Watermark returns the trade id up to which the cluster has stored all trades of symbol;
// ok is false if there is no watermark.
func (db *DB) Watermark(ctx context.Context, symbol string) (id int64, ok bool, err error) {
	err = db.file.Row(ctx, "SELECT trade_id FROM watermarks WHERE symbol = ?", symbol).Scan(&id)
	switch {
	case sqlite.IsNoRows(err):
		return 0, false, nil
	case err != nil:
		return 0, false, fmt.Errorf("read watermark of %s: %w", symbol, err)
	}
	return id, true, nil
}
