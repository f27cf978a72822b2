package strategy_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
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

// deal is a perpetual's position without fees, with the fills that an exchange has made for it.
type deal struct {
	position strategy.Position
	fills    []exchange.Fill // one for each order
}

// drawDeal returns a closed position whose limit sale fills in part between its entries. As in the trader, that sale is cancelled only
// after the next addition.
func drawDeal(r *rand.Rand, symbol *exchange.Symbol) (k deal) {
	p := &k.position
	p.Terms = strategy.Terms{Short: r.IntN(2) == 0, Leverage: 1 + r.IntN(5)}
	fill := func(intent exchange.Side, quantity decimal.Decimal) *strategy.Order {
		f := exchange.Fill{Side: p.Mirror(intent), Quantity: quantity, Price: decimal.New(9000+r.Int64N(2000), -2)}
		f.OrderID, f.Time = int64(len(k.fills)+1), exchange.Minutes(len(k.fills)+1)
		k.fills = append(k.fills, f)
		p.Apply(&f, symbol)
		p.Orders = append(p.Orders, strategy.Order{Terms: p.Terms, State: strategy.Closed, Order: exchange.Order{
			ID: f.OrderID, Side: f.Side, Type: exchange.Market, Status: exchange.Filled, UpdateTime: f.Time,
			ExecutedQuantity: quantity, QuoteQuantity: quantity.Mul(f.Price),
		}})
		return &p.Orders[len(p.Orders)-1]
	}
	for range 1 + r.IntN(5) {
		if p.Held.IsPositive() && r.IntN(3) > 0 {
			sale := fill(exchange.Sell, p.Held.Mul(decimal.New(1+r.Int64N(8), -1)).Truncate(3))
			sale.Type, sale.Status = exchange.Limit, exchange.Canceled
			sale.UpdateTime += exchange.Minute + exchange.Second
		}
		fill(exchange.Buy, decimal.New(1+r.Int64N(20), 0))
	}
	p.End = fill(exchange.Sell, p.Held).UpdateTime
	return k
}

func TestBookingsOfAdditionsAfterSalesEqualTheExchanges(t *testing.T) {
	symbol, err := sim.SymbolFor("SOLUSDT.P")
	if err != nil {
		t.Fatal(err)
	}
	near := func(a, b decimal.Decimal) bool { return a.Sub(b).Abs().LessThan(decimal.New(1, -6)) }
	for seed := range uint64(200) {
		k := drawDeal(rand.New(rand.NewPCG(seed, 0)), &symbol)
		p, profits := &k.position, sim.Realized(k.fills)
		bookings := strategy.Bookings([]*strategy.Position{p})
		var realized, cash, size decimal.Decimal
		for i, f := range k.fills {
			quantity := strategy.Terms{Short: f.Side == exchange.Sell}.Signed(f.Quantity)
			size, cash = size.Add(quantity), cash.Sub(quantity.Mul(f.Price))
			realized = realized.Add(profits[i])
			o := &p.Orders[i]
			if !o.Opens() && !near(p.Realized(o), profits[i]) {
				t.Errorf("seed %d: order %d has realized %s, want %s", seed, i, p.Realized(o), profits[i])
			}
			if o.Status == exchange.Canceled { // the time of its fill is not stored
				continue
			}
			var sum strategy.Amounts
			for _, b := range bookings {
				if b.Time <= f.Time {
					sum = sum.Sub(strategy.Amounts{}.Sub(b.Amounts))
				}
			}
			if profit := cash.Add(size.Mul(f.Price)); !sum.Held.Equal(size) || !near(sum.Realized, realized) || !near(sum.Profit(f.Price), profit) {
				t.Errorf("seed %d: after fill %d, the bookings add up to %+v, want %s held, %s realized and a profit of %s",
					seed, i, sum, size, realized, profit)
			}
		}
	}
}
