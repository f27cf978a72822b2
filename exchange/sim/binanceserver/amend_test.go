package binanceserver_test

import (
	"strings"
	"testing"
)

func TestAnAmendedOrderShrinksAndGetsANewClientID(t *testing.T) {
	f := open(t, options{})
	f.trade(t, 5, "0.0013", "1000", true)
	f.place(t, "BUY", "0.0011", "old")
	amend := func(params string) string {
		return f.signed(t, "PUT", "/api/v3/order/amend/keepPriority", "symbol=XRPETH&orderId=1&"+params).body
	}
	sameJSON(t, amend("newQty=101"), `{"code":-2038,"msg":"Order amend (quantity increase) is not supported."}`)
	sameJSON(t, amend("newQty=100"), `{"code":-2038,"msg":"The requested action would change no state; rejecting"}`)
	sameJSON(t, amend("newQty=90&newClientOrderId=old"), `{"transactTime":1748779200000,"executionId":2,"amendedOrder":{"symbol":"XRPETH",
		"orderId":1,"orderListId":-1,"origClientOrderId":"old","clientOrderId":"old","price":"0.00110000","qty":"90.00000000",
		"executedQty":"0.00000000","preventedQty":"0.00000000","quoteOrderQty":"0.00000000","cumulativeQuoteQty":"0.00000000","status":"NEW",
		"timeInForce":"GTC","type":"LIMIT","side":"BUY","workingTime":1748779200000,"selfTradePreventionMode":"NONE"}}`)

	amend("newQty=80")
	got := f.signed(t, "GET", "/api/v3/order", "symbol=XRPETH&orderId=1").body
	if !strings.Contains(got, `"origQty":"80.00000000"`) || strings.Contains(got, `"old"`) {
		t.Errorf("the order is %s, want a quantity of 80 and another client id", got)
	}
	sameJSON(t, f.signed(t, "DELETE", "/api/v3/order", "symbol=XRPETH&orderId=1&origClientOrderId=old").body, unknownOld)
}
