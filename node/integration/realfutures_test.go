package integration_test

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange/okx"
	"hedgehog/exchange/registry"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node"
	"hedgehog/node/alerts/telegramtest"
	"hedgehog/node/api"
)

var (
	startsHedge = userSends("POST /baskets/hedge/start", `{"symbols":["XRPUSDT.P"],"trading":{"budget":"100","leverage":3,"stop_loss":"0.05"}}`)
	hedgeEnters = userSends("POST /baskets/hedge/signals", `{"request_id":"s1","weights":{"XRPUSDT.P":"1"}}`)
)

// allowing returns the path that allows real money with a report of the run's account.
func (r *problemRun) allowing(result string) string {
	return "/allow-real-money?report_result=" + result + "&report_account=" +
		registry.AccountHash("binance-futures", r.exchange.engine.Account("hedgehog").ID)
}

// awaitEntry waits until the exchange has a position with a stop.
func (r *problemRun) awaitEntry() {
	r.t.Helper()
	for range 90 {
		if size, stops := r.contracts.state(future); size != "0" && len(stops) > 0 {
			return
		}
		time.Sleep(time.Second)
	}
	r.t.Fatal("no position with a stop")
}

func startRealFutures(t *testing.T) *problemRun {
	r := startProblemRun(t, problemCase{futures: true, configure: atFutures("binance-futures")})
	steps{timePasses(5 * time.Second), userBounds("USDT"), userSends("POST "+r.allowing("passed"), ""), startsHedge}.run(r)
	return r
}

func TestRealFuturesNeedEachCondition(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		kinds := []string{"critical"}
		r := startProblemRun(t, problemCase{nodes: 3, futures: true, configure: func(r *problemRun, c *node.Config) {
			atFutures("binance-futures")(r, c)
			if c.Name == "n3" {
				c.Alerts.Kinds = kinds
			}
		}})
		refused := func(path, advice string) {
			t.Helper()
			r.wantAnswer("POST "+path, "", http.StatusConflict, advice)
			time.Sleep(2 * time.Second)
			r.wantNoOrders()
		}
		allow := r.allowing("passed")
		steps{userBounds("USDT"), startsHedge, hedgeEnters}.run(r)
		refused(allow, "alert-kinds lack warning")
		r.stop("n3")
		kinds = []string{"critical", "warning"}
		r.start("n3")
		for _, only := range []string{"budget", "drawdown"} {
			userSends("PUT /limits", `{"assets":{"USDT":{"`+only+`":"500"}}}`)(r)
			refused(allow, "hedgehog limits set --asset USDT")
		}
		userBounds("USDT")(r)
		refused("/allow-real-money?unverified=true", "--report report.json")
		refused("/allow-real-money?report_result=passed", "without --orders")
		refused(allow+"0", "another account")
		refused(r.allowing("incomplete"), "incomplete")
		refused(r.allowing("different"), "stops may fail")
		r.telegram.Fail("sendMessage", telegramtest.Failure{Status: http.StatusBadRequest, Description: "chat not found"})
		refused(allow, "no service has accepted a test alert")
		r.telegram.Fail("sendMessage", telegramtest.Failure{})

		r.wantAnswer("POST /dry-run"+allow, "", http.StatusOK, "hedge: opens",
			"not run Hedgehog against Binance's futures or TradingView", "worth 1500 USDT", "all 500 USDT")
		r.wantNoOrders()
		if r.received("This is a test alert") {
			t.Error("the dry run has sent an alert")
		}
		userSends("POST "+allow, "")(r)
		r.await("This is a test alert", time.Now())
		r.awaitEntry()
	})
}

func TestRealFuturesLimitEntriesButNoExits(t *testing.T) {
	for name, c := range map[string]struct {
		limits, advice string
		exit           step
	}{
		"no budget":     {`{"assets":{"USDT":{"daily_loss":"50"}}}`, "--asset USDT --budget", priceMoves("0.47")},
		"no loss limit": {`{"assets":{"USDT":{"budget":"500"}}}`, "--asset USDT --budget", userCloses},
		"another asset": {`{"assets":{"USDC":{"budget":"500","daily_loss":"50"}}}`, "--asset USDT --budget",
			userSends("POST /baskets/hedge/signals", `{"request_id":"s0","weights":{"XRPUSDT.P":"0"}}`)},
		"less leverage": {`{"leverage":2,"assets":{"USDT":{"budget":"500","drawdown":"50"}}}`, "limits set --leverage 3",
			userSends("POST /baskets/hedge/stop-now", `{"sell":true}`)},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startRealFutures(t)
				r.wantAnswer("PUT /limits", c.limits, http.StatusOK, "are refused")
				hedgeEnters(r)
				r.awaitWhy(future, c.advice)
				r.await("WARNING: order refused", time.Now().Add(time.Minute))
				r.wantNoOrders()

				userSends("PUT /limits", `{"leverage":3,"assets":{"USDT":{"budget":"500","drawdown":"50"}}}`)(r)
				r.awaitEntry()
				steps{userSends("PUT /limits", c.limits), timePasses(10 * time.Second)}.run(r)
				placed := len(r.contracts.of(sim.JournalOrder))
				steps{userSends("PATCH /baskets/hedge", `{"trading":{"stop_loss":"0.03"}}`), timePasses(10 * time.Second)}.run(r)
				if size, stops := r.contracts.state(future); size == "0" || len(stops) != 1 || len(r.contracts.of(sim.JournalOrder)) != placed+1 {
					t.Errorf("the position of %s has the stops %v, want one that has moved", size, stops)
				}
				steps{c.exit, timePasses(10 * time.Second)}.run(r)
				if size, stops := r.contracts.state(future); size != "0" || len(stops) > 0 {
					t.Errorf("a position of %s and the stops %v are left", size, stops)
				}
			})
		})
	}
}

// The permission stands for the report and the alerts. An older disk lacks it, and finds the position at the exchange.
func TestRealFuturesExitWithoutPermissionOrAlerts(t *testing.T) {
	for name, exit := range map[string]step{
		"stop-loss": priceMoves("0.47"), "halt": userCloses,
		"signal": userSends("POST /baskets/hedge/signals", `{"request_id":"s0","weights":{"XRPUSDT.P":"0"}}`),
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				passFullHour()
				silent := false
				r := startProblemRun(t, problemCase{futures: true, configure: func(r *problemRun, c *node.Config) {
					atFutures("binance-futures")(r, c)
					if silent {
						c.Alerts.TelegramToken, c.Alerts.TelegramChats = "", nil
					}
				}})
				steps{timePasses(5 * time.Second), userBounds("USDT"), startsHedge, hedgeEnters, timePasses(5 * time.Second), nodeStops("n1")}.run(r)
				r.wantNoOrders()
				older := t.TempDir()
				r.must(os.CopyFS(older, os.DirFS(r.dirs["n1"])))
				steps{nodeStarts("n1"), timePasses(10 * time.Second), userSends("POST "+r.allowing("passed"), "")}.run(r)
				r.awaitEntry()
				r.stop("n1")
				r.dirs["n1"], silent = older, true
				steps{nodeStarts("n1"), timePasses(90 * time.Second), exchangeHas("599.1", 1)}.run(r)
				r.wantAnswer("GET /overview", "", http.StatusOK, "real money are not allowed yet", "no alert service")

				placed := len(r.contracts.of(sim.JournalOrder))
				steps{userSends("PATCH /baskets/hedge", `{"trading":{"stop_loss":"0.03"}}`), timePasses(10 * time.Second), exchangeHas("599.1", 1)}.run(r)
				if got := len(r.contracts.of(sim.JournalOrder)) - placed; got != 1 {
					t.Errorf("%d new orders, want a stop that has moved", got)
				}
				steps{
					exit, exchangeHas("0", 0), userResumes, priceMoves("0.5"),
					userSends("POST /baskets/hedge/signals", `{"request_id":"s2","weights":{"XRPUSDT.P":"-1"}}`), timePasses(time.Minute),
				}.run(r)
				if fills := r.contracts.of(sim.JournalFill); len(fills) != 2 {
					t.Errorf("fills %+v, want one entry and its exit", fills)
				}
			})
		})
	}
}

func TestRealLeverageIsAtMostThreeUntilRaised(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{futures: true, configure: atFutures("binance-futures")})
		const more, advice = `{"trading":{"leverage":4}}`, "4 is above the limit of 3"
		steps{timePasses(5 * time.Second), userBounds("USDT"), userSends("POST "+r.allowing("passed"), "")}.run(r)
		r.wantAnswer("PATCH /symbols/"+future, `{"book":"trend","trading":{"status":"on","leverage":4}}`, http.StatusBadRequest, advice)
		startsHedge(r)
		r.wantAnswer("PATCH /baskets/hedge", more, http.StatusBadRequest, advice)
		r.wantAnswer("POST /baskets/hedge/start", more, http.StatusBadRequest, advice)
		// The second request is that of an earlier client, which does not know the leverage limit.
		steps{userSends("PUT /limits", `{"leverage":4}`), userBounds("USDT"), userSends("PATCH /baskets/hedge", more), hedgeEnters}.run(r)
		r.awaitPerpetual("open at 4×", func(p *api.Position) bool { return isProtected(p) && p.Leverage == 4 })
	})
}

func TestRealFuturesAskForPatienceUntilTheAccountIsRead(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{futures: true, configure: func(r *problemRun, c *node.Config) {
			atFutures("binance-futures")(r, c)
			r.faults["n1"].route.set(routeNoBalance)
		}})
		steps{timePasses(time.Second), userBounds("USDT")}.run(r)
		allow := "POST " + r.allowing("passed")
		r.wantAnswer(allow, "", http.StatusConflict, "has not read the account yet: try again")
		steps{routeBecomes(routeOpen), timePasses(time.Minute), userSends(allow, ""), startsHedge, hedgeEnters}.run(r)
		r.awaitEntry()
	})
}

func TestRefusedEntriesUseUpNoOrdersOfTheMinute(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startRealFutures(t)
		time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(time.Minute)))
		const limits = `{"orders_per_minute":2,"assets":{"USDT":{"budget":"500"%s}}}`
		steps{userSends("PUT /limits", fmt.Sprintf(limits, "")), hedgeEnters, timePasses(10 * time.Second)}.run(r)
		r.wantNoOrders()
		steps{userSends("PUT /limits", fmt.Sprintf(limits, `,"drawdown":"50"`)), exchangeHas("599.1", 1)}.run(r)
	})
}

func TestRealFuturesAtOKXAlsoNeedUnverified(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const name = "okx-eea-futures"
		r := startProblemRun(t, problemCase{futures: true, okx: true, configure: func(r *problemRun, c *node.Config) {
			c.Exchange = strings.TrimPrefix(c.Exchange, "okx-futures+")
			atFutures(name)(r, c)
			at := okx.At(c.RESTURL)
			c.StreamURL = at.StreamURL
			c.APIURL = at.APIURL
			c.APIPassphrase = okxserver.DefaultPassphrase
		}})
		refused := func(request, advice string) {
			t.Helper()
			r.wantAnswer(request, "", http.StatusConflict, advice)
			time.Sleep(2 * time.Second)
			r.wantNoOrders()
		}
		report := "/allow-real-money?report_result=passed&report_account=" + registry.AccountHash(name, r.exchange.engine.Account("hedgehog").ID)
		allow := report + "&unverified=true"
		time.Sleep(5 * time.Second)
		refused("POST "+allow, "limits set --asset USDC")
		steps{
			userBounds("USDT"),
			userSends("POST /baskets/hedge/start", `{"symbols":["XRP-USDT.P"],"trading":{"budget":"100","leverage":3}}`),
			userSends("PUT /limits", `{"leverage":2,"assets":{"USDT":{"budget":"500","drawdown":"50"}}}`),
			userSends("POST /baskets/hedge/signals", `{"request_id":"s1","weights":{"XRP":"1"}}`),
		}.run(r)
		refused("POST "+report, "accept the risk")
		refused("POST /allow-real-money?unverified=true", "--report report.json --unverified")
		r.telegram.Fail("sendMessage", telegramtest.Failure{Status: http.StatusBadRequest, Description: "chat not found"})
		refused("POST "+allow, "no service has accepted a test alert")
		r.telegram.Fail("sendMessage", telegramtest.Failure{})
		r.wantAnswer("POST "+allow, "", http.StatusOK, "not run Hedgehog against OKX", "exists before its stop")
		r.awaitWhy("XRP-USDT.P", "limits set --leverage 3")
		r.wantNoOrders()
		userSends("PUT /limits", `{"leverage":3,"assets":{"USDT":{"budget":"500","drawdown":"50"}}}`)(r)
		r.awaitEntry()
	})
}
