package backtest_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// TestNothingEarnsOnARandomWalk for a portfolio that rotates between two symbols, on signals that arrive inside candles.
func TestNoPortfolioEarnsOnARandomWalk(t *testing.T) {
	stop, trailing := strategy.Exits{StopLoss: d("0.0005")}, strategy.Exits{TrailingStop: d("0.001")}
	cases := map[string]rotation{
		"no exits":                 {},
		"stop":                     {exits: stop},
		"stop, partial fills":      {exits: stop, partial: true},
		"perpetual, partial fills": {exits: trailing, partial: true, suffix: ".P"},
	}
	critical, walks := criticalValue(len(cases)), [2]*fairWalk{newWalk(1), newWalk(2)}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			var sum earnings
			for from := 0; from < 100*rotationLength || !sum.detectsBias(critical); from += rotationLength {
				c.run(t, walks, from, &sum)
			}
			if mean, margin := sum.profit/sum.spent, critical*sum.standardError(); math.Abs(mean) > margin {
				t.Errorf("a purchase earns %+.4f %%, want 0 ± %.4f %%", 100*mean, 100*margin)
			}
		})
	}
}

// rotationLength is the number of candles in each backtest of a rotation.
const rotationLength = 40

type rotation struct {
	exits   strategy.Exits
	partial bool
	suffix  string // of the symbols
}

// run adds a backtest to sum. Open positions count at the last price.
func (r *rotation) run(t *testing.T, walks [2]*fairWalk, from int, sum *earnings) {
	w, last := weighted{budget: "12000"}, make(map[string]float64)
	for i, symbol := range []string{"LTCUSDT" + r.suffix, "ETHUSDT" + r.suffix} {
		candles := withVolume(walks[i].candles(walkStart/2, from, rotationLength, 15), 100e8)
		task := w.add(t, symbol, 0)
		task.Trades = backtest.Memory(backtest.AppendCandles(nil, 1, 15, candles))
		c := &task.Config
		c.Commission, c.CandleMinutes, c.PartialFills, c.Settings.Exits = decimal.Zero, 15, r.partial, r.exits
		last[symbol] = candles[rotationLength-1].Close.Float()
	}
	random := rand.New(rand.NewPCG(*walkSeed, uint64(from)))
	for i := range rotationLength / 2 {
		w.Signals = append(w.Signals, portfolio.Signal{ID: fmt.Sprint(i), Source: "file", Time: walkEpoch + exchange.Minutes(30*i+random.IntN(30)),
			Weights: map[string]decimal.Decimal{w.Symbols[i%2]: d("1"), w.Symbols[1-i%2]: d("0")}})
	}
	if w.run(t); len(w.fills) == 0 {
		t.Fatal("no fills")
	}
	var profit float64
	for _, f := range w.fills {
		quantity, price := f.Quantity.RoughFloat64(), f.Price.RoughFloat64()
		if f.Side == exchange.Sell {
			quantity = -quantity
		} else {
			sum.buys, sum.spent = sum.buys+1, sum.spent+quantity*price
		}
		profit += quantity * (last[f.Symbol] - price)
	}
	sum.profit, sum.squares = sum.profit+profit, sum.squares+profit*profit
}
