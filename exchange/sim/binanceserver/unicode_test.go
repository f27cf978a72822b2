package binanceserver_test

import (
	"maps"
	"net/url"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
)

func TestNonASCIISymbolWorksInEveryAPI(t *testing.T) {
	const symbol = "币安ÉUSDT"
	f := open(t, options{engine: func(c *sim.Config) {
		rules, err := sim.SymbolFor(symbol)
		if err != nil {
			t.Fatal(err)
		}
		c.Info.Symbols = append(c.Info.Symbols, rules)
	}})

	const terms = "&side=BUY&type=LIMIT&timeInForce=GTC&quantity=100&price=0.5"
	escaped := "symbol=" + url.QueryEscape(symbol) + terms
	if got := f.signed(t, "POST", "/api/v3/order", escaped); got.status != 200 {
		t.Errorf("an order over REST: %+v", got)
	}
	const unescaped = "symbol=" + symbol + terms + "&timestamp=1748779200000"
	got := f.request(t, "POST", "/api/v3/order", unescaped+"&signature="+sign(unescaped), "")
	sameJSON(t, got.body, `{"code":-1022,"msg":"Signature for this request is not valid."}`)

	api := f.dial(t, "/ws-api/v3")
	order := maps.Clone(limitOrder)
	order["symbol"], order["price"] = symbol, "0.5"
	if got := api.ask("order.place", f.ownParams(order)); got.Status != 200 {
		t.Errorf("an order over the WebSocket API: %+v", got)
	}
	if open := f.engine.OpenOrders("hedgehog", symbol); len(open) != 2 {
		t.Errorf("open orders %v, want 2", open)
	}

	const stream = "币安éusdt@trade"
	named, combined, subscribed := f.dial(t, "/ws/"+url.PathEscape(stream)), f.dial(t, "/stream?streams="+url.QueryEscape(stream)), f.dial(t, "/ws")
	subscribed.write(`{"method":"SUBSCRIBE","params":["` + stream + `"],"id":1}`)
	if got := subscribed.next(); got != `{"result":null,"id":1}` {
		t.Fatalf("subscribe: %s", got)
	}
	one := exchange.TradeEvent{Symbol: symbol, ID: 1, Price: exchange.MustParseUnits("0.6"), Quantity: 1e8, EventTime: exchange.MicrosOf(noon), TradeTime: exchange.MicrosOf(noon)}
	if err := f.engine.Trade(one); err != nil {
		t.Fatal(err)
	}
	const want = `{"e":"trade","E":1748779200000,"s":"` + symbol + `","t":1,"p":"0.60000000","q":"1.00000000","T":1748779200000,"m":false,"M":true}`
	for _, c := range []*client{named, subscribed} {
		if got := c.next(); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
	if got := combined.next(); got != `{"stream":"`+stream+`","data":`+want+`}` {
		t.Errorf("got  %s", got)
	}
}
