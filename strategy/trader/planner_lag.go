package trader

import (
	"errors"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human/phrase"
	"hedgehog/strategy"
)

// maxStopLag is how long a perpetual's stop order may be looser than its stop-loss before that is a blocker, whatever the cause.
const maxStopLag = exchange.Minute

// stopLag is the oldest stop-loss that a position's stop order has yet to reach. A stop that keeps rising is always ahead of its order.
type stopLag struct {
	stop  decimal.Decimal
	since exchange.Micros // 0: the order is up to date
}

// LaggingStop returns the price of a perpetual's tightest stop order if that is looser than its stop, and otherwise 0.
func LaggingStop(p *strategy.Position, exits *strategy.Exits, rules *exchange.Symbol, entryStop EntryStop) (resting decimal.Decimal) {
	if !p.Perpetual() || p.Held.Sign() <= 0 || p.Exit != "" {
		return decimal.Zero
	}
	for i := range p.Orders {
		if o := &p.Orders[i]; o.Type.HasStopPrice() && o.State == strategy.Open {
			resting = p.Tighter(resting, o.StopPrice)
		}
	}
	if !p.Better(p.RoundStop(rules, p.RestingStop(exits, entryStop.comesWithEntry())), resting) {
		return decimal.Zero
	}
	return resting
}

func (e *env) laggingStop(p *position) decimal.Decimal {
	return LaggingStop(&p.Position, &e.settings.Exits, &e.market.Symbol, e.entryStop)
}

// watchLag updates the stopLag of a position at an exchange, and returns when it becomes a blocker.
func (pl *planner) watchLag() exchange.Micros {
	if !pl.shared {
		return Never
	}
	p := pl.ledger.positions.ofLot(0)
	if p == nil {
		return Never
	}
	switch resting := pl.laggingStop(p); {
	case resting.IsZero():
		p.lag = stopLag{}
	case p.lag.since == 0, !p.Better(p.lag.stop, resting):
		p.lag = stopLag{pl.exits().stopPrice(p), pl.now}
	}
	if p.lag.since == 0 || pl.now >= p.lag.since+maxStopLag {
		return Never
	}
	return p.lag.since + maxStopLag
}

// longWait is how long a purchase may wait for the order limit, or a perpetual's entry for its turn, before that is a blocker.
const longWait = 20 * exchange.Second

var errLongWait = errors.New(phrase.AwaitsTurn + ", because the exchange's request limit is nearly used up or the cluster is slow")

var errOrderLimit = errors.New(phrase.AwaitsTurn + ", because purchases have used their half of the exchange's order limit")

// overdue returns the blocker for what has lasted too long without any failure.
func (x *executor) overdue() Blockers {
	waitsLong := x.awaitsTurn(x.now) && x.yielded >= x.yieldsSince+longWait
	switch p := x.ledger.positions.ofLot(0); {
	case p != nil && p.lag.since != 0 && x.now >= p.lag.since+maxStopLag:
		err := fmt.Errorf("the order at %s has been looser than the position's stop for over a minute: check it at the exchange", x.laggingStop(p))
		return Blockers{{Operation: Operation{0, Protecting}, Err: err, Since: p.lag.since, stopRests: true}}
	case waitsLong && x.awaitsOrderLimit(x.now):
		return Blockers{{Operation: Operation{0, Buying}, Err: errOrderLimit, Since: x.yieldsSince}}
	case waitsLong && (p == nil || p.holding()):
		return Blockers{{Operation: Operation{0, Buying}, Err: errLongWait, Since: x.yieldsSince}}
	default:
		return nil
	}
}
