package binanceserver_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

const (
	cancelledOld = `{"symbol":"XRPETH","origClientOrderId":"old","orderId":1,"orderListId":-1,"clientOrderId":"end","transactTime":1748779200000,
		"price":"0.00110000","origQty":"100.00000000","executedQty":"0.00000000","origQuoteOrderQty":"0.00000000","cummulativeQuoteQty":"0.00000000",
		"status":"CANCELED","timeInForce":"GTC","type":"LIMIT","side":"BUY","selfTradePreventionMode":"NONE"}`
	unknownOld = `{"code":-2011,"msg":"Unknown order sent."}`
	wouldTake  = `{"code":-2010,"msg":"Order would immediately match and take."}`
)

func placedNew(id int) string {
	return fmt.Sprintf(`{"symbol":"XRPETH","orderId":%d,"orderListId":-1,"clientOrderId":"new","transactTime":1748779200000}`, id)
}

func TestReplacementTellsTheResultOfBothParts(t *testing.T) {
	const parts = `"cancelResult":%q,"newOrderResult":%q,"cancelResponse":%s,"newOrderResponse":%s`
	partly := `{"code":-2021,"msg":"Order cancel-replace partially failed.","data":{` + parts + `}}`
	failed := `{"code":-2022,"msg":"Order cancel-replace failed.","data":{` + parts + `}}`
	for _, c := range []struct {
		name, mode, old, price string
		status                 int
		want                   string
	}{
		{"both succeed", "STOP_ON_FAILURE", "old", "0.0012", http.StatusOK, fmt.Sprintf("{"+parts+"}", "SUCCESS", "SUCCESS", cancelledOld, placedNew(2))},
		{"the new order fails", "STOP_ON_FAILURE", "old", "0.0014", http.StatusConflict, fmt.Sprintf(partly, "SUCCESS", "FAILURE", cancelledOld, wouldTake)},
		{"the cancel fails", "STOP_ON_FAILURE", "none", "0.0012", http.StatusBadRequest, fmt.Sprintf(failed, "FAILURE", "NOT_ATTEMPTED", unknownOld, "null")},
		{"the cancel may fail", "ALLOW_FAILURE", "none", "0.0012", http.StatusConflict, fmt.Sprintf(partly, "FAILURE", "SUCCESS", unknownOld, placedNew(2))},
		{"both fail", "ALLOW_FAILURE", "none", "0.0014", http.StatusBadRequest, fmt.Sprintf(failed, "FAILURE", "FAILURE", unknownOld, wouldTake)},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := open(t, options{})
			f.trade(t, 5, "0.0013", "1000", true)
			f.place(t, "BUY", "0.0011", "old")
			got := f.signed(t, "POST", "/api/v3/order/cancelReplace", "symbol=XRPETH&side=BUY&type=LIMIT_MAKER&quantity=100&newClientOrderId=new&price="+c.price+
				"&cancelReplaceMode="+c.mode+"&cancelOrigClientOrderId="+c.old+"&cancelNewClientOrderId=end")
			if got.status != c.status {
				t.Errorf("status %d, want %d", got.status, c.status)
			}
			sameJSON(t, got.body, c.want)
		})
	}
}

func TestFailedReplacementIsToldOnTheWebSocketAPI(t *testing.T) {
	f := open(t, options{})
	c := f.dial(t, "/ws-api/v3?returnRateLimits=false")
	got := c.ask("order.cancelReplace", f.ownParams(fields{
		"symbol": "XRPETH", "side": "BUY", "type": "LIMIT_MAKER", "quantity": "100", "price": "0.0012", "cancelReplaceMode": "STOP_ON_FAILURE", "cancelOrderId": "7",
	}))
	if got.Status != http.StatusBadRequest || got.Error == nil || got.Error.Code != -2022 || !strings.Contains(string(got.Error.Data), `"NOT_ATTEMPTED"`) {
		t.Errorf("answer %+v", got)
	}
}

func TestImmediateOrCancelIsShownInAnswers(t *testing.T) {
	f := open(t, options{})
	f.trade(t, 5, "0.0013", "1000", true)
	order := "symbol=XRPETH&side=BUY&type=LIMIT&quantity=100&price=0.0012&timeInForce=IOC&selfTradePreventionMode=EXPIRE_TAKER"
	for _, got := range []answer{
		f.signed(t, "POST", "/api/v3/order", order),
		f.signed(t, "GET", "/api/v3/order", "symbol=XRPETH&orderId=1"),
	} {
		for _, want := range []string{`"status":"EXPIRED"`, `"timeInForce":"IOC"`, `"expiryReason":"UNFILLED_IOC_QUANTITY_EXPIRED"`, `"selfTradePreventionMode":"EXPIRE_TAKER"`} {
			if !strings.Contains(got.body, want) {
				t.Errorf("answer has no %s: %s", want, got.body)
			}
		}
	}
}
