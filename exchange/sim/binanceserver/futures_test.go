package binanceserver_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

const (
	perpetual = "LTCUSDT.P"
	holder    = "hedgehog"
)

func futuresOptions(tb testing.TB, change func(*sim.Config)) options {
	return options{engine: func(c *sim.Config) {
		symbol, err := sim.SymbolFor(perpetual)
		if err != nil {
			tb.Fatal(err)
		}
		c.Info.Symbols, c.Netting = append(c.Info.Symbols, symbol), true
		if change != nil {
			change(c)
		}
	}}
}

// openFutures starts an exchange that also has a perpetual, at a price of 100.
func openFutures(tb testing.TB, change func(*sim.Config)) *fixture {
	f := open(tb, futuresOptions(tb, change))
	must(tb, f.tradePerpetual("100"))
	return f
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

func (f *fixture) tradePerpetual(price string) error {
	units, _ := exchange.UnitsOf(decimal.RequireFromString(price))
	return f.engine.Trade(exchange.TradeEvent{
		Symbol: perpetual, ID: f.engine.Counts().Trades + 1, Price: units, Quantity: 1e8, TradeTime: exchange.MicrosOf(f.engine.Now()),
	})
}

// expect sends a signed request such as "GET v1/order" for the perpetual, and checks that the answer has some texts.
func (f *fixture) expect(tb testing.TB, request, query string, want ...string) {
	tb.Helper()
	method, path, _ := strings.Cut(request, " ")
	got := f.signed(tb, method, "/fapi/"+path, strings.TrimSuffix("symbol=LTCUSDT&"+query, "&")).body
	for _, text := range want {
		if !strings.Contains(got, text) {
			tb.Errorf("%s %s: got %s, want %s in it", request, query, got, text)
		}
	}
}

const (
	buyTwo  = "side=BUY&type=MARKET&quantity=2"
	sellTwo = "side=SELL&type=MARKET&quantity=2&reduceOnly=true"
	stopTwo = "algoType=CONDITIONAL&side=SELL&type=STOP_MARKET&quantity=2&reduceOnly=true&triggerPrice=99&clientAlgoId=stop"
)

func TestFuturesForgetOrdersByTheirCreation(t *testing.T) {
	const day, limit = 24 * time.Hour, "type=LIMIT&timeInForce=GTC&quantity=2&"
	f := openFutures(t, nil)
	f.expect(t, "POST v1/order", buyTwo+"&newClientOrderId=entry", `"status":"NEW"`)
	f.expect(t, "POST v1/order", limit+"side=SELL&price=101&reduceOnly=true&newClientOrderId=sale", `"status":"NEW"`)
	f.expect(t, "POST v1/order", limit+"side=BUY&price=97&newClientOrderId=resting", `"status":"NEW"`)
	f.expect(t, "POST v1/algoOrder", stopTwo, `"algoStatus":"NEW"`)

	f.clock.Advance(3 * day)
	must(t, f.tradePerpetual("98"))
	f.expect(t, "GET v1/order", "origClientOrderId=sale", `"status":"EXPIRED"`)
	f.clock.Advance(time.Second)
	f.expect(t, "GET v1/order", "origClientOrderId=sale", "-2013")

	f.clock.Advance(87*day - time.Second)
	f.expect(t, "GET v1/order", "origClientOrderId=entry", `"status":"FILLED"`)
	f.clock.Advance(time.Second)
	f.expect(t, "GET v1/order", "origClientOrderId=entry", "-2013")
	f.expect(t, "GET v1/algoOrder", "clientAlgoId=stop", "-2013")
	f.expect(t, "GET v1/order", "origClientOrderId=stop", `"status":"FILLED"`) // the trigger has created it
	f.expect(t, "GET v1/order", "origClientOrderId=resting", "-2013")
	f.expect(t, "GET v1/openOrders", "", "resting")
	f.expect(t, "DELETE v1/order", "origClientOrderId=resting", `"status":"CANCELED"`)
}

func TestFuturesFaultsRefuseOrders(t *testing.T) {
	f := openFutures(t, nil)
	f.expect(t, "POST v1/order", buyTwo, `"status":"NEW"`)
	f.expect(t, "POST v1/algoOrder", stopTwo, `"algoStatus":"NEW"`)
	hide := func(string) time.Duration { return time.Minute }
	for _, c := range []struct {
		faults               binanceserver.Faults
		request, query, want string
	}{
		{binanceserver.Faults{StopsRefused: true}, "POST v1/algoOrder", stopTwo + "2", "-4120"},
		{binanceserver.Faults{StopsNeedPosition: true}, "POST v1/algoOrder", strings.Replace(stopTwo, "SELL", "BUY", 1), "-2022"},
		{binanceserver.Faults{StopsForgotten: true}, "GET v1/algoOrder", "clientAlgoId=stop", "-2013"},
		{binanceserver.Faults{OutsidePriceBand: true}, "POST v1/order", sellTwo, "-4131"},
		{binanceserver.Faults{ReadsBannedUntil: noon.Add(time.Hour)}, "GET v1/openOrders", "", "banned"},
		{binanceserver.Faults{SettingsIgnored: true}, "POST v1/leverage", "leverage=3", "ok"},
		{binanceserver.Faults{AutoAddMargin: true}, "GET v1/symbolConfig", "", `"isAutoAddMargin":true,"leverage":20`},
		{binanceserver.Faults{IncomeLag: time.Second}, "GET v1/income", "", "[]"},
		{binanceserver.Faults{IncomeRefused: true}, "GET v1/income", "", "-1130"},
		{binanceserver.Faults{ExitsBlocked: true}, "POST v1/order", sellTwo, "-4118"},
		{binanceserver.Faults{HedgeMode: true}, "POST v1/order", buyTwo, "-4061"},
		{binanceserver.Faults{Hide: hide}, "GET v1/algoOrder", "clientAlgoId=stop", "-2013"},
		{binanceserver.Faults{Hide: hide}, "DELETE v1/algoOrder", "clientAlgoId=stop", "-2011"},
		{binanceserver.Faults{Hide: hide}, "GET v1/openAlgoOrders", "", "[]"},
		{binanceserver.Faults{PositionLag: time.Second}, "GET v3/positionRisk", "", `"positionAmt":"0.00000000"`},
		{binanceserver.Faults{QueryLag: time.Second}, "GET v1/userTrades", "", "[]"},
		{binanceserver.Faults{}, "POST v1/order", buyTwo + "&recvWindow=1000.5", "-1100"},
		{binanceserver.Faults{}, "GET v1/allOrders", "startTime=1000&endTime=700000000", "-1127"},
	} {
		f.server.ChangeFaults(func(faults *binanceserver.Faults) { *faults = c.faults })
		f.expect(t, c.request, c.query, c.want)
	}
	if size := f.engine.Position(holder, perpetual).Size; size.String() != "2" || len(f.engine.OpenOrders(holder, perpetual)) != 1 {
		t.Errorf("the position is %s, want 2 with its stop", size)
	}
}

func TestFuturesEngineChecksTheReceiveWindowOfOrdersOnly(t *testing.T) {
	o := futuresOptions(t, func(c *sim.Config) { c.Now = func() time.Time { return noon.Add(time.Minute) } })
	o.config = func(c *binanceserver.Config) { c.Now = func() time.Time { return noon } }
	f := open(t, o)
	must(t, f.tradePerpetual("100"))
	f.expect(t, "POST v1/order", buyTwo, "-5028")
	f.expect(t, "POST v1/algoOrder", stopTwo, `"algoStatus":"NEW"`)
	f.expect(t, "DELETE v1/algoOrder", "clientAlgoId=stop", "success")
}

func TestFillOfAStopCanComeFirstUnderANewID(t *testing.T) {
	f := openFutures(t, nil)
	f.server.ChangeFaults(func(faults *binanceserver.Faults) { faults.FillFirst, faults.RenameTriggered = true, true })
	f.expect(t, "POST v1/order", buyTwo)
	f.expect(t, "POST v1/algoOrder", stopTwo)
	var key struct{ ListenKey string }
	decode(t, f.signed(t, http.MethodPost, "/fapi/v1/listenKey", "").body, &key)
	c := f.dial(t, "/private/ws?events=ORDER_TRADE_UPDATE/ALGO_UPDATE&listenKey="+key.ListenKey)
	must(t, f.tradePerpetual("98"))
	var got []string
	for range 5 {
		var event struct{ O map[string]any }
		must(t, json.Unmarshal([]byte(c.next()), &event))
		got = append(got, fmt.Sprint(event.O["X"], " ", event.O["c"]))
	}
	if want := "[NEW triggered3 FILLED triggered3 TRIGGERING <nil> TRIGGERED <nil> FINISHED <nil>]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
	f.expect(t, "POST v1/order", buyTwo, `"orderId":4`)
}

func TestHeldStopTriggersOnlyAfterItsRelease(t *testing.T) {
	f := openFutures(t, nil)
	f.expect(t, "POST v1/order", buyTwo)
	f.expect(t, "POST v1/algoOrder", stopTwo)
	for _, status := range []string{"NEW", "FINISHED"} {
		must(t, f.engine.HoldStops(perpetual, status == "NEW"))
		must(t, f.tradePerpetual("98"))
		f.expect(t, "GET v1/algoOrder", "clientAlgoId=stop", `"algoStatus":"`+status)
	}
}

func TestIncomeCanHaveWholeSeconds(t *testing.T) {
	f := openFutures(t, func(c *sim.Config) { c.Now = func() time.Time { return noon.Add(700 * time.Millisecond) } })
	f.server.ChangeFaults(func(faults *binanceserver.Faults) { faults.IncomeInSeconds = true })
	f.expect(t, "POST v1/order", buyTwo)
	f.expect(t, "GET v1/income", "", fmt.Sprintf(`"time":%d`, noon.UnixMilli()))
}

func TestSpotAndFuturesAreKeptApart(t *testing.T) {
	f := openFutures(t, nil)
	f.expect(t, "POST v1/algoOrder", stopTwo)
	for _, got := range []answer{f.signed(t, http.MethodGet, "/api/v3/openOrders", ""), f.request(t, http.MethodGet, "/api/v3/exchangeInfo", "", "")} {
		if strings.Contains(got.body, "LTC") {
			t.Errorf("spot shows the perpetual: %s", got.body)
		}
	}
	if got := f.server.FuturesWeight("127.0.0.1"); got != 0 {
		t.Errorf("the futures API has a used weight of %d, want 0", got)
	}
}

func TestFundingIsPaidHourlyAndLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // begins at midnight
		o := futuresOptions(t, func(c *sim.Config) { c.Now = time.Now })
		o.pipes = newPipes()
		f, start := open(t, o), time.Now()
		f.server.ChangeFaults(func(faults *binanceserver.Faults) {
			faults.FundingInterval, faults.FundingDelay = time.Hour, 4*time.Second
		})
		must(t, f.tradePerpetual("100"))
		must(t, f.server.TradeByHand(holder, perpetual, decimal.New(2, 0)))
		time.Sleep(2*time.Hour + time.Second)
		must(t, f.server.TradeByHand(holder, perpetual, decimal.New(-5, 0)))
		time.Sleep(time.Minute)
		var got []string
		for _, b := range f.engine.Bills(holder, perpetual, exchange.BillCursor{}) {
			got = append(got, fmt.Sprint(b.Time.Time().Sub(start), " ", b.Funding))
		}
		if want := "[1h0m4s -0.02 2h0m4s 0.03]"; fmt.Sprint(got) != want {
			t.Errorf("got %v, want %s", got, want)
		}
	})
}
