package integration_test

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange/sim"
)

const (
	dcaTerms     = `"strategy":"%s","budget":"400","leverage":2`
	reportAdvice = "hedgehog exchange verify --exchange binance-futures --orders"
)

// reporting returns the request that gives the cluster a passed report with a result about safety orders.
func (r *problemRun) reporting(safetyOrders string) string {
	return "POST " + r.allowing("passed") + "&report_safety_orders=" + safetyOrders
}

func startsRealDCA(name string) step {
	return userSends("POST /symbols/start", fmt.Sprintf(`{"symbols":[%q],"trading":{`+dcaTerms+`}}`, future, name))
}

// wantDCARefused tries each way to start the two strategies.
func (r *problemRun) wantDCARefused(texts ...string) {
	r.t.Helper()
	for _, name := range []string{"dca", "dca-short"} {
		terms := fmt.Sprintf(dcaTerms, name)
		for _, request := range [][2]string{
			{"POST /symbols/start", `{"symbols":["XRPUSDT.P"],"trading":{` + terms + `}}`},
			{"POST /symbols/start", `{"symbols":["XRPUSDT.P"],"dry_run":true,"trading":{` + terms + `}}`},
			{"PATCH /symbols/XRPUSDT.P", `{"book":"mine","trading":{"status":"on",` + terms + `}}`},
			{"PATCH /symbols/XRPUSDT.P", `{"book":"` + name + `","trading":{"status":"on","budget":"400"}}`},
			{"POST /baskets/deals/start", `{"symbols":["XRPUSDT.P"],"trading":{` + terms + `}}`},
		} {
			r.wantAnswer(request[0], request[1], http.StatusBadRequest, texts...)
		}
	}
}

func TestRealSafetyOrdersNeedTheirAnswersInAReport(t *testing.T) {
	for _, name := range []string{"dca", "dca-short"} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{nodes: 3, futures: true, configure: atFutures("binance-futures")})
				steps{timePasses(5 * time.Second), userBounds("USDT")}.run(r)
				r.wantDCARefused(reportAdvice)
				r.wantAnswer("POST "+r.allowing("passed"), "", http.StatusOK, "no report of this account has answered", reportAdvice)
				r.wantDCARefused(reportAdvice, "allow-real-money --report report.json")

				r.wantAnswer(r.reporting("incomplete"), "", http.StatusOK, "not all questions about safety orders have an answer")
				r.wantAnswer(r.reporting("anything"), "", http.StatusOK, reportAdvice)
				r.wantAnswer(strings.Replace(r.reporting("passed"), "result=passed", "result=different", 1), "", http.StatusOK, reportAdvice)
				r.wantAnswer("POST "+r.allowing("passed")+"0&report_safety_orders=passed", "", http.StatusConflict, "another account")
				r.request(strings.Replace(r.reporting("passed"), "POST ", "POST /dry-run", 1), "", http.StatusOK)
				r.wantDCARefused(reportAdvice)

				r.wantAnswer(r.reporting("blocked"), "", http.StatusOK, "block each other")
				r.wantDCARefused("a position could stay open past its stop", "choose another strategy")
				r.wantNoOrders()

				steps{userSends(r.reporting("passed"), ""), userSends(r.reporting("incomplete"), ""), startsRealDCA(name)}.run(r)
				r.awaitEntry()
			})
		})
	}
}

func TestARunningStrategyCannotBecomeRealDCAWithoutAReport(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{futures: true, configure: atFutures("binance-futures")})
		steps{timePasses(5 * time.Second), userBounds("USDT"), userSends("POST "+r.allowing("passed"), "")}.run(r)
		const trend, change = `"strategy":"trend","budget":"400","leverage":2`, `"trading":{"strategy":"dca"}`
		userSends("PATCH /symbols/"+future, `{"book":"mine","trading":{"status":"on",`+trend+`}}`)(r)
		r.wantAnswer("PATCH /symbols/"+future, `{"book":"mine",`+change+`}`, http.StatusBadRequest, reportAdvice)
	})
}

func TestFailedAnswersAboutSafetyOrdersLeaveOtherStrategiesAlone(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{futures: true, configure: atFutures("binance-futures")})
		steps{timePasses(5 * time.Second), userBounds("USDT"), userSends(r.reporting("blocked"), ""), startsHedge, hedgeEnters}.run(r)
		r.awaitEntry()
	})
}

func TestAFailedReportEndsTheEntriesOfRealDCAButNotItsExits(t *testing.T) {
	basket := userSends("POST /baskets/deals/start", fmt.Sprintf(`{"symbols":["XRPUSDT.P"],"trading":{`+dcaTerms+`}}`, "dca"))
	for name, start := range map[string]step{"book": startsRealDCA("dca"), "basket": basket} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{futures: true, configure: atFutures("binance-futures")})
				steps{timePasses(5 * time.Second), userBounds("USDT"), userSends(r.reporting("passed"), ""), start}.run(r)
				r.awaitEntry()
				steps{userSends(r.reporting("different"), ""), priceMoves("0.49"), timePasses(10 * time.Second)}.run(r)
				r.awaitWhy(future, "need a passed check of this account")
				steps{priceMoves("0.52"), timePasses(time.Minute), priceMoves("0.521"), exchangeHas("0", 0)}.run(r)
				if fills := r.contracts.of(sim.JournalFill); len(fills) != 2 {
					t.Errorf("fills %+v, want the first entry and its sale", fills)
				}
				steps{userSends(r.reporting("passed"), ""), timePasses(time.Minute), priceMoves("0.522")}.run(r)
				r.awaitEntry()
			})
		})
	}
}

func TestALaterReportWithAnyDifferenceEndsRealDCA(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{futures: true, configure: atFutures("binance-futures")})
		steps{timePasses(5 * time.Second), userBounds("USDT"), userSends(r.reporting("passed"), "")}.run(r)
		failed := strings.Replace(r.reporting("incomplete"), "result=passed", "result=different", 1)
		r.wantAnswer(failed, "", http.StatusOK, "stops may fail")
		r.wantDCARefused("could be left without a stop", reportAdvice)
	})
}

func TestAnOlderDiskLacksTheAnswersAboutSafetyOrders(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{futures: true, configure: atFutures("binance-futures")})
		steps{timePasses(5 * time.Second), userBounds("USDT"), userSends("POST "+r.allowing("passed"), ""), nodeStops("n1")}.run(r)
		older := t.TempDir()
		r.must(os.CopyFS(older, os.DirFS(r.dirs["n1"])))
		restart := steps{nodeStarts("n1"), timePasses(10 * time.Second)}
		restart.run(r)
		steps{userSends(r.reporting("passed"), ""), nodeStops("n1")}.run(r)
		restart.run(r)
		r.wantAnswer("GET /account", "", http.StatusOK, `"safety_orders":"passed"`)
		r.stop("n1")
		r.dirs["n1"] = older
		restart.run(r)
		r.wantDCARefused(reportAdvice)
	})
}

func TestAReportBesideThePreviousReleaseAllowsWhatItAllowedThere(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{nodes: 3, previous: "n1", futures: true, configure: atFutures("binance-futures")})
		steps{timePasses(10 * time.Second), userBounds("USDT")}.run(r)
		r.wantAnswer(r.reporting("passed"), "", http.StatusOK, `"safety_orders":"passed"`)
		steps{startsHedge, hedgeEnters}.run(r)
		r.awaitEntry()
	})
}
