package control

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/node/app/service"
	"hedgehog/storage/replicated"
	"hedgehog/strategy/basket"
)

// defaultQuote returns the quote asset for a new basket with these names of symbols and weights. That of the spot market also
// holds for perpetuals, unless the account can trade none in it.
func (bs *Baskets) defaultQuote(ctx context.Context, q *inquiry, names []string) string {
	quote := basket.DefaultRule().Quote
	_, spot, err := bs.openSymbols(ctx, q)
	if err != nil {
		return quote // later checks report the error
	}
	if len(spot) > 0 {
		quote = spot[0]
	}
	namesPerpetual := slices.ContainsFunc(names, func(name string) bool { return exchange.IsPerpetual(strings.ToUpper(name)) })
	if len(spot) > 0 && !namesPerpetual {
		return quote
	}
	_, quote = bs.openPerpetuals(q, quote)
	return quote
}

// openPerpetuals returns the perpetuals that the account may trade in one quote asset: the preferred one if there are any, and
// else the best default.
func (bs *Baskets) openPerpetuals(q *inquiry, preferred string) (open []exchange.Symbol, quote string) {
	open, _ = bs.symbols.All() // without the list, none is known to be open
	account := q.permissions()
	open = slices.DeleteFunc(open, func(s exchange.Symbol) bool { return !s.Perpetual() || !s.OpenTo(account) })
	quote = preferred
	if quotes := exchange.OpenQuotes(open, account); len(quotes) > 0 && !slices.Contains(quotes, preferred) {
		quote = quotes[0]
	}
	return slices.DeleteFunc(open, func(s exchange.Symbol) bool { return s.QuoteAsset != quote }), quote
}

// perpetualsFor returns the open perpetuals of the symbols' coins as a list for --symbols, or "" if there are none. It adds
// --quote if they need another quote asset.
func (bs *Baskets) perpetualsFor(q *inquiry, symbols []string, quote string) string {
	open, openQuote := bs.openPerpetuals(q, quote)
	found := make(map[string]bool)
	for _, symbol := range symbols {
		coin, _, _ := exchange.SplitSymbol(symbol)
		if i := slices.IndexFunc(open, func(s exchange.Symbol) bool { return s.BaseAsset == coin }); i >= 0 {
			found[open[i].Name] = true
		}
	}
	list := strings.Join(slices.Sorted(maps.Keys(found)), ",")
	if list != "" && openQuote != quote {
		list += " --quote " + openQuote
	}
	return list
}

// advisePerpetual adds an open perpetual of the same coin to the error for an unknown symbol, if there is one.
func (bs *Baskets) advisePerpetual(q *inquiry, unknown error, symbol, quote string) error {
	perpetual := bs.perpetualsFor(q, []string{symbol}, quote)
	if perpetual == "" {
		return unknown
	}
	return fmt.Errorf("%w; the account can trade the coin as a perpetual, such as %s", unknown, perpetual)
}

// checkLeveraged returns ErrSettings if a basket has a leverage, but no perpetuals.
func (bs *Baskets) checkLeveraged(q *inquiry, b *replicated.Basket) error {
	symbols := b.Symbols
	if b.Follow != nil {
		symbols = b.Follow.Symbols()
	}
	hasPerpetuals := len(b.Follow.Perpetuals()) > 0 || slices.ContainsFunc(b.Symbols, exchange.IsPerpetual)
	if b.Settings.Leverage == 0 || hasPerpetuals {
		return nil
	}
	example := cmp.Or(bs.perpetualsFor(q, symbols, b.Quote), "BTC.P,ETH.P")
	return fmt.Errorf("%w: --leverage needs perpetuals, such as --symbols %s", service.ErrSettings, example)
}
