// Package baskets chooses the members of baskets, and describes baskets and their problems for users.
//
// The leader runs a Chooser. It reads the daily candles of all symbols after midnight UTC and after each start of a
// basket, applies the rule (package basket), and commits the result. The log refuses a choice that is outdated, so a
// new leader simply chooses again. Everything else about baskets happens in the log: see replicated.Basket.
package baskets

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"hedgehog/exchange"
	"hedgehog/storage/replicated"
	"hedgehog/strategy/basket"
)

const (
	// closeDelay is how long after midnight the last day's candles are taken to be final.
	closeDelay = exchange.Micros(1_100_000)
	// The pauses after failures double.
	firstPause = 1300 * time.Millisecond
	maxPause   = time.Minute
	// maxWait is the longest wait before the clock is read again, because the clock can jump.
	maxWait = 30 * time.Minute
)

// Cluster is the replicated log.
type Cluster interface {
	Propose(ctx context.Context, c replicated.Command) (replicated.Result, error)
	// Changed returns a channel that is closed after the next change of the state.
	Changed() <-chan struct{}
}

// Exchange is what a Chooser needs to know of the exchange.
type Exchange struct {
	// Now returns the time of its clock.
	Now func() exchange.Micros
	// Symbols returns all that it lists.
	Symbols func() ([]exchange.Symbol, error)
	Candles func(ctx context.Context, symbol string, minutes, limit int) ([]exchange.Candle, error)
	// Account returns the account. If it fails, all symbols are taken to be open to it.
	Account func(ctx context.Context) (exchange.Account, error)
}

// Chooser chooses the members of all baskets.
type Chooser struct {
	db       *replicated.DB
	cluster  Cluster
	exchange Exchange
	log      *slog.Logger
	// read has the candles that were read on a day, so that other baskets and attempts need not read them again.
	read map[series]candles
}

type series struct {
	symbol  string
	minutes int
}

type candles struct {
	day  exchange.Micros
	list []exchange.Candle
}

// New returns a Chooser.
func New(db *replicated.DB, c Cluster, e Exchange, log *slog.Logger) *Chooser {
	return &Chooser{db: db, cluster: c, exchange: e, log: log, read: make(map[series]candles)}
}

// Run chooses members whenever that is due, until ctx ends. After a failure nothing changes, and it tries again.
func (c *Chooser) Run(ctx context.Context) error {
	for pause := firstPause; ; {
		changed := c.cluster.Changed()
		wait, err := c.chooseDue(ctx)
		if err != nil && ctx.Err() == nil {
			c.log.Warn("members of a basket not chosen, trying again", "error", err, "pause", pause)
			changed, wait, pause = nil, pause, min(2*pause, maxPause)
		} else {
			pause = firstPause
		}
		timer := time.NewTimer(wait)
		select {
		case <-changed:
		case <-timer.C:
		case <-ctx.Done():
		}
		timer.Stop()
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
}

// chooseDue makes the choices that are due, and returns the time until it has to look again.
func (c *Chooser) chooseDue(ctx context.Context) (wait time.Duration, err error) {
	all, err := c.db.Baskets(ctx)
	wait = maxWait
	for i := range all {
		b, now := &all[i], c.exchange.Now()
		if !b.On() && len(b.Books) == 0 {
			continue
		}
		due := b.Day(now) + closeDelay
		if b.Day(now) <= b.Chosen {
			due = b.Due() + closeDelay
		}
		if now < due {
			wait = min(wait, due.Time().Sub(now.Time()))
		} else if failed := c.choose(ctx, b, now); failed != nil {
			err = errors.Join(err, fmt.Errorf("basket %s: %w", b.Name(), failed))
		}
	}
	return wait, err
}

func (c *Chooser) choose(ctx context.Context, b *replicated.BasketState, now exchange.Micros) error {
	listed, err := c.exchange.Symbols()
	if err != nil {
		return err
	}
	choice := replicated.BasketChoice{Name: b.Name(), Revision: b.Revision, Time: now}
	for _, symbol := range slices.Sorted(maps.Keys(b.Books)) {
		if !slices.ContainsFunc(listed, func(s exchange.Symbol) bool { return s.Name == symbol }) {
			choice.Delisted = append(choice.Delisted, symbol)
		}
	}
	ranks := b.On() && b.Ranks()
	if ranks {
		if choice.Ranking, err = c.rank(ctx, b, listed, now); err != nil {
			return err
		}
	}
	_, err = c.cluster.Propose(ctx, replicated.Command{Choice: &choice})
	if err == nil && ranks {
		c.log.Info("members of a basket chosen", "basket", b.Name(), "members", basket.In(choice.Ranking), "symbols", len(choice.Ranking))
	}
	return err
}

// rank applies the rule. It fails unless it has the candles of all symbols: a member without them would have to leave.
func (c *Chooser) rank(ctx context.Context, b *replicated.BasketState, listed []exchange.Symbol, now exchange.Micros) ([]basket.Choice, error) {
	account, _ := c.exchange.Account(ctx) // without permissions, all symbols are open to it
	var markets []basket.Market
	var closed []basket.Choice
	for _, s := range listed {
		switch {
		case !b.Covers(&s):
		case s.OpenTo(account):
			markets = append(markets, basket.Market{Symbol: s})
		default:
			closed = append(closed, basket.Choice{Symbol: s.Name, Reason: "not open to your account"})
		}
	}
	day := b.Day(now)
	reading, ctx := errgroup.WithContext(exchange.WithHistory(ctx))
	reading.SetLimit(exchange.MaxParallel)
	fresh := make([]bool, len(markets))
	for i := range markets {
		m := &markets[i]
		switch known := c.read[series{m.Symbol.Name, b.Minutes}]; {
		case known.day == day:
			m.Days = known.list
		case m.Symbol.Halted() != "" && !slices.Contains(b.Members, m.Symbol.Name): // it cannot join
		default:
			reading.Go(func() (err error) {
				if m.Days, err = c.exchange.Candles(ctx, m.Symbol.Name, b.Minutes, basket.Candles); err != nil {
					return fmt.Errorf("candles of %s: %w", m.Symbol.Name, err)
				}
				fresh[i] = true
				return nil
			})
		}
	}
	err := reading.Wait()
	for i, m := range markets {
		if fresh[i] {
			c.read[series{m.Symbol.Name, b.Minutes}] = candles{day, m.Days}
		}
	}
	if err != nil {
		return nil, err
	}
	return append(b.Choose(now, markets, b.Members), closed...), nil
}
