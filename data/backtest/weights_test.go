package backtest_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy/portfolio"
)

// weighted is a basket with weights, and the fills of its backtest.
type weighted struct {
	backtest.Weights
	budget string
	tasks  []backtest.Task
	fills  []exchange.Fill
}

// add adds a symbol with a trade at each price, from firstDay on.
func (w *weighted) add(t *testing.T, symbol string, every exchange.Micros, prices ...float64) *backtest.Task {
	c := backtest.DefaultConfig(mustSymbol(t, symbol), &portfolio.Definition)
	c.Settings.Budget, c.Settings.Pause = d(w.budget), 0
	c.Fill = func(f exchange.Fill) error {
		w.fills = append(w.fills, f)
		return nil
	}
	trades := make([]exchange.Trade, len(prices))
	for i, p := range prices {
		trades[i] = exchange.Trade{ID: int64(i + 1), Time: firstDay + exchange.Micros(i)*every, Price: exchange.Units(math.Round(p*100)) * 1_000_000, Quantity: 1e12}
	}
	w.tasks, w.Symbols = append(w.tasks, backtest.Task{Config: c, Trades: backtest.Memory(trades)}), append(w.Symbols, symbol)
	return &w.tasks[len(w.tasks)-1]
}

func (w *weighted) signal(at exchange.Micros, symbol, weight string) {
	w.Signals = append(w.Signals, portfolio.Signal{ID: fmt.Sprint(at, symbol), Source: "file", Time: firstDay + at, Weights: map[string]decimal.Decimal{symbol: d(weight)}})
}

func (w *weighted) run(t *testing.T) (p backtest.Portfolio, fates string) {
	t.Helper()
	p, err := backtest.RunWeights(t.Context(), w.Weights, w.tasks)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, r := range p.Followed.Signals {
		all = append(all, r.Source+":"+string(r.Fate))
	}
	return p, strings.Join(all, " ")
}

func randomWalk(seed uint64, price, volatility float64, n int) []float64 {
	random, prices := rand.New(rand.NewPCG(seed, 1)), make([]float64, n)
	for i := range prices {
		price *= math.Exp(random.NormFloat64() * volatility)
		prices[i] = math.Round(price*100) / 100
	}
	return prices
}

func TestFiveYearsOfWeightsMatchAPlainComputation(t *testing.T) {
	const every, afterFee = 6 * exchange.Hour, 0.999
	prices := [2][]float64{randomWalk(1, 30000, 0.015, 5*365*4), randomWalk(2, 2000, 0.015, 5*365*4)}
	w := weighted{budget: "100000"}
	w.Change = portfolio.Change{Weights: map[string]decimal.Decimal{"BTCUSDT": d("0.6"), "ETHUSDT": d("0.4")}, Drift: new(d("0.05")), Every: new("month")}
	w.add(t, "BTCUSDT", every, prices[0]...)
	w.add(t, "ETHUSDT", every, prices[1]...)
	p, _ := w.run(t)

	// It decides from the previous prices and trades at the present ones: first the sale, then the purchase with what that has brought.
	weights := [2]float64{0.6, 0.4}
	held := [2]float64{60000 * afterFee / prices[0][0], 40000 * afterFee / prices[1][0]}
	cash := 0.0
	for i := 1; i < len(prices[0]); i++ {
		at, known := (firstDay + exchange.Micros(i)*every).Time().UTC(), [2]float64{prices[0][i-1], prices[1][i-1]}
		value := func() float64 { return cash + held[0]*known[0] + held[1]*known[1] }
		lack := func(k int) float64 { return weights[k]*value() - held[k]*known[k] }
		lacks := [2]float64{lack(0), lack(1)}
		if max(math.Abs(lacks[0]), math.Abs(lacks[1])) <= 0.05*value() && (at.Day() != 1 || at.Hour() != 0) {
			continue
		}
		for k := range 2 {
			if quantity := -lacks[k] / known[k]; quantity > 0 {
				held[k], cash, known[k] = held[k]-quantity, cash+quantity*prices[k][i]*afterFee, prices[k][i]
			}
		}
		for k := range 2 {
			if spend := min(cash, lack(k)); lacks[k] > 0 && spend > 0 {
				held[k], cash = held[k]+spend*afterFee/prices[k][i], cash-spend
			}
		}
	}
	last := len(prices[0]) - 1
	got, want := 100000+p.Profit.InexactFloat64(), cash+held[0]*prices[0][last]+held[1]*prices[1][last]
	if t.Logf("value %.2f after %d orders, by the plain computation %.2f", got, p.Orders, want); math.Abs(got/want-1) > 0.0005 || p.Orders < 150 {
		t.Error("want the same within 0.05 %, and at least 150 orders")
	}
	hold := 60000*afterFee*prices[0][last]/prices[0][0] + 40000*afterFee*prices[1][last]/prices[1][0] - 100000
	if math.Abs(p.BuyAndHold.InexactFloat64()-hold) > 1 {
		t.Errorf("buy and hold %s, want %.2f", p.BuyAndHold, hold)
	}
	free := d("100000")
	for _, f := range w.fills {
		if f.Side == exchange.Sell {
			free = free.Add(f.Price.Mul(f.Quantity)).Sub(f.Commission)
		} else if free = free.Sub(f.Price.Mul(f.Quantity)); free.IsNegative() {
			t.Fatalf("the cash is %s after %+v", free, f)
		}
	}
}

func TestDepositsAreNeitherAGainNorHideALoss(t *testing.T) {
	w := weighted{budget: "1000"}
	w.Change = portfolio.Change{Weights: map[string]decimal.Decimal{"BTCUSDT": d("1")}, Every: new("day"), Add: new(d("1000"))}
	var prices []float64
	for hour := range 120 * 4 { // it halves at noon of a day
		prices = append(prices, map[bool]float64{true: 200, false: 100}[hour < 109*4+2])
	}
	w.add(t, "BTCUSDT", 6*exchange.Hour, prices...).Config.Commission = decimal.Zero
	p, _ := w.run(t)
	near := func(got decimal.Decimal, want float64) bool { return math.Abs(got.InexactFloat64()/want-1) < 0.001 }
	if len(w.fills) != 120 || !p.Wallet.Equal(d("120000")) || !near(p.Profit, -55000) || !near(p.ProfitShare, -55.0/120) || !p.Results[0].ProfitShare.Equal(p.ProfitShare) {
		t.Errorf("%d purchases for %s, profit %s (%s), want 120 for 120000 and -55000", len(w.fills), p.Wallet, p.Profit, p.ProfitShare)
	}
	if !near(p.MaxDrawdownShare, 0.5) || !near(p.MaxDrawdown, 55000) || !near(*p.CAGR, math.Pow(0.5, 365/119.75)-1) || !near(p.Curve[len(p.Curve)-1].Equity, 65000) {
		t.Errorf("drawdown %s (%s), CAGR %s, equity %s", p.MaxDrawdown, p.MaxDrawdownShare, p.CAGR, p.Curve[len(p.Curve)-1].Equity)
	}
}

func TestOnlyANewSignalBuysAfterAStopLoss(t *testing.T) {
	const hour = exchange.Hour
	w := weighted{budget: "1000"}
	w.Drift = new(d("0.05"))
	w.add(t, "BTCUSDT", hour, 30000, 30000, 30000, 26000, 26000, 30000, 30000, 30000, 30000, 30000).Config.Settings.StopLoss = d("0.1")
	for _, at := range []exchange.Micros{8, 1, 2, 1, 99} { // out of order, repeated, and after the end
		w.signal(at*hour, "BTCUSDT", "1")
	}
	p, fates := w.run(t)
	if fates != "file:done file:unchanged stop_loss:done file:done" || len(w.fills) != 3 || w.fills[2].Time != firstDay+8*hour || p.Followed.Late != 1 {
		t.Errorf("fates %s, %d late, fills %+v", fates, p.Followed.Late, w.fills)
	}
}

func TestSignalWithinACandleTradesAtTheNextOpen(t *testing.T) {
	w := weighted{budget: "1000"}
	for _, symbol := range []string{"BTCUSDT", "ETHUSDT"} {
		var candles []exchange.UnitCandle
		for i := range exchange.Units(4) {
			open := (100 + 10*i) * 1e8
			candles = append(candles, exchange.UnitCandle{StartTime: firstDay + exchange.Micros(i)*exchange.Hour, Open: open, High: open + 9e8, Low: open - 9e8, Close: open + 5e8, Volume: 1e12})
		}
		task := w.add(t, symbol, 0)
		task.Config.CandleMinutes, task.Trades = 60, backtest.Memory(backtest.AppendCandles(nil, 1, 60, candles))
	}
	w.signal(exchange.Minute, "ETHUSDT", "1")
	w.signal(2*exchange.Hour, "ETHUSDT", "0")
	w.signal(2*exchange.Hour, "BTCUSDT", "1")
	_, fates := w.run(t)
	var got []string
	for _, f := range w.fills {
		got = append(got, fmt.Sprint(f.Side, " ", f.Symbol, " ", f.Price))
	}
	if want := "BUY ETHUSDT 110, SELL ETHUSDT 120, BUY BTCUSDT 120"; strings.Join(got, ", ") != want {
		t.Errorf("fills %v, want %s; fates %s", got, want, fates)
	}
}

func TestSymbolWhoseTradesEndHoldsUpNoOther(t *testing.T) {
	w := weighted{budget: "1000"}
	w.Change = portfolio.Change{Weights: map[string]decimal.Decimal{"BTCUSDT": d("0.3"), "ETHUSDT": d("0.3")}, Every: new("day")}
	w.add(t, "BTCUSDT", exchange.Day, 100, 100, 200, 100)
	w.add(t, "ETHUSDT", exchange.Day, 100)
	if _, fates := w.run(t); fates != "start:done calendar:done calendar:done calendar:done" || len(w.fills) != 3 {
		t.Errorf("fates %s, fills %+v", fates, w.fills)
	}
}

// The order of a candle's low and high is invented, and its open is stale by then.
func TestPurchaseAfterASaleWithinACandleWaitsForTheOpen(t *testing.T) {
	w := weighted{budget: "1000"}
	for _, symbol := range []string{"BTCUSDT", "ETHUSDT"} {
		var trades []exchange.Trade
		for hour, volume := range []string{"1000", "20", "1000", "1000"} { // the sale of 10 takes the open and the low
			trades = backtest.AppendCandle(trades, int64(len(trades)+1), &exchange.Candle{
				StartTime: firstDay + exchange.Micros(hour)*exchange.Hour, Minutes: 60,
				Open: d("100"), High: d("110"), Low: d("90"), Close: d("100"), Volume: d(volume),
			})
		}
		w.add(t, symbol, 0).Trades = backtest.Memory(trades)
	}
	// BTCUSDT has real trades. On candles, the rest of its sale would wait for the open too.
	w.tasks[0].Config.PartialFills, w.tasks[1].Config.CandleMinutes = true, 60
	w.signal(0, "BTCUSDT", "1")
	w.signal(exchange.Hour, "BTCUSDT", "0")
	w.signal(exchange.Hour, "ETHUSDT", "1")
	w.run(t)
	var bought []string
	for _, f := range w.fills {
		if f.Symbol == "ETHUSDT" {
			bought = append(bought, fmt.Sprint(f.Time.Time().UTC().Format("15:04 "), f.Price))
		}
	}
	if got := strings.Join(slices.Compact(bought), ", "); got != "02:00 100" {
		t.Errorf("bought at %s, want 02:00 100", got)
	}
}

func TestLongAndShortSignalsMatchAPlainComputation(t *testing.T) {
	const hours, leverage, fee = 2000, 3, 0.0005
	symbols, prices := [2]string{"BTCUSDT.P", "ETHUSDT.P"}, [2][]float64{randomWalk(3, 30000, 0.002, hours), randomWalk(4, 2000, 0.002, hours)}
	w := weighted{budget: "100000"}
	var step, weight, size, entry [2]float64 // size is signed
	for k, symbol := range symbols {
		c := &w.add(t, symbol, exchange.Hour, prices[k]...).Config
		c.Settings.Leverage, step[k] = leverage, c.Symbol.Filters.StepSize.InexactFloat64()
	}
	random, balance, orders := rand.New(rand.NewPCG(5, 5)), 100000.0, 0
	for i := 1; i < hours; i++ {
		if i%8 == 0 { // without rates, both directions pay
			balance -= 0.0001 * (math.Abs(size[0])*prices[0][i-1] + math.Abs(size[1])*prices[1][i-1])
		}
		if i%4 != 1 {
			continue
		}
		k, next := random.IntN(2), float64(random.IntN(5)-2)/5
		if w.signal(exchange.Micros(i)*exchange.Hour, symbols[k], fmt.Sprint(next)); next == weight[k] {
			continue
		}
		price, other := prices[k][i], 1-k
		balance += size[k]*(price-entry[k]) - fee*math.Abs(size[k])*price
		value := balance + size[other]*(prices[other][i-1]-entry[other])
		lots := next * value / (price * (1.0/leverage + fee)) / step[k]
		if part := next / weight[k]; part > 0 && part < 1 { // a lower weight keeps at most its part of the contracts
			lots = math.Copysign(min(math.Abs(lots), math.Round(math.Abs(size[k])/step[k])*part), next)
		}
		size[k] = math.Trunc(lots) * step[k]
		balance -= fee * math.Abs(size[k]) * price
		orders += int(math.Ceil(math.Abs(weight[k])) + math.Ceil(math.Abs(next)))
		weight[k], entry[k] = next, price
	}
	want := balance + size[0]*(prices[0][hours-1]-entry[0]) + size[1]*(prices[1][hours-1]-entry[1])
	p, _ := w.run(t)
	got := 100000 + p.Profit.InexactFloat64()
	if t.Logf("value %.4f after %d fills, by the plain computation %.4f after %d", got, len(w.fills), want, orders); math.Abs(got-want) > 0.01 || len(w.fills) != orders {
		t.Error("want the same")
	}
}

func TestLiquidatedMemberStaysOut(t *testing.T) {
	w := weighted{budget: "1000"}
	w.add(t, "ETHUSDT.P", exchange.Hour, 2000, 2000, 4000, 2000, 1000).Config.Settings.Leverage = 5
	w.signal(exchange.Hour, "ETHUSDT.P", "-0.401") // a margin of 400 for 1 ETH, and a fee of 1
	if p, statuses := w.run(t); statuses != "file:done liquidation:done" || !p.Profit.Equal(d("-401")) {
		t.Errorf("signals %s with a profit of %s, want a liquidation and -401", statuses, p.Profit)
	}
}

func TestAPortfolioSkipsAnEntryBelowThePerpetualsMinimum(t *testing.T) {
	w := weighted{budget: "1000"}
	w.add(t, "LTCUSDT.P", exchange.Hour, 100, 100, 100, 100).Config.Symbol.Filters.MinQuantity = d("1")
	w.signal(exchange.Hour, "LTCUSDT.P", "0.05")
	if _, outcomes := w.run(t); outcomes != "file:done" || len(w.fills) > 0 {
		t.Errorf("outcomes %q with %d fills, want a finished signal without fills", outcomes, len(w.fills))
	}
}

func TestSignalsSellAPartAndMoveAStop(t *testing.T) {
	for _, symbol := range []string{"BTCUSDT", "BTCUSDT.P"} {
		w := weighted{budget: "10000"}
		w.add(t, symbol, exchange.Hour, 100, 100, 104, 104, 104, 104, 101, 101, 110, 110, 120, 120)
		w.signal(0, symbol, "1")
		w.signal(8*exchange.Hour, symbol, "1")
		w.Signals[0].Stop, w.Signals[1].Stop = d("96"), d("111")
		w.Signals = append(w.Signals, portfolio.Signal{ID: "half", Time: firstDay + 2*exchange.Hour, Symbol: symbol, Part: d("0.5")},
			portfolio.Signal{ID: "stop", Time: firstDay + 4*exchange.Hour, Symbol: symbol, Stop: d("102")})
		_, got := w.run(t)
		for _, f := range w.fills {
			got += fmt.Sprint(", ", f.Side, " ", f.Quantity.Round(0), " at ", f.Price.Round(0))
		}
		if want := "file:done :done :done stop_loss:done file:expired stop_loss:done, BUY 100 at 100, SELL 50 at 104, SELL 50 at 101"; got != want {
			t.Errorf("%s: %s, want %s", symbol, got, want)
		}
	}
}

func TestLinksWithTheSameTimeAreASetInABacktest(t *testing.T) {
	w := weighted{budget: "1000"}
	w.add(t, "BTCUSDT.P", exchange.Hour, 100, 100, 100, 100, 100, 100)
	link := func(at exchange.Micros, from, to, weight string) {
		w.Signals = append(w.Signals, portfolio.Signal{ID: from + to, Time: firstDay + at, Link: portfolio.Link{From: from, To: to},
			Weights: map[string]decimal.Decimal{"BTCUSDT.P": d(weight)}})
	}
	link(0, "flat", "long", "1")
	link(2*exchange.Hour, "flat", "short", "-1")
	link(2*exchange.Hour, "long", "flat", "0")
	w.run(t)
	var got []string
	for _, f := range w.fills {
		got = append(got, fmt.Sprint(f.Side, " ", f.Quantity.Round(0)))
	}
	if want := []string{"BUY 10", "SELL 10", "SELL 10"}; !slices.Equal(got, want) {
		t.Errorf("fills %v, want %v", got, want)
	}
}

func TestSmallEntriesOfAPortfolioWarn(t *testing.T) {
	w := weighted{budget: "1000"}
	w.Change.Weights = map[string]decimal.Decimal{"BTCUSDT": d("0.001"), "ETHUSDT": d("0.5")}
	w.add(t, "BTCUSDT", exchange.Hour, 100, 100, 100, 100)
	w.add(t, "ETHUSDT", exchange.Hour, 100, 300, 300, 300)
	w.add(t, "SOLUSDT", exchange.Hour, 100, 100, 100, 100)
	w.signal(2*exchange.Hour, "SOLUSDT", "0.4")
	p, _ := w.run(t)
	for i, want := range []string{"1 of its entries opened nothing, because the exchange's minimum", "", "there was cash for 500 of 799.4"} {
		if got := p.Results[i].WarningText(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s has the warning %q, want %q", p.Results[i].Symbol, got, want)
		}
	}
}
