package okxserver_test

import (
	"fmt"
	"net/url"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/fault"
	"hedgehog/exchange/sim/okxserver"
)

const (
	limitBuy = "side=buy ordType=limit px=90 sz=1 "
	stopSell = "side=sell ordType=conditional sz=1 slTriggerPx=90 slOrdPx=-1 "
	ocoSell  = stopSell + "ordType=oco tpTriggerPx=110 tpOrdPx=110 "
	orderBy  = "trade/order?instId=BTC-USDT&"
)

func TestSignedRequestsAreChecked(t *testing.T) {
	f := open(t)
	for _, c := range []struct{ header, value, code string }{
		{wire.HeaderKey, "", "50103"},
		{wire.HeaderKey, "other", "50111"},
		{wire.HeaderPassphrase, "other", "50105"},
		{wire.HeaderSign, "other", "50113"},
		{wire.HeaderDemo, "1", "50101"},
		{wire.HeaderTimestamp, "1767323045", "50112"},
		{wire.HeaderTimestamp, f.stamp(30 * time.Second), "0"},
		{wire.HeaderTimestamp, f.stamp(30001 * time.Millisecond), "50102"},
		{wire.HeaderTimestamp, f.stamp(-31 * time.Second), "50102"},
		{wire.HeaderDeadline, fmt.Sprint(f.engine.Now().UnixMilli()), "0"},
		{wire.HeaderDeadline, fmt.Sprint(f.engine.Now().UnixMilli() - 1), "50036"},
		{wire.HeaderDeadline, "soon", "51000"},
	} {
		if a := f.call("POST", "trade/order", object(limitBuy), c.header, c.value); a.code != c.code {
			t.Errorf("%s %q: code %s, want %s", c.header, c.value, a.code, c.code)
		}
	}
	f.get("trade/orders-pending", "", "")
}

func TestDeadlinesAreCheckedAgainInTheEngine(t *testing.T) {
	f := open(t)
	id := f.post("order", limitBuy, "0").get("ordId")
	slow := func(string) time.Duration {
		f.pass(time.Second)
		return 0
	}
	f.server.ChangeFaults(func(s *fault.Set) { s.AcceptLate, s.CancelLate = slow, slow })
	if a := f.call("POST", "trade/order", object(limitBuy), wire.HeaderDeadline, fmt.Sprint(f.engine.Now().UnixMilli())); a.code != "50037" {
		t.Errorf("order: code %s", a.code)
	}
	if a := f.call("POST", "trade/cancel-order", object("ordId="+id), wire.HeaderTimestamp, f.stamp(30*time.Second)); a.code != "50102" {
		t.Errorf("cancellation: code %s", a.code)
	}
	f.get("trade/orders-pending", "ordId="+id)
}

func TestRightsAndAccountMode(t *testing.T) {
	f := open(t, func(c *okxserver.Config, _ *sim.Config) { c.KeyRights.Trade, c.KeyRights.Withdraw = false, true })
	f.get("account/config", "perm=read_only,withdraw acctLv=2")
	f.post("order", limitBuy, "50120")
	open(t, func(c *okxserver.Config, _ *sim.Config) { c.AccountMode = 3 }).post("order", limitBuy, "51010")
}

func TestInvalidOrdersAreRejected(t *testing.T) {
	f := open(t)
	f.post("order", limitBuy+"clOrdId=taken", "0")
	for fields, code := range map[string]string{
		"clOrdId=taken": "51016", "clOrdId=a-b": "51000", "tag=seventeen01234567": "51000", "instId=BTCUSDT": "51001", "tdMode=cross": "51000",
		"sz=": "50014", "sz=-1": "51000", "sz=0.000001": "51020", "sz=1.000000001": "51121", "sz=9999": "51008", "px=501": "51137", "px=90.001": "51000",
		"ordType=market tgtCcy=quote_ccy sz=200000 banAmend=true": "51008", "slTriggerPx=80": "51000",
		"sz=0.00001 px=1": "51020", // the unpublished minimum value
		"sz=1 px=1":       "0",
	} {
		f.post("order", limitBuy+fields, code)
	}
	f.post("order-algo", stopSell+"algoClOrdId=stop", "0")
	for fields, code := range map[string]string{
		stopSell + "algoClOrdId=stop": "51065", stopSell + "slTriggerPx=100": "51280", stopSell + "side=buy tgtCcy=base_ccy": "51278",
		ocoSell + "tpTriggerPx=99": "51279", ocoSell + "tpOrdPx=": "50014", stopSell + "ordType=twap": "51000",
	} {
		f.post("order-algo", fields, code)
	}
}

func TestOrderIsFilledAndListed(t *testing.T) {
	f := open(t, func(_ *okxserver.Config, c *sim.Config) { c.PartialFills = true })
	id := f.post("order", limitBuy+"sz=1.5 clOrdId=a tag=t", "0").get("ordId")
	f.trade("89")
	f.get("trade/orders-pending", "state=partially_filled accFillSz=1 fee=-0.001 tag=t ordId="+id)
	f.get("trade/orders-history?instType=SPOT")
	f.trade("88")
	f.get(orderBy+"clOrdId=a", "state=filled accFillSz=1.5 avgPx=90 fee=-0.0015 feeCcy=BTC tradeId=3")
	f.get("trade/orders-history?instType=SPOT", "ordId="+id)
	fills := f.get("trade/fills?ordId="+id, "tradeId=3 fillSz=0.5 fee=-0.0005 execType=M clOrdId=a", "tradeId=2")
	f.get("trade/fills?after="+fills[0].get("billId"), "tradeId=2")
	f.post("cancel-order", "clOrdId=a", "51400")
	f.pass(4 * 24 * time.Hour)
	f.get("trade/fills")
	f.get("trade/fills-history?instType=SPOT", "", "")
}

func TestMarketOrderShrinksToTheBalance(t *testing.T) {
	f := open(t)
	f.buy()
	f.post("order", "side=sell ordType=market sz=5 clOrdId=a", "0")
	f.get(orderBy+"clOrdId=a", "state=filled sz=1.998")
}

func TestPostOnlyOrderThatWouldTakeIsCancelled(t *testing.T) {
	f := open(t)
	f.post("order", limitBuy+"ordType=post_only px=100.5 clOrdId=a", "0")
	f.get(orderBy+"clOrdId=a", "state=canceled cancelSource=31")
}

func TestCancelledOrdersVanish(t *testing.T) {
	f := open(t)
	f.post("order", limitBuy+"clOrdId=a", "0")
	f.post("cancel-order", "clOrdId=a", "0")
	f.pass(2 * time.Hour)
	f.get("trade/orders-history?instType=SPOT", "state=canceled cancelSource=1")
	f.pass(time.Second)
	f.get("trade/orders-history?instType=SPOT")
	f.refuses(orderBy+"clOrdId=a", "51603")
}

func TestTriggeredStopBecomesANewOrder(t *testing.T) {
	dir := t.TempDir()
	stored := func(_ *okxserver.Config, c *sim.Config) { c.DataDir = dir }
	var id string
	t.Run("before a restart", func(t *testing.T) {
		f := open(t, stored)
		f.buy()
		id = f.post("order-algo", stopSell+"slOrdPx=95 algoClOrdId=a tag=t", "0").get("algoId")
		f.get("trade/orders-pending")
		f.refuses(orderBy+"ordId="+id, "51603")
	})
	f := open(t, stored)
	f.get("trade/orders-algo-pending?ordType=conditional,oco", "state=live slTriggerPx=90 slOrdPx=95 algoId="+id)
	if locked := f.engine.Account("hedgehog").Balances[0].Locked; !locked.IsZero() {
		t.Errorf("the stop locks %s", locked)
	}
	f.trade("90")
	order := f.get("trade/order-algo?algoClOrdId=a", "state=effective actualSide=sl")[0].get("ordId")
	f.get("trade/orders-algo-pending?ordType=conditional")
	f.get("trade/orders-pending", "ordType=limit px=95 tag=t algoClOrdId=a algoId="+id+" ordId="+order)
	f.refuses(orderBy+"clOrdId=a", "51603")
	f.post("cancel-algos", "algoId="+id, "51400")
	f.post("cancel-order", "clOrdId=O"+order, "0")
	f.get("trade/orders-algo-history?ordType=conditional&state=effective", "algoId="+id)
	if order == id {
		t.Errorf("the order has the id of the stop")
	}
}

func TestStopsFailWithoutCoins(t *testing.T) {
	f := open(t)
	f.buy()
	f.post("order-algo", stopSell+"algoClOrdId=a", "0")
	f.post("order-algo", ocoSell+"algoClOrdId=b", "0")
	f.trade("80")
	f.get("trade/order-algo?algoClOrdId=a", "state=effective")
	f.get("trade/order-algo?algoClOrdId=b", "state=order_failed failCode=51008 ordIdList=[]")
	if b := f.engine.Account("hedgehog").Balances[0]; b.Free.String() != "0.998" || !b.Locked.IsZero() {
		t.Errorf("balance %+v", b)
	}
}

func TestMarketDataComesInPages(t *testing.T) {
	f := open(t)
	for _, price := range []string{"101", "102", "103"} {
		f.pass(time.Minute)
		f.trade(price)
	}
	const trades = "market/history-trades?instId=BTC-USDT&limit=2"
	f.get(trades, "tradeId=4 px=103", "tradeId=3")
	f.get(trades+"&after=100", "tradeId=4", "tradeId=3")
	f.get(trades+"&after=4", "tradeId=3", "tradeId=2")
	f.get(trades+"&after=2", "tradeId=1")
	for query, want := range map[string]string{
		"limit=1":                     `[["1767323220000","103","103","103","103","1","103","103","0"]]`,
		"limit=1&after=1767323220000": `[["1767323160000","102","102","102","102","1","102","102","1"]]`,
		"bar=1Dutc":                   `[["1767312000000","100","103","100","103","4","406","406","0"]]`,
		"after=1767323040000":         `[]`,
	} {
		if got := f.call("GET", "market/candles?instId=BTC-USDT&"+query, "").text; got != want {
			t.Errorf("%s: %s, want %s", query, got, want)
		}
	}
	f.get("public/instruments?instType=SPOT", "instId=BTC-USDT tickSz=0.01 lotSz=0.00000001 minSz=0.00001 state=live")
	f.get("public/instruments?instType=SWAP")
}

func TestRequestsAreLimited(t *testing.T) {
	f := open(t)
	for range 5 {
		f.get("account/config", "")
		f.pass(100 * time.Millisecond)
	}
	if a := f.call("GET", "account/config", ""); a.status != 429 || a.code != "50011" {
		t.Errorf("status %d, code %s", a.status, a.code)
	}
	f.get("account/balance", "")
	f.pass(1500 * time.Millisecond)
	f.get("account/config", "")
	f.refuses("account/config", "50011")
}

func TestLateOrdersAndCancellations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := open(t)
		late := func(string) time.Duration { return time.Second }
		f.server.ChangeFaults(func(s *fault.Set) { s.AcceptLate, s.CancelLate = late, late })
		f.post("order", limitBuy+"clOrdId=a", "50004")
		f.post("order", limitBuy+"clOrdId=b px=80", "50004")
		f.refuses(orderBy+"clOrdId=a", "51603")
		time.Sleep(2 * time.Second)
		f.post("cancel-order", "clOrdId=a", "0")
		f.post("cancel-order", "clOrdId=b", "0")
		f.get("trade/orders-pending", "", "")
		f.trade("85")
		time.Sleep(2 * time.Second)
		f.get(orderBy+"clOrdId=a", "state=filled")
		f.get(orderBy+"clOrdId=b", "state=canceled")
	})
}

func FuzzRequests(f *testing.F) {
	paths := []string{
		"trade/order", "trade/batch-orders", "trade/cancel-order", "trade/order-algo", "trade/cancel-algos", "trade/fills",
		"trade/orders-history", "trade/orders-algo-history", "market/candles", "market/history-trades",
	}
	for i := range paths {
		f.Add(uint8(i), "instId=BTC-USDT&instType=SPOT&after=0&limit=999&ordId=1&algoId=9223372036854775807", object(ocoSell))
		f.Add(uint8(i), "instId=BTC-USDT&bar=1Mutc&after=9223372036854775807", "["+object(limitBuy)+",null]")
	}
	f.Fuzz(func(t *testing.T, path uint8, query, body string) {
		values, _ := url.ParseQuery(query)
		x := open(t)
		for _, method := range []string{"POST", "GET"} {
			if a := x.call(method, paths[int(path)%len(paths)]+"?"+values.Encode(), body); a.status >= 500 {
				t.Errorf("%s: status %d", method, a.status)
			}
		}
	})
}
