package check

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/script/habit"
	"hedgehog/strategy/script/output"
)

// biases returns warnings about decisions of a script that a backtest would show in too good a light.
// The script has no errors.
//
// A script gets only candles that have closed, so it cannot look ahead in the prices. But it can know on which
// dates they rose: then the same prices 52 weeks later lead to other decisions. And an average that it computes itself
// can need more candles than warmup has: then a longer warmup leads to other decisions.
func biases(ctx context.Context, symbol exchange.Symbol, s strategy.Script, open Opener) ([]output.Finding, error) {
	h, err := open(ctx, s, nil)
	if err != nil {
		return nil, err
	}
	defer h.Close()
	d := h.Definition()
	params, err := d.Complete(nil)
	if err != nil {
		return nil, err
	}
	var warnings []output.Finding
	warn := func(word, format string, args ...any) {
		warnings = append(warnings, output.Finding{Line: lineOf(s.Source, word), Severity: output.Warning, Message: fmt.Sprintf(format, args...)})
	}
	later, err := compare(ctx, symbol, d, d, params, 52*7*24*time.Hour)
	if err != nil {
		return nil, err
	}
	if later > 0 {
		warn(".time", "it looks ahead, or depends on the date: with the same prices 52 weeks later, %d of %d decisions are different", later, Candles)
	}
	if h.HasRules() { // series are computed from the whole window, whatever the warm-up
		return warnings, nil
	}
	series := d.Series(params)
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	warmup := series[0].Count
	longer := min(2*warmup, strategy.MaxCandles)
	other, err := open(ctx, strategy.Script{Name: s.Name, Source: s.Source + fmt.Sprintf("\nwarmup = %d\n", longer)}, nil)
	if err != nil {
		return nil, err
	}
	defer other.Close()
	different, err := compare(ctx, symbol, d, other.Definition(), params, 0)
	if err != nil {
		return nil, err
	}
	if different > Candles/100 {
		if found := habit.OldestCandles(s.Source); found != nil { // no warm-up is long enough for these
			return append(warnings, found...), nil
		}
		warn("warmup", "it depends on the length of its warm-up: with warmup = %d instead of %d, %d of %d decisions are different; raise warmup until this warning disappears",
			longer, warmup, different, Candles)
	}
	instant, err := sellsAtOnce(ctx, symbol, d, series)
	if instant != "" {
		warn("sell(", "on made-up prices, %s", instant)
	}
	return warnings, err
}

// sellsAtOnce returns the message of backtest.InstantPositions for candles whose highs are far above their closes, or "".
// These show a stop that follows a high from before the purchase.
func sellsAtOnce(ctx context.Context, symbol exchange.Symbol, d *strategy.Definition, series []strategy.Series) (string, error) {
	config := backtest.DefaultConfig(symbol, d)
	config.NoCurve, config.Candles = true, candles
	r, err := backtest.Run(ctx, config, trades(series, func(i int) float64 {
		open, last := priceAt(float64(i/perCandle)), priceAt(float64(i/perCandle+1)) // no signal changes from a close to the next open
		return [perCandle]float64{open, math.Round(1.05 * open), last, last}[i%perCandle]
	}))
	for _, f := range r.Flaws {
		if f.Kind == backtest.InstantPositions {
			return f.Message, nil
		}
	}
	return "", err
}

// lineOf returns the number of the first line that has a word outside of a comment, or 0.
func lineOf(source, word string) int {
	return 1 + slices.IndexFunc(strings.Split(source, "\n"), func(line string) bool {
		code, _, _ := strings.Cut(line, "#")
		return strings.Contains(code, word)
	})
}

// compare returns how many decisions on made-up prices differ between two strategies. The second one gets the
// prices later. Both have the positions that the first one asks for, and their own memory.
func compare(ctx context.Context, symbol exchange.Symbol, a, b *strategy.Definition, params strategy.Params, later time.Duration) (different int, err error) {
	market := strategy.Market{Symbol: symbol, Fee: exchange.DefaultFee, Budget: decimal.New(1000, 0)}
	first, err := a.New(market, params)
	if err != nil {
		return 0, err
	}
	second, err := b.New(market, params)
	if err != nil {
		return 0, err
	}
	seriesOfA, seriesOfB := a.Series(params), b.Series(params)
	var positions []*strategy.Position
	var memoryOfA, memoryOfB any
	for i := range Candles {
		if ctx.Err() != nil {
			return 0, context.Cause(ctx)
		}
		now := start + exchange.Minutes(i*seriesOfA[0].Minutes)
		planOfA, errOfA := first.Decide(inputAt(now, 0, seriesOfA, positions, memoryOfA))
		planOfB, errOfB := second.Decide(inputAt(now, exchange.Micros(later.Microseconds()), seriesOfB, positions, memoryOfB))
		if err := errors.Join(errOfA, errOfB); errors.Is(err, strategy.ErrFault) {
			return 0, err
		}
		if (errOfA == nil) != (errOfB == nil) || !samePlan(planOfA.Orders, planOfB.Orders) {
			different++
		}
		memoryOfA, memoryOfB = planOfA.Memory, planOfB.Memory
		positions = filled(positions, planOfA.Orders, now, priceOf(now, seriesOfA[0].Minutes))
	}
	return different, nil
}

// inputAt returns the input of a decision at a time, with a position in time that is later.
func inputAt(now, later exchange.Micros, all []strategy.Series, positions []*strategy.Position, memory any) *strategy.Input {
	in := &strategy.Input{Event: strategy.Event{Kind: strategy.CandleClosed}, Time: now + later, Memory: memory,
		Price: decimal.NewFromFloat(priceOf(now, all[0].Minutes))}
	for _, p := range positions {
		p = p.Clone()
		p.Since += later
		in.Positions = append(in.Positions, p)
	}
	for _, s := range all {
		end := exchange.CandleStart(now, s.Minutes)
		c := strategy.Candles{Time: end + later}
		for i := s.Count; i > 0; i-- {
			at := end - exchange.Minutes(i*s.Minutes)
			open, closing := priceOf(at, all[0].Minutes), priceOf(at+exchange.Minutes(s.Minutes), all[0].Minutes)
			c.Open, c.Close, c.Volume = append(c.Open, open), append(c.Close, closing), append(c.Volume, 1+math.Abs(closing-open))
			c.High, c.Low = append(c.High, max(open, closing)+50), append(c.Low, min(open, closing)-50)
		}
		in.Candles = append(in.Candles, c)
	}
	return in
}

// priceOf returns the made-up price at a time, with waves that fit candles of a length.
func priceOf(t exchange.Micros, minutes int) float64 {
	return priceAt(float64(t-start) / float64(minutes) / float64(exchange.Minute))
}

// samePlan reports whether two plans have the same orders, apart from small differences in price and amount.
func samePlan(a, b []strategy.TargetOrder) bool {
	if len(a) != len(b) {
		return false
	}
	near := func(a, b decimal.Decimal) bool {
		return a.Sub(b).Abs().LessThanOrEqual(a.Abs().Mul(decimal.New(1, -3)))
	}
	for i := range a {
		a, b := &a[i], &b[i]
		if a.Side != b.Side || a.Short != b.Short || a.Lot != b.Lot || a.Leg != b.Leg || !near(a.Price, b.Price) || !near(a.Quantity, b.Quantity) || !near(a.Spend, b.Spend) ||
			!near(a.Stop, b.Stop) || !near(a.Target, b.Target) {
			return false
		}
	}
	return true
}

// filled returns the positions after all orders have filled at a time and a price.
func filled(positions []*strategy.Position, orders []strategy.TargetOrder, now exchange.Micros, price float64) []*strategy.Position {
	held := make(map[int]*strategy.Position)
	for _, p := range positions {
		held[p.Lot] = p
	}
	for _, o := range orders {
		if o.Side == exchange.Sell {
			delete(held, o.Lot)
		} else if held[o.Lot] == nil {
			cost := decimal.NewFromFloat(price)
			held[o.Lot] = &strategy.Position{
				Lot: o.Lot, Held: decimal.New(1, 0), Bought: decimal.New(1, 0), Cost: cost, Since: now,
				ExitState: strategy.ExitState{High: cost},
			}
			held[o.Lot].Short = o.Short
		}
	}
	var all []*strategy.Position
	for _, lot := range slices.Sorted(maps.Keys(held)) {
		all = append(all, held[lot])
	}
	return all
}
