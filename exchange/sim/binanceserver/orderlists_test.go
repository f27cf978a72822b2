package binanceserver_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestFormerOCORequestPlacesTheSameOrders(t *testing.T) {
	f := open(t, options{})
	f.trade(t, 5, "0.0013", "1000", true)
	for side, prices := range map[string]string{
		"SELL": "&price=0.0015&stopPrice=0.0012",
		"BUY":  "&price=0.0012&stopPrice=0.0015&stopLimitPrice=0.00155&stopLimitTimeInForce=GTC",
	} {
		got := f.signed(t, "POST", "/api/v3/order/oco", "symbol=XRPETH&quantity=100&limitClientOrderId=limit-"+side+"&stopClientOrderId=stop-"+side+"&side="+side+prices)
		if !strings.Contains(got.body, `"listOrderStatus":"EXECUTING"`) {
			t.Fatal(got.body)
		}
	}
	var orders []string
	for _, o := range f.engine.OpenOrders("hedgehog", "") {
		orders = append(orders, fmt.Sprintf("%s %s %s %s", o.ClientID, o.Type, o.Price, o.StopPrice))
	}
	for _, want := range []string{"limit-SELL LIMIT_MAKER 0.0015 0", "stop-SELL STOP_LOSS 0 0.0012", "limit-BUY LIMIT_MAKER 0.0012 0", "stop-BUY STOP_LOSS_LIMIT 0.00155 0.0015"} {
		if !slices.Contains(orders, want) {
			t.Errorf("orders %q, want %q", orders, want)
		}
	}
}

func TestOrderListsAreListedAndCancelled(t *testing.T) {
	f := open(t, options{})
	f.trade(t, 5, "0.0013", "1000", true)
	f.signed(t, "POST", "/api/v3/orderList/oco", goodOCO)
	f.signed(t, "POST", "/api/v3/orderList/oco", strings.NewReplacer("=pair", "=pair2", "=target", "=target2", "=stop", "=stop2").Replace(goodOCO))
	list := func(id int, suffix, statusType, status string) string {
		return fmt.Sprintf(`{"orderListId":%d,"contingencyType":"OCO","listStatusType":%q,"listOrderStatus":%q,"listClientOrderId":"pair%s",
			"transactionTime":1748779200000,"symbol":"XRPETH","orders":[{"symbol":"XRPETH","orderId":%d,"clientOrderId":"stop%s"},
			{"symbol":"XRPETH","orderId":%d,"clientOrderId":"target%s"}]}`, id, statusType, status, suffix, 2*id+1, suffix, 2*id+2, suffix)
	}
	first, second := list(0, "", "EXEC_STARTED", "EXECUTING"), list(1, "2", "EXEC_STARTED", "EXECUTING")
	sameJSON(t, f.signed(t, "GET", "/api/v3/openOrderList", "").body, "["+first+","+second+"]")
	sameJSON(t, f.signed(t, "GET", "/api/v3/orderList", "orderListId=0").body, first)
	sameJSON(t, f.signed(t, "GET", "/api/v3/orderList", "origClientOrderId=pair2").body, second)

	cancelled := f.signed(t, "DELETE", "/api/v3/orderList", "symbol=XRPETH&orderListId=0").body
	if strings.Count(cancelled, `"status":"CANCELED"`) != 2 {
		t.Errorf("cancelled %s", cancelled)
	}
	sameJSON(t, f.signed(t, "GET", "/api/v3/openOrderList", "").body, "["+second+"]")
	sameJSON(t, f.signed(t, "GET", "/api/v3/allOrderList", "limit=1&fromId=0").body, "["+list(0, "", "ALL_DONE", "ALL_DONE")+"]")
	sameJSON(t, f.signed(t, "GET", "/api/v3/allOrderList", "limit=1").body, "["+second+"]")
}

func TestCoinsAreListedWithTheirBalances(t *testing.T) {
	f := open(t, options{})
	coin := func(name, free string) string {
		return fmt.Sprintf(`{"coin":%q,"name":%[1]q,"free":%q,"locked":"0.00000000","trading":true,"isLegalMoney":false,
			"depositAllEnable":false,"withdrawAllEnable":false,"networkList":[]}`, name, free)
	}
	sameJSON(t, f.signed(t, "GET", "/sapi/v1/capital/config/getall", "").body, "["+coin("BTC", "0.00000000")+","+coin("ETH", "100.00000000")+","+
		coin("USDT", "1000.00000000")+","+coin("XRP", "10000.00000000")+"]")
}

func TestTradeFeesAreThoseOfTheExchange(t *testing.T) {
	f := open(t, options{})
	const xrp = `{"symbol":"XRPETH","makerCommission":"0.001","takerCommission":"0.001"}`
	sameJSON(t, f.signed(t, "GET", "/sapi/v1/asset/tradeFee", "symbol=XRPETH").body, "["+xrp+"]")
	sameJSON(t, f.signed(t, "GET", "/sapi/v1/asset/tradeFee", "").body, "["+xrp+`,{"symbol":"BTCUSDT","makerCommission":"0.001","takerCommission":"0.001"}]`)
}
