package trader

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// estimate describes trades that a backtest has made from candles. The order and the times of the prices after a candle's
// open are invented, and give away how it will close. So they can trigger orders and exits, but they move no trailing stop,
// end no waiting time, and time no purchase. The zero value stands for real trades, and changes nothing.
type estimate struct {
	minutes  int             // length of the candles
	nextOpen exchange.Micros // the end of the latest trade's candle; 0 if that trade is the open
	filled   bool            // the latest trade has filled an order
	sold     bool            // that was a sell order
	stopped  exchange.Micros // the latest open that has followed a close below a stop; see stoppedAtClose

	sharedVolume bool // see BacktestConfig.SharedVolume
}

// deferred has the changes of a position that an estimate holds back until the next open.
type deferred struct {
	openHigh decimal.Decimal // High before the candle that has raised it
	highFrom exchange.Micros // the end of that candle
	stop     decimal.Decimal // see estimate.deferStop and estimate.deferTrail
	stopFrom exchange.Micros // when it applies; 0: there is none
}

// active reports whether the trades are made from candles.
func (e *estimate) active() bool { return e.minutes > 0 }

// beginTrade takes the times of the previous trade and of the next one. If that is an open, it returns the end of the
// candle whose changes were deferred until now, and otherwise 0.
func (e *estimate) beginTrade(previous, traded exchange.Micros) (closed exchange.Micros) {
	closed, e.nextOpen, e.filled, e.sold = e.nextOpen, 0, false, false
	if start := exchange.CandleStart(traded, e.minutes); previous >= start {
		e.nextOpen = start + exchange.Minutes(e.minutes)
		return 0
	}
	return closed
}

// isWithinCandle reports whether a trade is invented, given its time and that of the previous one.
func (e *estimate) isWithinCandle(previous, traded exchange.Micros) bool {
	return e.active() && previous >= exchange.CandleStart(traded, e.minutes)
}

// noteFill records that the latest trade has filled an order.
func (e *estimate) noteFill(sold bool) { e.filled, e.sold = true, sold }

// stepTime returns the time that selects the step of a position's take-profit table. Steps do not begin inside a candle.
func (e *estimate) stepTime(p *position, now exchange.Micros) exchange.Micros {
	if e.minutes == 0 {
		return now
	}
	return max(exchange.CandleStart(now, e.minutes), p.AgeFrom())
}

// deadline returns when a waiting time ends: with candles, at the first open from t on.
func (e *estimate) deadline(t exchange.Micros) exchange.Micros {
	if e.minutes == 0 {
		return t
	}
	return exchange.CandleStart(t-1, e.minutes) + exchange.Minutes(e.minutes)
}

// deferHigh is called before a position's high rises. Until the next open, its trailing stop follows the present one.
func (e *estimate) deferHigh(p *position) {
	if p.deferred.highFrom < e.nextOpen {
		p.deferred.openHigh, p.deferred.highFrom = p.High, e.nextOpen
	}
}

// openHigh returns the high that a position's trailing stop follows until the next open, if the current candle has raised it.
func (e *estimate) openHigh(p *position) (high decimal.Decimal, ok bool) {
	return p.deferred.openHigh, e.nextOpen != 0 && p.deferred.highFrom == e.nextOpen
}

// restartDeferredHigh is restartHigh for the high at the open.
func (p *position) restartDeferredHigh(exits *strategy.Exits, price decimal.Decimal) {
	if d := &p.deferred; d.highFrom != 0 && p.TrailingStop(exits, d.openHigh).IsZero() {
		d.openHigh = price
	}
}

// stoppedAtClose reports whether the candle that ended at closed has raised a position's trailing stop or trail above its last price.
func (b *Book) stoppedAtClose(closed exchange.Micros) bool {
	return slices.ContainsFunc(b.ledger.positions.open, func(p *position) bool {
		hasRisen := p.deferred.stopFrom == closed && (p.followsPrice() || b.plan.profitTrail != nil)
		if hasRisen && p.Stopped(b.tick.Decimal(), p.deferred.stop) {
			return true
		}
		return p.deferred.highFrom == closed && p.Stopped(b.tick.Decimal(), p.TrailingStop(&b.settings.Exits, p.High))
	})
}

// soldLate reports whether a position is sold at an open for a stop that real trades would have triggered in the candle before.
// A sale that uses up the new candle's volume belongs to that candle: a limit purchase after it would fill only if the price stayed low.
func (e *estimate) soldLate(p *position, now exchange.Micros) bool {
	stopped := now == e.stopped && p.Since < now && p.Exit != ""
	return stopped && !e.sharedVolume
}

// deferStop keeps a stop that is raised inside a candle for the next open, and reports whether it has done so. The
// invented path would rise on to the high without ever turning back to that stop. Only the stop for a purchase applies at once.
func (e *estimate) deferStop(p *position, price decimal.Decimal) bool {
	afterPurchase := e.filled && !e.sold && p.deferred.stopFrom != e.nextOpen
	if e.nextOpen == 0 || afterPurchase || p.Tighter(p.Stop, price).Equal(p.Stop) {
		return false
	}
	return e.deferTrail(p, price)
}

// deferTrail keeps the stop for an invented price until the next open, and reports whether it has done so.
func (e *estimate) deferTrail(p *position, stop decimal.Decimal) bool {
	if e.nextOpen != 0 {
		p.deferred.stop, p.deferred.stopFrom = p.Tighter(p.deferred.stop, stop), e.nextOpen
	}
	return e.nextOpen != 0
}

// stopDue returns when the deferred stop applies, or Never.
func (d *deferred) stopDue() exchange.Micros {
	if d.stopFrom == 0 {
		return Never
	}
	return d.stopFrom
}

// takeStop returns the deferred stop, which then no longer waits.
func (d *deferred) takeStop() decimal.Decimal {
	d.stopFrom = 0
	return d.stop
}

// defersOrder reports whether a target must wait for the next open, because it would buy at once at an invented price. The
// price of a fill is real, but the candle does not show whether a stop was reached after it.
func (e *estimate) defersOrder(t *strategy.TargetOrder, price decimal.Decimal, exits *strategy.Exits) bool {
	if e.nextOpen == 0 || t.Side != exchange.Buy {
		return false
	}
	atOnce, hasStop := t.Price.IsZero() || t.Price.GreaterThan(price), exits.HasStop() || t.Stop.Sign() > 0
	return atOnce && (hasStop || !e.filled)
}
