package chart

import (
	"context"
	"sort"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// Input has the candles of a series that a strategy needs.
type Input struct {
	strategy.Series
	// Closed are closed candles without gaps, oldest first. There is at least one.
	Closed []exchange.Candle
}

// Latest returns the indicators of a strategy without positions for the last n candles of its first series, and the
// start of the first of these. Values are not defined where there are too few candles before.
func Latest(ctx context.Context, s strategy.Strategy, inputs []Input, n int) (from exchange.Micros, indicators []Indicator, err error) {
	columns := make([]strategy.Candles, len(inputs))
	for i := range inputs {
		columns[i] = inputs[i].columns()
	}
	shown := inputs[0].Closed[max(len(inputs[0].Closed)-n, 0):]
	lines := series{Candles: Candles{From: shown[0].StartTime, Minutes: inputs[0].Minutes, Open: make([]float64, len(shown))}}
	var memory any
	for _, candle := range shown {
		if ctx.Err() != nil {
			return 0, nil, context.Cause(ctx)
		}
		in := strategy.Input{Event: strategy.Event{Kind: strategy.CandleClosed}, Time: candle.Next().StartTime, Price: candle.Close, Memory: memory}
		for i := range inputs {
			if window, enough := inputs[i].window(&columns[i], in.Time); enough {
				in.Candles = append(in.Candles, window)
			}
		}
		if len(in.Candles) < len(inputs) {
			continue
		}
		plan, err := s.Decide(&in)
		if err != nil {
			return 0, nil, err
		}
		memory = plan.Memory
		lines.addIndicators(candle.StartTime, plan.Indicators)
	}
	return lines.From, lines.finished(), nil
}

func (in *Input) columns() (c strategy.Candles) {
	for i := range in.Closed {
		one := &in.Closed[i]
		c.Open, c.High, c.Low = append(c.Open, one.Open.InexactFloat64()), append(c.High, one.High.InexactFloat64()), append(c.Low, one.Low.InexactFloat64())
		c.Close, c.Volume = append(c.Close, one.Close.InexactFloat64()), append(c.Volume, one.Volume.InexactFloat64())
	}
	return c
}

// window returns the part of the columns that a trader has at a time.
func (in *Input) window(all *strategy.Candles, now exchange.Micros) (_ strategy.Candles, enough bool) {
	to := sort.Search(len(in.Closed), func(i int) bool { return in.Closed[i].Next().StartTime > now })
	if to < max(in.Count, 1) {
		return strategy.Candles{}, false
	}
	closed := in.Closed[to-1].Next().StartTime
	from := max(to-in.Window(closed), 0)
	return strategy.Candles{
		Open: all.Open[from:to], High: all.High[from:to], Low: all.Low[from:to], Close: all.Close[from:to], Volume: all.Volume[from:to], Time: closed,
	}, true
}
