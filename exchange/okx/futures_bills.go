package okx

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/okx/wire"
)

const (
	// billsLag is how long after its time a bill can be missing from the exchange's list.
	billsLag = exchange.Minute
	// newBillsAge is the age up to which getNewBills has a bill, with an hour to spare.
	newBillsAge = 7*exchange.Day - exchange.Hour
)

// The subtypes of the bills of fills: ordinary trades, liquidations, deliveries, auto-deleveraging, block trades and spreads.
var (
	buyingBills  = []string{"1", "3", "6", "101", "102", "105", "106", "113", "126", "127", "204", "206", "209", "270", "272", "275"}
	sellingBills = []string{"2", "4", "5", "100", "103", "104", "107", "112", "125", "128", "205", "207", "208", "271", "273", "274"}
)

// billScan is how far Bills has read a symbol's bills.
type billScan struct {
	until  exchange.Micros     // the bills before it are at or before cursor; 0: nothing was read
	cursor exchange.BillCursor // after the bills that were returned
	own    map[int64]bool      // whether the orders of the latest read are the cluster's, by id
}

// bill is a funding payment, any fill, or the penalty of a liquidation.
type bill struct {
	exchange.Bill
	own    bool // its client order id is the cluster's; that of a triggered stop is not
	enters bool // it is own, and has realized nothing

	// penalty has only the order, the commission and its asset. It is nil for all other bills.
	penalty *exchange.Fill
}

// Bills implements exchange.BillSource. Their ids are OKX's, and are not those of trades. Bills from more than a week before the
// cluster's latest entry can be left out. If nothing is new, it costs one request.
func (c *Futures) Bills(ctx context.Context, symbol string, after exchange.BillCursor) ([]exchange.Bill, exchange.Micros, error) {
	bills, until, err := c.scanBills(ctx, symbol, after)
	if err != nil {
		return nil, 0, fmt.Errorf("bills of %s: %w", symbol, err)
	}
	c.entries.MarkUnchecked(symbol, bills)
	return bills, until, nil
}

func (c *Futures) scanBills(
	ctx context.Context, symbol string, after exchange.BillCursor,
) (bills []exchange.Bill, until exchange.Micros, _ error) {
	if _, err := c.link.Clock.Current(ctx); err != nil {
		return nil, 0, err
	}
	stored, _ := c.scans.Load(symbol)
	last, _ := stored.(billScan)
	next := billScan{until: c.now() - billsLag, cursor: after}
	listed, err := c.billsSince(ctx, symbol, last.resumeAt(after))
	if err != nil {
		return nil, 0, err
	}
	listed = slices.DeleteFunc(listed, func(b bill) bool { return b.own || !after.Wants(&b.Bill) })
	next.own, err = c.ownOrders(ctx, listed, last.own)
	if err != nil {
		return nil, 0, err
	}
	for _, b := range listed {
		if b.Manual && next.own[b.Fill.OrderID] {
			continue
		}
		if b.Fill == nil {
			next.cursor.Funding = b.ID
		} else {
			next.cursor.Forced = max(next.cursor.Forced, b.ID)
		}
		bills = append(bills, b.Bill)
	}
	c.scans.Store(symbol, next)
	return bills, next.until, nil
}

// resumeAt returns the time from which the bills after a cursor must be read, or 0 if it is not known. It includes the last hour
// again, in case that was incomplete.
func (s billScan) resumeAt(after exchange.BillCursor) exchange.Micros {
	lacksSome := after.Forced < s.cursor.Forced || after.Funding < s.cursor.Funding
	if lacksSome || s.until == 0 {
		return 0
	}
	return min(s.until, cmp.Or(after.Again, s.until)) - exchange.Hour
}

// billsSince returns a symbol's bills, oldest first. With the time 0, they reach back to the cluster's latest entry at least.
func (c *Futures) billsSince(ctx context.Context, symbol string, since exchange.Micros) ([]bill, error) {
	enters := func(b bill) bool { return b.enters }
	enough := func(bills []bill) bool { return since == 0 && slices.ContainsFunc(bills, enters) }
	bills, err := listBills(ctx, c.Client, c.inMarket(symbol), since, enough, c.decodeBill)
	if latest := slices.IndexFunc(bills, enters); since == 0 && latest >= 0 {
		oldest := bills[latest].Time - newBillsAge
		bills = slices.DeleteFunc(bills, func(b bill) bool { return b.Time < oldest })
	}
	slices.SortFunc(bills, func(a, b bill) int { return cmp.Compare(a.ID, b.ID) })
	return addPenalties(bills), err
}

// addPenalties removes the penalties from bills, which are sorted by id, and adds each to the commission of a liquidation's fill. That is
// the nearest one of its order, or else of any order. Without a fill within billsLag, the penalty is of one that is not among the bills.
func addPenalties(bills []bill) []bill {
	liquidations := slices.DeleteFunc(slices.Clone(bills), func(b bill) bool { return !b.Liquidation })
	for _, p := range bills {
		if p.penalty == nil {
			continue
		}
		distance := func(b bill) exchange.Micros { return max(b.Time-p.Time, p.Time-b.Time) }
		near := slices.DeleteFunc(slices.Clone(liquidations), func(b bill) bool {
			return distance(b) > billsLag || b.Fill.CommissionAsset != p.penalty.CommissionAsset
		})
		ofOtherOrder := func(b bill) bool { return b.Fill.OrderID != p.penalty.OrderID }
		if ofOrder := slices.DeleteFunc(slices.Clone(near), ofOtherOrder); len(ofOrder) > 0 {
			near = ofOrder
		}
		if len(near) > 0 {
			f := slices.MinFunc(near, func(a, b bill) int { return cmp.Compare(distance(a), distance(b)) }).Fill
			f.Commission = f.Commission.Add(p.penalty.Commission)
		}
	}
	return slices.DeleteFunc(bills, func(b bill) bool { return b.penalty != nil })
}

// listBills returns the bills since a time, newest first. It leaves out the archive if those of the last week are enough.
//
// It sends no period. With begin alone, OKX would return the oldest bills, and an end would hide those that our clock has not reached.
func listBills[T any](
	ctx context.Context, c *Client, params url.Values, since exchange.Micros, enough func([]T) bool, convert func(wire.Bill) (T, error),
) ([]T, error) {
	id := func(w wire.Bill) string { return w.BillID }
	tooOld := func(w wire.Bill) bool {
		var p parser
		at := p.time("ts", w.Time)
		return p.err == nil && at.Millis() < since.Millis()
	}
	endsTooOld := func(read []wire.Bill, _ int64) bool { return tooOld(read[len(read)-1]) }
	var bills []T
	for _, e := range []endpoint{getNewBills, getOldBills} {
		read, err := readPages(ctx, c, e, params, id, endsTooOld)
		if err != nil {
			return nil, err
		}
		wanted := slices.DeleteFunc(slices.Clone(read), tooOld)
		converted, err := convertAll(wanted, convert)
		if err != nil {
			return nil, e.badResponse(err)
		}
		bills = append(bills, converted...)
		complete := len(wanted) < len(read) || since > c.now()-newBillsAge
		if complete || enough(bills) {
			break
		}
		if len(read) > 0 { // the archive continues after the oldest one
			params.Set("after", id(read[len(read)-1]))
		}
	}
	return bills, nil
}

// decodeBill skips transfers of margin, and the bills of a position with cross margin.
func (c *Futures) decodeBill(w wire.Bill) (bill, error) {
	if err := c.fromExchange(&w.InstID, &w.Size); err != nil {
		return bill{}, err
	}
	var p parser
	b := bill{Bill: exchange.Bill{ID: p.id("billId", w.BillID), Time: p.time("ts", w.Time)}}
	side := exchange.Buy
	switch {
	case w.MarginMode == wire.Cross:
		return b, errSkip
	case w.Type == wire.BillFunding:
		b.Funding = p.signed("pnl", w.Profit)
		return b, p.err
	case w.SubType == wire.SubLiquidationPenalty:
		change := p.signed("balChg", w.BalanceChange).Add(p.signed("posBalChg", w.MarginChange))
		if change.IsZero() { // OKX does not document which fields have the amount
			change = p.signed("pnl", w.Profit).Add(p.signed("fee", w.Fee))
		}
		b.penalty = &exchange.Fill{OrderID: p.number("ordId", cmp.Or(w.OrdID, "0"), 0), Commission: change.Neg(), CommissionAsset: w.Ccy}
		return b, p.err
	case slices.Contains(sellingBills, w.SubType):
		side = exchange.Sell
	case !slices.Contains(buyingBills, w.SubType):
		return b, errSkip
	}
	b.Liquidation = w.Type == wire.BillLiquidation
	b.Settlement = w.Type == wire.BillDelivery
	b.Manual = !b.Liquidation && !b.Settlement && w.Type != wire.BillADL
	tradeID := cmp.Or(p.number("tradeId", cmp.Or(w.TradeID, "0"), math.MinInt64), b.ID) // a delivery may have none
	if b.Manual {                                                                       // as in the stream
		b.Time = p.time("fillTime", cmp.Or(w.FillTime, w.Time))
	}
	b.Fill = &exchange.Fill{
		Symbol: w.InstID, OrderID: p.number("ordId", cmp.Or(w.OrdID, "0"), 0), TradeID: tradeID, Side: side, Time: b.Time,
		Price: p.positive("px", w.Price), Quantity: p.positive("sz", w.Size),
		Commission: p.signed("fee", w.Fee).Neg(), CommissionAsset: p.name("ccy", w.Ccy),
	}
	b.own = b.Manual && c.owns(decodeID(w.ClOrdID, b.Fill.OrderID))
	b.enters = b.own && p.signed("pnl", w.Profit).IsZero()
	return b, p.err
}

// parallelLookups is how many orders a read of the bills queries at a time. An exit waits for that read, and needs the same rate limit.
const parallelLookups = 6

// ownOrders returns ownsOrderOf for each bill that seems to be the user's, by order id. known are earlier results.
func (c *Futures) ownOrders(ctx context.Context, bills []bill, known map[int64]bool) (map[int64]bool, error) {
	own := make(map[int64]bool)
	var unknown []*exchange.Fill
	for _, b := range bills {
		if !b.Manual {
			continue
		}
		_, repeats := own[b.Fill.OrderID]
		answer, isKnown := known[b.Fill.OrderID]
		own[b.Fill.OrderID] = answer
		if !repeats && !isKnown {
			unknown = append(unknown, b.Fill)
		}
	}
	for fills := range slices.Chunk(unknown, parallelLookups) {
		answers, errs := exchange.Parallel(fills, func(f *exchange.Fill) (bool, error) { return c.ownsOrderOf(ctx, f) })
		if err := cmp.Or(errs...); err != nil {
			return nil, err
		}
		for i, f := range fills {
			own[f.OrderID] = answers[i]
		}
	}
	return own, nil
}

// ownsOrderOf reports whether a stop of the cluster has placed the order of a fill. known has earlier answers, by order id.
func (c *Futures) ownsOrderOf(ctx context.Context, f *exchange.Fill) (bool, error) {
	if f.OrderID == 0 { // a block trade
		return false, nil
	}
	o, err := c.queryOrder(ctx, f.Symbol, "ordId", formatID(f.OrderID))
	if errors.Is(err, exchange.ErrUnknownOrder) && c.now()-f.Time > exchange.Hour { // too old for a lag of queries
		return false, nil
	}
	if errors.Is(err, errForeign) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("order %d: %w", f.OrderID, err)
	}
	views, err := c.viewsOf(ctx, o)
	return slices.ContainsFunc(views, func(v view) bool { return c.owns(v.ClientID) }), err
}

// Incomes implements exchange.Client. Spot trades and positions with cross margin share the wallet, and have no symbol.
func (c *Futures) Incomes(ctx context.Context, since exchange.Micros) ([]exchange.Income, error) {
	never := func([]exchange.Income) bool { return false }
	incomes, err := listBills(ctx, c.Client, url.Values{}, since, never, func(w wire.Bill) (exchange.Income, error) {
		var p parser
		income := exchange.Income{Asset: w.Ccy, Time: p.time("ts", w.Time)}
		if in, ok := c.perpetual(w.InstID); ok && w.MarginMode != wire.Cross {
			income.Symbol = in.Name
		}
		return income, p.err
	})
	if err != nil {
		return nil, fmt.Errorf("income: %w", err)
	}
	slices.Reverse(incomes)
	return incomes, nil
}
