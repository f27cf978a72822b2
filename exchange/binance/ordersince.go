package binance

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

// ordersKept is historyKept as a duration.
const ordersKept = time.Duration(historyKept) * time.Microsecond

// maxListed protects the memory from a list of orders or fills that never ends.
const maxListed = 1_000_000

// OrdersSince implements exchange.Client. A thousand orders or fills cost one request.
func (c *Client) OrdersSince(ctx context.Context, symbol string, since exchange.Micros) ([]exchange.OrderUpdate, error) {
	if err := link.CheckPage(symbol, pageSize); err != nil {
		return nil, fmt.Errorf("past orders: %w", err)
	}
	orders, err := idList[exchange.Order]{
		path: "/api/v3/allOrders", fromParam: "orderId", firstID: 1, decode: c.decodeOrders,
		key: func(o exchange.Order) (int64, exchange.Micros) { return o.ID, o.Time },
	}.since(ctx, c.core, symbol, since)
	if err != nil {
		return nil, fmt.Errorf("past orders of %s: %w", symbol, err)
	}
	var fills []exchange.Fill
	if i := slices.IndexFunc(orders, func(o exchange.Order) bool { return o.Time >= since && o.ExecutedQuantity.IsPositive() }); i >= 0 {
		fills, err = idList[exchange.Fill]{
			path: "/api/v3/myTrades", fromParam: "fromId",
			decode: func(body []byte) ([]exchange.Fill, error) { return decodeFills(body, 0) },
			key:    func(f exchange.Fill) (int64, exchange.Micros) { return f.TradeID, f.Time },
		}.since(ctx, c.core, symbol, orders[i].Time-exchange.Second)
	}
	if err != nil {
		return nil, fmt.Errorf("past fills of %s: %w", symbol, err)
	}
	return exchange.JoinFills(orders, fills, since), nil
}

// idList is a list of the spot market whose ids rise with time. It is read by id, because a range of times may span only a day.
type idList[T any] struct {
	path, fromParam string
	firstID         int64
	decode          func([]byte) ([]T, error)
	key             func(T) (id int64, at exchange.Micros)
}

// since returns at least the items since a time, sorted by id.
func (l idList[T]) since(ctx context.Context, c *core, symbol string, since exchange.Micros) ([]T, error) {
	const newest = -1
	page := func(from int64) ([]T, error) {
		params := url.Values{"symbol": {symbol}, "limit": {strconv.Itoa(pageSize)}}
		if from != newest {
			params.Set(l.fromParam, strconv.FormatInt(from, 10))
		}
		return fetch(ctx, c, signedRead(l.path, params, cost{weight: 20}), l.decode)
	}
	idOf := func(item T) int64 { id, _ := l.key(item); return id }
	startsEarlier := func(items []T) bool {
		if len(items) == 0 {
			return false
		}
		_, at := l.key(items[0])
		return at < since
	}

	items, err := page(newest)
	if err != nil || len(items) < pageSize || startsEarlier(items) {
		return items, err
	}
	// Pages can only be read upwards, so steps of growing length go back to one that starts early enough.
	from := idOf(items[0])
	step := max(pageSize, idOf(items[len(items)-1])-from)
	for ; from > l.firstID && !startsEarlier(items); step *= 2 {
		from = max(l.firstID, from-step)
		if items, err = page(from); err != nil {
			return nil, err
		}
	}
	for more := items; len(more) == pageSize; items = append(items, more...) {
		// Fills can share a trade id, so the next page repeats the last id, unless that would repeat the whole page.
		next := max(idOf(more[len(more)-1]), idOf(more[0])+1)
		items = slices.DeleteFunc(items, func(item T) bool { return idOf(item) == next })
		if next <= from || len(items) >= maxListed {
			return nil, fmt.Errorf("%s: the list does not end after %d items", l.path, len(items))
		}
		from = next
		if more, err = page(from); err != nil {
			return nil, err
		}
	}
	return items, nil
}

// OrdersSince implements exchange.Client. Each week costs at least three requests.
func (c *Futures) OrdersSince(ctx context.Context, symbol string, since exchange.Micros) ([]exchange.OrderUpdate, error) {
	updates, err := c.ordersSince(ctx, symbol, since)
	if err != nil {
		return nil, fmt.Errorf("past orders of %s: %w", symbol, err)
	}
	return updates, nil
}

func (c *Futures) ordersSince(ctx context.Context, symbol string, since exchange.Micros) ([]exchange.OrderUpdate, error) {
	if err := link.CheckPage(symbol, pageSize); err != nil {
		return nil, err
	}
	now, err := c.measuredNow(ctx)
	if err != nil {
		return nil, err
	}
	var orders []ordinary
	var stops []stop
	var fills []exchange.Fill
	for s := range weeks(since, now) {
		s.from = max(s.from, since)
		moreOrders, err := c.ordersDuring(ctx, symbol, s) // first, so that the stop of each child names it
		if err != nil {
			return nil, err
		}
		moreStops, err := c.stopsDuring(ctx, symbol, s)
		if err != nil {
			return nil, err
		}
		moreFills, err := c.fillsDuring(ctx, symbol, 0, s)
		if err != nil {
			return nil, err
		}
		orders, stops, fills = append(moreOrders, orders...), append(moreStops, stops...), append(moreFills, fills...)
	}
	// A symbol has one position at a time, so only the first exit can be the child of an older stop.
	if i := slices.IndexFunc(orders, func(o ordinary) bool { return o.reduces }); i >= 0 {
		parent, found, err := c.findParent(ctx, orders[i])
		if err != nil {
			return nil, err
		}
		if found {
			stops = append(stops, parent)
		}
	}
	merged, seenAs, err := c.joinChildren(ctx, stops, orders)
	if err != nil {
		return nil, err
	}
	for i := range fills {
		fills[i].OrderID = cmp.Or(seenAs[fills[i].OrderID], fills[i].OrderID)
	}
	return exchange.JoinFills(merged, fills, since), nil
}

// joinChildren is merge for more stops than the client remembers. stopOf has the id of each child's stop.
func (c *Futures) joinChildren(ctx context.Context, stops []stop, orders []ordinary) (_ []exchange.Order, stopOf map[int64]int64, _ error) {
	merged, byClientID := map[int64]exchange.Order{}, map[string]exchange.Order{}
	for _, o := range orders {
		merged[o.ID], byClientID[o.ClientID] = o.Order, o.Order
	}
	stopOf = map[int64]int64{}
	for _, s := range stops {
		child, listed := merged[s.child]
		if s.child == 0 && !s.Status.Done() {
			child, listed = byClientID[s.ClientID]
		}
		var o exchange.Order
		if listed {
			o = s.with(child)
		} else {
			var err error
			if o, child, err = c.complete(ctx, s); err != nil {
				return nil, nil, err
			}
		}
		merged[s.ID], stopOf[child.ID] = o, s.ID
	}
	for child := range stopOf {
		delete(merged, child)
	}
	return slices.Collect(maps.Values(merged)), stopOf, nil
}
