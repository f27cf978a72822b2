package checkertest_test

import (
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// basketRun has two symbols, each of which buys for 100 in the basket top.
type basketRun struct {
	*checkertest.Checker
	symbols []exchange.Symbol
}

func newBasketRun(t *testing.T) basketRun {
	var r basketRun
	for _, name := range []string{"XRPUSDT", "ADAUSDT"} {
		s, err := sim.SymbolFor(name)
		if err != nil {
			t.Fatal(err)
		}
		r.symbols = append(r.symbols, s)
	}
	cfg := checkertest.DefaultConfig(r.symbols)
	cfg.LogRecorded = true
	r.Checker, _ = checkertest.New(cfg)
	for _, s := range r.symbols {
		r.RecordAssignment(1, s.Name, "n1", 1, 1)
	}
	return r
}

func (r basketRun) order(symbol int) strategy.Order {
	name := r.symbols[symbol].Name
	id := trader.OrderID{Prefix: trader.Prefix("abcde", 1, name, "top"), Side: exchange.Buy, Attempt: 1}
	return strategy.Order{State: strategy.Pending, SendBy: 10, Order: exchange.Order{
		Symbol: name, ID: 1, ClientID: id.String(), Side: exchange.Buy, Type: exchange.Limit, Price: dec("1"), OriginalQuantity: dec("100"),
	}}
}

func (r basketRun) log(symbol int) {
	o := r.order(symbol)
	r.RecordStep(&strategy.Step{BookState: strategy.BookState{Symbol: o.Symbol, Book: "top", Revision: 1}, Orders: []string{o.ClientID},
		Positions: []*strategy.Position{{Orders: []strategy.Order{o}}}}, nil)
}

func (r basketRun) journal(symbol int, event sim.JournalEvent, status exchange.Status) {
	r.journalOrder(r.order(symbol), event, status)
}

// addSafetyOrder logs and places a second order of a symbol's position.
func (r basketRun) addSafetyOrder(symbol int) {
	first, o := r.order(symbol), r.order(symbol)
	id := trader.OrderID{Prefix: trader.Prefix("abcde", 1, o.Symbol, "top"), Side: exchange.Buy, Leg: 1, Attempt: 1}
	o.ID, o.ClientID = 2, id.String()
	o.Leg = 1
	r.RecordStep(&strategy.Step{BookState: strategy.BookState{Symbol: o.Symbol, Book: "top", Revision: 2}, Orders: []string{o.ClientID},
		Positions: []*strategy.Position{{Orders: []strategy.Order{first, o}}}}, nil)
	r.journalOrder(o, sim.JournalOrder, exchange.New)
}

func (r basketRun) journalOrder(o strategy.Order, event sim.JournalEvent, status exchange.Status) {
	r.RecordEntry(sim.JournalEntry{Time: 5, Event: event, Symbol: o.Symbol, OrderID: o.ID, ClientOrderID: o.ClientID, OrderListID: exchange.NoList,
		Side: o.Side, Type: o.Type, Price: o.Price, Quantity: o.OriginalQuantity, Status: status, UserAgent: "hedgehog/dev (n1)"})
}

func TestBasketBeyondItsLimitsIsFound(t *testing.T) {
	for name, tt := range map[string]struct {
		before, after func(basketRun) // the log takes the second order
		want          []checkertest.Rule
	}{
		"within": {},
		"places": {
			before: func(r basketRun) { r.RecordBasket("top", 1, dec("200"), false) },
			want:   []checkertest.Rule{checkertest.BasketPlaces},
		},
		"budget": {
			before: func(r basketRun) { r.RecordBasket("top", 2, dec("199"), false) },
			want:   []checkertest.Rule{checkertest.BasketBudget},
		},
		"lowered later": {after: func(r basketRun) { r.RecordBasket("top", 1, dec("100"), false) }},
		"place is freed": {before: func(r basketRun) {
			r.RecordBasket("top", 1, dec("100"), false)
			r.journal(0, sim.JournalCancel, exchange.Canceled)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newBasketRun(t)
			r.RecordBasket("top", 2, dec("200"), false)
			r.log(0)
			r.journal(0, sim.JournalOrder, exchange.New)
			if tt.before != nil {
				tt.before(r)
			}
			r.log(1)
			if tt.after != nil {
				tt.after(r)
			}
			r.journal(1, sim.JournalOrder, exchange.New)
			if v, n := r.Violations(), r.Counts(); !slices.Equal(brokenRules(v), tt.want) || n.BasketOpens != 2 || n.BasketFull != 1 {
				t.Errorf("violations:\n%s\nand %+v; want %v, two opened symbols, and one full basket", formatViolations(v), n, tt.want)
			}
		})
	}
}

// Both symbols have bought for 100 when the first one adds a safety order for 100.
func TestDealsOfABasketMayUseTheBudgetWithWhichTheLatestHasBegun(t *testing.T) {
	exceeded := []checkertest.Rule{checkertest.BasketBudget}
	for name, tt := range map[string]struct {
		deals   bool
		budgets [3]string // before each of the orders
		want    []checkertest.Rule
	}{
		"lowered after both began": {true, [3]string{"300", "300", "200"}, nil},
		"another strategy":         {false, [3]string{"300", "300", "200"}, exceeded},
		"no room for the second":   {true, [3]string{"300", "200", "200"}, exceeded},
		"never enough":             {true, [3]string{"299", "299", "200"}, exceeded},
	} {
		t.Run(name, func(t *testing.T) {
			r := newBasketRun(t)
			for symbol := range r.symbols {
				r.RecordBasket("top", 2, dec(tt.budgets[symbol]), tt.deals)
				r.log(symbol)
				r.journal(symbol, sim.JournalOrder, exchange.New)
			}
			r.RecordBasket("top", 2, dec(tt.budgets[2]), tt.deals)
			r.addSafetyOrder(0)
			if v := r.Violations(); !slices.Equal(brokenRules(v), tt.want) {
				t.Errorf("violations:\n%s\nwant %v", formatViolations(v), tt.want)
			}
		})
	}
}
