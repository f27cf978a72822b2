package binance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strings"

	"hedgehog/exchange"
)

const (
	// billsLag is how long after its time a fill or a funding payment can be missing from the exchange's lists.
	billsLag = exchange.Minute
	// scanOverlap is how far a read of the fills reaches into the previous one, so that it has all fills of a liquidation.
	scanOverlap = 10 * exchange.Second
	// fewOrders is the number of orders whose single queries cost as much as a list.
	fewOrders = 5
)

// billScan is how far Bills has read a symbol's fills.
type billScan struct {
	begin  exchange.Micros // earlier bills concern no position of the cluster
	until  exchange.Micros // the forced fills before it have ids up to forced; 0: nothing was read
	forced int64
}

// Bills implements exchange.BillSource. A forced fill is one whose order is not the cluster's, and has its trade id as its id. A
// funding payment has its time as its id. Bills from before the week of the cluster's latest entry can be left out.
//
// If nothing is new, it costs one request, and one for all symbols each hour. With after.Again, that one comes more often.
func (c *Futures) Bills(ctx context.Context, symbol string, after exchange.BillCursor) ([]exchange.Bill, exchange.Micros, error) {
	now, err := c.measuredNow(ctx)
	var scan billScan
	c.known.with(symbol, func(known *symbolMemory) { scan = known.scan })
	if after.Forced < scan.forced { // the caller lacks some of those that were returned
		scan = billScan{}
	}
	if after.Again != 0 {
		scan.until = min(scan.until, after.Again)
	}
	var forced []exchange.Bill
	if err == nil {
		forced, err = c.forcedFills(ctx, symbol, after, &scan, now)
	}
	if err != nil {
		return nil, 0, fmt.Errorf("bills of %s: %w", symbol, err)
	}
	funding, err := c.fundingBills(ctx, symbol, after, scan.begin, now)
	err = cmp.Or(c.addClearance(ctx, symbol, forced, after, now), err)
	forced = slices.DeleteFunc(forced, func(b exchange.Bill) bool { return !after.Wants(&b) })
	scan.until, scan.forced = now-billsLag, after.Forced
	if len(forced) > 0 {
		scan.forced = max(scan.forced, forced[len(forced)-1].ID)
	}
	c.known.with(symbol, func(known *symbolMemory) { known.scan = scan })
	c.entries.MarkUnchecked(symbol, forced)
	bills := append(funding, forced...)
	slices.SortStableFunc(bills, func(a, b exchange.Bill) int { return cmp.Compare(a.Time, b.Time) })
	if err != nil {
		return bills, 0, fmt.Errorf("bills of %s: %w: %w", symbol, exchange.ErrIncomeUnread, err)
	}
	return bills, scan.until, nil
}

// forcedFills returns those back to scan.until, or to the week of the cluster's latest entry, sorted by id. It sets scan.begin the
// first time. Those up to the cursor can be fills of the cluster's stops.
func (c *Futures) forcedFills(ctx context.Context, symbol string, after exchange.BillCursor, scan *billScan, now exchange.Micros) (bills []exchange.Bill, _ error) {
	isOwnChild := c.ownChildren(symbol, now)
	var read []exchange.Fill
	for s := range weeks(scan.until, now) {
		if s.from = max(s.from, scan.until-scanOverlap); scan.until == 0 {
			scan.begin = s.from
		}
		fills, err := c.fillsDuring(ctx, symbol, 0, s)
		if err != nil {
			return nil, err
		}
		read = append(read, fills...)
		c.known.with(symbol, func(known *symbolMemory) { known.fills = read })
		orders, err := c.ordersOf(ctx, symbol, fills, s)
		if err != nil {
			return nil, err
		}
		entered := false
		var found []exchange.Bill
		for _, f := range fills {
			o := orders[f.OrderID]
			own := c.owns(o.ClientID)
			if !own && f.TradeID > after.Forced {
				if own, err = isOwnChild(ctx, o); err != nil {
					return nil, err
				}
			}
			if entered = entered || own && !o.reduces; !own {
				found = append(found, exchange.Bill{
					ID: f.TradeID, Time: f.Time, Fill: &f, Manual: !byExchange(o.ClientID),
					Liquidation: isLiquidation(o.ClientID), Settlement: strings.HasPrefix(o.ClientID, "settlement_autoclose"),
				})
			}
		}
		if bills = append(found, bills...); entered {
			break
		}
	}
	return bills, nil
}

// ordersOf returns the terms of the orders that have fills within a span, by id.
func (c *Futures) ordersOf(ctx context.Context, symbol string, fills []exchange.Fill, s span) (map[int64]ordinary, error) {
	orders := map[int64]ordinary{}
	var missing []int64
	c.known.with(symbol, func(known *symbolMemory) {
		for _, f := range fills {
			if _, seen := orders[f.OrderID]; !seen {
				if orders[f.OrderID] = known.orders[f.OrderID]; orders[f.OrderID].ID == 0 {
					missing = append(missing, f.OrderID)
				}
			}
		}
	})
	if len(missing) > fewOrders {
		listed, err := c.ordersDuring(ctx, symbol, s)
		if err != nil {
			return nil, err
		}
		for _, o := range listed {
			orders[o.ID] = o
		}
	}
	for _, id := range missing {
		if orders[id].ID != 0 {
			continue
		}
		o, err := c.queryOrdinary(ctx, exchange.OrderRef{Symbol: symbol, ID: id})
		if errors.Is(err, exchange.ErrUnknownOrder) {
			o, err = c.forcedOrder(ctx, symbol, id, s)
		}
		// Unless queries lag, the order is so old that the exchange has forgotten it. Those of the cluster fill at once.
		first := fills[slices.IndexFunc(fills, func(f exchange.Fill) bool { return f.OrderID == id })]
		if errors.Is(err, exchange.ErrUnknownOrder) && c.now()-first.Time > exchange.Hour {
			err = nil
		}
		if err != nil {
			return nil, fmt.Errorf("order %d: %w", id, err)
		}
		orders[id] = o
	}
	return orders, nil
}

// forcedOrder returns an order that has fills within a span, but that queries do not find. It is not documented that they find
// those of the exchange.
func (c *Futures) forcedOrder(ctx context.Context, symbol string, id int64, s span) (ordinary, error) {
	params := url.Values{"symbol": {symbol}, "startTime": {millis(s.from)}, "endTime": {millis(s.to)}, "limit": {"100"}}
	forced, err := fetch(ctx, c.core, signedRead("/fapi/v1/forceOrders", params, cost{weight: 20}), each(c.decodeOrdinary))
	if i := slices.IndexFunc(forced, func(o ordinary) bool { return o.ID == id }); i >= 0 {
		return forced[i], nil
	}
	return ordinary{}, cmp.Or(err, exchange.ErrUnknownOrder)
}

// ownChildren returns a function that reports whether a stop of the cluster has placed an order that has another client
// order id. Such a stop is among the latest before the order, and can have waited for weeks. Each week is listed once at most.
func (c *Futures) ownChildren(symbol string, now exchange.Micros) func(context.Context, ordinary) (bool, error) {
	unread := slices.Collect(weeks(0, now))
	oldest := exchange.Micros(math.MaxInt64) // the time of the cluster's oldest stop that was listed
	return func(ctx context.Context, o ordinary) (bool, error) {
		if !o.reduces || o.Type != exchange.Market || byExchange(o.ClientID) {
			return false, nil
		}
		for _, known := c.known.parent(o); !known && oldest > o.Time && len(unread) > 0; unread = unread[1:] {
			stops, err := c.stopsDuring(ctx, symbol, unread[0])
			if err != nil {
				return false, err
			}
			for _, s := range stops {
				if c.owns(s.ClientID) {
					oldest = min(oldest, s.Time)
				}
			}
		}
		s, ok, err := c.findParent(ctx, o)
		return ok && c.owns(s.ClientID), err
	}
}
