// Package reversion buys after a strong fall and sells after a strong rise, as measured by the
// relative strength index (RSI). In a perpetual it also sells short after the rise, until the next fall.
//
// It buys only while the latest candle is the first with an RSI below the limit, and only once, so
// that it does not buy again in the same fall after an exit.
package reversion

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

// Definition defines the strategy.
var Definition = strategy.Definition{
	Name:    "reversion",
	Summary: "Buys when the relative strength index (RSI) falls below a limit, and sells when it rises above another",
	Params: []strategy.Param{
		{Name: "minutes", Unit: strategy.Minutes, Default: decimal.New(60, 0), Low: decimal.New(1, 0), High: decimal.New(1440, 0),
			Help: "timeframe in minutes"},
		{Name: "period", Unit: strategy.Count, Default: decimal.New(14, 0), Low: decimal.New(2, 0), High: decimal.New(100, 0),
			Help: "period of the RSI, in candles"},
		{Name: "buy_below", Unit: strategy.Number, Default: decimal.New(30, 0), Low: decimal.New(1, 0), High: decimal.New(99, 0),
			Help: "buy when the RSI falls below this value"},
		{Name: "sell_above", Unit: strategy.Number, Default: decimal.New(70, 0), Low: decimal.New(1, 0), High: decimal.New(99, 0),
			Help: "sell when the RSI is above this value"},
	},
	Series: func(p strategy.Params) []strategy.Series {
		return []strategy.Series{{Minutes: p.Int("minutes"), Count: min(warmUp*p.Int("period"), strategy.FullWindow)}}
	},
	New:          newReversion,
	DecodeMemory: strategy.DecodeMemory[exchange.Micros],
	AtMarket:     true,
	Perpetuals:   true,
}

// warmUp is the number of periods after which earlier candles no longer matter to the RSI.
const warmUp = 10

func newReversion(m strategy.Market, p strategy.Params) (strategy.Strategy, error) {
	buyBelow, sellAbove := p["buy_below"].InexactFloat64(), p["sell_above"].InexactFloat64()
	if buyBelow >= sellAbove {
		return nil, fmt.Errorf("buy_below %s, sell_above %s: want buy_below to be less than sell_above", p["buy_below"], p["sell_above"])
	}
	b := series.NewBuilder(strategy.Series{Minutes: p.Int("minutes")})
	rsi := b.Call("rsi", series.Numbers{float64(p.Int("period"))}, b.Column(0, series.Close))[0]
	b.Plot("RSI", rsi)
	moved := b.Apply(series.Greater, rsi, b.Number(0)) // the RSI is 0 if the price has not changed
	low := b.Apply(series.Less, rsi, b.Number(buyBelow))
	falls := b.Begins(low)
	b.Entry = b.Apply(series.And, moved, falls)
	b.Exit = b.Apply(series.Greater, rsi, b.Number(sellAbove))
	b.Labels = []series.Label{
		{Text: "entry", Node: b.Entry}, {Text: "RSI crosses below buy_below", Depth: 1, Node: falls}, {Text: "RSI > 0", Depth: 1, Node: moved},
		{Text: "exit", Node: b.Exit, Exit: true}, {Text: "RSI > sell_above", Depth: 1, Node: b.Exit, Exit: true},
	}
	if m.Symbol.Perpetual() {
		b.Short.Entry, b.Short.Exit = b.Begins(b.Exit), low
		b.Labels = append(b.Labels, []series.Label{
			{Text: "short entry", Node: b.Short.Entry, Short: true},
			{Text: "RSI crosses above sell_above", Depth: 1, Node: b.Short.Entry, Short: true},
			{Text: "short exit", Node: low, Exit: true, Short: true},
			{Text: "RSI < buy_below", Depth: 1, Node: low, Exit: true, Short: true},
		}...)
	}
	g, _, err := b.Finish()
	if err != nil {
		return nil, err
	}
	return series.NewRules(g, m), m.CheckBudget(decimal.New(1, 0))
}
