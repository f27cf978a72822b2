package okx

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"

	"golang.org/x/sync/errgroup"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

const (
	// pageSize is the largest number of orders, fills or trades in a response.
	pageSize = 100
	// maxPages protects the memory from a list that never ends.
	maxPages = 1000
)

// algoStates are the states by which algo orders are listed. Open ones come first, so that none is missed that ends meanwhile.
var algoStates = []string{wire.StateLive, wire.StateEffective, wire.StateCanceled, wire.StateOrderFailed}

// span is the part of a list that is needed. The zero value is all of it.
type span struct {
	limit int   // the newest items; 0: no limit
	from  int64 // the items with this id or higher ones
}

// list reads the pages of a list, newest first, until it has the span. It can return more. id returns an item's place in the list.
func list[W, T any](ctx context.Context, c *Client, e endpoint, params url.Values, s span, id func(W) string, convert func(W) (T, error)) ([]T, error) {
	return listUntil(ctx, c, e, params, id, convert, func(read []W, last int64) bool {
		return s.limit > 0 && len(read) >= s.limit || last <= s.from
	})
}

// listUntil converts the items that readPages returns.
func listUntil[W, T any](
	ctx context.Context, c *Client, e endpoint, params url.Values,
	id func(W) string, convert func(W) (T, error), enough func(read []W, last int64) bool,
) ([]T, error) {
	items, err := readPages(ctx, c, e, params, id, enough)
	if err != nil {
		return nil, err
	}
	converted, err := convertAll(items, convert)
	if err != nil {
		return nil, e.badResponse(err)
	}
	return converted, nil
}

// readPages reads a list, newest first, until it ends or enough returns true. That gets the items so far, and the id of the last one.
func readPages[W any](
	ctx context.Context, c *Client, e endpoint, params url.Values, id func(W) string, enough func(read []W, last int64) bool,
) ([]W, error) {
	params.Set("limit", strconv.Itoa(pageSize))
	var items []W
	for after := int64(0); ; params.Set("after", formatID(after)) {
		page, err := fetch(ctx, c, e, params, asIs[W])
		if err != nil {
			return nil, err
		}
		items = append(items, page...)
		if len(page) < pageSize {
			return items, nil
		}
		last, err := strconv.ParseInt(id(page[len(page)-1]), 10, 64)
		advances := err == nil && (after == 0 || last < after)
		if !advances || len(items) >= maxPages*pageSize {
			return nil, e.badResponse(fmt.Errorf("the list does not end after %d items", len(items)))
		}
		if enough(items, last) {
			return items, nil
		}
		after = last
	}
}

// inSpot returns the parameters for the orders of a symbol, or of all if it is empty.
func inSpot(symbol string) url.Values {
	params := url.Values{"instType": {wire.Spot}}
	if symbol != "" {
		params.Set("instId", symbol)
	}
	return params
}

// inMarket is inSpot for the client's market. Perpetuals have two types: toExchange sets that of a symbol, and all of them need none.
func (c *Client) inMarket(symbol string) url.Values {
	if c.futures && symbol == "" {
		return url.Values{}
	}
	return inSpot(symbol)
}

func (c *Client) listOrders(ctx context.Context, e endpoint, symbol string, s span) ([]order, error) {
	return list(ctx, c, e, c.inMarket(symbol), s, func(w wire.Order) string { return w.OrdID }, skipForeign(c, c.decodeOrder))
}

func (c *Client) listAlgos(ctx context.Context, symbol, state string, s span) ([]algo, error) {
	e, params := getOpenAlgos, c.inMarket(symbol)
	params.Set("ordType", algoTypes)
	if state != wire.StateLive {
		e = getEndedAlgos
		params.Set("state", state)
	}
	return list(ctx, c, e, params, s, func(w wire.Algo) string { return w.AlgoID }, skipForeign(c, c.rememberAlgo))
}

// readLists reads the first list, and then the others concurrently. The list of open orders must come first, so that
// an order that ends meanwhile is not missed.
func readLists[K, T any](ctx context.Context, keys []K, read func(context.Context, K) ([]T, error)) ([]T, error) {
	lists := make([][]T, len(keys))
	var err error
	if lists[0], err = read(ctx, keys[0]); err != nil {
		return nil, err
	}
	reading, ctx := errgroup.WithContext(ctx)
	for i := 1; i < len(keys); i++ {
		reading.Go(func() (err error) {
			lists[i], err = read(ctx, keys[i])
			return err
		})
	}
	err = reading.Wait()
	return slices.Concat(lists...), err
}

// orders returns the algo orders with the states and the normal orders of the endpoints, sorted by id. It reads the algo
// orders first, so that one that is triggered meanwhile is found through its order.
func (c *Client) orders(ctx context.Context, symbol string, s span, states []string, endpoints ...endpoint) ([]exchange.Order, error) {
	algos, err := readLists(ctx, states, func(ctx context.Context, state string) ([]algo, error) { return c.listAlgos(ctx, symbol, state, s) })
	if err != nil {
		return nil, err
	}
	listed, err := readLists(ctx, endpoints, func(ctx context.Context, e endpoint) ([]order, error) { return c.listOrders(ctx, e, symbol, s) })
	if err != nil {
		return nil, err
	}
	byID := map[int64]order{}
	for _, o := range listed {
		if old, ok := byID[o.ID]; !ok || o.Supersedes(&old.Order) {
			byID[o.ID] = o
		}
	}
	normal := slices.SortedFunc(maps.Values(byID), func(a, b order) int { return cmp.Compare(a.ID, b.ID) })
	if s.limit > 0 && len(normal) > s.limit { // older algo orders are not needed, and each could cost a request
		oldest := normal[len(normal)-s.limit].ID
		algos = slices.DeleteFunc(algos, func(a algo) bool { return a.id < oldest && len(a.children) > 0 && slices.Max(a.children) < oldest })
	}
	views, err := c.combine(ctx, normal, algos)
	orders := make([]exchange.Order, len(views))
	for i, v := range views {
		orders[i] = v.Order
	}
	return orders, err
}

// OpenOrders implements exchange.Exchange.
func (c *Client) OpenOrders(ctx context.Context, symbol string) ([]exchange.Order, error) {
	if err := checkSymbol(symbol); err != nil && symbol != "" {
		return nil, fmt.Errorf("open orders: %w", err)
	}
	orders, err := c.orders(ctx, symbol, span{}, algoStates[:1], getOpenOrders)
	if err != nil {
		return nil, fmt.Errorf("open orders %q: %w", symbol, err)
	}
	return slices.DeleteFunc(orders, func(o exchange.Order) bool { return o.Status.Done() }), nil
}

// AllOrders implements exchange.Exchange. The exchange keeps orders for three months, but cancelled ones without fills
// for two hours.
func (c *Client) AllOrders(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.Order, error) {
	if err := link.CheckPage(symbol, limit); err != nil {
		return nil, fmt.Errorf("all orders: %w", err)
	}
	s := span{limit: limit}
	if fromID != 0 {
		s = span{from: fromID - ProfitOffset} // the id can be that of the second order of an OCO
	}
	orders, err := c.orders(ctx, symbol, s, algoStates, getOpenOrders, getNewOrders, getOldOrders)
	if err != nil {
		return nil, fmt.Errorf("all orders %s: %w", symbol, err)
	}
	if fromID == 0 {
		return orders[max(0, len(orders)-limit):], nil
	}
	orders = slices.DeleteFunc(orders, func(o exchange.Order) bool { return o.ID < fromID })
	return orders[:min(limit, len(orders))], nil
}
