package baskets

import (
	"context"
	"slices"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage/replicated"
)

// Names returns what finds the symbols for a basket.
func Names(ctx context.Context, db *replicated.DB, registry *symbols.Registry, b *replicated.Basket, quote string) api.Names {
	perpetuals := b.Follow.Perpetuals()
	if slices.ContainsFunc(b.Symbols, exchange.IsPerpetual) {
		perpetuals = b.Symbols
	}
	return api.Names{Quote: quote, Perpetuals: perpetuals, Exists: func(symbol string) bool {
		if b.Follow != nil && b.Follow.Members[symbol] != nil {
			return true
		}
		_, stored := db.Settings(ctx, symbol)
		_, listed := registry.Rules(symbol) // a new one may have no settings yet
		return stored == nil || listed == nil
	}}
}
