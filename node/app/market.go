package app

import (
	"cmp"
	"context"
	"log/slog"
	"slices"

	"golang.org/x/sync/semaphore"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/node/symbols"
	"hedgehog/node/worker"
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
	computing *semaphore.Weighted // of indicators
}

// Orders returns the latest known state of orders, newest first. It also returns the nodes that did not answer,
// like the other queries of stored rows.
func (mk *Market) Orders(ctx context.Context, query api.OrdersQuery) ([]exchange.Order, []string, error) {
	answers, missing, err := queryNodes(ctx, mk.member, mk.log, queryTimeout, "/api/v1/orders", query, mk.LocalOrders)
	if err != nil {
		return nil, nil, err
	}
	type key struct {
		symbol string
		id     int64
	}
	latest := make(map[key]exchange.Order)
	for _, orders := range answers {
		for _, o := range orders {
			k := key{o.Symbol, o.ID}
			if known, ok := latest[k]; !ok || o.Supersedes(known) {
				latest[k] = o
			}
		}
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
	return merged[:min(query.Limit, len(merged))], missing, nil
}

// Fills merges the fills of all nodes: each has stored those of the symbols it traded.
func (mk *Market) Fills(ctx context.Context, query api.RowsQuery) ([]exchange.Fill, []string, error) {
	answers, missing, err := queryNodes(ctx, mk.member, mk.log, queryTimeout, "/api/v1/fills", query, mk.LocalFills)
	if err != nil {
		return nil, nil, err
	}
	merged := mergeFills(answers)
	return merged[:min(query.Limit, len(merged))], missing, nil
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

// Trades returns the newest trades that any node has stored, oldest first.
func (mk *Market) Trades(ctx context.Context, query api.RowsQuery) ([]exchange.TradeEvent, []string, error) {
	answers, missing, err := queryNodes(ctx, mk.member, mk.log, queryTimeout, "/api/v1/trades", query, mk.LocalTrades)
	if err != nil {
		return nil, nil, err
	}
	return mergeNewest(answers, query.Limit, func(t exchange.TradeEvent) int64 { return t.ID }), missing, nil
}

// Candles returns the newest candles that any node has stored, oldest first.
func (mk *Market) Candles(ctx context.Context, query api.CandlesQuery) ([]exchange.Candle, []string, error) {
	answers, missing, err := queryNodes(ctx, mk.member, mk.log, queryTimeout, "/api/v1/candles", query, mk.LocalCandles)
	if err != nil {
		return nil, nil, err
	}
	return mergeCandles(answers, query.Limit), missing, nil
}

// mergeCandles returns the newest candles of all nodes, oldest first. If nodes have different candles for
// the same time, the one with the most trades is complete.
func mergeCandles(answers [][]exchange.Candle, limit int) []exchange.Candle {
	candles := slices.Concat(answers...)
	slices.SortStableFunc(candles, func(a, b exchange.Candle) int { return cmp.Compare(b.Trades, a.Trades) })
	return mergeNewest([][]exchange.Candle{candles}, limit, func(c exchange.Candle) int64 { return int64(c.StartTime) })
}

// mergeNewest merges rows without duplicate keys, and returns the limit rows with the highest keys
// in ascending order.
func mergeNewest[T any](answers [][]T, limit int, key func(T) int64) []T {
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
	return merged[max(0, len(merged)-limit):]
}
