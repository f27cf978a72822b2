package backtest

import (
	"math"

	"hedgehog/data/performance"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// heldPart is a symbol's part of buy and hold with a budget of 1.
type heldPart struct {
	*Result
	cost, units float64
}

func (h *heldPart) profitAt(price exchange.Units) float64 { return h.units*price.Float() - h.cost }

// hold sets the figures of buy and hold. holdings has one for each result; see performance.BuyAndHold.
func (p *Performance) hold(budget, whole decimal.Decimal, results []Result, holdings ...performance.Holding) {
	p.BuyAndHold, p.BuyAndHoldShare = performance.BuyAndHold(budget, whole, holdings...)
	if len(results[0].Days) == 0 {
		return
	}
	parts := make([]heldPart, len(results))
	for i, h := range holdings {
		cost := math.Abs(h.Weight.InexactFloat64()) / whole.InexactFloat64()
		parts[i] = heldPart{Result: &results[i], cost: cost, units: cost * (1 - h.Fee.InexactFloat64()) / h.First.InexactFloat64()}
	}
	p.BuyAndHoldDrawdownShare = new(decimal.NewFromFloat(heldDrawdown(parts)).Round(performance.RatioPlaces))
	p.BuyAndHoldSharpe = heldSharpe(parts)
}

func heldSharpe(parts []heldPart) *decimal.Decimal {
	from, to := parts[0].From, parts[0].To
	periods := make([]performance.Periods, len(parts))
	for i, h := range parts {
		from, to = min(from, h.From), max(to, h.To)
		periods[i] = performance.NewPeriods(h.From, h.CandleMinutes, 0)
		for _, d := range h.Days {
			periods[i].Advance(periods[i].End(), h.profitAt(d.Close))
		}
	}
	sum := performance.Sum(1, periods)
	return sum.Annual(to-from, 1, 0).Sharpe
}

// heldDrawdown returns the maximum drawdown along the curves, as a fraction. The highs and lows of several symbols were not at the
// same time, so only their closes count.
func heldDrawdown(parts []heldPart) (deepest float64) {
	peak := 1.0
	record := func(profit float64) {
		peak = max(peak, 1+profit)
		deepest = max(deepest, 1-(1+profit)/peak)
	}
	if h := &parts[0]; len(parts) == 1 {
		for i := range h.Curve {
			record(h.profitAt(h.Curve[i].Low))
			record(h.profitAt(h.Curve[i].High))
			record(h.profitAt(h.Curve[i].Close))
		}
		return deepest
	}
	taken := make([]int, len(parts))
	for at := exchange.Micros(0); at != math.MaxInt64; {
		next, profit := exchange.Micros(math.MaxInt64), 0.0
		for i, h := range parts {
			if taken[i] < len(h.Curve) && h.Curve[taken[i]].Time == at {
				taken[i]++
			}
			if taken[i] > 0 {
				profit += h.profitAt(h.Curve[taken[i]-1].Close)
			}
			if taken[i] < len(h.Curve) {
				next = min(next, h.Curve[taken[i]].Time)
			}
		}
		record(profit)
		at = next
	}
	return deepest
}
