package trader

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// skipRange describes the trades that change nothing: those at a price from low to high, before the time until.
type skipRange struct {
	scale       exchange.Scale // of the symbol's prices
	low, high   exchange.Units
	highest     exchange.Units // higher prices only move trailing stops
	lowest      exchange.Units // the same for a short position
	until       exchange.Micros
	candlesFrom exchange.Micros // no candle that closes before it matters; 0: any can
	retries     bool            // it includes the retries of purchases; see futileRetries
	known       bool            // Book.nextSkipRange has computed it; before that, until covers only calls
}

// before excludes trades from a time on. 0: none.
func (q *skipRange) before(t exchange.Micros) {
	if t != 0 {
		q.until = min(q.until, t)
	}
}

// below excludes trades at a price lower than p. 0: none.
func (q *skipRange) below(p decimal.Decimal) {
	if p.Sign() > 0 {
		q.low = q.low.Max(q.scale.Units(q.scale.Ceil(p)))
	}
}

// above excludes trades at a price higher than p. 0: none.
func (q *skipRange) above(p decimal.Decimal) {
	if p.Sign() > 0 {
		q.high = q.high.Min(q.scale.Units(q.scale.Floor(p)))
	}
}

// beyond excludes trades at a better price than a position's high, which can have more places if it is that of a fill.
func (q *skipRange) beyond(high decimal.Decimal, short bool) {
	if short {
		q.lowest = q.lowest.Max(q.scale.Units(q.scale.Ceil(high)))
	} else {
		q.highest = q.highest.Min(q.scale.Units(q.scale.Floor(high)))
	}
}

// reach excludes trades at p, and above or below it. 0: none.
func (q *skipRange) reach(p decimal.Decimal, above bool) {
	if !above {
		q.downTo(p)
	} else if p.Sign() > 0 {
		q.upTo(p)
	}
}

// downTo excludes trades at a price of p or lower.
func (q *skipRange) downTo(p decimal.Decimal) {
	q.low = q.low.Max(q.scale.Units(q.scale.Floor(p) + 1))
}

// upTo excludes trades at a price of p or higher.
func (q *skipRange) upTo(p decimal.Decimal) {
	q.high = q.high.Min(q.scale.Units(q.scale.Ceil(p) - 1))
}
