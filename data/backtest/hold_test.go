package backtest_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// plainHeldDrawdown returns the maximum drawdown of spending shares of 1 on symbols, with a fee of 0.1 %. No symbol may have two
// trades at the same time.
func plainHeldDrawdown(shares []float64, symbols [][]exchange.Trade) (deepest float64) {
	type change struct {
		time   exchange.Micros
		amount float64
	}
	var changes []change
	for i, trades := range symbols {
		before := shares[i]
		for _, t := range trades {
			value := shares[i] * 0.999 * t.Price.Float() / trades[0].Price.Float()
			changes, before = append(changes, change{t.Time, value - before}), value
		}
	}
	slices.SortFunc(changes, func(a, b change) int { return cmp.Compare(a.time, b.time) })
	equity, peak := 1.0, 1.0
	for i, c := range changes {
		equity += c.amount
		if i == len(changes)-1 || changes[i+1].time != c.time {
			peak = max(peak, equity)
			deepest = max(deepest, 1-equity/peak)
		}
	}
	return deepest
}

// crashingTrades returns trades of a random walk, of which one is 30 % lower. They are a minute apart.
func crashingTrades(seed uint64, n, crash int, start exchange.Micros) []exchange.Trade {
	trades := make([]exchange.Trade, n)
	for i, price := range randomWalk(seed, 2000, 0.0003, n) {
		if i == crash {
			price *= 0.7
		}
		cents := exchange.Units(math.Round(price * 100))
		trades[i] = exchange.Trade{ID: int64(i + 1), Time: start + exchange.Micros(i)*exchange.Minute, Price: cents * 1e6, Quantity: 1e12}
	}
	return trades
}

func inBatchesOf(size int, trades []exchange.Trade) backtest.Trades {
	return func(yield func([]exchange.Trade, error) bool) {
		var reused []exchange.Trade
		for batch := range slices.Chunk(trades, size) {
			reused = append(reused[:0], batch...)
			if !yield(reused, nil) {
				return
			}
		}
	}
}

func spendOnce(in *strategy.Input) (strategy.Plan, error) {
	if p := in.Position(0); p != nil && p.Bought.Sign() > 0 {
		return strategy.Plan{}, nil
	}
	return strategy.Plan{Orders: []strategy.TargetOrder{{Side: exchange.Buy, Spend: d("100")}}}, nil
}

func buyOnceTask(t *testing.T, symbol string, trades backtest.Trades) backtest.Task {
	c := configOf(t, spendOnce)
	c.Symbol = mustSymbol(t, symbol)
	return backtest.Task{Config: c, Trades: trades}
}

func checkHeldDrawdown(t *testing.T, of string, p *backtest.Performance, want, tolerance float64) {
	t.Helper()
	if got := p.BuyAndHoldDrawdownShare.InexactFloat64(); math.Abs(got-want) > tolerance {
		t.Errorf("%s: buy and hold has a drawdown of %v, want %.5f", of, got, want)
	}
}

func TestPortfolioThatBuysOnceHasTheDrawdownOfBuyAndHold(t *testing.T) {
	w := weighted{budget: "100000"}
	w.Change.Weights = map[string]decimal.Decimal{"BTCUSDT": d("0.5"), "ETHUSDT": d("0.5")}
	symbols := [][]exchange.Trade{crashingTrades(1, 50_000, 40_002, firstDay), crashingTrades(2, 50_000, 40_002, firstDay)}
	w.add(t, "BTCUSDT", 0).Trades = backtest.Memory(symbols[0])
	w.add(t, "ETHUSDT", 0).Trades = backtest.Memory(symbols[1])
	p, _ := w.run(t)
	want := plainHeldDrawdown([]float64{0.5, 0.5}, symbols)
	checkHeldDrawdown(t, "the portfolio", &p.Performance, want, 1e-4)
	if own := p.MaxDrawdownShare.InexactFloat64(); want < 0.3 || math.Abs(own-want) > 1e-3 {
		t.Errorf("the strategy has a drawdown of %v, and a plain computation %v", own, want)
	}
	sharpeGap, returnGap := p.Sharpe.Sub(*p.BuyAndHoldSharpe).Abs(), p.ProfitShare.Sub(p.BuyAndHoldShare).Abs()
	if sharpeGap.GreaterThan(d("0.02")) || returnGap.GreaterThan(d("0.001")) {
		t.Errorf("Sharpe ratios %s and %s, returns %s and %s", p.Sharpe, p.BuyAndHoldSharpe, p.ProfitShare, p.BuyAndHoldShare)
	}
}

func TestDrawdownOfBuyAndHoldCountsEveryPrice(t *testing.T) {
	for seed := range uint64(24) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			names := []string{"LTCUSDT", "ETHUSDT", "BNBUSDT"}[:1+seed%3]
			var tasks []backtest.Task
			var symbols [][]exchange.Trade
			var shares []float64
			for i, name := range names {
				start := firstDay + exchange.Micros(random.IntN(100))*30*exchange.Second
				trades := crashingTrades(random.Uint64(), 6000+random.IntN(3000), random.IntN(12000), start)
				task := buyOnceTask(t, name, inBatchesOf(1+random.IntN(3000), trades))
				task.Config.Settings.Budget = decimal.NewFromInt(int64(1000 * (i + 1)))
				tasks, symbols = append(tasks, task), append(symbols, trades)
				shares = append(shares, float64(i+1)/float64(len(names)*(len(names)+1)/2))
			}
			p := mustRunPortfolio(t, "0", tasks...)
			checkHeldDrawdown(t, "the portfolio", &p.Performance, plainHeldDrawdown(shares, symbols), 1e-4)
			for i, name := range names {
				checkHeldDrawdown(t, name, &p.Results[i].Performance, plainHeldDrawdown([]float64{1}, symbols[i:i+1]), 1e-4)
			}
			p, err := backtest.RunBasket(t.Context(), backtest.GivenBasket(names, "USDT", 1, d("1000")), decimal.Zero, tasks)
			if err != nil {
				t.Fatal(err)
			}
			equal := slices.Repeat([]float64{1 / float64(len(names))}, len(names))
			checkHeldDrawdown(t, "the basket with one slot", &p.Performance, plainHeldDrawdown(equal, symbols), 1e-4)
		})
	}
}

// A member that waits for a slot reads its prices last, and there is not room for all prices of the others until then.
func TestBuyAndHoldKeepsACrashWhileAMemberWaitsForLong(t *testing.T) {
	names := []string{"LTCUSDT", "ETHUSDT"}
	symbols := [][]exchange.Trade{crashingTrades(1, 1_300_000, 1001, firstDay), crashingTrades(2, 1_300_000, 1001, firstDay)}
	for _, trades := range symbols {
		for i := 2000; i < len(trades); i++ { // so that the crash stays the deepest fall
			trades[i].Price = trades[1999].Price + exchange.Units(i%7)*1e6
		}
	}
	var tasks []backtest.Task
	for i, name := range names {
		tasks = append(tasks, buyOnceTask(t, name, inBatchesOf(4096, symbols[i])))
	}
	p, err := backtest.RunBasket(t.Context(), backtest.GivenBasket(names, "USDT", 1, d("1000")), decimal.Zero, tasks)
	if err != nil {
		t.Fatal(err)
	}
	want := plainHeldDrawdown([]float64{0.5, 0.5}, [][]exchange.Trade{symbols[0][:3000], symbols[1][:3000]})
	checkHeldDrawdown(t, "the basket", &p.Performance, want, 1e-3)
}
