package strategy_test

import (
	"fmt"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

func TestBookings(t *testing.T) {
	n := decimal.NewFromInt
	order := func(at exchange.Micros, side exchange.Side, quantity, value int64) strategy.Order {
		return strategy.Order{State: strategy.Closed, Order: exchange.Order{Side: side, ExecutedQuantity: n(quantity), QuoteQuantity: n(value), UpdateTime: at}}
	}
	buy := order(2, exchange.Buy, 10, 100)
	for name, test := range map[string]struct {
		position strategy.Position
		want     map[exchange.Micros]string // cash, held, realized, commission, BNB, closed and won
	}{
		"two sales, with fees in the quote asset": {
			strategy.Position{Start: 1, Since: 2, End: 4, Bought: n(10), Cost: n(110), Sold: n(10), Income: n(135),
				Orders: []strategy.Order{buy, order(3, exchange.Sell, 5, 100), order(4, exchange.Sell, 5, 50)}},
			map[exchange.Micros]string{2: "-110 10 0 10 0 0 0", 3: "90 -5 35 10 0 0 0", 4: "45 -5 -10 5 0 1 1"},
		},
		"open after a sale, with fees in BNB": {
			strategy.Position{Start: 1, Since: 2, Bought: n(10), Cost: n(100), Sold: n(4), Income: n(50), Held: n(6),
				Fees: map[string]decimal.Decimal{"BNB": n(3)}, Orders: []strategy.Order{buy, order(3, exchange.Sell, 4, 50)}},
			map[exchange.Micros]string{2: "-100 10 0 0 2 0 0", 3: "50 -4 10 0 1 0 0"},
		},
		"the BNB ran out before the sale": {
			strategy.Position{Start: 1, Since: 2, Bought: n(10), Cost: n(100), Sold: n(4), Income: n(49), Held: n(6),
				Fees: map[string]decimal.Decimal{"BNB": n(3)}, Orders: []strategy.Order{buy, order(3, exchange.Sell, 4, 50)}},
			map[exchange.Micros]string{2: "-100 10 0 0 3 0 0", 3: "49 -4 9 1 0 0 0"},
		},
		"withdrawn": {
			strategy.Position{Start: 1, Since: 2, End: 9, Bought: n(10), Cost: n(100), Sold: n(10), Withdrawn: n(10), Income: n(80), Orders: []strategy.Order{buy}},
			map[exchange.Micros]string{2: "-100 10 0 0 0 0 0", 9: "80 -10 -20 0 0 1 0"},
		},
		"adopted": {
			strategy.Position{Start: 1, Since: 5, Bought: n(10), Cost: n(100), Held: n(10)},
			map[exchange.Micros]string{5: "-100 10 0 0 0 0 0"},
		},
		"sells the dust of other positions": {
			strategy.Position{Start: 5, Since: 5, End: 6, Bought: n(1), Cost: n(10), Sold: n(1), Income: n(10), Orders: []strategy.Order{order(6, exchange.Sell, 1, 10)}},
			map[exchange.Micros]string{6: "10 -1 0 0 0 1 0"},
		},
	} {
		sums, got := make(map[exchange.Micros]strategy.Amounts), make(map[exchange.Micros]string)
		for _, b := range strategy.Bookings([]*strategy.Position{&test.position}) {
			a := sums[b.Time].Sub(strategy.Amounts{}.Sub(b.Amounts))
			sums[b.Time], got[b.Time] = a, fmt.Sprint(a.Cash, a.Held, a.Realized, a.Commission, a.Fees["BNB"], a.Closed, a.Won)
		}
		if fmt.Sprint(got) != fmt.Sprint(test.want) {
			t.Errorf("%s: %v, want %v", name, got, test.want)
		}
	}
}
