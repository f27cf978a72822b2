package binance

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

var _ exchange.Client = (*Client)(nil)

// Client implements exchange.Client with the REST and websocket APIs of the spot market.
// It is created by New and safe for concurrent use.
type Client struct {
	*core
	delistings delistings
	renamed    renamedOrders
}

// New returns a client. It connects when its methods are called.
func New(cfg exchange.Config, log *slog.Logger) (*Client, error) {
	c, err := newCore(cfg, &spotMarket, log)
	if err != nil {
		return nil, err
	}
	return &Client{core: c}, nil
}

// Traits implements exchange.Client.
func (c *Client) Traits() exchange.Traits {
	return exchange.Traits{
		MarketTraits:  exchange.MarketTraits{TradeIDs: exchange.SingleTrades, Archive: c.archive()},
		AccountTraits: exchange.AccountTraits{FillsHaveTradeIDs: true, Replaces: true},
	}
}

// TradesFrom returns up to limit (1 to 1000) trades of symbol with ids from fromID; see
// exchange.Exchange. Implausible trades are left out and logged.
func (c *Client) TradesFrom(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.TradeEvent, error) {
	if err := link.CheckPage(symbol, limit); err != nil {
		return nil, fmt.Errorf("trades: %w", err)
	}
	r := request{
		method: http.MethodGet,
		path:   "/api/v3/trades",
		params: url.Values{"symbol": {symbol}, "limit": {strconv.Itoa(limit)}},
		cost:   cost{weight: 25},
	}
	latestOnly := c.cfg.RESTURL == marketDataURL
	switch {
	case fromID == 0:
	case latestOnly:
		r.params.Set("limit", strconv.Itoa(exchange.TradePageSize))
	default:
		r.path = "/api/v3/historicalTrades"
		r.params.Set("fromId", strconv.FormatInt(max(fromID, 0), 10))
	}
	trades, err := fetch(ctx, c.core, r, func(body []byte) ([]exchange.TradeEvent, error) { return decodeTrades(body, symbol) })
	if err != nil {
		return nil, fmt.Errorf("trades %s from %d: %w", symbol, fromID, err)
	}
	if latestOnly && fromID != 0 {
		trades = slices.DeleteFunc(trades, func(t exchange.TradeEvent) bool { return t.ID < fromID })
		trades = trades[:min(limit, len(trades))]
	}
	if trades, err = c.link.PlausibleTrades(ctx, trades); err != nil {
		return nil, fmt.Errorf("trades %s from %d: %w", symbol, fromID, err)
	}
	return trades, nil
}
