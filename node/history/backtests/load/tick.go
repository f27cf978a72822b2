package load

import (
	"context"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage"
)

const (
	// minMoves is how often the price must have changed before its decimal places count as the exchange's.
	minMoves = 20
	// fineTicks is the price in ticks from which a tick is far smaller than a fee, so that it need not be known.
	fineTicks = 10_000
	// safeTicks is a price in ticks that is fine also after a fall by 90 %, so that the later prices need not be read.
	safeTicks = 10 * fineTicks
)

// guessTick returns the finest decimal place of the period's prices. Otherwise a strategy could trade between two prices of the
// exchange. If that place cannot matter, it returns a tick that is fine at any price.
func (s Source) guessTick(ctx context.Context, db *storage.DB) decimal.Decimal {
	var first, last, lowest exchange.Units
	places, moves := int32(0), 0
	reaches := func(ticks int64) bool { return !lowest.Decimal().Shift(places).LessThan(decimal.New(ticks, 0)) }
	fine := func() decimal.Decimal { return decimal.New(1, -max(places, exchange.PricePlaces(first.Decimal()))) }
	for trades, err := range s.Trades(ctx, db, func(float64) {}) {
		if err != nil { // the run reports it
			break
		}
		for i := range trades {
			switch price := trades[i].Price; {
			case price == last:
				continue
			case first == 0:
				first, last, lowest = price, price, price
			default:
				last, lowest, moves = price, lowest.Min(price), moves+1
			}
			if places = max(places, last.Places()); moves == minMoves && reaches(safeTicks) {
				return fine()
			}
		}
	}
	if moves < minMoves || reaches(fineTicks) {
		return fine()
	}
	return decimal.New(1, -places)
}
