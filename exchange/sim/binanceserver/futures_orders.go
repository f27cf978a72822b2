package binanceserver

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// In the Engine, a stop is one order. The protocol shows it as an algo order and, once it is triggered, also as a market order.

const (
	stopMarket = "STOP_MARKET"
	postOnly   = "GTX"
	// algoOffset is added to the Engine's id of a stop. Algo ids are a sequence of their own, so they can equal order ids.
	algoOffset = 2
	// keepUnfilled is how long after its creation queries find an order that has ended without fills.
	keepUnfilled = 3 * exchange.Day
	// keepOrders is how long after its creation they find any order. An open one is still listed, and can be cancelled.
	keepOrders = 90 * exchange.Day
)

// AlgoID returns the id of the algo order for a stop of the Engine.
func AlgoID(orderID int64) int64 { return orderID + algoOffset }

// orderRequest reads what ordinary and algo orders have in common. clientID is the name of that parameter.
func (f *futures) orderRequest(r *request, clientID string) (sim.PlaceRequest, exchange.Symbol) {
	symbol := r.symbol(f.Server)
	o := exchange.OrderRequest{
		Symbol: symbol.Name, ClientID: r.matching(clientID, clientIDRange), Side: r.side(),
		Quantity: r.amount("quantity", int(symbol.QuantityScale().Places())), ReduceOnly: r.boolean("reduceOnly"),
	}
	if f.faults.Current().HedgeMode || cmp.Or(r.params["positionSide"], "BOTH") != "BOTH" {
		r.fail(refuse(wire.CodePositionSide, "Order's position side does not match user's setting."))
	}
	if r.err == nil && !o.ReduceOnly {
		o.Leverage = f.settingsOf(r.account, symbol.Name).leverage
	}
	symbol.Filters.MaxNumAlgoOrders = 0 // the futures API has no such filter
	return sim.PlaceRequest{Account: r.account, Order: o, UserAgent: r.agent, Filters: &symbol.Filters}, symbol
}

func (f *futures) ordinaryRequest(r *request) sim.PlaceRequest {
	p, symbol := f.orderRequest(r, "newClientOrderId")
	p.Order.Deadline = r.deadline
	switch r.required("type") {
	case "MARKET":
		p.Order.Type = exchange.Market
		r.notRequired("price")
		r.notRequired("timeInForce")
	case "LIMIT":
		p.Order.Type, p.Order.Price = exchange.Limit, r.amount("price", symbol.QuoteAssetPrecision)
		if lifetime := r.choice("timeInForce", refuse(wire.CodeInvalidTIF, "Invalid timeInForce."), "GTC", "IOC", "FOK", postOnly); lifetime == postOnly {
			p.Order.Type = exchange.LimitMaker
		} else {
			p.Terms.TimeInForce = sim.TimeInForce(lifetime)
		}
	case "STOP", stopMarket, "TAKE_PROFIT", "TAKE_PROFIT_MARKET", "TRAILING_STOP_MARKET":
		r.fail(algoOnly())
	default:
		r.fail(refuse(wire.CodeInvalidOrderType, "Invalid orderType."))
	}
	r.notRequired("stopPrice")
	return p
}

func algoOnly() error {
	return refuse(codeAlgoOnly, "Order type not supported for this endpoint. Please use the Algo Order API endpoints instead.")
}

func (f *futures) newOrder(r *request) (any, error) {
	p := f.ordinaryRequest(r)
	detail := r.detail("ACK")
	if detail == "FULL" {
		r.fail(invalid("newOrderRespType"))
	}
	if f.faults.BlocksExit(r.account, p.Order) {
		r.fail(futuresError(sim.ErrClaimed))
	}
	if p.Order.Type == exchange.Market && f.faults.Current().OutsidePriceBand {
		r.fail(refuse(wire.CodeOutsidePriceBand, "The counterparty's best price does not meet the PERCENT_PRICE filter limit."))
	}
	o, err := f.submit(r, p)
	if err != nil {
		return nil, err
	}
	if detail == "ACK" {
		o.Status, o.ExecutedQuantity = exchange.New, decimal.Zero
	}
	return changedAnswer(&o), nil
}

func (f *futures) tryOrder(r *request) (any, error) {
	p := f.ordinaryRequest(r)
	if r.err != nil {
		return nil, r.err
	}
	return struct{}{}, futuresError(f.engine.TestOrder(p.Order))
}

// newAlgo places a stop. Only the gateway checks its receive window.
func (f *futures) newAlgo(r *request) (any, error) {
	p, symbol := f.orderRequest(r, "clientAlgoId")
	r.choice("algoType", invalid("algoType"), "CONDITIONAL")
	r.choice("type", refuse(wire.CodeInvalidOrderType, "Invalid orderType."), stopMarket)
	r.notRequired("price")
	p.Filters.PercentPriceFilter = "" // the band limits only the prices of limit orders
	p.Order.Type, p.Order.StopPrice = exchange.StopLoss, r.amount("triggerPrice", symbol.QuoteAssetPrecision)
	if cmp.Or(r.params["workingType"], "CONTRACT_PRICE") != "CONTRACT_PRICE" {
		r.fail(invalid("workingType"))
	}
	if f.faults.Current().StopsRefused {
		r.fail(algoOnly())
	}
	if f.faults.BlocksExit(r.account, p.Order) {
		r.fail(futuresError(sim.ErrClaimed))
	}
	if r.err == nil && f.faults.LacksPosition(r.account, p.Order) {
		r.fail(futuresError(exchange.ErrNoPosition))
	}
	o, err := f.submit(r, p)
	if err != nil {
		return nil, err
	}
	answer := algoAnswer(&o)
	delete(answer, "actualOrderId")
	delete(answer, "actualPrice")
	return answer, nil
}

// submit places the order of a request, unless that has failed.
func (f *futures) submit(r *request, p sim.PlaceRequest) (sim.Order, error) {
	if r.err != nil {
		return sim.Order{}, r.err
	}
	if err := f.orders.charge(r.account, cost{orders: 1}, f.now()); err != nil {
		return sim.Order{}, err
	}
	r.inEngine = true
	u, err := f.place(p)
	return u.Order, futuresError(err)
}

// TradeByHand places a market order for a perpetual as the account's user does on the exchange's web site. A negative
// quantity sells.
func (s *Server) TradeByHand(account, symbol string, quantity decimal.Decimal) error {
	f := s.futures
	f.mu.Lock()
	f.serial++
	clientID := fmt.Sprint("web_", f.serial)
	f.mu.Unlock()
	return f.engine.TradeByHand(account, symbol, clientID, quantity, f.settingsOf(account, symbol).leverage)
}

// futuresRefusals has the errors of the futures API by the Engine's messages, which are those of spot.
var futuresRefusals = map[string]*wire.Error{
	wire.MessageDuplicate:                         refuse(wire.CodeDuplicateClientID, "ClientOrderId is duplicated."),
	wire.MessageInsufficientBalance:               refuse(wire.CodeMarginInsufficient, "Margin is insufficient."),
	wire.MessageMarketClosed:                      refuse(codeSymbolStatus, "Invalid symbol status."),
	wire.MessageWouldTrigger:                      refuse(wire.CodeWouldTrigger, "Order would immediately trigger."),
	wire.MessageWouldTake:                         refuse(codeWouldTake, "Due to the order could not be executed as maker, the Post Only order will be rejected."),
	wire.FilterFailure("PRICE_FILTER").Message:    refuse(codeTickSize, "Price not increased by tick size."),
	wire.FilterFailure("PERCENT_PRICE").Message:   refuse(codePriceBand, "Limit price is too far from the mark price."),
	wire.FilterFailure("MARKET_LOT_SIZE").Message: refuse(wire.CodeQuantityTooLarge, "Quantity greater than max quantity."),
	wire.FilterFailure("MAX_NUM_ORDERS").Message:  refuse(codeTooManyOpen, "Reach max open order limit."),
	wire.FilterFailure("NOTIONAL").Message:        refuse(wire.CodeMinNotional, "Order's notional must be no smaller than the minimum (unless you choose reduce only)."),
}

// futuresError returns the futures API's form of an error of the Engine.
func futuresError(err error) error {
	refused, isRefusal := errors.AsType[*wire.Error](err)
	switch {
	case errors.Is(err, sim.ErrClaimed):
		return refuse(wire.CodeReduceOnlyMargin, "ReduceOnly Order Failed. Please check your existing position and open orders.")
	case errors.Is(err, exchange.ErrNoPosition):
		return refuse(wire.CodeReduceOnlyRejected, "ReduceOnly Order is rejected.")
	case errors.Is(err, exchange.ErrStaleTimestamp):
		return refuse(wire.CodeEngineTimestamp, "Timestamp for this request is outside of the ME recvWindow.")
	case isRefusal && futuresRefusals[refused.Message] != nil:
		return futuresRefusals[refused.Message]
	default:
		return err
	}
}

// ordinary returns the order that the protocol shows for one of the Engine. There is none for a stop that was not triggered.
func (f *futures) ordinary(o sim.Order) (_ sim.Order, exists bool) {
	if !o.Type.HasStopPrice() || o.Origin == nil {
		return o, !o.Type.HasStopPrice()
	}
	o.ID, o.Type, o.StopPrice, o.Time = o.Origin.TriggeredID, exchange.Market, decimal.Zero, cmp.Or(o.WorkingTime, o.Time)
	if f.faults.Current().RenameTriggered {
		o.ClientID = fmt.Sprint("triggered", o.ID)
	}
	return o, true
}

// found returns the orders that queries find in some symbols: the algo orders, and the ordinary ones. Both are sorted by id.
func (f *futures) found(account string, lagging bool, symbols ...exchange.Symbol) (algos, orders []sim.Order) {
	algos, orders = f.admitted(account, lagging, symbols...)
	return slices.DeleteFunc(algos, f.isForgotten), slices.DeleteFunc(orders, f.isForgotten)
}

// isForgotten reports whether an algo order or an ordinary one is too old for queries.
func (f *futures) isForgotten(o sim.Order) bool {
	age := f.micros() - o.Time
	endedUnfilled := o.Status.Done() && o.ExecutedQuantity.IsZero()
	return age > keepOrders || endedUnfilled && age > keepUnfilled
}

// admitted is found with the forgotten orders.
func (f *futures) admitted(account string, lagging bool, symbols ...exchange.Symbol) (algos, orders []sim.Order) {
	for _, symbol := range symbols {
		all := f.engine.AllOrders(account, symbol.Name, sim.OrderQuery{Limit: math.MaxInt})
		if lagging {
			all = f.faults.LaggingOrders(account, all)
		}
		for _, o := range all {
			if f.faults.Hidden(o) {
				continue
			}
			if o.Type.HasStopPrice() && !f.faults.Current().StopsForgotten {
				if o.WorkingTime == 0 {
					o.Origin = nil // a lagging state from before the trigger
				}
				algos = append(algos, o)
			}
			if o, exists := f.ordinary(o); exists {
				orders = append(orders, o)
			}
		}
	}
	byID := func(a, b sim.Order) int { return cmp.Compare(a.ID, b.ID) }
	slices.SortFunc(algos, byID)
	slices.SortFunc(orders, byID)
	return algos, orders
}

// lookUp returns the newest ordinary or algo order that a request names, even a forgotten one, or an error.
func (f *futures) lookUp(r *request, algo bool, unknown error) (*sim.Order, error) {
	symbols, _ := r.symbols(f.Server)
	algos, orders := f.admitted(r.account, false, symbols...)
	var ref exchange.OrderRef
	var offset int64
	if algo {
		orders, ref, offset = algos, r.orderRef("", "algoId", "clientAlgoId"), algoOffset
	} else {
		ref = r.orderRef(r.required("symbol"), "orderId", "origClientOrderId")
	}
	if r.err != nil {
		return nil, r.err
	}
	for _, o := range slices.Backward(orders) {
		if ref.ID == o.ID+offset || ref.ID == 0 && ref.ClientID == o.ClientID {
			return &o, nil
		}
	}
	return nil, unknown
}

// query is lookUp without the forgotten orders.
func (f *futures) query(r *request, algo bool) (*sim.Order, error) {
	unknown := refuse(wire.CodeNoSuchOrder, wire.MessageNoSuchOrder)
	o, err := f.lookUp(r, algo, unknown)
	if err == nil && f.isForgotten(*o) {
		return nil, unknown
	}
	return o, err
}

func (f *futures) queryOrder(r *request) (any, error) {
	o, err := f.query(r, false)
	if err != nil {
		return nil, err
	}
	return queriedAnswer(o), nil
}

func (f *futures) queryAlgo(r *request) (any, error) {
	o, err := f.query(r, true)
	if err != nil {
		return nil, err
	}
	return algoAnswer(o), nil
}

// cancel cancels the order that a request names. Only the gateway checks its receive window.
func (f *futures) cancel(r *request, algo bool) (*sim.Order, error) {
	o, err := f.lookUp(r, algo, refuse(wire.CodeCancelRejected, wire.MessageUnknownOrder))
	if err != nil {
		return nil, err
	}
	ended, err := f.engine.Cancel(sim.CancelRequest{Account: r.account, Ref: exchange.OrderRef{Symbol: o.Symbol, ID: o.ID}, UserAgent: r.agent})
	if err != nil {
		return nil, err
	}
	return &ended[0], nil
}

func (f *futures) deleteOrder(r *request) (any, error) {
	o, err := f.cancel(r, false)
	if err != nil {
		return nil, err
	}
	return changedAnswer(o), nil
}

func (f *futures) deleteAlgo(r *request) (any, error) {
	o, err := f.cancel(r, true)
	if err != nil {
		return nil, err
	}
	return object{"algoId": AlgoID(o.ID), "clientAlgoId": o.ClientID, "code": "200", "msg": "success"}, nil
}

func (f *futures) restingOrders(r *request) (any, error) {
	open := f.visibleOpenOrders(r.account, r.optionalSymbol(f.Server).Name)
	return answers(slices.DeleteFunc(open, func(o sim.Order) bool { return o.Type.HasStopPrice() }), queriedAnswer), r.err
}

func (f *futures) openAlgos(r *request) (any, error) {
	open := f.visibleOpenOrders(r.account, r.optionalSymbol(f.Server).Name)
	return answers(slices.DeleteFunc(open, func(o sim.Order) bool { return !o.Type.HasStopPrice() }), algoAnswer), r.err
}

func orderKey(o *sim.Order) (int64, exchange.Micros) { return o.ID, o.Time }

func (f *futures) pastOrders(r *request) (any, error) {
	symbol, p := r.symbol(f.Server), f.page(r, "orderId", week, r.limit())
	if r.err != nil {
		return nil, r.err
	}
	_, orders := f.found(r.account, true, symbol)
	return pageOf(p, orders, orderKey, queriedAnswer), nil
}

func (f *futures) pastAlgos(r *request) (any, error) {
	symbol, p := r.symbol(f.Server), f.page(r, "algoId", week, r.limit())
	if r.err != nil {
		return nil, r.err
	}
	p.fromID -= algoOffset
	algos, _ := f.found(r.account, true, symbol)
	return pageOf(p, algos, orderKey, algoAnswer), nil
}

func (f *futures) forcedOrders(r *request) (any, error) {
	symbols, _ := r.symbols(f.Server)
	p := f.page(r, "", week, r.limitUpTo(50, 100))
	if r.err != nil {
		return nil, r.err
	}
	only := r.params["autoCloseType"]
	_, orders := f.found(r.account, true, symbols...)
	return pageOf(p, slices.DeleteFunc(orders, func(o sim.Order) bool {
		return !(o.Forced() == sim.JournalLiquidation && only != "ADL" || o.Forced() == sim.JournalADL && only != "LIQUIDATION")
	}), orderKey, queriedAnswer), nil
}

// orderTerms returns the type and the time in force of an ordinary order.
func orderTerms(o *sim.Order) (exchange.OrderType, sim.TimeInForce) {
	if o.Type == exchange.LimitMaker {
		return exchange.Limit, postOnly
	}
	return o.Type, cmp.Or(o.TimeInForce, sim.GoodTillCancelled)
}

func averagePrice(o *sim.Order) fixed {
	if o.ExecutedQuantity.IsZero() {
		return fixed{}
	}
	return fixed{exchange.AveragePrice(o.QuoteQuantity, o.ExecutedQuantity)}
}

// changedAnswer is the answer to placing or cancelling. It does not say at which price the order has filled.
func changedAnswer(o *sim.Order) object {
	kind, lifetime := orderTerms(o)
	return object{
		"orderId": o.ID, "symbol": bare(o.Symbol), "status": o.Status, "clientOrderId": o.ClientID, "side": o.Side, "positionSide": "BOTH",
		"price": fixed{o.Price}, "origQty": fixed{o.OriginalQuantity}, "executedQty": fixed{o.ExecutedQuantity}, "cumQty": fixed{o.ExecutedQuantity},
		"type": kind, "origType": kind, "timeInForce": lifetime, "reduceOnly": o.ReduceOnly, "closePosition": false, "stopPrice": "0",
		"workingType": "CONTRACT_PRICE", "priceProtect": false, "priceMatch": "NONE", "selfTradePreventionMode": "EXPIRE_MAKER",
		"goodTillDate": 0, "updateTime": o.UpdateTime.Millis(),
	}
}

func queriedAnswer(o *sim.Order) object {
	answer := changedAnswer(o)
	delete(answer, "cumQty")
	maps.Copy(answer, object{"avgPrice": averagePrice(o), "cumQuote": fixed{o.QuoteQuantity}, "time": o.Time.Millis()})
	return answer
}

// algoStatus returns the status of a stop as an algo order.
func algoStatus(o *sim.Order) string {
	switch {
	case o.Origin != nil && o.Status.Done():
		return "FINISHED"
	case o.Origin != nil:
		return "TRIGGERED"
	case o.ExpiryReason == sim.NoPosition, o.ExpiryReason == sim.Claimed, o.ExpiryReason == sim.TooLarge:
		return "REJECTED"
	case o.Status == exchange.ExpiredInMatch:
		return string(exchange.Expired)
	default:
		return string(o.Status)
	}
}

// algoOrigin returns a stop's quantity as it was placed, and the id of its order, which is empty before the trigger.
func algoOrigin(o *sim.Order) (quantity fixed, orderID string) {
	if o.Origin == nil {
		return fixed{o.OriginalQuantity}, ""
	}
	return fixed{o.Origin.Requested}, fmt.Sprint(o.Origin.TriggeredID)
}

func algoAnswer(o *sim.Order) object {
	quantity, orderID := algoOrigin(o)
	return object{
		"algoId": AlgoID(o.ID), "clientAlgoId": o.ClientID, "algoType": "CONDITIONAL", "orderType": stopMarket, "symbol": bare(o.Symbol),
		"side": o.Side, "positionSide": "BOTH", "timeInForce": "GTC", "quantity": quantity, "algoStatus": algoStatus(o),
		"actualOrderId": orderID, "actualPrice": averagePrice(o), "triggerPrice": fixed{o.StopPrice}, "price": "0", "icebergQuantity": nil,
		"selfTradePreventionMode": "EXPIRE_MAKER", "workingType": "CONTRACT_PRICE", "priceMatch": "NONE", "closePosition": false,
		"priceProtect": false, "reduceOnly": o.ReduceOnly, "createTime": o.Time.Millis(), "updateTime": o.UpdateTime.Millis(),
		"triggerTime": o.WorkingTime.Millis(), "goodTillDate": 0,
	}
}
