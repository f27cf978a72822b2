package trader

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// With Config.StopFirst, a perpetual's entry and its stop are committed in one step. The stop is sent first, and the entry once the
// stop is open. The stop stays while the entry's outcome is unknown. After the fill, protect moves it to its exact price and size.
// If the entry ends without one, endIfFlat cancels it.

func isPendingStop(o *strategy.Order) bool {
	return o.State == strategy.Pending && o.Type.HasStopPrice()
}

// addFirstStop adds the stop that a position would have if its new entry were filled at the latest price.
func (pl *planner) addFirstStop(p *position) {
	entry := p.Orders[len(p.Orders)-1]
	filled := position{Position: *p.Clone()}
	filled.Apply(&exchange.Fill{Side: entry.Side, Price: pl.price, Quantity: entry.OriginalQuantity, Time: pl.now}, &pl.market.Symbol)
	r := exchange.OrderRequest{Symbol: p.Symbol, Side: exchange.Sell, Type: exchange.StopLoss, Quantity: entry.OriginalQuantity}
	r.StopPrice = pl.exits().stopPrice(&filled)
	if err := pl.executor.add(p, strategy.StopLeg, &r, nil); err != nil {
		pl.executor.cancel(p.order(entry.ClientID))
		pl.executor.fail(Operation{p.Lot, Buying}, fmt.Errorf("no position is opened without its stop: %w", err))
	}
}

// termsOf returns the terms of an entry, or nil if that is nil. The price may move as far as the budget has slack.
func termsOf(entry *strategy.Order) *exchange.Entry {
	if entry == nil {
		return nil
	}
	price := entry.Spend.Mul(decimal.NewFromInt(int64(entry.Leverage))).DivRound(entry.OriginalQuantity, 2*exchange.UnitPlaces)
	slack := price.Mul(strategy.BudgetSlack)
	terms := &exchange.Entry{Quantity: entry.OriginalQuantity, Leverage: entry.Leverage, MaxPrice: price.Add(slack)}
	if entry.Short {
		terms.MinPrice = price.Sub(slack)
	}
	return terms
}

var errNoFirstStop = fmt.Errorf("%w: it has not confirmed the stop order, without which no position is opened", exchange.ErrUnavailable)

// checkFirstStop returns an error unless an entry's stop is open, and the price has neither passed that nor moved too far.
func (x *executor) checkFirstStop(p *position, entry *strategy.Order) error {
	stop := p.Last(exchange.Sell, strategy.StopLeg)
	switch reason := x.market.Symbol.Refuses(exchange.Buy); {
	case reason != "": // since the entry was planned
		return fmt.Errorf("%w: %s", exchange.ErrOrderRejected, reason)
	case stop == nil || stop.State != strategy.Open || stop.Status != exchange.New || stop.Canceling:
		return errNoFirstStop
	case !p.Better(x.price, stop.StopPrice):
		return exchange.ErrPriceMoved
	default:
		return termsOf(entry).CheckPrice(x.price)
	}
}

// releaseEntry sends or voids an entry whose stop is no longer pending.
func (b *Book) releaseEntry() {
	p := b.ledger.positions.ofLot(0)
	if p == nil || p.heldEntry == "" || p.has(isPendingStop) {
		return
	}
	entry := p.order(p.heldEntry)
	p.heldEntry, entry.Time = "", b.now // send checks the price, so the decision is not stale
	if b.executor.send(p, entry) {
		b.orderEnded(p, entry)
	}
}

// yieldFirstStop cancels the stop of an entry that has got no answer once the user trades the symbol. It would close the user's contracts,
// and the entry has most likely been lost. If that arrives after all, it gets a new stop.
func (pl *planner) yieldFirstStop() {
	p := pl.ledger.positions.ofLot(0)
	if p == nil || p.Since != 0 || len(p.account.streamed) == 0 || !p.has(func(o *strategy.Order) bool { return o.Opens() && isUnknown(o) }) {
		return
	}
	if stop := p.Last(exchange.Sell, strategy.StopLeg); stop != nil {
		pl.executor.cancel(stop)
	}
}

// awaitsEntry reports whether an update shows that a stop has closed contracts whose entry is not booked yet, as after a takeover.
// The stop is then queried again. Its fills would otherwise count as those of the user's contracts.
func (x *executor) awaitsEntry(p *position, o *strategy.Order, u *exchange.OrderUpdate) bool {
	if o.Opens() || !p.buying() || !p.Bought.LessThan(u.ExecutedQuantity) {
		return false
	}
	x.calls.request(Query, o.ClientID, x.now)
	x.calls.of(o.ClientID).retry(x.now)
	return true
}

// voidStopOfRefusedEntry ends a stop that the previous owner has not sent, because the log refused its entry. It reports whether it has.
func (x *executor) voidStopOfRefusedEntry(p *position) bool {
	if !p.Perpetual() || len(p.Orders) != 2 || p.Orders[0].Refused == nil || !isPendingStop(&p.Orders[1]) {
		return false
	}
	x.void(p, &p.Orders[1])
	return true
}
