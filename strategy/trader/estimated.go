package trader

import (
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
}

// deadline returns when a waiting time ends: with candles, at the first open from t on.
func (e *estimate) deadline(t exchange.Micros) exchange.Micros {
	if e.minutes == 0 {
		return t
	}
	return exchange.CandleStart(t-1, e.minutes) + exchange.Minutes(e.minutes)
}

// holdsBack reports whether the high of a position is from the current candle, and does not count yet.
func (e *estimate) holdsBack(p *position) bool { return e.nextOpen != 0 && p.highFrom == e.nextOpen }

// beginEstimated is called before a trade from a candle. At an open, it sells the positions whose trailing stop the previous
// candle has raised above its close.
func (b *Book) beginEstimated(now, traded exchange.Micros) {
	e := &b.estimate
	closed := e.nextOpen
	e.nextOpen, e.filled, e.sold = 0, false, false
	if start := exchange.CandleStart(traded, e.minutes); b.feed.latest.Time >= start {
		e.nextOpen = start + exchange.Minutes(e.minutes)
		return
	}
	for _, p := range b.ledger.positions.open {
		if closed != 0 && p.highFrom == closed && p.Stopped(b.tick.Decimal(), p.TrailingStop(&b.settings.Exits, p.High)) {
			b.now, b.skip = now, skipRange{} // the open must not be skipped
			b.planner.checkExits()
			return
		}
	}
}

// deferStop keeps a stop that follows a sale inside a candle for the next open, and reports whether it has done so. The
// invented path would rise on to the high without ever turning back to that stop.
func (e *estimate) deferStop(p *position, price decimal.Decimal) bool {
	if e.nextOpen == 0 || !e.sold && p.stopFrom != e.nextOpen || !price.GreaterThan(p.Stop) {
		return false
	}
	p.nextStop, p.stopFrom = decimal.Max(p.nextStop, price), e.nextOpen
	return true
}

// waitsForOpen reports whether a target would buy at once at an invented price. The price of a fill is real, but
// the candle does not show whether a stop was reached after it.
func (pl *planner) waitsForOpen(t *strategy.TargetOrder) bool {
	if pl.estimate.nextOpen == 0 || t.Side != exchange.Buy {
		return false
	}
	atOnce, hasStop := t.Price.IsZero() || t.Price.GreaterThan(pl.price), pl.settings.HasStop() || t.Stop.Sign() > 0
	return atOnce && (hasStop || !pl.estimate.filled)
}
