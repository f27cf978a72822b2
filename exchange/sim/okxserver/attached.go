package okxserver

import (
	"cmp"
	"slices"
	"sync"

	"hedgehog/exchange"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
)

// keptAttachments is the number of entries that remember their stop.
const keptAttachments = 5000

// attachments has the stops that entries have carried. A restart loses them, but not the stops that were placed.
type attachments struct {
	mu   sync.Mutex    // it may be locked before the Engine, never after
	list []*attachment // by rising entry
}

type attachment struct {
	entry int64 // its id in the Engine
	wire.AttachedAlgo
}

// of returns the attachAlgoOrds of an order.
func (a *attachments) of(id int64) []wire.AttachedAlgo {
	a.mu.Lock()
	defer a.mu.Unlock()
	i, found := slices.BinarySearchFunc(a.list, id, func(a *attachment, id int64) int { return cmp.Compare(a.entry, id) })
	if !found {
		return nil
	}
	return []wire.AttachedAlgo{a.list[i].AttachedAlgo}
}

// attachedStop returns the stop-loss in the parameter attachAlgoOrds, or nil. Only a perpetual's market entry can have one.
func (s *Server) attachedStop(r *request, symbol exchange.Symbol, entry exchange.OrderRequest) *exchange.OrderRequest {
	text := r.params["attachAlgoOrds"]
	if text == "" || text == "[]" {
		return nil
	}
	items, err := bodyParams([]byte(text), 1)
	allowed := symbol.Perpetual() && entry.Type == exchange.Market && !entry.ReduceOnly
	if err != nil || !allowed {
		r.fail(invalid("attachAlgoOrds"))
		return nil
	}
	item := &request{caller: r.caller, params: items[0]}
	item.oneOf("tpTriggerPx")
	item.oneOf("slOrdPx", wire.AtMarket)
	stop := s.triggeredOrder(item, symbol, exchange.OrderRequest{
		Symbol: entry.Symbol, ClientID: item.id("attachAlgoClOrdId", wire.MaxClientID), Side: entry.Side.Opposite(),
		Quantity: entry.Quantity, ReduceOnly: true,
	}, stopLoss)
	r.fail(item.err)
	switch best, traded := s.quote(symbol); {
	case !traded:
	case entry.Side == exchange.Buy && !stop.StopPrice.LessThan(best.ask):
		r.fail(refusal(wire.CodeStopAboveAsk, "Your SL price should be lower than the primary order price."))
	case entry.Side == exchange.Sell && !stop.StopPrice.GreaterThan(best.bid):
		r.fail(refusal(wire.CodeStopBelowBid, "Your SL price should be higher than the primary order price."))
	}
	return &stop
}

// execute places an order in the Engine. If it fills completely, its attached stop follows, unless that is nil.
func (s *Server) execute(p sim.PlaceRequest, stop *exchange.OrderRequest) (sim.Update, error) {
	if stop == nil {
		return s.engine.Place(p)
	}
	s.attached.mu.Lock() // so that the entry's frames wait for its attachment
	defer s.attached.mu.Unlock()
	u, err := s.engine.Place(p)
	if err != nil {
		return u, err
	}
	algo := wire.AttachedAlgo{AlgoClOrdID: stop.ClientID, StopLossTrigger: stop.StopPrice.String(), StopLossPrice: wire.AtMarket}
	a := &attachment{u.ID, algo}
	s.attached.list = append(s.attached.list[max(0, len(s.attached.list)-keptAttachments):], a)
	if u.Status != exchange.Filled {
		return u, nil
	}
	p.Order = *stop
	late := s.faults.AttachLate(stop.ClientID, func() {
		s.attached.mu.Lock()
		defer s.attached.mu.Unlock()
		s.placeAttached(p, a)
	})
	if !late {
		s.placeAttached(p, a)
	}
	return u, nil
}

// placeAttached places an attached stop, or notes in a why it has failed. The caller holds s.attached.mu.
func (s *Server) placeAttached(p sim.PlaceRequest, a *attachment) {
	err := s.checkPerpetualStop(&p)
	if s.faults.Current().AttachedStopsFail {
		err = belowMinimum()
	}
	if err == nil {
		_, err = s.engine.Place(p)
	}
	if err != nil {
		refused := translate(err)
		a.FailCode = refused.Code
		a.FailReason = refused.Message
	}
}
