package trader

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// A strategy can give a position a stop and a target of its own with a buy order, and raise the stop later. From then on
// they are exits like those of the settings.

// ownExits is what a script needs that has them; see strategy.Conditions.Allow.
const ownExits = "a stop or a target of its own"

// checkOwnExits returns an error if a buy order cannot have its stop and its target. It must not be placed without them.
func (b *Book) checkOwnExits(t *strategy.TargetOrder) error {
	if t.Stop.IsZero() && t.Target.IsZero() {
		return nil
	}
	if err := b.conditions.Allow(ownExits); err != nil {
		return err
	}
	if symbol := &b.market.Symbol; !t.Stop.IsZero() && symbol.FloorPrice(t.Stop).Sign() <= 0 {
		return fmt.Errorf("stop %s is below the tick size %s", t.Stop, symbol.Filters.TickSize)
	}
	return t.CheckExits(b.in.Price)
}

// setOwnExits gives a position the stop and the target of a buy order that was just planned. They are in the same step.
func (b *Book) setOwnExits(p *position, t *strategy.TargetOrder) {
	if t.Stop.Sign() > 0 {
		b.raiseStop(p, t.Stop)
	}
	if t.Target.Sign() > 0 {
		p.Target = b.market.Symbol.LimitPrice(exchange.Sell, t.Target)
	}
}

// raiseStops raises the stops of positions. One that is at or above the price sells at once.
func (b *Book) raiseStops(stops []strategy.Stop) {
	if err := b.conditions.Allow(ownExits); err != nil {
		b.problem = err.Error()
		return
	}
	raised := false
	for _, s := range stops {
		if p := b.positions.ofLot(s.Lot); p != nil && p.Exit == "" && b.raiseStop(p, s.Price) {
			raised = true
		}
	}
	if raised {
		b.skip.known = false // the trade that has closed a candle follows before finish
		b.checkExits()
	}
}

// raiseStop raises the position's own stop to a price, and reports whether it was lower.
func (b *Book) raiseStop(p *position, price decimal.Decimal) bool {
	if price = b.market.Symbol.FloorPrice(price); !price.GreaterThan(p.Stop) {
		return false
	}
	p.Stop, p.changed, b.changed = price, true, true
	return true
}

// movePause is how long a stop order rests at least before it follows a raised stop. Each move counts against the
// exchange's limit of orders, and a strategy could raise its stops as fast as the exchange responds.
const movePause = 30 * exchange.Second

// lags reports whether o is a live stop order below the position's own stop. The node watches the difference.
func (e exitRules) lags(p *position, o *strategy.Order) bool {
	return p.Stop.Sign() > 0 && o.Type.HasStopPrice() && o.Live() && o.StopPrice.LessThan(p.Stop) && o.StopPrice.LessThan(e.stopPrice(p))
}

// mayMove reports whether a stop order that lags is to be replaced now. It holds the coins, so it has to be cancelled
// first. That is done only if the next one can follow at once: the log has just taken the raised stop, this node goes on,
// and the exchange's rules allow the order.
func (b *Book) mayMove(p *position, o *strategy.Order) bool {
	return !b.changed && !b.committing && !b.leaving && b.in.Time >= o.SendBy+movePause &&
		!b.pauses.waits(lotSide{p.Lot, exchange.Sell}, b.in.Time) && b.acceptsStop(p, o.Unsold())
}

// mayRestTarget reports whether the take-profit of a position is to be placed. If the exchange's rules do not allow the
// price of its own target, the node watches that, and the stop-loss rests alone.
func (b *Book) mayRestTarget(p *position, quantity decimal.Decimal) bool {
	if p.Target.IsZero() {
		return b.settings.TakeProfit.Sign() > 0
	}
	symbol := &b.market.Symbol
	r := exchange.OrderRequest{Symbol: p.Symbol, Side: exchange.Sell, Type: exchange.Limit, Quantity: quantity,
		Price: symbol.LimitPrice(exchange.Sell, p.TakeProfit(&b.settings.Exits))}
	return symbol.CheckOrder(r, exchange.MarketState{AveragePrice: b.in.Price}) == nil
}

// recoverOwnExits takes the stop and the target of a position from its open orders, after a recovery has lost them.
// Otherwise these orders would be cancelled, or the stop lowered.
func (b *Book) recoverOwnExits(p *position) {
	for i := range p.Orders {
		switch o := &p.Orders[i]; {
		case !o.Live() || o.Status.Done():
		case o.Type.HasStopPrice() && o.StopPrice.GreaterThan(p.StopLoss(&b.settings.Exits)):
			p.Stop = o.StopPrice
		case o.Leg == strategy.ProfitLeg && (!p.HasTakeProfit(&b.settings.Exits) || o.Price.LessThan(p.TakeProfit(&b.settings.Exits))):
			p.Target = o.Price
		}
	}
}
