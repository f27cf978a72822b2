package integration_test

import (
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// plainDeal buys for 100 at the market price, and 2, 4 and 6 % below it.
const plainDeal = `"budget":"400","params":{"safety_orders":"3","deviation":"2%","step_scale":"1","volume_scale":"1"}`

var plainBids = []string{"1.02 at 98", "1.041 at 96", "1.063 at 94"}

// openOrders describes the open limit orders of one side at the exchange, the highest first.
func openOrders(engine *sim.Engine, symbol string, side exchange.Side) (texts []string) {
	orders := engine.OpenOrders("hedgehog", symbol)
	slices.SortFunc(orders, func(a, b sim.Order) int { return b.Price.Cmp(a.Price) })
	for _, o := range orders {
		if o.Side == side && o.Price.IsPositive() {
			texts = append(texts, fmt.Sprint(o.OriginalQuantity.Truncate(3), " at ", o.Price))
		}
	}
	return texts
}

// wantBids waits for a moment, and ends the test unless the open buy orders of SOL are these.
func (r *tightRun) wantBids(when string, want ...string) {
	r.t.Helper()
	time.Sleep(15 * time.Second)
	if got := openOrders(r.exchange.engine, "SOLUSDT", exchange.Buy); !slices.Equal(got, want) {
		r.t.Fatalf("%s: the buy orders are %q, want %q", when, got, want)
	}
}

// startPlainDeal starts a plainDeal in SOL at 100, with further settings that begin with a comma.
func startPlainDeal(t *testing.T, v setup, settings string) *tightRun {
	r := startTightRun(t, v, 2000, map[string]string{"SOL": "100"})
	r.trade("SOL", "dca", plainDeal+settings)
	r.wantBids("at the start", plainBids...)
	return r
}

func withPlainDeal(t *testing.T, settings string, test func(r *tightRun)) {
	inVirtualTime(t, func(t *testing.T) { test(startPlainDeal(t, setup{nodes: 1}, settings)) })
}

func (r *tightRun) changeDCA(trading string) {
	r.t.Helper()
	r.send("PATCH /symbols/"+r.symbol("SOL"), `{"book":"dca","trading":{%s}}`, trading)
}

// funds returns a request that adds an amount to the first deal in SOL. price may be "0".
func (r *tightRun) funds(spend, price string) api.DealRequest {
	return api.DealRequest{Symbol: r.symbol("SOL"), Book: "dca", Spend: new(decimal.RequireFromString(spend)), Price: decimal.RequireFromString(price)}
}

func (r *tightRun) wantDealRefused(request api.DealRequest, status int, text string) {
	r.t.Helper()
	_, dry := r.first().PreviewDeal(r.t.Context(), request)
	_, err := r.first().ChangeDeal(r.t.Context(), request)
	for _, err := range []error{dry, err} {
		if err == nil || statusOf(r.t, err) != status || !strings.Contains(err.Error(), text) {
			r.t.Errorf("%v, want the status %d and %q", err, status, text)
		}
	}
}

func TestSettingsConcernTheNextDeal(t *testing.T) {
	inBothProtocols(t, func(t *testing.T, v setup) {
		r := startPlainDeal(t, v, "")
		sale := openOrders(r.exchange.engine, "SOLUSDT", exchange.Sell)
		r.changeDCA(`"budget":"204","params":{"safety_orders":"1","deviation":"5%","profit_target":"3%"}`)
		r.wantBids("after the change", plainBids...)
		r.crash(r.owners()[r.symbol("SOL")])
		time.Sleep(time.Minute)
		r.wantBids("after a crash", plainBids...)
		if got := openOrders(r.exchange.engine, "SOLUSDT", exchange.Sell); len(got) != 1 || !slices.Equal(got, sale) {
			t.Errorf("the sale is %q, want %q", got, sale)
		}
		r.hold("SOL", "102", 5)
		r.wantBids("in the next deal", "1.052 at 96.9")
	})
}

func TestFinishingKeepsTheSafetyOrdersUntilAHaltOrAStop(t *testing.T) {
	withPlainDeal(t, "", func(r *tightRun) {
		r.changeDCA(`"status":"shutdown"`)
		r.wantBids("while finishing", plainBids...)
		r.send("POST /halt", `{"level":"halt"}`)
		r.wantBids("during a halt")
		r.send("POST /halt", `{"level":""}`)
		r.wantBids("after the halt", plainBids...)

		r.changeDCA(`"status":"stopping"`)
		r.changeDCA(`"status":"shutdown"`) // before the trader has turned the book off
		r.wantBids("finishing after a stop")
		r.changeDCA(`"status":"on","budget":"100"`)
		r.wantBids("after a start", plainBids...)

		r.changeDCA(`"status":"shutdown"`)
		r.hold("SOL", "95", 10)
		r.hold("SOL", "100", 10)
		r.wantAtExchange("after the recovery", "SOL", []float64{100, 98, 96, -99.16})
	})
}

func TestFinishingDealRefusesSettingsThatWouldEndItsStrategy(t *testing.T) {
	withPlainDeal(t, "", func(r *tightRun) {
		r.changeDCA(`"status":"shutdown"`)
		_, err := r.first().Change(r.t.Context(), "SOLUSDT", api.Change{Book: "dca", Trading: []byte(`{"budget":"1"}`)})
		if err == nil || statusOf(r.t, err) != http.StatusBadRequest {
			r.t.Errorf("%v, want a refusal of the budget", err)
		}
	})
}

func TestBasketKeepsItsSafetyOrdersWhenItFinishesButNotWhenItStops(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startTightRun(t, setup{nodes: 1}, 2000, map[string]string{"SOL": "100"})
		r.send("POST /baskets/deals/start", `{"symbols":["SOL"],"hold":1,"trading":{"strategy":"dca",%s}}`, plainDeal)
		r.wantBids("at the start", plainBids...)
		r.send("PATCH /baskets/deals", `{"trading":{"budget":"100"}}`)
		r.wantBids("with a lower budget", plainBids...)
		r.send("POST /baskets/deals/finish", "")
		r.send("PATCH /baskets/deals", `{"trading":{"stop_loss":"0.5"}}`)
		r.wantBids("while finishing", plainBids...)
		funds := r.funds("180", "90")
		funds.Book = "deals"
		orFail(r.first().ChangeDeal(t.Context(), funds))(t)
		withFunds := append(slices.Clone(plainBids), "2 at 90")
		r.wantBids("with funds beyond its budget", withFunds...)

		r.send("POST /baskets/deals/stop", "")
		r.wantBids("after a stop")
		r.send("POST /baskets/deals/finish", "")
		r.wantBids("finishing after a stop")
		r.send("POST /baskets/deals/start", "{}")
		r.wantBids("after a start", withFunds...)
	})
}

func TestBasketStartBringsBackTheSafetyOrdersOfADroppedPair(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startTightRun(t, setup{nodes: 1}, 2000, map[string]string{"SOL": "100", "ETH": "100"})
		r.send("POST /baskets/deals/start", `{"symbols":["SOL"],"hold":1,"trading":{"strategy":"dca",%s}}`, plainDeal)
		r.wantBids("at the start", plainBids...)
		r.send("POST /baskets/deals/start", `{"symbols":["ETH"]}`)
		for _, stop := range []string{"stop", "stop-now"} {
			r.send("POST /baskets/deals/"+stop, "{}")
			r.wantBids("after " + stop)
			r.send("POST /baskets/deals/start", "{}")
			r.wantBids("after "+stop+" and a start", plainBids...)
		}
		r.hold("SOL", "102", 15)
		r.wantBids("after the deal's end")
		r.expect(len(r.fills("SOL")) == 2, "the dropped pair has not sold, or has begun another deal")
	})
}

func TestBasketThatWasStoppedNowNamesTheCommandThatFinishesItsDeal(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startTightRun(t, setup{nodes: 1}, 2000, map[string]string{"SOL": "100"})
		r.send("POST /baskets/deals/start", `{"symbols":["SOL"],"hold":1,"trading":{"strategy":"dca",%s}}`, plainDeal)
		r.wantBids("at the start", plainBids...)
		r.send("POST /baskets/deals/stop-now", "{}")
		r.wantBids("after the stop")
		_, err := r.first().FinishBasket(t.Context(), "deals")
		if err == nil || !strings.Contains(err.Error(), "'hedgehog trade finish SOLUSDT --book deals'") {
			t.Fatalf("%v, want a refusal that names trade finish", err)
		}
		orFail(r.first().Change(t.Context(), "SOLUSDT", api.Change{Book: "deals", Trading: []byte(`{"status":"shutdown"}`)}))(t)
		r.wantBids("while finishing")
		orFail(r.first().FinishBasket(t.Context(), "deals"))(t)
	})
}

func TestOnlyAGivenPauseFollowsEachDeal(t *testing.T) {
	for settings, wantFills := range map[string]int{"": 3, `,"pause":"10m"`: 2} { // that is also the default
		t.Run(settings, func(t *testing.T) {
			withPlainDeal(t, settings, func(r *tightRun) {
				r.hold("SOL", "102", 9*60)
				r.expect(len(r.fills("SOL")) == wantFills, "the next deal has begun too early or too late")
				r.hold("SOL", "102", 70)
				r.expect(len(r.fills("SOL")) == 3, "no deal has begun after the pause")
			})
		})
	}
}

func TestAddedFundsDoWhatTheirDryRunSays(t *testing.T) {
	withPlainDeal(t, `,"stop_loss":"10%"`, func(r *tightRun) {
		t := r.t
		planned := orFail(r.first().PreviewDeal(t.Context(), r.funds("485", "97")))(t).Purchases
		r.wantBids("after the dry run", plainBids...)
		orFail(r.first().ChangeDeal(t.Context(), r.funds("485", "97")))(t)
		r.wantBids("after the command", "1.02 at 98", "5 at 97", "1.041 at 96", "1.063 at 94")
		r.hold("SOL", "96.5", 15)

		const average = (100 + 1.02*98 + 485) / 7.02
		if len(planned) != 5 || planned[2].Number != strategy.FirstAddedLeg {
			t.Fatalf("the plan is %+v, want the added order after the first safety order", planned)
		}
		wantWithin(t, "the average price", planned[2].Average, average, 1e-6)
		for _, o := range r.exchange.engine.OpenOrders("hedgehog", "SOLUSDT") {
			switch {
			case o.StopPrice.IsPositive():
				wantWithin(t, "the stop", planned[2].Stop, o.StopPrice.InexactFloat64(), 1e-9)
			case o.Side == exchange.Sell:
				wantWithin(t, "the target", planned[2].Target, o.Price.InexactFloat64(), 1e-9)
			}
		}

		orFail(r.first().ChangeDeal(t.Context(), r.funds("95", "95")))(t)
		r.wantBids("with further funds", "1.041 at 96", "1 at 95", "1.063 at 94")
		orFail(r.first().ChangeDeal(t.Context(), r.funds("0", "0")))(t)
		r.wantBids("after their withdrawal", "1.041 at 96", "1.063 at 94")
		r.hold("SOL", "100", 5)
		r.wantBids("in the next deal", plainBids...)
		r.wantDealRefused(r.funds("100", "0"), http.StatusConflict, "has closed")

		time.Sleep(5 * time.Minute)
		compared := orFail(r.first().CompareResults(t.Context(), api.ResultsQuery{Book: "dca"}))(t)
		if !strings.Contains(fmt.Sprint(compared.Notes), "the funds that you added to SOLUSDT/dca/0") {
			t.Errorf("the comparison with a backtest has the notes %q", compared.Notes)
		}
	})
}

func TestFundsThatCouldNotBeSpentAreRefused(t *testing.T) {
	withPlainDeal(t, `,"stop_loss":"10%"`, func(r *tightRun) {
		r.wantDealRefused(r.funds("1601", "0"), http.StatusConflict, "leaves only")
		r.wantDealRefused(r.funds("1", "0"), http.StatusConflict, "too little")
		r.wantDealRefused(r.funds("100", "87"), http.StatusConflict, "its stop would close it") // that ends at 87.25
		r.send("PUT /limits", `{"distance":"0.11"}`)
		r.wantDealRefused(r.funds("88", "88"), http.StatusConflict, "11 %")
		r.send("PUT /limits", `{"distance":"0.5"}`)
		r.wantDealRefused(r.funds("-5", "0"), http.StatusBadRequest, "spend")
		r.wantDealRefused(r.funds("0", "95"), http.StatusBadRequest, "price")
		r.send("POST /halt", `{"level":"halt"}`)
		time.Sleep(5 * time.Second)
		r.wantDealRefused(r.funds("100", "0"), http.StatusConflict, "may not buy now")
		r.send("POST /halt", `{"level":""}`)
		r.wantBids("after the refusals", plainBids...)

		orFail(r.first().ChangeDeal(r.t.Context(), r.funds("88", "88")))(r.t) // the present stop is at 90
		r.wantBids("below the present stop", append(slices.Clone(plainBids), "1 at 88")...)
	})
}

func TestFundsThatLiftTheStopAboveASafetyOrderSaySo(t *testing.T) {
	withPlainDeal(t, `,"stop_loss":"5%"`, func(r *tightRun) {
		for spend, want := range map[string]string{"10": "[]", "1000": "before its order at 94 (safety order 3)"} {
			if got := orFail(r.first().PreviewDeal(r.t.Context(), r.funds(spend, "0")))(r.t).Warnings; !strings.Contains(fmt.Sprint(got), want) {
				r.t.Errorf("%s have the warnings %q, want %s", spend, got, want)
			}
		}
	})
}

func TestFundsOfAStoppedDealCanBeWithdrawn(t *testing.T) {
	withPlainDeal(t, "", func(r *tightRun) {
		orFail(r.first().ChangeDeal(r.t.Context(), r.funds("97", "97")))(r.t)
		r.changeDCA(`"status":"stopping"`)
		r.wantBids("after the stop")
		r.wantDealRefused(r.funds("97", "97"), http.StatusConflict, "start it first")
		orFail(r.first().ChangeDeal(r.t.Context(), r.funds("0", "0")))(r.t)
		r.changeDCA(`"status":"on"`)
		r.wantBids("after the start", plainBids...)
	})
}

func TestEndingATrailBroughtTheSafetyOrdersBackBelowItsStop(t *testing.T) {
	withPlainDeal(t, "", func(r *tightRun) {
		set := func(params strategy.Params) {
			orFail(r.first().ChangeDeal(r.t.Context(), api.DealRequest{Symbol: "SOLUSDT", Book: "dca", Params: params}))(r.t)
		}
		set(strategy.Params{"trail": decimal.New(5, -3)})
		r.hold("SOL", "100", 5)
		r.hold("SOL", "102", 5)
		r.wantBids("while it trails")
		set(strategy.Params{"trail": decimal.Zero, "profit_target": decimal.New(5, -2)})
		r.wantBids("without the trail")
	})
}

func TestLowerPauseLimitsTheRunningOne(t *testing.T) {
	withPlainDeal(t, `,"pause":"1d"`, func(r *tightRun) {
		r.hold("SOL", "102", 60)
		r.changeDCA(`"pause":"1m"`)
		time.Sleep(55 * time.Second)
		r.expect(len(r.fills("SOL")) == 2, "the next deal has begun within the pause")
		time.Sleep(10 * time.Second)
		r.expect(len(r.fills("SOL")) == 3, "no deal has begun after the new pause")
	})
}

func TestStartWithALowerPauseWarnedOfTheFormerOne(t *testing.T) {
	withPlainDeal(t, `,"pause":"1d"`, func(r *tightRun) {
		r.hold("SOL", "102", 60)
		start := func(pause string) string {
			r.changeDCA(`"status":"stopping"`)
			time.Sleep(10 * time.Second)
			request := api.StartRequest{Symbols: []string{"SOLUSDT"}, Trading: fmt.Appendf(nil, `{"strategy":"dca","pause":%q}`, pause)}
			return fmt.Sprint(orFail(r.first().Start(r.t.Context(), request))(r.t))
		}
		got := start("1h")
		end := time.Now().Add(time.Hour).UTC().Format("2006-01-02 15:")
		if !strings.Contains(got, "buys nothing until "+end) || !strings.Contains(got, "paused between two deals") {
			r.t.Errorf("the answer is %s, want a pause between two deals until %s", got, end)
		}
		if got := start("0s"); strings.Contains(got, "buys nothing") {
			r.t.Errorf("without a pause, the answer is %s", got)
		}
		time.Sleep(10 * time.Second)
		r.expect(len(r.fills("SOL")) == 3, "no deal has begun")
	})
}

// Release 0.15 has stored no deal.
func TestStoppedPositionOfAnEarlierReleaseKeepsItsPlan(t *testing.T) {
	withPlainDeal(t, "", func(r *tightRun) {
		r.changeDCA(`"status":"stopping"`)
		r.wantBids("after the stop")
		r.shutDown()
		r.editDatabase("n1", "UPDATE positions SET position = json_remove(position, '$.deal')")
		r.restart()
		time.Sleep(time.Minute)
		r.changeDCA(`"status":"on","budget":"1500"`)
		r.wantBids("after a start with another budget", plainBids...)
	})
}

func TestPositionSetChangesOnlyItsDeal(t *testing.T) {
	withPlainDeal(t, "", func(r *tightRun) {
		set := func(name, value string) api.DealRequest {
			return api.DealRequest{Symbol: "SOLUSDT", Book: "dca", Params: strategy.Params{name: decimal.RequireFromString(value)}}
		}
		r.wantDealRefused(set("safety_orders", "4"), http.StatusConflict, "position add")
		r.wantDealRefused(set("deviation", "0.01"), http.StatusConflict, "profit_target, trail and safety_orders")
		r.wantDealRefused(set("trail", "0.02"), http.StatusConflict, "at a loss")
		orFail(r.first().ChangeDeal(r.t.Context(), set("safety_orders", "2")))(r.t)
		orFail(r.first().ChangeDeal(r.t.Context(), set("profit_target", "0.05")))(r.t)
		r.hold("SOL", "105", 0)
		r.wantBids("below the new target", plainBids[:2]...)
		r.hold("SOL", "105.3", 0)
		r.wantBids("in the next deal", "0.969 at 103.19", "0.989 at 101.08", "1.01 at 98.98")
	})
}

// The owner crashes before it has got the request, while it commits or sends the order, or afterwards.
func TestFundsAreAddedOnceThroughACrash(t *testing.T) {
	parallelIfThreads(t)
	for _, delay := range []time.Duration{0, 260 * time.Millisecond, 400 * time.Millisecond, 2 * time.Second} {
		t.Run(delay.String(), func(t *testing.T) {
			parallelIfThreads(t)
			inBothProtocols(t, func(t *testing.T, v setup) {
				r := startPlainDeal(t, v, "")
				owner := r.owners()[r.symbol("SOL")]
				other := r.testCluster.nodes[r.names()[slices.IndexFunc(r.names(), func(name string) bool { return name != owner })]]
				request, began := r.funds("201", "0"), time.Now()
				request.RequestID = "once"
				var sending sync.WaitGroup
				sending.Go(func() { _, _ = other.ChangeDeal(t.Context(), request) })
				time.Sleep(delay)
				r.crash(owner)
				sending.Wait()
				time.Sleep(20 * time.Second)
				orFail(other.ChangeDeal(t.Context(), request))(t)
				time.Sleep(90 * time.Second)
				if spent := r.traded("SOL", exchange.Buy, began); math.Abs(spent-200) > 1.01 {
					t.Errorf("it has bought for %v, want 2 SOL once", spent)
				}

				r.hold("SOL", "102", 15)
				if !orFail(other.ChangeDeal(t.Context(), request))(t).Duplicate {
					t.Error("after the deal, the request is no duplicate")
				}
				request.Spend = new(decimal.New(50, 0))
				if _, err := other.ChangeDeal(t.Context(), request); err == nil || !strings.Contains(err.Error(), "use a new id") {
					t.Errorf("another amount with the same id: %v", err)
				}
			})
		})
	}
}

func TestRestoreKeepsFundsThatWereAddedAfterTheBackup(t *testing.T) {
	t.Parallel()
	for name, backupHasDeal := range map[string]bool{"to its deal": true, "to a later deal": false} {
		t.Run(name, func(t *testing.T) {
			withRestorable(t, func(r *restorable) {
				r.call("PATCH /symbols/LTCUSDT", `{"book":"dca","trading":{"strategy":"dca","status":"on",`+plainDeal+`}}`, nil)
				r.price("100")
				r.backUp()
				number := 0
				if !backupHasDeal {
					r.price("102")
					r.price("102")
					number++
				}
				for _, funds := range []string{`"spend":"300"`, `"spend":"180","price":"90"`} {
					r.call("POST /positions/deal", fmt.Sprintf(`{"symbol":"LTCUSDT","book":"dca","number":%d,%s}`, number, funds), nil)
				}
				r.price("100")
				before, coins := openOrders(r.engine, "LTCUSDT", exchange.Buy), r.coinsAtExchange()
				r.restore()
				r.settle()
				r.price("100")
				after := openOrders(r.engine, "LTCUSDT", exchange.Buy)
				if !slices.Contains(before, "2 at 90") || !slices.Equal(after, before) || !r.coinsAtExchange().Equal(coins) {
					t.Errorf("it has %s LTC and the buy orders %q, want %s and %q", r.coinsAtExchange(), after, coins, before)
				}
			})
		})
	}
}

func TestFundsForAPerpetualAddWhatTheirDryRunSays(t *testing.T) {
	for _, d := range []deal{{"dca", 1, 0}, {"dca-short", -1, 0}} {
		t.Run(d.strategy, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r, n := startDeals(t)
				trading := fmt.Appendf(nil, `{"strategy":%q,"budget":"200","leverage":10,"params":{"safety_orders":"1"}}`, d.strategy)
				orFail(n.Start(t.Context(), api.StartRequest{Symbols: []string{perpetual}, Trading: trading}))(t)
				watchedPrices(r)
				userSends("PATCH /symbols/"+perpetual, `{"trading":{"leverage":2}}`)(r)
				funds := func(away float64) api.DealRequest {
					price := decimal.NewFromFloat(0.5 * (1 - d.sign*away)).Round(4)
					return api.DealRequest{Symbol: perpetual, Book: d.strategy, Spend: new(decimal.New(150, 0)), Price: price}
				}
				if _, err := n.ChangeDeal(t.Context(), funds(0.06)); err == nil || !strings.Contains(err.Error(), "its stop would close it") {
					t.Errorf("an order beyond the margin stop: %v", err)
				}
				wantRefusal := func(limits, text string) {
					userSends("PUT /limits", limits)(r)
					if _, err := n.ChangeDeal(t.Context(), funds(0.03)); err == nil || !strings.Contains(err.Error(), text) {
						t.Errorf("with the limits %s: %v", limits, err)
					}
				}
				wantRefusal(`{"assets":{"USDT":{"symbol_budget":"340"}}}`, "beside the position's other orders")
				wantRefusal(`{"leverage":5}`, "limits set --leverage 10")
				userSends("PUT /limits", `{"leverage":10}`)(r)
				planned := orFail(n.PreviewDeal(t.Context(), funds(0.03)))(t).Purchases[2]
				wantWithin(t, "the margin", planned.Amount, 150/1.005, 0.01)
				orFail(n.ChangeDeal(t.Context(), funds(0.03)))(t)
				d.passPrice(r, 0.5*(1-d.sign*0.01))
				d.passPrice(r, 0.5*(1-d.sign*0.03))
				p := r.awaitPerpetual("be protected", isProtected)
				wantWithin(t, "the whole margin", p.OpenMargin, 350/1.005, 0.01)
				wantWithin(t, "the average price", p.BoughtAt, planned.Average.InexactFloat64(), 0.001)
				wantWithin(t, "the stop", p.StopPrice, planned.Stop.InexactFloat64(), 0.001)
			})
		})
	}
}

func TestAddedFundsTookTheMoneyOfAnotherPerpetualsSafetyOrders(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{futures: true, others: []string{"CAAUSDT.P"}})
		time.Sleep(5 * time.Second) // for a price
		userSends("POST /symbols/start", `{"symbols":["XRPUSDT.P","CAAUSDT.P"],"trading":{"strategy":"dca",`+plainDeal+`}}`)(r)
		time.Sleep(30 * time.Second)
		add := func(limits string, spend, status int) string {
			t.Helper()
			userSends("PUT /limits", `{"assets":{"USDT":{`+limits+`}}}`)(r)
			return string(r.request("POST /previews/deal", fmt.Sprintf(`{"symbol":"XRPUSDT.P","book":"dca","spend":"%d"}`, spend), status))
		}
		if got := add(`"budget":"900"`, 110, http.StatusConflict); !strings.Contains(got, "orders of this and other deals") {
			t.Errorf("the refusal is %s", got)
		}
		add(`"budget":"900"`, 95, http.StatusOK)
		add(`"symbol_budget":"500"`, 95, http.StatusOK) // the other deal does not use that

		userSends("PATCH /symbols/CAAUSDT.P", `{"book":"dca","trading":{"status":"stopping"}}`)(r)
		add(`"budget":"900"`, 395, http.StatusOK)
	})
}
