package okx

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

var _ exchange.Client = (*Futures)(nil)

// Futures implements exchange.Client for linear swaps and X-Perps, with net positions and isolated margin. It has the orders, queries
// and streams of Client, and is safe for concurrent use.
type Futures struct {
	*Client

	entries      *link.Entries
	entryTiers   memo[[]exchange.MarginTier] // by instId
	allPositions memo[[]exchange.Position]   // by priority
	triggers     memo[[]wire.Algo]           // of all instruments
	scans        sync.Map                    // of billScan, by symbol
}

// NewFutures returns a client. It connects when its methods are called.
func NewFutures(cfg exchange.Config, log *slog.Logger) (*Futures, error) {
	shared, err := New(cfg, log)
	if err != nil {
		return nil, err
	}
	shared.withSwaps, shared.futures = true, true
	c := &Futures{Client: shared}
	c.entries = link.NewEntries(c.link, link.EntryProtocol{
		Inspect: c.inspect, Orders: c.listedOrders, CheckTerms: c.checkTerms, Positions: c.positions,
	})
	return c, nil
}

// Traits implements exchange.Client. Fills do not stand in for trades, since those of liquidations have other ids.
func (c *Futures) Traits() exchange.Traits {
	return exchange.Traits{
		MarketTraits: exchange.MarketTraits{TradeIDs: exchange.SingleTrades, SlowHistory: true},
		AccountTraits: exchange.AccountTraits{
			PagedOrders: true, SlowOrders: true, LowRequestLimit: true, LateChanges: LateChanges,
			OrdersKept:     ordersKept,
			OnlyPerpetuals: true, SharedPosition: true, AttachedStops: true, BillsHaveOwnIDs: true, MarginInBalance: true,
		},
	}
}

// ExchangeInfo implements exchange.Exchange. With an API key, the perpetuals that the account may not trade have
// exchange.StatusRestricted.
func (c *Futures) ExchangeInfo(ctx context.Context) (exchange.ExchangeInfo, error) {
	skipped, err := c.readSwaps(ctx)
	if err != nil {
		return exchange.ExchangeInfo{}, fmt.Errorf("exchange info: %w", err)
	}
	info := exchange.ExchangeInfo{ServerTime: c.now(), RateLimits: []exchange.RateLimit{orderLimit}, Skipped: skipped}
	c.addKnownSwaps(&info)
	if c.cfg.APIKey != "" {
		c.restrict(ctx, info.Symbols, c.readOfferedPerpetuals)
	}
	return info, nil
}

// Prices implements exchange.Exchange.
func (c *Futures) Prices(ctx context.Context) (map[string]decimal.Decimal, error) {
	if err := c.needSwaps(ctx); err != nil {
		return nil, fmt.Errorf("prices: %w", err)
	}
	return c.swapPrices(ctx)
}

// StreamOrders implements exchange.Exchange.
func (c *Futures) StreamOrders(ctx context.Context, sink exchange.OrderSink) error {
	return c.Client.StreamOrders(ctx, fillWatcher{sink, c.entries})
}

// fillWatcher passes the times of fills on to the checks before an entry.
type fillWatcher struct {
	exchange.OrderSink
	entries *link.Entries
}

func (w fillWatcher) OrderUpdate(ctx context.Context, u *exchange.OrderUpdate) error {
	for _, f := range u.Fills {
		w.entries.NoteOpened(u.Symbol, f.Time)
	}
	return w.OrderSink.OrderUpdate(ctx, u)
}

// PlaceOCO implements exchange.Exchange. Perpetuals have none.
func (c *Futures) PlaceOCO(context.Context, exchange.OCORequest) (above, below exchange.OrderUpdate, err error) {
	return above, below, fmt.Errorf("place an OCO: %w: %w", exchange.ErrOrderRejected, link.ErrPerpetualOrderType)
}

// PlaceOrder implements exchange.Exchange. An order that is not reduce-only is an entry; see link.Entries.Place.
func (c *Futures) PlaceOrder(ctx context.Context, o exchange.OrderRequest) (exchange.OrderUpdate, error) {
	if err := c.check(ctx, o); err != nil {
		return exchange.OrderUpdate{}, placeError(o, err)
	}
	return c.entries.Place(ctx, o, func() (exchange.OrderUpdate, error) {
		u, err := c.place(ctx, o)
		if o.ReduceOnly && errors.Is(err, exchange.ErrOrderRejected) {
			u, err = c.cutDown(ctx, o, err)
		}
		if refusal, ok := errors.AsType[*wire.Error](err); ok && o.Stop != nil && refusal.PassedStop() {
			err = fmt.Errorf("%w: %w", exchange.ErrPriceMoved, err)
		}
		if err != nil {
			return exchange.OrderUpdate{}, placeError(o, explainSetting(err))
		}
		return u, nil
	})
}

// cutDown handles the refusal of a reduce-only order. OKX refuses one that exceeds the position, with a code that it does not
// document. A market order is then repeated for the position's size.
func (c *Futures) cutDown(ctx context.Context, o exchange.OrderRequest, refusal error) (exchange.OrderUpdate, error) {
	reading, cancel := context.WithTimeout(ctx, stateTimeout)
	defer cancel()
	positions, err := c.positions(reading, o.Symbol)
	p := exchange.PositionIn(positions, o.Symbol)
	if o.Side == exchange.Buy {
		p.Size = p.Size.Neg()
	}
	if err != nil || !p.Size.LessThan(o.Quantity) {
		return exchange.OrderUpdate{}, refusal
	}
	reducible := p.Size.IsPositive() && !p.Cross
	if reducible && o.Type == exchange.Market {
		o.Quantity = p.Size
		u, err := c.place(ctx, o)
		if !errors.Is(err, exchange.ErrStaleTimestamp) {
			return u, err
		}
	}
	if !errors.Is(refusal, exchange.ErrNoPosition) {
		refusal = fmt.Errorf("%w: %w", exchange.ErrNoPosition, refusal)
	}
	return exchange.OrderUpdate{}, refusal
}

// checkPerpetual is the part of Client.check that only a futures account needs.
func checkPerpetual(in instrument, o exchange.OrderRequest) error {
	isStop := o.Type == exchange.StopLoss && o.ReduceOnly
	isMarket := o.Type == exchange.Market && o.QuoteAmount.IsZero()
	switch {
	case !in.Perpetual():
		return fmt.Errorf("%w: %w: want a perpetual", exchange.ErrOrderRejected, exchange.ErrUnknownSymbol)
	case !isStop && !isMarket && o.Type != exchange.Limit:
		return fmt.Errorf("%w: %w", exchange.ErrOrderRejected, link.ErrPerpetualOrderType)
	case o.Stop == nil:
		return nil
	}
	if _, err := encodeID(o.Stop.ClientID); err != nil {
		return fmt.Errorf("%w: %w", exchange.ErrOrderRejected, err)
	}
	stop := exchange.OrderRequest{
		Side: o.Side.Opposite(), Type: exchange.StopLoss, Quantity: o.Quantity, StopPrice: o.Stop.StopPrice, ReduceOnly: true,
	}
	return in.CheckOrder(&stop, exchange.MarketState{})
}
