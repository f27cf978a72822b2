package integration_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

// wantExitOrders lets the symbol trade at 100, and checks the limit and stop prices of the orders at the exchange.
func (r *restorable) wantExitOrders(want string) {
	r.t.Helper()
	r.tradeBoth()
	var prices []string
	for _, o := range r.engine.OpenOrders("hedgehog", "LTCUSDT") {
		prices = append(prices, o.Price.Add(o.StopPrice).String())
	}
	if slices.Sort(prices); strings.Join(prices, " ") != want {
		r.t.Fatalf("orders at %s, want %s", prices, want)
	}
}

func (r *restorable) addScriptWith(exits string) {
	r.t.Helper()
	body, _ := json.Marshal(api.NewScript{Name: "mine", Source: "timeframe, warmup, entry, exit = 1, 1, True, False\nloss = param('loss', 0.05, 0, 1)\n" + exits})
	r.call("POST /strategies", string(body), nil)
}

func TestExitsOfAScriptFollowItsParametersAndVersions(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.addScriptWith(`exits(stop_loss = loss, take_profit = {"0m": 0.2, "1h": 0})`)
		r.addScriptWith(`exits(take_profit = 0.3)`)
		time.Sleep(2 * time.Minute)
		for _, step := range []struct{ change, want string }{
			{`{"status":"on","strategy":"mine@1","stop_loss":"0","take_profit_table":""}`, "120 95"},
			{`{"params":{"loss":"0.04"}}`, "120 96"},
			{`{"stop_loss":"2%","take_profit_table":"0 min=15%, 2h=1%"}`, "115 98"},
			{`{"params":{"loss":"0.03"}}`, "115 98"},
			{`{"stop_loss":"0","take_profit":"0","script_exits":null}`, "120 97"},
			{`{"strategy":"mine"}`, "130"},
		} {
			r.call("PATCH /symbols/LTCUSDT", `{"book":"mine","trading":`+step.change+`}`, nil)
			r.wantExitOrders(step.want)
		}
	})
}

func TestTableOfAPortfolioContinuesAfterARestore(t *testing.T) {
	withRestorable(t, func(r *restorable) {
		r.addScriptWith("exits(stop_loss = loss)") // it only shares the portfolio's name
		r.call("POST /baskets/mine/start", `{"weights":{"LTC":"1"},"trading":{"budget":"1000","take_profit_table":"0m=20%,4m=10%"}}`, nil)
		r.wantExitOrders("120")
		r.backUp()
		r.restore()
		time.Sleep(time.Minute)
		r.wantExitOrders("120")
		time.Sleep(90 * time.Second)
		r.wantExitOrders("110")
	})
}

// The exit needs the name and the high from the previous owner's time.
func TestNamesAndExtremesSurviveAFailover(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{nodes: 3})
		steps{
			userSends("POST /cluster/assign", `{"symbols":["XRPUSDT"],"node":"n2"}`),
			userRunsScript("timeframe = '1m'\nentry = {'never': close > 9, 'dip': close < 0.51}\n" +
				"exit = {'late': position.age > 99, 'fall': position.entered('dip') and position.age >= 5 and position.high == 0.7 and position.low == 0.5}"),
		}.run(r)
		r.awaitWhy("XRPUSDT", `own is holding.*entry at [^\n]*buy at the market price \(dip\)\n +entry\ttrue\tany of:\n +never\tfalse`)
		for _, price := range []string{"0.7", "0.6"} {
			priceMoves(price)(r)
			time.Sleep(70 * time.Second)
		}
		r.faults["n2"].stalled.Store(true)
		time.Sleep(3 * time.Minute)
		fills := r.exchange.engine.Fills("hedgehog", "XRPUSDT", sim.FillQuery{})
		r.faults["n2"].stalled.Store(false)
		if len(fills) != 2 || fills[1].Time/exchange.Minute != fills[0].Time/exchange.Minute+5 {
			t.Fatalf("fills %+v, want a purchase, and a sale five candles later", fills)
		}
		report, err := r.nodes["n1"].ProfitReport(t.Context(), api.ReportQuery{})
		if err != nil {
			t.Fatal(err)
		}
		total := report.Whole.Totals[0]
		if got, want := fmt.Sprint(total.ProfitByName), fmt.Sprintf("{[{dip 1 1 %s}] [{fall 1 1 %[1]s}]}", total.Realized); got != want {
			t.Errorf("profit by name %s, want %s", got, want)
		}
	})
}

// The exit needs the position's age and entry price, and a high from the previous owner's time.
func TestPositionSeriesAndScanExitOnTimeAfterAFailover(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{nodes: 3})
		steps{
			userSends("POST /cluster/assign", `{"symbols":["XRPUSDT"],"node":"n2"}`),
			userRunsScript("timeframe = '1m'\nentry = close < 0.51\npeak = scan(max, close, start = 0)\n" +
				"exit = position.age >= 5 and position.profit > 0.19 and position.profit < 0.21 and peak > 0.65"),
		}.run(r)
		r.awaitWhy("XRPUSDT", "own is holding")
		for _, price := range []string{"0.7", "0.6"} {
			priceMoves(price)(r)
			time.Sleep(70 * time.Second)
		}
		r.faults["n2"].stalled.Store(true)
		time.Sleep(3 * time.Minute)
		fills := r.exchange.engine.Fills("hedgehog", "XRPUSDT", sim.FillQuery{})
		r.faults["n2"].stalled.Store(false)
		if len(fills) != 2 || fills[1].Price.String() != "0.6" || fills[1].Time/exchange.Minute != fills[0].Time/exchange.Minute+5 {
			t.Errorf("fills %+v, want a purchase, and a sale at 0.6 five candles later", fills)
		}
	})
}

// One candle of three minutes closes high, just before the failover. The next one is the first below it, and the candle's number
// delays the sale by a minute. A scan that counted in minutes would have 2 by then.
func TestScanOfTwoSymbolsExitsOnTimeAfterAFailover(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{nodes: 3, others: []string{"LTCUSDT"}, history: 10 * time.Minute})
		steps{
			userSends("POST /cluster/assign", `{"symbols":["XRPUSDT"],"node":"n2"}`),
			userRunsScript(`timeframe = "1m"
total = candles("3m", 2).close + candles("3m", 2, symbol = "LTCUSDT").close
peak, below = scan(lambda peak, below, x: (max(peak, x), where(x < peak, below + 1, 0)), total, start = (0, 0))
entry = close < 0.51
exit = peak == 1.4 and below == 1 and bar_index % 3 == 0`),
		}.run(r)
		r.awaitWhy("XRPUSDT", "own is holding")
		peak := time.Now().Add(5 * time.Second).Truncate(3 * time.Minute).Add(3 * time.Minute)
		priceMoves("0.7")(r)
		time.Sleep(time.Until(peak) + 10*time.Second)
		priceMoves("0.6")(r)
		r.faults["n2"].stalled.Store(true)
		time.Sleep(4 * time.Minute)
		fills := r.exchange.engine.Fills("hedgehog", "XRPUSDT", sim.FillQuery{})
		r.faults["n2"].stalled.Store(false)
		if len(fills) != 2 || fills[1].Time.Time().Sub(peak) < 4*time.Minute {
			t.Errorf("fills %+v, want a purchase, and a sale four minutes after %s", fills, peak)
		}
	})
}
