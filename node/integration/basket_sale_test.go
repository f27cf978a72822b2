package integration_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
)

func isSold(o sim.JournalEntry) bool { return o.Status == exchange.Filled && o.Side == exchange.Sell }

// Each holds two of three symbols. The script wants to buy all of them at every candle.
const (
	slottedBasket = `{"symbols":ALL,"hold":2,"trading":{"strategy":"mine","budget":"400","stop_loss":"0.1","pause":"0s"}}`
	twoWeights    = `{"weights":{"CAAX":"0.25","CABX":"0.25"},"drift":"0.01","trading":{"budget":"800","stop_loss":"0.1"}}`
)

func TestSaleOfABasketSurvivesAFailover(t *testing.T) {
	parallelIfThreads(t)
	for name, tt := range map[string]struct{ protocol, start string }{
		"basket": {"binance", slottedBasket}, "portfolio": {"binance", twoWeights}, "perpetuals": {"futures", slottedBasket},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := newFarRun(t, tt.protocol, 3, 1)
				time.Sleep(2 * time.Minute) // for candles
				c := startClusterWith(t, r.exchange, func(c *node.Config) {
					c.Exchange = map[string]string{"futures": "binance-futures+"}[tt.protocol] + r.exchange.url
				})
				crash := c.withCrashes()
				c.startAll("n1", "n2", "n3")
				r.testNode = c.nodes["n1"]
				r.send(addsScript.route, addsScript.body)
				r.send("POST /baskets/p/start", tt.start)
				r.until(func() bool { return r.symbolsWith(isBought) == 2 && r.symbolsWith(isStopAt(90)) == 2 })
				time.Sleep(5 * time.Second)
				bought, _, _ := strings.Cut(r.ordersText(), ", stop")

				e := r.effectsOf("POST /dry-run/baskets/p/stop-now", `{"sell":true}`)
				if len(e.Books) != 2 || len(e.Unknown) > 0 || e.Books[0].Sells.IsZero() || e.Books[1].Sells.IsZero() {
					t.Fatalf("forecast %q after it has %s", e.Lines(), bought)
				}
				crash(c.owners()[e.Books[0].Symbol]) // so only its successor can sell
				r.testNode = c.any()
				r.until(func() bool {
					status, _ := r.call("POST /baskets/p/stop-now", `{"sell":true}`)
					return status == http.StatusOK
				})
				r.until(func() bool { return r.symbolsWith(isSold) == 2 })
				time.Sleep(70 * time.Second)
				want := fmt.Sprintf("%s, sold %s, sold %s", bought, e.Books[0].Sells, e.Books[1].Sells)
				if got := r.ordersText(); got != want {
					t.Errorf("orders %q, want %q", got, want)
				}
				r.until(func() bool { return r.RemoveBasket(t.Context(), "p") == nil }) // perpetuals wait for their last bills
			})
		})
	}
}

func TestBasketIsRemovedOnlyWithoutPositionsAndKeepsItsHistory(t *testing.T) {
	for name, start := range map[string]string{"basket": slottedBasket, "portfolio": twoWeights} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := newFarRun(t, "binance", 3, 1)
				time.Sleep(2 * time.Minute)
				r.start().send(addsScript.route, addsScript.body)
				change := func(action, body string, stops int) {
					t.Helper()
					r.send("POST /baskets/p/"+action, body)
					time.Sleep(70 * time.Second)
					if got := r.symbolsWith(isOpen); got != stops {
						t.Fatalf("after %s %s: %s; want %d stops", action, body, r.ordersText(), stops)
					}
					if stops > 0 && r.RemoveBasket(t.Context(), "p") == nil {
						t.Fatalf("after %s %s, it was removed with its positions", action, body)
					}
				}
				change("start", start, 2)
				change("stop-now", `{"sell":true}`, 0)
				change("start", start, 2)
				change("stop", "", 2)
				change("stop-now", `{}`, 2)
				r.price.Store(110)
				change("stop-now", `{"sell":true}`, 0)

				history := func() string {
					report, err := r.ProfitReport(t.Context(), api.ReportQuery{})
					positions, unread := r.Positions(t.Context(), "", true)
					if err != nil || unread != nil || len(positions) < 4 {
						t.Fatal(len(positions), err, unread)
					}
					text := fmt.Sprint(len(positions))
					for _, row := range report.Whole.Totals {
						text += fmt.Sprintln("", row.Realized, row.BuyAndHold)
					}
					return text
				}
				before := history()
				if err := r.RemoveBasket(t.Context(), "p"); err != nil {
					t.Fatal(err)
				}
				if all, err := r.Baskets(t.Context()); err != nil || len(all) > 0 || history() != before {
					t.Errorf("baskets %v, error %v, history %s; want none and %s", all, err, history(), before)
				}
				change("start", start, 2)
			})
		})
	}
}

func TestStartOfASoldPortfolioWarnsThatItBuysNothing(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := newFarRun(t, "binance", 2, 1)
		r.start()
		for _, body := range []string{twoWeights, `{}`, twoWeights} {
			warnings := strings.Join(r.send("POST /baskets/p/start", body), " ")
			time.Sleep(20 * time.Second)
			if idle := r.symbolsWith(isOpen) == 0; idle != strings.Contains(warnings, "give --weights again") {
				t.Errorf("start with %s: warnings %q, orders %s", body, warnings, r.ordersText())
			}
			r.send("POST /baskets/p/stop-now", `{"sell":true}`)
			time.Sleep(20 * time.Second)
		}
	})
}

func TestExitOfAStoppedSymbolIsNotReportedAsDone(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := newFarRun(t, "binance", 2, 1)
		r.start().send("POST /baskets/p/start", twoWeights)
		r.until(func() bool { return r.symbolsWith(isStopAt(90)) == 2 })
		r.send("POST /baskets/p/stop-now", `{}`)
		for i, weight := range []string{"0.1", "0", "0"} {
			_, body := r.call("POST /baskets/p/signals", fmt.Sprintf(`{"request_id":"%d","symbol":"CAAX","weight":%s}`, i, weight))
			time.Sleep(10 * time.Second)
			answer := string(body)
			if r.symbolsWith(isSold) > 0 || !strings.Contains(answer, `"expired"`) || !strings.Contains(answer, "was not reduced") {
				t.Errorf("weight %s: answer %s, orders %s", weight, answer, r.ordersText())
			}
		}
		r.send("POST /baskets/p/start", `{}`)
		r.until(func() bool { return r.symbolsWith(isSold) > 0 })
	})
}

func TestReportsSayThatAStrategyHasARemovedBasketsHistory(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := newFarRun(t, "binance", 2, 1)
		r.start().send("POST /baskets/p/start", twoWeights)
		r.until(func() bool { return r.symbolsWith(isStopAt(90)) == 2 })
		r.send("POST /baskets/p/stop-now", `{"sell":true}`)
		r.until(func() bool { return r.RemoveBasket(t.Context(), "p") == nil })
		time.Sleep(time.Minute)
		check := func(q api.ReportQuery, want bool) {
			t.Helper()
			report, err := r.ProfitReport(t.Context(), q)
			if err != nil || strings.Contains(fmt.Sprint(report.Warnings), "removed basket") != want {
				t.Errorf("%+v: warnings %q, error %v", q, report.Warnings, err)
			}
		}
		check(api.ReportQuery{}, false)
		later := exchange.MicrosOf(time.Now())
		r.send("POST /symbols/start", `{"symbols":[FIRST],"book":"p","trading":{"strategy":"naive","budget":"2000"}}`)
		time.Sleep(time.Minute)
		check(api.ReportQuery{}, true)
		check(api.ReportQuery{FromUS: later}, false)
	})
}
