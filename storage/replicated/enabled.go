package replicated

import (
	"cmp"
	"context"

	"hedgehog/storage/sqlite"
)

// EnabledChange sets whether the cluster runs the symbols at all; Assignment says on which node. It fails
// with ErrUnknownSymbol if one of them has no settings.
type EnabledChange struct {
	Symbols []string `json:"symbols"`
	Enabled bool     `json:"assigned"`
	Weight  int      `json:"weight,omitempty"` // load relative to other symbols, 1 or more; 0: unchanged
}

func (c *EnabledChange) validate() error {
	return cmp.Or(validSymbols(c.Symbols), validWeight(c.Weight))
}

func (c *EnabledChange) scope() Scope { return Scope{Symbols: c.Symbols} }

func (c *EnabledChange) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	for _, s := range c.Symbols {
		if _, err := storedSettings(ctx, tx, s); err != nil {
			return Result{}, err
		}
		if err := putEnabled(ctx, tx, s, c.Enabled, c.Weight); err != nil {
			return Result{}, err
		}
		if _, err := deleteDocument(ctx, tx, enabledDocument+s); err != nil {
			return Result{}, err
		}
	}
	return Result{Applied: len(c.Symbols)}, nil
}

// putEnabled stores whether the cluster runs symbol. A weight of 0 leaves the weight unchanged.
func putEnabled(ctx context.Context, tx sqlite.Tx, symbol string, enabled bool, weight int) error {
	_, err := tx.Exec(ctx, `INSERT INTO cluster_symbols (symbol, assigned, weight) VALUES (?1, ?2, max(?3, 1))
		ON CONFLICT DO UPDATE SET assigned = ?2, weight = iif(?3 = 0, weight, ?3)`, symbol, enabled, weight)
	return err
}
