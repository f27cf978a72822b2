// Package trend follows trends: it buys when the fast average of the price rises above the slow one,
// and sells when it falls below.
//
// It decides from the closed candles, not from the moment of a crossing. It buys only while the
// latest candle is the first of a trend, and only once, so that it does not buy late into an old
// trend after a start or an exit.
package trend

import (
	"fmt"

	"github.com/markcheno/go-talib"
	"github.com/shopspring/decimal"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// Definition defines the strategy.
var Definition = strategy.Definition{
	Name:    "trend",
	Summary: "Buys when a fast average of the price rises above a slow one, and sells when it falls below",
	Params: []strategy.Param{
		{Name: "minutes", Unit: strategy.Minutes, Default: decimal.New(240, 0), Low: decimal.New(1, 0), High: decimal.New(1440, 0),
			Help: "length of a candle"},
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
}

// warmUp is the number of periods after which earlier candles no longer matter to an average.
const warmUp = 5

// average is an exponential moving average of a number of candles.
type average int

// Compute implements strategy.Function.
func (n average) Compute(prices []float64) []float64 { return talib.Ema(prices, int(n)) }

func newTrend(m strategy.Market, p strategy.Params) (strategy.Strategy, error) {
	fast, slow := p.Int("fast"), p.Int("slow")
	if fast >= slow {
		return nil, fmt.Errorf("fast %d, slow %d: want fast to be less than slow", fast, slow)
	}
	return &strategy.Signals{
		Budget: m.Budget, Minutes: p.Int("minutes"), Functions: []strategy.Function{average(fast), average(slow)},
		Indicators: []strategy.Indicator{{Name: "fast average", Price: true}, {Name: "slow average", Price: true}},
		Rule: func(latest, previous strategy.Values) (buy, sell bool) {
			return rises(latest) && !rises(previous), !rises(latest)
		},
	}, m.CheckBudget(decimal.New(1, 0))
}

// rises reports whether the fast average is above the slow one.
func rises(averages strategy.Values) bool { return averages.First > averages.Last*(1+rounding) }

// rounding is the relative difference between two averages that can be a rounding error.
const rounding = 1e-9
