package integration_test

import (
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// untilSecond lets virtual time pass until a second of the next minute, and returns the start of that minute.
func untilSecond(second time.Duration) exchange.Micros {
	minute := time.Now().Truncate(time.Minute).Add(time.Minute)
	time.Sleep(time.Until(minute) + second*time.Second)
	return exchange.MicrosOf(minute)
}

func succeeds(t *testing.T) func(any, error) {
	return func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
}

// compared returns a comparison whose parts add up, and the causes of the positions that only one side has.
func compared(t *testing.T, n *testNode, q api.ResultsQuery) (r api.Results, causes []string) {
	t.Helper()
	time.Sleep(5 * time.Second) // refills the limit of requests for candles, for which a worker cannot wait in virtual time
	r, err := n.CompareResults(t.Context(), q)
	if err != nil || r.Difference == nil || len(r.Warnings) > 0 {
		t.Fatalf("%+v: %+v, %v", q, r, err)
	}
	d := r.Difference
	sum := d.Prices.Add(d.Fees).Add(d.Funding).Add(d.Earlier)
	listed := sum
	for _, p := range d.Unmatched {
		causes = append(causes, p.Cause)
		if p.Live {
			listed = listed.Add(p.Profit)
		} else {
			listed = listed.Sub(p.Profit)
		}
	}
	want := r.Live.Profit.Sub(r.Backtest.Profit)
	if !d.Total.Equal(want) || !listed.Equal(want) || !sum.Add(d.OnlyLive).Add(d.OnlyBacktest).Equal(want) {
		t.Errorf("%+v: the parts %+v do not add up to %s", q, d, want)
	}
	return r, causes
}

func TestResultsOfABasketEqualTheJournalThroughAFailover(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		symbols, must := []string{"BTCUSDT", "ETHUSDT", "SOLUSDT", "BNBUSDT"}, succeeds(t)
		var mu sync.Mutex
		var fills []sim.JournalEntry
		config := sim.DefaultConfig(exchangetest.RealMarket(t, symbols...))
		config.Balances = map[string]decimal.Decimal{"USDT": decimal.New(10_000, 0), "BNB": decimal.New(10, 0)}
		config.OnJournalEntry = func(e sim.JournalEntry) {
			mu.Lock()
			defer mu.Unlock()
			if e.Event == sim.JournalFill {
				fills = append(fills, e)
			}
		}
		m, walk := serveExchange(t, config), sim.DefaultWalk(symbols)
		walk.Past, walk.PerSecond = true, 2
		m.walkWith(t, walk)
		c := startCluster(t, m)
		crash := c.withCrashes()
		c.startAll("n1", "n2", "n3")
		must(c.nodes["n1"].AddScript(t.Context(), api.NewScript{Name: "always", Source: "timeframe = \"1m\"\nwarmup = 1\nentry = close > 0\nexit = False\n"}))
		must(c.nodes["n1"].StartBasket(t.Context(), "pairs", api.BasketChange{
			Symbols: symbols[:3], Hold: new(3), Trading: []byte(`{"strategy":"always","budget":"900","stop_loss":"0.2","max_age":"90s","pause":"0s"}`),
		}))
		c.any().waitForBasket(t, api.MemberOpen, api.MemberOpen, api.MemberOpen)
		crash(c.owners()["ETHUSDT"])
		c.waitForNodes(2)
		second := untilSecond(20)
		must(c.any().Halt(t.Context(), api.Halt{Level: strategy.HaltBuying}))
		must(c.any().StartBasket(t.Context(), "pairs", api.BasketChange{Symbols: symbols[1:3]}))
		untilSecond(0)
		m.engine.PayCommissionsInBNB(true)
		untilSecond(0)
		untilSecond(5)
		must(c.any().Halt(t.Context(), api.Halt{Level: strategy.NotHalted}))
		c.any().waitForBasket(t, api.MemberOpen, api.MemberOpen)
		end := untilSecond(1)
		mu.Lock()
		journal := slices.Clone(fills)
		mu.Unlock()

		for name, n := range c.nodes {
			for _, from := range []exchange.Micros{1, second} {
				r, causes := compared(t, n, api.ResultsQuery{Book: "pairs", FromUS: from, ToUS: end})
				got, want := shownFigures(r.Live), journalFigures(t, m, journal, from, end)
				time.Sleep(5 * time.Second) // see compared
				if alone, err := n.Results(t.Context(), api.ResultsQuery{Book: "pairs", FromUS: from, ToUS: end}); err != nil ||
					!maps.Equal(shownFigures(alone.Live), got) {
					t.Errorf("%s, from %d: %+v and %v without the backtest, want %v", name, from, alone.Live, err, got)
				}
				for figure := range want {
					if math.Abs(got[figure]-want[figure]) > 1e-6 {
						t.Errorf("%s, from %d: %s is %v, but %v by the journal", name, from, figure, got[figure], want[figure])
					}
				}
				if want["closed"] != 3 || want["open"] != 2 || want["BNB"] == 0 {
					t.Errorf("the journal has %v, want three closed positions, two open ones and fees in BNB", want)
				}
				if from == 1 && (r.Difference.Matched < 2 || !slices.Contains(causes, "halt") || !slices.Contains(causes, "member")) {
					t.Errorf("%s: %d shared positions, and the causes %v; want the halt and the symbol that has left", name, r.Difference.Matched, causes)
				}
			}
		}
		for q, want := range map[api.ResultsQuery]int{
			{Book: "nope"}: http.StatusNotFound, {Book: "pairs", FromUS: -1}: http.StatusBadRequest, {Book: "pairs", Timezone: "Mars"}: http.StatusBadRequest,
		} {
			if _, err := c.any().CompareResults(t.Context(), q); statusOf(t, err) != want {
				t.Errorf("%+v: %v, want status %d", q, err, want)
			}
		}
	})
}

func shownFigures(f *api.TradingFigures) map[string]float64 {
	all := map[string]float64{
		"profit": f.Profit.InexactFloat64(), "fees": f.FeesPaid.InexactFloat64(), "BNB": f.Fees["BNB"].InexactFloat64(),
		"closed": float64(f.Closed), "won": float64(f.Won), "open": float64(f.Open), "drawdown": f.MaxDrawdownShare.InexactFloat64(),
		"day": f.Days[0].Value,
	}
	if p := f.PerPosition; p != nil {
		all["average"], all["seconds"] = p.Average.InexactFloat64(), p.AverageSeconds
		all["best"], all["worst"] = p.Best.InexactFloat64(), p.Worst.InexactFloat64()
	}
	if f.ProfitFactor != nil {
		all["profit factor"] = f.ProfitFactor.InexactFloat64()
	}
	for _, s := range slices.Concat(f.BySymbol, f.ByExit) {
		all[s.Name] = s.Profit.InexactFloat64()
	}
	for _, p := range f.Curve {
		all[fmt.Sprint("curve at ", p.TimeUS)] = p.Profit
	}
	return all
}

// journalFigures computes shownFigures for a budget of 900 from the exchange's fills and candles. Each sale must close a position.
func journalFigures(t *testing.T, m *testExchange, journal []sim.JournalEntry, from, to exchange.Micros) map[string]float64 {
	type account struct{ cash, held, cost, entryFee, value float64 }
	accounts, all := map[string]*account{"BTCUSDT": {}, "ETHUSDT": {}, "SOLUSDT": {}}, map[string]float64{"won": 0}
	bought := make(map[string]time.Time)
	var profits []float64
	client, peak := sim.NewClient(m.engine, "reader", "test"), 900.0
	for minute := exchange.CandleStart(journal[0].Time, 1); minute < to; minute += exchange.Minute {
		if minute == from {
			all, peak = map[string]float64{"open": all["open"], "won": 0}, 900
			profits = nil
		}
		filled := make(map[string]bool)
		for ; len(journal) > 0 && journal[0].Time < minute+exchange.Minute; journal = journal[1:] {
			e := journal[0]
			a, price, quantity := accounts[e.Symbol], e.Price.InexactFloat64(), e.Quantity.InexactFloat64()
			fee := map[string]float64{e.CommissionAsset: e.Commission.InexactFloat64()}
			filled[e.Symbol], all["BNB"], all["fees"] = true, all["BNB"]+fee["BNB"], all["fees"]+fee["USDT"]+fee[e.Symbol[:3]]*price
			var inBNB float64 // three quarters of 0.1 %
			if fee["BNB"] > 0 {
				inBNB = quantity * price * 0.00075
			}
			a.cash, all["fees"] = a.cash-inBNB, all["fees"]+inBNB
			if e.Side == exchange.Buy {
				a.entryFee = inBNB
				a.cash, a.cost, a.held = a.cash-quantity*price, a.cost+quantity*price, a.held+quantity-fee[e.Symbol[:3]]
				all["open"]++
				bought[e.Symbol] = e.Time.Time()
				continue
			}
			income, cost := quantity*price-fee["USDT"], a.cost*quantity/a.held
			a.cash, a.cost, a.held = a.cash+income, a.cost-cost, a.held-quantity
			income -= a.entryFee + inBNB
			all["open"], all["closed"], all["max_age"] = all["open"]-1, all["closed"]+1, all["max_age"]+income-cost
			profits = append(profits, income-cost)
			all["seconds"] += e.Time.Time().Sub(bought[e.Symbol]).Seconds()
			if income > cost {
				all["won"], all["gains"] = all["won"]+1, all["gains"]+income-cost
			}
		}
		var changes [4]float64
		for symbol, a := range accounts {
			candles, err := client.CandlesBefore(t.Context(), symbol, 1, minute+exchange.Minute)
			if err != nil {
				t.Fatal(err)
			}
			c := candles[len(candles)-1]
			path := []decimal.Decimal{c.Open, c.Low, c.High, c.Close}
			if c.Close.LessThan(c.Open) {
				path[1], path[2] = c.High, c.Low
			}
			var change float64
			for i, price := range path {
				if change = a.cash + a.held*price.InexactFloat64() - a.value; i == 3 || !filled[symbol] {
					changes[i] += change
				}
			}
			a.value, all[symbol] = a.value+change, all[symbol]+change
		}
		for _, change := range changes {
			peak = max(peak, 900+all["profit"]+change)
			all["drawdown"] = max(all["drawdown"], 1-(900+all["profit"]+change)/peak)
		}
		all["profit"] += changes[3]
		all["day"], all[fmt.Sprint("curve at ", minute+exchange.Minute)] = all["profit"], all["profit"]
	}
	if all["won"] < all["closed"] {
		all["profit factor"] = all["gains"] / (all["gains"] - all["max_age"])
	}
	all["average"], all["seconds"] = all["max_age"]/all["closed"], all["seconds"]/all["closed"]
	all["best"], all["worst"] = slices.Max(profits), slices.Min(profits)
	delete(all, "gains")
	return all
}

func TestEachKindOfTradingIsComparedWithItsBacktest(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		time.Sleep(8*time.Hour - 50*time.Second) // funding is due at 8:00
		must := succeeds(t)
		n := startClusterWith(t, &testExchange{url: "sim"}, func(c *node.Config) { c.SimSymbols = []string{"BTCUSDT", "ETHUSDT", "SOLUSDT"} }, "n1").any()
		must(n.AddScript(t.Context(), api.NewScript{Name: "hold", Source: "timeframe = \"1m\"\nwarmup = 1\nentry = close > 0\nexit = False\n"}))
		trading := []byte(`{"strategy":"hold","budget":"600","stop_loss":"0.3"}`)
		must(n.StartBasket(t.Context(), "pairs", api.BasketChange{Symbols: []string{"SOL"}, Hold: new(1), Trading: trading}))
		n.waitForBasket(t, api.MemberOpen)
		must(n.StartBasket(t.Context(), "pairs", api.BasketChange{Symbols: []string{"ETH", "SOL"}})) // the backtest gives ETH the slot
		must(n.StartBasket(t.Context(), "top", api.BasketChange{Top: new(1), Hold: new(1), Trading: trading}))
		must(n.Start(t.Context(), api.StartRequest{Symbols: []string{"BTCUSDT"}, Book: "alone", Trading: trading}))
		must(n.StartBasket(t.Context(), "hedge", api.BasketChange{
			Weights: map[string]decimal.Decimal{"ETHUSDT.P": decimal.New(-5, -1)}, Symbols: []string{"SOLUSDT.P"}, Trading: []byte(`{"budget":"1000"}`),
		}))
		untilSecond(10)
		must(n.Signal(t.Context(), "hedge", api.Signal{RequestID: "1", Symbol: "SOLUSDT.P", Weight: new(decimal.New(3, -1))}))
		untilSecond(0)
		end := untilSecond(1)

		report, err := n.ProfitReport(t.Context(), api.ReportQuery{ToUS: end})
		must(nil, err)
		rows := slices.Concat(report.Whole.Baskets, report.Whole.Books)
		for book, want := range map[string]string{"pairs": "basket 0 [slot member]", "top": "basket 1 []", "alone": "strategy 1 []", "hedge": "portfolio 2 []"} {
			r, causes := compared(t, n, api.ResultsQuery{Book: book, ToUS: end})
			if got := fmt.Sprint(r.Kind, " ", r.Difference.Matched, causes); got != want {
				t.Errorf("%s: kind, shared positions and causes are %q, want %q", book, got, want)
			}
			row := rows[slices.IndexFunc(rows, func(p api.PeriodProfit) bool { return p.Book == book })]
			if !r.Live.Profit.Equal(*row.Profit) || !r.BuyAndHold.Equal(*row.BuyAndHold) || !r.Live.Funding.Equal(row.Funding) {
				t.Errorf("%s: %+v and buy and hold %s, but the report has %+v", book, r.Live, r.BuyAndHold, row)
			}
			if book == "hedge" && (r.Live.Funding.Sign() <= 0 || r.Backtest.Funding.Sign() <= 0) {
				t.Errorf("the short position has got funding of %s live and %s in the backtest", r.Live.Funding, r.Backtest.Funding)
			}
			if recorded := strings.Contains(fmt.Sprint(r.Notes), "recorded trades"); book != "top" && recorded != (book == "alone") {
				t.Errorf("%s: notes %q", book, r.Notes)
			}
		}
	})
}

// Live, a pause ends within a candle. A backtest on candles waits for the next open, and the two drift apart.
func TestComparisonNamesThePauseAndItsConsequences(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		must := succeeds(t)
		n := startClusterWith(t, &testExchange{url: "sim"}, func(c *node.Config) { c.SimSymbols = []string{"ETHUSDT"} }, "n1").any()
		must(n.AddScript(t.Context(), api.NewScript{Name: "hold", Source: "timeframe = \"1m\"\nwarmup = 1\nentry = close > 0\nexit = False\n"}))
		untilSecond(1)
		must(n.StartBasket(t.Context(), "pairs", api.BasketChange{
			Symbols: []string{"ETH"}, Hold: new(1), Trading: []byte(`{"strategy":"hold","budget":"600","max_age":"61s","pause":"130s"}`),
		}))
		time.Sleep(5 * time.Minute)
		r, causes := compared(t, n, api.ResultsQuery{Book: "pairs", ToUS: untilSecond(1)})
		if len(causes) < 2 || slices.Contains(causes, "unknown") {
			t.Fatalf("want several differences, all with a reason: %+v", r.Difference.Unmatched)
		}
		first, last := r.Difference.Unmatched[len(causes)-1], r.Difference.Unmatched[0]
		if first.Cause != "pause" || strings.Contains(first.Reason, "follows from") || !strings.Contains(last.Reason, "follows from") {
			t.Errorf("want the pause first, and then its consequences: %+v", r.Difference.Unmatched)
		}
	})
}
