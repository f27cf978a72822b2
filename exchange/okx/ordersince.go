package okx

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
	"hedgehog/exchange/okx/wire"
)

// ordersKept is the length of the shortest three months.
const ordersKept = 89 * 24 * time.Hour

// OrdersSince implements exchange.Client. The exchange keeps orders for three months, but cancelled ones without fills for two hours.
// A hundred orders or fills cost one request.
func (c *Client) OrdersSince(ctx context.Context, symbol string, since exchange.Micros) ([]exchange.OrderUpdate, error) {
	updates, err := c.ordersSince(ctx, symbol, since)
	if err != nil {
		return nil, fmt.Errorf("past orders of %s: %w", symbol, err)
	}
	return updates, nil
}

func (c *Client) ordersSince(ctx context.Context, symbol string, since exchange.Micros) ([]exchange.OrderUpdate, error) {
	if err := checkSymbol(symbol); err != nil {
		return nil, err
	}
	// Algo orders come first, so that one that is triggered meanwhile is found through its order.
	algos, err := readLists(ctx, algoStates, func(ctx context.Context, state string) ([]algo, error) {
		return c.algosSince(ctx, symbol, state, since)
	})
	if err != nil {
		return nil, err
	}
	normal, err := c.normalSince(ctx, symbol, since)
	if err != nil {
		return nil, err
	}
	views, err := c.combine(ctx, normal, algos)
	if err != nil {
		return nil, err
	}
	orders, seenAs := make([]exchange.Order, len(views)), map[int64]int64{}
	for i, v := range views {
		orders[i] = v.Order
		for _, part := range v.parts {
			seenAs[part.ID] = v.ID
		}
	}
	var fills []exchange.Fill
	if slices.ContainsFunc(orders, func(o exchange.Order) bool { return o.Time >= since && o.ExecutedQuantity.IsPositive() }) {
		place := func(w wire.Fill) (id, at string) { return w.BillID, cmp.Or(w.Recorded, w.Time) }
		if fills, err = listSince(ctx, c, getOldFills, c.inMarket(symbol), since, place, c.decodeFill); err != nil {
			return nil, err
		}
	}
	for i := range fills {
		fills[i].OrderID = seenAs[fills[i].OrderID]
	}
	return exchange.JoinFills(orders, sortFills(fills), since), nil
}

func (c *Client) algosSince(ctx context.Context, symbol, state string, since exchange.Micros) ([]algo, error) {
	e, params := getOpenAlgos, c.inMarket(symbol)
	params.Set("ordType", algoTypes)
	if state != wire.StateLive {
		e = getEndedAlgos
		params.Set("state", state)
	}
	place := func(w wire.Algo) (id, at string) { return w.AlgoID, w.Created }
	algos, err := listSince(ctx, c, e, params, since, place, skipForeign(c, c.rememberAlgo))
	// The order of each older one could cost a request.
	return slices.DeleteFunc(algos, func(a algo) bool { return a.legs[0].Time < since }), err
}

// normalSince returns the normal orders that were created since a time, sorted by id.
func (c *Client) normalSince(ctx context.Context, symbol string, since exchange.Micros) ([]order, error) {
	endpoints := []endpoint{getOpenOrders, getNewOrders}
	if c.now()-since > 7*exchange.Day-exchange.Hour {
		endpoints = append(endpoints, getOldOrders)
	}
	listed, err := readLists(ctx, endpoints, func(ctx context.Context, e endpoint) ([]order, error) {
		place := func(w wire.Order) (id, at string) { return w.OrdID, w.Created }
		return listSince(ctx, c, e, c.inMarket(symbol), since, place, skipForeign(c, c.decodeOrder))
	})
	if err != nil {
		return nil, err
	}
	byID := map[int64]order{}
	for _, o := range listed {
		old, seen := byID[o.ID]
		if o.Time >= since && (!seen || o.Supersedes(&old.Order)) {
			byID[o.ID] = o
		}
	}
	return slices.SortedFunc(maps.Values(byID), func(a, b order) int { return cmp.Compare(a.ID, b.ID) }), nil
}

// listSince is list for the items since a time. place returns an item's id in the list, and its time in milliseconds.
func listSince[W, T any](
	ctx context.Context, c *Client, e endpoint, params url.Values, since exchange.Micros,
	place func(W) (id, at string), convert func(W) (T, error),
) ([]T, error) {
	idOf := func(w W) string { id, _ := place(w); return id }
	return listUntil(ctx, c, e, params, idOf, convert, func(read []W, _ int64) bool {
		_, at := place(read[len(read)-1])
		millis, err := strconv.ParseInt(at, 10, 64)
		return err == nil && millis < since.Time().UnixMilli()
	})
}
