package trader

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// exitRules are the exits of a book at one moment. They say at which prices and times a position is sold. They place and
// cancel no orders: Book.checkExits and Book.protect do.
type exitRules struct {
	*strategy.Exits
	halt   strategy.HaltLevel
	symbol *exchange.Symbol
	price  decimal.Decimal // the latest one
	now    exchange.Micros
	high   bool // the strategy has asked for Position.High
}

// due returns the exit that applies to a position now, or "".
func (e exitRules) due(p *position) strategy.ExitReason {
	switch {
	case e.halt == strategy.HaltSell:
		return strategy.ExitHalt
	case p.HasStopLoss(e.Exits) && !e.price.GreaterThan(p.StopLoss(e.Exits)) && !e.exchangeStops(p):
		return strategy.ExitStopLoss
	case e.TrailingStop.Sign() > 0 && !e.price.GreaterThan(e.TrailingStopPrice(p.High)):
		return strategy.ExitTrailingStop
	case p.HasTakeProfit(e.Exits) && !p.Last(exchange.Sell, strategy.ProfitLeg).Live() && !e.price.LessThan(p.TakeProfit(e.Exits)):
		return strategy.ExitTakeProfit
	case e.MaxAge > 0 && e.now >= p.Since+e.MaxAge.Micros():
		return strategy.ExitMaxAge
	default:
		return ""
	}
}

// exchangeStops reports whether orders at the exchange sell the position at its stop-loss.
func (e exitRules) exchangeStops(p *position) bool {
	for i := range p.Orders {
		if o := &p.Orders[i]; e.lags(p, o) && e.price.GreaterThan(o.StopPrice) {
			return false
		}
	}
	return p.Covered(e.symbol, e.price)
}

// stopPrice returns the price of a position's resting stop-loss.
func (e exitRules) stopPrice(p *position) decimal.Decimal {
	return e.symbol.FloorPrice(p.StopLoss(e.Exits))
}

// stopOrder returns the stop-loss for a quantity of a position.
func (e exitRules) stopOrder(p *position, quantity decimal.Decimal) exchange.OrderRequest {
	return exchange.OrderRequest{Symbol: p.Symbol, Side: exchange.Sell, Type: exchange.StopLoss, Quantity: quantity, StopPrice: e.stopPrice(p)}
}

// trackHigh updates the highest price of a position, if anything needs it. It reports whether the log is to get it, which
// it does whenever the trailing stop has moved by a tenth of its distance.
func (e exitRules) trackHigh(p *position) (store bool) {
	if !e.tracksHigh() || !e.price.GreaterThan(p.High) {
		return false
	}
	p.High = e.price
	return e.TrailingStop.Sign() > 0 && p.High.GreaterThan(p.storedHigh.Add(p.storedHigh.Mul(e.TrailingStop).Shift(-1)))
}

func (e exitRules) tracksHigh() bool { return e.high || e.TrailingStop.Sign() > 0 }

// partialTimeout is how long a partly filled buy order may have no further fill while the price is above it, unless
// Exits.BuyTimeout is shorter.
const partialTimeout = 10 * exchange.Minute

// isLeftBehind reports whether o is a partly filled buy order below the price.
func (e exitRules) isLeftBehind(o *strategy.Order) bool {
	return o.Side == exchange.Buy && o.State == strategy.Open && !o.Canceling && o.ExecutedQuantity.Sign() > 0 && o.Price.Sign() > 0 &&
		e.price.GreaterThan(o.Price)
}

// partialUntil returns when an order that is left behind is cancelled.
func (e exitRules) partialUntil(o *strategy.Order) exchange.Micros {
	timeout := partialTimeout
	if e.BuyTimeout > 0 {
		timeout = min(timeout, e.BuyTimeout.Micros())
	}
	return o.UpdateTime + timeout
}

// narrow narrows q to the trades at which no exit applies to the position.
func (e exitRules) narrow(q *skipRange, p *position) {
	if p.Held.Sign() <= 0 {
		if e.BuyTimeout > 0 && !p.canceling() {
			q.until = min(q.until, p.Start+e.BuyTimeout.Micros())
		}
		return
	}
	if p.Exit != "" {
		return // it continues when an order is done or a pause is over
	}
	e.narrowToStops(q, p)
	for i := range p.Orders {
		if o := &p.Orders[i]; e.isLeftBehind(o) {
			q.until = min(q.until, e.partialUntil(o))
		}
	}
	if p.HasStop(e.Exits) {
		q.downTo(p.HighestStop(e.Exits))
	}
	if e.tracksHigh() {
		q.highest = q.highest.Min(q.scale.Units(q.scale.Floor(p.High))) // that of a fill can have more places
	}
	if p.HasTakeProfit(e.Exits) {
		q.upTo(p.TakeProfit(e.Exits))
	}
	if e.MaxAge > 0 {
		q.until = min(q.until, p.Since+e.MaxAge.Micros())
	}
}

// narrowToStops narrows q to the trades at which Book.protect changes nothing.
func (e exitRules) narrowToStops(q *skipRange, p *position) {
	if !p.HasStopLoss(e.Exits) {
		return
	}
	if p.buying() && e.now < p.filled+fillPause {
		q.until = min(q.until, p.filled+fillPause)
	}
	for i := range p.Orders {
		o := &p.Orders[i]
		if e.now < o.SendBy+movePause && e.lags(p, o) {
			q.until = min(q.until, o.SendBy+movePause)
		}
		if o.Side == exchange.Sell && o.Live() && o.Type.HasPrice() && !p.order(o.Pair).Live() && !o.Price.GreaterThan(e.price) {
			q.below(o.Price) // then it can have a stop-loss again
		}
	}
}

// needsCandles reports whether the trader itself may act on a position when any candle closes: it is being closed, or it
// lacks an exit at the exchange that it could get at another price, because it is worth too little now, for example.
func (e exitRules) needsCandles(p *position) bool {
	stop := p.has(func(o *strategy.Order) bool { return o.Type.HasStopPrice() && o.Live() })
	return p.Exit != "" || p.HasStopLoss(e.Exits) && !stop || p.HasTakeProfit(e.Exits) && !p.selling()
}

// hitsBoth reports whether prices from low to high reach a stop and a target of a position, and returns its highest stop.
// Unlike in Position.HighestStop, the stop-loss is rounded as it rests at the exchange.
func (e exitRules) hitsBoth(p *position, low, high decimal.Decimal) (stop decimal.Decimal, ok bool) {
	if p.Held.Sign() <= 0 || p.Exit != "" {
		return decimal.Zero, false
	}
	if p.HasStopLoss(e.Exits) {
		stop = e.stopPrice(p)
	}
	if e.TrailingStop.Sign() > 0 {
		stop = decimal.Max(stop, e.TrailingStopPrice(p.High))
	}
	reached := p.HasTakeProfit(e.Exits) && !high.LessThan(p.TakeProfit(e.Exits))
	for i := range p.Orders {
		o := &p.Orders[i]
		reached = reached || o.Side == exchange.Sell && o.Live() && o.Type.HasPrice() && high.GreaterThan(o.Price)
	}
	return stop, reached && !low.GreaterThan(stop)
}
