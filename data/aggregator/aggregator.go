package aggregator

import (
	"context"
	"fmt"
	"iter"
	"log/slog"

	"hedgehog/data/bus"
	"hedgehog/exchange"
)

// Store reads the stored trades and candles of a symbol.
type Store interface {
	// LastCandle returns the latest stored candle of a length; false if there is none.
	LastCandle(ctx context.Context, symbol string, minutes int) (c exchange.Candle, ok bool, err error)
	// LastTradeBefore returns the id of the last stored trade with a trade time
	// before at; false if there is none.
	LastTradeBefore(ctx context.Context, symbol string, at exchange.Micros) (id int64, ok bool, err error)
	// TradesSince returns the stored trades with a trade time of from or later, in
	// order of id.
	TradesSince(ctx context.Context, symbol string, from exchange.Micros) iter.Seq2[exchange.TradeEvent, error]
	// StoreMissed stores trades that were missing between stored ones, if the symbol's
	// trades are collected.
	StoreMissed(ctx context.Context, symbol string, trades []*exchange.TradeEvent) error
	// StoreCandles stores candles of the exchange in place of those that have fewer trades,
	// if the symbol's candles are collected.
	StoreCandles(ctx context.Context, symbol string, candles []exchange.Candle) error
}

// Exchange is the part of an exchange that an Aggregator uses.
type Exchange interface {
	exchange.TradeHistory
	Candles(ctx context.Context, symbol string, minutes, limit int) ([]exchange.Candle, error)
}

// DefaultMaxGap is the MaxGap of a new Aggregator.
const DefaultMaxGap = 20_000

// Aggregator builds the candles of one symbol. Run may be called again after it has
// returned.
type Aggregator struct {
	// MaxGap is the largest number of missing trades that it fetches at once, while the symbol's history waits.
	// After a larger gap it drops the open candles and begins new ones; see gap. Change it only before Run.
	MaxGap int64
	// Fetch, if set, is called before the open candles are rebuilt. It adds the latest trades and candles of other nodes
	// to the store, and reports whether some may be missing. The symbol's history waits meanwhile. Change it only before Run.
	Fetch func(ctx context.Context) (missing bool)

	symbol    string
	store     Store
	exchange  Exchange
	sub       *bus.Subscription
	publisher bus.Publisher
	log       *slog.Logger

	candles  Candles
	restored bool                   // the open candles are rebuilt from the store
	last     int64                  // id of the last trade added, or of the one to continue after; -1 for none
	page     []*exchange.TradeEvent // last page fetched from the exchange; see fetchMissing
	complete []*exchange.Candle     // not published yet
	gaps     [len(exchange.CandleMinutes)]gap
	// storedUntil is the end of the latest candle that was stored at the start; 0 if there was none, and after the first gap.
	storedUntil exchange.Micros
	unfetched   bool // Fetch has reported missing rows
}

// New returns an Aggregator that receives trades from sub and publishes on b. The
// caller closes sub after Run has returned.
func New(symbol string, store Store, ex Exchange, b *bus.Bus, sub *bus.Subscription, log *slog.Logger) *Aggregator {
	return &Aggregator{
		MaxGap:    DefaultMaxGap,
		symbol:    symbol,
		store:     store,
		exchange:  ex,
		sub:       sub,
		publisher: b.Publisher(bus.OHLC(symbol)),
		log:       log.With("symbol", symbol),
	}
}

// Run builds candles until ctx ends or an error occurs, and returns the cause of ctx
// or the error. After an error the caller may call Run again.
func (a *Aggregator) Run(ctx context.Context) error {
	err := a.run(ctx)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("aggregate %s: %w", a.symbol, err)
}

func (a *Aggregator) run(ctx context.Context) error {
	if err := a.restore(ctx); err != nil {
		return err
	}
	if err := a.publish(ctx); err != nil { // candles left over from an earlier Run
		return err
	}
	for {
		m, err := a.sub.Next(ctx)
		if err != nil {
			return err
		}
		t, ok := m.Event.(*exchange.TradeEvent)
		if !ok {
			return fmt.Errorf("event of type %T on %s", m.Event, m.Topic)
		}
		if t.Source == exchange.Replay {
			continue
		}
		if err := a.addWithMissing(ctx, t); err != nil {
			return err
		}
	}
}

// addWithMissing adds the trades that are missing before t, then t. It ignores a
// repeated trade.
func (a *Aggregator) addWithMissing(ctx context.Context, t *exchange.TradeEvent) error {
	if t.ID <= a.last {
		return nil
	}
	if a.last < 0 {
		a.addGap(t)
	} else if t.ID > a.last+1 {
		if err := a.fillGap(ctx, t); err != nil {
			return err
		}
	}
	if a.restored { // otherwise t is an old one
		if err := a.replaceCandles(ctx, t.TradeTime); err != nil {
			return err
		}
	}
	return a.add(ctx, t)
}

// add adds t to the open candles and publishes those that it completes.
func (a *Aggregator) add(ctx context.Context, t *exchange.TradeEvent) error {
	a.complete = a.candles.Add(t, a.complete)
	a.last = t.ID
	return a.publish(ctx)
}

// publish publishes the complete candles. After an error the next call continues with
// those that are left.
func (a *Aggregator) publish(ctx context.Context) error {
	for i, c := range a.complete {
		if err := a.publisher.Publish(ctx, c); err != nil {
			a.complete = a.complete[i:]
			return err
		}
	}
	a.complete = a.complete[:0]
	return nil
}
