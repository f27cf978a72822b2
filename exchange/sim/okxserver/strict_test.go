package okxserver_test

import (
	"testing"
	"time"

	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
)

func TestFeesKeepTwelvePlaces(t *testing.T) {
	f := open(t)
	f.trade("61257.4")
	f.post("order", "side=buy ordType=market sz=100 clOrdId=a", "0")
	f.get(orderBy+"clOrdId=a", "accFillSz=0.00163245 fee=-0.00000163245")
	f.post("order", "side=sell ordType=market sz=0.00163081 clOrdId=b", "0")
	f.get(orderBy+"clOrdId=b", "fee=-0.099899180494")
	f.get("account/balance?ccy=BTC", "")
	if free := f.engine.Free("hedgehog", "BTC"); free.String() != "0.00000000755" {
		t.Errorf("%s BTC are left", free)
	}
}

func TestAccountTradesOnlyInItsQuoteAssets(t *testing.T) {
	f := open(t, func(c *okxserver.Config, _ *sim.Config) { c.QuoteAssets = []string{"EUR"} })
	f.get("public/instruments?instType=SPOT", "instId=BTC-USDT")
	f.get("account/instruments?instType=SPOT")
	f.post("order", limitBuy, "51155")
	f.post("order-algo", stopSell, "51155")
}

func TestValuesOfOrdersAreLimited(t *testing.T) {
	f := open(t)
	f.post("order", limitBuy+"sz=300000", "51185")
	const purchase = "side=buy ordType=market tgtCcy=base_ccy banAmend=true "
	f.post("order", purchase+"sz=953", "51008") // the account has the money, but not 5 % more
	f.post("order", purchase+"sz=952", "0")
}

func TestQueriesAreAsNarrowAsDocumented(t *testing.T) {
	f := open(t)
	f.post("cancel-order", "ordId="+f.post("order", limitBuy, "0").get("ordId"), "0")
	f.post("cancel-algos", "algoId="+f.post("order-algo", stopSell, "0").get("algoId"), "0")
	f.get("trade/orders-history?instType=SPOT", "state=canceled")
	f.get("trade/orders-history-archive?instType=SPOT")
	const algos = "trade/orders-algo-history?ordType=conditional&state=canceled"
	f.get(algos, "state=canceled")
	f.refuses(algos+",effective", "51000")
	f.refuses("trade/orders-algo-pending?ordType=oco,trigger", "51000")
	f.refuses("trade/fills-history", "50014")
	if a := f.call("POST", "trade/order", object(limitBuy), "Content-Type", "text/plain"); a.code != "50006" {
		t.Errorf("a body that is text: code %s", a.code)
	}

	f.pass(25 * time.Hour)
	const first = "candles?instId=BTC-USDT&after=1767323100000"
	if latest, all := f.call("GET", "market/"+first, "").text, f.call("GET", "market/history-"+first, "").text; latest != "[]" || all == "[]" {
		t.Errorf("the candle of 25 hours ago: %s among the latest, %s in the history", latest, all)
	}
	f.pass(90 * 24 * time.Hour)
	f.get(algos)
}

func TestUnknownSymbolRefusesTheWholeSubscription(t *testing.T) {
	f := open(t)
	s := f.dial("business")
	f.must(s.WriteJSON(wire.Request{Op: "subscribe", Args: []wire.Arg{
		{Channel: wire.ChannelTrades, InstID: "BTC-USDT"}, {Channel: wire.ChannelTrades, InstID: "BTC-USD"},
	}}))
	s.next("event=error code=60018")
	f.trade("101")
	s.idle()
}

func TestLimitPricesCrossTheMarketOnlyWithinTheBand(t *testing.T) {
	f := open(t)
	f.get("public/instruments?instType=SPOT", "floatPxLmtPct=0.005")
	f.post("order", limitBuy+"px=100.51", "51137")
	f.post("order", limitBuy+"px=100.5 sz=10", "0")
	f.post("order", limitBuy+"side=sell px=99.49", "51138")
	f.post("order", limitBuy+"side=sell px=99.5", "0")
	for fields, want := range map[string]string{
		"px=900": "px=100.5 state=filled", "side=sell px=10": "px=99.5 state=filled",
		"px=10": "px=10 state=live", "side=sell px=900": "px=900 state=live",
	} {
		f.get(orderBy+"ordId="+f.post("order", limitBuy+"pxAmendType=1 "+fields, "0").get("ordId"), want)
	}
}

func TestStopsCanLockTheirCoins(t *testing.T) {
	for locking, code := range map[bool]string{false: "0", true: "51008"} {
		f := open(t, func(c *okxserver.Config, _ *sim.Config) { c.LockingStops = locking })
		f.post("order", limitBuy+"px=100.5 sz=1.5", "0")
		f.post("order-algo", stopSell+"sz=1", "0")
		f.post("order", limitBuy+"side=sell px=110 sz=1", code)
	}
}

func TestAnOCOIsOneOfTheHundredAlgoOrders(t *testing.T) {
	f := open(t, func(c *okxserver.Config, _ *sim.Config) { c.LimitFactor = 100 })
	for range 100 {
		f.post("order-algo", ocoSell, "0")
	}
	f.post("order-algo", ocoSell, "51025")
	f.post("order-algo", stopSell, "51025")
}
