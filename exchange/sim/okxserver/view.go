package okxserver

import (
	"cmp"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
)

// Like those of OKX, ids are too large for a float64, and their lowest 12 bits are a counter; see Config.ConsecutiveIDs.
const (
	firstID   = 1 << 60
	idShift   = 13
	triggered = 1 << 12 // added to the id of a stop order for the order that it places
)

// ID returns the ordId of an order of the Engine, or the algoId if it has a stop price. An OCO has the algoId of its
// stop-loss, whose id in the Engine is one below that of its take-profit.
func ID(engineID int64) int64 { return firstID + engineID<<idShift }

// engineID is the inverse of ID, ordID and view.algoID.
func engineID(id int64) int64 { return (id-firstID)>>idShift + 2*(id%triggered) }

// ordID returns the ordId of an order, or of the order that a stop order places.
func ordID(o sim.Order) int64 {
	if o.Type.HasStopPrice() {
		return ID(o.ID) + triggered
	}
	return ID(o.ID)
}

// placed reports whether OKX has a normal order for o.
func placed(o sim.Order) bool { return o.WorkingTime != 0 }

// clientID returns the client id of an order, if the client has chosen one that OKX allows.
func clientID(o sim.Order) string {
	if !wire.ValidID(o.ClientID, wire.MaxClientID) {
		return ""
	}
	return o.ClientID
}

// triggeredPrefix and its ordId are the clOrdId of the order that a stop order places.
const triggeredPrefix = "O"

func clOrdID(o sim.Order) string {
	if o.Type.HasStopPrice() {
		return triggeredPrefix + itoa(ordID(o))
	}
	return clientID(o)
}

func isTakeProfit(o sim.Order) bool {
	return o.Type == exchange.TakeProfit || o.Type == exchange.TakeProfitLimit
}

// follows reports whether o is the take-profit of an OCO, which is part of the algo order before it.
func follows(o sim.Order) bool { return o.ListID != exchange.NoList && isTakeProfit(o) }

// view shows the orders of one account and symbol as OKX does.
type view struct {
	*Server
	account string
	symbol  exchange.Symbol
}

func (s *Server) view(account string, symbol exchange.Symbol) view {
	return view{s, account, symbol}
}

func (v view) size(quantity decimal.Decimal) string { return v.sizeOf(v.symbol, quantity) }

func (v view) tradeMode() string {
	if v.symbol.Perpetual() {
		return v.marginMode(holding{v.account, v.symbol.Name})
	}
	return wire.Cash
}

// showFill sets the fields of the latest fill.
func (v view) showFill(w *wire.Order, o sim.Order, f exchange.Fill) {
	w.TradeID = itoa(f.TradeID)
	if causes[o.Forced()].unmatched {
		w.TradeID = "0"
	}
	w.FillPrice = f.Price.String()
	w.FillSize = v.size(f.Quantity)
	w.FillTime = millis(f.Time)
}

// find returns the order with an id of the Engine or else a client id.
func (v view) find(id int64, clientID string) (sim.Order, bool) {
	o, err := v.engine.Order(v.account, exchange.OrderRef{Symbol: v.symbol.Name, ID: id, ClientID: clientID})
	return o, err == nil
}

// head returns the order whose ids the algo order of the stop order o has.
func (v view) head(o sim.Order) sim.Order {
	if follows(o) {
		if stop, found := v.find(o.ID-1, ""); found {
			return stop
		}
	}
	return o
}

// algoID returns the id of the algo order with the head o.
func (v view) algoID(o sim.Order) int64 {
	if v.cfg.ConsecutiveIDs && o.ListID != exchange.NoList {
		if before, found := v.find(o.ID-1, ""); found && follows(before) {
			return v.algoID(v.head(before)) + 1
		}
	}
	return ID(o.ID)
}

// legs returns the present orders of the algo order with the head o.
func (v view) legs(o sim.Order) []sim.Order {
	if o.ListID != exchange.NoList {
		if other, found := v.find(o.ID+1, ""); found && follows(other) && other.ListID == o.ListID {
			if o.Status != other.Status { // a trade may have come between the two queries
				o, _ = v.find(o.ID, "")
			}
			return []sim.Order{o, other}
		}
	}
	return []sim.Order{o}
}

func ordType(o sim.Order) string {
	switch {
	case !o.Type.HasPrice():
		return wire.TypeMarket
	case o.Type == exchange.LimitMaker:
		return wire.TypePostOnly
	case o.TimeInForce == sim.ImmediateOrCancel:
		return wire.TypeIOC
	case o.TimeInForce == sim.FillOrKill:
		return wire.TypeFOK
	default:
		return wire.TypeLimit
	}
}

func state(o sim.Order) string {
	switch o.Status {
	case exchange.New:
		return wire.StateLive
	case exchange.PartiallyFilled:
		return wire.StatePartiallyFilled
	case exchange.Filled:
		return wire.StateFilled
	default:
		return wire.StateCanceled
	}
}

func cancelSource(o sim.Order) string {
	switch {
	case o.Status == exchange.Canceled:
		return "1"
	case o.Status == exchange.ExpiredInMatch:
		return wire.CancelSelfTrade
	case o.Status != exchange.Expired:
		return ""
	default:
		sources := map[sim.ExpiryReason]string{
			sim.WouldTake: wire.CancelPostOnly, sim.UnfilledFOK: "13", sim.UnfilledIOC: "14", sim.PriceRange: "15",
			sim.Liquidated: wire.CancelRisk, sim.Displaced: wire.CancelDisplaced, sim.NoPosition: wire.CancelReduceOnly,
		}
		return cmp.Or(sources[o.ExpiryReason], "0") // by the system
	}
}

// failCode returns the error with which the order of a triggered stop was rejected, or "".
func failCode(o sim.Order) string {
	switch o.ExpiryReason {
	case sim.NoFunds:
		return wire.CodeBalance
	case sim.NoPosition:
		return wire.CodeNoPosition
	case sim.Claimed:
		return wire.CodeExitsPending
	case sim.TooLarge:
		return wire.CodeMarketTooLarge
	default:
		return ""
	}
}

func side(s exchange.Side) string { return strings.ToLower(string(s)) }

func execType(f exchange.Fill) string {
	if f.Maker {
		return "M"
	}
	return "T"
}

// order returns a placed order as in answers. o may be an earlier state.
func (v view) order(o sim.Order) wire.Order {
	w := wire.Order{
		InstType: instType(v.symbol), InstID: instID(v.symbol), OrdID: itoa(ordID(o)), ClOrdID: clOrdID(o), Tag: o.Tag,
		TradeMode: v.tradeMode(), Side: side(o.Side), OrdType: ordType(o), State: state(o), CancelSource: cancelSource(o),
		Size: v.size(o.OriginalQuantity), AccFillSize: v.size(o.ExecutedQuantity), FillSize: "0", Fee: "0", FeeCcy: v.symbol.BaseAsset,
		Created: millis(o.WorkingTime), Updated: millis(o.UpdateTime),
	}
	if o.Side == exchange.Sell {
		w.FeeCcy = v.symbol.QuoteAsset
	}
	switch {
	case o.Type.HasPrice():
		w.Price = o.Price.String()
	case o.QuoteAmount.IsZero():
		w.TargetCcy = wire.TargetBase
	default:
		w.TargetCcy, w.Size = wire.TargetQuote, o.QuoteAmount.String()
	}
	if v.symbol.Perpetual() {
		w.TargetCcy = ""
		w.FeeCcy = v.symbol.QuoteAsset
		w.PositionSide = wire.Net
		w.ReduceOnly = strconv.FormatBool(o.ReduceOnly)
		w.Category = causes[o.Forced()].category
		w.Attached = v.attached.of(o.ID)
	}
	if o.Type.HasStopPrice() {
		head := v.head(o)
		w.AlgoID, w.AlgoClOrdID, w.Source = itoa(v.algoID(head)), clientID(head), wire.SourceStop
	}
	if o.ExecutedQuantity.IsZero() {
		return w
	}
	w.AvgPrice = o.QuoteQuantity.DivRound(o.ExecutedQuantity, 16).String()
	var quantity, fee decimal.Decimal
	for _, f := range v.engine.Fills(v.account, v.symbol.Name, sim.FillQuery{OrderID: o.ID, Limit: all}) {
		if quantity = quantity.Add(f.Quantity); quantity.GreaterThan(o.ExecutedQuantity) {
			break
		}
		fee = fee.Sub(tradingFee(o, f))
		w.Fee, w.FeeCcy = fee.String(), f.CommissionAsset
		v.showFill(&w, o, f)
	}
	return w
}

// algo returns the algo order that consists of legs.
func (v view) algo(legs []sim.Order) wire.Algo {
	head := legs[0]
	w := wire.Algo{
		InstType: instType(v.symbol), InstID: instID(v.symbol), AlgoID: itoa(v.algoID(head)), AlgoClOrdID: clientID(head),
		OrdIDs: []string{}, Tag: head.Tag, TradeMode: v.tradeMode(),
		Side: side(head.Side), OrdType: wire.TypeConditional, State: wire.StateLive, Size: v.size(head.OriginalQuantity),
		TargetCcy: wire.TargetBase, ActualSize: "0", Created: millis(head.Time), Updated: millis(head.UpdateTime),
	}
	if v.symbol.Perpetual() {
		w.TargetCcy = ""
		w.ReduceOnly = strconv.FormatBool(head.ReduceOnly)
	}
	if head.Origin != nil { // it may have been cut down or amended
		w.Size = v.size(head.Origin.Requested)
	}
	if len(legs) > 1 {
		w.OrdType = wire.TypeOCO
	}
	for _, o := range legs {
		price, kind := wire.AtMarket, "sl"
		if o.Type.HasPrice() {
			price = o.Price.String()
		}
		if o.Origin != nil && !o.Origin.RequestedPrice.IsZero() { // only the order that it has placed was amended
			price = o.Origin.RequestedPrice.String()
		}
		if isTakeProfit(o) {
			w.TakeProfitTrigger, w.TakeProfitPrice, kind = o.StopPrice.String(), price, "tp"
		} else {
			w.StopLossTrigger, w.StopLossPrice = o.StopPrice.String(), price
		}
		switch {
		case placed(o):
			w.State, w.OrdID, w.OrdIDs = wire.StateEffective, itoa(ordID(o)), []string{itoa(ordID(o))}
			w.ActualSide = kind
			w.ActualSize = v.size(head.OriginalQuantity)
			w.ActualPrice = price
			w.Triggered, w.Updated = millis(o.WorkingTime), millis(o.WorkingTime)
		case failCode(o) != "":
			w.State, w.FailCode, w.ActualSide = wire.StateOrderFailed, failCode(o), kind
			w.Triggered, w.Updated = millis(o.UpdateTime), millis(o.UpdateTime)
		case o.Status.Done() && w.State == wire.StateLive:
			w.State, w.Updated = wire.StateCanceled, millis(o.UpdateTime)
		}
	}
	return w
}
