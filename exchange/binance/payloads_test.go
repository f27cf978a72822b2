package binance_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/binance/wire"
)

// event returns a message of the user data stream.
func event(fields string) []byte {
	return []byte(`{"subscriptionId":0,"event":{` + fields + `}}`)
}

// reported returns an execution report with all fields that the exchange sends for a new limit order. The changes
// are further fields, which replace earlier ones of the same name.
func reported(t *testing.T, changes string) []byte {
	t.Helper()
	fields := make(map[string]json.RawMessage)
	for _, text := range []string{`{"e":"executionReport","E":1790000000100,"s":"ADAUSDT","c":"mine.1","S":"BUY","o":"LIMIT","f":"GTC",
		"q":"30.00000000","p":"0.50000000","P":"0.00000000","F":"0.00000000","g":-1,"C":"","x":"NEW","X":"NEW","r":"NONE","i":7001,
		"l":"0.00000000","z":"0.00000000","L":"0.00000000","n":"0","N":null,"T":1790000000099,"t":-1,"I":9001,"w":true,"m":false,"M":false,
		"O":1790000000099,"Z":"0.00000000","Y":"0.00000000","Q":"0.00000000","W":1790000000099,"V":"EXPIRE_MAKER"}`, "{" + changes + "}"} {
		if err := json.Unmarshal([]byte(text), &fields); err != nil {
			t.Fatal(err)
		}
	}
	body, err := json.Marshal(fields)
	if err != nil {
		t.Fatal(err)
	}
	return event(strings.Trim(string(body), "{}"))
}

// wantJSON compares what was decoded with its form in our own API, which leaves out a stop price of 0.
func wantJSON(t *testing.T, decoded any, want string) {
	t.Helper()
	got, err := json.Marshal(decoded)
	if err != nil {
		t.Fatal(err)
	}
	if want = strings.Join(strings.Fields(want), ""); string(got) != want {
		t.Errorf("decoded\n got %s\nwant %s", got, want)
	}
}

func TestOrderUpdatesOfTheExchangeAreDecoded(t *testing.T) {
	for _, c := range []struct{ name, changes, want string }{
		{"new limit order", ``, `{"symbol":"ADAUSDT","order_id":7001,"client_order_id":"mine.1","order_list_id":-1,"side":"BUY","type":"LIMIT",
			"status":"NEW","price":"0.5","original_quantity":"30","executed_quantity":"0","quote_quantity":"0","time":1790000000099000,
			"update_time":1790000000099000}`},
		{"market order by its quote amount, with a fee in BNB", `"o":"MARKET","p":"0.00000000","Q":"15.00000000","x":"TRADE","X":"FILLED",
			"l":"30.00000000","z":"30.00000000","L":"0.49000000","n":"0.00001700","N":"BNB","t":801,"w":false,"M":true,"Z":"14.70000000","Y":"14.70000000"`,
			`{"symbol":"ADAUSDT","order_id":7001,"client_order_id":"mine.1","order_list_id":-1,"side":"BUY","type":"MARKET","status":"FILLED",
			"price":"0","original_quantity":"30","executed_quantity":"30","quote_quantity":"14.7","time":1790000000099000,"update_time":1790000000099000,
			"fills":[{"symbol":"ADAUSDT","order_id":7001,"trade_id":801,"side":"BUY","price":"0.49","quantity":"30","commission":"0.000017",
			"commission_asset":"BNB","maker":false,"time":1790000000099000}]}`},
		{"maker without a fee", `"o":"LIMIT_MAKER","x":"TRADE","X":"FILLED","l":"30.00000000","z":"30.00000000","L":"0.50000000",
			"n":"0.00000000","N":"BNB","T":1790000009000,"t":802,"w":false,"m":true,"M":true,"Z":"15.00000000","Y":"15.00000000"`,
			`{"symbol":"ADAUSDT","order_id":7001,"client_order_id":"mine.1","order_list_id":-1,"side":"BUY","type":"LIMIT_MAKER","status":"FILLED",
			"price":"0.5","original_quantity":"30","executed_quantity":"30","quote_quantity":"15","time":1790000000099000,"update_time":1790000009000000,
			"fills":[{"symbol":"ADAUSDT","order_id":7001,"trade_id":802,"side":"BUY","price":"0.5","quantity":"30","commission":"0",
			"commission_asset":"BNB","maker":true,"time":1790000009000000}]}`},
		{"cancelled stop-loss, whose own id is in C", `"c":"cancel.1","C":"mine.1","S":"SELL","o":"STOP_LOSS_LIMIT","P":"0.51000000",
			"x":"CANCELED","X":"CANCELED","T":1790000009000,"w":false`,
			`{"symbol":"ADAUSDT","order_id":7001,"client_order_id":"mine.1","order_list_id":-1,"side":"SELL","type":"STOP_LOSS_LIMIT","status":"CANCELED",
			"price":"0.5","stop_price":"0.51","original_quantity":"30","executed_quantity":"0","quote_quantity":"0","time":1790000000099000,
			"update_time":1790000009000000}`},
		{"order of a list", `"g":12`, `{"symbol":"ADAUSDT","order_id":7001,"client_order_id":"mine.1","order_list_id":12,"side":"BUY","type":"LIMIT",
			"status":"NEW","price":"0.5","original_quantity":"30","executed_quantity":"0","quote_quantity":"0","time":1790000000099000,
			"update_time":1790000000099000}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			u, err := binance.DecodeOrderUpdate(reported(t, c.changes))
			if err != nil {
				t.Fatal(err)
			}
			wantJSON(t, u, c.want)
		})
	}
}

func TestOtherEventsOfTheAccountAreNoOrderUpdates(t *testing.T) {
	for _, fields := range []string{
		`"e":"outboundAccountPosition","E":1790000000100,"u":1790000000100,"B":[{"a":"ADA","f":"30.00000000","l":"0.00000000"}]`,
		`"e":"listStatus","E":1790000000100,"s":"ADAUSDT","g":12,"c":"OTO","l":"EXEC_STARTED","L":"EXECUTING","r":"NONE","C":"list.1",
			"T":1790000000100,"O":[{"s":"ADAUSDT","i":7001,"c":"mine.1"},{"s":"ADAUSDT","i":7002,"c":"mine.2"}]`,
	} {
		if u, err := binance.DecodeOrderUpdate(event(fields)); u != nil || err != nil {
			t.Errorf("%s: %+v, %v, want nothing", fields, u, err)
		}
	}
	if _, err := binance.DecodeOrderUpdate(event(`"e":"eventStreamTerminated","E":1790000000100`)); err == nil {
		t.Error("the end of the subscription is no error")
	}
}

func TestOrdersOfTheExchangeAreDecoded(t *testing.T) {
	const old = `{"symbol":"ADAUSDT","orderId":7001,"clientOrderId":"mine.1","price":"0.50000000","origQty":"30.00000000",
		"executedQty":"30.00000000","cummulativeQuoteQty":"14.90000000","status":"FILLED","timeInForce":"GTC","type":"LIMIT","side":"SELL",
		"stopPrice":"0.00000000","icebergQty":"0.00000000","time":1530000000100,"updateTime":1530000000200,"isWorking":true}`
	const stop = `{"symbol":"ADAUSDT","orderId":7002,"orderListId":-1,"clientOrderId":"mine.2","price":"0.00000000","origQty":"30.00000000",
		"executedQty":"0.00000000","cummulativeQuoteQty":"0.00000000","status":"NEW","timeInForce":"GTC","type":"STOP_LOSS","side":"SELL",
		"stopPrice":"0.45000000","icebergQty":"0.00000000","time":1790000000100,"updateTime":1790000000100,"isWorking":false,"workingTime":-1,
		"origQuoteOrderQty":"0.00000000","selfTradePreventionMode":"EXPIRE_MAKER"}`
	const wantOld = `{"symbol":"ADAUSDT","order_id":7001,"client_order_id":"mine.1","order_list_id":-1,"side":"SELL","type":"LIMIT","status":"FILLED",
		"price":"0.5","original_quantity":"30","executed_quantity":"30","quote_quantity":"14.9","time":1530000000100000,"update_time":1530000000200000}`
	const wantStop = `{"symbol":"ADAUSDT","order_id":7002,"client_order_id":"mine.2","order_list_id":-1,"side":"SELL","type":"STOP_LOSS","status":"NEW",
		"price":"0","stop_price":"0.45","original_quantity":"30","executed_quantity":"0","quote_quantity":"0","time":1790000000100000,
		"update_time":1790000000100000}`
	orders, err := binance.DecodeOrders([]byte("[" + stop + "," + old + "]"))
	if err != nil {
		t.Fatal(err)
	}
	wantJSON(t, orders, "["+wantOld+","+wantStop+"]")
	cancelled, err := binance.DecodeOrder([]byte(strings.Replace(stop, `"NEW"`, `"CANCELED"`, 1)))
	if err != nil {
		t.Fatal(err)
	}
	wantJSON(t, cancelled, strings.Replace(wantStop, `"NEW"`, `"CANCELED"`, 1))
}

func TestFillsOfTheExchangeAreDecoded(t *testing.T) {
	fills, err := binance.DecodeFills([]byte(`[
		{"symbol":"ADAUSDT","id":801,"orderId":7001,"orderListId":-1,"price":"0.50000000","qty":"10.00000000","quoteQty":"5.00000000",
			"commission":"0.00500000","commissionAsset":"USDT","time":1600000000100,"isBuyer":false,"isMaker":false,"isBestMatch":true},
		{"symbol":"ADAUSDT","id":803,"orderId":7003,"orderListId":-1,"price":"0.52000000","qty":"20.00000000","quoteQty":"10.40000000",
			"commission":"0.02000000","commissionAsset":"ADA","time":1600000000200,"isBuyer":true,"isMaker":true,"isBestMatch":true}]`), 0)
	if err != nil {
		t.Fatal(err)
	}
	wantJSON(t, fills, `[{"symbol":"ADAUSDT","order_id":7001,"trade_id":801,"side":"SELL","price":"0.5","quantity":"10","commission":"0.005",
		"commission_asset":"USDT","maker":false,"time":1600000000100000},{"symbol":"ADAUSDT","order_id":7003,"trade_id":803,"side":"BUY","price":"0.52",
		"quantity":"20","commission":"0.02","commission_asset":"ADA","maker":true,"time":1600000000200000}]`)
}

func TestErrorsOfTheExchangeAreDecoded(t *testing.T) {
	for _, c := range []struct {
		status int
		code   wire.Code
		text   string
		kind   error
	}{
		{451, 0, "Service unavailable from a restricted location according to the terms.", exchange.ErrRestrictedLocation},
		{418, -1003, "Way too much request weight used; IP banned until 1790000000100.", exchange.ErrRateLimited},
		{400, -2010, "Stop price would trigger immediately.", exchange.ErrOrderRejected},
		{400, -2010, "This symbol is not permitted for this account.", exchange.ErrOrderRejected},
		{500, -1000, "An unknown error occured while processing the request.", exchange.ErrUnavailable},
		{400, -1013, "Stop loss orders are not supported for this symbol.", exchange.ErrOrderRejected},
	} {
		body, err := json.Marshal(map[string]any{"code": c.code, "msg": c.text})
		if err != nil {
			t.Fatal(err)
		}
		got := binance.ParseError(c.status, body)
		if got.Status != c.status || got.Code != c.code || got.Message != c.text || !errors.Is(got, c.kind) {
			t.Errorf("%+v, want status %d, code %d, %q and %v", got, c.status, c.code, c.text, c.kind)
		}
	}
}

func TestReasonWhyAnOrderExpiredIsKnown(t *testing.T) {
	const reason = "EXECUTION_RULE_PRICE_RANGE_EXCEEDED"
	u, err := binance.DecodeOrderUpdate(reported(t, `"x":"EXPIRED","X":"EXPIRED","eR":"`+reason+`"`))
	if err != nil {
		t.Fatal(err)
	}
	queried, err := binance.DecodeOrder([]byte(strings.Replace(queriedResponse, `"status":"PARTIALLY_FILLED"`, `"status":"EXPIRED","expiryReason":"`+reason+`"`, 1)))
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range []exchange.Order{u.Order, queried} {
		if o.ExpiryReason != reason || !strings.Contains(o.End(), "EXPIRED, as the market had left the range") {
			t.Errorf("order %+v ended: %s", o, o.End())
		}
	}
}
