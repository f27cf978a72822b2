package marketdata

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"

	"golang.org/x/sync/semaphore"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/node/history/copies"
	"hedgehog/node/member"
	"hedgehog/node/process/worker"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage"
)

// Market returns the orders, fills, trades and candles that the nodes have stored, and the exchange's candles with the
// indicators and rates that follow from them.
type Market struct {
	db      *storage.DB
	member  *member.Member
	workers *worker.Pool
	symbols *symbols.Registry
	log     *slog.Logger

	candles   *candleCache
	prices    *LastPrices
	history   *History
	computing *semaphore.Weighted // of indicators
	exporting *semaphore.Weighted
}

// Orders returns the latest known state of orders, newest first.
func (mk *Market) Orders(ctx context.Context, query api.OrdersQuery) (l List[exchange.Order], err error) {
	answers, missing, err := service.QueryNodes(ctx, mk.member, mk.log, service.QueryTimeout, "/api/v1/orders", query, mk.LocalOrders)
	if err != nil {
		return l, err
	}
	latest := make(latestOrders)
	latest.add(answers)
	if query.Open && len(answers) > 1 {
		answers, silent, err := mk.endedOrders(ctx, latest, missing)
		if err != nil {
			return l, err
		}
		latest.add(answers)
		missing = silent
	}
	merged := []exchange.Order{}
	for _, o := range latest {
		if !query.Open || !o.Status.Done() {
			merged = append(merged, o)
		}
	}
	slices.SortFunc(merged, func(a, b exchange.Order) int {
		return cmp.Or(cmp.Compare(b.Time, a.Time), cmp.Compare(b.ID, a.ID), cmp.Compare(a.Symbol, b.Symbol))
	})
	timeOf := func(o exchange.Order) exchange.Micros { return o.Time }
	gap := api.Gap{Kind: copies.Orders, Symbol: query.Symbol, ToUS: query.UntilUS}
	return listOf(mk, service.NewestFirst(merged, query.Page, query.Limit, timeOf), query.Limit, timeOf, missing, gap), nil
}

// EndedOrdersPath is the path at which other nodes call LocalEnded.
const EndedOrdersPath = "/orders/ended"

// OrderKey identifies a stored order.
type OrderKey struct {
	Symbol string `json:"symbol"`
	ID     int64  `json:"order_id"`
}

// latestOrders has the latest known state of orders.
type latestOrders map[OrderKey]exchange.Order

func (l latestOrders) add(answers [][]exchange.Order) {
	for _, orders := range answers {
		for _, o := range orders {
			k := OrderKey{o.Symbol, o.ID}
			if known, ok := l[k]; !ok || o.Supersedes(&known) {
				l[k] = o
			}
		}
	}
}

// endedOrders asks the nodes which of the open orders have ended: a symbol's former owner has not seen that. It does not wait
// again for the silent nodes.
func (mk *Market) endedOrders(ctx context.Context, orders latestOrders, silent []string) (answers [][]exchange.Order, missing []string, err error) {
	var open []OrderKey
	for k, o := range orders {
		if !o.Status.Done() {
			open = append(open, k)
		}
	}
	mine, err := mk.LocalEnded(ctx, open)
	if err != nil || len(open) == 0 {
		return nil, silent, err
	}
	ask := func(ctx context.Context, node string) (ended []exchange.Order, err error) {
		if slices.Contains(silent, node) {
			return nil, errors.New("no answer to the previous query")
		}
		err = mk.member.Query(ctx, node, EndedOrdersPath, open, &ended)
		return ended, err
	}
	answers, missing = service.AskPeers(ctx, mk.member, mk.log, service.QueryTimeout, EndedOrdersPath, ask)
	return append(answers, mine), missing, nil
}

// Fills merges the fills of all nodes: each has stored those of the symbols it traded.
func (mk *Market) Fills(ctx context.Context, query api.RowsQuery) (l List[exchange.Fill], err error) {
	answers, missing, err := service.QueryNodes(ctx, mk.member, mk.log, service.QueryTimeout, "/api/v1/fills", query, mk.LocalFills)
	if err != nil {
		return l, err
	}
	timeOf := func(f exchange.Fill) exchange.Micros { return f.Time }
	gap := api.Gap{Kind: copies.Orders, Symbol: query.Symbol, ToUS: query.UntilUS}
	return listOf(mk, service.NewestFirst(mergeFills(answers), query.Page, query.Limit, timeOf), query.Limit, timeOf, missing, gap), nil
}

// mergeFills returns the fills of all nodes, newest first.
func mergeFills(answers [][]exchange.Fill) []exchange.Fill {
	type key struct{ order, trade int64 }
	seen := make(map[key]bool)
	known := make(map[int64]bool) // orders with their real fills
	merged := []exchange.Fill{}
	for _, f := range slices.Concat(answers...) {
		if k := (key{f.OrderID, f.TradeID}); !seen[k] {
			seen[k] = true
			known[f.OrderID] = known[f.OrderID] || f.TradeID >= 0
			merged = append(merged, f)
		}
	}
	// With play money, the new owner of a symbol has only the sum of an order's earlier fills, as trade -1.
	merged = slices.DeleteFunc(merged, func(f exchange.Fill) bool { return f.TradeID < 0 && known[f.OrderID] })
	slices.SortFunc(merged, func(a, b exchange.Fill) int {
		return cmp.Or(cmp.Compare(b.Time, a.Time), cmp.Compare(b.OrderID, a.OrderID), cmp.Compare(b.TradeID, a.TradeID))
	})
	return merged
}

// Candles returns the newest candles that any node has stored, oldest first.
func (mk *Market) Candles(ctx context.Context, query api.CandlesQuery) (l List[exchange.Candle], err error) {
	answers, missing, err := service.QueryNodes(ctx, mk.member, mk.log, service.QueryTimeout, "/api/v1/candles", query, mk.LocalCandles)
	if err != nil {
		return l, err
	}
	candles := mergeCandles(answers)
	timeOf := func(c exchange.Candle) exchange.Micros { return c.StartTime }
	gap := api.Gap{Kind: copies.Candles, Symbol: query.Symbol, Minutes: query.Minutes, ToUS: query.UntilUS}
	page := service.OldestFirst(candles, query.Page, query.Limit, timeOf)
	return listOf(mk, page, query.Limit, timeOf, missing, gap), mk.checkFound(ctx, query.Symbol, len(candles))
}

// mergeCandles returns the candles of all nodes, oldest first. If nodes have different candles for
// the same time, the one with the most trades is complete.
func mergeCandles(answers [][]exchange.Candle) []exchange.Candle {
	candles := slices.Concat(answers...)
	slices.SortStableFunc(candles, func(a, b exchange.Candle) int { return cmp.Compare(b.Trades, a.Trades) })
	return mergeRows([][]exchange.Candle{candles}, func(c exchange.Candle) int64 { return int64(c.StartTime) })
}

// mergeRows merges rows without duplicate keys, in ascending order of these.
func mergeRows[T any](answers [][]T, key func(T) int64) []T {
	merged := []T{}
	seen := make(map[int64]bool)
	for _, rows := range answers {
		for _, row := range rows {
			if k := key(row); !seen[k] {
				seen[k] = true
				merged = append(merged, row)
			}
		}
	}
	slices.SortFunc(merged, func(a, b T) int { return cmp.Compare(key(a), key(b)) })
	return merged
}
