package binance

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/link"
)

var _ exchange.Client = (*Client)(nil)

// Limits of new websocket connections. The exchange allows 300 in 5 minutes for each IP
// address.
const (
	connectionsAtOnce = 150
	connectionEvery   = 2 * time.Second
)

// Client implements exchange.Client with the REST and websocket APIs of the exchange.
// It is created by New and safe for concurrent use.
type Client struct {
	cfg    exchange.Config
	log    *slog.Logger
	sign   signer // nil without an API key
	link   *link.Link
	limits *limiter
	trades *link.TradeStreams

	symbolsMu sync.Mutex
	symbols   map[string]struct{} // names of symbols that exist
}

// New returns a client. It connects when its methods are called.
func New(cfg exchange.Config, log *slog.Logger) (*Client, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("configuration of the exchange: %w", err)
	}
	var sign signer
	if cfg.APIKey != "" {
		var err error
		if sign, err = signerWith(cfg.Secret); err != nil {
			return nil, fmt.Errorf("configuration of the exchange: Secret: %w", err)
		}
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	c := &Client{cfg: cfg, log: log, sign: sign, symbols: map[string]struct{}{}}
	c.link = link.New(cfg, link.Protocol{
		SampleClock:     c.sampleClock,
		MayHaveExecuted: leavesOutcomeOpen,
		Dials:           rate.NewLimiter(rate.Every(connectionEvery), connectionsAtOnce),
		Restriction:     func() (time.Duration, error) { return c.limits.restriction() },
	}, log)
	c.limits = newLimiter(c.link.Clock.Now, cfg.Now)
	c.trades = link.NewTradeStreams(c.link, c.tradeProtocol())
	return c, nil
}

// Close implements exchange.Client.
func (c *Client) Close() { c.link.Close() }

// Run implements exchange.Client.
func (c *Client) Run(ctx context.Context) error { return c.link.Run(ctx) }

// Clock implements exchange.Client.
func (c *Client) Clock() exchange.ClockEstimate { return c.link.Clock.Last() }

// Stats implements exchange.Client.
func (c *Client) Stats() exchange.ClientStats { return c.link.Stats(c.limits.usage()) }

// ServerTime returns the time of the exchange's clock.
func (c *Client) ServerTime(ctx context.Context) (time.Time, error) { return c.link.ServerTime(ctx) }

func (c *Client) sampleClock(ctx context.Context) (exchange.ClockSample, error) {
	r := request{method: http.MethodGet, path: "/api/v3/time", cost: cost{weight: 1, highPriority: true}}
	resp, err := c.read(ctx, r)
	if err != nil {
		return exchange.ClockSample{}, err
	}
	var body struct {
		ServerTime int64 `json:"serverTime"`
	}
	if err := json.Unmarshal(resp.Body, &body); err != nil {
		return exchange.ClockSample{}, badResponse(r, err)
	}
	at, err := microsOf("serverTime", body.ServerTime)
	if err != nil {
		return exchange.ClockSample{}, badResponse(r, err)
	}
	sample := exchange.ClockSample{Sent: resp.Sent, Received: resp.Received, Server: at.Time(), Resolution: time.Microsecond}
	if at == exchange.MicrosOfMillis(body.ServerTime) {
		sample.Resolution = time.Millisecond
	}
	return sample, nil
}

// ExchangeInfo returns all symbols with their filters, and the rate limits. The client
// adopts these limits.
func (c *Client) ExchangeInfo(ctx context.Context) (exchange.ExchangeInfo, error) {
	return c.exchangeInfo(ctx, nil)
}

func (c *Client) exchangeInfo(ctx context.Context, params url.Values) (exchange.ExchangeInfo, error) {
	r := request{method: http.MethodGet, path: "/api/v3/exchangeInfo", params: params, cost: cost{weight: 20}, maxBody: 64 << 20}
	info, err := fetch(ctx, c, r, wire.ParseExchangeInfo)
	if err != nil {
		return exchange.ExchangeInfo{}, fmt.Errorf("exchange info: %w", err)
	}
	// A simulated exchange can list perpetuals, which the spot API cannot trade.
	info.Symbols = slices.DeleteFunc(info.Symbols, func(s exchange.Symbol) bool { return s.Perpetual() })
	c.limits.setLimits(info.RateLimits)
	c.symbolsMu.Lock()
	defer c.symbolsMu.Unlock()
	for _, s := range info.Symbols {
		c.symbols[s.Name] = struct{}{}
	}
	return info, nil
}

// checkSymbol returns exchange.ErrUnknownSymbol if the symbol does not exist. The
// exchange itself accepts a stream of such a symbol and never sends an event.
func (c *Client) checkSymbol(ctx context.Context, symbol string) error {
	if !exchange.ValidSymbolName(symbol) {
		return fmt.Errorf("%w: %q", exchange.ErrUnknownSymbol, symbol)
	}
	c.symbolsMu.Lock()
	_, known := c.symbols[symbol]
	c.symbolsMu.Unlock()
	if known {
		return nil
	}
	info, err := c.exchangeInfo(ctx, url.Values{"symbol": {symbol}})
	if err != nil {
		return err
	}
	_, err = info.Symbol(symbol)
	return err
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
	trades, err := fetch(ctx, c, r, func(body []byte) ([]exchange.TradeEvent, error) { return decodeTrades(body, symbol) })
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

// Bills implements exchange.BillSource. The client trades only spot.
func (c *Client) Bills(context.Context, string, exchange.BillCursor) ([]exchange.Bill, exchange.Micros, error) {
	return nil, 0, exchange.ErrNotSupported
}
