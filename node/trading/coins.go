package trading

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/market"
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
	c.Free, c.Missing = holdings{account.Balances, held}.of(asset)
	c.Alone, c.UnlockedStops = h.alone(ctx), n.Traits.UnlockedStops
	if c.Missing.Sign() <= 0 && !released {
		return c, nil
	}
	if c.Sales, c.Others, err = h.outsideSales(ctx, since); err == nil {
		c.Fees, err = n.DB.Replicated.FeesSince(ctx, asset, since)
	}
	if err != nil && !released {
		n.Log.Warn("sales outside of Hedgehog not read, trying again", "symbol", h.market.Symbol.Name, "error", err)
		return trader.Coins{Free: c.Free}, nil
	}
	return c, err
}

// alone returns trader.Coins.Alone.
func (h bookHost) alone(ctx context.Context) bool {
	db, own := h.books.node.DB, &h.market.Symbol
	all, err := db.Replicated.AllSettings(ctx)
	if err != nil {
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

// outsideSales returns the account's sales in the symbol that this cluster has neither ordered nor booked, and trader.Coins.Others.
// They begin at a time, or with the oldest position of another book, whose sale can explain what is missing.
func (h bookHost) outsideSales(ctx context.Context, since exchange.Micros) (sales []exchange.Fill, others []*strategy.Position, _ error) {
	client, symbol := h.books.node.Client, h.market.Symbol.Name
	fills, err := client.RecentFills(ctx, symbol, recoverOrders)
	if err != nil {
		return nil, nil, err
	}
	orders, err := client.AllOrders(ctx, symbol, 0, recoverOrders)
	if err != nil {
		return nil, nil, err
	}
	outside := make(map[int64]bool)
	for i := range orders {
		outside[orders[i].ID] = h.isOutside(&orders[i])
	}
	if others, err = h.holdersInOtherSymbols(ctx); err != nil {
		return nil, nil, err
	}
	open, err := h.books.node.DB.Replicated.OpenPositions(ctx, symbol)
	if err != nil {
		return nil, nil, err
	}
	since = heldSince(open, since)
	positions, err := h.positions(ctx, since) // in one read, since another book may be booking its part
	if err != nil {
		return nil, nil, err
	}
	for _, p := range positions {
		if p.End == 0 && p.Book != h.book {
			others = append(others, p)
		}
	}
	fills = slices.DeleteFunc(fills, func(f exchange.Fill) bool { return f.Side != exchange.Sell || !outside[f.OrderID] || f.Time < since })
	return unbooked(fills, positions, since), others, nil
}

// holdersInOtherSymbols returns the open positions of the other symbols with the same base asset.
func (h bookHost) holdersInOtherSymbols(ctx context.Context) (holders []*strategy.Position, _ error) {
	open, err := h.books.node.DB.Replicated.OpenPositions(ctx, "")
	if err != nil {
		return nil, err
	}
	for _, p := range open {
		asset := h.market.Symbol.BaseAsset
		if p.Symbol == h.market.Symbol.Name || p.Perpetual() || !strings.HasPrefix(p.Symbol, asset) {
			continue
		}
		rules, err := h.books.node.Symbols.LastRules(ctx, p.Symbol)
		if err != nil {
			return nil, err
		}
		if rules.BaseAsset == asset {
			holders = append(holders, p)
		}
	}
	return holders, nil
}

// isOutside reports whether this cluster has not placed an order.
func (h bookHost) isOutside(o *exchange.Order) bool {
	cluster, _ := h.books.node.Member.Cluster()
	return !strings.HasPrefix(o.ClientID, trader.ClusterPrefix(cluster)) && trader.PositionB596399(o.ClientID) == 0
}

// positions returns the symbol's open positions, and those that have written off coins and were open after a time.
func (h bookHost) positions(ctx context.Context, since exchange.Micros) (all []*strategy.Position, _ error) {
	for p, err := range h.books.node.DB.Replicated.SelectPositions(ctx, h.market.Symbol.Name, "", since) {
		if err != nil {
			return nil, err
		}
		if p.End == 0 || p.Withdrawn.Sign() > 0 {
			all = append(all, p)
		}
	}
	return all, nil
}

// unbooked returns the sales, which are those since a time, without what the positions have written off. What has no posting with
// an order is taken from the first ones.
func unbooked(sales []exchange.Fill, positions []*strategy.Position, since exchange.Micros) []exchange.Fill {
	var unassigned decimal.Decimal
	booked := make(map[int64]decimal.Decimal) // by order
	for _, p := range positions {
		unassigned = unassigned.Add(p.Withdrawn)
		for _, e := range p.Postings {
			own := slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.ID == e.OrderID })
			switch {
			case e.OrderID != 0 && !own:
				booked[e.OrderID], unassigned = booked[e.OrderID].Add(e.Sold), unassigned.Sub(e.Sold)
			case e.OrderID == 0 && e.Time < since:
				unassigned = unassigned.Sub(e.Sold)
			}
		}
	}
	for i := range slices.Backward(sales) { // books take the latest fills
		booked[sales[i].OrderID] = deduct(&sales[i], booked[sales[i].OrderID])
	}
	for i := range sales {
		unassigned = deduct(&sales[i], unassigned)
	}
	return slices.DeleteFunc(sales, func(f exchange.Fill) bool { return f.Quantity.IsZero() })
}

// deduct takes up to a quantity out of a fill, and returns the rest of that quantity.
func deduct(f *exchange.Fill, quantity decimal.Decimal) decimal.Decimal {
	part := decimal.Min(quantity, f.Quantity)
	if part.Sign() <= 0 {
		return quantity
	}
	rest := f.Quantity.Sub(part)
	f.Quantity, f.Commission = rest, f.Commission.Mul(rest).DivRound(f.Quantity, exchange.UnitPlaces)
	return quantity.Sub(part)
}

// storedOrders is how many of a symbol's latest orders UnbookedSale reads.
const storedOrders = 200

// UnbookedSale implements Host.
func (h bookHost) UnbookedSale(ctx context.Context, since exchange.Micros) (at exchange.Micros, _ error) {
	orders, err := h.books.node.DB.Market.Orders(ctx, market.OrderFilter{Symbol: h.market.Symbol.Name, Limit: storedOrders})
	var sold, value decimal.Decimal
	for i := range orders {
		if o := &orders[i]; trader.IsOutsideSale(o) && o.ExecutedQuantity.Sign() > 0 && o.UpdateTime >= since {
			at, sold, value = max(at, o.UpdateTime), sold.Add(o.ExecutedQuantity), value.Add(o.QuoteQuantity)
		}
	}
	if err != nil || at == 0 {
		return 0, err
	}
	positions, err := h.positions(ctx, since)
	price := exchange.AveragePrice(value, sold)
	for _, p := range positions {
		sold = sold.Sub(p.Withdrawn)
	}
	if err != nil || !h.market.Symbol.Sellable(sold, price) {
		return 0, err
	}
	return at, nil
}

// coinFindings is what a Trader has learned about its book's coins in the account.
type coinFindings struct {
	freed    atomic.Bool  // see Trader.CoinsFreed
	lacking  atomic.Bool  // the check finds that the account lacks the book's coins
	lacked   bool         // lacking as the book knows it
	complete atomic.Int64 // when the account last had all the book's coins, according to two checks in a row
	unsure   atomic.Int64 // time of the latest report from before the trader's start, or while an order had no answer

	soldOutside  exchange.Micros // see Status
	salesDue     atomic.Bool     // see followSales
	salesAwaited bool            // salesDue will be set
}

// ordersStoredAfter is how long the node takes to store the orders that it has missed; see package parts.
const ordersStoredAfter = 23 * time.Second

// followSales looks among the stored orders for an outside sale that the stream has not delivered to this trader.
func (t *Trader) followSales() {
	if !t.coins.salesDue.Swap(false) {
		return
	}
	t.coins.salesAwaited = false
	since := heldSince(t.book.Positions(), trader.Never)
	if since == trader.Never || exchange.IsPerpetual(t.book.Market().Symbol.Name) {
		return
	}
	t.call(func(ctx context.Context) func() {
		at, err := t.host.UnbookedSale(ctx, since)
		if err != nil {
			return t.retryLater(ctx, err, "stored orders not read, trying again", t.Reconcile)
		}
		return func() {
			t.coins.soldOutside = max(t.coins.soldOutside, at)
			t.publishStatus()
		}
	})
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
