package integration_test

import (
	"bytes"
	"encoding/json"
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

// ownDeal has two safety orders, 5 and 10 % below the price. The second is twice as large as the first.
const ownDeal = `"strategy":"dca","budget":"3000","params":{"safety_orders":"2","deviation":"5%","step_scale":"1","volume_scale":"2"}`

// ownGrid has ten levels of 110 USDT, from 90 to 108.
const ownGrid = `"strategy":"grid","budget":"1100","params":{"lower":"90","upper":"110","levels":"10"}`

// withOwnCoins runs a test with one node, whose account has money and 20 of each coin. SOL and ETH cost 100.
func withOwnCoins(t *testing.T, money int64, test func(r *tightRun)) {
	inVirtualTime(t, func(t *testing.T) { test(startWithOwnCoins(t, setup{nodes: 1}, money)) })
}

func startWithOwnCoins(t *testing.T, v setup, money int64) *tightRun {
	v.ownCoins = 20
	return startTightRun(t, v, money, map[string]string{"SOL": "100", "ETH": "100"})
}

// coinsOf returns the coins of a text such as "2@60".
func coinsOf(text string) *strategy.Coins {
	quantity, price, hasPrice := strings.Cut(text, "@")
	coins := &strategy.Coins{Quantity: decimal.RequireFromString(quantity)}
	if hasPrice {
		coins.Price = decimal.RequireFromString(price)
	}
	return coins
}

// ownRequest returns the start of a book in SOL with own coins. trading has the fields of a JSON object.
func (r *tightRun) ownRequest(coins, trading string) api.StartRequest {
	return api.StartRequest{Symbols: []string{r.symbol("SOL")}, Own: coinsOf(coins), Trading: []byte("{" + trading + "}")}
}

// handOver sends an ownRequest, and waits until the strategy has placed its orders.
func (r *tightRun) handOver(coins, trading string) {
	r.t.Helper()
	orFail(r.first().Start(r.t.Context(), r.ownRequest(coins, trading)))(r.t)
	time.Sleep(15 * time.Second)
}

// wantOwnRefused checks that a start and its dry run are refused with a text, and change nothing.
func (r *tightRun) wantOwnRefused(request api.StartRequest, text string) {
	r.t.Helper()
	state := func() string {
		symbols := orFail(r.first().Symbols(r.t.Context(), true))(r.t)
		return fmt.Sprint(string(orFail(json.Marshal(symbols))(r.t)), r.heldByBooks("SOL"))
	}
	before := state()
	for _, request.DryRun = range []bool{true, false} {
		if _, err := r.first().Start(r.t.Context(), request); err == nil || !strings.Contains(err.Error(), text) {
			r.t.Errorf("own %v with %s, dry run %t: %v, want %q", request.Own, request.Trading, request.DryRun, err, text)
		}
	}
	if after := state(); after != before {
		r.t.Fatalf("a refused start has changed %s to %s", before, after)
	}
}

// heldByBooks returns what the open positions hold of a coin.
func (r *tightRun) heldByBooks(coin string) (held decimal.Decimal) {
	r.t.Helper()
	for _, p := range orFail(r.any().Positions(r.t.Context(), r.symbol(coin), false))(r.t) {
		held = held.Add(p.Held)
	}
	return held
}

// wantFills ends the test unless a coin's fills are these, such as "SELL 2 at 104".
func (r *tightRun) wantFills(coin string, want ...string) {
	r.t.Helper()
	var got []string
	for _, f := range r.fills(coin) {
		got = append(got, fmt.Sprint(f.Side, " ", f.Quantity.Truncate(3), " at ", f.Price))
	}
	r.expect(slices.Equal(got, want), fmt.Sprintf("the fills are %q, want %q", got, want))
}

func (r *tightRun) wantAsks(want ...string) {
	r.t.Helper()
	got := openOrders(r.exchange.engine, "SOLUSDT", exchange.Sell)
	r.expect(slices.Equal(got, want), fmt.Sprintf("the sell orders are %q, want %q", got, want))
}

func (r *tightRun) wantRealized(coin string, want float64) {
	r.t.Helper()
	got := orFail(r.any().Profit(r.t.Context(), r.symbol(coin)))(r.t)[0].Realized
	if math.Abs(got.InexactFloat64()-want) > 0.02 {
		r.t.Errorf("the realized profit is %s, want %.2f", got, want)
	}
}

func (r *tightRun) wantNoIssues() {
	r.t.Helper()
	issues := orFail(r.any().Overview(r.t.Context()))(r.t).Issues
	isOfTrading := func(i api.Issue) bool {
		return i.Symbol != "" || i.Severity == api.Critical || strings.Contains(i.Kind, "money")
	}
	r.expect(!slices.ContainsFunc(issues, isOfTrading), "there are problems")
}

// sellOnWebsite has the user offer SOL without Hedgehog.
func (r *tightRun) sellOnWebsite(quantity, price string) {
	r.t.Helper()
	order := exchange.OrderRequest{Symbol: "SOLUSDT", ClientID: "web1", Side: exchange.Sell, Type: exchange.Limit,
		Quantity: decimal.RequireFromString(quantity), Price: decimal.RequireFromString(price)}
	orFail(r.exchange.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: order}))(r.t)
}

func TestOwnCoinsGetATrailingStopAndTheRestOfTheHoldingStays(t *testing.T) {
	inBothProtocols(t, func(t *testing.T, v setup) {
		r := startWithOwnCoins(t, v, 0)
		r.handOver("2@60", `"strategy":"manual","trailing_stop":"5%"`)
		r.wantAtExchange("after the handover", "SOL", nil, 95)
		r.hold("SOL", "110", 40)
		r.hold("SOL", "104", 20)
		r.wantFills("SOL", "SELL 2 at 104")
		r.wantRealized("SOL", 2*104*0.999-2*60)
		if left := r.exchange.engine.Free("hedgehog", "SOL"); left.String() != "18" {
			t.Errorf("the account has %s SOL, want the other 18", left)
		}
		r.wantNoIssues()
	})
}

func TestOwnCoinsGetAStopAndATargetAndAreNoPurchaseForTaxes(t *testing.T) {
	withOwnCoins(t, 0, func(r *tightRun) {
		r.handOver("3@104", `"strategy":"manual"`)
		r.send("POST /positions/exits", `{"symbol":"SOLUSDT","book":"manual","number":0,"own_stop":"92","own_target":"108"}`)
		r.hold("SOL", "100", 15)
		r.wantAsks("3 at 108")
		r.hold("SOL", "109", 30)
		r.wantFills("SOL", "SELL 3 at 108")
		r.wantRealized("SOL", 3*108*0.999-3*104)
		var file bytes.Buffer
		orFail(r.first().Export(r.t.Context(), api.ExportQuery{Kind: "fills", Format: "koinly"}, &file))(r.t)
		if rows := strings.Split(strings.TrimSpace(file.String()), "\n"); len(rows) != 2 || !strings.Contains(rows[1], ",3,SOL,324,USDT,") {
			r.t.Errorf("the tax export is %q, want only the sale", rows)
		}
		entries := orFail(json.Marshal(orFail(r.first().AuditLog(r.t.Context(), api.AuditQuery{Limit: 20}))(r.t)))(r.t)
		wantTexts(r.t, string(entries), "3@104")
	})
}

func TestOwnCoinsThatCannotBeTakenAreRefused(t *testing.T) {
	withOwnCoins(t, 5000, func(r *tightRun) {
		r.sellOnWebsite("4", "115")
		r.handOver("6", `"strategy":"manual","stop_loss":"5%"`) // its stop order locks the coins
		const manual = `"strategy":"manual"`
		for _, c := range []struct{ coins, trading, want string }{
			{"0", manual, "want more than 0"},
			{"-1", manual, "quantity"},
			{"1@-5", manual, "price"},
			{"0.001", manual, "no such small amount"},
			{"10.01", manual, "only 10 that no strategy holds and no order locks"},
			{"1@120", manual + `,"stop_loss":"10%"`, "the stop-loss at 108 would sell them at once"},
			{"1@80", manual + `,"take_profit":"10%"`, "would sell them at once"},
			{"10@80", ownDeal, "profit_target would sell them at once"},
			{"10@301", ownDeal, "the budget of 3000 includes that"},
			{"10@299.9", ownDeal, "too little of the budget"},
			{"6", ownGrid, "5 of 10, take only 5.5: give less, raise --budget to about 1200"},
			{"1", `"strategy":"grid","budget":"1100","params":{"lower":"80","upper":"99"}`, "no level is above the price"},
			{"1", `"strategy":"trend","budget":"1000"`, "trend begins only with cash"},
		} {
			request := r.ownRequest(c.coins, c.trading)
			request.Book = "second"
			r.wantOwnRefused(request, c.want)
		}
		r.wantOwnRefused(r.ownRequest("1", manual), "has a position or a buy order")
		request := r.ownRequest("10", ownDeal)
		request.RequestID = "no spaces"
		r.wantOwnRefused(request, "request_id")
		request.RequestID, request.Symbols = "", []string{"SOLUSDT", "ETHUSDT"}
		r.wantOwnRefused(request, "one symbol")

		r.send("PUT /limits", `{"assets":{"USDT":{"budget":"1500"}}}`)
		r.wantOwnRefused(r.ownRequest("10", ownDeal), "would use 1600 of the limit of 1500")
		r.send("PUT /limits", `{"assets":{"USDT":{"symbol_budget":"1500"}}}`)
		r.wantOwnRefused(r.ownRequest("10", ownDeal), "--symbol-budget")
		r.send("PUT /limits", `{"assets":{"USDT":{"daily_loss":"130"}}}`) // a deal with cash loses 118
		r.wantOwnRefused(r.ownRequest("10@105", ownDeal), "daily loss limit of 130")
		r.send("PUT /limits", `{}`)
		r.send("POST /halt", `{"level":"sell"}`)
		r.hold("SOL", "100", 15)
		r.wantOwnRefused(r.ownRequest("10", ownDeal), "the halt would sell them")
	})
}

// The coins have lost 200, which is more than the loss limit. The account has only the rest of the budget.
func TestOwnCoinsAreAveragedDownFromThePriceAndSoldAboveTheirCost(t *testing.T) {
	inBothProtocols(t, func(t *testing.T, v setup) {
		r := startWithOwnCoins(t, v, 1800)
		r.send("PUT /limits", `{"assets":{"USDT":{"daily_loss":"180","drawdown":"180"}}}`)
		r.handOver("10@120", ownDeal)
		r.changeDCA(`"params":{"profit_target":"3%"}`) // for the next deal
		r.changeDCA(`"status":"shutdown"`)
		r.wantBids("at the start", "6.315 at 95", "13.333 at 90") // for 600 and 1200
		r.wantFills("SOL")
		query := api.PositionPreviewQuery{Symbol: r.symbol("SOL"), Book: "dca"}
		purchases := orFail(r.first().PreviewPosition(t.Context(), query))(t).Purchases
		if len(purchases) != 3 || purchases[0].Name() != "own coins" || purchases[0].Price.String() != "120" {
			t.Errorf("the purchases are %+v, want the own coins at 120 and two safety orders", purchases)
		}
		deal := orFail(r.first().Positions(t.Context(), r.symbol("SOL"), false))(t)[0]
		if differs := deal.DealProgress.Differs; !slices.Equal(differs, []string{"target"}) {
			t.Errorf("the settings differ from the deal in %q, want only the target", differs)
		}

		r.hold("SOL", "94.5", 15)
		r.wantBids("after the first safety order", "13.333 at 90")
		r.hold("SOL", "112", 60)
		r.wantBids("after the deal")
		fills := r.fills("SOL")
		r.expect(len(fills) == 2, "want a safety order and a sale")
		profit := valueOfFill(fills[1])*0.999 - valueOfFill(fills[0]) - 1200
		r.expect(profit >= 18 && profit < 20, fmt.Sprintf("the profit is %.2f, want 1 %% of 1800", profit))
		if left := r.exchange.engine.Free("hedgehog", "SOL").Truncate(3); left.String() != "10" {
			t.Errorf("the account has %s SOL, want the other 10", left)
		}
	})
}

func TestGridSellsOwnCoinsAtItsLinesBelowTheirCost(t *testing.T) {
	withOwnCoins(t, 880, func(r *tightRun) {
		r.setPrice("SOL", "101")
		r.send("PUT /limits", `{"brake":1}`)
		time.Sleep(15 * time.Second)
		r.handOver("2@110", ownGrid+`,"max_losses":"1"`)
		r.wantAsks("1 at 106", "1 at 104")
		r.expect(r.bids("SOL") == 6, "want a buy order at each level below the price")
		r.hold("SOL", "106.5", 20)
		r.wantFills("SOL", "SELL 1 at 104", "SELL 1 at 106")
		r.wantRealized("SOL", 210*0.999-220)
		bids := openOrders(r.exchange.engine, "SOLUSDT", exchange.Buy)
		r.expect(len(bids) == 9 && bids[0] == "1.037 at 106", fmt.Sprintf("the buy orders are %q, want nine with 110 USDT each", bids))
	})
}

func TestOwnCoinsOfAGridKeepTheirSalesAndTheirPartOfTheBudget(t *testing.T) {
	withOwnCoins(t, 5000, func(r *tightRun) {
		r.handOver("3@110", ownGrid)
		r.wantAsks("1 at 106", "1 at 104", "1 at 102")
		r.send("PATCH /symbols/SOLUSDT", `{"book":"grid","trading":{"params":{"lower":"79","upper":"99"}}}`)
		r.hold("SOL", "100", 30)
		r.wantAsks("1 at 106", "1 at 104", "1 at 102")
		r.expect(r.bids("SOL") == 7, "want seven buy orders for what the coins leave of the budget")
		r.wantFills("SOL")
		r.wantNoIssues()
	})
}

func TestGridWithoutARangeSellsOwnCoinsAboveThePrice(t *testing.T) {
	withOwnCoins(t, 5000, func(r *tightRun) {
		r.handOver("2.5@50", `"strategy":"grid","budget":"1000"`)
		r.wantAsks("0.5 at 106", "1 at 104", "1 at 102")
		r.wantFills("SOL")
	})
}

func TestReleasedDealRecoversInAGrid(t *testing.T) {
	withOwnCoins(t, 5000, func(r *tightRun) {
		r.handOver("20@105", ownDeal)
		r.wantOwnRefused(r.ownRequest("2@105", ownGrid), "only 0 that no strategy holds")
		r.send("POST /positions/close", `{"symbol":"SOLUSDT","book":"dca","number":0,"release":true}`)
		time.Sleep(15 * time.Second)
		r.handOver("2@110", ownGrid)
		r.wantAsks("1 at 104", "1 at 102")
		r.wantFills("SOL")
	})
}

// Each deal sells 10 coins that have cost 1100, and that were worth 1000 at the handover.
func TestOnlyTheLossSinceTheHandoverReducesABudgetOrPauses(t *testing.T) {
	const trailing = `"strategy":"dca","budget":"3000","trailing_stop":"5%","pause":"0s","max_losses":"1","params":{"profit_target":"50%"}`
	for name, c := range map[string]struct {
		settings, high, sale string
		left                 float64 // of the budget
		pauses               bool
	}{
		"a recovery":        {"", "110", "104", 3000, false},
		"a reinvested one":  {`,"reinvest":true`, "110", "104", 3000, false},
		"a reinvested gain": {`,"reinvest":true`, "127", "120", 3000 + 1200*0.999 - 1100, false},
		"a further loss":    {`,"reinvest":true`, "105", "99.5", 3000 + 995*0.999 - 1000, true},
	} {
		t.Run(name, func(t *testing.T) {
			withOwnCoins(t, 5000, func(r *tightRun) {
				r.handOver("10@110", trailing+c.settings)
				r.hold("SOL", c.high, 40)
				r.hold("SOL", c.sale, 30)
				fills := r.fills("SOL")
				r.expect(len(fills) > 0 && fills[0].Price.String() == c.sale, "want a sale first")
				r.expect((len(fills) == 1) == c.pauses, fmt.Sprint("want a pause: ", c.pauses))
				s := orFail(r.first().Symbol(r.t.Context(), "SOLUSDT"))(r.t)
				if left := s.BudgetOf(&s.Books[0]).Spendable(); math.Abs(left.InexactFloat64()-c.left) > 0.01 {
					r.t.Errorf("the budget is %s, want %.2f", left, c.left)
				}
			})
		})
	}
}

// lossLimitReached reports whether a purchase is refused for a loss limit.
func (r *tightRun) lossLimitReached() bool {
	r.t.Helper()
	_, err := r.first().PlaceOrder(r.t.Context(), api.ManualOrder{Symbol: "ETHUSDT", Side: exchange.Buy, Spend: decimal.New(20, 0)})
	if err != nil && !strings.Contains(err.Error(), "loss") {
		r.t.Fatal(err)
	}
	return err != nil
}

func TestLossLimitsCountFromTheHandover(t *testing.T) {
	for _, paid := range []string{"20", "180"} {
		t.Run(paid, func(t *testing.T) {
			withOwnCoins(t, 1000, func(r *tightRun) {
				r.send("PUT /limits", `{"assets":{"USDT":{"daily_loss":"50"}}}`)
				r.handOver("10@"+paid, `"strategy":"manual"`)
				r.expect(!r.lossLimitReached(), "the handover has reached the limit")
				r.send("POST /positions/close", `{"symbol":"SOLUSDT","book":"manual","number":0,"release":true}`)
				time.Sleep(15 * time.Second)
				r.expect(!r.lossLimitReached(), "the release has reached the limit")
				r.handOver("10@"+paid, `"strategy":"manual"`)
				r.hold("SOL", "96", 30)
				r.expect(!r.lossLimitReached(), "a loss of 40 has reached the limit")
				r.hold("SOL", "94", 30)
				r.expect(r.lossLimitReached(), "a loss of 60 has not reached the limit")
			})
		})
	}
}

func TestPortfolioBuysOnlyWhatItsOwnCoinsLeaveOfTheBudget(t *testing.T) {
	withOwnCoins(t, 500, func(r *tightRun) {
		const start = `{"weights":{"SOL":"0.5","ETH":"0.5"},"trading":{"budget":"%s"},"own":{%s},"request_id":"%s"}`
		p := &problemRun{faultyCluster: &faultyCluster{testCluster: r.testCluster}}
		r.hold("LTC", "100", 15)
		for own, want := range map[string]string{
			`"LTC":{"quantity":"1"}`:                            "want an asset of --weights",
			`"SOL":{"quantity":"1"},"SOLUSDT":{"quantity":"1"}`: "each asset once",
			`"SOL":{"quantity":"5"},"ETH":{"quantity":"5"}`:     "want --budget 1000 or more",
		} {
			wantTexts(r.t, string(p.request("POST /baskets/core/start", fmt.Sprintf(start, "800", own, "a"), http.StatusBadRequest)), want)
		}
		const ofStrategy = `{"symbols":["SOL"],"trading":{"strategy":"dca","budget":"800"},"own":{"SOL":{"quantity":"1"}}}`
		wantTexts(r.t, string(p.request("POST /baskets/deals/start", ofStrategy, http.StatusBadRequest)), "begins only with cash")

		const own = `"SOL":{"quantity":"5","price":"60"}`
		r.send("POST /baskets/core/start", start, "800", own, "a")
		time.Sleep(time.Minute)
		wantTexts(r.t, string(p.request("POST /baskets/core/start", fmt.Sprintf(start, "800", own, "a"), http.StatusOK)), `"duplicate":true`)
		const more = `{"trading":{"budget":"1000"},"own":{"SOL":{"quantity":"1"}}}`
		wantTexts(r.t, string(p.request("POST /baskets/core/start", more, http.StatusConflict)), "takes no more coins")
		time.Sleep(5 * time.Minute)
		r.wantFills("SOL")
		spent := r.traded("ETH", exchange.Buy, r.began)
		r.expect(spent > 495 && spent <= 500 && r.heldByBooks("SOL").String() == "5", "want 5 SOL, and ETH for 500")
		r.wantNoIssues()
	})
}

func TestRepeatedRequestTakesNoFurtherCoins(t *testing.T) {
	withOwnCoins(t, 0, func(r *tightRun) {
		request := r.ownRequest("2", `"strategy":"manual","stop_loss":"5%"`)
		request.RequestID = "once"
		first := orFail(r.first().Start(r.t.Context(), request))(r.t).Settings[0].Adopted
		r.hold("SOL", "100", 15)
		r.hold("SOL", "94", 30)
		again := orFail(r.first().Start(r.t.Context(), request))(r.t).Settings[0].Adopted
		if own := again.Coins["SOLUSDT"]; first.Duplicate || !again.Duplicate || own.String() != "2@100" {
			r.t.Errorf("the answers are %+v and %+v, want 2 at 100 and a duplicate of that", first, again)
		}
		request.Own = coinsOf("3")
		r.wantOwnRefused(request, "give each its own id")
		r.hold("SOL", "85", 30)
		r.wantFills("SOL", "SELL 2 at 94")
	})
}

func TestCommandsAtOnceNeverGetTheSameCoins(t *testing.T) {
	inBothProtocols(t, func(t *testing.T, v setup) {
		r := startWithOwnCoins(t, v, 0)
		var sending sync.WaitGroup
		errs := make([]error, 3)
		for i, name := range r.names() {
			request := r.ownRequest("8", `"strategy":"manual"`)
			request.Book = "hold-" + name
			sending.Go(func() { _, errs[i] = r.testCluster.nodes[name].Start(t.Context(), request) })
		}
		sending.Wait()
		time.Sleep(5 * time.Second)
		refused := slices.DeleteFunc(errs, func(err error) bool { return err == nil })
		if held := r.heldByBooks("SOL"); held.String() != "16" || len(refused) != 1 || !strings.Contains(refused[0].Error(), "only 4") {
			t.Errorf("the books hold %s of 20 after %v, want 16 and one refusal", held, refused)
		}
	})
}

func TestCoinsThatAStrategyHasJustBoughtAreNotFree(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startWithOwnCoins(t, setup{nodes: 1, distance: tightDistance}, 5000)
		r.trade("SOL", "grid", `"budget":"1000","params":{"lower":"90.5","upper":"110.5"}`)
		time.Sleep(15 * time.Second)
		request := r.ownRequest("20.5", `"strategy":"manual"`)
		r.setPrice("SOL", "90")
		var sending sync.WaitGroup
		for range 40 { // some read the account between the fills and their commit
			sending.Go(func() {
				if _, err := r.first().Start(t.Context(), request); err == nil {
					t.Error("the start has taken 20.5 of the user's 20 coins")
				}
			})
			time.Sleep(20 * time.Millisecond)
		}
		sending.Wait()
		time.Sleep(15 * time.Second)
		r.handOver("20", `"strategy":"manual"`)
	})
}

func TestOwnCoinsAreTakenOnceAfterAKillAtAnyMoment(t *testing.T) {
	for after := time.Duration(0); after < 2*time.Second; after += 450 * time.Millisecond {
		t.Run(after.String(), func(t *testing.T) {
			inBothProtocols(t, func(t *testing.T, v setup) {
				r := startWithOwnCoins(t, v, 1900)
				r.send("PATCH /symbols/"+r.symbol("SOL"), `{"streaming":true}`)
				time.Sleep(10 * time.Second)
				request, owner := r.ownRequest("10@110", ownDeal), r.owners()[r.symbol("SOL")]
				request.RequestID = "once"
				var sending sync.WaitGroup
				first := r.testCluster.nodes[owner]
				sending.Go(func() { _, _ = first.Start(t.Context(), request) }) // its outcome can be unknown
				time.Sleep(after)
				r.crash(owner)
				sending.Wait()
				time.Sleep(20 * time.Second)
				orFail(r.any().Start(t.Context(), request))(t)
				time.Sleep(90 * time.Second)
				r.wantBids("after the crash", "6.666 at 95", "14.074 at 90")
				r.wantAsks("10 at 111.33")
				if fills := r.fills("SOL"); len(fills) > 0 {
					t.Errorf("the handover has caused the fills %v", fills)
				}
			})
		})
	}
}

func TestPlayMoneyGetsTheOwnCoinsThatItLacks(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startWithOwnCoins(t, setup{nodes: 1, paper: true}, 1800)
		wantBalances := func(want string) {
			t.Helper()
			var got []string
			for _, b := range orFail(r.first().Balances(t.Context()))(t) {
				if b.Asset == "SOL" || b.Asset == "USDT" {
					got = append(got, fmt.Sprint(b.Free.Add(b.Locked), " ", b.Asset))
				}
			}
			r.expect(strings.Join(got, ", ") == want, fmt.Sprintf("the balances are %q, want %s", got, want))
		}
		r.handOver("10@120", ownDeal)
		wantBalances("20 SOL, 1800 USDT")
		r.expect(r.bids("SOL") == 2, "want both safety orders")
		r.handOver("15@60", `"strategy":"manual","take_profit":"70%"`)
		wantBalances("25 SOL, 1800 USDT")
		r.hold("SOL", "103", 30)
		r.wantFills("SOL", "SELL 15 at 102")
		wantBalances("10 SOL, 3328.47 USDT")
		r.wantNoIssues()
	})
}

func TestForecastNamesTheOwnCoins(t *testing.T) {
	withOwnCoins(t, 5000, func(r *tightRun) {
		for request, want := range map[[2]string]string{
			{"2", `"strategy":"manual","trailing_stop":"5%"`}: "SOLUSDT/manual: takes 2 SOL of yours; stop 95",
			{"2@105", `"strategy":"manual","stop_loss":"5%"`}: "SOLUSDT/manual: takes 2 SOL of yours; at a price of 100, the stop may sell at once; stop 99.75",
			{"10@105", ownDeal}: "SOLUSDT/dca: takes 10 SOL of yours; after a sale at a loss, it can spend up to 50.00 USDT more of your cash; no stop; buy orders 0 → 2; sell orders 0 → 1",
		} {
			start := r.ownRequest(request[0], request[1])
			start.DryRun = true
			effects := orFail(r.first().Start(r.t.Context(), start))(r.t).Effects
			if len(effects.Books) != 1 || effects.Books[0].Text != want || effects.Risky != strings.Contains(want, "at once") {
				r.t.Errorf("the effects are %+v, want %q", effects, want)
			}
		}
		const start = `{"weights":{"SOL":"0.25"},"trading":{"budget":"800"},"own":{"SOL":{"quantity":"5"}}}`
		p := &problemRun{faultyCluster: &faultyCluster{testCluster: r.testCluster}}
		wantTexts(r.t, string(p.request("POST /dry-run/baskets/core/start", start, http.StatusOK)),
			"takes 5 SOL of yours; sells 3 SOL", `"risky":true`)
	})
}

func TestHandoverIsNoDepositOrWithdrawal(t *testing.T) {
	withOwnCoins(t, 5000, func(r *tightRun) {
		r.trade("SOL", "dca", plainDeal) // so that both assets are compared
		time.Sleep(15 * time.Second)
		r.send("POST /reconcile", "")
		r.handOver("3@110", `"strategy":"manual"`)
		p := &problemRun{faultyCluster: &faultyCluster{testCluster: r.testCluster}}
		if differences := strings.TrimSpace(string(p.request("POST /reconcile", "", http.StatusOK))); differences != "[]" {
			r.t.Errorf("the differences are %s, want none", differences)
		}
	})
}
