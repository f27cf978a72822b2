package backtests

import (
	"context"
	"fmt"

	"github.com/shopspring/decimal"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/node/backtests/stored"
	"hedgehog/storage"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/script"
)

// Task describes a backtest. A worker gets it as JSON.
type Task struct {
	Name       string // for people; it may be empty
	Symbol     exchange.Symbol
	Commission decimal.Decimal
	Settings   strategy.Settings
	Script     *strategy.Script // named by the settings; nil for a built-in strategy
	From, To   exchange.Micros  // limits of the trade times, as in market.TradeRange
	// Candles estimates the trades from stored candles.
	Candles    bool
	AllowHoles bool
	// CompareLive repeats the live trading of the book of the settings.
	CompareLive bool
	Notes       []string // shown with the result: the sources of settings, rules and trades
}

// Source returns the stored trades of the task, or ErrNoTrades.
func (t *Task) Source(ctx context.Context, db *storage.DB) (stored.Source, error) {
	s := stored.Source{DB: db, Symbol: t.Symbol.Name, From: t.From, To: t.To}
	choose, missing := s.ChooseTrades, ErrNoTrades
	if t.Candles {
		choose, missing = s.ChooseCandles, ErrNoCandles
	}
	found, err := choose(ctx)
	if err == nil && !found {
		err = missing
	}
	return s, err
}

// Validate returns an error if the script or the settings are invalid. A script runs in a process of its own.
func (t *Task) Validate(ctx context.Context) error {
	if t.Script == nil {
		_, err := t.builtinConfig()
		return err
	}
	h, err := script.Open(ctx, *t.Script, nil)
	if err != nil {
		return err
	}
	defer h.Close()
	_, err = t.configWith(h.Definition())
	return err
}

// Load returns the valid configuration of the backtest, with all parameters, and its trades. A script runs in this process,
// which must be a worker. print gets what it prints, and may be nil.
func (t *Task) Load(ctx context.Context, db *storage.DB, print func(text string)) (c backtest.Config, s stored.Source, err error) {
	if t.Script == nil {
		c, err = t.builtinConfig()
	} else if d, failure := script.Local(ctx, *t.Script, print); failure != nil {
		err = failure
	} else {
		c, err = t.configWith(d)
	}
	if err != nil {
		return c, s, err
	}
	if s, err = t.Source(ctx, db); err != nil {
		return c, s, err
	}
	limits, err := db.Replicated.Limits(ctx)
	c.Limits, c.Candles, c.CandleMinutes = &limits, db.Market.ClosedCandles, s.Minutes
	return c, s, err
}

func (t *Task) builtinConfig() (backtest.Config, error) {
	d, err := builtin.Find(t.Settings.Strategy)
	if err != nil {
		return backtest.Config{}, err
	}
	return t.configWith(d)
}

// configWith returns the configuration with the task's strategy.
func (t *Task) configWith(d *strategy.Definition) (c backtest.Config, err error) {
	c = backtest.Config{Symbol: t.Symbol, Definition: d, Settings: t.Settings, Commission: t.Commission, AllowHoles: t.AllowHoles, From: t.From, To: t.To}
	if err := c.Validate(); err != nil {
		return c, err
	}
	c.Settings.Params, err = d.Complete(c.Settings.Params)
	return c, err
}

// notes returns the task's notes, and those on its trades.
func (t *Task) notes(s stored.Source) []string {
	notes := append([]string{}, t.Notes...)
	if s.Aggregate {
		notes = append(notes, fmt.Sprintf("Single trades of %s are not stored for this period, so aggregate trades are used.", s.Symbol))
	}
	if s.Minutes > 0 {
		notes = append(notes, stored.CandleWarning(s.Minutes))
	}
	return notes
}
