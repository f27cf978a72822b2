package integration_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx"
	"hedgehog/exchange/registry"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/exchange/verify"
	"hedgehog/node"
)

// exampleGridStops are the stop prices of the manual's examples, whose prices are divided by 200.
var exampleGridStops = map[string]string{"grid-long": "0.43", "grid-short": "0.57"}

func exampleGridTerms(name, budget string) string {
	return fmt.Sprintf(`"strategy":%q,"budget":%q,"leverage":3,"params":{"lower":"0.45","upper":"0.55"},"stop_price":%q`,
		name, budget, exampleGridStops[name])
}

func exampleGridStart(name, budget string) string {
	return `{"symbols":["XRPUSDT.P"],"trading":{` + exampleGridTerms(name, budget) + `}}`
}

func startsExampleGrid(name string) step {
	return userSends("POST /symbols/start", exampleGridStart(name, "1000"))
}

func userLimits(budget, dailyLoss string) step {
	return userSends("PUT /limits", fmt.Sprintf(`{"assets":{"USDT":{"budget":%q,"daily_loss":%q}}}`, budget, dailyLoss))
}

// realAccountRun is a cluster with a real futures account, and limits that suit the grids.
type realAccountRun struct {
	*problemRun
	config node.Config // of a node
}

func startRealAccount(t *testing.T, p problemCase) *realAccountRun {
	a := new(realAccountRun)
	p.futures, p.adds = true, true
	p.configure = func(r *problemRun, c *node.Config) {
		if p.okx {
			c.Exchange = strings.TrimPrefix(c.Exchange, "okx-futures+")
			atFutures("okx-futures")(r, c)
			at := okx.At(c.RESTURL)
			c.StreamURL, c.APIURL = at.StreamURL, at.APIURL
			c.APIPassphrase = okxserver.DefaultPassphrase
		} else {
			atFutures("binance-futures")(r, c)
		}
		a.config = *c
	}
	a.problemRun = startProblemRun(t, p)
	steps{timePasses(10 * time.Second), userLimits("1000", "300")}.run(a.problemRun)
	return a
}

// report returns the request that gives the cluster a report of its account.
func (a *realAccountRun) report(result, safetyOrders string) string {
	hash := registry.AccountHash(a.config.Exchange, a.exchange.engine.Account("hedgehog").ID)
	return fmt.Sprintf("POST /allow-real-money?unverified=true&report_account=%s&report_result=%s&report_safety_orders=%s",
		hash, result, safetyOrders)
}

// verify checks the account with real orders while the price swings, and returns the request with the report, and the answer about
// partial sales.
func (a *realAccountRun) verify() (string, exchange.PartialSaleCheck) {
	entry, err := a.config.ClientConfig()
	a.must(err)
	entry.Config.Dial = networkOf(a.t).Dial
	target, closeIdle, err := verify.NewTarget(entry, slog.New(slog.DiscardHandler))
	a.must(err)
	defer closeIdle()
	target.Symbol = a.spelled(future)
	target.Orders, target.Rounds = true, 3
	cost, err := verify.EstimateCost(a.t.Context(), target.Exchange, target.Symbol)
	a.must(err)
	target.Confirmed = &cost

	var results []verify.Result
	result := "passed"
	ended := make(chan error)
	go func() {
		ended <- verify.Run(a.t.Context(), target, func(r verify.Result) {
			a.t.Logf("%+v", r)
			results = append(results, r)
			if r.Essential() && len(r.Differences) > 0 {
				result = "different"
			} else if r.Essential() && r.Skipped != "" && result == "passed" {
				result = "incomplete"
			}
		})
	}()
	for i := 0; ; i++ {
		select {
		case err := <-ended:
			a.must(err)
			a.price.Store("0.5")
			a.contracts.mu.Lock()
			a.contracts.entries = nil // the rules for the cluster's orders must not count those of the check
			a.contracts.mu.Unlock()
			return a.report(result, string(verify.SafetyOrderResult(results))), verify.PartialSaleResult(results)
		case <-time.After(2 * time.Second):
			a.price.Store(fmt.Sprint("0.", 5020-i%5*5))
		}
	}
}

// wantGridsRefused tries each way to start the two strategies.
func (r *problemRun) wantGridsRefused(texts ...string) {
	r.t.Helper()
	for name := range exampleGridStops {
		terms := exampleGridTerms(name, "1000")
		for _, request := range [][2]string{
			{"POST /symbols/start", exampleGridStart(name, "1000")},
			{"POST /dry-run/symbols/start", exampleGridStart(name, "1000")},
			{"PATCH /symbols/XRPUSDT.P", `{"book":"mine","trading":{"status":"on",` + terms + `}}`},
		} {
			r.wantAnswer(request[0], request[1], http.StatusBadRequest, texts...)
		}
	}
}

func TestGridsTakeNoRealMoneyAndTheirAnswerLeavesDCAAlone(t *testing.T) {
	for name, c := range map[string]struct {
		okx    bool
		faults binanceserver.Faults
		answer exchange.PartialSaleCheck
	}{
		"Binance":                     {answer: exchange.PartialSalesPassed},
		"OKX":                         {okx: true, answer: exchange.PartialSalesPassed},
		"Binance, losses from margin": {faults: binanceserver.Faults{LossesFromMargin: true}, answer: exchange.PartialSalesDifferent},
		"OKX, losses from margin":     {true, binanceserver.Faults{LossesFromMargin: true}, exchange.PartialSalesDifferent},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				a := startRealAccount(t, problemCase{okx: c.okx})
				r := a.problemRun
				exchangeFails(func(f *binanceserver.Faults) { *f = c.faults })(r)
				r.wantGridsRefused("take no real money", "demo account")
				report, answer := a.verify()
				if answer != c.answer {
					t.Errorf("the answer about partial sales is %q, want %q", answer, c.answer)
				}
				steps{userSends(report, ""), timePasses(time.Minute)}.run(r)
				r.wantGridsRefused("take no real money", "demo account")
				startsRealDCA("dca")(r)
				r.awaitEntry()
			})
		})
	}
}

// holdsLots waits for a number of the lots of grid-long, with their stop. A lot is 980 / (10 × 0.45 / 3 + 0.45).
func holdsLots(n int64) step {
	return exchangeHas(decimal.RequireFromString("502.5").Mul(decimal.NewFromInt(n)).String(), 1)
}

// For a budget of 1000 at leverage 3, a daily loss of 210 suits only the short grid.
func TestLimitsRefuseAGridOrLetItReachItsLastLevel(t *testing.T) {
	for name, c := range map[string]struct {
		okx         bool
		dailyLoss   string
		begin, step string
	}{
		"grid-long":  {dailyLoss: "260", begin: "0.5495", step: "-0.01"},
		"grid-short": {okx: true, dailyLoss: "210", begin: "0.4505", step: "0.01"},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{futures: true, adds: true, okx: c.okx})
				start := exampleGridStart(name, "1000")
				steps{timePasses(10 * time.Second), priceMoves(c.begin), userLimits("500", "105")}.run(r)
				r.wantAnswer("POST /symbols/start", start, http.StatusBadRequest, "last levels", "limits set --asset USDT --budget 1000")
				userLimits("1000", "210")(r)
				if c.dailyLoss != "210" { // 502.5 × (0.01 + … + 0.09) and the fees
					r.wantAnswer("POST /symbols/start", start, http.StatusBadRequest, "the grid loses 227.", "--daily-loss "+c.dailyLoss)
					userLimits("1000", c.dailyLoss)(r)
				}
				steps{timePasses(2 * time.Second), startsExampleGrid(name)}.run(r)
				price := decimal.RequireFromString(c.begin)
				for range 10 {
					price = price.Add(decimal.RequireFromString(c.step))
					steps{priceMoves(price.String()), timePasses(15 * time.Second)}.run(r)
				}
				if fills := r.contracts.of(sim.JournalFill); len(fills) != 10 || !fills[9].Quantity.Equal(fills[0].Quantity) {
					t.Errorf("fills %+v, want ten equal ones", fills)
				}
			})
		})
	}
}

// The trader asks the log again every 32 seconds, since another book or the user can end the cause.
func TestAGridsRefusedEntryIsReportedOnceAndNeverSent(t *testing.T) {
	for kind, limits := range map[string]string{
		"budget":     `{"assets":{"USDT":{"budget":"450","daily_loss":"300"}}}`,
		"daily loss": `{"assets":{"USDT":{"budget":"1000","daily_loss":"10"}}}`,
		"leverage":   `{"leverage":2,"assets":{"USDT":{"budget":"1000","daily_loss":"300"}}}`,
	} {
		t.Run(kind, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{futures: true, adds: true})
				steps{
					timePasses(10 * time.Second), priceMoves("0.495"), timePasses(2 * time.Second),
					startsExampleGrid("grid-long"), holdsLots(5), timePasses(5 * time.Second), userSends("PUT /limits", limits),
				}.run(r)
				orders := len(r.contracts.of(sim.JournalOrder))
				steps{priceMoves("0.485"), timePasses(5 * time.Minute)}.run(r)
				if refused := r.nodes["n1"].scrape(t).value("hedgehog_orders_refused_total", kind); refused < 1 || refused > 17 {
					t.Errorf("%v refusals in five minutes, want 1 to 17", refused)
				}
				if sent := len(r.contracts.of(sim.JournalOrder)) - orders; sent > 0 {
					t.Errorf("the exchange got %d orders", sent)
				}
				r.received("")
				alerts := slices.DeleteFunc(r.inbox, func(line string) bool { return !strings.Contains(line, kind) })
				if len(alerts) != 1 {
					t.Errorf("want one alert about the limit, got %q", alerts)
				}
			})
		})
	}
}
