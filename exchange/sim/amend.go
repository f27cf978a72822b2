package sim

import (
	"cmp"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

// AmendRequest is a request to change the terms of an open order. Zero values leave a term as it is.
type AmendRequest struct {
	Account  string
	Ref      exchange.OrderRef
	ClientID string          // the order's new client id
	Quantity decimal.Decimal // the new total, fills included; it applies to both orders of a list
	NewPrices
	Other NewPrices // of the other order of the list

	OnlyDown    bool // the quantity must decrease
	OnlyWaiting bool // as in CancelRequest
	UserAgent   string
	Deadline    exchange.Micros   // as in exchange.OrderRequest
	Filters     *exchange.Filters // as in PlaceRequest
}

// NewPrices are the prices of an amended order. Those of a stop order that waits can change its type.
type NewPrices struct {
	Price     decimal.Decimal
	StopPrice decimal.Decimal
	AtMarket  bool // removes the limit price
}

const codeAmendRejected wire.Code = -2038

// withLimit and withoutLimit map the type of a stop order to its twin.
var (
	withLimit = map[exchange.OrderType]exchange.OrderType{
		exchange.StopLoss: exchange.StopLossLimit, exchange.TakeProfit: exchange.TakeProfitLimit,
	}
	withoutLimit = map[exchange.OrderType]exchange.OrderType{
		exchange.StopLossLimit: exchange.StopLoss, exchange.TakeProfitLimit: exchange.TakeProfit,
	}
)

// Amendment is the outcome of an AmendRequest.
type Amendment struct {
	Order          Order // as amended, before any fill
	FormerClientID string
	ExecutionID    int64   // of its report
	List           []Order // the orders of its list, if any
}

// Amend changes an open order, or returns the reason why it stays as it is. The order keeps its id, and its
// time priority. If a new limit price makes it marketable, it fills like a new order. If the other order of
// its list is open, that one is journalled and reported too.
func (e *Engine) Amend(r AmendRequest) (Amendment, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	now := e.micros()
	o, err := e.amendable(&r, now)
	if err != nil {
		return Amendment{}, err
	}
	changes, rejected := e.amendments(o, &r, now)
	if rejected != nil {
		return Amendment{}, rejected
	}
	done := Amendment{Order: changes[0].Order, FormerClientID: o.ClientID, ExecutionID: e.state.lastExecutionID + 1}
	available := e.state.latest(o.market)
	if !done.Order.Price.Equal(o.Price) && done.Order.marketable(available.price) {
		changes = e.state.take(expireOther(changes, o, now), o.market, &done.Order, available, now)
		e.discount(r.Account, changes)
	}
	if err := e.commit(&record{Kind: kindAmend, UserAgent: r.UserAgent, Changes: changes}); err != nil {
		return Amendment{}, fmt.Errorf("amend %s: %w: %w", r.Ref, internalError(), err)
	}
	e.publish(changes, "", now)
	if o.other != nil {
		done.List = states(o.list())
	}
	return done, nil
}

// amendable returns the open order that r names.
func (e *Engine) amendable(r *AmendRequest, now exchange.Micros) (*order, error) {
	if _, err := e.market(r.Ref.Symbol); err != nil {
		return nil, err
	}
	o := e.find(r.Account, r.Ref)
	switch {
	case late(r.Deadline, now):
		return nil, staleTimestamp()
	case o == nil, o.Status.Done(), r.OnlyWaiting && !o.waiting(), r.Ref.ClientID != "" && o.ClientID != r.Ref.ClientID:
		return nil, refusal(wire.CodeNoSuchOrder, wire.MessageNoSuchOrder)
	case !reasonable(r.Quantity, r.Price, r.StopPrice, r.Other.Price, r.Other.StopPrice):
		return nil, refusal(wire.CodePrecision, "Precision is over the maximum defined for this asset.")
	case r.OnlyDown && r.Quantity.GreaterThan(o.OriginalQuantity):
		return nil, refusal(codeAmendRejected, "Order amend (quantity increase) is not supported.")
	case r.OnlyDown && r.Quantity.Equal(o.OriginalQuantity):
		return nil, refusal(codeAmendRejected, "The requested action would change no state; rejecting")
	case r.ClientID != o.ClientID && o.account.open[r.ClientID] != nil:
		return nil, refusal(codeAmendRejected, wire.MessageDuplicate)
	}
	return o, nil
}

// amendments returns the change of o, followed by that of the other open order of its list, or the reason to reject them.
func (e *Engine) amendments(o *order, r *AmendRequest, now exchange.Micros) ([]change, *wire.Error) {
	changes := append(e.state.newChanges(), amended(o.Order, r.Quantity, r.NewPrices, now))
	if r.ClientID != "" && r.ClientID != o.ClientID {
		changes[0].Order.ClientID = r.ClientID
		changes[0].FormerClientID = o.ClientID
	}
	if o.other != nil && !o.other.Status.Done() {
		changes = append(changes, amended(o.other.Order, r.Quantity, r.Other, now))
	}
	var locked decimal.Decimal
	for i := range changes {
		if rejected := e.checkAmended(o.market, &changes[i].Order, r.Filters); rejected != nil {
			return nil, rejected
		}
		locked = decimal.Max(locked, changes[i].Order.locked())
	}
	more := locked.Sub(o.lockedWithOther())
	if more.IsPositive() && !e.covers(o.account, lockedAsset(&o.market.rules, o.Side), more) {
		return nil, refusal(wire.CodeOrderRejected, wire.MessageInsufficientBalance)
	}
	return changes, nil
}

// amended returns the change of an order to new terms.
func amended(o Order, quantity decimal.Decimal, p NewPrices, now exchange.Micros) change {
	triggered := o.Type.HasStopPrice() && !o.waiting()
	if triggered && o.Origin == nil {
		o.Origin = &Origin{Requested: o.OriginalQuantity, RequestedPrice: o.Price}
	}
	if !quantity.IsZero() {
		o.OriginalQuantity = quantity
	}
	if !p.StopPrice.IsZero() {
		o.StopPrice = p.StopPrice
	}
	switch {
	case p.AtMarket && o.waiting():
		o.Type, o.Price = cmp.Or(withoutLimit[o.Type], o.Type), decimal.Zero
	case !p.Price.IsZero():
		o.Type, o.Price = cmp.Or(withLimit[o.Type], o.Type), p.Price
	}
	o.UpdateTime = now
	return change{Execution: ExecutionAmended, Order: o}
}

// checkAmended returns the reason to reject the new terms of an order.
func (e *Engine) checkAmended(m *market, o *Order, filters *exchange.Filters) *wire.Error {
	rules := m.rules
	if filters != nil {
		rules.Filters = *filters
	}
	terms := exchange.OrderRequest{
		Symbol: o.Symbol, ClientID: o.ClientID, Side: o.Side, Type: o.Type, Price: o.Price, StopPrice: o.StopPrice,
		Quantity: o.OriginalQuantity, ReduceOnly: o.ReduceOnly, Leverage: int(o.Leverage),
	}
	if rejected := testOrder(&rules, terms); rejected != nil {
		return rejected
	}
	switch {
	case !o.remaining().IsPositive():
		return refusal(codeAmendRejected, "The new quantity is not above the executed quantity.")
	case m.perpetual && o.Type != exchange.StopLoss:
		return errPerpetualType
	}
	return checkImmediate(o, m.average.last.Price.Decimal())
}
