package okxserver

import (
	"errors"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
)

// trigger describes the parameters of a stop-loss or take-profit.
type trigger struct {
	prefix, name    string
	market, limit   exchange.OrderType
	above           exchange.Side // the side for which the trigger price is above the market
	tooLow, tooHigh string        // codes
}

var (
	stopLoss   = trigger{"sl", "SL", exchange.StopLoss, exchange.StopLossLimit, exchange.Buy, wire.CodeStopLossTooLow, wire.CodeStopLossTooHigh}
	takeProfit = trigger{"tp", "TP", exchange.TakeProfit, exchange.TakeProfitLimit, exchange.Sell, wire.CodeTakeProfitTooLow, wire.CodeTakeProfitTooHigh}
)

// triggeredOrder returns o with the type and the prices of a trigger.
func (s *Server) triggeredOrder(r *request, symbol exchange.Symbol, o exchange.OrderRequest, t trigger) exchange.OrderRequest {
	r.require(t.prefix+"TriggerPx", t.prefix+"OrdPx")
	r.oneOf(t.prefix+"TriggerPxType", "last")
	o.Type, o.StopPrice = t.market, r.amount(t.prefix+"TriggerPx")
	if r.params[t.prefix+"OrdPx"] != wire.AtMarket {
		o.Type, o.Price = t.limit, r.amount(t.prefix+"OrdPx")
	} else if !symbol.Perpetual() && r.inQuote() {
		r.fail(invalid("tgtCcy")) // the stop orders of the Engine have a quantity
	}
	s.checkMinimum(r, symbol, o)
	return o
}

// stopOrder is triggeredOrder for an algo order, whose trigger the last price must not have reached.
func (s *Server) stopOrder(r *request, symbol exchange.Symbol, o exchange.OrderRequest, t trigger) exchange.OrderRequest {
	o = s.triggeredOrder(r, symbol, o, t)
	switch last, traded := s.quote(symbol); {
	case !traded:
	case o.Side == t.above && !o.StopPrice.GreaterThan(last.Price.Decimal()):
		r.fail(refusal(t.tooLow, t.name+" trigger price cannot be lower than the last price."))
	case o.Side != t.above && !o.StopPrice.LessThan(last.Price.Decimal()):
		r.fail(refusal(t.tooHigh, t.name+" trigger price cannot be higher than the last price."))
	}
	return o
}

func (s *Server) placeAlgo(r *request) (result wire.Result, err error) {
	p, symbol := s.newOrder(r, "algoClOrdId")
	result = wire.Result{AlgoClOrdID: p.Order.ClientID, Tag: p.Terms.Tag}
	r.oneOf("attachAlgoOrds", "[]")
	if symbol.Perpetual() {
		r.oneOf("ordType", wire.TypeConditional)
		r.fail(s.checkPerpetualStop(&p))
	} else {
		p.Terms.Unreserved = !s.cfg.LockingStops
		r.oneOf("tdMode", wire.Cash, wire.Cross) // ccxt sends cross for the spot market too
	}
	r.checkQuantity(p)
	switch kind := r.oneOf("ordType", wire.TypeConditional, wire.TypeOCO); {
	case kind == wire.TypeOCO:
		result.AlgoID, err = s.submitOCO(r, s.view(r.account, symbol), p, s.stopOrder(r, symbol, p.Order, stopLoss), s.stopOrder(r, symbol, p.Order, takeProfit))
	case r.params["slTriggerPx"] != "": // OKX ignores a take-profit beside it
		p.Order = s.stopOrder(r, symbol, p.Order, stopLoss)
		result.AlgoID, err = s.submit(r, symbol, p)
	default:
		p.Order = s.stopOrder(r, symbol, p.Order, takeProfit)
		result.AlgoID, err = s.submit(r, symbol, p)
	}
	if errors.Is(err, exchange.ErrDuplicateOrder) {
		err = refusal(wire.CodeDuplicateAlgo, "algoClOrdId already exists.")
	}
	return result, err
}

// submitOCO places an OCO in the Engine and returns its algoId.
func (s *Server) submitOCO(r *request, v view, p sim.PlaceRequest, stop, profit exchange.OrderRequest) (string, error) {
	if err := s.admit(r); err != nil {
		return "", err
	}
	profit.ClientID = ""
	list := sim.OCORequest{
		Account: p.Account, UserAgent: p.UserAgent, Filters: p.Filters, AboveTerms: p.Terms, BelowTerms: p.Terms,
		OCO: exchange.OCORequest{Above: profit, Below: stop},
	}
	if stop.Side == exchange.Buy {
		list.OCO.Above, list.OCO.Below = stop, profit
	}
	if s.faults.AcceptLate(stop.ClientID, func() {
		list.OCO.Above.Deadline, list.OCO.Below.Deadline = 0, 0
		s.engine.PlaceOCO(list) // only the journal shows a rejection
	}) {
		return "", unknownOutcome()
	}
	orders, err := s.engine.PlaceOCO(list)
	if err != nil {
		return "", err
	}
	head, _ := v.find(min(orders[0].ID, orders[1].ID), "")
	return itoa(v.algoID(head)), nil
}

// isAlgo reports whether o is the head of an algo order.
func isAlgo(o sim.Order) bool { return o.Type.HasStopPrice() && !follows(o) }

// findAlgo returns the head of the algo order that the parameter algoId names, or else algoClOrdId.
func (r *request) findAlgo(v view) (sim.Order, bool) {
	if r.params["algoId"] != "" {
		id := r.number("algoId", 0)
		o, found := v.find(engineID(id), "")
		return o, found && isAlgo(o) && v.algoID(o) == id
	}
	r.require("algoClOrdId")
	o, found := v.find(0, r.id("algoClOrdId", wire.MaxClientID))
	return o, found && isAlgo(o)
}

func (s *Server) cancelAlgo(r *request) (wire.Result, error) {
	v := s.view(r.account, s.requiredSymbol(r))
	o, found := r.findAlgo(v)
	switch {
	case r.err != nil:
		return wire.Result{}, r.err
	case !found || o.Status.Done() || placed(o):
		return wire.Result{AlgoID: r.params["algoId"], AlgoClOrdID: r.params["algoClOrdId"]}, cancelFailed()
	}
	return wire.Result{AlgoID: itoa(v.algoID(o)), AlgoClOrdID: clientID(o)}, s.withdraw(r, v, o, true)
}

func (s *Server) algoOrder(r *request) (any, error) {
	newest := entry{Order: new(sim.Order)}
	for _, symbol := range s.symbols(r) {
		v := s.view(r.account, symbol)
		if o, found := r.findAlgo(v); found && o.ID > newest.ID && !s.faults.Hidden(o) {
			newest = entry{&o, &v}
		}
	}
	if newest.ID == 0 {
		return nil, unknownOrder()
	}
	return []wire.Algo{newest.view.algo(newest.view.legs(*newest.Order))}, nil
}

func (s *Server) pendingAlgos(r *request) (any, error) {
	return algos(r, s.openOrders(r), wire.StateLive), nil
}

func (s *Server) closedAlgos(r *request) (any, error) {
	if r.params["algoId"] == "" {
		r.require("state")
	}
	states := []string{wire.StateEffective, wire.StateCanceled, wire.StateOrderFailed}
	r.oneOf("state", states...)
	return algos(r, slices.DeleteFunc(s.allOrders(r), func(e entry) bool { return s.older(e.UpdateTime, keepHistory) }), states...), nil
}

// algos returns the page of algo orders that r selects, of those among the entries that have one of the states.
func algos(r *request, entries []entry, states ...string) []wire.Algo {
	r.require("ordType")
	if types := r.params["ordType"]; strings.Contains(types, ",") {
		r.oneOf("ordType", "conditional,oco", "oco,conditional") // no others can be combined
	}
	found, limit := []wire.Algo{}, r.limit(100)
	newest := r.pagingByID() == newestRows
	for _, e := range newestFirst(r, entries, func(e entry) int64 { return e.view.algoID(*e.Order) }) {
		if newest && len(found) == limit {
			break
		}
		if !isAlgo(*e.Order) {
			continue
		}
		a := e.view.algo(e.view.legs(*e.Order))
		if slices.Contains(states, a.State) && r.selects("ordType", a.OrdType) && r.selects("state", a.State) &&
			r.selects("algoId", a.AlgoID) && r.selects("algoClOrdId", a.AlgoClOrdID) {
			found = append(found, a)
		}
	}
	return found[max(0, len(found)-limit):]
}
