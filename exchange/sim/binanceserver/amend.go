package binanceserver

import (
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
)

type amendmentJSON struct {
	TransactTime int64            `json:"transactTime"`
	ExecutionID  int64            `json:"executionId"`
	Order        amendedJSON      `json:"amendedOrder"`
	List         *amendedListJSON `json:"listStatus,omitempty"`
}

type amendedJSON struct {
	Symbol                  string             `json:"symbol"`
	OrderID                 int64              `json:"orderId"`
	OrderListID             int64              `json:"orderListId"`
	OriginalClientOrderID   string             `json:"origClientOrderId"`
	ClientOrderID           string             `json:"clientOrderId"`
	Price                   fixed              `json:"price"`
	Quantity                fixed              `json:"qty"`
	ExecutedQuantity        fixed              `json:"executedQty"`
	PreventedQuantity       fixed              `json:"preventedQty"`
	QuoteOrderQuantity      fixed              `json:"quoteOrderQty"`
	CumulativeQuote         fixed              `json:"cumulativeQuoteQty"`
	Status                  exchange.Status    `json:"status"`
	TimeInForce             sim.TimeInForce    `json:"timeInForce"`
	Type                    exchange.OrderType `json:"type"`
	Side                    exchange.Side      `json:"side"`
	StopPrice               fixed              `json:"stopPrice,omitzero"`
	WorkingTime             int64              `json:"workingTime,omitempty"`
	SelfTradePreventionMode string             `json:"selfTradePreventionMode"`
}

type amendedListJSON struct {
	ID                int64           `json:"orderListId"`
	ContingencyType   string          `json:"contingencyType"`
	OrderStatus       string          `json:"listOrderStatus"`
	ListClientOrderID string          `json:"listClientOrderId"`
	Symbol            string          `json:"symbol"`
	Orders            []listOrderJSON `json:"orders"`
}

// amendOrder reduces the quantity of an order. The order gets a random client id, unless the request names one.
func (s *Server) amendOrder(r *request) (any, error) {
	symbol := r.symbol(s)
	amend := sim.AmendRequest{
		Account: r.account, Ref: r.orderRef(symbol.Name, "orderId", "origClientOrderId"), ClientID: r.cancelID("newClientOrderId"),
		Quantity: r.amount("newQty", symbol.BaseAssetPrecision), OnlyDown: true, UserAgent: r.agent, Deadline: r.deadline,
	}
	if !amend.Quantity.IsPositive() {
		r.fail(invalid("newQty"))
	}
	if r.err != nil {
		return nil, r.err
	}
	done, err := s.engine.Amend(amend)
	if err != nil {
		return nil, err
	}
	o := &done.Order
	answer := amendmentJSON{TransactTime: r.unit.of(o.UpdateTime), ExecutionID: done.ExecutionID, Order: amendedJSON{
		Symbol: o.Symbol, OrderID: o.ID, OrderListID: o.ListID, OriginalClientOrderID: done.FormerClientID, ClientOrderID: o.ClientID,
		Price: fixed{o.Price}, Quantity: fixed{o.OriginalQuantity}, ExecutedQuantity: fixed{o.ExecutedQuantity},
		CumulativeQuote: fixed{o.QuoteQuantity}, Status: o.Status, TimeInForce: timeInForce(o), Type: o.Type, Side: o.Side,
		StopPrice: fixed{o.StopPrice}, WorkingTime: r.unit.of(o.WorkingTime), SelfTradePreventionMode: selfTradePrevention(o),
	}}
	if done.List != nil {
		l := listOf(done.List, r.unit)
		answer.List = &amendedListJSON{l.ID, l.ContingencyType, l.OrderStatus, l.ListClientOrderID, l.Symbol, l.Orders}
	}
	return answer, nil
}
