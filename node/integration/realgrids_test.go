package integration_test

import (
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx"
	"hedgehog/exchange/registry"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/exchange/verify"
	"hedgehog/node"
)

// realGridStops are the stop prices of the manual's examples, whose prices are divided by 200.
var realGridStops = map[string]string{"grid-long": "0.43", "grid-short": "0.57"}

func realGridTerms(name, budget string) string {
	return fmt.Sprintf(`"strategy":%q,"budget":%q,"leverage":3,"params":{"lower":"0.45","upper":"0.55"},"stop_price":%q`,
		name, budget, realGridStops[name])
}

func realGridStart(name, budget string) string {
	return `{"symbols":["XRPUSDT.P"],"trading":{` + realGridTerms(name, budget) + `}}`
}

func startsRealGrid(name string) step {
	return userSends("POST /symbols/start", realGridStart(name, "1000"))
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
func (a *realAccountRun) report(result, safetyOrders, partialSales string) string {
	hash := registry.AccountHash(a.config.Exchange, a.exchange.engine.Account("hedgehog").ID)
	return fmt.Sprintf("POST /allow-real-money?unverified=true&report_account=%s&report_result=%s&report_safety_orders=%s"+
		"&report_partial_sales=%s", hash, result, safetyOrders, partialSales)
}

// verify checks the account with real orders while the price swings, and returns the request with the report.
func (a *realAccountRun) verify() string {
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
			return a.report(result, string(verify.SafetyOrderResult(results)), string(verify.PartialSaleResult(results)))
		case <-time.After(2 * time.Second):
			a.price.Store(fmt.Sprint("0.", 5020-i%5*5))
		}
	}
}

// wantGridsRefused tries each way to start the two strategies.
func (r *problemRun) wantGridsRefused(texts ...string) {
	r.t.Helper()
	for name := range realGridStops {
		terms := realGridTerms(name, "1000")
		for _, request := range [][2]string{
			{"POST /symbols/start", realGridStart(name, "1000")},
			{"POST /dry-run/symbols/start", realGridStart(name, "1000")},
			{"PATCH /symbols/XRPUSDT.P", `{"book":"mine","trading":{"status":"on",` + terms + `}}`},
		} {
			r.wantAnswer(request[0], request[1], http.StatusBadRequest, texts...)
		}
	}
}

func TestVerifyLeadsToARealGridOnlyIfTheExchangeBehaves(t *testing.T) {
	const gridsOnly, withDCA = ": grid-long and grid-short get no real money", "dca, dca-short, grid-long and grid-short get no real money"
	for name, c := range map[string]struct {
		okx     bool
		faults  binanceserver.Faults
		grid    string
		refusal string
	}{
		"Binance":                     {grid: "grid-long"},
		"OKX":                         {okx: true, grid: "grid-short"},
		"Binance, losses from margin": {faults: binanceserver.Faults{LossesFromMargin: true}, refusal: gridsOnly},
		"OKX, losses from margin":     {okx: true, faults: binanceserver.Faults{LossesFromMargin: true}, refusal: gridsOnly},
		"OKX, oversized stops fail":   {okx: true, faults: binanceserver.Faults{OversizedStopsFail: true}, refusal: withDCA},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				a := startRealAccount(t, problemCase{okx: c.okx})
				r := a.problemRun
				exchangeFails(func(f *binanceserver.Faults) { *f = c.faults })(r)
				r.wantGridsRefused("hedgehog exchange verify --exchange "+a.config.Exchange, "allow-real-money --report")
				if c.refusal == withDCA { // the account has passed before
					userSends(a.report("passed", "passed", "passed"), "")(r)
				}
				steps{userSends(a.verify(), ""), timePasses(time.Minute)}.run(r)
				switch c.refusal {
				case withDCA:
					r.wantGridsRefused(withDCA, "could be left without a stop")
					return
				case gridsOnly:
					r.wantGridsRefused(gridsOnly, "could be liquidated before its stop", "choose another strategy")
					startsRealDCA("dca")(r)
				default:
					startsRealGrid(c.grid)(r)
				}
				r.awaitEntry()
			})
		})
	}
}

func TestRealGridsNeedEachAnswerOfOneReport(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := startRealAccount(t, problemCase{})
		r := a.problemRun
		const unasked = "no report of this account has answered the question about partial sales"
		r.wantAnswer(a.report("passed", "passed", ""), "", http.StatusOK, unasked, reportAdvice) // as from release 0.15
		r.wantAnswer(a.report("passed", "passed", "incomplete"), "", http.StatusOK, "partial sales has no answer", reportAdvice)
		for _, request := range []string{
			a.report("passed", "passed", "anything"), a.report("incomplete", "passed", "passed"), a.report("passed", "incomplete", "passed"),
			a.report("passed", "", "passed"), strings.Replace(a.report("passed", "passed", "passed"), "POST ", "POST /dry-run", 1),
		} {
			userSends(request, "")(r)
		}
		other := strings.Replace(a.report("passed", "passed", "passed"), "report_account=", "report_account=0", 1)
		r.wantAnswer(other, "", http.StatusConflict, "another account")
		r.wantGridsRefused(unasked, reportAdvice)
		r.wantNoOrders()
		startsRealDCA("dca")(r)
		r.awaitEntry()
	})
}

func TestAWrongAnswerAboutPartialSalesEndsARealGridsEntriesButNotItsSales(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := startRealAccount(t, problemCase{})
		r := a.problemRun
		steps{
			userSends(a.report("passed", "passed", "passed"), ""), userSends(a.report("passed", "passed", ""), ""),
			priceMoves("0.495"), timePasses(2 * time.Second), startsRealGrid("grid-long"), a.holdsLots(5),
			userSends(a.report("passed", "passed", "different"), ""), priceMoves("0.485"),
			whySays("grid-long and grid-short need a passed check of this account"), a.holdsLots(5),
			priceMoves("0.511"), a.holdsLots(4),
			userSends(a.report("passed", "passed", "passed"), ""), priceMoves("0.485"), timePasses(2 * time.Minute), a.holdsLots(6),
		}.run(r)
	})
}

// holdsLots waits for a number of the lots of grid-long, with their stop. A lot is 980 / (10 × 0.45 / 3 + 0.45).
func (a *realAccountRun) holdsLots(n int64) step {
	return exchangeHas(decimal.RequireFromString("502.5").Mul(decimal.NewFromInt(n)).String(), 1)
}

func TestAReportBesideThePreviousReleaseLeavesOutTheAnswerForGrids(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		a := startRealAccount(t, problemCase{nodes: 3, previous: "n1"})
		r := a.problemRun
		r.wantAnswer(a.report("passed", "passed", "passed"), "", http.StatusOK,
			`"safety_orders":"passed"`, "not stored yet", "upgrade node n1")
		if account := string(r.request("GET /account", "", http.StatusOK)); strings.Contains(account, "partial_sales") {
			t.Errorf("the account is %s", account)
		}
		r.faults["n1"].previous = false
		steps{nodeStops("n1"), nodeStarts("n1"), timePasses(time.Minute)}.run(r)
		r.wantGridsRefused("partial sales")
		steps{userSends(a.report("passed", "passed", "passed"), ""), startsRealGrid("grid-long")}.run(r)
		r.awaitEntry()
	})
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
				a := startRealAccount(t, problemCase{okx: c.okx})
				r := a.problemRun
				start := realGridStart(name, "1000")
				steps{userSends(a.report("passed", "passed", "passed"), ""), priceMoves(c.begin), userLimits("500", "105")}.run(r)
				r.wantAnswer("POST /symbols/start", start, http.StatusBadRequest, "last levels", "limits set --asset USDT --budget 1000")
				userLimits("1000", "210")(r)
				if c.dailyLoss != "210" { // 502.5 × (0.01 + … + 0.09) and the fees
					r.wantAnswer("POST /symbols/start", start, http.StatusBadRequest, "the grid loses 227.", "--daily-loss "+c.dailyLoss)
					userLimits("1000", c.dailyLoss)(r)
				}
				steps{timePasses(2 * time.Second), startsRealGrid(name)}.run(r)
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
				a := startRealAccount(t, problemCase{})
				r := a.problemRun
				steps{
					userSends(a.report("passed", "passed", "passed"), ""), priceMoves("0.495"), timePasses(2 * time.Second),
					startsRealGrid("grid-long"), a.holdsLots(5), timePasses(5 * time.Second), userSends("PUT /limits", limits),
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
