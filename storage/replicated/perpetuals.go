package replicated

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// CheckNewBook returns ErrConflict if the symbol is a perpetual that already has a book. The exchange would net their positions.
func (s Settings) CheckNewBook() error {
	if !exchange.IsPerpetual(s.Symbol) || len(s.Books) == 0 {
		return nil
	}
	b := &s.Books[0]
	advice := removalAdvice(s.Symbol, b.Book)
	if b.Basket {
		advice = "take the symbol out of that basket or portfolio; it is free 2 to 12 minutes after its position has closed"
	}
	return fmt.Errorf("%w: a perpetual can have only one strategy, and %s has %s: %s", ErrConflict, s.Symbol, b.Book, advice)
}

func removalAdvice(symbol, book string) string {
	return fmt.Sprintf("first run 'hedgehog trade stop %s --sell', then 'hedgehog trade remove %[1]s --book %s'", symbol, book)
}

// checkMarket returns an error if a change of books does not suit the symbol's kind of market.
func checkMarket(ctx context.Context, tx sqlite.Tx, symbol string, before, after []strategy.Settings) error {
	if !exchange.IsPerpetual(symbol) {
		if i := slices.IndexFunc(after, func(b strategy.Settings) bool { return b.Leverage != 0 }); i >= 0 {
			return invalid("leverage", after[i].Leverage, "none for the spot symbol "+symbol)
		}
		return nil
	}
	// Without the rule, the suffix has no meaning.
	if version, err := clusterVersion(ctx, tx); err != nil || !version.Has(strategy.PerpetualSymbols) {
		return err
	}
	switch {
	case slices.ContainsFunc(after, func(b strategy.Settings) bool { return b.ExitsOff }):
		return invalid("exits", "off", "on, because a perpetual's margin stop is mandatory")
	case len(after) == len(before):
		return nil
	case len(after) > len(before):
		return Settings{Symbol: symbol, Books: before}.CheckNewBook()
	}
	unbilled, err := sqlite.Collect(ctx, tx, scanPosition, selectUnsettled+" AND symbol = ? AND position ->> 'unbilled'", symbol)
	if err == nil && len(unbilled) > 0 {
		return fmt.Errorf("%w: the funding of the last %s position is not final yet: try again in 2 minutes, or in 12 if it was open at the full hour or liquidated", ErrConflict, symbol)
	}
	return err
}

// validPerpetual checks the position's fields that only perpetuals use.
func validPerpetual(p *strategy.Position) error {
	switch {
	case p.Terms != strategy.Terms{} && (p.Leverage < 1 || p.Leverage > strategy.MaxLeverage || !exchange.IsPerpetual(p.Symbol)):
		return invalid("leverage", p.Leverage, fmt.Sprint("1 to ", strategy.MaxLeverage, ", in a perpetual"))
	case slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.Terms != p.Terms }):
		return invalid("orders", "with other terms", "the position's direction and leverage")
	}
	for _, paid := range p.Payments {
		if err := validAmounts(amount{"funding payment", paid.Amount}); err != nil {
			return err
		}
	}
	for i := range p.Orders {
		if err := validAmounts(amount{"excess", p.Orders[i].Excess}); err != nil {
			return err
		}
		switch forced := p.Orders[i].Forced; forced {
		case "", strategy.ByLiquidation, strategy.ByDeleveraging, strategy.BySettlement:
		default:
			return invalid("forced", fmt.Sprintf("%.40q", forced), "liquidation, deleveraging or settlement")
		}
	}
	return cmp.Or(validOrigin(p.Origin), validAmounts(amount{"added", p.Added}),
		validAmounts(amount{"notional", p.Notional}, amount{"funding", p.Funding}, amount{"closed_funding", p.ClosedFunding}, amount{"margin_stop", p.MarginStop}))
}

// validOrigin checks an origin, which may be nil.
func validOrigin(o *strategy.Origin) error {
	if o == nil {
		return nil
	}
	return cmp.Or(validNumber("held_since of the origin", int64(o.Since), 0), validOwnPrices(o.Stop, o.Target),
		validAmounts(amount{"held of the origin", o.Held}),
		validAmounts(amount{"price of the origin", o.Price}, amount{"high of the origin", o.High}, amount{"margin_stop of the origin", o.MarginStop}))
}

// Margin is the isolated margin of open positions. It holds their funding until they close, although the books' cash includes that.
type Margin struct{ Initial, Funding decimal.Decimal }

// Margins returns the margin of all perpetuals, by quote asset.
func (db *DB) Margins(ctx context.Context) (map[string]Margin, error) {
	margins := make(map[string]Margin)
	err := db.file.Each(ctx, func(row sqlite.Scanner) error {
		var asset string
		var text []byte
		var p strategy.Position
		if err := row.Scan(&asset, &text); err != nil {
			return err
		}
		err := decode(text, &p)
		margins[asset] = Margin{margins[asset].Initial.Add(p.Margin()), margins[asset].Funding.Add(p.OpenFunding())}
		return err
	}, `SELECT risk ->> 'asset', position FROM positions INDEXED BY positions_unsettled CROSS JOIN symbol_risks USING (symbol)
		WHERE settled = 0 AND symbol GLOB ? AND end_time = 0`, "*"+exchange.PerpetualSuffix)
	if err != nil {
		return nil, fmt.Errorf("read margins: %w", err)
	}
	return margins, nil
}

// WithoutMargins returns the totals of an account's balances by asset, less the books' initial margins if the balances include
// them; see exchange.AccountTraits.
func (db *DB) WithoutMargins(ctx context.Context, balances []exchange.Balance, marginInBalance bool) (map[string]decimal.Decimal, error) {
	totals := make(map[string]decimal.Decimal)
	for _, b := range balances {
		totals[b.Asset] = b.Free.Add(b.Locked)
	}
	if !marginInBalance {
		return totals, nil
	}
	margins, err := db.Margins(ctx)
	for asset, m := range margins {
		totals[asset] = totals[asset].Sub(m.Initial)
	}
	return totals, err
}
