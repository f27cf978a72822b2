package trader_test

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

func TestPurchaseAfterAPartialSaleKeepsTheLedgerAndTheBudget(t *testing.T) {
	for _, c := range []struct{ price, spend, coins float64 }{{80, 400, 7.488}, {130, 600, 2.493}} {
		s := story{book: scriptBook, minutes: []minute{
			startWith(settingValues{"budget": "800"}), returns(scriptCall{buy: true, amount: 500}), moveTo(c.price), returns(scriptCall{amount: 2.502}),
			returns(scriptCall{buy: true, leg: 1, amount: c.spend}), {},
		}}
		for s.seed = range 4 {
			got := tell(t, s, twin{}).outcomes[len(s.minutes)-1]
			if len(got.faults) > 0 || math.Abs(got.held-c.coins) > smallQuantity {
				t.Errorf("at %v, seed %d: %s %q, want %v coins", c.price, s.seed, got, got.faults, c.coins)
			}
		}
	}
}

// journalLot is what a lot holds according to the exchange's journal.
type journalLot struct{ held, cost float64 }

// take takes out up to a quantity at the average cost.
func (l *journalLot) take(most float64) (quantity, cost float64) {
	if quantity = min(most, l.held); quantity > 0 {
		cost = l.cost * quantity / l.held
	}
	l.held, l.cost = l.held-quantity, l.cost-cost
	return quantity, cost
}

// realizedInJournal returns the profit that the fills have realized at the average cost of their lots, by minute. Dust can count in
// another minute than in the book, so its cost is the tolerance.
func (r *storyRun) realizedInJournal() (byMinute map[exchange.Micros]float64, tolerance float64) {
	lots, numbers := make(map[int]*journalLot), make(map[int]int64)
	var dust journalLot
	byMinute, tolerance = make(map[exchange.Micros]float64), 0.01
	for _, p := range r.owned {
		held := r.ownedBy(p.Number)
		lots[p.Lot], numbers[p.Lot] = &journalLot{held, held * r.paid}, p.Number
	}
	for _, e := range r.filled {
		id, err := trader.ParseOrderID(e.ClientOrderID)
		r.must(err)
		lot := cmp.Or(lots[id.Lot], new(journalLot))
		if numbers[id.Lot] != id.Number && lot.held < smallQuantity {
			dust.held, dust.cost, *lot = dust.held+lot.held, dust.cost+lot.cost, journalLot{}
		}
		lots[id.Lot], numbers[id.Lot] = lot, id.Number
		price, quantity, fee := e.Price.InexactFloat64(), e.Quantity.InexactFloat64(), e.Commission.InexactFloat64()
		if e.Side == exchange.Buy { // the fee is in the asset that is received
			lot.held, lot.cost = lot.held+quantity-fee, lot.cost+price*quantity
			continue
		}
		profit := price*quantity - fee
		for _, from := range slices.Concat([]*journalLot{lot, &dust}, sortedValues(lots)) {
			if from.held > 0 && from.held < smallQuantity {
				tolerance += math.Abs(from.cost - from.held*price)
			}
			taken, cost := from.take(quantity)
			quantity, profit = quantity-taken, profit-cost
		}
		byMinute[e.Time/exchange.Minute] += profit
	}
	return byMinute, tolerance
}

func sortedValues[K cmp.Ordered, V any](m map[K]V) (values []V) {
	for _, key := range slices.Sorted(maps.Keys(m)) {
		values = append(values, m[key])
	}
	return values
}

// differsFromJournal reports whether the realized profit of any minute so far differs from the journal's.
func (r *storyRun) differsFromJournal() bool {
	positions := maps.Clone(r.positions)
	for _, p := range r.owner.Positions() { // a partial fill waits for the next step
		positions[p.Number] = p
	}
	differences, tolerance := r.realizedInJournal()
	for _, b := range strategy.Bookings(sortedValues(positions)) {
		differences[b.Time/exchange.Minute] -= b.Realized.InexactFloat64()
	}
	return slices.ContainsFunc(sortedValues(differences), func(d float64) bool { return math.Abs(d) > tolerance })
}
