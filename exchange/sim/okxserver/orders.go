package okxserver

import (
	"cmp"
	"errors"
	"strconv"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
)

// newOrder returns the request for an order with the parameters that all kinds have. Its size is the quantity.
func (s *Server) newOrder(r *request, idParameter string) (sim.PlaceRequest, exchange.Symbol) {
	r.require("instId", "tdMode", "side", "ordType", "sz")
	symbol := s.requiredSymbol(r)
	r.oneOf("tradeQuoteCcy", symbol.QuoteAsset)
	if s.faults.Current().MarketForbidden {
		r.fail(unauthorized(wire.CodeOtherMarkets, "This API Key does not have trading permission for the market"))
	}
	if s.cfg.AccountMode > 2 {
		r.fail(wrongAccountMode())
	}
	if s.cfg.KYCLevel < 2 {
		r.fail(refusal(wire.CodeKYC, "Complete the identity verification to place orders."))
	}
	if !s.offers(symbol) {
		r.fail(refusal(wire.CodeRegion, "This pair is not available in the country of the account."))
	}
	p := sim.PlaceRequest{
		Account: r.account, UserAgent: r.agent, Filters: filtersOf(symbol), Terms: sim.Terms{Tag: r.id("tag", wire.MaxTag), FineCommission: true},
		Order: exchange.OrderRequest{
			Symbol: symbol.Name, ClientID: r.id(idParameter, wire.MaxClientID), Side: exchange.Side(strings.ToUpper(r.oneOf("side", "buy", "sell"))),
			Quantity: r.amount("sz"), Deadline: r.deadline,
		},
	}
	if symbol.Perpetual() {
		s.perpetualTerms(r, symbol, &p)
	}
	return p, symbol
}

// inQuote reports whether the size of a market order is an amount of the quote asset.
func (r *request) inQuote() bool {
	target := r.oneOf("tgtCcy", wire.TargetBase, wire.TargetQuote)
	return target == wire.TargetQuote || target == "" && r.params["side"] == "buy"
}

// checkQuantity tells apart what is one filter in the Engine.
func (r *request) checkQuantity(p sim.PlaceRequest) {
	switch quantity := p.Order.Quantity; {
	case r.err != nil:
	case quantity.LessThan(p.Filters.MinQuantity):
		r.fail(belowMinimum())
	case quantity.GreaterThan(p.Filters.MaxQuantity):
		r.fail(refusal(wire.CodeAboveMaximum, "Order amount exceeds the limit."))
	case !quantity.Mod(p.Filters.StepSize).IsZero():
		r.fail(refusal(wire.CodeLotSize, "Order quantity must be a multiple of the lot size."))
	}
}

func (s *Server) place(r *request) (wire.Result, error) {
	p, symbol := s.newOrder(r, "clOrdId")
	o, result := &p.Order, wire.Result{ClOrdID: p.Order.ClientID, Tag: p.Terms.Tag}
	for _, attached := range []string{"slTriggerPx", "tpTriggerPx"} {
		r.oneOf(attached)
	}
	o.Type = exchange.Limit
	switch r.oneOf("ordType", wire.TypeLimit, wire.TypePostOnly, wire.TypeMarket, wire.TypeIOC, wire.TypeFOK) {
	case wire.TypeMarket:
		o.Type = exchange.Market
	case wire.TypePostOnly:
		o.Type, p.ExpireIfTaking = exchange.LimitMaker, true
	case wire.TypeIOC:
		p.Terms.TimeInForce = sim.ImmediateOrCancel
	case wire.TypeFOK:
		p.Terms.TimeInForce = sim.FillOrKill
	}
	if o.Type.HasPrice() {
		r.require("px")
		o.Price = s.withinBand(r, symbol, o.Side, r.amount("px"))
	}
	if symbol.Perpetual() {
		s.checkPerpetualOrder(r, &p)
	} else {
		s.checkSpotOrder(r, symbol, &p)
	}
	if r.expTime != 0 {
		if o.Deadline = min(o.Deadline, r.expTime); r.expTime < exchange.MicrosOf(s.engine.Now()) {
			r.fail(refusal(wire.CodeDeadlinePassed, "The expTime can't be earlier than the current system time. Please adjust the expTime and try again."))
		}
	}
	id, err := s.submit(r, symbol, p)
	if errors.Is(err, exchange.ErrStaleTimestamp) && o.Deadline == r.expTime && r.err == nil {
		return result, refusal(wire.CodeOrderExpired, "Order expired.")
	}
	result.OrdID = id
	return result, err
}

// checkSpotOrder applies the rules of the spot market, which can change the size.
func (s *Server) checkSpotOrder(r *request, symbol exchange.Symbol, p *sim.PlaceRequest) {
	o := &p.Order
	r.oneOf("tdMode", wire.Cash)
	if o.Type == exchange.Market && r.inQuote() {
		o.QuoteAmount = o.Quantity
		o.Quantity = decimal.Zero
	} else {
		r.checkQuantity(*p)
	}
	s.checkMinimum(r, symbol, *o)
	s.checkValue(r, symbol, o)
	if o.Type == exchange.Market && r.oneOf("banAmend", "true", "false") != "true" && r.err == nil {
		s.shrink(r.account, symbol, o)
	}
}

// priceBand is the fraction by which a limit price may cross the market. OKX publishes this one for BTC-USDT.
var priceBand = decimal.New(5, -3)

// withinBand returns the limit price of a new order. A price beyond the band is refused, or moved to the band's edge if the
// request allows that. The last price stands in for OKX's index.
func (s *Server) withinBand(r *request, symbol exchange.Symbol, side exchange.Side, price decimal.Decimal) decimal.Decimal {
	mayAmend := r.oneOf("pxAmendType", "0", wire.AmendPrice) == wire.AmendPrice
	last, traded := s.quote(symbol)
	if !traded {
		return price
	}
	rules, index := Instrument(symbol), last.Price.Decimal()
	width := decimal.Max(index.Mul(priceBand), rules.Filters.TickSize)
	allowed, code := decimal.Min(price, rules.LimitPrice(side, index.Add(width))), wire.CodeBuyPriceLimit
	if side == exchange.Sell {
		allowed, code = decimal.Max(price, rules.LimitPrice(side, index.Sub(width))), wire.CodeSellPriceLimit
	}
	if !mayAmend && !allowed.Equal(price) {
		r.fail(refusal(code, "The price limit is "+allowed.String()+"."))
	}
	return allowed
}

// checkMinimum checks the value of an order at its limit price, or else at the last price.
func (s *Server) checkMinimum(r *request, symbol exchange.Symbol, o exchange.OrderRequest) {
	if r.err != nil || symbol.Perpetual() {
		return
	}
	if last, _ := s.quote(symbol); !o.Type.HasPrice() {
		o.Price = last.Price.Decimal()
	}
	value := o.QuoteAmount.Add(o.Quantity.Mul(o.Price))
	if rate, known := s.dollarPrice(symbol.QuoteAsset); known && value.IsPositive() && value.Mul(rate).LessThan(minDollars) {
		r.fail(belowMinimum())
	}
}

// marketReserve is how much of its value at the last price a market purchase of a quantity needs.
var marketReserve = decimal.New(105, -2)

// checkValue checks the value of a limit order against the maximum, and that of a market purchase against the balance.
func (s *Server) checkValue(r *request, symbol exchange.Symbol, o *exchange.OrderRequest) {
	switch last, _ := s.quote(symbol); {
	case r.err != nil:
	case s.inDollars(o.Quantity.Mul(o.Price), symbol.QuoteAsset).GreaterThan(maxLimitDollars):
		r.fail(refusal(wire.CodeLimitTooLarge, "The value of an order exceeds the limit."))
	case o.Type == exchange.Market && o.Side == exchange.Buy &&
		o.Quantity.Mul(last.Price.Decimal()).Mul(marketReserve).GreaterThan(s.engine.Free(r.account, symbol.QuoteAsset)):
		r.fail(insufficientBalance())
	}
}

// shrink reduces a market order whose size is in the asset that it spends to the free balance, if there is any.
func (s *Server) shrink(account string, symbol exchange.Symbol, o *exchange.OrderRequest) {
	size, free := &o.QuoteAmount, s.engine.Free(account, symbol.QuoteAsset)
	if o.Side == exchange.Sell {
		instrument := Instrument(symbol)
		size, free = &o.Quantity, instrument.FloorQuantity(s.engine.Free(account, symbol.BaseAsset))
	}
	if free.Sign() > 0 {
		*size = decimal.Min(*size, free)
	}
}

// admit returns the reason to refuse a new order before it reaches the Engine.
func (s *Server) admit(r *request) error {
	switch {
	case r.err != nil:
		return r.err
	case s.engine.Now().Before(s.faults.Current().OrdersRefusedUntil), !s.limiter.allow(limitKey{what: "new orders", who: r.account}, 1000, 2*time.Second):
		return refusal(wire.CodeAccountRateLimit, "You've reached the maximum order rate limit for this account.")
	default:
		return nil
	}
}

// submit places an order in the Engine and returns its ordId or algoId.
func (s *Server) submit(r *request, symbol exchange.Symbol, p sim.PlaceRequest) (string, error) {
	stop := s.attachedStop(r, symbol, p.Order)
	if err := s.admit(r); err != nil {
		return "", err
	}
	if expire := s.faults.Current().Expire; expire != nil {
		p.Expire = cmp.Or(expire(p.Order.ClientID), p.Expire)
	}
	if s.faults.AcceptLate(p.Order.ClientID, func() {
		p.Order.Deadline = 0
		_, _ = s.execute(p, stop) // only the journal shows a rejection
	}) {
		return "", unknownOutcome()
	}
	u, err := s.execute(p, stop)
	if err != nil {
		return "", err
	}
	return itoa(ID(u.ID)), nil
}

// findOrder returns the placed order that the parameter ordId names, or else clOrdId.
func (r *request) findOrder(v view) (sim.Order, bool) {
	id, name := r.number("ordId", 0), r.id("clOrdId", wire.MaxClientID)
	if r.params["ordId"] == "" {
		if name == "" {
			r.fail(refusal(wire.CodeNoOrderID, "Either client order ID or order ID is required."))
		}
		if o, found := v.find(0, name); found && !o.Type.HasStopPrice() {
			return o, true
		}
		id, _ = strconv.ParseInt(strings.TrimPrefix(name, triggeredPrefix), 10, 64) // no order has the id 0
	}
	o, found := v.find(engineID(id), "")
	return o, found && placed(o) && ordID(o) == id && (r.params["ordId"] != "" || clOrdID(o) == name)
}

func (s *Server) cancel(r *request) (wire.Result, error) {
	v := s.view(r.account, s.requiredSymbol(r))
	o, found := r.findOrder(v)
	switch {
	case r.err != nil:
		return wire.Result{}, r.err
	case !found || o.Status.Done():
		return wire.Result{OrdID: r.params["ordId"], ClOrdID: r.params["clOrdId"]}, cancelFailed()
	}
	return wire.Result{OrdID: itoa(ordID(o)), ClOrdID: clOrdID(o)}, s.withdraw(r, v, o, false)
}

// withdraw cancels an open order in the Engine, now or later. If waiting is true, it does so only until the order is triggered.
func (s *Server) withdraw(r *request, v view, o sim.Order, waiting bool) error {
	c := sim.CancelRequest{Account: r.account, Ref: exchange.OrderRef{Symbol: o.Symbol, ID: o.ID}, OnlyWaiting: waiting, UserAgent: r.agent}
	if s.faults.CancelLate(v.head(o).ClientID, func() { s.engine.Cancel(c) }) { // the client is not told of a failure
		return nil
	}
	c.Deadline = r.deadline
	_, err := s.engine.Cancel(c)
	if errors.Is(err, exchange.ErrUnknownOrder) {
		return cancelFailed()
	}
	return err
}
