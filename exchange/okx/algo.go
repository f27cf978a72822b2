package okx

import (
	"cmp"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
)

// The states of algo orders that only the real exchange has.
const (
	statePaused          = "pause"
	statePartlyEffective = "partially_effective" // it has placed some of several orders
	statePartlyFailed    = "partially_failed"
)

// algoTypes are the types of algo orders that callers see. Of others they see only the orders that those place.
const algoTypes = wire.TypeConditional + "," + wire.TypeOCO

// algo is an algo order: a stop-loss, a take-profit, or both.
type algo struct {
	id int64
	// legs are its orders before it is triggered. Of an OCO, the first is the stop-loss with the id of the algo order, and the
	// second has that of profitID.
	legs      []exchange.Order
	state     string
	triggered string  // sl or tp; can be empty
	children  []int64 // the orders that it has placed
	failure   string  // the code of the error with which such an order was rejected
}

func parseAlgo(w wire.Algo) (algo, error) {
	if w.OrdType != wire.TypeConditional && w.OrdType != wire.TypeOCO || !exchange.ValidSymbolName(w.InstID) {
		return algo{}, errSkip
	}
	var p parser
	a := algo{id: p.id("algoId", w.AlgoID), state: w.State, triggered: w.ActualSide, failure: w.FailCode}
	p.check(a.waits() || a.finished() || a.state == statePartlyEffective, "state", w.State, "that of an algo order")
	for _, id := range append(w.OrdIDs, w.OrdID) {
		if id == "" || id == "0" {
			continue
		}
		if child := p.id("ordIdList", id); !slices.Contains(a.children, child) {
			a.children = append(a.children, child)
		}
	}
	common := exchange.Order{
		Symbol: w.InstID, ID: a.id, ClientID: decodeID(w.AlgoClOrdID, a.id), ListID: exchange.NoList, Side: p.side(w.Side), Status: exchange.New,
		OriginalQuantity: p.amount("sz", w.Size), Time: p.time("cTime", w.Created), UpdateTime: p.time("uTime", cmp.Or(w.Updated, w.Created)),
	}
	leg := func(trigger, price string, market, limit exchange.OrderType) exchange.Order {
		o := common
		o.Type, o.StopPrice = market, p.positive("trigger price", trigger)
		if price != wire.AtMarket {
			o.Type, o.Price = limit, p.positive("order price", price)
		} else if w.TargetCcy == wire.TargetQuote {
			o.OriginalQuantity = decimal.Zero
		}
		return o
	}
	if w.StopLossTrigger != "" || w.OrdType == wire.TypeOCO {
		a.legs = append(a.legs, leg(w.StopLossTrigger, w.StopLossPrice, exchange.StopLoss, exchange.StopLossLimit))
	}
	if w.StopLossTrigger == "" || w.OrdType == wire.TypeOCO {
		a.legs = append(a.legs, leg(w.TakeProfitTrigger, w.TakeProfitPrice, exchange.TakeProfit, exchange.TakeProfitLimit))
	}
	if w.OrdType == wire.TypeOCO {
		stop, profit := &a.legs[0], &a.legs[1]
		kind, clientID := decodeTag(w.AlgoClOrdID, w.Tag)
		stop.ListID, profit.ListID, profit.ID = a.id, a.id, profitID(a.id, kind)
		profit.ClientID = decodeID(clientID, profit.ID)
		placedAsLimit := kind == tagMaker || kind == tagMakerV09
		if placedAsLimit && profit.Price.Equal(profit.StopPrice) { // otherwise the user has edited one of the two
			profit.Type, profit.StopPrice = exchange.LimitMaker, decimal.Decimal{}
		}
	}
	return a, p.err
}

// has reports whether ref refers to one of the algo order's legs.
func (a algo) has(ref exchange.OrderRef) bool {
	return slices.ContainsFunc(a.legs, func(leg exchange.Order) bool { return view{Order: leg}.is(ref) })
}

// waits reports whether the algo order waits for its trigger price.
func (a algo) waits() bool { return a.state == wire.StateLive || a.state == statePaused }

// finished reports whether the algo order will place no further orders.
func (a algo) finished() bool {
	return a.state == wire.StateEffective || a.state == wire.StateCanceled || a.state == wire.StateOrderFailed || a.state == statePartlyFailed
}

// ended reports whether the exchange has nothing more to tell about the algo order itself. Its orders can still change.
func (a algo) ended() bool {
	if a.state == wire.StateCanceled || a.state == wire.StateOrderFailed {
		return true
	}
	_, known := a.triggeredLeg(nil)
	return a.state == wire.StateEffective && known && len(a.children) > 0
}

// views returns the orders that callers see. children are those of the orders that it has placed whose states are known. They
// can be newer than a.
func (a algo) views(children []order) []view {
	views := make([]view, len(a.legs))
	untouched := len(children)+len(a.children) == 0
	triggered, known := a.triggeredLeg(children)
	for i, leg := range a.legs {
		v := &views[i]
		v.Order = leg
		switch {
		case untouched && a.waits():
			v.waiting = a.id
		case untouched && a.state == wire.StateCanceled:
			v.Status = exchange.Canceled
		case untouched && a.state == wire.StateOrderFailed:
			v.Status, v.ExpiryReason = exchange.Expired, fmt.Sprintf("triggered, but its order was rejected with code %.10s", a.failure)
		case !known: // a later state tells
		case i != triggered:
			v.Status = exchange.Expired
			if a.waits() && len(children) > 0 { // a is from before the trigger
				v.UpdateTime = max(v.UpdateTime, children[0].Time)
			}
		default:
			a.addChildren(v, children)
		}
	}
	return views
}

// triggeredLeg returns the index of the leg that was triggered. known is false if neither a nor its orders tell.
func (a algo) triggeredLeg(children []order) (index int, known bool) {
	switch {
	case len(a.legs) == 1, a.triggered == "sl":
		return 0, true
	case a.triggered == "tp":
		return 1, true
	case len(children) == 0 || a.legs[0].Price.Equal(a.legs[1].Price):
		return 0, false
	}
	index = slices.IndexFunc(a.legs, func(leg exchange.Order) bool { return leg.Price.Equal(children[0].Price) })
	return index, index >= 0
}

// addChildren gives the triggered leg the state of the orders that were placed for it.
func (a algo) addChildren(v *view, children []order) {
	v.parts = children
	placed, open, end := decimal.Zero, len(children) == 0, exchange.Expired
	for _, child := range children {
		placed = placed.Add(child.OriginalQuantity)
		v.ExecutedQuantity, v.QuoteQuantity = v.ExecutedQuantity.Add(child.ExecutedQuantity), v.QuoteQuantity.Add(child.QuoteQuantity)
		v.UpdateTime = max(v.UpdateTime, child.UpdateTime)
		open = open || !child.Status.Done()
		if child.Status == exchange.Canceled || child.Status == exchange.ExpiredInMatch {
			end = child.Status
		}
	}
	if v.OriginalQuantity.IsZero() { // its size is an amount of the quote asset
		v.OriginalQuantity = placed
	}
	complete := !placed.LessThan(v.OriginalQuantity) || a.finished() && len(children) >= len(a.children)
	switch {
	case (open || !complete) && v.ExecutedQuantity.IsZero():
	case open || !complete:
		v.Status = exchange.PartiallyFilled
	case v.ExecutedQuantity.IsPositive() && !v.ExecutedQuantity.LessThan(v.OriginalQuantity):
		v.Status = exchange.Filled
	default:
		v.Status = end
	}
}

// maxKnownAlgos limits the memory for algo orders. Forgetting one only costs a request.
const maxKnownAlgos = 10_000

// rememberAlgo is decodeAlgo, and keeps the result for knownAlgo.
func (c *Client) rememberAlgo(w wire.Algo) (algo, error) {
	a, err := c.decodeAlgo(w)
	if err != nil {
		return a, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.algos) == maxKnownAlgos {
		clear(c.algos)
	}
	// An answer can be older than an update from the stream. A simulated exchange can use an id again.
	if old, ok := c.algos[a.id]; !ok || !old.ended() || old.legs[0].Time != a.legs[0].Time {
		c.algos[a.id] = a
	}
	return a, nil
}

// knownAlgo returns an algo order as the client has last seen it.
func (c *Client) knownAlgo(id int64) (algo, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	a, ok := c.algos[id]
	return a, ok
}

// knownOwner is knownAlgo for the algo order that has an order with an id.
func (c *Client) knownOwner(ref exchange.OrderRef) (algo, bool) {
	for _, id := range []int64{ref.ID, ref.ID - ProfitOffset, ref.ID - profitOffsetV09} {
		if a, ok := c.knownAlgo(id); ok && a.has(ref) {
			return a, true
		}
	}
	return algo{}, false
}
