package trader

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// A user's part is sold beside the strategy's plan, and without the strategy. Limit sales give up only the coins that it needs.

// sellPart takes the next step of a user's part: it cancels the buy orders, shrinks the highest limit sale, or sells.
func (pl *planner) sellPart(p *position) {
	if !p.SellsPart() || p.changeWaits || p.Exit != "" || pl.tick == 0 {
		return
	}
	pl.executor.cancelBuys(p)
	if p.awaitsAnswer() || p.hasOrder(exchange.Sell, strategy.PartLeg) {
		return
	}
	due := pl.market.Symbol.FloorQuantity(p.DuePart())
	switch highest := p.highestLimitSale(); {
	case !pl.sellable(due):
		p.Part.Due, p.maxSale = decimal.Zero, decimal.Zero // a manual sale is not repeated, so it must not be split
		pl.ledger.save(p)
	case highest != nil && p.Held.Sub(p.InLimitSales()).LessThan(due):
		pl.shrinkSale(p, highest)
	case !p.has(isActiveMarketSale): // otherwise less may be due afterwards
		pl.place(p, &strategy.TargetOrder{Lot: p.Lot, Leg: strategy.PartLeg, Side: exchange.Sell, Quantity: p.SoldInParts().Add(due)})
	}
}

// shrinkSale suspends a limit sale, which returns with what fits beside the part. It stays while it could not return at once.
func (pl *planner) shrinkSale(p *position, o *strategy.Order) {
	if pl.saleWaits(p) || pl.rulesStale {
		return
	}
	err := pl.executor.checkMarket(exchange.Sell)
	if delay := pl.executor.ocoDelay(); err == nil && delay > 0 {
		err = fmt.Errorf("%w until %s: the limit sell stays", exchange.ErrRateLimited, Clock(pl.now+delay))
	}
	if err != nil {
		pl.executor.fail(Operation{p.Lot, Selling}, err)
		return
	}
	pl.suspend(p, o)
}

// highestLimitSale returns the open limit sale for which the strategy has asked the highest price, or nil.
func (p *position) highestLimitSale() (highest *strategy.Order) {
	for i := range p.Orders {
		o := &p.Orders[i]
		isHigher := highest == nil || o.AskedPrice().GreaterThan(highest.AskedPrice())
		if isActiveSale(o) && isStrategyLimit(o) && isHigher {
			highest = o
		}
	}
	return highest
}

// besidePart returns how much of a quantity a new limit sale can have without taking the coins of a due part.
func (p *position) besidePart(quantity decimal.Decimal, symbol *exchange.Symbol) decimal.Decimal {
	if due := p.DuePart(); due.Sign() > 0 {
		return decimal.Min(quantity, symbol.FloorQuantity(p.Held.Sub(p.InLimitSales()).Sub(symbol.FloorQuantity(due))))
	}
	return quantity
}
