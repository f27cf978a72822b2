package dca_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
)

// journal has what an exchange has booked for a perpetual.
type journal struct {
	fills                        []exchange.Fill
	realized, fees, funding      decimal.Decimal
	size, notional, largestValue decimal.Decimal
	addedAfterSale               int
}

// sumUp computes the other fields from the fills.
func (j *journal) sumUp() {
	fills, hasSold := j.fills, false
	for i, profit := range sim.Realized(fills) {
		f := &fills[i]
		j.realized, j.fees = j.realized.Add(profit), j.fees.Add(f.Commission)
		if f.Side != fills[0].Side {
			j.notional = j.notional.Sub(j.notional.Mul(f.Quantity).Div(j.size))
			j.size = j.size.Sub(f.Quantity)
			hasSold = j.size.IsPositive()
			continue
		}
		if hasSold {
			j.addedAfterSale++
		}
		j.size, j.notional = j.size.Add(f.Quantity), j.notional.Add(f.Quantity.Mul(f.Price))
		j.largestValue, hasSold = decimal.Max(j.largestValue, j.notional), false
	}
}

// In a thin market, a sale fills in part, and safety orders follow it.
func TestPartlyFilledSalesEqualTheJournal(t *testing.T) {
	near := func(x, y decimal.Decimal) bool { return x.Sub(y).Abs().LessThan(d("0.0001")) }
	for _, side := range []int{1, -1} {
		addedAfterSale := 0
		for seed := range uint64(10) {
			r := rand.New(rand.NewPCG(seed, 2))
			b := futuresBot{side: count(side), leverage: count(3), fee: d("0.0005"), first: one, count: 4, deviation: d("0.002"),
				step: d("1.5"), volume: d("1.5"), profit: d("0.002")}
			trades, rates := jumpyMarket(r, 3000)
			for i := range trades[:len(trades)-5] { // no partial fill is left unstored at the end
				trades[i].Quantity = pick[exchange.Units](r, 1e7, 1e7, 1e8, 1e10)
			}
			var j journal
			positions := make(map[int64]*strategy.Position)
			c := b.config(rates)
			c.PartialFills = true
			c.Fill = func(f exchange.Fill) error { j.fills = append(j.fills, f); return nil }
			c.Funded = func(_ exchange.Micros, amount decimal.Decimal) { j.funding = j.funding.Add(amount) }
			c.Position = func(_ exchange.Micros, p *strategy.Position) { positions[p.Number] = p.Clone() }
			if _, err := backtest.Run(t.Context(), c, backtest.Memory(trades)); err != nil {
				t.Fatal(err)
			}
			j.sumUp()
			addedAfterSale += j.addedAfterSale

			var booked strategy.Amounts
			for _, b := range strategy.Bookings(slices.Collect(maps.Values(positions))) {
				booked = booked.Sub(strategy.Amounts{}.Sub(b.Amounts))
			}
			price := trades[len(trades)-1].Price.Decimal()
			unrealized := j.size.Mul(price).Sub(j.notional).Mul(b.side)
			profit := j.realized.Add(unrealized).Add(j.funding).Sub(j.fees)
			if !near(booked.Profit(price), profit) || !near(booked.Commission, j.fees) || !near(booked.Funding, j.funding) {
				t.Errorf("side %d, seed %d: profit %s, fees %s and funding %s; want %s, %s and %s",
					side, seed, booked.Profit(price), booked.Commission, booked.Funding, profit, j.fees, j.funding)
			}
			if margin := j.largestValue.Div(b.leverage); margin.GreaterThan(budget) {
				t.Errorf("side %d, seed %d: the margin reaches %s", side, seed, margin)
			}
		}
		if addedAfterSale < 20 {
			t.Errorf("side %d: %d additions have followed a sale, want at least 20", side, addedAfterSale)
		}
	}
}
