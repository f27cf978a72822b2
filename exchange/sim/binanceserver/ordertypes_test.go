package binanceserver_test

import (
	"fmt"
	"strings"
	"testing"
)

// reports returns the next n execution reports as client id, execution type, status and
// whether the order is in the book.
func (c *client) reports(n int) []string {
	var seen []string
	for len(seen) < n {
		if e := c.answer().Event; e["e"] == "executionReport" {
			seen = append(seen, fmt.Sprintf("%v %v %v %v", e["c"], e["x"], e["X"], e["w"]))
		}
	}
	return seen
}

func TestMarketOrderIsAnsweredWithItsFills(t *testing.T) {
	f := open(t, options{})
	c := f.dial(t, "/ws-api/v3?returnRateLimits=false")
	c.ask("userDataStream.subscribe.signature", f.ownParams(nil))
	f.trade(t, 5, "0.0013", "1000", true)
	placed := f.signed(t, "POST", "/api/v3/order", "symbol=XRPETH&side=BUY&type=MARKET&quoteOrderQty=1&newClientOrderId=m")
	sameJSON(t, placed.body, `{"symbol":"XRPETH","orderId":1,"orderListId":-1,"clientOrderId":"m","transactTime":1748779200000,
		"price":"0.00000000","origQty":"769.00000000","executedQty":"769.00000000","origQuoteOrderQty":"1.00000000",
		"cummulativeQuoteQty":"0.99970000","status":"FILLED","timeInForce":"GTC","type":"MARKET","side":"BUY",
		"workingTime":1748779200000,"selfTradePreventionMode":"NONE",
		"fills":[{"price":"0.00130000","qty":"769.00000000","commission":"0.76900000","commissionAsset":"XRP","tradeId":5}]}`)
	if got, want := fmt.Sprint(c.reports(2)), "[m NEW NEW true m TRADE FILLED false]"; got != want {
		t.Errorf("reports %s, want %s", got, want)
	}
	if e := c.answer().Event; e["e"] != "outboundAccountPosition" {
		t.Errorf("after the reports: %v", e)
	}
}

func TestStopOrderWorksOnceTriggered(t *testing.T) {
	f := open(t, options{})
	c := f.dial(t, "/ws-api/v3?returnRateLimits=false")
	c.ask("userDataStream.subscribe.signature", f.ownParams(nil))
	f.trade(t, 5, "0.0013", "1000", true)
	placed := f.signed(t, "POST", "/api/v3/order",
		"symbol=XRPETH&side=SELL&type=STOP_LOSS_LIMIT&timeInForce=GTC&quantity=100&price=0.0011&stopPrice=0.0012&newClientOrderId=s")
	sameJSON(t, placed.body, `{"symbol":"XRPETH","orderId":1,"orderListId":-1,"clientOrderId":"s","transactTime":1748779200000}`)
	const state = `{"symbol":"XRPETH","orderId":1,"orderListId":-1,"clientOrderId":"s","price":"0.00110000",
		"origQty":"100.00000000","executedQty":"0.00000000","origQuoteOrderQty":"0.00000000","cummulativeQuoteQty":"0.00000000",
		"status":"NEW","timeInForce":"GTC","type":"STOP_LOSS_LIMIT","side":"SELL","selfTradePreventionMode":"NONE",
		"stopPrice":"0.00120000","icebergQty":"0.00000000","time":1748779200000,"updateTime":1748779200000,"isWorking":%v,"workingTime":%d}`
	sameJSON(t, f.signed(t, "GET", "/api/v3/order", "symbol=XRPETH&orderId=1").body, fmt.Sprintf(state, false, -1))
	f.trade(t, 6, "0.0011", "1000", true)
	sameJSON(t, f.signed(t, "GET", "/api/v3/order", "symbol=XRPETH&orderId=1").body, fmt.Sprintf(state, true, 1748779200000))
	if got, want := fmt.Sprint(c.reports(2)), "[s NEW NEW false s NEW NEW true]"; got != want {
		t.Errorf("reports %s, want %s", got, want)
	}
}

func TestOrdersThatTheMarketForbidsHaveTheMessagesOfTheExchange(t *testing.T) {
	f := open(t, options{})
	const market = "symbol=XRPETH&side=BUY&type=MARKET&quoteOrderQty=1"
	sameJSON(t, f.signed(t, "POST", "/api/v3/order", market).body,
		`{"code":-2010,"msg":"Order book liquidity is less than symbol minimum quantity."}`)
	f.trade(t, 5, "0.0013", "1000", true)
	for order, message := range map[string]string{
		"side=BUY&type=LIMIT_MAKER&price=0.0014":    "Order would immediately match and take.",
		"side=SELL&type=STOP_LOSS&stopPrice=0.0014": "Stop price would trigger immediately.",
	} {
		got := f.signed(t, "POST", "/api/v3/order", "symbol=XRPETH&quantity=100&"+order)
		sameJSON(t, got.body, fmt.Sprintf(`{"code":-2010,"msg":%q}`, message))
	}
}

const goodOCO = "symbol=XRPETH&side=SELL&quantity=100&listClientOrderId=pair&aboveType=LIMIT_MAKER&abovePrice=0.0015&aboveClientOrderId=target" +
	"&belowType=STOP_LOSS&belowStopPrice=0.0012&belowClientOrderId=stop"

func TestOCOIsAnsweredAndReportedAsAList(t *testing.T) {
	f := open(t, options{})
	c := f.dial(t, "/ws-api/v3?returnRateLimits=false")
	c.ask("userDataStream.subscribe.signature", f.ownParams(nil))
	f.trade(t, 5, "0.0013", "1000", true)
	const orders = `"symbol":"XRPETH","orders":[{"symbol":"XRPETH","orderId":1,"clientOrderId":"stop"},{"symbol":"XRPETH","orderId":2,"clientOrderId":"target"}]`
	sameJSON(t, f.signed(t, "POST", "/api/v3/orderList/oco", goodOCO+"&newOrderRespType=RESULT").body, `{"orderListId":0,"contingencyType":"OCO",
		"listStatusType":"EXEC_STARTED","listOrderStatus":"EXECUTING","listClientOrderId":"pair","transactionTime":1748779200000,`+orders+`,"orderReports":[
		{"symbol":"XRPETH","orderId":1,"orderListId":0,"clientOrderId":"stop","transactTime":1748779200000,"price":"0.00000000","origQty":"100.00000000",
		"executedQty":"0.00000000","origQuoteOrderQty":"0.00000000","cummulativeQuoteQty":"0.00000000","status":"NEW","timeInForce":"GTC","type":"STOP_LOSS",
		"side":"SELL","stopPrice":"0.00120000","workingTime":-1,"selfTradePreventionMode":"NONE"},
		{"symbol":"XRPETH","orderId":2,"orderListId":0,"clientOrderId":"target","transactTime":1748779200000,"price":"0.00150000","origQty":"100.00000000",
		"executedQty":"0.00000000","origQuoteOrderQty":"0.00000000","cummulativeQuoteQty":"0.00000000","status":"NEW","timeInForce":"GTC","type":"LIMIT_MAKER",
		"side":"SELL","workingTime":1748779200000,"selfTradePreventionMode":"NONE"}]}`)
	if got, want := fmt.Sprint(c.reports(2)), "[stop NEW NEW false target NEW NEW true]"; got != want {
		t.Errorf("reports %s, want %s", got, want)
	}
	const status = `{"subscriptionId":0,"event":{"e":"listStatus","E":1748779200000,"s":"XRPETH","g":0,"c":"OCO","l":%q,"L":%q,"r":"NONE",
		"C":"pair","T":1748779200000,"O":[{"s":"XRPETH","i":1,"c":"stop"},{"s":"XRPETH","i":2,"c":"target"}]}}`
	sameJSON(t, c.next(), fmt.Sprintf(status, "EXEC_STARTED", "EXECUTING"))
	c.next() // the balances

	f.trade(t, 6, "0.0016", "1000", true)
	if got, want := fmt.Sprint(c.reports(2)), "[stop EXPIRED EXPIRED false target TRADE FILLED false]"; got != want {
		t.Errorf("reports %s, want %s", got, want)
	}
	sameJSON(t, c.next(), fmt.Sprintf(status, "ALL_DONE", "ALL_DONE"))
	if got := f.signed(t, "GET", "/api/v3/order", "symbol=XRPETH&orderId=1").body; !strings.Contains(got, `"expiryReason":"OCO_TRIGGER"`) {
		t.Errorf("the stop order has no reason for its end: %s", got)
	}
}

func TestCancelOfOneOrderOfAnOCOIsAnsweredWithBoth(t *testing.T) {
	f := open(t, options{})
	f.signed(t, "POST", "/api/v3/orderList/oco", goodOCO)
	var list struct {
		Status  string `json:"listOrderStatus"`
		Reports []struct {
			ClientOrderID, OrigClientOrderID, Status string
		} `json:"orderReports"`
	}
	decode(t, f.signed(t, "DELETE", "/api/v3/order", "symbol=XRPETH&origClientOrderId=target&newClientOrderId=end").body, &list)
	if got, want := fmt.Sprint(list), "{ALL_DONE [{end stop CANCELED} {end target CANCELED}]}"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestInvalidOCOsHaveTheErrorsOfTheExchange(t *testing.T) {
	f := open(t, options{})
	f.trade(t, 5, "0.0013", "1000", true)
	for name, c := range map[string]struct {
		old, new string
		code     int
		message  string
	}{
		"a target below the market": {"abovePrice=0.0015", "abovePrice=0.00125", -2010, "The relationship of the prices for the orders is not correct."},
		"a stop order above":        {"aboveType=LIMIT_MAKER&abovePrice", "aboveType=STOP_LOSS&aboveStopPrice", -1197, "A stop loss order in a sell OCO must be below."},
		"a buy with a target above": {"side=SELL", "side=BUY", -1165, "A limit order in a buy OCO must be below."},
		"a market order":            {"aboveType=LIMIT_MAKER&abovePrice=0.0015", "aboveType=MARKET", -1158, "Order type not supported in OCO."},
		"no type":                   {"belowType=STOP_LOSS&", "", -1102, "Mandatory parameter 'belowType' was not sent, was empty/null, or malformed."},
		"a limit price of a market": {"belowStopPrice", "belowPrice=0.0012&belowStopPrice", -1106, "Parameter 'belowPrice' sent when not required."},
	} {
		t.Run(name, func(t *testing.T) {
			got := f.signed(t, "POST", "/api/v3/orderList/oco", strings.Replace(goodOCO, c.old, c.new, 1))
			sameJSON(t, got.body, fmt.Sprintf(`{"code":%d,"msg":%q}`, c.code, c.message))
		})
	}
}
