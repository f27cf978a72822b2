package load

import (
	"context"
	"errors"
	"runtime"
	"sync"

	"hedgehog/data/backtest"
	"hedgehog/data/backtest/compare"
	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/portfolio"
	"hedgehog/strategy/script"
)

// Hooks tell the caller what a backtest does. Both may be nil.
type Hooks struct {
	// Print gets the lines that the script of a symbol prints.
	Print func(symbol, text string)
	// Progress gets the fraction of all trades that has been read. It is called often, from any goroutine, one call at a time.
	Progress func(done float64)
}

// Backtest is a setup that is ready to run.
type Backtest struct {
	Setup
	// Tasks has a task for each part. The caller may add hooks to their configurations, and watch their trades.
	Tasks []backtest.Task
	// Live has the positions that each part has traded live, with Options.CompareLive.
	Live [][]*strategy.Position

	// others reads the candles of other symbols. It is nil without a database.
	others func(context.Context, strategy.Series, exchange.Micros) ([]exchange.Candle, error)
}

// Validate returns an *InvalidError if a script or settings are invalid. Each script runs in a process of its own.
func (s *Setup) Validate(ctx context.Context) error {
	for i := range s.Parts {
		if err := s.validate(ctx, &s.Parts[i]); err != nil {
			return &InvalidError{err}
		}
	}
	return nil
}

func (s *Setup) validate(ctx context.Context, p *Part) error {
	if p.Script == nil {
		_, err := s.localConfig(ctx, p, nil)
		return err
	}
	h, err := script.Open(ctx, *p.Script, nil)
	if err != nil {
		return err
	}
	defer h.Close()
	_, err = s.config(p, h.Definition())
	return err
}

// Start loads the strategies. Scripts run in this process, so the caller limits its memory. db is the database of Open. It
// must stay open, and ctx must last, as long as the backtest is used.
func (s *Setup) Start(ctx context.Context, db *storage.DB, hooks Hooks) (*Backtest, error) {
	b := &Backtest{Setup: *s}
	if db != nil {
		b.others = s.OtherCandles(db)
	}
	configs := make([]backtest.Config, len(b.Parts))
	for i := range b.Parts {
		p := &b.Parts[i]
		config, err := b.localConfig(ctx, p, hooks.Print)
		if err != nil {
			return nil, &InvalidError{err}
		}
		if err := p.Source.fitCandles(ctx, db, p.series); err != nil {
			return nil, err
		}
		config.CandleMinutes = p.Source.Minutes
		configs[i] = config
	}
	readsGenerated, err := b.readsGenerated(ctx, db)
	if err != nil {
		return nil, err
	}
	if readsGenerated {
		s.Generated, b.Generated = true, true
	}
	if err := b.skipWarmUp(ctx, db, configs); err != nil {
		return nil, err
	}
	all := &progress{parts: make([]float64, len(b.Parts)), report: hooks.Progress}
	for i, config := range configs {
		p := &b.Parts[i]
		if err := b.setStopPrice(ctx, db, p, &config); err != nil {
			return nil, err
		}
		if err := b.add(ctx, db, config, p.Source, func(done float64) { all.set(i, done) }); err != nil {
			return nil, err
		}
	}
	return b, nil
}

// localConfig returns the configuration of a part whose strategy runs in this process.
func (s *Setup) localConfig(ctx context.Context, p *Part, print func(symbol, text string)) (c backtest.Config, err error) {
	var d *strategy.Definition
	switch {
	case s.Weights != nil:
		d = &portfolio.Definition
	case p.Script == nil:
		d, err = builtin.Find(p.Settings.Strategy)
	case print == nil:
		d, err = script.Local(ctx, *p.Script, nil)
	default:
		d, err = script.Local(ctx, *p.Script, func(text string) { print(p.Symbol.Name, text) })
	}
	if err != nil {
		return c, err
	}
	return s.config(p, d)
}

// add adds the task of a configuration, with the trades and the history of the source, and the risk limits of the database.
func (b *Backtest) add(ctx context.Context, db *storage.DB, config backtest.Config, source Source, progress func(float64)) (err error) {
	limits := strategy.DefaultLimits()
	if db != nil {
		if limits, err = db.Replicated.Limits(ctx); err != nil {
			return err
		}
	}
	config.Limits, config.History, config.Candles = &limits, source.history(ctx, db), b.others
	if config.Funding, err = source.funding(ctx, db); err != nil {
		return err
	}
	trades := source.Trades(ctx, db, progress)
	if b.CompareLive {
		var positions []*strategy.Position
		if positions, trades, err = source.live(ctx, db, &config, progress); err != nil {
			return err
		}
		b.Live = append(b.Live, positions)
		if err := CarryBudget(ctx, db.Replicated, &config, positions[0].Start); err != nil {
			return err
		}
	}
	if source.Missing != nil {
		return source.Missing
	}
	// File readers read ahead themselves. Candles take about as long to hand over as to read.
	if len(source.Files) == 0 && source.Minutes == 0 && runtime.GOMAXPROCS(0) > 1 {
		trades = readAhead(trades)
	}
	b.Tasks = append(b.Tasks, backtest.Task{Config: config, Trades: trades})
	return nil
}

// Run runs all tasks together. The result of a single task is that of backtest.Run.
func (b *Backtest) Run(ctx context.Context) (backtest.Portfolio, error) {
	if b.Weights != nil {
		return backtest.RunWeights(ctx, *b.Weights, b.Tasks)
	}
	if b.Basket != nil {
		return backtest.RunBasket(ctx, *b.Basket, b.Wallet, b.Tasks)
	}
	return backtest.RunPortfolio(ctx, b.Wallet, b.Tasks)
}

// Compare runs each task on its own, and compares it with live trading. The setup must have Options.CompareLive.
func (b *Backtest) Compare(ctx context.Context) (results []compare.Result, err error) {
	if !b.CompareLive {
		return nil, errors.New("the backtest has no live trading to compare with")
	}
	results = make([]compare.Result, len(b.Tasks))
	for i, t := range b.Tasks {
		if results[i], err = compare.Run(ctx, t.Config, b.Live[i], t.Trades); err != nil {
			return nil, err
		}
	}
	return results, nil
}

// progress reports the mean progress of all parts.
type progress struct {
	report func(done float64) // may be nil

	mu    sync.Mutex
	parts []float64
}

func (p *progress) set(part int, done float64) {
	if p.report == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.parts[part] = done
	sum := 0.0
	for _, done := range p.parts {
		sum += done
	}
	p.report(sum / float64(len(p.parts)))
}
