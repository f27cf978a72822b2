package trader

import (
	"fmt"
	"math"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

var (
	parseDecimal = decimal.RequireFromString
	one          = decimal.New(1, 0)
)

// heldAt100 returns a position that was bought at 100, and whose highest price was 110.
func heldAt100() *position {
	high := parseDecimal("110")
	return &position{storedHigh: high, Position: strategy.Position{
		Bought: one, Held: one, Cost: parseDecimal("100"),
		ExitState: strategy.ExitState{High: high},
	}}
}

func rulesAt(price string, exits strategy.Exits) exitRules {
	symbol := &exchange.Symbol{Filters: exchange.Filters{TickSize: one, StepSize: parseDecimal("0.01")}}
	return exitRules{Exits: &exits, symbol: symbol, env: &env{price: parseDecimal(price)}}
}

// A trade at which an exit is due must not be skipped.
func TestExitIsDueOnlyOutsideTheSkipRange(t *testing.T) {
	tenth := parseDecimal("0.1")
	for _, tt := range []struct {
		exits       strategy.Exits
		before, due string
		want        strategy.ExitReason
	}{
		{strategy.Exits{StopLoss: tenth}, "90.00000001", "90", strategy.ExitStopLoss},
		{strategy.Exits{TrailingStop: tenth}, "99.00000001", "99", strategy.ExitTrailingStop},
		{strategy.Exits{TakeProfit: tenth}, "109.99999999", "110", strategy.ExitTakeProfit},
	} {
		for price, want := range map[string]strategy.ExitReason{tt.before: "", tt.due: tt.want} {
			p, rules := heldAt100(), rulesAt(price, tt.exits)
			q := skipRange{high: math.MaxInt64, highest: math.MaxInt64, until: Never}
			rules.narrow(&q, p)
			units, _ := exchange.UnitsOf(rules.price)
			if got, skipped := rules.due(p), q.low <= units && units <= q.high; got != want || skipped != (want == "") {
				t.Errorf("%s at %s: exit %q, want %q; skipped: %t", tt.want, price, got, want, skipped)
			}
		}
	}
}

func TestHighIsStoredWhenTheStopHasMovedByATenth(t *testing.T) {
	for _, tt := range []struct {
		price, high string
		store       bool
	}{{"105", "110", false}, {"111.1", "111.1", false}, {"111.2", "111.2", true}} {
		p := heldAt100()
		store := rulesAt(tt.price, strategy.Exits{TrailingStop: parseDecimal("0.1")}).trackHigh(p)
		if store != tt.store || p.High.String() != tt.high {
			t.Errorf("at %s: high %s, stored %t, want %s and %t", tt.price, p.High, store, tt.high, tt.store)
		}
	}
}

func TestRangeHitsTheStopAsItRestsAtTheExchange(t *testing.T) {
	rules := rulesAt("100", strategy.Exits{StopLoss: parseDecimal("0.055"), TakeProfit: parseDecimal("0.1")})
	for _, tt := range []struct {
		low, high string
		want      bool
	}{{"94", "110", true}, {"94.5", "110", false}, {"94", "109", false}} {
		if stop, ok := rules.hitsBoth(heldAt100(), parseDecimal(tt.low), parseDecimal(tt.high)); ok != tt.want || stop.String() != "94" {
			t.Errorf("from %s to %s: stop %s, both hit %t, want 94 and %t", tt.low, tt.high, stop, ok, tt.want)
		}
	}
}

func TestLevelsHaveEveryExitAndDoNotAllocate(t *testing.T) {
	tenth := parseDecimal("0.1")
	p, rules := heldAt100(), rulesAt("100", strategy.Exits{StopLoss: tenth, TrailingStop: tenth, TakeProfit: tenth, MaxAge: strategy.Duration(time.Hour)})
	var l exitLevels
	if n := testing.AllocsPerRun(10, func() { l = rules.levels(p, 0) }); n != 0 {
		t.Errorf("%v allocations, want none", n)
	}
	got := fmt.Sprint(l.stopLoss.price, l.trailingStop.price, l.takeProfit.price)
	if got != "90 99 110" || l.maxAge.deadline != exchange.Hour {
		t.Errorf("prices %s and deadline %d, want 90 99 110 and an hour", got, l.maxAge.deadline)
	}
}

func TestRestOfAPartlyFilledTakeProfitIsNotSoldAtMarket(t *testing.T) {
	target := func(state strategy.OrderState, filled string) strategy.Order {
		return strategy.Order{Leg: strategy.ProfitLeg, State: state, Order: exchange.Order{
			Side: exchange.Sell, Type: exchange.Limit, Price: parseDecimal("120"),
			OriginalQuantity: one, ExecutedQuantity: parseDecimal(filled),
		}}
	}
	ownSale := target(strategy.Open, "0")
	ownSale.Leg = 0
	for _, tt := range []struct {
		name   string
		orders []strategy.Order
		want   strategy.ExitReason
	}{
		{"ended after a fill", []strategy.Order{target(strategy.Closed, "0.4")}, ""},
		{"ended without a fill", []strategy.Order{target(strategy.Closed, "0")}, strategy.ExitTakeProfit},
		{"still open above the target", []strategy.Order{target(strategy.Open, "0.4")}, strategy.ExitTakeProfit},
		{"the strategy sells above the target", []strategy.Order{target(strategy.Closed, "0.4"), ownSale}, strategy.ExitTakeProfit},
	} {
		p := heldAt100()
		p.Orders = tt.orders
		got := rulesAt("110", strategy.Exits{TakeProfit: parseDecimal("0.1")}).due(p)
		if got != tt.want {
			t.Errorf("%s: exit %q, want %q", tt.name, got, tt.want)
		}
	}
}
