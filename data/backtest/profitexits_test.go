package backtest_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// exitModel computes the sale of a position that was bought at 100.00, without the trader. Prices are in cents, so a cent is also
// a basis point of the entry.
type exitModel struct {
	targets              map[int]int // by age in hours
	loss, trail, trailAt int         // in basis points; 0: none
}

const modelEntry = 10_000

type modelSale struct {
	hour, price int
	reason      strategy.ExitReason
}

func drawExitModel(r *rand.Rand, hours int) exitModel {
	m := exitModel{targets: make(map[int]int), loss: r.IntN(2) * (100 + r.IntN(200)), trail: r.IntN(2) * (20 + r.IntN(80)), trailAt: 10 + r.IntN(100)}
	for i := range r.IntN(5) {
		m.targets[r.IntN(1+(i+r.IntN(2))*hours)] = modelEntry + r.IntN(5)*50
	}
	return m
}

func (m exitModel) exits(t *testing.T) strategy.Exits {
	t.Helper()
	points := func(n int) decimal.Decimal { return decimal.New(int64(n), -4) }
	var steps []strategy.ProfitStep
	for age, price := range m.targets {
		steps = append(steps, strategy.ProfitStep{Age: strategy.Duration(age) * 60 * strategy.Minute, Profit: points(price - modelEntry)})
	}
	table, err := strategy.NewProfitTable(steps)
	if err != nil {
		t.Fatal(err)
	}
	return strategy.Exits{StopLoss: points(m.loss), TrailingStop: points(m.trail), TrailingFrom: points(m.trailAt), TakeProfitTable: table}
}

func (m exitModel) target(age int) int {
	for ; age >= 0; age-- {
		if price, ok := m.targets[age]; ok {
			return price
		}
	}
	return 100 * modelEntry
}

func (m exitModel) stop(high int) (price int, reason strategy.ExitReason) {
	if m.trail > 0 && high >= modelEntry+m.trailAt {
		return high * (10_000 - m.trail) / 10_000, strategy.ExitTrailingStop
	}
	if m.loss > 0 {
		return modelEntry - m.loss, strategy.ExitStopLoss
	}
	return 0, ""
}

// onTrades takes a trade an hour, from the entry on. A limit order fills when the price passes it, and a market order at once.
func (m exitModel) onTrades(prices []int) modelSale {
	high := modelEntry
	for hour, price := range prices {
		high = max(high, price)
		resting, target := m.target(hour-1), m.target(hour)
		switch stop, reason := m.stop(high); {
		case price > resting:
			return modelSale{hour, resting, strategy.ExitTakeProfit}
		case price <= stop:
			return modelSale{hour, price, reason}
		case target != resting && price >= target:
			return modelSale{hour, price, strategy.ExitTakeProfit}
		}
	}
	return modelSale{}
}

// onCandles takes the open, high, low and close of each day. The target and the stop change only between days, and the stop comes first.
func (m exitModel) onCandles(days [][4]int) modelSale {
	high := modelEntry
	for day, c := range days {
		hour := 24 * day
		target := m.target(hour)
		switch stop, reason := m.stop(high); {
		case c[0] <= stop:
			return modelSale{hour, c[0], reason}
		case target != m.target(hour-24) && c[0] >= target:
			return modelSale{hour, c[0], strategy.ExitTakeProfit}
		case c[2] <= stop:
			return modelSale{hour, stop, reason}
		case c[1] > target:
			return modelSale{hour, target, strategy.ExitTakeProfit}
		}
		high = max(high, c[1])
	}
	return modelSale{}
}

// saleOf returns the first sale of a backtest, with its age rounded down to a multiple of hours.
func saleOf(o outcome, hours int) modelSale {
	if len(o.Exits) == 0 {
		return modelSale{}
	}
	age := int((o.fills[1].Time - o.fills[0].Time) / exchange.Hour)
	return modelSale{age - age%hours, int(o.fills[1].Price.Shift(2).IntPart()), o.Exits[0].Reason}
}

func cents(price int) string { return fmt.Sprintf("%d.%02d", price/100, price%100) }

// compareWithModel runs a position for each of many seeds.
func compareWithModel(t *testing.T, hours int, run func(*rand.Rand, exitModel) (got, want modelSale)) {
	t.Helper()
	reasons := make(map[strategy.ExitReason]int)
	for seed := range uint64(500) {
		r := rand.New(rand.NewPCG(seed, 1))
		m := drawExitModel(r, hours)
		got, want := run(r, m)
		if reasons[want.reason]++; got != want {
			t.Errorf("seed %d, %+v: sale %+v, want %+v", seed, m, got, want)
		}
	}
	if min(reasons[strategy.ExitTakeProfit], reasons[strategy.ExitTrailingStop], reasons[strategy.ExitStopLoss]) < 30 {
		t.Errorf("sales %v, want at least 30 by each exit", reasons)
	}
}

func TestProfitExitsOnTradesMatchAModel(t *testing.T) {
	once := strategy.Definition{Name: "once", New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return buyFirst{}, nil }}
	compareWithModel(t, 30, func(r *rand.Rand, m exitModel) (got, want modelSale) {
		prices, texts := []int{modelEntry}, []string{"100"}
		for i := range 300 {
			prices = append(prices, prices[i]+r.IntN(41)-20)
			texts = append(texts, cents(prices[i+1]))
		}
		trades := tradesOf(t, texts...)
		for i := range trades {
			trades[i].Time = trades[0].Time + exchange.Micros(i)*exchange.Hour
		}
		c := backtest.DefaultConfig(mustSymbol(t, "LTCUSDT"), &once)
		c.Settings.Exits = m.exits(t)
		return saleOf(mustRun(t, c, backtest.Memory(trades)), 1), m.onTrades(prices)
	})
}

func TestProfitExitsOnCandlesMatchAModel(t *testing.T) {
	compareWithModel(t, 72, func(r *rand.Rand, m exitModel) (got, want modelSale) {
		var days [][4]int
		texts, open := [][4]string{{"100", "100", "100", "100"}}, modelEntry
		for range 30 {
			last := open + r.IntN(101) - 50
			high, low := max(open, last)+r.IntN(40), min(open, last)-r.IntN(40)
			days, texts = append(days, [4]int{open, high, low, last}), append(texts, [4]string{cents(open), cents(high), cents(low), cents(last)})
			open = last
		}
		return saleOf(dailyCandles(t, m.exits(t), texts...), 24), m.onCandles(days)
	})
}
