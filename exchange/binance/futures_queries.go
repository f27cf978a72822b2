package binance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"net/url"
	"slices"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

const (
	// week is the longest time that a query of orders or fills may span, less a margin.
	week = 7*exchange.Day - exchange.Minute
	// historyKept is how far back such queries reach, less a margin.
	historyKept = 88 * exchange.Day
	// millisecond is the resolution of the exchange's times.
	millisecond = exchange.Second / 1000
)

var (
	allOrders  = endpoint{"/fapi/v1/allOrders", 5}
	allStops   = endpoint{"/fapi/v1/allAlgoOrders", 5}
	userTrades = endpoint{"/fapi/v1/userTrades", 5}
)

// Order implements exchange.Exchange.
func (c *Futures) Order(ctx context.Context, ref exchange.OrderRef) (exchange.Order, error) {
	o, _, err := c.find(ctx, ref)
	if err != nil {
		return exchange.Order{}, fmt.Errorf("query %s: %w", ref, err)
	}
	return o, nil
}

// isStop reports whether ref refers to a stop. known is false if only the exchange can tell.
func isStop(ref exchange.OrderRef) (stop, known bool) {
	return isStopID(ref.ID) || ref.ID == 0 && ref.Type.HasStopPrice(), ref.ID != 0 || ref.Type != ""
}

// find returns an order, and the ordinary order that has its fills.
func (c *Futures) find(ctx context.Context, ref exchange.OrderRef) (o, filled exchange.Order, _ error) {
	if stop, known := isStop(ref); stop || !known { // stops first, since a child can have the same client order id
		s, err := c.queryStop(ctx, ref)
		if err == nil {
			return c.complete(ctx, s)
		}
		if known || !errors.Is(err, exchange.ErrUnknownOrder) {
			return o, filled, err
		}
	}
	found, err := c.queryOrdinary(ctx, ref)
	return found.Order, found.Order, err
}

func (c *Futures) queryOrdinary(ctx context.Context, ref exchange.OrderRef) (ordinary, error) {
	params, err := refParams(ref)
	if err != nil {
		return ordinary{}, err
	}
	o, err := fetch(ctx, c.core, c.market.order.signed(params), one(c.decodeOrdinary))
	if err == nil && !refersTo(ref, o.Order) {
		return ordinary{}, exchange.ErrUnknownOrder
	}
	return o, err
}

// orderWithFills returns the state of an order with its fills. If only those cannot be read, it returns the order and the error.
func (c *Futures) orderWithFills(ctx context.Context, ref exchange.OrderRef) (exchange.OrderUpdate, error) {
	o, filled, err := c.find(ctx, ref)
	if err != nil {
		return exchange.OrderUpdate{}, err
	}
	u := exchange.OrderUpdate{Order: o}
	if o.ExecutedQuantity.IsZero() {
		return u, nil
	}
	u.Fills = c.known.fillsOf(filled) // after an outage, a request for each stop would use up the limit
	if u.Fills == nil {
		// Without times, the exchange searches only the last week.
		to := filled.UpdateTime + exchange.Second
		u.Fills, err = c.fillsDuring(ctx, o.Symbol, filled.ID, span{max(filled.Time-exchange.Second, to-week), to})
	}
	for i := range u.Fills {
		u.Fills[i].OrderID = o.ID
	}
	return u, err
}

// Fills implements exchange.Exchange.
func (c *Futures) Fills(ctx context.Context, symbol string, orderID int64) ([]exchange.Fill, error) {
	u, err := c.orderWithFills(ctx, exchange.OrderRef{Symbol: symbol, ID: orderID})
	if err != nil && !errors.Is(err, exchange.ErrUnknownOrder) {
		return nil, fmt.Errorf("fills of %s order %d: %w", symbol, orderID, err)
	}
	return u.Fills, nil
}

// fillsDuring returns the fills of an ordinary order, or of all if orderID is 0, sorted by trade id.
func (c *Futures) fillsDuring(ctx context.Context, symbol string, orderID int64, s span) ([]exchange.Fill, error) {
	params := url.Values{"symbol": {symbol}}
	if orderID != 0 {
		params.Set("orderId", strconv.FormatInt(orderID, 10))
	}
	return during(ctx, c, userTrades, params, s, func(body []byte) ([]exchange.Fill, error) { return decodeUserTrades(body, symbol, orderID) })
}

// open returns the request for the open orders or stops of a symbol, or of all symbols if it is empty.
func open(path, symbol string) request {
	if symbol == "" {
		return endpoint{path, 40}.signed(url.Values{})
	}
	return endpoint{path, 1}.signed(url.Values{"symbol": {symbol}})
}

func (c *Futures) openStops(ctx context.Context, symbol string) ([]stop, error) {
	return fetch(ctx, c.core, open("/fapi/v1/openAlgoOrders", symbol), each(c.decodeStop))
}

// OpenStops implements exchange.Client.
func (c *Futures) OpenStops(ctx context.Context, symbol string) ([]exchange.Order, error) {
	stops, err := c.openStops(ctx, symbol)
	if err != nil {
		return nil, fmt.Errorf("open stops %q: %w", symbol, err)
	}
	return c.merge(stops, nil), nil
}

// OpenOrders implements exchange.Exchange. Without a symbol it has forty times the request weight.
func (c *Futures) OpenOrders(ctx context.Context, symbol string) ([]exchange.Order, error) {
	stops, err := c.openStops(ctx, symbol) // first, so that one that is triggered meanwhile is not missed
	var orders []ordinary
	if err == nil {
		orders, err = fetch(ctx, c.core, open("/fapi/v1/openOrders", symbol), each(c.decodeOrdinary))
	}
	if err != nil {
		return nil, fmt.Errorf("open orders %q: %w", symbol, err)
	}
	return c.merge(stops, orders), nil
}

// merge returns the orders that callers see, oldest first. Of those that are listed twice, the later state counts.
func (c *Futures) merge(stops []stop, orders []ordinary) []exchange.Order {
	type key struct {
		symbol string
		id     int64
	}
	merged := map[key]exchange.Order{}
	for _, s := range stops {
		merged[key{s.Symbol, s.ID}] = s.Order
	}
	for _, o := range orders {
		if s, ok := c.known.parent(o); ok {
			o.Order = s.with(o.Order)
		}
		merged[key{o.Symbol, o.ID}] = o.Order
	}
	return slices.SortedFunc(maps.Values(merged), func(a, b exchange.Order) int {
		return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.ID, b.ID), cmp.Compare(a.Symbol, b.Symbol))
	})
}

// AllOrders implements exchange.Exchange, except that the most recent orders are sorted by time: stops have a range of ids of
// their own. Each week costs two requests. So a limit below 1000 gets only open stops, and the orders since the latest
// week that has any.
func (c *Futures) AllOrders(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.Order, error) {
	orders, err := c.history(ctx, symbol, fromID, limit)
	if err != nil {
		return nil, fmt.Errorf("all orders %s: %w", symbol, err)
	}
	if fromID == 0 {
		return orders[max(0, len(orders)-limit):], nil
	}
	orders = slices.DeleteFunc(orders, func(o exchange.Order) bool { return o.ID < fromID })
	slices.SortFunc(orders, func(a, b exchange.Order) int { return cmp.Compare(a.ID, b.ID) })
	return orders[:min(limit, len(orders))], nil
}

// history returns at least the orders that AllOrders needs, oldest first.
func (c *Futures) history(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.Order, error) {
	if err := link.CheckPage(symbol, limit); err != nil {
		return nil, err
	}
	stops, err := c.openStops(ctx, symbol)
	if err != nil {
		return nil, err
	}
	var orders []ordinary
	err = c.searchBack(ctx, symbol, func(s span) (bool, error) {
		moreOrders, err := c.ordersDuring(ctx, symbol, s) // first, so that the stop of each child names it
		if err != nil {
			return false, err
		}
		moreStops, err := c.stopsDuring(ctx, symbol, s)
		orders, stops = append(moreOrders, orders...), append(stops, moreStops...)
		return fromID == 0 && enough(len(orders), limit), err
	})
	if err != nil {
		return nil, err
	}
	// A symbol has one position at a time, so only the first exit can be the child of an older stop.
	if i := slices.IndexFunc(orders, func(o ordinary) bool { return o.reduces }); i >= 0 {
		if _, _, err := c.findParent(ctx, orders[i]); err != nil {
			return nil, err
		}
	}
	for i, s := range stops {
		if !slices.ContainsFunc(orders, func(o ordinary) bool { return o.ID == s.child }) {
			if stops[i].Order, _, err = c.complete(ctx, s); err != nil {
				return nil, err
			}
		}
	}
	return c.merge(stops, orders), nil
}

func (c *Futures) ordersDuring(ctx context.Context, symbol string, s span) ([]ordinary, error) {
	return during(ctx, c, allOrders, url.Values{"symbol": {symbol}}, s, each(c.decodeOrdinary))
}

func (c *Futures) stopsDuring(ctx context.Context, symbol string, s span) ([]stop, error) {
	return during(ctx, c, allStops, url.Values{"symbol": {symbol}}, s, each(c.decodeStop))
}

// RecentFills implements exchange.Exchange. It reaches as far back as AllOrders.
func (c *Futures) RecentFills(ctx context.Context, symbol string, limit int) ([]exchange.Fill, error) {
	fills, err := c.recentFills(ctx, symbol, limit)
	if err != nil {
		return nil, fmt.Errorf("recent fills of %s: %w", symbol, err)
	}
	return fills, nil
}

func (c *Futures) recentFills(ctx context.Context, symbol string, limit int) (fills []exchange.Fill, _ error) {
	if err := link.CheckPage(symbol, limit); err != nil {
		return nil, err
	}
	err := c.searchBack(ctx, symbol, func(s span) (bool, error) {
		more, err := c.fillsDuring(ctx, symbol, 0, s)
		if err == nil && len(more) > 0 {
			_, err = c.stopsDuring(ctx, symbol, s) // they name their children
		}
		fills = append(more, fills...)
		return enough(len(fills), limit), err
	})
	if err != nil {
		return nil, err
	}
	stopOf := map[int64]int64{}
	for _, s := range c.known.stops(symbol, func(s stop) bool { return s.child != 0 }) {
		stopOf[s.child] = s.ID
	}
	for i := range fills {
		fills[i].OrderID = cmp.Or(stopOf[fills[i].OrderID], fills[i].OrderID)
	}
	return fills[max(0, len(fills)-limit):], nil
}

// span is the times from one to another, both included.
type span struct{ from, to exchange.Micros }

// enough reports whether a search has found enough items. If limit is less than a page, the first week with any items suffices.
func enough(found, limit int) bool { return found >= limit || found > 0 && limit < pageSize }

// searchBack calls read for one week after another, the latest first, until it reports that it is done. It ends with the week
// of the oldest fill: earlier orders are open, or the exchange has forgotten them.
func (c *Futures) searchBack(ctx context.Context, symbol string, read func(span) (done bool, _ error)) error {
	now, err := c.measuredNow(ctx)
	if err != nil {
		return err
	}
	var oldest []exchange.Fill
	for s := range weeks(0, now) {
		if done, err := read(s); done || err != nil {
			return err
		}
		if len(oldest) == 0 {
			r := userTrades.signed(url.Values{"symbol": {symbol}, "fromId": {"0"}, "limit": {"1"}})
			oldest, err = fetch(ctx, c.core, r, func(body []byte) ([]exchange.Fill, error) { return decodeUserTrades(body, symbol, 0) })
		}
		if len(oldest) == 0 || oldest[0].Time >= s.from {
			break
		}
	}
	return err
}

// weeks returns the weeks from now back to the one that contains from, as far as the exchange keeps them.
func weeks(from, now exchange.Micros) iter.Seq[span] {
	return func(yield func(span) bool) {
		// The first one ends in the future, because the estimate of the exchange's clock can be behind.
		for to := now + exchange.Minute; to >= max(from, now-historyKept); to -= week + millisecond {
			if !yield(span{max(to-week, now-historyKept), to}) {
				return
			}
		}
	}
}

// measuredNow is now, but never the local time.
func (c *Futures) measuredNow(ctx context.Context) (exchange.Micros, error) {
	_, err := c.link.Clock.Current(ctx)
	return c.now(), err
}

// during returns all items that a list has for a span, oldest first. It is not documented which ones a full page has, so it
// then reads both halves of the span.
func during[T any](ctx context.Context, c *Futures, list endpoint, params url.Values, s span, decode func([]byte) ([]T, error)) (all []T, _ error) {
	params.Set("limit", strconv.Itoa(pageSize))
	for left := []span{s}; len(left) > 0; {
		s, left = left[0], left[1:]
		params.Set("startTime", millis(s.from))
		params.Set("endTime", millis(s.to))
		r := list.signed(params)
		r.cost.highPriority = params.Has("orderId") // history must leave room for exits
		page, err := fetch(ctx, c.core, r, decode)
		switch middle := (s.from + s.to) / 2; {
		case err != nil:
			return nil, err
		case len(all) > maxFills:
			return nil, fmt.Errorf("%s: more than %d items", list.path, maxFills)
		case len(page) < pageSize || s.to-s.from < 2*millisecond:
			all = append(all, page...)
		default:
			left = slices.Insert(left, 0, span{s.from, middle}, span{middle + millisecond, s.to})
		}
	}
	return all, nil
}
