package binance

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/url"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

// Limits of new websocket connections. The exchange allows 300 in 5 minutes for each IP
// address.
const (
	connectionsAtOnce = 150
	connectionEvery   = 2 * time.Second
)

// core is what Client and Futures share: requests, rate limits and market data.
type core struct {
	link.Defaults
	market *market
	cfg    exchange.Config
	log    *slog.Logger
	sign   signer // nil without an API key
	link   *link.Link
	limits *limiter
	trades *link.TradeStreams

	symbolsMu sync.Mutex
	symbols   map[string]struct{} // names of symbols that exist
}

func newCore(cfg exchange.Config, m *market, log *slog.Logger) (*core, error) {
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
	c := &core{market: m, cfg: cfg, log: log, sign: sign, symbols: map[string]struct{}{}}
	c.link = link.New(cfg, link.Protocol{
		SampleClock:     c.sampleClock,
		MayHaveExecuted: leavesOutcomeOpen,
		Dials:           rate.NewLimiter(rate.Every(connectionEvery), connectionsAtOnce),
		RedialEvery:     10 * time.Second,
		Restriction:     func() (time.Duration, error) { return c.limits.restriction() },
		Banned:          func() bool { return c.limits.banned() },
	}, log)
	c.limits = newLimiter(c.link.Clock.Now, cfg.Now)
	c.limits.setLimits(m.limits)
	c.trades = link.NewTradeStreams(c.link, c.tradeProtocol())
	return c, nil
}

// archive returns the archive if the client is at the real exchange.
func (c *core) archive() exchange.Archive {
	if slices.Contains([]string{Production().RESTURL, marketDataURL, FuturesProduction().RESTURL}, c.cfg.RESTURL) {
		return exchange.BinanceArchive
	}
	return ""
}

// Close implements exchange.Client.
func (c *core) Close() { c.link.Close() }

// Run implements exchange.Client.
func (c *core) Run(ctx context.Context) error { return c.link.Run(ctx) }

// Clock implements exchange.Client.
func (c *core) Clock() exchange.ClockEstimate { return c.link.Clock.Last() }

// Stats implements exchange.Client.
func (c *core) Stats() exchange.ClientStats { return c.link.Stats(c.limits.usage()) }

// ServerTime returns the time of the exchange's clock.
func (c *core) ServerTime(ctx context.Context) (time.Time, error) { return c.link.ServerTime(ctx) }

func (c *core) sampleClock(ctx context.Context) (exchange.ClockSample, error) {
	r := c.market.time.get(nil)
	r.cost.protects = true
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
func (c *core) ExchangeInfo(ctx context.Context) (exchange.ExchangeInfo, error) {
	return c.exchangeInfo(ctx, nil)
}

func (c *core) exchangeInfo(ctx context.Context, params url.Values) (exchange.ExchangeInfo, error) {
	r := c.market.info.get(params)
	r.cost.highPriority, r.maxBody = false, 64<<20
	info, err := fetch(ctx, c, r, c.market.parseInfo)
	if err != nil {
		return exchange.ExchangeInfo{}, fmt.Errorf("exchange info: %w", err)
	}
	// A simulated exchange can list perpetuals, which the spot API cannot trade.
	info.Symbols = slices.DeleteFunc(info.Symbols, func(s exchange.Symbol) bool { return s.Perpetual() != c.market.futures })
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
func (c *core) checkSymbol(ctx context.Context, symbol string) error {
	if !exchange.ValidSymbolName(symbol) {
		return fmt.Errorf("%w: %q", exchange.ErrUnknownSymbol, symbol)
	}
	c.symbolsMu.Lock()
	_, known := c.symbols[symbol]
	c.symbolsMu.Unlock()
	if known {
		return nil
	}
	params := url.Values{"symbol": {symbol}}
	if c.market.futures {
		params = nil // it always lists all symbols
	}
	info, err := c.exchangeInfo(ctx, params)
	if err != nil {
		return err
	}
	_, err = info.Symbol(symbol)
	return err
}
