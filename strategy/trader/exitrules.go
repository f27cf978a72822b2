package trader

import (
	"slices"

	"github.com/shopspring/decimal"

	"hedgehog/exchange"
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
}

var one = decimal.New(1, 0)

// due returns the exit that applies to a position now, or "".
func (e exitRules) due(p *position) strategy.ExitReason {
	switch {
	case e.halt == strategy.HaltSell:
		return strategy.ExitHalt
	case e.StopLoss.Sign() > 0 && !p.Covered(e.symbol, e.price) && !e.price.GreaterThan(e.StopLossPrice(p.AveragePrice())):
		return strategy.ExitStopLoss
	case e.TrailingStop.Sign() > 0 && !e.price.GreaterThan(e.TrailingStopPrice(p.High)):
		return strategy.ExitTrailingStop
	case e.TakeProfit.Sign() > 0 && !p.Last(exchange.Sell, strategy.ProfitLeg).Live() && !e.price.LessThan(e.profitPrice(p)):
		return strategy.ExitTakeProfit
	case e.MaxAge > 0 && e.now >= p.Since+e.MaxAge.Micros():
		return strategy.ExitMaxAge
	default:
		return ""
	}
}

// stopPrice returns the price of a position's resting stop-loss.
func (e exitRules) stopPrice(p *position) decimal.Decimal {
	return e.symbol.FloorPrice(e.StopLossPrice(p.AveragePrice()))
}

// profitPrice returns the price of a position's take-profit.
func (e exitRules) profitPrice(p *position) decimal.Decimal {
	return p.AveragePrice().Mul(one.Add(e.TakeProfit))
}

// stopOrder returns the stop-loss for a quantity of a position.
func (e exitRules) stopOrder(p *position, quantity decimal.Decimal) exchange.OrderRequest {
	return exchange.OrderRequest{Symbol: p.Symbol, Side: exchange.Sell, Type: exchange.StopLoss, Quantity: quantity, StopPrice: e.stopPrice(p)}
}

// remainderStop returns the price at which the remainder is sold. Its highest price is not known, so its average stands in.
func (e exitRules) remainderStop(state *strategy.BookState) decimal.Decimal {
	average := state.RemainderPrice()
	return e.HighestStop(average, average)
}

// trackHigh updates the highest price of a position for the trailing stop. It reports whether the log is to get it, which
// it does whenever the stop has moved by a tenth of its distance.
func (e exitRules) trackHigh(p *position) (store bool) {
	if e.TrailingStop.IsZero() || !e.price.GreaterThan(p.High) {
		return false
	}
	p.High = e.price
	return p.High.GreaterThan(p.storedHigh.Add(p.storedHigh.Mul(e.TrailingStop).Shift(-1)))
}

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
	if e.StopLoss.Sign() > 0 {
		q.downTo(e.StopLossPrice(p.AveragePrice()))
	}
	if e.TrailingStop.Sign() > 0 {
		q.downTo(e.TrailingStopPrice(p.High))
		if high, ok := exchange.UnitsOf(p.High.RoundFloor(exchange.UnitPlaces)); ok { // that of a fill can have more places
			q.highest = min(q.highest, high)
		}
	}
	if e.TakeProfit.Sign() > 0 {
		q.upTo(e.profitPrice(p))
	}
	if e.MaxAge > 0 {
		q.until = min(q.until, p.Since+e.MaxAge.Micros())
	}
}

// narrowToStops narrows q to the trades at which Book.protect changes nothing.
func (e exitRules) narrowToStops(q *skipRange, p *position) {
	if e.StopLoss.IsZero() {
		return
	}
	if p.buying() && e.now < p.filled+fillPause {
		q.until = min(q.until, p.filled+fillPause)
	}
	for i := range p.Orders {
		if o := &p.Orders[i]; o.Side == exchange.Sell && o.Live() && o.Type.HasPrice() && !p.order(o.Pair).Live() && !o.Price.GreaterThan(e.price) {
			q.below(o.Price) // then it can have a stop-loss again
		}
	}
}

// needsCandles reports whether the trader itself may act on a position when any candle closes: it is being closed, or it
// lacks an exit at the exchange that it could get at another price, because it is worth too little now, for example.
func (e exitRules) needsCandles(p *position) bool {
	stop := slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.Type.HasStopPrice() && o.Live() })
	return p.Exit != "" || e.StopLoss.Sign() > 0 && !stop || e.TakeProfit.Sign() > 0 && !p.selling()
}

// hitsBoth reports whether prices from low to high reach a stop and a target of a position, and returns its highest stop.
// Unlike in Exits.HighestStop, the stop-loss is rounded as it rests at the exchange.
func (e exitRules) hitsBoth(p *position, low, high decimal.Decimal) (stop decimal.Decimal, ok bool) {
	if p.Held.Sign() <= 0 || p.Exit != "" {
		return decimal.Zero, false
	}
	if e.StopLoss.Sign() > 0 {
		stop = e.stopPrice(p)
	}
	if e.TrailingStop.Sign() > 0 {
		stop = decimal.Max(stop, e.TrailingStopPrice(p.High))
	}
	reached := e.TakeProfit.Sign() > 0 && !high.LessThan(e.profitPrice(p))
	for i := range p.Orders {
		o := &p.Orders[i]
		reached = reached || o.Side == exchange.Sell && o.Live() && o.Type.HasPrice() && high.GreaterThan(o.Price)
	}
	return stop, reached && !low.GreaterThan(stop)
}
