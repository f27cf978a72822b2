// Package check finds the errors of a script, and what would make its backtests look too good. It runs the script on
// made-up prices, so it needs no data.
package check

import (
	"context"
	"errors"
	"fmt"
	"math"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/script/output"
)

// Candles is the number of candles on which a script is tried.
const Candles = 500

// maxLines is the number of printed lines that a Report has.
const maxLines = 20

// Report is what a check has learned.
type Report struct {
	// Script has its Summary and Params if its top level has no errors.
	Script strategy.Script
	// Series are the candles that it needs with the defaults of its parameters, those of timeframe and warmup first.
	Series   []strategy.Series
	Result   backtest.Result // on the made-up prices
	Warnings []output.Finding
	Log      *output.Log
}

// Opener is script.Open, or script.OpenLocal in a process that has limits of its own.
type Opener func(ctx context.Context, s strategy.Script, print func(text string)) (*script.Host, error)

// Run checks a script. script.Findings returns the findings in its error. The report then has what is known by then.
func Run(ctx context.Context, s strategy.Script, open Opener) (Report, error) {
	r := Report{Script: s, Log: output.NewLog(maxLines)}
	h, err := open(ctx, s, r.Log.Print)
	if err != nil {
		return r, err
	}
	defer h.Close()
	r.Script = h.Script()
	name := "BTCUSDT"
	if h.HasShortRules() {
		name += exchange.PerpetualSuffix
	}
	symbol, err := sim.SymbolFor(name)
	if err != nil {
		return r, err
	}
	if err := r.try(ctx, symbol, h.Definition()); err != nil {
		return r, err
	}
	r.Warnings, err = biases(ctx, symbol, s, open)
	r.Warnings = append(script.Warnings(s), r.Warnings...)
	if warning := r.Result.WarningOf(backtest.WarnFarStop); warning != "" { // the other warnings of a result are about its prices
		r.Warnings = append(r.Warnings, output.Finding{Severity: output.Warning, Message: "on made-up prices, " + warning})
	}
	return r, err
}

// try runs a strategy on made-up prices.
func (r *Report) try(ctx context.Context, symbol exchange.Symbol, d *strategy.Definition) error {
	params, err := d.Complete(nil)
	if err != nil {
		return err
	}
	if r.Series = d.Series(params); len(r.Series) == 0 { // New says why
		_, err := d.New(strategy.Market{Symbol: symbol}, params)
		return err
	}
	config := backtest.DefaultConfig(symbol, d)
	config.NoCurve, config.Candles = true, candles
	var failed error // the first decision that has failed
	config.Decided = func(_ *strategy.Input, _ []strategy.Indicator, err error) {
		if failed == nil {
			failed = err
		}
	}
	r.Result, err = backtest.Run(ctx, config, trades(r.Series, func(i int) float64 { return priceAt(float64(i) / perCandle) }))
	if errors.Is(err, strategy.ErrFault) {
		return errors.Unwrap(err) // without the symbol, which the user has not chosen
	}
	if err != nil {
		return err
	}
	return failed
}

// Findings returns the warnings, and one more if orders were refused.
func (r *Report) Findings() []output.Finding {
	all := append([]output.Finding{}, r.Warnings...)
	if r.Result.Refused > 0 {
		all = append(all, output.Finding{Severity: output.Warning,
			Message: fmt.Sprintf("on made-up prices of %s, %d of its orders were refused: %s", r.Result.Symbol, r.Result.Refused, r.Result.LastRefusal)})
	}
	return all
}

// start is when the made-up prices begin: 2024-01-01.
const start = exchange.Micros(1_704_067_200_000_000)

// priceAt returns a made-up price: long waves with short ones on them, around 50,000.
func priceAt(step float64) float64 {
	return math.Round(50_000 + 5_000*math.Sin(step/60) + 1_000*math.Sin(step/7) + 200*math.Sin(step*2.3))
}

// perCandle is the number of trades in each of the shortest candles of a strategy.
const perCandle = 4

// trades returns the trades for the warm-up of a strategy and Candles decisions. price returns that of each.
func trades(series []strategy.Series, price func(i int) float64) backtest.Trades {
	minutes, span := series[0].Minutes, 0
	for _, s := range series {
		if s.Symbol == "" {
			minutes, span = min(minutes, s.Minutes), max(span, s.Count*s.Minutes)
		}
	}
	n := (span+Candles*series[0].Minutes)/minutes + 1
	return func(yield func([]exchange.Trade, error) bool) {
		batch := make([]exchange.Trade, 0, 4096)
		for i := range n * perCandle {
			batch = append(batch, exchange.Trade{
				ID: int64(i) + 1, Time: start + exchange.Minutes(i*minutes)/perCandle,
				Price: exchange.Units(price(i) * 1e8), Quantity: 1e8,
			})
			if len(batch) == cap(batch) || i == n*perCandle-1 {
				if !yield(batch, nil) {
					return
				}
				batch = make([]exchange.Trade, 0, cap(batch))
			}
		}
	}
}

// candles returns made-up candles of another symbol.
func candles(_ context.Context, s strategy.Series, before exchange.Micros) ([]exchange.Candle, error) {
	length := exchange.Minutes(s.Minutes)
	last := exchange.CandleStart(before, s.Minutes)
	var all []exchange.Candle
	for i := s.Count; i > 0; i-- {
		at := last - exchange.Micros(i)*length
		price := decimal.NewFromFloat(priceAt(float64(at / length)))
		all = append(all, exchange.Candle{Symbol: s.Symbol, Minutes: s.Minutes, StartTime: at, Open: price, High: price, Low: price, Close: price, Volume: decimal.New(1, 0)})
	}
	return all, nil
}
