// Package trend follows trends: it buys when the fast average of the price rises above the slow one,
// and sells when it falls below. In a perpetual it then sells short.
//
// It decides from the closed candles, not from the moment of a crossing. It buys only while the
// latest candle is the first of a trend, and only once, so that it does not buy late into an old
// trend after a start or an exit.
package trend

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

// Definition defines the strategy.
var Definition = strategy.Definition{
	Name:    "trend",
	Summary: "Buys when a fast average of the price rises above a slow one, and sells when it falls below",
	Params: []strategy.Param{
		{Name: "minutes", Unit: strategy.Minutes, Default: decimal.New(240, 0), Low: decimal.New(1, 0), High: decimal.New(1440, 0),
			Help: "timeframe in minutes"},
		{Name: "fast", Unit: strategy.Count, Default: decimal.New(12, 0), Low: decimal.New(2, 0), High: decimal.New(100, 0),
			Help: "period of the fast exponential moving average, in candles"},
		{Name: "slow", Unit: strategy.Count, Default: decimal.New(26, 0), Low: decimal.New(3, 0), High: decimal.New(200, 0),
			Help: "period of the slow exponential moving average, in candles"},
	},
	Series: func(p strategy.Params) []strategy.Series {
		return []strategy.Series{{Minutes: p.Int("minutes"), Count: min(warmUp*p.Int("slow"), strategy.FullWindow)}}
	},
	New:          newTrend,
	DecodeMemory: strategy.DecodeMemory[exchange.Micros],
	AtMarket:     true,
	Perpetuals:   true,
}

// warmUp is the number of periods after which earlier candles no longer matter to an average.
const warmUp = 5

func newTrend(m strategy.Market, p strategy.Params) (strategy.Strategy, error) {
	fast, slow := p.Int("fast"), p.Int("slow")
	if fast >= slow {
		return nil, fmt.Errorf("fast %d, slow %d: want fast to be less than slow", fast, slow)
	}
	b := series.NewBuilder(strategy.Series{Minutes: p.Int("minutes")})
	average := func(name string, period int) series.Ref {
		ema := b.Call("ema", series.Numbers{float64(period)}, b.Column(0, series.Close))[0]
		b.Plot(name, ema)
		return ema
	}
	fastAverage, slowAverage := average("fast average", fast), average("slow average", slow)
	rises := b.Apply(series.Greater, fastAverage, b.Apply(series.Multiply, slowAverage, b.Number(1+rounding)))
	b.Entry, b.Exit = b.Begins(rises), b.Apply(series.Not, rises)
	b.Labels = []series.Label{
		{Text: "entry", Node: b.Entry}, {Text: "fast average crosses above slow average", Depth: 1, Node: b.Entry},
		{Text: "exit", Node: b.Exit, Exit: true}, {Text: "not (fast average > slow average)", Depth: 1, Node: b.Exit, Exit: true},
		{Text: "fast average > slow average", Depth: 2, Node: rises, Exit: true},
	}
	if m.Symbol.Perpetual() {
		falls := b.Apply(series.Less, fastAverage, b.Apply(series.Multiply, slowAverage, b.Number(1-rounding)))
		b.Short.Entry, b.Short.Exit = b.Begins(falls), b.Apply(series.Not, falls)
		b.Labels = append(b.Labels, []series.Label{
			{Text: "short entry", Node: b.Short.Entry, Short: true},
			{Text: "fast average crosses below slow average", Depth: 1, Node: b.Short.Entry, Short: true},
			{Text: "short exit", Node: b.Short.Exit, Exit: true, Short: true},
			{Text: "not (fast average < slow average)", Depth: 1, Node: b.Short.Exit, Exit: true, Short: true},
			{Text: "fast average < slow average", Depth: 2, Node: falls, Exit: true, Short: true},
		}...)
	}
	g, _, err := b.Finish()
	if err != nil {
		return nil, err
	}
	return series.NewRules(g, m), m.CheckBudget(decimal.New(1, 0))
}

// rounding is the relative difference between two averages that can be a rounding error.
const rounding = 1e-9
