package integration_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

// userAddsDips adds a script that buys when a candle closes at 0.5, and sells when one closes below 0.45.
var userAddsDips = userSends("POST /strategies",
	`{"name":"dips","source":"timeframe, warmup = '1m', 1\nentry, exit = close == 0.5, close < 0.45"}`)

// budgetOwners start dips on XRPUSDT, or change its settings, and return the answer.
var budgetOwners = map[string]func(r *problemRun, trading string, status int) string{
	"strategy": func(r *problemRun, trading string, status int) string {
		return string(r.request("POST /symbols/start", `{"symbols":["XRPUSDT"],"book":"dips","trading":`+trading+`}`, status))
	},
	"basket": func(r *problemRun, trading string, status int) string {
		return string(r.request("POST /baskets/dips/start", `{"symbols":["XRPUSDT"],"trading":`+trading+`}`, status))
	},
}

func userStartsDips(owner string) step {
	return func(r *problemRun) {
		userAddsDips(r)
		budgetOwners[owner](r, `{"strategy":"dips","budget":"500"}`, http.StatusOK)
	}
}

// dipsSellsAt lets dips buy at 0.5, and sell at a price.
func dipsSellsAt(price string) step {
	return steps{priceMoves("0.5"), timePasses(3 * time.Minute), priceMoves(price), timePasses(2 * time.Minute)}.run
}

func (r *problemRun) countAlerts(words string) (n int) {
	r.received(words)
	for _, line := range r.inbox {
		if strings.HasPrefix(line, words) {
			n++
		}
	}
	return n
}

// 1,000 XRP that are bought at 0.5 and sold at 0.2 lose 300 and their fees, which leaves 39 % of 500.
func TestUserSeesWhatLossesHaveLeft(t *testing.T) {
	for owner, change := range budgetOwners {
		t.Run(owner, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{history: 3 * time.Minute})
				n := r.nodes["n1"]
				want := func(text, part string) {
					t.Helper()
					if !strings.Contains(text, part) {
						t.Errorf("%s\nlacks %q", text, part)
					}
				}
				steps{userStartsDips(owner), dipsSellsAt("0.2")}.run(r)
				r.awaitWhy("dips", "budget 195 left of 500")
				settings, err := n.Symbol(t.Context(), "XRPUSDT")
				r.must(err)
				read := settings.Books[0]
				if owner == "strategy" {
					for _, route := range []string{"GET /symbols", "GET /symbols/XRPUSDT", "GET /status"} {
						want(string(r.request(route, "", http.StatusOK)), `"present_budgets":{"dips":"195"}`)
					}
				} else {
					want(string(r.request("GET /baskets", "", http.StatusOK)), `"present_budget":"195"`)
					read.Basket, read.Budget = false, decimal.New(500, 0)
				}

				echo, err := json.Marshal(read)
				r.must(err)
				change(r, string(echo), http.StatusOK)
				steps{nodeStops("n1"), nodeStarts("n1"), anHourPasses}.run(r)
				r.awaitWhy("dips", "budget 195 left of 500")
				const notice = "NOTICE: half of budget lost"
				if got := r.countAlerts(notice); got != 1 {
					t.Errorf("%d notices, want 1", got)
				}
				want(strings.Join(r.inbox, "\n"), "has lost half of its budget or more: 195 left of 500.")

				want(change(r, `{"budget":"1000"}`, http.StatusOK), "the budget has 690 left of 1000")
				steps{anHourPasses, dipsSellsAt("0.2")}.run(r)
				if got := r.countAlerts(notice); got != 2 {
					t.Errorf("%d notices after a higher budget and another loss, want 2", got)
				}
			})
		})
	}
}

func TestChangeIsCheckedWithWhatIsLeft(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{history: 3 * time.Minute})
		steps{userStartsDips("strategy"), dipsSellsAt("0.2")}.run(r)
		change := func(trading string, status int, want string) {
			t.Helper()
			if answer := r.request("PATCH /symbols/XRPUSDT", `{"book":"dips","trading":`+trading+`}`, status); !strings.Contains(string(answer), want) {
				t.Errorf("%s answers %s, want %q", trading, answer, want)
			}
		}
		change(`{"strategy":"grid","params":{"levels":"60","width":"0.3"}}`, http.StatusBadRequest, "too small for these settings, 195 left of 500")
		change(`{"budget":"300"}`, http.StatusBadRequest, "after a net loss of 300.4, the budget is too small for these settings, 0 left of 300")
		dry := r.request("POST /symbols/start", `{"symbols":["XRPUSDT"],"book":"dips","dry_run":true,"trading":{"budget":"1000"}}`, http.StatusOK)
		if !strings.Contains(string(dry), `"present_budgets":{"dips":"690"}`) {
			t.Errorf("a dry run answers %s, want 690 left", dry)
		}
		change(`{"strategy":"dca","stop_loss":"0.02"}`, http.StatusOK, "of the budget of 195.")
	})
}

func TestDealAfterALossHasThePresentSettings(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{})
		steps{
			userSets("dca", `"status":"on","budget":"500","stop_loss":"0.3","pause":"0s"`), timePasses(time.Minute),
			priceMoves("0.3"), timePasses(time.Minute), priceMoves("0.2"), timePasses(2 * time.Minute),
		}.run(r)
		if deal := r.awaitWhy("dca", `left of 500.*position \d: target`).Books[0].Deal; strings.Contains(deal, "differ") {
			t.Errorf("the deal is %q, although no setting has changed", deal)
		}
		userSets("dca", `"budget":"600"`)(r)
		r.awaitWhy("dca", "the settings now differ: budget")
	})
}

func TestBasketSendsOneAlertWhenItsBudgetIsUsedUp(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{futures: true, others: []string{"ADAUSDT.P"}, history: 3 * time.Minute})
		steps{
			userAddsDips,
			userSends("POST /baskets/dips/start", `{"symbols":["XRPUSDT.P","ADAUSDT.P"],"trading":{"strategy":"dips","budget":"200","leverage":5}}`),
			dipsSellsAt("0.3"), priceMoves("0.5"), anHourPasses,
		}.run(r)
		if got := r.countAlerts("WARNING: budget used up"); got != 1 || r.received("WARNING: order refused") {
			t.Errorf("%d alerts, want only one: %q", got, r.inbox)
		}
		const want = "Basket dips can no longer buy, because losses have left too little of its budget: 0 left of 200."
		if !slices.ContainsFunc(r.inbox, func(line string) bool { return strings.Contains(line, want) }) {
			t.Errorf("alerts %q lack %q", r.inbox, want)
		}
	})
}

func TestComparisonBeginsWithWhatWasLeft(t *testing.T) {
	for owner := range budgetOwners {
		t.Run(owner, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{history: 3 * time.Minute})
				steps{userStartsDips(owner), dipsSellsAt("0.3")}.run(r)
				later := untilSecond(0)
				steps{timePasses(2 * time.Minute), dipsSellsAt("0.4"), dipsSellsAt("0.4")}.run(r)
				for from, wantPositions := range map[exchange.Micros]int{0: 3, later: 2} {
					results, causes := compared(t, r.nodes["n1"], api.ResultsQuery{Book: "dips", FromUS: from})
					live, repeated := results.Live.Profit, results.Backtest.Profit
					if results.Difference.Matched != wantPositions || live.Sub(repeated).Abs().GreaterThan(decimal.New(5, -1)) {
						t.Errorf("from %d: profit %s live and %s in the backtest, %s", from, live, repeated, fmt.Sprint(results.Difference, causes))
					}
				}
			})
		})
	}
}

// Each purchase loses 60 %.
func TestAccountRefilledALosingStrategy(t *testing.T) {
	for owner := range budgetOwners {
		t.Run(owner, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{history: 3 * time.Minute})
				before := r.exchange.engine.Free("hedgehog", "USDT")
				userStartsDips(owner)(r)
				for range 8 {
					dipsSellsAt("0.2")(r)
				}
				loss := before.Sub(r.exchange.engine.Free("hedgehog", "USDT"))
				if loss.GreaterThan(decimal.New(500, 0)) || loss.LessThan(decimal.New(480, 0)) {
					t.Errorf("a budget of 500 has lost %s", loss)
				}
				if got := r.countAlerts("WARNING: budget used up"); got != 1 || r.received("WARNING: order refused") {
					t.Errorf("%d alerts, want only one: %q", got, r.inbox)
				}
			})
		})
	}
}

func TestLossOfOneMemberResizedTheDealOfAnother(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{others: []string{"ADAUSDT"}})
		steps{
			userSends("POST /baskets/deals/start", `{"symbols":["XRPUSDT","ADAUSDT"],"trading":{"strategy":"dca","budget":"1000","pause":"24h"}}`),
			timePasses(time.Minute), priceMoves("0.45"), timePasses(time.Minute),
		}.run(r)
		ofXRP := func() []sim.Order { return r.exchange.engine.OpenOrders("hedgehog", "XRPUSDT") }
		before := ofXRP()
		steps{userSends("POST /positions/close", `{"symbol":"ADAUSDT","book":"deals","number":0}`), timePasses(time.Minute)}.run(r)
		steps{userSends("POST /baskets/deals/start", `{"trading":{"budget":"800"}}`), timePasses(time.Minute)}.run(r)
		r.awaitWhy("deals", "left of 800")
		isSame := func(a, b sim.Order) bool { return a.ID == b.ID }
		if after := ofXRP(); len(before) < 2 || !slices.EqualFunc(before, after, isSame) {
			t.Errorf("the orders are %v, want %v", after, before)
		}
	})
}

// The free slot has what the other deal leaves, which is too little for a deal. Half of the rest would be enough.
func TestBasketWaitsForTheShareThatAnotherDealUses(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{others: []string{"ADAUSDT"}})
		for _, s := range exchangetest.WideMarket(t, "XRPUSDT", "ADAUSDT").Symbols { // room for the stops
			r.must(r.exchange.engine.SetSymbol(s))
		}
		const trading = `{"strategy":"dca","budget":"208","stop_loss":"0.25","pause":"0s"}`
		closes := func(symbol string) step {
			return steps{userSends("POST /positions/close", `{"symbol":"`+symbol+`","book":"deals","number":0}`), timePasses(time.Minute)}.run
		}
		steps{
			userSends("POST /baskets/deals/start", `{"symbols":["XRPUSDT","ADAUSDT"],"trading":`+trading+`}`), timePasses(time.Minute),
			priceMoves("0.425"), timePasses(time.Minute), closes("ADAUSDT"), anHourPasses,
		}.run(r)
		r.awaitWhy("deals", "the open ones leave each 95.65 USDT")
		if r.received("WARNING") {
			t.Errorf("alerts %q", r.inbox)
		}
		steps{priceMoves("0.52"), timePasses(time.Minute)}.run(r)
		if orders := r.exchange.engine.OpenOrders("hedgehog", "ADAUSDT"); len(orders) == 0 {
			t.Error("the slot is still empty after the other deal has ended")
		}
	})
}
