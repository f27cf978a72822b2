package streamer

import (
	"context"
	"fmt"
	"log/slog"

	"hedgehog/data/bus"
	"hedgehog/exchange"
)

// TradeExchange is the part of the exchange that a Streamer uses.
type TradeExchange interface {
	exchange.TradeHistory
	StreamTrades(ctx context.Context, symbol string, sink exchange.TradeSink) error
}

// Config configures a Streamer. Every field but Symbol is optional.
type Config struct {
	Symbol string
	// Resume returns the id of the last stored trade, -1 if there is none, and
	// whether the stream must continue right after it. If it need not, the stream
	// starts with the next trade that happens.
	Resume func(ctx context.Context) (lastID int64, mustContinue bool, err error)
	// OnIDReset is called when the exchange has reset its trade ids, with the id of
	// its newest trade. The stream continues with the new ids once it returns nil.
	// An error ends Run.
	OnIDReset func(ctx context.Context, newestID int64) error
	// MaxBackfill is the largest number of missed trades to fetch. If more were
	// missed, the newest are fetched and the others counted as missing. 0 means no
	// limit.
	MaxBackfill int64
	// OnTrade is called for each trade that the stream delivers, before it is published.
	// The stream waits until it returns.
	OnTrade func(t *exchange.TradeEvent)
	// OnConnected, if set, is called when the stream has connected. It must not block.
	OnConnected func()
}

// Streamer publishes the trades of one symbol. Run and RunHistory run concurrently; each
// may be called again after it has returned.
type Streamer struct {
	config   Config
	exchange TradeExchange
	events   bus.Publisher        // of trades as they arrive
	history  bus.Publisher        // of trades in order
	queue    *exchange.TradeQueue // from Run to RunHistory
	log      *slog.Logger
	stats    stats

	// What follows is used by RunHistory only.

	// last is the id of the last trade of the history, and lastTime its time. Before the
	// first, last is the id of the stored trade to continue after, or -1.
	last     int64
	lastTime exchange.Micros
	// lastBeforeConnect is the highest id known when the current connection was made,
	// or -1. A connection delivers new trades only, so an id up to this one means that
	// the exchange may have reset its ids.
	lastBeforeConnect int64
	// idsCheckedUntil is the trade time up to which old ids count as repeats without
	// asking the exchange.
	idsCheckedUntil exchange.Micros
}

// New returns a Streamer that publishes on b.
func New(c Config, ex TradeExchange, b *bus.Bus, log *slog.Logger) *Streamer {
	return &Streamer{
		config:            c,
		exchange:          ex,
		events:            b.Publisher(bus.TradeEvents(c.Symbol)),
		history:           b.Publisher(bus.TradeHistory(c.Symbol)),
		queue:             exchange.NewTradeQueue(),
		log:               log.With("symbol", c.Symbol),
		last:              -1,
		lastBeforeConnect: -1,
	}
}

// Run publishes the trades that happen, until ctx ends or an error occurs, and returns
// the cause of ctx or the error. It never waits for RunHistory.
func (s *Streamer) Run(ctx context.Context) error {
	if err := s.exchange.StreamTrades(ctx, s.config.Symbol, liveSink{s}); err != nil {
		return fmt.Errorf("stream %s: %w", s.config.Symbol, err)
	}
	return nil
}

// RunHistory publishes the trades in order of id, including those that Run has missed,
// until ctx ends or an error occurs, and returns the cause of ctx or the error. Another
// call continues after the last trade.
func (s *Streamer) RunHistory(ctx context.Context) error {
	err := s.runHistory(ctx)
	s.queue.Connected() // the next call has to fetch what this one has dropped
	return fmt.Errorf("history of %s: %w", s.config.Symbol, err)
}

func (s *Streamer) runHistory(ctx context.Context) error {
	if s.last < 0 && s.config.Resume != nil {
		last, mustContinue, err := s.config.Resume(ctx)
		if err != nil {
			return fmt.Errorf("last stored trade: %w", err)
		}
		s.lastBeforeConnect = last
		if mustContinue {
			s.last = last
		}
	}
	return s.queue.Deliver(ctx, historySink{s})
}

// liveSink is the sink of the exchange's stream. It publishes each trade at once and queues
// it for the history.
type liveSink struct{ *Streamer }

func (s liveSink) Connected(context.Context) error {
	s.stats.connections.Add(1)
	s.log.Info("trade stream connected")
	s.queue.Connected()
	if s.config.OnConnected != nil {
		s.config.OnConnected()
	}
	return nil
}

func (s liveSink) Trade(ctx context.Context, t *exchange.TradeEvent) error {
	if s.config.OnTrade != nil {
		s.config.OnTrade(t)
	}
	s.queue.Trade(t)
	return s.events.Publish(ctx, t)
}

// historySink is a sink that publishes the trades in order and fetches those that are missing.
type historySink struct{ *Streamer }

// Connected fetches the trades that were missed while there was no connection.
func (s historySink) Connected(ctx context.Context) error {
	if s.last < 0 {
		return nil
	}
	s.lastBeforeConnect = s.last
	before := s.last
	err := s.backfill(ctx, 0)
	if s.last > before {
		s.stats.gaps.Add(1)
	}
	return err
}

// Trade publishes t, after any trades that are missing before it. Repeated trades
// are dropped.
func (s historySink) Trade(ctx context.Context, t *exchange.TradeEvent) error {
	if t.ID <= max(s.last, s.lastBeforeConnect) {
		reset, err := s.idsReset(ctx, t)
		if err != nil {
			return err
		}
		if !reset && t.ID <= s.last {
			return nil // a repeat
		}
	}
	if s.last >= 0 && t.ID > s.last+1 {
		newest, ok, err := s.confirmID(ctx, t.ID)
		if err != nil {
			return err
		}
		if !ok {
			s.log.Warn("trade dropped, the exchange does not confirm its id", "trade_id", t.ID, "last_id", s.last, "newest_id", newest)
			return nil
		}
		s.stats.gaps.Add(1)
		if err := s.backfill(ctx, t.ID-1); err != nil {
			return err
		}
		if t.ID > s.last+1 {
			s.countMissing(s.last+1, t.ID-1)
		}
	}
	return s.publish(ctx, t)
}

// publish blocks while a lossless subscription is full.
func (s *Streamer) publish(ctx context.Context, t *exchange.TradeEvent) error {
	if err := s.history.Publish(ctx, t); err != nil {
		return err
	}
	s.last, s.lastTime = t.ID, t.TradeTime
	s.stats.last.Store(t.ID)
	s.stats.published.Add(1)
	return nil
}
