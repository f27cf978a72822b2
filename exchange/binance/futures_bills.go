package binance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/url"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

const (
	// billsLag is how long after its time a fill or a funding payment can be missing from the exchange's lists.
	billsLag = exchange.Minute
	// clearanceLag is how long after a liquidation its fee is awaited. There is none if the margin was used up.
	clearanceLag = 10 * exchange.Second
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
// If nothing is new, it costs one request, and one for all symbols each hour.
func (c *Futures) Bills(ctx context.Context, symbol string, after exchange.BillCursor) ([]exchange.Bill, exchange.Micros, error) {
	now, err := c.measuredNow(ctx)
	var scan billScan
	c.known.with(symbol, func(known *symbolMemory) { scan = known.scan })
	if after.Forced < scan.forced { // the caller lacks some of those that were returned
		scan = billScan{}
	}
	var forced, funding []exchange.Bill
	if err == nil {
		forced, err = c.forcedFills(ctx, symbol, after, &scan, now)
	}
	if err == nil {
		funding, err = c.fundingBills(ctx, symbol, max(scan.begin, exchange.Micros(after.Funding)+millisecond), now)
	}
	if err != nil {
		return nil, 0, fmt.Errorf("bills of %s: %w", symbol, err)
	}
	scan.until, scan.forced = now-billsLag, after.Forced
	if len(forced) > 0 {
		scan.forced = forced[len(forced)-1].ID
	}
	c.known.with(symbol, func(known *symbolMemory) {
		known.scan = scan
		for i := range forced {
			if forced[i].Time > known.checked.at {
				forced[i].Unchecked = known.checked.clientID
			}
		}
	})
	bills := append(funding, forced...)
	slices.SortStableFunc(bills, func(a, b exchange.Bill) int { return cmp.Compare(a.Time, b.Time) })
	return bills, scan.until, nil
}

// forcedFills returns those after the cursor, sorted by id. It reads back to scan.until, or to the week of the cluster's latest
// entry, and sets scan.begin the first time.
func (c *Futures) forcedFills(ctx context.Context, symbol string, after exchange.BillCursor, scan *billScan, now exchange.Micros) (bills []exchange.Bill, _ error) {
	isOwnChild := c.ownChildren(symbol, now)
	for s := range weeks(scan.until, now) {
		if s.from = max(s.from, scan.until-clearanceLag); scan.until == 0 {
			scan.begin = s.from
		}
		fills, err := c.fillsDuring(ctx, symbol, 0, s)
		if err != nil {
			return nil, err
		}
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
				found = append(found, exchange.Bill{ID: f.TradeID, Time: f.Time, Fill: &f, Liquidation: isLiquidation(o.ClientID), Manual: !byExchange(o.ClientID)})
			}
		}
		if bills = append(found, bills...); entered {
			break
		}
	}
	if err := c.addClearance(ctx, symbol, bills, after); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(bills, func(b exchange.Bill) bool { return after.Has(&b) }), nil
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

// income is a change of the wallet.
type income struct {
	Symbol  string     `json:"symbol"`
	Amount  amount     `json:"income"`
	Asset   string     `json:"asset"`
	Millis  int64      `json:"time"`
	TradeID optionalID `json:"tradeId"`
}

func (in income) time() exchange.Micros { return exchange.MicrosOfMillis(in.Millis) }

// incomes returns those of a type, oldest first. params can have a symbol.
func (c *Futures) incomes(ctx context.Context, kind string, params url.Values, s span) ([]income, error) {
	params.Set("incomeType", kind)
	list, err := during(ctx, c, endpoint{"/fapi/v1/income", 30}, params, s, each(func(in income) (_ income, err error) {
		if in.Millis < s.from.Millis() || in.Millis > s.to.Millis() {
			return in, fmt.Errorf("income: time %d: want %d to %d", in.Millis, s.from.Millis(), s.to.Millis())
		}
		in.Symbol, err = perpetual(in.Symbol)
		return in, err
	}))
	slices.SortStableFunc(list, func(a, b income) int { return cmp.Compare(a.Millis, b.Millis) })
	return list, err
}

// addClearance adds the fees of liquidations to the commissions of their fills, if one of those is after the cursor.
func (c *Futures) addClearance(ctx context.Context, symbol string, bills []exchange.Bill, after exchange.BillCursor) error {
	liquidations := slices.DeleteFunc(slices.Clone(bills), func(b exchange.Bill) bool { return !b.Liquidation })
	if len(liquidations) == 0 || after.Has(&liquidations[len(liquidations)-1]) {
		return nil
	}
	last := liquidations[len(liquidations)-1].Time
	read := func() ([]income, error) {
		return c.incomes(ctx, "INSURANCE_CLEAR", url.Values{"symbol": {symbol}}, span{liquidations[0].Time - exchange.Second, last + billsLag})
	}
	fees, err := read()
	if wait := last + clearanceLag - c.now(); err == nil && wait > 0 && (len(fees) == 0 || fees[len(fees)-1].time() < last) {
		if err = exchange.Sleep(ctx, time.Duration(min(wait, clearanceLag))*time.Microsecond); err == nil {
			fees, err = read()
		}
	}
	for _, fee := range fees {
		distance := func(b exchange.Bill) exchange.Micros {
			if b.ID == int64(fee.TradeID) {
				return -1
			}
			return max(b.Time-fee.time(), fee.time()-b.Time)
		}
		f := slices.MinFunc(liquidations, func(a, b exchange.Bill) int { return cmp.Compare(distance(a), distance(b)) }).Fill
		if f.CommissionAsset != fee.Asset { // a fill has one commission, and this is the larger by far
			f.Commission, f.CommissionAsset = decimal.Zero, fee.Asset
		}
		f.Commission = f.Commission.Sub(fee.Amount.Decimal)
	}
	return err
}

// fundingLog has the funding payments of all symbols. They are made at full hours.
type fundingLog struct {
	turn *semaphore.Weighted // guards the other fields, also while they are read from the exchange

	payments []income        // oldest first
	from     exchange.Micros // there are no others from this time on
	hour     exchange.Micros // up to and including the payments of this hour; 0: nothing was read
}

// fundingBills returns the payments from a time on. They include those of each hour that was at least billsLag before now.
func (c *Futures) fundingBills(ctx context.Context, symbol string, from, now exchange.Micros) (bills []exchange.Bill, _ error) {
	l := &c.funding
	if err := l.turn.Acquire(ctx, 1); err != nil {
		return nil, context.Cause(ctx)
	}
	defer l.turn.Release(1)
	oldest, hour := now-historyKept, exchange.CandleStart(now-billsLag, 60)
	if from = max(from, oldest); l.hour < hour || from < l.from {
		s := span{max(l.hour, oldest), now + exchange.Minute} // the previous hour again, in case it was incomplete
		if l.hour == 0 || from < l.from {
			s.from = max(min(from, now-week)-exchange.Day, oldest) // enough for most other symbols
		}
		read, err := c.incomes(ctx, "FUNDING_FEE", url.Values{}, s)
		if err != nil {
			return nil, err
		}
		l.payments = slices.DeleteFunc(l.payments, func(p income) bool { return p.Millis >= s.from.Millis() || p.time() < oldest })
		l.payments, l.from, l.hour = append(l.payments, read...), min(s.from, cmp.Or(l.from, s.from)), hour
	}
	for _, p := range l.payments {
		if p.Symbol == symbol && p.time() >= from {
			bills = append(bills, exchange.Bill{ID: int64(p.time()), Time: p.time(), Funding: p.Amount.Decimal})
		}
	}
	return bills, nil
}
