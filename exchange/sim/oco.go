package sim

import (
	"fmt"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

// OCORequest is a request to place an OCO.
type OCORequest struct {
	Account   string
	OCO       exchange.OCORequest
	UserAgent string
	// AboveTerms and BelowTerms are the terms of the two orders.
	AboveTerms, BelowTerms Terms
	Filters                *exchange.Filters // as in PlaceRequest
}

// legs returns the requests for the two orders.
func (r *OCORequest) legs() [2]PlaceRequest {
	return [2]PlaceRequest{
		{Account: r.Account, Order: r.OCO.Above, Terms: r.AboveTerms, UserAgent: r.UserAgent, Filters: r.Filters},
		{Account: r.Account, Order: r.OCO.Below, Terms: r.BelowTerms, UserAgent: r.UserAgent, Filters: r.Filters},
	}
}

// PlaceOCO places the two orders of an OCO and returns the one above and the one below the
// market, or the reason why both are rejected. It generates the client ids that are missing.
func (e *Engine) PlaceOCO(r OCORequest) ([2]Order, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.micros()
	orders, rejected := e.acceptOCO(r, now)
	if rejected != nil {
		for _, leg := range r.legs() {
			e.journalReject(leg, rejected)
		}
		return [2]Order{}, rejected
	}
	first, second := &orders[1], &orders[0] // the stop order has the lower id
	if r.OCO.Above.Side == exchange.Buy {
		first, second = second, first
	}
	first.ID = e.nextOrderID(now)
	second.ID = first.ID + 1
	changes := appendChange(appendChange(e.state.newChanges(), ExecutionNew, first), ExecutionNew, second)
	if err := e.place(&PlaceRequest{Account: r.Account, UserAgent: r.UserAgent}, changes, now); err != nil {
		return [2]Order{}, err
	}
	return orders, nil
}

// acceptOCO returns the new orders, without ids, or the reason to reject them.
func (e *Engine) acceptOCO(r OCORequest, now exchange.Micros) (orders [2]Order, rejected *wire.Error) {
	legs := r.legs()
	m, rejected := e.checkMarket(&legs[0], len(legs), now)
	if rejected != nil {
		return orders, rejected
	}
	if m.perpetual {
		return orders, errPerpetualType
	}
	a := e.state.account(r.Account)
	requests := [...]*exchange.OrderRequest{&r.OCO.Above, &r.OCO.Below}
	for i, o := range requests {
		if o.ClientID == "" {
			o.ClientID = e.unusedClientID(r.Account, e.state.lastOrderID+int64(i)+1)
		}
		if rejected := checkPosition(o, i == 0); rejected != nil {
			return orders, rejected
		}
		if rejected := e.checkOrder(a, m, r.Filters, o, requests[:i]...); rejected != nil {
			return orders, rejected
		}
		orders[i].init(o, 0, now)
		orders[i].Terms = legs[i].Terms
	}
	if r.OCO.ClientID == "" {
		r.OCO.ClientID = r.OCO.Above.ClientID
	}
	if a.hasOpenList(r.OCO.ClientID) || r.OCO.Above.ClientID == r.OCO.Below.ClientID {
		return orders, refusal(wire.CodeOrderRejected, wire.MessageDuplicate)
	}
	if err := r.OCO.Validate(); err != nil {
		return orders, refusal(wire.CodeInvalidParameter, err.Error())
	}
	for i := range orders {
		orders[i].ListID, orders[i].ListClientID = e.state.orderLists, r.OCO.ClientID
	}
	last := e.state.latest(m).price
	if above, below := activation(&orders[0]), activation(&orders[1]); !above.GreaterThan(below) ||
		!last.IsZero() && !(above.GreaterThan(last) && last.GreaterThan(below)) {
		return orders, refusal(wire.CodeOrderRejected, wire.MessageListPrices)
	}
	for i := range orders {
		if rejected := checkImmediate(&orders[i], last); rejected != nil {
			return orders, rejected
		}
	}
	if cost := decimal.Max(orders[0].locked(), orders[1].locked()); !e.covers(a, lockedAsset(&m.rules, orders[0].Side), cost) {
		return orders, refusal(wire.CodeOrderRejected, wire.MessageInsufficientBalance)
	}
	return orders, nil
}

// activation returns the price of an order that must be above or below the market in an OCO.
func activation(o *Order) decimal.Decimal {
	if o.Type == exchange.LimitMaker || o.Type == exchange.TakeProfitLimit {
		return o.Price
	}
	return o.StopPrice
}

// misplaced has the errors for orders on the wrong side of the market.
var misplaced = map[string]wire.Code{
	"A limit order in a buy OCO must be below.":        wire.CodeBuyLimitAbove,
	"A limit order in a sell OCO must be above.":       wire.CodeSellLimitBelow,
	"A stop loss order in a buy OCO must be above.":    wire.CodeBuyStopBelow,
	"A stop loss order in a sell OCO must be below.":   wire.CodeSellStopAbove,
	"A take profit order in a buy OCO must be below.":  wire.CodeBuyProfitAbove,
	"A take profit order in a sell OCO must be above.": wire.CodeSellProfitBelow,
}

// checkPosition returns the reason to reject an order of an OCO whose type does not fit its
// position above or below the market.
func checkPosition(o *exchange.OrderRequest, above bool) *wire.Error {
	var name string
	switch o.Type {
	case exchange.LimitMaker:
		name = "limit"
	case exchange.StopLoss, exchange.StopLossLimit:
		name = "stop loss"
	case exchange.TakeProfit, exchange.TakeProfitLimit:
		name = "take profit"
	default:
		return refusal(wire.CodeOCOType, "Order type not supported in OCO.")
	}
	wantAbove, position := (name == "stop loss") == (o.Side == exchange.Buy), "below"
	if wantAbove == above {
		return nil
	}
	if wantAbove {
		position = "above"
	}
	message := fmt.Sprintf("A %s order in a %s OCO must be %s.", name, strings.ToLower(string(o.Side)), position)
	return refusal(misplaced[message], message)
}

// hasOpenList reports whether an order list with the client id has an open order.
func (a *account) hasOpenList(clientID string) bool {
	for _, o := range a.open {
		if o.ListID != exchange.NoList && o.ListClientID == clientID {
			return true
		}
	}
	return false
}
