package checkertest

import (
	"fmt"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
)

func TestOnlySalesThatCannotBothExecuteCountOnce(t *testing.T) {
	type sale struct{ sole, unlocked bool }
	for name, c := range map[string]struct {
		sales []sale // of one coin each
		want  int64  // coins that they can sell together
	}{
		"a repeated stop and its successor":        {[]sale{{true, true}, {false, true}}, 1},
		"a late limit sale beside its stop":        {[]sale{{true, false}, {false, true}}, 1},
		"the same in an account with other coins":  {[]sale{{false, false}, {false, true}}, 2},
		"a late limit sale beside another":         {[]sale{{true, false}, {false, false}}, 2},
		"a late limit sale beside a doubled stop":  {[]sale{{true, false}, {false, true}, {false, true}}, 2},
		"two stops, neither of which was repeated": {[]sale{{false, true}, {false, true}}, 2},
	} {
		s, p := symbolState{intents: make(map[string]*strategy.Order)}, position{}
		for i, sale := range c.sales {
			e := sim.JournalEntry{ClientOrderID: fmt.Sprint(i), Side: exchange.Sell, Quantity: decimal.NewFromInt(1), OrderListID: exchange.NoList}
			p.orders = append(p.orders, &order{JournalEntry: e, status: exchange.New, unreserved: sale.unlocked})
			s.intents[e.ClientOrderID] = &strategy.Order{Sole: sale.sole}
		}
		if got := openSells(p.orders).Sub(s.soleSales(&p)); !got.Equal(decimal.NewFromInt(c.want)) {
			t.Errorf("%s: they sell %s, want %d", name, got, c.want)
		}
	}
}
