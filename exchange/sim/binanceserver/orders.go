package binanceserver

import (
	"cmp"
	"crypto/rand"
	"math"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

const orderParameters = "symbol side type timeInForce quantity quoteOrderQty price stopPrice newClientOrderId newOrderRespType " +
	"selfTradePreventionMode trailingDelta icebergQty"

// placeRequest returns the request for the order in the parameters of r.
func (r *request) placeRequest(s *Server) sim.PlaceRequest {
	symbol := r.symbol(s)
	o := exchange.OrderRequest{
		Symbol:   symbol.Name,
		ClientID: r.matching("newClientOrderId", clientIDRange),
		Side:     r.side(),
		Deadline: r.deadline,
	}
	terms := r.setType(&o, symbol, "")
	if o.Type == exchange.Market && r.has("quoteOrderQty") {
		o.QuoteAmount = r.amount("quoteOrderQty", symbol.QuoteAssetPrecision)
		r.notRequired("quantity")
	} else {
		o.Quantity = r.amount("quantity", symbol.BaseAssetPrecision)
		r.notRequired("quoteOrderQty")
	}
	return sim.PlaceRequest{Account: r.account, Order: o, Terms: terms, UserAgent: r.agent}
}

func (r *request) side() exchange.Side {
	return exchange.Side(r.choice("side", refuse(wire.CodeInvalidSide, "Invalid side."), string(exchange.Buy), string(exchange.Sell)))
}

// setType sets the type and the prices of an order, and returns its terms. leg is that of
// wire.LegParameter.
func (r *request) setType(o *exchange.OrderRequest, symbol exchange.Symbol, leg string) (terms sim.Terms) {
	rename := func(name string) string { return wire.LegParameter(leg, name) }
	kind, err := exchange.ParseOrderType(r.required(rename("type")))
	if err != nil {
		r.fail(refuse(wire.CodeInvalidOrderType, "Invalid orderType."))
	}
	o.Type = kind
	if kind.HasPrice() {
		o.Price = r.amount(rename("price"), symbol.QuoteAssetPrecision)
	} else {
		r.notRequired(rename("price"))
	}
	if kind.HasStopPrice() {
		o.StopPrice = r.amount(rename("stopPrice"), symbol.QuoteAssetPrecision)
	} else {
		r.notRequired(rename("stopPrice"))
	}
	if kind.HasPrice() && kind != exchange.LimitMaker {
		terms.TimeInForce = sim.TimeInForce(r.choice(rename("timeInForce"), refuse(wire.CodeInvalidTIF, "Invalid timeInForce."),
			string(sim.GoodTillCancelled), string(sim.ImmediateOrCancel), string(sim.FillOrKill)))
	} else {
		r.notRequired(rename("timeInForce"))
	}
	r.notRequired(rename("trailingDelta"))
	r.notRequired(rename("icebergQty"))
	if r.has("selfTradePreventionMode") {
		terms.SelfTradePrevention = r.choice("selfTradePreventionMode", invalid("selfTradePreventionMode"), wire.SelfTradePreventionModes...)
	}
	return terms
}

// notRequired fails if r has a parameter that does not apply or is not supported.
func (r *request) notRequired(name string) {
	if r.has(name) {
		r.fail(refuse(wire.CodeNotRequired, "Parameter '%s' sent when not required.", name))
	}
}

// detail returns the requested detail of the answer: ACK, RESULT or FULL.
func (r *request) detail(byDefault string) string {
	if !r.has("newOrderRespType") {
		return byDefault
	}
	return r.choice("newOrderRespType", invalid("newOrderRespType"), "ACK", "RESULT", "FULL")
}

func detailByDefault(t exchange.OrderType) string {
	if t == exchange.Limit || t == exchange.Market {
		return "FULL"
	}
	return "ACK"
}

func (s *Server) placeOrder(r *request) (any, error) {
	order := r.placeRequest(s)
	detail := r.detail(detailByDefault(order.Order.Type))
	if r.err != nil {
		return nil, r.err
	}
	r.inEngine = true
	update, err := s.place(order)
	if err != nil {
		return nil, err
	}
	return placedAnswer(&update, detail, r.unit), nil
}

// testOrder checks an order without placing it.
func (s *Server) testOrder(r *request) (any, error) {
	order := r.placeRequest(s)
	r.detail("")
	if r.err != nil {
		return nil, r.err
	}
	return struct{}{}, s.engine.TestOrder(order.Order)
}

func (s *Server) cancelOrder(r *request) (any, error) {
	symbol := r.symbol(s)
	ref := r.orderRef(symbol.Name, "orderId", "origClientOrderId")
	id, only := r.cancelID("newClientOrderId"), r.cancelRestriction()
	if r.err != nil {
		return nil, r.err
	}
	orders, err := s.engine.Cancel(sim.CancelRequest{Account: r.account, Ref: ref, Only: only, ClientID: id, UserAgent: r.agent, Deadline: r.deadline})
	if err != nil {
		return nil, err
	}
	return canceledAnswers(orders, id, r.unit)[0], nil
}

// cancelID returns the client id of a cancel request or an amended order, which is generated if r has none in the parameter.
func (r *request) cancelID(parameter string) string {
	return cmp.Or(r.matching(parameter, clientIDRange), rand.Text()[:22])
}

// cancelRestriction returns the status that an order must have to be cancelled, empty for any.
func (r *request) cancelRestriction() exchange.Status {
	switch r.params["cancelRestrictions"] {
	case "":
		return ""
	case "ONLY_NEW":
		return exchange.New
	case "ONLY_PARTIALLY_FILLED":
		return exchange.PartiallyFilled
	default:
		r.fail(refuse(codeCancelRestrictions, "Invalid cancelRestrictions"))
		return ""
	}
}

// cancelOpenOrders cancels all open orders of a symbol.
func (s *Server) cancelOpenOrders(r *request) (any, error) {
	symbol := r.symbol(s)
	if r.err != nil {
		return nil, r.err
	}
	id := r.cancelID("newClientOrderId")
	orders, err := s.engine.CancelAll(sim.CancelRequest{
		Account: r.account, Ref: exchange.OrderRef{Symbol: symbol.Name}, ClientID: id, UserAgent: r.agent, Deadline: r.deadline,
	})
	if err != nil {
		return nil, err
	}
	return canceledAnswers(orders, id, r.unit), nil
}

func (s *Server) orderStatus(r *request) (any, error) {
	symbol := r.symbol(s)
	ref := r.orderRef(symbol.Name, "orderId", "origClientOrderId")
	if r.err != nil {
		return nil, r.err
	}
	order, err := s.engine.Order(r.account, ref)
	if err == nil && s.faults.Hidden(order) {
		err = refuse(wire.CodeNoSuchOrder, wire.MessageNoSuchOrder)
	}
	if err == nil && s.archived(order) {
		err = refuse(wire.CodeOrderArchived, "The order has ended without fills more than 90 days ago, and is archived.")
	}
	if err != nil {
		return nil, err
	}
	return orderAnswer(&order, r.unit), nil
}

// archived reports whether an order has ended without fills so long ago that queries no longer return it.
func (s *Server) archived(o sim.Order) bool {
	return o.Status.Done() && o.ExecutedQuantity.IsZero() && exchange.MicrosOf(s.engine.Now())-o.UpdateTime > 90*exchange.Day
}

func (s *Server) openOrders(r *request) (any, error) {
	symbol := r.optionalSymbol(s)
	if r.err != nil {
		return nil, r.err
	}
	return orderAnswers(s.visibleOpenOrders(r.account, symbol.Name), r.unit), nil
}

func (s *Server) visibleOpenOrders(account, symbol string) []sim.Order {
	return slices.DeleteFunc(s.engine.OpenOrders(account, symbol), func(o sim.Order) bool { return !s.serves(o.Symbol) || s.faults.Hidden(o) })
}

func (s *Server) allOrders(r *request) (any, error) {
	symbol := r.symbol(s)
	query := sim.OrderQuery{FromID: r.integer("orderId"), Limit: r.limit()}
	query.Start, query.End = r.timeRange(true)
	if r.err != nil {
		return nil, r.err
	}
	// Orders that are not listed take no room in a page.
	limit, newest := query.Limit, query == sim.OrderQuery{Limit: query.Limit}
	query.Limit = math.MaxInt
	listed := func(o sim.Order) bool { return !s.faults.Hidden(o) && !s.archived(o) }
	orders := selectItems(slices.Values(s.engine.AllOrders(r.account, symbol.Name, query)), listed, limit, newest)
	return orderAnswers(s.faults.LaggingOrders(r.account, orders), r.unit), nil
}

func (s *Server) myTrades(r *request) (any, error) {
	symbol := r.symbol(s)
	query := sim.FillQuery{OrderID: r.integer("orderId"), FromTradeID: r.integer("fromId"), Limit: r.limit()}
	query.Start, query.End = r.timeRange(true)
	if timed := query.Start != 0 || query.End != 0; timed && (query.OrderID != 0 || query.FromTradeID != 0) {
		r.fail(refuse(codeParameterCombination, "Combination of optional parameters invalid."))
	}
	if r.err != nil {
		return nil, r.err
	}
	if r.has("fromId") && query.FromTradeID == 0 {
		query.FromTradeID = math.MinInt64 // 0 would return the newest fills
	}
	return fillAnswers(s.faults.LaggingFills(s.engine.Fills(r.account, symbol.Name, query)), r.unit), nil
}

func (s *Server) accountStatus(r *request) (any, error) {
	omitZero := r.boolean("omitZeroBalances")
	if r.err != nil {
		return nil, r.err
	}
	account := s.engine.Account(r.account)
	balances := make([]balanceJSON, 0, len(account.Balances))
	for _, b := range account.Balances {
		if omitZero && b.Free.IsZero() && b.Locked.IsZero() {
			continue
		}
		balances = append(balances, balanceJSON{b.Asset, fixed{b.Free}, fixed{b.Locked}})
	}
	return accountAnswer(account, balances, s.stamp(r.unit)), nil
}

// orderLimits returns the limits of unfilled orders with their usage.
func (s *Server) orderLimits(r *request) (any, error) {
	return rateLimitAnswers(s.orderCounts(r.account)), nil
}

// unfilledOrders is api.orderCounts for spot.
func (s *Server) unfilledOrders(account string) []count {
	tenSeconds, day := s.engine.OrderCount(account)
	var counts []count
	for _, l := range s.limits {
		switch {
		case l.Type != limitOrders:
		case l.Interval == "SECOND" && l.IntervalNum == 10:
			counts = append(counts, count{l, tenSeconds})
		case l.Interval == "DAY" && l.IntervalNum == 1:
			counts = append(counts, count{l, day})
		}
	}
	return counts
}

// basisPoints returns a commission rate in units of 0.01 %.
func basisPoints(rate decimal.Decimal) int64 { return rate.Shift(4).IntPart() }
