package okx

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

// redialEvery is short, since only a stream or a query confirms a cancellation. After an outage, the order streams must be back
// before a trader stops waiting for its queries.
const redialEvery = 5 * time.Second

var _ exchange.Client = (*Client)(nil)

// Client implements exchange.Client with the REST and websocket APIs of OKX. It is safe for concurrent use.
type Client struct {
	link.Defaults
	cfg       exchange.Config
	log       *slog.Logger
	link      *link.Link
	limits    limiter
	trades    *link.TradeStreams
	configs   memo[wire.AccountConfig]
	fees      memo[exchange.CommissionRates]
	searched  memo[[]algo] // by state and symbol
	triggered triggeredList
	withSwaps bool
	futures   bool // it is a part of Futures; see contracts.go
	tiers     link.Tiers

	mu          sync.Mutex
	instruments map[string]instrument      // by name
	swaps       map[string]instrument      // by name, and replaced as a whole; nil: not read yet
	everListed  map[string]instrument      // swaps and those that were delisted since, by name and by instId
	offered     map[string]bool            // the instruments that the account may trade; nil: not known
	rates       map[string]decimal.Decimal // dollars for a unit of a quote asset, with a margin
	algos       map[int64]algo             // recently seen, by id; their states can be outdated
}

// New returns a client. It connects when its methods are called.
func New(cfg exchange.Config, log *slog.Logger) (*Client, error) {
	err := errors.Join(cfg.Validate(), ValidateSecret(cfg.Secret))
	switch {
	case err != nil:
	case cfg.APIKey != "" && cfg.Passphrase == "":
		err = errors.New("the API key has no Passphrase")
	case cfg.RecvWindow > wire.TimestampLimit:
		err = fmt.Errorf("RecvWindow %s: want at most %s", cfg.RecvWindow, wire.TimestampLimit)
	}
	if err != nil {
		return nil, fmt.Errorf("configuration of the exchange: %w", err)
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	c := &Client{cfg: cfg, log: log, triggered: triggeredList{turn: newTurn()}, instruments: map[string]instrument{}, rates: map[string]decimal.Decimal{}, algos: map[int64]algo{}}
	c.everListed = map[string]instrument{}
	c.link = link.New(cfg, link.Protocol{
		SampleClock:     c.sampleClock,
		MayHaveExecuted: leavesOutcomeOpen,
		Dials:           rate.NewLimiter(1, 3), // the exchange allows three a second for each address
		RedialEvery:     redialEvery,
	}, log)
	c.trades = link.NewTradeStreams(c.link, c.tradeProtocol())
	return c, nil
}

// Traits implements exchange.Client.
func (c *Client) Traits() exchange.Traits {
	t := exchange.Traits{
		MarketTraits: exchange.MarketTraits{TradeIDs: exchange.SingleTrades, SlowHistory: true},
		AccountTraits: exchange.AccountTraits{
			FillsHaveTradeIDs: true, UnlockedStops: true, PagedOrders: true, SlowOrders: true, LateChanges: LateChanges,
			OrdersKept: ordersKept,
		},
	}
	if isProduction(c.cfg) {
		t.Archive = exchange.OKXArchive
	}
	return t
}

// Close implements exchange.Client.
func (c *Client) Close() { c.link.Close() }

// Run implements exchange.Client.
func (c *Client) Run(ctx context.Context) error {
	if c.withSwaps {
		return c.tiers.Run(ctx, c.link, c.readTiers)
	}
	return c.link.Run(ctx)
}

// Clock implements exchange.Client.
func (c *Client) Clock() exchange.ClockEstimate { return c.link.Clock.Last() }

// Stats implements exchange.Client.
func (c *Client) Stats() exchange.ClientStats { return c.link.Stats(c.limits.usage(), 0) }

// ShareLimits implements exchange.Client. The limits of a symbol are not divided, since one client trades it.
func (c *Client) ShareLimits(account, address int) { c.limits.share(account, address) }

// ServerTime implements exchange.Exchange.
func (c *Client) ServerTime(ctx context.Context) (time.Time, error) { return c.link.ServerTime(ctx) }

func (c *Client) sampleClock(ctx context.Context) (exchange.ClockSample, error) {
	resp, err := c.read(ctx, request{endpoint: getTime})
	if err != nil {
		return exchange.ClockSample{}, err
	}
	now, err := first(decodeList(resp.data, func(t wire.Time) (exchange.Micros, error) {
		var p parser
		now := p.time("ts", t.Time)
		return now, p.err
	}))
	if err != nil {
		return exchange.ClockSample{}, getTime.badResponse(err)
	}
	return exchange.ClockSample{Sent: resp.Sent, Received: resp.Received, Server: now.Time(), Resolution: time.Millisecond}, nil
}

// now returns the estimated time of the exchange's clock.
func (c *Client) now() exchange.Micros { return exchange.MicrosOf(c.link.Clock.Now()) }
