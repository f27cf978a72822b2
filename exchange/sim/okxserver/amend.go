package okxserver

import (
	"errors"
	"slices"

	"hedgehog/exchange"
	engine "hedgehog/exchange/binance/wire"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
)

// The codes of refused amendments, which only this server needs.
const (
	codeNothingToAmend = "51500"
	codeAmendBalance   = "51502"
	codeAmendEnded     = "51503"
	codeAmendPostOnly  = "51511"
	codeAmendLegs      = "51526"
	codeAmendNoStop    = "51527"
)

// amendRequest returns the request to amend o with the parameters that both kinds of orders have. One of the named
// parameters or newSz is required.
func (v view) amendRequest(r *request, o sim.Order, prices ...string) sim.AmendRequest {
	r.oneOf("cxlOnFail", "false")
	if !slices.ContainsFunc(append(prices, "newSz"), func(name string) bool { return r.params[name] != "" }) {
		r.fail(refusal(codeNothingToAmend, "You must enter a price, quantity, or TP/SL"))
	}
	a := sim.AmendRequest{
		Account: r.account, Ref: exchange.OrderRef{Symbol: o.Symbol, ID: o.ID}, Quantity: r.amount("newSz"),
		UserAgent: r.agent, Deadline: r.deadline, Filters: filtersOf(v.symbol),
	}
	if v.symbol.Perpetual() {
		a.Quantity = a.Quantity.Mul(v.contract(v.symbol))
	}
	if !a.Quantity.IsZero() {
		r.checkQuantity(sim.PlaceRequest{Order: exchange.OrderRequest{Quantity: a.Quantity}, Filters: a.Filters})
	}
	return a
}

func (s *Server) amend(r *request) (wire.Result, error) {
	ended := refusal(codeAmendEnded, "Your order has already been filled or canceled.")
	v := s.view(r.account, s.requiredSymbol(r))
	o, found := r.findOrder(v)
	result := wire.Result{OrdID: r.params["ordId"], ClOrdID: r.params["clOrdId"], RequestID: r.id("reqId", wire.MaxClientID)}
	if !found {
		r.fail(ended)
	}
	if r.err != nil {
		return result, r.err
	}
	result.OrdID, result.ClOrdID = itoa(ordID(o)), clOrdID(o)
	a := v.amendRequest(r, o, "newPx")
	if r.params["newPx"] != "" {
		a.Price = s.withinBand(r, v.symbol, o.Side, r.amount("newPx"))
	}
	return result, s.submitAmendment(r, a, ended)
}

func (s *Server) amendAlgo(r *request) (wire.Result, error) {
	ended := refusal(codeAmendNoStop, "Order modification unsuccessful. The stop order does not exist.")
	v := s.view(r.account, s.requiredSymbol(r))
	o, found := r.findAlgo(v)
	result := wire.Result{AlgoID: r.params["algoId"], AlgoClOrdID: r.params["algoClOrdId"], RequestID: r.id("reqId", wire.MaxClientID)}
	if !found {
		r.fail(ended)
	}
	if r.err != nil {
		return result, r.err
	}
	result.AlgoID, result.AlgoClOrdID = itoa(v.algoID(o)), clientID(o)
	a := v.amendRequest(r, o, "newSlTriggerPx", "newSlOrdPx", "newTpTriggerPx", "newTpOrdPx")
	a.OnlyWaiting = true
	isOCO := o.ListID != exchange.NoList
	a.NewPrices = v.newPrices(r, "newSl", stopLoss, o.Side, !isTakeProfit(o))
	a.Other = v.newPrices(r, "newTp", takeProfit, o.Side, isOCO || isTakeProfit(o))
	if isTakeProfit(o) {
		a.NewPrices = a.Other
	}
	return result, s.submitAmendment(r, a, ended)
}

// newPrices returns the new prices of a stop-loss or take-profit, whose parameters begin with prefix. exists tells whether
// the algo order has that leg.
func (v view) newPrices(r *request, prefix string, t trigger, side exchange.Side, exists bool) sim.NewPrices {
	stop, limit := r.params[prefix+"TriggerPx"], r.params[prefix+"OrdPx"]
	added := !exists && stop+limit != ""
	removed := stop == "0" || limit == "0"
	if added || removed {
		r.fail(refusal(codeAmendLegs, "Take profit/Stop loss conditions cannot be added to or removed from stop orders."))
	}
	r.oneOf(prefix+"TriggerPxType", "last")
	p := sim.NewPrices{StopPrice: r.amount(prefix + "TriggerPx"), AtMarket: limit == wire.AtMarket}
	if !p.AtMarket {
		p.Price = r.amount(prefix + "OrdPx")
	}
	last, traded := v.quote(v.symbol)
	switch {
	case !traded, stop == "":
	case side == t.above && !p.StopPrice.GreaterThan(last.Price.Decimal()):
		r.fail(refusal(t.tooLow, t.name+" trigger price cannot be lower than the last price."))
	case side != t.above && !p.StopPrice.LessThan(last.Price.Decimal()):
		r.fail(refusal(t.tooHigh, t.name+" trigger price cannot be higher than the last price."))
	}
	return p
}

// submitAmendment amends an order in the Engine. It returns ended if the order is no longer open.
func (s *Server) submitAmendment(r *request, a sim.AmendRequest, ended error) error {
	if r.err != nil {
		return r.err
	}
	_, err := s.engine.Amend(a)
	cause, refused := errors.AsType[*engine.Error](err)
	switch {
	case errors.Is(err, exchange.ErrUnknownOrder):
		return ended
	case errors.Is(err, exchange.ErrInsufficientBalance):
		return refusal(codeAmendBalance, "Unable to edit order: insufficient balance or margin.")
	case refused && cause.Message == engine.MessageWouldTake:
		return refusal(codeAmendPostOnly, "Modification failed as the order price did not meet the requirement for Post Only.")
	default:
		return err
	}
}

// amendedFields are what the channels add to an order that its user has amended.
type amendedFields struct {
	Result string `json:"amendResult,omitempty"`
	Source string `json:"amendSource,omitempty"` // only for normal orders
}

// orderItem returns the item of the channel "orders" for a report.
func orderItem(o wire.Order, r *sim.Report) any {
	if r.Execution != sim.ExecutionAmended {
		return o
	}
	return struct {
		wire.Order
		amendedFields
	}{o, amendedFields{Result: "0", Source: "1"}}
}

// algoItem returns the item of the channel "orders-algo" for a report.
func algoItem(a wire.Algo, r *sim.Report) any {
	if r.Execution != sim.ExecutionAmended {
		return a
	}
	return struct {
		wire.Algo
		amendedFields
	}{a, amendedFields{Result: "0"}}
}
