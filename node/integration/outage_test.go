package integration_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

func coinSymbols(count int) (symbols []string) {
	for n := range count {
		symbols = append(symbols, fmt.Sprintf("COIN%cUSDT", 'A'+n))
	}
	return symbols
}

func (r *problemRun) startDCA(symbols []string) {
	for _, symbol := range symbols {
		userSends("PATCH /symbols/"+symbol,
			`{"streaming":true,"book":"dca","trading":{"strategy":"dca","status":"on","budget":"200","stop_loss":"0.15"}}`)(r)
	}
}

// wantOnly checks the beginnings of all lines that have arrived since the last call.
func (r *problemRun) wantOnly(lines ...string) {
	r.t.Helper()
	r.received("")
	if !slices.EqualFunc(r.inbox, lines, strings.HasPrefix) {
		r.t.Errorf("alerts\n%s\nwant\n%s", strings.Join(r.inbox, "\n"), strings.Join(lines, "\n"))
	}
	r.inbox = nil
}

func TestOutageOfTheExchangeSendsOneMessage(t *testing.T) {
	for name, c := range map[string]struct {
		nodes   int
		route   routeMode
		halfway steps
	}{
		"refused":     {1, routeRefused, nil},
		"silent":      {1, routeSilent, nil},
		"restart":     {1, routeRefused, steps{nodeStops("n1"), func(r *problemRun) { r.open("n1") }}},
		"three nodes": {3, routeRefused, nil},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{nodes: c.nodes, others: coinSymbols(10)})
				withTrailing.run(r)
				r.startDCA(coinSymbols(10))
				time.Sleep(40 * time.Second)
				r.wantOnly()

				const anyHeader = ""
				alert, solved := []string{anyHeader}, []string{anyHeader}
				for _, f := range r.faults {
					f.route.set(c.route)
					alert, solved = append(alert, "CRITICAL: exchange n"), append(solved, "Solved: exchange n")
				}
				time.Sleep(45 * time.Second)
				c.halfway.run(r)
				time.Sleep(45 * time.Second)
				r.wantOnly(append(alert, "Positions without a stop order at the exchange: XRPUSDT/manual/0.")...)
				overview := string(r.request("GET /overview", "", http.StatusOK))
				for _, kind := range []string{"exchange", "silent symbol", "unprotected"} {
					if c.halfway == nil && !strings.Contains(overview, `"kind":"`+kind+`"`) {
						t.Errorf("the API lacks the problem %q", kind)
					}
				}

				for _, f := range r.faults {
					f.route.set(routeOpen)
				}
				time.Sleep(100 * time.Second)
				r.wantOnly(solved...)
			})
		})
	}
}

func TestProblemThatOutlastsAnOutageIsReported(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{})
		steps{
			withTrailing.run, routeBecomes(routeRefused), timePasses(90 * time.Second), noAlert("CRITICAL: silent symbol"),
			routeBecomes(routeNoStreams), timePasses(30 * time.Second),
			alertArrives("CRITICAL: silent symbol XRPUSDT"), alertArrives("WARNING: stream n1"), alertArrives("Solved: exchange n1"),
		}.run(r)
	})
}

func TestOwnPacingRaisesNoAlert(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{others: coinSymbols(20)})
		r.startDCA(coinSymbols(20))
		paced := false
		for range 90 {
			time.Sleep(time.Second)
			for _, symbol := range coinSymbols(20) {
				paced = paced || strings.Contains(string(r.request("GET /why?name="+symbol, "", http.StatusOK)), orderLimitText)
			}
		}
		if !paced {
			t.Error("the API has shown no delayed order")
		}
		r.wantOnly()
	})
}
