package reports

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sort"

	"hedgehog/data/backtest"
	"hedgehog/data/backtest/compare"
	"hedgehog/exchange"
	"hedgehog/node/history/backtests/load"
	"hedgehog/strategy"
)

const (
	// tradeGap is the longest time without trades at either end of a period that counts as recorded.
	tradeGap = 2 * exchange.Minute
	// maxTrades is the number of recorded trades, of all symbols together, above which candles are used.
	maxTrades = 50_000_000
	// maxCandles is the number of a symbol's candles above which longer ones are used, if the strategy allows it.
	maxCandles = 3000
)

// chooseData gives each task the recorded trades if they cover the period, and otherwise candles.
func (r *repetition) chooseData(ctx context.Context) error {
	firstTrades, err := r.surveyData(ctx)
	if err != nil {
		return err
	}
	var tasks []backtest.Task
	symbols := make(map[int][]string) // by the length of their candles
	for i, task := range r.run.Tasks {
		source := r.run.Parts[i].Source
		if first := firstTrades[i]; first != 0 {
			source.From = first
			r.useTrades(ctx, &task, source)
		} else if err := r.useCandles(ctx, &task); errors.Is(err, backtest.ErrNoTrades) && !r.isPortfolio() {
			r.warn("the backtest leaves out " + source.Symbol + ", which has no prices in the period")
			continue
		} else if err != nil {
			return err
		}
		c := &task.Config
		c.History, c.Candles = r.history(ctx, source, c.CandleMinutes), r.otherCandles
		tasks, symbols[c.CandleMinutes] = append(tasks, task), append(symbols[c.CandleMinutes], source.Symbol)
	}
	if r.run.Tasks = tasks; len(tasks) == 0 {
		return errors.New("neither the cluster nor the exchange has prices of the period")
	}
	for _, minutes := range slices.Sorted(maps.Keys(symbols)) {
		note := "The backtest uses the recorded trades of " + abridge(symbols[minutes]) + "."
		if minutes > 0 {
			note = fmt.Sprintf("The backtest uses %s candles of %s, so its prices and times within a candle are estimates.",
				strategy.TimeframeName(minutes), abridge(symbols[minutes]))
		}
		r.out.Notes = append(r.out.Notes, note)
	}
	return nil
}

// surveyData returns the firstTrade of each task. It fails if the tasks without one lack more candles than a worker may ask for.
func (r *repetition) surveyData(ctx context.Context) ([]exchange.Micros, error) {
	firstTrades, requests := make([]exchange.Micros, len(r.run.Tasks)), 0
	for i := range r.run.Tasks {
		source := r.run.Parts[i].Source
		first, err := r.firstTrade(ctx, source)
		if err == nil && first == 0 {
			minutes := r.timeframeFor(&r.run.Tasks[i])
			missing := int((r.to - r.start) / exchange.Minutes(minutes))
			err = r.db.Market.CandleBatches(ctx, source.Symbol, minutes, r.start, r.to, func(batch []exchange.UnitCandle) error {
				missing -= len(batch)
				return nil
			})
			requests += (missing + exchange.CandlePageSize - 1) / exchange.CandlePageSize
		}
		if err != nil {
			return nil, err
		}
		if requests > maxRequests {
			return nil, errTooManyCandles
		}
		firstTrades[i] = first
	}
	return firstTrades, nil
}

// firstTrade returns the time of the trade at which live trading began, or 0 unless all trades of the period are recorded.
func (r *repetition) firstTrade(ctx context.Context, source load.Source) (first exchange.Micros, _ error) {
	var last exchange.Trade
	left := maxTrades / len(r.run.Tasks)
	for trades, err := range source.Trades(ctx, r.db, func(float64) {}) {
		if left -= len(trades); err != nil || left < 0 {
			return 0, err
		}
		for _, t := range trades {
			switch {
			case t.Time <= r.start, first == 0 && t.Time < r.start+tradeGap:
				first = t.Time
			case first == 0 || t.ID != last.ID+1:
				return 0, nil
			}
			last = t
		}
	}
	if last.Time < max(r.to-tradeGap, r.start) {
		return 0, nil
	}
	return first, nil
}

func (r *repetition) useTrades(ctx context.Context, task *backtest.Task, source load.Source) {
	// A limit price shows which trade has caused the order. A grid's levels all follow from that trade.
	startsByItself := task.Config.Own == nil && (r.Basket == nil || !r.Basket.TakesSignals())
	if p := r.first; p != nil && p.Symbol == source.Symbol && len(p.Orders) > 0 && p.Orders[0].Price.Sign() > 0 && startsByItself {
		c := &task.Config
		c.Definition, c.AllowHoles = compare.Delay(c.Definition, c.Symbol, p.Start, p.Orders[0].Price), true
		source.From = r.start - tradeGap
	}
	task.Trades = source.Trades(ctx, r.db, func(float64) {})
}

// timeframeFor returns the length of the candles that stand in for a task's trades.
func (r *repetition) timeframeFor(task *backtest.Task) int {
	minutes := shortestCandle(r.to-r.start, maxCandles)
	for _, series := range task.Config.Series() {
		minutes = min(minutes, exchange.BaseMinutes(series.Minutes))
	}
	return minutes
}

func (r *repetition) useCandles(ctx context.Context, task *backtest.Task) error {
	symbol, minutes, to := task.Config.Symbol.Name, r.timeframeFor(task), r.to
	if !r.ongoing { // a candle that closes later would tell the future
		to = exchange.CandleStart(to, minutes)
	}
	candles, err := r.candles.read(ctx, symbol, minutes, exchange.CandleStart(r.start, minutes), to)
	if err != nil {
		return err
	}
	// The first candle must not trade at prices from before the start.
	if h := r.prices[symbol]; h != nil && len(candles) > 0 && candles[0].StartTime < r.start {
		c := &candles[0]
		if open, fits := exchange.UnitsOf(task.Config.Symbol.FloorPrice(h.first)); fits && open.Within(c.Low, c.High) {
			c.Open, c.Low, c.High = open, open.Min(c.Close), open.Max(c.Close)
		}
	}
	trades := backtest.AppendCandles(nil, 1, minutes, candles)
	if len(trades) == 0 {
		return fmt.Errorf("%s: %w", symbol, backtest.ErrNoTrades)
	}
	task.Config.CandleMinutes, task.Trades = minutes, backtest.Memory(trades)
	return nil
}

// history returns the warm-up of a task whose candles have a length, or 0 for trades. Shorter candles, and then trades, make up the
// candle in which the backtest starts.
func (r *repetition) history(ctx context.Context, source load.Source, own int) backtest.History {
	return func(minutes int, from, to exchange.Micros) backtest.Trades {
		return func(yield func([]exchange.Trade, error) bool) {
			rest := source
			rest.From, rest.To = from, to
			for _, length := range []int{exchange.BaseMinutes(minutes), max(own, 1)} {
				end := exchange.CandleStart(to, length)
				candles, err := r.candles.read(ctx, source.Symbol, length, rest.From, end)
				if !yield(backtest.AppendCandles(nil, 1, length, candles), err) {
					return
				}
				rest.From = end
			}
			if rest.From < rest.To {
				rest.Trades(ctx, r.db, func(float64) {})(yield)
			}
		}
	}
}

// otherCandles implements backtest.Config.Candles. All members of a basket ask for the same ones.
func (r *repetition) otherCandles(ctx context.Context, s strategy.Series, before exchange.Micros) ([]exchange.Candle, error) {
	s.Symbol = s.SymbolBeside(r.run.Parts[0].Symbol.Name)
	key := strategy.Series{Symbol: s.Symbol, Minutes: s.Minutes}
	all, known := r.others[key]
	if !known {
		base, from := exchange.BaseMinutes(s.Minutes), exchange.CandleStart(r.start, s.Minutes)-exchange.Minutes(strategy.MaxCandles*s.Minutes)
		parts, err := r.candles.read(ctx, s.Symbol, base, from, exchange.CandleStart(r.to, s.Minutes))
		if err != nil {
			return nil, err
		}
		all = exchange.MergeCandles(inDecimals(parts, s.Symbol, base), s.Minutes, int((r.to-from)/exchange.Minutes(s.Minutes))+1)
		r.others[key] = all
	}
	end := sort.Search(len(all), func(i int) bool { return all[i].StartTime+exchange.Minutes(s.Minutes) > before })
	return all[max(end-s.Count, 0):end], nil
}
