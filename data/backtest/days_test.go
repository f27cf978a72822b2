package backtest_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy/portfolio"
)

// checkMonthsAndDays fails unless the months add up to the profit, and agree with the daily equity.
func checkMonthsAndDays(t *testing.T, p *backtest.Portfolio, paidIn decimal.Decimal) {
	t.Helper()
	days := p.DailyEquity()
	atEnd := make(map[string]decimal.Decimal)
	for _, day := range days {
		atEnd[day.Time.Time().Format("2006-01")] = day.Profit
	}
	var realized, open decimal.Decimal
	cycles := 0
	for _, m := range p.MonthlyProfits {
		realized, open, cycles = realized.Add(m.Realized), open.Add(m.Open), cycles+m.Cycles
		if sum := realized.Add(open); !sum.Equal(atEnd[m.Month]) {
			t.Errorf("the months until %s add up to %s, but its last day has %s", m.Month, sum, atEnd[m.Month])
		}
	}
	if !realized.Equal(p.Realized) || !realized.Add(open).Equal(p.Profit) || cycles != p.Cycles {
		t.Errorf("months %+v, want %d cycles, %s realized and a profit of %s", p.MonthlyProfits, p.Cycles, p.Realized, p.Profit)
	}
	last := days[len(days)-1]
	if !last.Equity.Equal(paidIn.Add(p.Profit)) || last.Time/exchange.Day != p.To/exchange.Day {
		t.Errorf("the last day is %+v, want %s plus %s at %d", last, paidIn, p.Profit, p.To)
	}
}

func TestMonthsAndDaysAddUpToTheProfit(t *testing.T) {
	walk := newWalk(1)
	for seed := range uint64(36) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			minutes := []int{240, 1440, exchange.WeekMinutes}[seed%3]
			c := newFairCase(t, localScript(t, "swing", fmt.Sprintf(`timeframe, warmup = %d, 30
entry = close > ta.sma(close, %d)
exit = not entry
sell_short(entry = exit, exit = entry)`, minutes, 3+random.IntN(20)))).Config
			c.NoCurve = false
			c.Commission = d("0.001")
			c.Settings.Reinvest = random.IntN(2) == 0
			var tasks []backtest.Task
			var symbols []string
			for _, name := range []string{"LTCUSDT", "ETHUSDT", "BNBUSDT"}[:1+random.IntN(3)] {
				c.Symbol.Name = name + []string{"", exchange.PerpetualSuffix}[seed%2]
				candles := walk.candles(walkStart, random.IntN(5000), 200+random.IntN(200), minutes)
				tasks = append(tasks, backtest.Task{c, backtest.Memory(backtest.AppendCandles(nil, 1, minutes, candles))})
				symbols = append(symbols, c.Symbol.Name)
			}
			basket := backtest.GivenBasket(symbols, "USDT", 1+random.IntN(len(symbols)), d("3000"))
			p, err := backtest.RunBasket(t.Context(), basket, decimal.Zero, tasks)
			if err != nil || p.Cycles == 0 {
				t.Fatalf("%d cycles, %v", p.Cycles, err)
			}
			checkMonthsAndDays(t, &p, d("3000"))
			p = mustRunPortfolio(t, "0", tasks[0])
			checkMonthsAndDays(t, &p, c.Settings.Budget)
		})
	}
}

func TestDailyEquityHasEachDepositFromItsDay(t *testing.T) {
	w := weighted{budget: "1000"}
	w.Change = portfolio.Change{Weights: map[string]decimal.Decimal{"BTCUSDT": d("1")}, Every: new("month"), Add: new(d("100"))}
	w.add(t, "BTCUSDT", exchange.Day, randomWalk(1, 30000, 0.02, 100)...)
	p, _ := w.run(t)
	paidIn := d("1000")
	for i, day := range p.DailyEquity() {
		if i > 0 && day.Time.Time().Day() == 1 {
			paidIn = paidIn.Add(d("100"))
		}
		if !day.Equity.Equal(paidIn.Add(day.Profit)) {
			t.Fatalf("day %d is %+v, want %s paid in", i, day, paidIn)
		}
	}
	checkMonthsAndDays(t, &p, paidIn)
}

func TestRiskOfBuyAndHoldMatchesAPlainComputation(t *testing.T) {
	const days = 200
	for _, weights := range []map[string]decimal.Decimal{{"BTCUSDT": d("1")}, {"BTCUSDT": d("0.5"), "ETHUSDT": d("0.3")}} {
		w := weighted{budget: "10000"}
		w.Change.Weights = weights
		var profits [days]float64
		for symbol, weight := range weights {
			prices := randomWalk(uint64(symbol[0]), 2000, 0.03, days)
			w.add(t, symbol, exchange.Day, prices...)
			for i, price := range prices {
				profits[i] += weight.InexactFloat64() * (0.999*price/prices[0] - 1)
			}
		}
		var drawdown, sum, squares float64
		peak, before := 1.0, 1.0
		for _, profit := range profits {
			peak = max(peak, 1+profit)
			drawdown = max(drawdown, 1-(1+profit)/peak)
			change := (1+profit)/before - 1
			sum, squares, before = sum+change, squares+change*change, 1+profit
		}
		sharpe := sum / days / math.Sqrt((squares-sum*sum/days)/(days-1)) * math.Sqrt(365)
		p, _ := w.run(t)
		if math.Abs(p.BuyAndHoldDrawdownShare.InexactFloat64()-drawdown)+math.Abs(p.BuyAndHoldSharpe.InexactFloat64()-sharpe) > 1e-4 {
			t.Errorf("%v: drawdown %s and Sharpe ratio %s, want %v and %v", weights, p.BuyAndHoldDrawdownShare, p.BuyAndHoldSharpe, drawdown, sharpe)
		}
	}
}
