package sim

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"time"

	"hedgehog/exchange"
)

// Start is when a replay starts.
type Start string

const (
	// StartOnSubscriber starts the replay when the symbol has a listener.
	StartOnSubscriber Start = "subscriber"
	// StartNow starts the replay immediately.
	StartNow Start = "now"
)

// Times selects the trade times of a replay.
type Times string

const (
	// KeepTimes keeps the times of the trades.
	KeepTimes Times = "kept"
	// RebaseTimes shifts all trade times so that the first trade happens now.
	RebaseTimes Times = "rebased"
)

// ReplayConfig configures a Replay.
type ReplayConfig struct {
	Symbol string // must be listed by the Engine
	// Speed is the factor by which the replay is faster than the original trades. 0 means
	// full speed: as fast as the listeners receive the trades. The replay then waits for
	// all listeners after every few trades. With StartOnSubscriber it also pauses while
	// there is no listener, so that no trade is missed.
	Speed float64
	// Lockstep makes a replay at full speed wait for all listeners after each trade. Their
	// clients have received the trade then, but may still be processing it.
	Lockstep bool
	Times    Times
	Start    Start
}

// DefaultReplay returns a configuration that replays trades at full speed, with their
// own times, once there is a listener.
func DefaultReplay(symbol string) ReplayConfig {
	return ReplayConfig{Symbol: symbol, Times: KeepTimes, Start: StartOnSubscriber}
}

// Validate returns an error that names the first invalid field.
func (c ReplayConfig) Validate() error {
	switch {
	case !exchange.ValidSymbolName(c.Symbol):
		return fmt.Errorf("config field Symbol %q: not a valid symbol", c.Symbol)
	case !(c.Speed >= 0 && c.Speed <= 1e6):
		return fmt.Errorf("config field Speed %v: want a factor from 0 (as fast as possible) to 1,000,000", c.Speed)
	case c.Lockstep && c.Speed != 0:
		return fmt.Errorf("config field Lockstep: its pace is that of the listeners, not Speed %v", c.Speed)
	case c.Times != KeepTimes && c.Times != RebaseTimes:
		return fmt.Errorf("config field Times %q: want %s or %s", c.Times, KeepTimes, RebaseTimes)
	case c.Start != StartOnSubscriber && c.Start != StartNow:
		return fmt.Errorf("config field Start %q: want %s or %s", c.Start, StartOnSubscriber, StartNow)
	}
	return nil
}

// awaitEvery is the number of trades after which a replay at full speed waits for its
// listeners, unless it is in lockstep. It limits how far they can fall behind.
const awaitEvery = 8

// Replay is a feed that makes past trades on an Engine. Replays of the same symbol
// must not run concurrently.
type Replay struct {
	cfg    ReplayConfig
	engine *Engine
	log    *slog.Logger
}

// NewReplay returns a Replay, or an error if cfg is invalid or the Engine does not list the
// symbol.
func NewReplay(cfg ReplayConfig, engine *Engine, log *slog.Logger) (*Replay, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("replay: %w", err)
	}
	if _, err := engine.Info().Symbol(cfg.Symbol); err != nil {
		return nil, fmt.Errorf("replay: %w", err)
	}
	return &Replay{cfg: cfg, engine: engine, log: log.With("symbol", cfg.Symbol)}, nil
}

// Run replays trades. It returns nil at their end, or the cause of ctx if ctx ends first. It
// skips trades up to the newest id of the Engine, so that a replay continues after a restart.
func (r *Replay) Run(ctx context.Context, trades iter.Seq2[exchange.TradeEvent, error]) (err error) {
	if r.cfg.Start == StartOnSubscriber {
		if err := r.engine.awaitFirstListener(ctx, r.cfg.Symbol); err != nil {
			return err
		}
	}
	p := &playback{Replay: r}
	if p.last, err = r.engine.lastTrade(r.cfg.Symbol); err != nil {
		return fmt.Errorf("replay: %w", err)
	}
	r.log.Info("replay started", "after_id", p.last.ID)
	if err := p.run(ctx, trades); err != nil {
		return err
	}
	r.log.Info("replay ended", "trades", p.trades, "first_id", p.firstID, "last_id", p.last.ID)
	return nil
}

// playback is the state of one Run.
type playback struct {
	*Replay
	trades  int
	firstID int64
	last    exchange.TradeEvent // newest of the Engine; zero if there is none

	started time.Time       // time of the first trade, by the exchange's clock
	first   exchange.Micros // trade time of the first trade
	shift   exchange.Micros // added to the times of the trades
}

func (p *playback) run(ctx context.Context, trades iter.Seq2[exchange.TradeEvent, error]) error {
	for t, err := range trades {
		if err != nil {
			return fmt.Errorf("replay: %w", err)
		}
		if t.ID <= p.last.ID && p.last.Price != 0 {
			continue
		}
		if p.trades == 0 {
			p.begin(t)
		}
		if err := p.trade(ctx, t); err != nil {
			return err
		}
	}
	return p.awaitListeners(ctx)
}

// maxLead is how long a replay with kept times pauses after a first trade that is in the future. Without the pause, trades would
// have later times than the fills that follow them. The first is made at once, so that the market has a price.
const maxLead = time.Second

func (p *playback) begin(t exchange.TradeEvent) {
	p.firstID, p.first, p.started = t.ID, t.TradeTime, p.engine.Now()
	if p.cfg.Times == RebaseTimes {
		// Times must not go back: an earlier, faster replay may have got past the clock.
		p.shift = max(exchange.MicrosOf(p.started), p.last.TradeTime) - t.TradeTime
		return
	}
	if lead := t.TradeTime.Time().Sub(p.started); lead > 0 && lead <= maxLead {
		p.started = p.started.Add(lead)
	}
}

// trade waits until the trade is due and makes it.
func (p *playback) trade(ctx context.Context, t exchange.TradeEvent) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	makeTrade := func() error { return p.engine.Trade(t) }
	if p.cfg.Speed > 0 && p.trades > 0 {
		after := time.Duration(float64(t.TradeTime-p.first) / p.cfg.Speed * float64(time.Microsecond))
		if err := waitUntil(ctx, p.engine.Now, p.started.Add(after)); err != nil {
			return err
		}
	} else if p.cfg.Speed <= 0 && p.cfg.Start == StartOnSubscriber {
		makeTrade = func() error { return p.engine.tradeWhenListening(ctx, t) }
	}
	t.TradeTime += p.shift
	if err := makeTrade(); err != nil {
		return fmt.Errorf("replay: %w", err)
	}
	p.last = t
	p.trades++
	if p.cfg.Lockstep || p.trades%awaitEvery == 0 {
		return p.awaitListeners(ctx)
	}
	return nil
}

// awaitListeners blocks until the listeners have received all trades, at full speed only.
func (p *playback) awaitListeners(ctx context.Context) error {
	if p.cfg.Speed > 0 {
		return nil
	}
	return p.engine.awaitListeners(ctx, p.cfg.Symbol)
}

// waitUntil blocks until clock reaches t or ctx ends.
func waitUntil(ctx context.Context, clock func() time.Time, t time.Time) error {
	left := t.Sub(clock())
	if left <= 0 {
		return nil
	}
	timer := time.NewTimer(left)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
