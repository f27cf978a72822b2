package binanceserver

import (
	"cmp"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// endpoint is one operation of the API.
type endpoint struct {
	rest        string // method and path; empty if only in the WebSocket API
	method      string // of the WebSocket API; empty if only in REST
	signed      bool
	placesOrder bool // rejects are journalled, answers have order counts
	weight      func(params) int
	free        bool   // only a failed request has its weight
	params      string // names of the parameters, without those common to all endpoints
	handle      func(*Server, *request) (any, error)
}

// endpoints lists all operations, with the request weights in the exchange's documentation.
var endpoints = []endpoint{
	{rest: "GET /api/v3/ping", method: "ping", weight: fixedWeight(1), handle: (*Server).ping},
	{rest: "GET /api/v3/time", method: "time", weight: fixedWeight(1), handle: (*Server).time},
	{rest: "GET /api/v3/exchangeInfo", method: "exchangeInfo", weight: fixedWeight(20), params: "symbol symbols", handle: (*Server).exchangeInfo},
	{rest: "GET /api/v3/executionRules", method: "executionRules", weight: rulesWeight, params: "symbol symbols", handle: (*Server).executionRules},
	{rest: "GET /api/v3/trades", method: "trades.recent", weight: fixedWeight(25), params: "symbol limit", handle: (*Server).trades},
	{rest: "GET /api/v3/historicalTrades", method: "trades.historical", weight: fixedWeight(25), params: "symbol limit fromId", handle: (*Server).trades},
	{rest: "GET /api/v3/aggTrades", method: "trades.aggregate", weight: fixedWeight(4), params: "symbol fromId startTime endTime limit", handle: (*Server).aggTrades},
	{rest: "GET /api/v3/klines", method: "klines", weight: fixedWeight(2), params: "symbol interval startTime endTime limit", handle: (*Server).klines},
	{rest: "GET /api/v3/uiKlines", method: "uiKlines", weight: fixedWeight(2), params: "symbol interval startTime endTime limit", handle: (*Server).klines},
	{rest: "GET /api/v3/avgPrice", method: "avgPrice", weight: fixedWeight(2), params: "symbol", handle: (*Server).avgPrice},
	{rest: "GET /api/v3/depth", method: "depth", weight: depthWeight, params: "symbol limit", handle: (*Server).depth},
	{rest: "GET /api/v3/ticker/24hr", method: "ticker.24hr", weight: tickersWeight, params: "symbol symbols type", handle: (*Server).dayTicker},
	{rest: "GET /api/v3/ticker", method: "ticker", weight: windowWeight, params: "symbol symbols windowSize type", handle: (*Server).windowTicker},
	{rest: "GET /api/v3/ticker/bookTicker", method: "ticker.book", weight: weightWith("symbol", 2, 4), params: "symbol symbols", handle: (*Server).bookTicker},
	{rest: "GET /api/v3/ticker/price", method: "ticker.price", weight: weightWith("symbol", 2, 4), params: "symbol symbols", handle: (*Server).tickerPrice},

	{
		rest: "POST /api/v3/order", method: "order.place", signed: true, free: true, placesOrder: true,
		weight: fixedWeight(1), params: orderParameters, handle: (*Server).placeOrder,
	},
	{rest: "POST /api/v3/order/test", method: "order.test", signed: true, weight: fixedWeight(1), params: orderParameters, handle: (*Server).testOrder},
	{
		rest: "POST /api/v3/orderList/oco", method: "orderList.place.oco", signed: true, free: true, placesOrder: true,
		weight: fixedWeight(1), params: ocoParameters, handle: (*Server).placeOCO,
	},
	{
		rest: "POST /api/v3/order/oco", method: "orderList.place", signed: true, free: true, placesOrder: true,
		weight: fixedWeight(1), params: formerOCOParameters, handle: (*Server).placeFormerOCO,
	},
	{
		rest: "DELETE /api/v3/orderList", method: "orderList.cancel", signed: true, free: true,
		weight: fixedWeight(1), params: "symbol orderListId listClientOrderId newClientOrderId", handle: (*Server).cancelOrderList,
	},
	{rest: "GET /api/v3/orderList", method: "orderList.status", signed: true, weight: fixedWeight(4), params: "orderListId origClientOrderId", handle: (*Server).orderList},
	{rest: "GET /api/v3/allOrderList", method: "allOrderLists", signed: true, weight: fixedWeight(20), params: "fromId startTime endTime limit", handle: (*Server).allOrderLists},
	{rest: "GET /api/v3/openOrderList", method: "openOrderLists.status", signed: true, weight: fixedWeight(6), handle: (*Server).openOrderLists},
	{
		rest: "DELETE /api/v3/order", method: "order.cancel", signed: true, free: true,
		weight: fixedWeight(1), params: "symbol orderId origClientOrderId newClientOrderId cancelRestrictions", handle: (*Server).cancelOrder,
	},
	{
		rest: "POST /api/v3/order/cancelReplace", method: "order.cancelReplace", signed: true, free: true, placesOrder: true,
		weight: fixedWeight(1), params: orderParameters + replaceParameters, handle: (*Server).replaceOrder,
	},
	{
		rest: "PUT /api/v3/order/amend/keepPriority", method: "order.amend.keepPriority", signed: true, weight: fixedWeight(4),
		params: "symbol orderId origClientOrderId newClientOrderId newQty", handle: (*Server).amendOrder,
	},
	{
		rest: "DELETE /api/v3/openOrders", method: "openOrders.cancelAll", signed: true, free: true,
		weight: fixedWeight(1), params: "symbol", handle: (*Server).cancelOpenOrders,
	},
	{rest: "GET /api/v3/order", method: "order.status", signed: true, weight: fixedWeight(4), params: "symbol orderId origClientOrderId", handle: (*Server).orderStatus},
	{rest: "GET /api/v3/openOrders", method: "openOrders.status", signed: true, weight: weightWith("symbol", 6, 80), params: "symbol", handle: (*Server).openOrders},
	{rest: "GET /api/v3/allOrders", method: "allOrders", signed: true, weight: fixedWeight(20), params: "symbol orderId startTime endTime limit", handle: (*Server).allOrders},
	{rest: "GET /api/v3/account", method: "account.status", signed: true, weight: fixedWeight(20), params: "omitZeroBalances", handle: (*Server).accountStatus},
	{rest: "GET /api/v3/account/commission", method: "account.commission", signed: true, weight: fixedWeight(20), params: "symbol", handle: (*Server).commission},
	{rest: "GET /sapi/v1/system/status", weight: fixedWeight(1), handle: (*Server).systemStatus},
	{rest: "GET /sapi/v1/spot/delist-schedule", weight: fixedWeight(0), handle: (*Server).delistSchedule}, // Binance limits it separately
	{rest: "GET /sapi/v1/capital/config/getall", signed: true, weight: fixedWeight(10), handle: (*Server).coins},
	{rest: "GET /sapi/v1/margin/allPairs", signed: true, weight: fixedWeight(1), params: "symbol", handle: (*Server).marginPairs},
	{rest: "GET /sapi/v1/margin/isolated/allPairs", signed: true, weight: fixedWeight(10), params: "symbol", handle: (*Server).marginPairs},
	{rest: "GET /sapi/v1/asset/tradeFee", signed: true, weight: fixedWeight(1), params: "symbol", handle: (*Server).tradeFees},
	{rest: "GET /sapi/v1/account/apiRestrictions", signed: true, weight: fixedWeight(1), handle: (*Server).keyRights},
	{rest: "GET /api/v3/myTrades", method: "myTrades", signed: true, weight: weightWith("orderId", 5, 20), params: "symbol orderId startTime endTime fromId limit", handle: (*Server).myTrades},
	{rest: "GET /api/v3/rateLimit/order", method: "account.rateLimits.orders", signed: true, weight: fixedWeight(40), handle: (*Server).orderLimits},

	{method: "session.logon", signed: true, weight: fixedWeight(2), handle: (*Server).logon},
	{method: "session.status", weight: fixedWeight(2), handle: (*Server).sessionStatus},
	{method: "session.logout", weight: fixedWeight(2), handle: (*Server).logout},
	{method: "session.subscriptions", weight: fixedWeight(2), handle: (*Server).subscriptions},
	{method: "userDataStream.subscribe", weight: fixedWeight(2), handle: (*Server).subscribe},
	{method: "userDataStream.subscribe.signature", signed: true, weight: fixedWeight(2), handle: (*Server).subscribeSigned},
	{method: "userDataStream.unsubscribe", weight: fixedWeight(2), params: "subscriptionId", handle: (*Server).unsubscribe},
}

func fixedWeight(weight int) func(params) int { return func(params) int { return weight } }

// weightWith returns the weight of an endpoint that costs less with a parameter.
func weightWith(parameter string, with, without int) func(params) int {
	return func(p params) int {
		if p[parameter] != "" {
			return with
		}
		return without
	}
}

// parameters returns the names of all parameters of e.
func (e *endpoint) parameters(webSocket bool) []string {
	names := strings.Fields(e.params)
	if e.signed {
		names = append(names, "timestamp", "recvWindow", "signature")
	}
	if webSocket {
		names = append(names, "apiKey", "returnRateLimits")
	}
	return names
}

// call handles r and returns its result. If it rejects an order before that reaches the Engine, it
// adds the order to the journal.
func (s *Server) call(e *endpoint, r *request) (any, error) {
	result, err := s.process(e, r)
	if err != nil && e.placesOrder && !r.inEngine {
		s.journalReject(r, err)
	}
	if err == nil && e.free {
		s.limiter.refund(r.client, e.weight(r.params), s.now())
	}
	return result, err
}

// process checks r and calls the handler.
func (s *Server) process(e *endpoint, r *request) (any, error) {
	if err := s.limiter.charge(r.client, cost{weight: e.weight(r.params), requests: 1}, s.now()); err != nil {
		return nil, err
	}
	if r.err != nil {
		return nil, r.err
	}
	if e.signed {
		if err := s.authorize(r); err != nil {
			return nil, err
		}
		if err := s.checkRights(e); err != nil {
			return nil, err
		}
	}
	if err := r.params.checkNames(e.parameters(r.session != nil)); err != nil {
		return nil, err
	}
	if e.placesOrder {
		if err := s.refuseOrder(); err != nil {
			return nil, err
		}
	}
	return e.handle(s, r)
}

// journalReject adds a rejected order to the journal, with those of its parameters that are valid.
func (s *Server) journalReject(r *request, err error) {
	account := r.account
	if account == "" {
		account = s.keys[cmp.Or(r.apiKey, r.params["apiKey"])].Account
	}
	side, _ := exchange.ParseSide(r.params["side"])
	kind, _ := exchange.ParseOrderType(r.params["type"])
	reject, _ := wireError(err)
	if r.has("triggerPrice") {
		kind = exchange.StopLoss
	}
	s.engine.JournalRejected(sim.PlaceRequest{Account: account, UserAgent: r.agent, Order: exchange.OrderRequest{
		Symbol:     validOrEmpty(r.params["symbol"]+s.suffix, exchange.ValidSymbolName),
		ClientID:   validOrEmpty(cmp.Or(r.params["newClientOrderId"], r.params["aboveClientOrderId"], r.params["clientAlgoId"]), exchange.ValidClientID),
		Side:       side,
		Type:       kind,
		Price:      amountOrZero(r.params["price"]),
		StopPrice:  amountOrZero(cmp.Or(r.params["stopPrice"], r.params["triggerPrice"])),
		Quantity:   amountOrZero(r.params["quantity"]),
		ReduceOnly: r.params["reduceOnly"] == "true",
	}}, reject)
}

// validOrEmpty returns value if it is valid, otherwise an empty string.
func validOrEmpty(value string, valid func(string) bool) string {
	if valid(value) {
		return value
	}
	return ""
}

func amountOrZero(value string) decimal.Decimal {
	if !decimalRange.MatchString(value) {
		return decimal.Zero
	}
	d, err := decimal.NewFromString(value)
	if err != nil {
		return decimal.Zero
	}
	return d
}
