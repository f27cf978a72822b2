package okxserver_test

import (
	"strings"
	"testing"
	"time"
)

// The cases are the examples of OKX's guide "Best practice", in which the rows have the numbers 1 to 10.
func TestPagesFollowTheGuideOfOKX(t *testing.T) {
	f := open(t, withPerpetuals)
	for range 10 {
		f.pass(3 * time.Second)
		f.trade("100")
		f.post("order", xperp+" tdMode=isolated side=buy ordType=market sz=10", "0")
		f.post("order", xperp+" tdMode=isolated side=buy ordType=limit px=99 sz=10", "0")
		f.post("order-algo", longExit+" ordType=conditional sz=10 slTriggerPx=90 slOrdPx=-1", "0")
	}
	for _, list := range []struct {
		path, id, time string
		fromBegin      int // the newest row of the page for begin=6
	}{
		{"account/bills?", "billId", "ts", 8},
		{"account/bills-archive?", "billId", "ts", 8},
		{"trade/orders-history?instType=FUTURES", "ordId", "cTime", 8},
		{"trade/orders-history-archive?instType=FUTURES", "ordId", "cTime", 8},
		{"trade/fills?", "billId", "ts", 10},
		{"trade/fills-history?instType=FUTURES", "billId", "ts", 10},
		{path: "trade/orders-pending?", id: "ordId"},
		{path: "trade/orders-algo-pending?ordType=conditional", id: "algoId"},
		{path: "market/history-trades?" + xperp, id: "tradeId"},
	} {
		rows := f.get(list.path+"&limit=10", make([]string, 10)...)
		field := func(name string, number int) string { return rows[10-number].get(name) }
		wantPage := func(newest int, params ...string) {
			t.Helper()
			f.pass(3 * time.Second) // for the rate limits
			is := func(number int) string { return list.id + "=" + field(list.id, number) }
			f.get(list.path+"&limit=3&"+strings.Join(params, "&"), is(newest), is(newest-1), is(newest-2))
		}
		wantPage(10)
		wantPage(8, "before="+field(list.id, 2), "after="+field(list.id, 9))
		wantPage(9, "before="+field(list.id, 6))
		if list.time != "" {
			wantPage(list.fromBegin, "begin="+field(list.time, 6))
			wantPage(9, "begin="+field(list.time, 2), "end="+field(list.time, 9))
			wantPage(8, "begin="+field(list.time, 2), "after="+field(list.id, 9))
		}
	}
}
