package binanceserver

import (
	"cmp"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/sim"
)

const ocoParameters = "symbol listClientOrderId side quantity newOrderRespType selfTradePreventionMode " +
	"aboveType aboveClientOrderId abovePrice aboveStopPrice aboveTimeInForce aboveTrailingDelta aboveIcebergQty " +
	"belowType belowClientOrderId belowPrice belowStopPrice belowTimeInForce belowTrailingDelta belowIcebergQty"

// formerOCOParameters are those of the endpoint that orderList/oco has replaced.
const formerOCOParameters = "symbol listClientOrderId side quantity newOrderRespType selfTradePreventionMode price limitClientOrderId " +
	"limitIcebergQty stopPrice stopClientOrderId stopLimitPrice stopLimitTimeInForce stopIcebergQty trailingDelta"

// placeFormerOCO places an OCO of a limit order and a stop-loss order.
func (s *Server) placeFormerOCO(r *request) (any, error) {
	r.required("price")
	r.required("stopPrice")
	limit, stop, stopType := "above", "below", exchange.StopLoss
	if r.side() == exchange.Buy {
		limit, stop = stop, limit
	}
	if r.has("stopLimitPrice") {
		stopType = exchange.StopLossLimit
	}
	renamed := params{limit + "Type": string(exchange.LimitMaker), stop + "Type": string(stopType)}
	names := map[string]string{
		"price": limit + "Price", "limitClientOrderId": limit + "ClientOrderId", "limitIcebergQty": limit + "IcebergQty",
		"stopPrice": stop + "StopPrice", "stopClientOrderId": stop + "ClientOrderId", "stopLimitPrice": stop + "Price",
		"stopLimitTimeInForce": stop + "TimeInForce", "stopIcebergQty": stop + "IcebergQty", "trailingDelta": stop + "TrailingDelta",
	}
	for name, value := range r.params {
		renamed[cmp.Or(names[name], name)] = value
	}
	r.params = renamed
	return s.placeOCO(r)
}

func (s *Server) placeOCO(r *request) (any, error) {
	symbol := r.symbol(s)
	both := exchange.OrderRequest{Symbol: symbol.Name, Side: r.side(), Quantity: r.amount("quantity", symbol.BaseAssetPrecision), Deadline: r.deadline}
	order := func(leg string) (exchange.OrderRequest, sim.Terms) {
		o := both
		o.ClientID = r.matching(wire.LegParameter(leg, "clientOrderId"), clientIDRange)
		return o, r.setType(&o, symbol, leg)
	}
	oco := sim.OCORequest{Account: r.account, UserAgent: r.agent}
	oco.OCO.ClientID = r.matching("listClientOrderId", clientIDRange)
	oco.OCO.Above, oco.AboveTerms = order("above")
	oco.OCO.Below, oco.BelowTerms = order("below")
	detail := r.detail("FULL")
	if r.err != nil {
		return nil, r.err
	}
	r.inEngine = true
	orders, err := s.placeList(oco)
	if err != nil {
		return nil, err
	}
	if orders[0].ID > orders[1].ID {
		orders[0], orders[1] = orders[1], orders[0]
	}
	list := listOf(orders[:], r.unit)
	for i := range orders {
		list.Reports = append(list.Reports, placedAnswer(&sim.Update{Order: orders[i]}, detail, r.unit))
	}
	return list, nil
}

// cancelOrderList cancels the orders of a list.
func (s *Server) cancelOrderList(r *request) (any, error) {
	symbol := r.symbol(s)
	cancelID := r.cancelID("newClientOrderId")
	list, err := s.findList(r, "listClientOrderId")
	switch {
	case err != nil:
		return nil, err
	case list == nil || list[0].Symbol != symbol.Name:
		return nil, refuse(wire.CodeCancelRejected, wire.MessageUnknownOrder)
	}
	open := slices.IndexFunc(list, func(o sim.Order) bool { return !o.Status.Done() })
	ref := exchange.OrderRef{Symbol: symbol.Name, ID: list[max(open, 0)].ID}
	orders, err := s.engine.Cancel(sim.CancelRequest{Account: r.account, Ref: ref, ClientID: cancelID, UserAgent: r.agent, Deadline: r.deadline})
	if err != nil {
		return nil, err
	}
	return canceledAnswers(orders, cancelID, r.unit)[0], nil
}

func (s *Server) orderList(r *request) (any, error) {
	list, err := s.findList(r, "origClientOrderId")
	if err == nil && list == nil {
		err = refuse(wire.CodeNoSuchOrder, wire.MessageNoSuchOrder)
	}
	if err != nil {
		return nil, err
	}
	return listOf(list, r.unit), nil
}

// findList returns the orders of the list with the id in the parameter orderListId or, without that, of the
// newest one with the client id in another parameter. It returns nil if there is none.
func (s *Server) findList(r *request, clientID string) ([]sim.Order, error) {
	id, name := r.integer("orderListId"), r.matching(clientID, clientIDRange)
	if !r.has("orderListId") && name == "" {
		r.fail(neither(clientID, "orderListId"))
	}
	if r.err != nil {
		return nil, r.err
	}
	for _, list := range slices.Backward(s.engine.OrderLists(r.account)) {
		if (!r.has("orderListId") || list[0].ListID == id) && (name == "" || list[0].ListClientID == name) {
			return list, nil
		}
	}
	return nil, nil
}

func (s *Server) allOrderLists(r *request) (any, error) {
	fromID, limit := r.integer("fromId"), r.limit()
	start, end := r.timeRange(true)
	if r.has("fromId") && (start != 0 || end != 0) {
		r.fail(refuse(codeParameterCombination, "Combination of optional parameters invalid."))
	}
	if r.err != nil {
		return nil, r.err
	}
	fits := func(list []sim.Order) bool {
		return list[0].ListID >= fromID && list[0].Time >= start && (end == 0 || list[0].Time <= end)
	}
	lists := selectItems(slices.Values(s.engine.OrderLists(r.account)), fits, limit, !r.has("fromId") && start == 0)
	return listAnswers(lists, r.unit), nil
}

func (s *Server) openOrderLists(r *request) (any, error) {
	lists := slices.DeleteFunc(s.engine.OrderLists(r.account), func(list []sim.Order) bool {
		return !slices.ContainsFunc(list, func(o sim.Order) bool { return !o.Status.Done() })
	})
	return listAnswers(lists, r.unit), nil
}

func listAnswers(lists [][]sim.Order, unit timeUnit) []listJSON {
	answers := make([]listJSON, 0, len(lists))
	for _, list := range lists {
		answers = append(answers, listOf(list, unit))
	}
	return answers
}

// listJSON is the state of an order list.
type listJSON struct {
	ID                int64           `json:"orderListId"`
	ContingencyType   string          `json:"contingencyType"`
	StatusType        string          `json:"listStatusType"`
	OrderStatus       string          `json:"listOrderStatus"`
	ListClientOrderID string          `json:"listClientOrderId"`
	TransactionTime   int64           `json:"transactionTime"`
	Symbol            string          `json:"symbol"`
	Orders            []listOrderJSON `json:"orders"`
	Reports           []any           `json:"orderReports,omitempty"`
}

type listOrderJSON struct {
	Symbol        string `json:"symbol"`
	OrderID       int64  `json:"orderId"`
	ClientOrderID string `json:"clientOrderId"`
}

// listOf returns the state of the list with the orders, without reports.
func listOf(orders []sim.Order, unit timeUnit) listJSON {
	first := &orders[0]
	list := listJSON{
		ID: first.ListID, ContingencyType: "OCO", StatusType: "ALL_DONE", OrderStatus: "ALL_DONE",
		ListClientOrderID: first.ListClientID, Symbol: first.Symbol,
	}
	for _, o := range orders {
		if !o.Status.Done() {
			list.StatusType, list.OrderStatus = "EXEC_STARTED", "EXECUTING"
		}
		list.TransactionTime = max(list.TransactionTime, unit.of(o.UpdateTime))
		list.Orders = append(list.Orders, listOrderJSON{o.Symbol, o.ID, o.ClientID})
	}
	return list
}

// canceledAnswers returns the answers to a cancel request: those about single orders and then those
// about order lists, whose orders must follow each other.
func canceledAnswers(orders []sim.Order, cancelID string, unit timeUnit) []any {
	var single, lists []any
	for len(orders) > 0 {
		n := 1
		if len(orders) > 1 && orders[0].ListID != exchange.NoList && orders[1].ListID == orders[0].ListID {
			n = 2
		}
		if n == 1 {
			single = append(single, canceledAnswer(&orders[0], cancelID, unit))
		} else {
			list := listOf(orders[:n], unit)
			for i := range orders[:n] {
				list.Reports = append(list.Reports, canceledAnswer(&orders[i], cancelID, unit))
			}
			lists = append(lists, list)
		}
		orders = orders[n:]
	}
	return append(single, lists...)
}

// listStatusJSON is a listStatus event. The fields are in the exchange's order.
type listStatusJSON struct {
	Event             string                `json:"e"`
	EventTime         int64                 `json:"E"`
	Symbol            string                `json:"s"`
	ID                int64                 `json:"g"`
	ContingencyType   string                `json:"c"`
	StatusType        string                `json:"l"`
	OrderStatus       string                `json:"L"`
	RejectReason      string                `json:"r"`
	ListClientOrderID string                `json:"C"`
	TransactionTime   int64                 `json:"T"`
	Orders            []listStatusOrderJSON `json:"O"`
}

type listStatusOrderJSON struct {
	Symbol        string `json:"s"`
	OrderID       int64  `json:"i"`
	ClientOrderID string `json:"c"`
}

func listStatusOf(r *sim.Report, unit timeUnit) listStatusJSON {
	list := listOf(r.List, unit)
	event := listStatusJSON{
		Event: "listStatus", EventTime: unit.of(r.Time), Symbol: list.Symbol, ID: list.ID, ContingencyType: list.ContingencyType,
		StatusType: list.StatusType, OrderStatus: list.OrderStatus, RejectReason: "NONE",
		ListClientOrderID: list.ListClientOrderID, TransactionTime: list.TransactionTime,
	}
	if r.Execution == sim.ExecutionAmended {
		event.StatusType = "UPDATED"
	}
	for _, o := range list.Orders {
		event.Orders = append(event.Orders, listStatusOrderJSON(o))
	}
	return event
}
