package trader

import (
	"math/rand/v2"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
)

// emptyLedger returns a ledger for XRPUSDT at a price of 1, with a budget of 1,000.
func emptyLedger(t *testing.T) *ledger {
	t.Helper()
	symbol, err := sim.SymbolFor("XRPUSDT")
	if err != nil {
		t.Fatal(err)
	}
	e := &env{policy: policyOf(&strategy.Definition{}), settings: strategy.DefaultSettings("test"), market: strategy.Market{Symbol: symbol}}
	e.now, e.tick, e.price, e.settings.Status = exchange.Hour, exchange.MustParseUnits("1"), one, strategy.On
	return newLedger(e, strategy.BookState{}, nil)
}

func TestLedgerConservesCoinsAndCash(t *testing.T) {
	for seed := range uint64(50) {
		l, random := emptyLedger(t), rand.New(rand.NewPCG(seed, 0))
		var coins, cash int64
		for id := range int64(100) {
			lot, quantity, price := random.IntN(3), 1+random.Int64N(20), 1+random.Int64N(5)
			fill := exchange.Fill{TradeID: id, Side: exchange.Buy, Price: decimal.New(price, 0), Quantity: decimal.New(quantity, 0)}
			switch p, choice := l.positions.ofLot(lot), random.IntN(8); {
			case p == nil:
				l.adopt(lot, l.now, fill.Quantity, decimal.New(quantity*price, 0))
				coins, cash = coins+quantity, cash-quantity*price
			case choice == 0:
				l.end(p)
			case choice == 1:
				l.carryOver(p, l.state.NextNumber, l.now)
			case choice == 2:
				l.takeRemainder(p)
			case choice == 3:
				l.mergeDust()
			default:
				if choice < 6 && p.Held.GreaterThan(fill.Quantity) {
					fill.Side, quantity = exchange.Sell, -quantity
				}
				l.applyFills(p, new(strategy.Order), []exchange.Fill{fill, fill})
				coins, cash = coins+quantity, cash-quantity*price
			}
			l.updateTotals()
			profit := l.state.RemainderCost.Neg()
			for p := range l.positions.all {
				profit = profit.Add(p.Profit())
			}
			if got := l.state.Totals; !got.Held.Equal(decimal.New(coins, 0)) || !got.Cash.Equal(decimal.New(cash, 0)) || !profit.Equal(got.Cash) {
				t.Fatalf("seed %d, step %d: %s coins, cash %s, by position %s; want %d and %d", seed, id, got.Held, got.Cash, profit, coins, cash)
			}
		}
	}
}

func TestLedgerWritesOffOnlyCoinsMissingInTwoReads(t *testing.T) {
	l := emptyLedger(t)
	p := l.adopt(0, l.now, parseDecimal("100"), parseDecimal("100"))
	l.markShortage(p)
	for _, read := range []struct{ missing, wantHeld string }{{"20", "100"}, {"30", "80"}} {
		l.applyBalance(parseDecimal("50"), parseDecimal(read.missing))
		if l.writeOff(p); p.Held.String() != read.wantHeld || p.unsold(nil).String() != "50" {
			t.Errorf("with %s missing: %s held and %s for sale, want %s and 50", read.missing, p.Held, p.unsold(nil), read.wantHeld)
		}
	}
}

func TestLatePurchaseKeepsItsOwnPriceInTheRemainder(t *testing.T) {
	l := emptyLedger(t)
	p := l.open(0)
	fill := func(side exchange.Side, price int64) {
		l.now += exchange.Minute
		f := exchange.Fill{Side: side, Price: decimal.New(price, 0), Quantity: decimal.New(100, 0), Time: l.now}
		p.Orders = append(p.Orders, strategy.Order{State: strategy.Closed, Order: exchange.Order{Side: side, Status: exchange.Filled,
			ExecutedQuantity: f.Quantity, QuoteQuantity: f.Price.Mul(f.Quantity), Time: l.now, UpdateTime: l.now}})
		l.applyFills(p, &p.Orders[len(p.Orders)-1], []exchange.Fill{f})
	}
	fill(exchange.Buy, 3)
	fill(exchange.Sell, 2)
	l.end(p)
	l.open(0)
	fill(exchange.Buy, 1)
	l.settleLate(p)
	if price := l.state.RemainderPrice(); !price.Equal(one) || p.Profit().String() != "-100" {
		t.Errorf("the remainder's price is %s and the position's profit %s, want 1 and -100", price, p.Profit())
	}
}
