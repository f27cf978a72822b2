package backtest

import (
	"math"
	"slices"

	"hedgehog/data/performance"
	"hedgehog/exchange/decimal"
)

// allocation is how buy and hold divides a wallet among the symbols of its tasks.
type allocation struct {
	weights []decimal.Decimal // one for each task
	whole   decimal.Decimal   // the weight that stands for the whole wallet
}

// byBudgets returns the allocation in proportion to the budgets. Unless symbols is empty, only tasks with one of them get a part.
func byBudgets(tasks []Task, symbols ...string) allocation {
	a := allocation{weights: make([]decimal.Decimal, len(tasks))}
	for i := range tasks {
		if c := &tasks[i].Config; len(symbols) == 0 || slices.Contains(symbols, c.Symbol.Name) {
			a.weights[i] = c.Settings.Budget
			a.whole = a.whole.Add(c.Settings.Budget)
		}
	}
	if len(symbols) > 0 && a.whole.IsZero() {
		return byBudgets(tasks)
	}
	return a
}

// byWeights returns the allocation for the weights of symbols. Without weights, it is that by budgets.
func byWeights(tasks []Task, weights map[string]decimal.Decimal) allocation {
	if len(weights) == 0 {
		return byBudgets(tasks)
	}
	a := allocation{whole: decimal.New(1, 0)}
	for i := range tasks {
		a.weights = append(a.weights, weights[tasks[i].Config.Symbol.Name])
	}
	return a
}

// isSingle reports whether there is one task, and it gets the whole wallet.
func (a allocation) isSingle() bool { return len(a.weights) == 1 && a.weights[0].Equal(a.whole) }

func shareOf(weight, whole decimal.Decimal) float64 {
	return math.Abs(weight.InexactFloat64()) / whole.InexactFloat64()
}

// holdWallet sets the figures of buy and hold with the whole wallet.
func (p *Portfolio) holdWallet(w *wallet) {
	holdings := make([]performance.Holding, len(p.Results))
	for i := range p.Results {
		holdings[i] = p.Results[i].held(w.allocation.weights[i])
	}
	p.hold(p.Wallet, w.allocation.whole, w.held, p.Results, holdings...)
}

// hold sets the figures of buy and hold. holdings has one for each result; see performance.BuyAndHold. equity is nil without curves.
func (p *Performance) hold(budget, whole decimal.Decimal, equity *heldEquity, results []Result, holdings ...performance.Holding) {
	p.BuyAndHold, p.BuyAndHoldShare = performance.BuyAndHoldAfter(p.EarlierProfit, budget, whole, holdings...)
	if equity == nil {
		return
	}
	p.BuyAndHoldDrawdownShare = new(decimal.NewFromFloat(equity.drawdown()).Round(performance.RatioPlaces))
	p.BuyAndHoldSharpe = heldSharpe(whole, results, holdings)
}

// heldSharpe returns the Sharpe ratio of buy and hold, from the same days as the strategy's.
func heldSharpe(whole decimal.Decimal, results []Result, holdings []performance.Holding) *decimal.Decimal {
	from, to := results[0].From, results[0].To
	periods := make([]performance.Periods, len(results))
	for i, h := range holdings {
		r, cost := &results[i], shareOf(h.Weight, whole)
		units := cost * (1 - h.Fee.InexactFloat64()) / h.First.InexactFloat64()
		from, to = min(from, r.From), max(to, r.To)
		periods[i] = performance.NewPeriods(r.From, r.CandleMinutes, 0)
		for _, d := range r.Days {
			periods[i].Advance(periods[i].End(), units*d.Close.Float()-cost)
		}
	}
	sum := performance.Sum(1, periods)
	return sum.Annual(to-from, 1, 0).Sharpe
}
