package trading

import (
	"context"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// Coins implements Host. If it cannot find out where missing coins have gone, it reports none as missing, so that the
// book sells what is free and asks again.
func (h bookHost) Coins(ctx context.Context, since exchange.Micros, released bool) (c trader.Coins, err error) {
	n, asset := h.books.node, h.market.Symbol.BaseAsset
	account, err := n.Client.Account(ctx)
	if err != nil {
		return c, err
	}
	held, err := n.DB.Holdings(ctx)
	if err != nil {
		return c, err
	}
	c.Missing = held[asset].Sub(exchange.InEarn(account.Balances, asset))
	for _, b := range account.Balances {
		if b.Asset == asset {
			c.Free, c.Missing = b.Free, c.Missing.Sub(b.Free).Sub(b.Locked)
		}
	}
	c.Alone = h.alone(ctx)
	if c.Missing.Sign() <= 0 && !released {
		return c, nil
	}
	if c.Sales, err = h.outsideSales(ctx, since); err == nil {
		c.Fees, err = n.DB.Replicated.FeesSince(ctx, asset, since)
	}
	if err != nil && !released {
		n.Log.Warn("sales outside of Hedgehog not read, trying again", "symbol", h.market.Symbol.Name, "error", err)
		return trader.Coins{Free: c.Free}, nil
	}
	return c, err
}

// alone returns trader.Coins.Alone. An earlier release would buy again while a sale that was given up can still arrive.
func (h bookHost) alone(ctx context.Context) bool {
	db, own := h.books.node.DB, &h.market.Symbol
	all, err := db.Replicated.AllSettings(ctx)
	if err != nil || h.books.node.Member.Version().Before(strategy.V10) {
		return false
	}
	open, err := db.Replicated.OpenPositions(ctx, "")
	if err != nil {
		return false
	}
	for _, s := range all {
		other := func(b strategy.Settings) bool {
			holds := slices.ContainsFunc(open, func(p *strategy.Position) bool { return p.Symbol == s.Symbol && p.Book == b.Book })
			return (s.Symbol != own.Name || b.Book != h.book) && (b.Status != strategy.Off || holds)
		}
		if !slices.ContainsFunc(s.Books, other) {
			continue
		}
		rules, err := h.books.node.Symbols.LastRules(ctx, s.Symbol)
		if err != nil || rules.BaseAsset == own.BaseAsset || rules.QuoteAsset == own.BaseAsset {
			return false
		}
	}
	return true
}

// outsideSales returns the account's sales in the symbol since a time that this cluster has neither ordered nor booked.
func (h bookHost) outsideSales(ctx context.Context, since exchange.Micros) ([]exchange.Fill, error) {
	client, symbol := h.books.node.Client, h.market.Symbol.Name
	fills, err := client.RecentFills(ctx, symbol, recoverOrders)
	if err != nil {
		return nil, err
	}
	orders, err := client.AllOrders(ctx, symbol, 0, recoverOrders)
	if err != nil {
		return nil, err
	}
	cluster, _ := h.books.node.Member.Cluster()
	outside := make(map[int64]bool)
	for _, o := range orders {
		outside[o.ID] = !strings.HasPrefix(o.ClientID, trader.ClusterPrefix(cluster)) && trader.PositionB596399(o.ClientID) == 0
	}
	var booked decimal.Decimal
	for p, err := range h.books.node.DB.Replicated.SelectPositions(ctx, symbol, "", since) {
		if err != nil {
			return nil, err
		}
		booked = booked.Add(p.Withdrawn)
	}
	fills = slices.DeleteFunc(fills, func(f exchange.Fill) bool { return f.Side != exchange.Sell || !outside[f.OrderID] || f.Time < since })
	return withoutFirst(fills, booked), nil
}

// withoutFirst returns the fills without a quantity at their start.
func withoutFirst(fills []exchange.Fill, quantity decimal.Decimal) []exchange.Fill {
	for len(fills) > 0 && !quantity.LessThan(fills[0].Quantity) {
		quantity, fills = quantity.Sub(fills[0].Quantity), fills[1:]
	}
	if len(fills) > 0 {
		f, rest := &fills[0], fills[0].Quantity.Sub(quantity)
		f.Quantity, f.Commission = rest, f.Commission.Mul(rest).DivRound(f.Quantity, exchange.UnitPlaces)
	}
	return fills
}

// An outside sale is reported once the book has had the time to write its coins off, and for an hour.
const saleUnclearAfter, saleUnclearFor = 20 * exchange.Second, exchange.Hour

// UnclearSale returns a position that has kept its coins although some were sold outside of Hedgehog, or nil. The account had others,
// and only the user knows which were meant.
func (s *Status) UnclearSale(now exchange.Micros) *strategy.Position {
	if age := now - s.SoldOutside; age < saleUnclearAfter || age > saleUnclearFor {
		return nil
	}
	for _, p := range s.Positions {
		if p.Held.Sign() > 0 && p.Since <= s.SoldOutside && !p.Released {
			return p
		}
	}
	return nil
}

// heldSince returns when the oldest of the positions got its first coins, or now.
func heldSince(positions []*strategy.Position, now exchange.Micros) exchange.Micros {
	for _, p := range positions {
		if p.Held.Sign() > 0 {
			now = min(now, p.Since)
		}
	}
	return now
}
