package replicated

import (
	"context"
	"fmt"

	"hedgehog/storage/sqlite"
)

// seedChange creates settings for those of the symbols that have none, with everything off and
// without books. Result.Applied is the number of new symbols.
type seedChange []string

func (c seedChange) validate() error { return validSymbols(c) }

func (c seedChange) scope() Scope { return Scope{All: true} }

func (c seedChange) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	isNew := make(map[string]bool)
	for _, table := range []string{"streaming_settings", "collecting_settings", "aggregating_settings"} {
		for _, s := range c {
			n, err := tx.Exec(ctx, "INSERT INTO "+table+" (symbol) VALUES (?) ON CONFLICT DO NOTHING", s)
			if err != nil {
				return Result{}, fmt.Errorf("%s of %s: %w", table, s, err)
			}
			if n > 0 {
				isNew[s] = true
			}
		}
	}
	return Result{Applied: len(isNew)}, nil
}
