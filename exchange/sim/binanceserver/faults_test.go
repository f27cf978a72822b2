package binanceserver_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

func TestOrderIsAcceptedAfterATimeout(t *testing.T) {
	f := open(t, options{})
	reports := make(chan sim.Report, 2)
	defer f.engine.SubscribeReports("hedgehog", func(r sim.Report) { reports <- r })()
	f.server.ChangeFaults(func(faults *binanceserver.Faults) {
		faults.AcceptLate = func(clientID string) time.Duration {
			if !strings.HasPrefix(clientID, "late") {
				return 0
			}
			return 20 * time.Millisecond
		}
	})
	f.place(t, "BUY", "0.0013", "in-time")
	if r := <-reports; r.Update.ClientID != "in-time" {
		t.Errorf("report %+v", r)
	}
	for _, c := range []struct {
		path, query string
		want        []string // client ids of the orders
	}{
		{"/api/v3/order", goodOrder + "&newClientOrderId=late", []string{"late"}},
		{"/api/v3/orderList/oco", strings.Replace(goodOCO, "target", "late-target", 1), []string{"stop", "late-target"}},
	} {
		got := f.signed(t, "POST", c.path, c.query)
		if got.status != http.StatusGatewayTimeout {
			t.Fatalf("%s: status %d: %s", c.path, got.status, got.body)
		}
		sameJSON(t, got.body, `{"code":-1007,"msg":"Timeout waiting for response from backend server. Send status unknown; execution status unknown."}`)
		for _, id := range c.want {
			if r := <-reports; r.Update.ClientID != id || r.Execution != sim.ExecutionNew {
				t.Errorf("%s: report %+v, want %s", c.path, r, id)
			}
		}
	}
}

func TestLateOrderIsDroppedWhenTheServerCloses(t *testing.T) {
	f := open(t, options{})
	f.server.ChangeFaults(func(faults *binanceserver.Faults) {
		faults.AcceptLate = func(string) time.Duration { return time.Hour }
	})
	for _, id := range []string{"one", "two"} {
		if got := f.signed(t, "POST", "/api/v3/order", goodOrder+"&newClientOrderId="+id); got.status != http.StatusGatewayTimeout {
			t.Errorf("status %d: %s", got.status, got.body)
		}
	}
	if err := f.stop(); err != nil {
		t.Error(err)
	}
}

func TestOrdersAreRefusedForATime(t *testing.T) {
	f := open(t, options{})
	f.place(t, "BUY", "0.0013", "before")
	f.server.ChangeFaults(func(faults *binanceserver.Faults) { faults.OrdersRefusedUntil = noon.Add(7 * time.Second) })
	got := f.signed(t, "POST", "/api/v3/order", goodOrder)
	if got.status != http.StatusTooManyRequests || got.header.Get("Retry-After") != "7" {
		t.Errorf("status %d, Retry-After %q", got.status, got.header.Get("Retry-After"))
	}
	sameJSON(t, got.body, `{"code":-1015,"msg":"Too many new orders."}`)
	if got := f.signed(t, "DELETE", "/api/v3/order", "symbol=XRPETH&origClientOrderId=before"); got.status != http.StatusOK {
		t.Errorf("cancel: status %d: %s", got.status, got.body)
	}
	f.clock.Advance(7 * time.Second)
	f.place(t, "BUY", "0.0013", "after")
	if rejects := f.journalLines(t, "reject"); len(rejects) != 1 || rejects[0]["code"] != -1015.0 {
		t.Errorf("rejects %v", rejects)
	}
}

func TestOrderExpiresAtOnce(t *testing.T) {
	f := open(t, options{})
	api := f.dial(t, "/ws-api/v3")
	if got := api.ask("userDataStream.subscribe.signature", f.ownParams(nil)); got.Status != 200 {
		t.Fatalf("subscribe: %+v", got)
	}
	f.server.ChangeFaults(func(faults *binanceserver.Faults) {
		faults.Expire = func(clientID string) exchange.Status { return exchange.Status(clientID) }
	})
	for status, event := range map[string]string{
		"EXPIRED":          `"x":"EXPIRED","X":"EXPIRED"`,
		"EXPIRED_IN_MATCH": `"x":"TRADE_PREVENTION","X":"EXPIRED_IN_MATCH"`,
	} {
		var placed struct{ Status, ExpiryReason string }
		decode(t, f.signed(t, "POST", "/api/v3/order", goodOrder+"&newClientOrderId="+status).body, &placed)
		reason := ""
		if status == "EXPIRED" {
			reason = "EXECUTION_RULE_PRICE_RANGE_EXCEEDED"
		}
		if placed.Status != status || placed.ExpiryReason != reason {
			t.Errorf("%s: placed %+v", status, placed)
		}
		if got := api.next(); !strings.Contains(got, `"x":"NEW","X":"NEW"`) {
			t.Errorf("%s: first event %s", status, got)
		}
		for got := api.next(); !strings.Contains(got, event); got = api.next() {
			if strings.Contains(got, "executionReport") {
				t.Fatalf("%s: second event %s", status, got)
			}
		}
		api.next() // the balances
	}
	for _, b := range f.engine.Account("hedgehog").Balances {
		if b.Locked.Sign() != 0 {
			t.Errorf("balance %+v, want nothing locked", b)
		}
	}
	if tenSeconds, _ := f.engine.OrderCount("hedgehog"); tenSeconds != 2 {
		t.Errorf("order count %d, want both orders in it", tenSeconds)
	}
}

func TestIDsRestartAfterAReset(t *testing.T) {
	f := open(t, options{engine: func(c *sim.Config) { c.DataDir = t.TempDir() }})
	streams := f.dial(t, "/ws/xrpeth@trade")
	f.place(t, "BUY", "0.0013", "one")
	f.trade(t, 1, "0.0014", "100", true)
	f.trade(t, 2, "0.0012", "100", true)
	if ticker := f.request(t, "GET", "/api/v3/ticker/24hr", "symbol=XRPETH", "").body; !strings.Contains(ticker, `"lastId":2,`) {
		t.Errorf("ticker %s", ticker)
	}
	if err := f.server.Reset(); err != nil {
		t.Fatal(err)
	}
	if code := streams.closeCode(); code != websocket.CloseServiceRestart {
		t.Errorf("close code %d", code)
	}
	f.trade(t, 1, "0.0014", "100", true)
	if ticker := f.request(t, "GET", "/api/v3/ticker/24hr", "symbol=XRPETH", "").body; !strings.Contains(ticker, `"lastId":1,`) {
		t.Errorf("ticker %s", ticker)
	}
	if all := f.signed(t, "GET", "/api/v3/allOrders", "symbol=XRPETH"); all.body != "[]" {
		t.Errorf("orders after the reset: %s", all.body)
	}
	if id := f.place(t, "BUY", "0.0013", "one"); id != 1 {
		t.Errorf("order id %d, want 1", id)
	}
	for _, b := range f.engine.Account("hedgehog").Balances {
		if total := b.Free.Add(b.Locked); b.Asset == "ETH" && !total.Equal(decimal.NewFromInt(100)) {
			t.Errorf("balance %+v, want the initial one", b)
		}
	}
}

func TestQueriesOfTheDatabaseLag(t *testing.T) {
	f := open(t, options{engine: func(c *sim.Config) { c.PartialFills = true }})
	f.server.ChangeFaults(func(faults *binanceserver.Faults) { faults.QueryLag = 5 * time.Second })
	f.place(t, "BUY", "0.0014", "one")
	f.clock.Advance(time.Second)
	f.trade(t, 1, "0.0013", "40", true)
	f.clock.Advance(time.Second)
	f.trade(t, 2, "0.0013", "60", true)

	type order struct{ Status, ExecutedQty, CummulativeQuoteQty string }
	for _, c := range []struct {
		after time.Duration // since the second fill
		want  []order
		fills int
	}{
		{0, []order{}, 0},
		{3 * time.Second, []order{{"NEW", "0.00000000", "0.00000000"}}, 0},
		{4 * time.Second, []order{{"PARTIALLY_FILLED", "40.00000000", "0.05600000"}}, 1},
		{5 * time.Second, []order{{"FILLED", "100.00000000", "0.14000000"}}, 2},
	} {
		f.clock.Set(noon.Add(2*time.Second + c.after))
		var all []order
		decode(t, f.signed(t, "GET", "/api/v3/allOrders", "symbol=XRPETH").body, &all)
		if len(all) != len(c.want) || len(all) == 1 && all[0] != c.want[0] {
			t.Errorf("after %s: orders %+v, want %+v", c.after, all, c.want)
		}
		var fills []any
		decode(t, f.signed(t, "GET", "/api/v3/myTrades", "symbol=XRPETH").body, &fills)
		if len(fills) != c.fills {
			t.Errorf("after %s: fills %v, want %d", c.after, fills, c.fills)
		}
		var one order
		decode(t, f.signed(t, "GET", "/api/v3/order", "symbol=XRPETH&origClientOrderId=one").body, &one)
		if one.Status != string(exchange.Filled) {
			t.Errorf("after %s: the order is %+v", c.after, one)
		}
	}
}

func TestOrderWithoutFillsIsArchivedAfter90Days(t *testing.T) {
	f := open(t, options{})
	f.place(t, "BUY", "0.0014", "one")
	const order = "symbol=XRPETH&origClientOrderId=one"
	f.signed(t, "DELETE", "/api/v3/order", order)
	for _, step := range []struct {
		after        time.Duration
		code, listed int
	}{{90 * 24 * time.Hour, 0, 1}, {time.Second, -2026, 0}} {
		f.clock.Advance(step.after)
		var answer struct{ Code int }
		var all []any
		decode(t, f.signed(t, "GET", "/api/v3/order", order).body, &answer)
		decode(t, f.signed(t, "GET", "/api/v3/allOrders", "symbol=XRPETH").body, &all)
		if answer.Code != step.code || len(all) != step.listed {
			t.Errorf("code %d and %d listed orders, want %d and %d", answer.Code, len(all), step.code, step.listed)
		}
	}
}
