package marketdata

import (
	"context"
	"errors"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage/market"
)

// The methods in this file return the rows of a page together with those that it skips, which can be left out only
// when the answers of all nodes have been merged.

// LocalOrders returns the orders that this node has stored. If only open ones are wanted, it returns as many as
// possible, since they may have ended on another node.
func (mk *Market) LocalOrders(ctx context.Context, query api.OrdersQuery) ([]exchange.Order, error) {
	if err := CheckSymbol(ctx, mk.symbols, query.Symbol); err != nil {
		return nil, err
	}
	filter := market.OrderFilter{Symbol: query.Symbol, OpenOnly: query.Open, Until: query.UntilUS, Limit: query.Skip + query.Limit}
	if query.Open {
		filter.Limit += api.MaxRows
	}
	orders, err := mk.db.Market.Orders(ctx, filter)
	if orders == nil {
		orders = []exchange.Order{}
	}
	return orders, err
}

// LocalEnded returns those of the orders that have ended, as far as this node has stored them.
func (mk *Market) LocalEnded(ctx context.Context, keys []OrderKey) (ended []exchange.Order, err error) {
	for _, k := range keys {
		o, ok, err := mk.db.Market.Order(ctx, k.Symbol, k.ID)
		if err != nil {
			return nil, err
		}
		if ok && o.Status.Done() {
			ended = append(ended, o)
		}
	}
	return ended, nil
}

// LocalFills returns the newest fills that this node has stored.
func (mk *Market) LocalFills(ctx context.Context, query api.RowsQuery) ([]exchange.Fill, error) {
	if err := CheckSymbol(ctx, mk.symbols, query.Symbol); err != nil {
		return nil, err
	}
	fills, err := mk.db.Market.LatestFills(ctx, query.Symbol, query.UntilUS, query.Skip+query.Limit)
	if fills == nil {
		fills = []exchange.Fill{}
	}
	return fills, err
}

// LocalTrades returns the newest trades that this node has stored.
func (mk *Market) LocalTrades(ctx context.Context, query api.RowsQuery) ([]exchange.TradeEvent, error) {
	if err := CheckSymbol(ctx, mk.symbols, query.Symbol); err != nil && !errors.Is(err, exchange.ErrUnknownSymbol) {
		return nil, err
	}
	last, ok, err := mk.db.Market.LastTradeID(ctx, query.Symbol)
	if err == nil && query.UntilUS != 0 {
		last, ok, err = mk.db.Market.LastTradeBefore(ctx, query.Symbol, query.UntilUS+1)
	}
	if err != nil {
		return nil, err
	}
	trades := []exchange.TradeEvent{}
	if !ok {
		return trades, nil
	}
	for t, err := range mk.db.Market.Trades(ctx, query.Symbol, market.TradeRange{FromID: last - int64(query.Skip+query.Limit) + 1}) {
		if err != nil {
			return nil, err
		}
		if t.ID > last {
			break
		}
		trades = append(trades, t)
	}
	return trades, nil
}

// LocalCandles returns the newest candles that this node has stored.
func (mk *Market) LocalCandles(ctx context.Context, query api.CandlesQuery) ([]exchange.Candle, error) {
	if err := checkCandles(ctx, mk.symbols, query.Symbol, query.Minutes); err != nil && !errors.Is(err, exchange.ErrUnknownSymbol) {
		return nil, err
	}
	selected := market.CandleRange{Limit: query.Skip + query.Limit}
	if query.UntilUS != 0 {
		selected.To = query.UntilUS + 1
	}
	candles, err := mk.db.Market.Candles(ctx, query.Symbol, query.Minutes, selected)
	if candles == nil {
		candles = []exchange.Candle{}
	}
	return candles, err
}

// CheckSymbol returns an error if the exchange does not list a symbol, unless it is empty.
func CheckSymbol(ctx context.Context, listed *symbols.Registry, symbol string) error {
	if symbol == "" {
		return nil
	}
	if !exchange.ValidSymbolName(symbol) {
		return service.Invalid("symbol %q is not a valid symbol", symbol)
	}
	_, err := listed.Settings(ctx, symbol)
	return err
}

// checkFound returns an error if no node has rows of a symbol, and it is unknown. Users import history under any name.
func (mk *Market) checkFound(ctx context.Context, symbol string, rows int) error {
	if rows > 0 {
		return nil
	}
	return UnlessStored(ctx, mk.db.Market, symbol, CheckSymbol(ctx, mk.symbols, symbol))
}

// UnlessStored returns the error of a check of a symbol, but not that it is unknown if the node has history of it.
func UnlessStored(ctx context.Context, db *market.DB, symbol string, failed error) error {
	if errors.Is(failed, exchange.ErrUnknownSymbol) {
		if stored, err := db.Extents(ctx, symbol); err != nil || len(stored) > 0 {
			return err
		}
	}
	return failed
}
