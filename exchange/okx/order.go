package okx

import (
	"cmp"
	"math"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/okx/wire"
)

// order is a normal order, as opposed to an algo order.
type order struct {
	exchange.Order
	algoID int64 // of the algo order that has placed it; 0: none
	ofStop bool  // that is a stop-loss, a take-profit or an OCO
	// stopFailed reports whether the exchange could not create the stop that is attached to it.
	stopFailed bool
}

func parseOrder(w wire.Order) (order, error) {
	if !exchange.ValidSymbolName(w.InstID) {
		return order{}, errSkip
	}
	var p parser
	o := order{Order: exchange.Order{
		Symbol: w.InstID, ID: p.id("ordId", w.OrdID), ListID: exchange.NoList, Side: p.side(w.Side), Type: exchange.Limit,
		OriginalQuantity: p.amount("sz", w.Size), ExecutedQuantity: p.amount("accFillSz", w.AccFillSize),
		Time: p.time("cTime", w.Created), UpdateTime: p.time("uTime", w.Updated),
	}}
	o.ClientID, o.QuoteQuantity = decodeID(w.ClOrdID, o.ID), p.amount("avgPx", w.AvgPrice).Mul(o.ExecutedQuantity)
	p.check(exchange.CheckAmount("value", o.QuoteQuantity) == nil, "avgPx", w.AvgPrice, "fewer digits")
	if w.AlgoID != "" {
		o.algoID, o.ofStop = p.number("algoId", w.AlgoID, 0), w.Source == wire.SourceStop
	}
	o.stopFailed = slices.ContainsFunc(w.Attached, func(a wire.AttachedAlgo) bool { return a.FailCode != "" && a.FailCode != wire.CodeOK })
	switch w.OrdType {
	case wire.TypeMarket:
		o.Type = exchange.Market
		if !exchange.IsPerpetual(o.Symbol) && inQuote(w.TargetCcy, o.Side) {
			o.OriginalQuantity = o.ExecutedQuantity
		}
	case wire.TypePostOnly:
		o.Type = exchange.LimitMaker
		fallthrough
	default:
		o.Price = p.amount("px", w.Price)
	}
	if o.ExecutedQuantity.IsPositive() && o.QuoteQuantity.IsZero() { // the coins must not count as free
		p.check(o.Price.IsPositive(), "avgPx", w.AvgPrice, "the price of the fills")
		o.QuoteQuantity = o.Price.Mul(o.ExecutedQuantity)
	}
	switch w.State {
	case wire.StateLive:
		o.Status = exchange.New
	case wire.StatePartiallyFilled:
		o.Status = exchange.PartiallyFilled
	case wire.StateFilled:
		o.Status = exchange.Filled
	default:
		p.check(w.State == wire.StateCanceled || w.State == "mmp_canceled", "state", w.State, "that of an order")
		o.Status = exchange.Canceled
		switch {
		case w.CancelSource == wire.CancelSelfTrade:
			o.Status = exchange.ExpiredInMatch
		case w.CancelSource == wire.CancelPostOnly:
			o.Status, o.ExpiryReason = exchange.Expired, "it would have taken liquidity"
		case w.CancelSource == wire.CancelRisk:
			o.Status, o.ExpiryReason = exchange.Expired, "the position had too little margin"
		case w.CancelSource == wire.CancelReduceOnly, w.CancelSource == wire.CancelDisplaced:
			o.Status, o.ExpiryReason = exchange.Expired, "another order has reduced the position"
		case o.Type == exchange.Market:
			o.Status = exchange.Expired
		}
	}
	return o, p.err
}

// inQuote reports whether the size of a market order is an amount of the quote asset.
func inQuote(target string, side exchange.Side) bool {
	return target == wire.TargetQuote || target == "" && side == exchange.Buy
}

func parseFill(w wire.Fill) (exchange.Fill, error) {
	if w.OrdID == "" {
		return exchange.Fill{}, errSkip // block trades have no order id
	}
	var p parser
	f := exchange.Fill{
		Symbol: p.name("instId", w.InstID), OrderID: p.id("ordId", w.OrdID), TradeID: p.number("tradeId", w.TradeID, math.MinInt64),
		Side: p.side(w.Side), Price: p.positive("fillPx", w.Price), Quantity: p.positive("fillSz", w.Size),
		Commission: p.signed("fee", w.Fee).Neg(), CommissionAsset: w.FeeCcy,
		Maker: w.ExecType == "M", Time: p.time("fillTime", cmp.Or(w.Time, w.Recorded)),
	}
	if w.FeeCcy != "" || !f.Commission.IsZero() {
		p.name("feeCcy", w.FeeCcy)
	}
	return f, p.err
}

// orderFrame is an order in the channel "orders", with the fill that has caused the frame, if there is one.
type orderFrame struct {
	order
	fills []exchange.Fill
}

func parseOrderFrame(w wire.Order) (orderFrame, error) {
	o, err := parseOrder(w)
	if err != nil || w.TradeID == "" {
		return orderFrame{order: o}, err
	}
	f, err := parseFill(wire.Fill{
		InstID: w.InstID, OrdID: w.OrdID, TradeID: w.TradeID, Side: w.Side, Price: w.FillPrice, Size: w.FillSize,
		Fee: w.FillFee, FeeCcy: w.FillFeeCcy, ExecType: w.ExecType, Time: w.FillTime,
	})
	return orderFrame{o, []exchange.Fill{f}}, err
}

// view is an order as callers see it, with what stands for it at the exchange.
type view struct {
	exchange.Order
	waiting int64   // the id of its algo order while that is not triggered; otherwise 0
	parts   []order // the normal orders: itself, or those that its algo order has placed
}

func (o order) view() view { return view{Order: o.Order, parts: []order{o}} }

// is reports whether ref refers to the order.
func (v view) is(ref exchange.OrderRef) bool {
	return v.Symbol == ref.Symbol && (ref.ID == 0 || ref.ID == v.ID) && (ref.ClientID == "" || ref.ClientID == v.ClientID)
}
