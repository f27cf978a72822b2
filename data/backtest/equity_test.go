package backtest_test

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// batched returns trades in batches that overwrite each other.
func batched(trades []exchange.Trade, size int) backtest.Trades {
	return func(yield func([]exchange.Trade, error) bool) {
		var batch []exchange.Trade
		for next := range slices.Chunk(trades, size) {
			if batch = append(batch[:0], next...); !yield(batch, nil) {
				return
			}
		}
	}
}

func TestABasketOfOneSymbolHasItsFigures(t *testing.T) {
	walk := newWalk(1)
	for seed := range uint64(24) {
		random := rand.New(rand.NewPCG(seed, 0))
		minutes := []int{60, 1440, exchange.WeekMinutes}[seed%3]
		period, reinvest := 3+random.IntN(20), random.IntN(3) == 0
		c := newFairCase(t, localScript(t, "swing", fmt.Sprintf(`timeframe, warmup = %d, 30
entry = close > ta.sma(close, %d)
exit = not entry
sell_short(entry = exit, exit = entry)`, minutes, period))).Config
		c.LargeAccount, c.NoCurve, c.Resample, c.Settings.Reinvest = false, false, true, reinvest
		c.Commission, c.Settings.StopLoss = decimal.New(random.Int64N(2), -4), decimal.New(2*random.Int64N(3), -3)
		c.Symbol.Filters.StepSize = d("0.00000001")
		if random.IntN(2) == 0 && minutes == 60 {
			c.Symbol.Name += exchange.PerpetualSuffix
		}
		if random.IntN(3) == 0 {
			c.CandleMinutes = 0
		}
		trades := backtest.AppendCandles(nil, 1, minutes, walk.candles(walkStart, random.IntN(5000), 900, minutes))
		alone := mustRun(t, c, backtest.Memory(trades))
		basket := backtest.GivenBasket([]string{c.Symbol.Name}, "USDT", 1, c.Settings.Budget)
		p, err := backtest.RunBasket(t.Context(), basket, decimal.Zero, []backtest.Task{{c, batched(trades, 4+4*random.IntN(300))}})
		if err != nil {
			t.Fatal(err)
		}
		got, _ := json.Marshal(p.Performance)
		want, _ := json.Marshal(alone.Performance)
		if string(got) != string(want) || alone.Cycles == 0 {
			t.Errorf("seed %d:\n got %s\nwant %s", seed, got, want)
		}
		if got := p.Results[0].MaxDrawdownShare; !got.Equal(alone.MaxDrawdownShare) {
			t.Errorf("seed %d: the member's drawdown is %s, want %s", seed, got, alone.MaxDrawdownShare)
		}
	}
}

// The symbols trade in turns, so the equity after each trade follows from the prices and the fills.
func TestTheDrawdownOfSeveralSymbolsCountsEveryPrice(t *testing.T) {
	symbols, walk := []string{"LTCUSDT", "ETHUSDT", "BNBUSDT"}, newWalk(1)
	for seed := range 12 {
		c := newFairCase(t, localScript(t, "swing", fmt.Sprintf(`timeframe = "1h"
entry = close > ta.sma(close, %d)
exit = position.age > %d`, 5+seed, 1000*seed*seed))).Config
		c.CandleMinutes = 0
		tasks, trades, fills := make([]backtest.Task, 3), make([][]exchange.Trade, 3), make(map[exchange.Micros][]exchange.Fill)
		c.Fill = func(f exchange.Fill) error {
			fills[f.Time] = append(fills[f.Time], f)
			return nil
		}
		for i, name := range symbols {
			trades[i] = backtest.AppendCandles(nil, 1, 60, walk.candles(walkStart, 700*seed+1000*i, 6000, 60))
			for n := range trades[i] {
				trades[i][n].Time = walkEpoch + exchange.Minutes(15*n) + exchange.Micros(i)*exchange.Second
			}
			c.Symbol.Name = name
			if tasks[i] = (backtest.Task{c, batched(trades[i], 500)}); seed%4 >= 2 {
				tasks[i] = backtest.NewPeriod([][]exchange.Trade{trades[i]}, nil, 0).Task(c)
			}
		}
		p, err := backtest.RunBasket(t.Context(), backtest.GivenBasket(symbols, "USDT", 2+seed%2, d("3000")), decimal.Zero, tasks)
		if err != nil {
			t.Fatal(err)
		}
		var units, values [3]float64
		cash, peak, want := 3000.0, 3000.0, 0.0
		for n := range trades[0] {
			for i := range symbols {
				for _, f := range fills[trades[i][n].Time] {
					quantity := f.Quantity.InexactFloat64()
					if f.Side == exchange.Sell {
						quantity = -quantity
					}
					units[i], cash = units[i]+quantity, cash-quantity*f.Price.InexactFloat64()
				}
				values[i] = units[i] * trades[i][n].Price.Float()
				equity := cash + values[0] + values[1] + values[2]
				peak = max(peak, equity)
				want = max(want, 1-equity/peak)
			}
		}
		if got := p.MaxDrawdownShare.InexactFloat64(); math.Abs(got-want) > 1e-8 || want == 0 {
			t.Errorf("seed %d: drawdown %v, want %v", seed, got, want)
		}
	}
}
