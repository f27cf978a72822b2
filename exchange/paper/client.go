package paper

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/link"
	"hedgehog/exchange/sim"
)

// Market has the prices to trade on. It is a part of exchange.Client, which describes the methods.
type Market interface {
	exchange.TradeHistory
	exchange.FundingSource
	Traits() exchange.Traits
	ExchangeInfo(ctx context.Context) (exchange.ExchangeInfo, error)
	ServerTime(ctx context.Context) (time.Time, error)
	Prices(ctx context.Context) (map[string]decimal.Decimal, error)
	Candles(ctx context.Context, symbol string, minutes, limit int) ([]exchange.Candle, error)
	CandlesBefore(ctx context.Context, symbol string, minutes int, before exchange.Micros) ([]exchange.Candle, error)
	StreamTrades(ctx context.Context, symbol string, sink exchange.TradeSink) error
	Ping(ctx context.Context) error
	PingStreams(ctx context.Context) error
	Run(ctx context.Context) error
	Close()
	Clock() exchange.ClockEstimate
	Stats() exchange.ClientStats
	ShareLimits(account, address int)
}

var _ exchange.Client = (*Client)(nil)

// account is the name of the only account.
const account = "paper"

// Client is an exchange.Client for trading with play money.
type Client struct {
	Market
	link.Defaults
	config Config
	log    *slog.Logger
	engine *sim.Engine
	orders *sim.Client // of engine

	buys   link.Queue   // buy orders that wait for the order limit
	passed atomic.Int64 // those that have left the queue, and that the engine may not have counted yet

	traded atomic.Int64 // the time of the latest trade that was matched; written under mu

	mu    sync.Mutex
	books map[string]*book // by symbol
}

// book is the state of a symbol's orders in the engine.
type book struct {
	symbol string
	busy   chan struct{} // has a value while the fields below are used
	epoch  uint64        // to which the orders belong; 0: they are not loaded
	last   int64         // id of the last trade that was matched; 0: none
	retry  time.Time     // when to use the book again after an error
	priced time.Time     // when updatePrice last asked the market

	perpetual bool
	seen      exchange.Micros // time up to which trades are matched
	funded    exchange.Micros // time up to which funding is settled
}

// New returns a Client that trades on m.
func New(c Config, m Market, log *slog.Logger) (*Client, error) {
	if err := c.validate(); err != nil {
		return nil, fmt.Errorf("paper trading: %w", err)
	}
	client := &Client{Market: m, config: c, log: log, books: make(map[string]*book)}
	config := sim.DefaultConfig(exchange.ExchangeInfo{})
	config.Commission, config.Slippage = c.Commission, c.Slippage
	config.AnyBalance, config.OrderIDsFromTime, config.LateTrades = true, true, true
	config.KeepTrades = 1 // the market has them
	config.Now = client.now
	config.Log = log
	var err error
	if client.engine, err = sim.New(config); err != nil {
		return nil, fmt.Errorf("paper trading: %w", err)
	}
	client.orders = sim.NewClient(client.engine, account, account)
	return client, nil
}

// Traits implements exchange.Client. Only the market's traits are those of the real exchange.
func (c *Client) Traits() exchange.Traits {
	return exchange.Traits{MarketTraits: c.Market.Traits().MarketTraits, AccountTraits: exchange.AccountTraits{FillsHaveTradeIDs: true}}
}

// now returns the time of the market's clock, or the local time before that was measured. Within the error of the estimate, it is not
// before the latest trade.
func (c *Client) now() time.Time {
	clock, local := c.Clock(), c.config.Now()
	estimate := clock.Exchange(local)
	if behind := exchange.Micros(c.traded.Load()).Time().Sub(estimate); behind > 0 && !clock.IsZero() {
		return estimate.Add(min(behind, clock.MaxError(local)))
	}
	return estimate
}

// ExchangeInfo implements exchange.Exchange.
func (c *Client) ExchangeInfo(ctx context.Context) (exchange.ExchangeInfo, error) {
	info, err := c.Market.ExchangeInfo(ctx)
	if err == nil {
		c.engine.SetInfo(info)
	}
	return info, err
}

// lease returns the epoch under which the node trades the symbol.
func (c *Client) lease(symbol string) (epoch uint64, ok bool) {
	if c.config.Lease == nil {
		return 1, true
	}
	return c.config.Lease(symbol)
}

// hold returns the book of a symbol with the orders of the current epoch. Until release is called, no
// other call uses it.
func (c *Client) hold(ctx context.Context, symbol string) (b *book, release func(), err error) {
	if err := c.checkSymbol(ctx, symbol); err != nil {
		return nil, nil, err
	}
	if !link.EstimateHolds(c.Clock(), c.config.Now()) { // the local time may be wrong, and decides which trades fill an order
		if err := c.Ping(ctx); err != nil {
			return nil, nil, err
		}
	}
	c.mu.Lock()
	b = c.books[symbol]
	if b == nil {
		b = &book{symbol: symbol, perpetual: exchange.IsPerpetual(symbol), busy: make(chan struct{}, 1)}
		c.books[symbol] = b
	}
	c.mu.Unlock()
	select {
	case b.busy <- struct{}{}:
	case <-ctx.Done():
		return nil, nil, context.Cause(ctx)
	}
	release = func() { <-b.busy }
	epoch, ok := c.lease(symbol)
	switch {
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case !ok:
		err = fmt.Errorf("%w: this node does not trade %s", exchange.ErrUnavailable, symbol)
	case c.config.Now().Before(b.retry):
		err = errPaused
	case epoch != b.epoch:
		// The symbol's exits wait for the load, even if a read in the background has begun it.
		if err = c.load(exchange.WithFullPriority(ctx), b); err == nil {
			b.epoch = epoch
		} else {
			c.pause(ctx, b)
		}
	}
	if err != nil {
		release()
		return nil, nil, err
	}
	return b, release, nil
}

// checkSymbol returns an error if the market does not list the symbol. It reads the exchange info if
// nobody has done so.
func (c *Client) checkSymbol(ctx context.Context, symbol string) error {
	if len(c.engine.Info().Symbols) == 0 {
		if _, err := c.ExchangeInfo(ctx); err != nil {
			return err
		}
	}
	_, err := c.engine.Symbol(symbol)
	return err
}

// errPaused is returned soon after trades or orders could not be read.
var errPaused = fmt.Errorf("%w: trades or orders could not be read a moment ago", exchange.ErrUnavailable)

// pauseAfterError is how long a book is not used after an error, since each attempt costs requests.
const pauseAfterError = 2 * time.Second

func (c *Client) pause(ctx context.Context, b *book) {
	if ctx.Err() == nil {
		b.retry = c.config.Now().Add(pauseAfterError)
	}
}

// logDelay is how far the orders that the node knows may be behind the latest news.
const logDelay = 2 * exchange.Second

// load replaces the orders of a book by those of Config.Orders, and matches them with the trades since
// their latest change. It also restores a perpetual's position.
func (c *Client) load(ctx context.Context, b *book) error {
	b.epoch, b.last, b.priced, b.seen, b.funded = 0, 0, time.Time{}, 0, 0
	if err := c.engine.Forget(b.symbol); err != nil || c.config.Orders == nil {
		return err
	}
	orders, err := c.config.Orders(ctx, b.symbol)
	if err != nil {
		return err
	}
	slices.SortFunc(orders, func(x, y exchange.OrderUpdate) int {
		return cmp.Or(cmp.Compare(x.UpdateTime, y.UpdateTime), cmp.Compare(x.ID, y.ID))
	})
	open, err := c.restorePosition(ctx, b, orders)
	if err != nil {
		return err
	}
	var trades []exchange.TradeEvent
	if open {
		if err = c.skipQuietMinutes(ctx, b, orders); err == nil {
			trades, err = c.tradesSince(ctx, b.symbol, b.seen-logDelay)
		}
	} else if slices.ContainsFunc(orders, func(o exchange.OrderUpdate) bool { return !o.Status.Done() }) {
		trades, err = c.tradesSince(ctx, b.symbol, orders[len(orders)-1].UpdateTime-logDelay)
	}
	if err != nil {
		return err
	}
	if len(trades) > 0 {
		b.seen = min(b.seen, trades[0].TradeTime)
	}
	for i := range trades {
		for len(orders) > 0 && orders[0].UpdateTime <= trades[i].TradeTime {
			if err := c.engine.Restore(account, orders[0]); err != nil {
				return err
			}
			orders = orders[1:]
		}
		if err := c.trade(ctx, b, &trades[i]); err != nil {
			return err
		}
	}
	for _, o := range orders {
		if err := c.engine.Restore(account, o); err != nil {
			return err
		}
	}
	return nil
}

// held calls f while it can use the orders of a symbol.
func held[T any](ctx context.Context, c *Client, symbol string, f func() (T, error)) (T, error) {
	_, release, err := c.hold(ctx, symbol)
	if err != nil {
		var none T
		return none, err
	}
	defer release()
	return f()
}
