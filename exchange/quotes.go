package exchange

import (
	"cmp"
	"slices"
)

// OpenQuotes returns the quote assets of those symbols that are open to an account, the best default first: USDT, then those
// of which the account has some, each in the order of QuoteAssets.
func OpenQuotes(symbols []Symbol, a Account) []string {
	var quotes []string
	for i := range symbols {
		if s := &symbols[i]; s.OpenTo(a) && !slices.Contains(quotes, s.QuoteAsset) {
			quotes = append(quotes, s.QuoteAsset)
		}
	}
	rank := func(asset string) int {
		place := slices.Index(QuoteAssets, asset)
		if place < 0 {
			place = len(QuoteAssets)
		}
		if asset != "USDT" && !slices.ContainsFunc(a.Balances, func(b Balance) bool { return b.Asset == asset && b.Free.IsPositive() }) {
			place += len(QuoteAssets) + 1
		}
		return place
	}
	slices.SortFunc(quotes, func(x, y string) int { return cmp.Or(cmp.Compare(rank(x), rank(y)), cmp.Compare(x, y)) })
	return quotes
}
