package okx_test

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/okx"
)

// canned is an exchange that answers from a table, by the end of the path. It knows the time, the symbol SOL-EUR, and no orders.
type canned struct {
	mu       sync.Mutex
	answers  map[string]string // an array is the data of a success; anything else is a status and a body
	requests []*http.Request
	bodies   []string
}

const solEUR = `{"instType":"SPOT","instId":"SOL-EUR","baseCcy":"SOL","quoteCcy":"EUR","tickSz":"0.01","lotSz":"0.000001","minSz":"0.01",
	"maxLmtSz":"9999999999.0000000000000000","maxMktSz":"1000000","state":"live","groupId":"4","tradeQuoteCcyList":["EUR"],"lever":"","listTime":"1700000000000"}`

func (x *canned) RoundTrip(r *http.Request) (*http.Response, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	path := strings.TrimPrefix(r.URL.Path, "/api/v5/")
	if r.Method == http.MethodPost {
		body, _ := io.ReadAll(r.Body)
		path, x.requests, x.bodies = "POST "+path, append(x.requests, r), append(x.bodies, string(body))
	}
	unknown := `200 {"code":"51603","msg":"Order does not exist","data":[]}`
	answer := cmp.Or(x.answers[path], map[string]string{
		"public/time": fmt.Sprintf(`[{"ts":"%d"}]`, time.Now().UnixMilli()), "public/instruments": "[" + solEUR + "]",
		"trade/order": unknown, "trade/order-algo": unknown,
	}[path], "[]")
	if answer[0] == '[' {
		answer = `200 {"code":"0","msg":"","data":` + answer + "}"
	}
	status, _ := strconv.Atoi(answer[:3])
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(answer[3:]))}, nil
}

func (x *canned) client(tb testing.TB, changes ...func(*exchange.Config)) *okx.Client {
	cfg := okx.At("http://okx.test")
	cfg.APIKey, cfg.Secret, cfg.Passphrase, cfg.Transport = "the-key", "secret", "words", x
	for _, change := range changes {
		change(&cfg)
	}
	return newClient(tb, cfg)
}

// with returns a JSON object with other values for some fields.
func with(object, fields string) string { return strings.TrimSuffix(object, "}") + "," + fields + "}" }

const (
	limitOrder = `{"instType":"SPOT","instId":"SOL-EUR","ordId":"8192","clOrdId":"aZ1","algoId":"","algoClOrdId":"","tag":"","tdMode":"cash","side":"buy",
		"ordType":"limit","state":"live","px":"120.5","sz":"2","tgtCcy":"","accFillSz":"0","avgPx":"","fee":"0","feeCcy":"SOL","tradeId":"","fillPx":"",
		"fillSz":"0","fillTime":"","cancelSource":"","attachAlgoOrds":[],"linkedAlgoOrd":{"algoId":""},"cTime":"1760000000100","uTime":"1760000000200"}`
	stopOrder = `{"instType":"SPOT","instId":"SOL-EUR","algoId":"4096","algoClOrdId":"aZs2","ordId":"","ordIdList":[],"tag":"","tdMode":"cash","side":"sell",
		"ordType":"conditional","state":"live","sz":"2","tgtCcy":"","slTriggerPx":"110","slOrdPx":"-1","slTriggerPxType":"last","tpTriggerPx":"","tpOrdPx":"",
		"actualSide":"","actualSz":"0","failCode":"0","linkedOrd":{"ordId":""},"cTime":"1760000000000","uTime":"1760000000050"}`
	ocoFields = `"ordType":"oco","tag":"M30","tpTriggerPx":"130","tpOrdPx":"130"`
	sold      = `"side":"sell","ordType":"market","px":"","clOrdId":"O123","algoId":"4096","state":"filled","accFillSz":"2","avgPx":"109.5"`
	fill      = `{"instType":"SPOT","instId":"SOL-EUR","ordId":"8192","billId":"9","tradeId":"77","side":"sell","fillPx":"109.5","fillSz":"2",
		"fee":"-0.219000000001","feeCcy":"EUR","feeRate":"-0.001","execType":"T","fillTime":"1760000000150","ts":"1760000000151"}`
)

func describe(o exchange.Order) string {
	return fmt.Sprintf("%d %s list %d: %s %s %s at %s stop %s, %s, %s for %s", o.ID, o.ClientID, o.ListID, o.Side, o.Type, o.OriginalQuantity, o.Price, o.StopPrice,
		o.Status, o.ExecutedQuantity, o.QuoteQuantity)
}

func want(tb testing.TB, got any, err error, want string) {
	tb.Helper()
	if text := fmt.Sprint(got); err != nil || text != want {
		tb.Errorf("got  %s, %v\nwant %s", text, err, want)
	}
}

func TestOrdersAreDecoded(t *testing.T) {
	const triggered = `"state":"effective","actualSide":"sl","ordIdList":["8192"]`
	for name, c := range map[string]struct{ orders, algos, want string }{
		"limit":       {limitOrder, "", "8192 a-1 list -1: BUY LIMIT 2 at 120.5 stop 0, NEW, 0 for 0"},
		"from a user": {with(limitOrder, `"clOrdId":"","state":"partially_filled","accFillSz":"0.5","avgPx":"120"`), "", "8192 ord:8192 list -1: BUY LIMIT 2 at 120.5 stop 0, PARTIALLY_FILLED, 0.5 for 60"},
		"cancelled":   {with(limitOrder, `"state":"mmp_canceled"`), "", "8192 a-1 list -1: BUY LIMIT 2 at 120.5 stop 0, CANCELED, 0 for 0"},
		"self-trade":  {with(limitOrder, `"state":"canceled","cancelSource":"32"`), "", "8192 a-1 list -1: BUY LIMIT 2 at 120.5 stop 0, EXPIRED_IN_MATCH, 0 for 0"},
		"maker that would take": {with(limitOrder, `"ordType":"post_only","state":"canceled","cancelSource":"31"`), "",
			"8192 a-1 list -1: BUY LIMIT_MAKER 2 at 120.5 stop 0, EXPIRED, 0 for 0"},
		"market for an amount": {with(limitOrder, `"ordType":"market","px":"","sz":"50","tgtCcy":"quote_ccy","state":"filled","accFillSz":"0.416666","avgPx":"120"`), "",
			"8192 a-1 list -1: BUY MARKET 0.416666 at 0 stop 0, FILLED, 0.416666 for 49.99992"},
		"stop-loss": {"", stopOrder, "4096 a-s2 list -1: SELL STOP_LOSS 2 at 0 stop 110, NEW, 0 for 0"},
		"take-profit for an amount": {"", with(stopOrder, `"side":"buy","algoClOrdId":"","tgtCcy":"quote_ccy","slTriggerPx":"","slOrdPx":"","tpTriggerPx":"90","tpOrdPx":"-1"`),
			"4096 ord:4096 list -1: BUY TAKE_PROFIT 0 at 0 stop 90, NEW, 0 for 0"},
		"trailing stop":       {"", with(stopOrder, `"ordType":"move_order_stop"`), ""},
		"trigger order":       {"", with(stopOrder, `"ordType":"trigger"`), ""},
		"failed stop":         {"", with(stopOrder, `"state":"order_failed","failCode":"51008"`), "4096 a-s2 list -1: SELL STOP_LOSS 2 at 0 stop 110, EXPIRED, 0 for 0"},
		"triggered stop":      {with(limitOrder, sold), with(stopOrder, triggered), "4096 a-s2 list -1: SELL STOP_LOSS 2 at 0 stop 110, FILLED, 2 for 219"},
		"triggered meanwhile": {with(limitOrder, sold), stopOrder, "4096 a-s2 list -1: SELL STOP_LOSS 2 at 0 stop 110, FILLED, 2 for 219"},
		"order without algoId": {with(limitOrder, sold+`,"algoId":""`), with(stopOrder, triggered),
			"4096 a-s2 list -1: SELL STOP_LOSS 2 at 0 stop 110, FILLED, 2 for 219"},
		"self-trade of a stop": {with(limitOrder, sold+`,"state":"canceled","cancelSource":"32","accFillSz":"0"`), with(stopOrder, triggered),
			"4096 a-s2 list -1: SELL STOP_LOSS 2 at 0 stop 110, EXPIRED_IN_MATCH, 0 for 0"},
		"stop that sold less": {with(limitOrder, sold+`,"sz":"1","accFillSz":"1"`), with(stopOrder, triggered),
			"4096 a-s2 list -1: SELL STOP_LOSS 2 at 0 stop 110, EXPIRED, 1 for 109.5"},
		"first of several orders": {with(limitOrder, sold+`,"sz":"1","accFillSz":"1"`), with(stopOrder, triggered+`,"state":"partially_effective"`),
			"4096 a-s2 list -1: SELL STOP_LOSS 2 at 0 stop 110, PARTIALLY_FILLED, 1 for 109.5"},
		"order that the exchange has forgotten": {"", with(stopOrder, triggered), "4096 a-s2 list -1: SELL STOP_LOSS 2 at 0 stop 110, CANCELED, 0 for 0"},
		"OCO": {"", with(stopOrder, ocoFields),
			"4096 a-s2 list 4096: SELL STOP_LOSS 2 at 0 stop 110, NEW, 0 for 0; 4097 a-s0 list 4096: SELL LIMIT_MAKER 2 at 130 stop 0, NEW, 0 for 0"},
		"OCO of another program": {"", with(stopOrder, ocoFields+`,"tag":"broker1","state":"canceled"`),
			"4096 a-s2 list 4096: SELL STOP_LOSS 2 at 0 stop 110, CANCELED, 0 for 0; 4097 ord:4097 list 4096: SELL TAKE_PROFIT_LIMIT 2 at 130 stop 130, CANCELED, 0 for 0"},
		"OCO whose limit order is open": {with(limitOrder, `"side":"sell","px":"130","algoId":"4096"`), with(stopOrder, ocoFields),
			"4096 a-s2 list 4096: SELL STOP_LOSS 2 at 0 stop 110, EXPIRED, 0 for 0; 4097 a-s0 list 4096: SELL LIMIT_MAKER 2 at 130 stop 0, NEW, 0 for 0"},
	} {
		t.Run(name, func(t *testing.T) {
			x := &canned{answers: map[string]string{"trade/orders-history": "[" + c.orders + "]", "trade/orders-algo-pending": "[" + c.algos + "]"}}
			orders, err := x.client(t).AllOrders(t.Context(), "SOL-EUR", 0, 10)
			var got []string
			for _, o := range orders {
				got = append(got, describe(o))
			}
			want(t, strings.Join(got, "; "), err, c.want)
		})
	}
}

func TestAccountAndMarketAreDecoded(t *testing.T) {
	x := &canned{answers: map[string]string{
		"account/config":    `[{"uid":"42","acctLv":"3","feeType":"1","perm":"read_only,withdraw,trade","ip":"","autoLoan":true,"traderInsts":[]}]`,
		"account/balance":   `[{"details":[{"ccy":"EUR","availBal":"12.123456789012","frozenBal":"3","cashBal":"15"},{"ccy":"SOL","availBal":"0","frozenBal":"0"}]}]`,
		"account/trade-fee": `[{"feeGroup":[{"groupId":"1","maker":"-0.002","taker":"-0.0035"},{"groupId":"4","maker":"0.0001","taker":"-0.001"}],"maker":"","taker":""}]`,
		"public/instruments": "[" + solEUR + "," + with(solEUR, `"instId":"DUST-EUR","tickSz":"0.00000000000000001"`) + "," +
			with(solEUR, `"instId":"OLD-EUR","state":"suspend"`) + "," + with(solEUR, `"instId":"NEW-EUR","state":"preopen","tickSz":""`) + "]",
		"market/history-trades": `[{"instId":"SOL-EUR","side":"buy","sz":"0.3","px":"121","tradeId":"8","ts":"1760000000002"},
			{"instId":"SOL-EUR","side":"sell","sz":"1","px":"120.99","tradeId":"7","ts":"1760000000001"}]`,
		"market/candles":            `[["1760000160000","3","5","2","4","10","40","40","0"],["1760000040000","1","3","1","3","7","9","9","1"]]`,
		"trade/fills-history":       "[" + fill + "," + with(fill, `"ordId":"","tradeId":"76"`) + "]", // the second is of a block trade
		"trade/orders-algo-history": "[" + with(stopOrder, ocoFields+`,"state":"effective","actualSide":"tp","ordIdList":["8192"]`) + "]",
	}}
	c, ctx := x.client(t), t.Context()
	a, err := c.Account(ctx)
	want(t, []any{a.ID, a.CanTrade, strings.Contains(a.Obstacle, "margin mode"), a.MakerCommission, a.TakerCommission, a.Balances}, err, "[42 false true 0.002 0.0035 [{EUR 12.123456789012 3}]]")
	rights, err := c.KeyRights(ctx)
	want(t, rights, err, "{true true true false 0 0 336h0m0s}")
	fee, err := c.Commission(ctx, "SOL-EUR")
	want(t, []any{fee.Standard, fee.DiscountAsset, fee.DiscountFactor}, err, "[{-0.0001 0.001 0 0} EUR 1]")
	info, err := c.ExchangeInfo(ctx)
	must(t, err)
	s := info.Symbols[0]
	want(t, []any{s.BaseAsset, s.QuoteAsset, s.Status, s.Filters.TickSize, s.Filters.StepSize, s.Filters.MinQuantity, s.Filters.MaxQuantity, info.Symbols[1].Status, len(info.Skipped)},
		nil, "[SOL EUR TRADING 0.01 0.000001 0.01 9999999999 HALT 2]")
	if _, err := info.Symbol("DUST-EUR"); !errors.Is(err, exchange.ErrSymbolNotSupported) {
		t.Errorf("a symbol with 17 decimal places: %v", err)
	}
	trades, err := c.TradesFrom(ctx, "SOL-EUR", 0, 10)
	want(t, trades, err, "[{SOL-EUR 7 120.99 1 1760000000001000 0 true backfill} {SOL-EUR 8 121 0.3 1760000000002000 0 false backfill}]")
	candles, err := c.Candles(ctx, "SOL-EUR", 1, 10)
	want(t, candles, err, "[{SOL-EUR 1 1760000040000000 1 3 1 3 7 1} {SOL-EUR 1 1760000100000000 3 3 3 3 0 0} {SOL-EUR 1 1760000160000000 3 5 2 4 10 1}]")
	fills, err := c.RecentFills(ctx, "SOL-EUR", 10)
	want(t, fills, err, "[{SOL-EUR 4097 77 SELL 109.5 2 0.219000000001 EUR false 1760000000150000}]")
}

func TestFramesOfAMarketOrderAreDecoded(t *testing.T) {
	const market = `"side":"sell","ordType":"market","px":"","sz":"50","tgtCcy":"quote_ccy","avgPx":"0"`
	const filled = market + `,"accFillSz":"0.4","avgPx":"125"`
	c := new(canned).client(t)
	for frame, text := range map[string]string{
		market: "8192 a-1 list -1: SELL MARKET 0 at 0 stop 0, NEW, 0 for 0 []",
		filled + `,"state":"partially_filled","tradeId":"9","fillPx":"125","fillSz":"0.4","fillFee":"-0.05","fillFeeCcy":"EUR","execType":"M","fillTime":"1760000000150"`: "8192 a-1 list -1: " +
			"SELL MARKET 0.4 at 0 stop 0, PARTIALLY_FILLED, 0.4 for 50 [{SOL-EUR 8192 9 SELL 125 0.4 0.05 EUR true 1760000000150000}]",
		filled + `,"state":"filled"`: "8192 a-1 list -1: SELL MARKET 0.4 at 0 stop 0, FILLED, 0.4 for 50 []",
	} {
		updates, err := c.OrderUpdates(t.Context(), []byte("["+with(limitOrder, frame)+"]"))
		must(t, err)
		want(t, fmt.Sprint(describe(updates[0].Order), " ", updates[0].Fills), nil, text)
	}
}

var buy = exchange.OrderRequest{Symbol: "SOL-EUR", ClientID: "a-1", Side: exchange.Buy, Type: exchange.Limit, Price: dec("120.5"), Quantity: dec("2")}

func TestErrorsSayWhetherAnOrderMayExist(t *testing.T) {
	result := func(status int, code string) string {
		return fmt.Sprintf(`%d {"code":"1","msg":"All operations failed","data":[{"ordId":"","sCode":"%s","sMsg":"No."}]}`, status, code)
	}
	for answer, target := range map[string]error{
		result(200, "51010"): exchange.ErrOrderRejected,
		result(200, "51000"): exchange.ErrOrderRejected,
		result(200, "51155"): exchange.ErrOrderRejected,
		result(200, "51201"): exchange.ErrOrderRejected,
		result(200, "51202"): exchange.ErrOrderRejected,
		result(200, "54018"): exchange.ErrOrderRejected,
		result(200, "50033"): exchange.ErrOrderRejected,
		result(200, "51008"): exchange.ErrInsufficientBalance,
		result(200, "50036"): exchange.ErrStaleTimestamp,
		result(200, "50061"): exchange.ErrRateLimited,
		result(200, "51016"): exchange.ErrUnknownOutcome, // the query does not find the other order
		result(500, "51149"): exchange.ErrUnknownOutcome,

		`401 {"code":"50102","msg":"Expired.","data":[]}`:          exchange.ErrStaleTimestamp,
		`401 {"code":"50110","msg":"Not allowed for the-key."}`:    exchange.ErrUnauthorized,
		`403 {"code":"50121","msg":"Not from there."}`:             exchange.ErrRestrictedLocation,
		`503 {"code":"50001","msg":"Maintenance.","data":[]}`:      exchange.ErrUnavailable,
		`400 {"code":"50004","msg":"Timeout.","data":[]}`:          exchange.ErrUnknownOutcome,
		`200 {"code":"1","msg":"All operations failed","data":[]}`: exchange.ErrUnknownOutcome,
		`[{"ordId":"x","sCode":"0"}]`:                              exchange.ErrUnknownOutcome,
		`502 <html>`:                                               exchange.ErrUnknownOutcome,
		`429 <html>`:                                               exchange.ErrRateLimited,
	} {
		x := &canned{answers: map[string]string{"POST trade/order": answer}}
		_, err := x.client(t).PlaceOrder(t.Context(), buy)
		if !errors.Is(err, target) || errors.Is(err, exchange.ErrUnknownOutcome) != (target == exchange.ErrUnknownOutcome) || strings.Contains(err.Error(), "the-key") {
			t.Errorf("%s: error %v, want %v", answer, err, target)
		}
		if len(x.requests) > 1 && target != exchange.ErrStaleTimestamp {
			t.Errorf("%s: the order was sent %d times", answer, len(x.requests))
		}
	}
}

func TestAcceptedOrderIsNoErrorWhileQueriesLag(t *testing.T) {
	x := &canned{answers: map[string]string{"POST trade/order": `[{"ordId":"8192","clOrdId":"aZ1","sCode":"0","sMsg":"","ts":"1760000000100"}]`}}
	u, err := x.client(t).PlaceOrder(t.Context(), buy)
	want(t, describe(u.Order), err, "8192 a-1 list -1: BUY LIMIT 2 at 120.5 stop 0, NEW, 0 for 0")
	want(t, x.bodies, nil, `[{"instId":"SOL-EUR","tdMode":"cash","side":"buy","ordType":"limit","sz":"2","tradeQuoteCcy":"EUR","clOrdId":"aZ1","px":"120.5","pxAmendType":"1"}]`)
}

func TestOrderOfAStopThatQueriesDenyIsNoOrderOfItsOwn(t *testing.T) {
	c, child := new(canned).client(t), with(limitOrder, sold+fmt.Sprintf(`,"cTime":"%d"`, time.Now().UnixMilli()))
	if updates, err := c.OrderUpdates(t.Context(), []byte("["+with(child, `"source":"7"`)+"]")); !errors.Is(err, exchange.ErrUnavailable) {
		t.Errorf("of a stop: %+v, %v", updates, err)
	}
	if updates, err := c.OrderUpdates(t.Context(), []byte("["+with(child, `"source":"13"`)+"]")); err != nil || len(updates) != 1 || updates[0].ID != 8192 {
		t.Errorf("of a trading bot: %+v, %v", updates, err)
	}
}

func TestSettingsAndFeesAreAskedForAgainOnlyAfterAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := &canned{answers: map[string]string{"account/config": `[{"uid":"1"}]`}}
		c := x.client(t)
		for _, step := range [][2]string{{"-0.001", "0.001"}, {"-0.002", "0.001"}, {"-0.002", "0.002"}} {
			x.answers["account/trade-fee"] = `[{"maker":"0","taker":"` + step[0] + `"}]`
			commission, err := c.Commission(t.Context(), "SOL-EUR")
			want(t, commission.Standard.Taker, err, step[1])
			time.Sleep(6 * time.Minute)
		}
	})
}

func TestUnknownLimitOrderIsNotLookedForAmongAlgoOrders(t *testing.T) {
	const refused = `401 {"code":"50120","msg":"","data":[]}`
	x := &canned{answers: map[string]string{"trade/order-algo": refused, "trade/orders-algo-pending": refused}}
	if _, err := x.client(t).Order(t.Context(), exchange.OrderRef{Symbol: "SOL-EUR", ClientID: "a-1", Type: exchange.Limit}); !errors.Is(err, exchange.ErrUnknownOrder) {
		t.Error(err)
	}
}

func FuzzResponses(f *testing.F) {
	for _, seed := range []string{limitOrder, with(limitOrder, sold), with(stopOrder, ocoFields), fill, solEUR, `["1760000040000","1","3","1","3","7","9","9","1"]`} {
		f.Add([]byte("[" + seed + "]"))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, o := range okx.DecodeAll(data) {
			if o.ID <= 0 || !exchange.ValidClientID(o.ClientID) || !exchange.ValidSymbolName(o.Symbol) || o.Status == exchange.NoStatus {
				t.Errorf("invalid order %+v", o)
			}
		}
	})
}

// Coins that count as free would lower a position's average price, and with it the take-profit.
func TestFillWithoutAnAveragePriceIsNotFree(t *testing.T) {
	const filled = `"state":"filled","accFillSz":"2","avgPx":""`
	read := func(fields string) ([]exchange.Order, error) {
		answers := map[string]string{"trade/orders-history": "[" + with(limitOrder, fields) + "]", "trade/orders-algo-pending": "[]"}
		return (&canned{answers: answers}).client(t).AllOrders(t.Context(), "SOL-EUR", 0, 10)
	}
	if orders, err := read(filled); err != nil || len(orders) != 1 || orders[0].QuoteQuantity.String() != "241" {
		t.Errorf("a limit order is read as %+v, %v; want the value at its limit", orders, err)
	}
	if orders, err := read(filled + `,"ordType":"market","px":""`); err == nil {
		t.Errorf("a market order is read as %+v, want an error", orders)
	}
}
