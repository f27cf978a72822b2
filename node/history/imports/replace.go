package imports

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
	"hedgehog/storage"
)

// Replacer keeps imports and generated prices apart. It serves one import or download, and is safe for concurrent use.
type Replacer struct {
	db *storage.DB

	mu      sync.Mutex
	ends    map[rowKind]exchange.Micros // up to which rows can be stored
	deleted map[string]int64            // number of rows, by symbol
}

// rowKind is the trades or the candles of a symbol.
type rowKind struct {
	symbol string
	trades bool
}

// NewReplacer returns a Replacer for a Store.
func NewReplacer(db *storage.DB) *Replacer {
	return &Replacer{db: db, ends: make(map[rowKind]exchange.Micros), deleted: make(map[string]int64)}
}

// prepare is called before rows are stored that end at a time. It deletes the generated ones that they replace.
func (r *Replacer) prepare(ctx context.Context, kind rowKind, end exchange.Micros) error {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if until, prepared := r.ends[kind]; prepared && end <= until {
		return nil
	}
	rows, err := r.db.ReplaceGenerated(ctx, kind.symbol, end, kind.trades)
	if rows > 0 {
		r.deleted[kind.symbol] += rows
	}
	if errors.Is(err, storage.ErrUnknownOrigin) {
		return fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	if err == nil {
		r.ends[kind] = end
	}
	return err
}

// Notes returns a remark for each symbol of which generated rows were deleted.
func (r *Replacer) Notes() (notes []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, symbol := range slices.Sorted(maps.Keys(r.deleted)) {
		notes = append(notes, fmt.Sprintf("the generated history of %s is replaced: %s deleted", symbol, human.Count(r.deleted[symbol], "row")))
	}
	return notes
}
