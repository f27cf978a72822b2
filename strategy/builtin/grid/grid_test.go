package grid_test

import (
	"encoding/json"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/grid"
	"hedgehog/strategy/strategytest"
)

func buying(lot int, price string) *strategy.Position {
	return strategytest.Position(lot, strategytest.Order(exchange.Buy, 0, strategy.Open, price, "500", "0"))
}

func bought(lot int, price string) *strategy.Position {
	return strategytest.Position(lot, strategytest.Order(exchange.Buy, 0, strategy.Closed, price, "500", "500"))
}

// selling returns a position that has bought a quantity, and offers it.
func selling(lot int, quantity, boughtAt, price string) *strategy.Position {
	return strategytest.Position(lot, strategytest.Order(exchange.Buy, 0, strategy.Closed, boughtAt, quantity, quantity),
		strategytest.Order(exchange.Sell, 0, strategy.Open, price, quantity, "0"))
}

func TestLotKeepsItsSaleAndOccupiesTheLevelBelowIt(t *testing.T) {
	type lots = []*strategy.Position
	for name, tt := range map[string]struct { // the grid buys at 0.40, 0.45, 0.50 and 0.55
		held lots
		plan string
	}{
		"the levels were closer": {held: lots{selling(1, "500", "0.49", "0.5")},
			plan: "1.0 sell 0.5, 2.0 buy 0.5 for 250, 0.0 buy 0.4 for 250"},
		"they were further apart": {held: lots{selling(1, "500", "0.42", "0.55")},
			plan: "1.0 sell 0.55, 5.0 buy 0.45 for 250, 0.0 buy 0.4 for 250"},
		"its own level has stayed": {held: lots{selling(0, "500", "0.4", "0.42")},
			plan: "0.0 sell 0.42, 2.0 buy 0.5 for 250, 1.0 buy 0.45 for 250"},
		"buy_above was on": {held: lots{selling(2, "500", "0.47", "0.55"), selling(3, "500", "0.47", "0.6")},
			plan: "2.0 sell 0.55, 3.0 sell 0.6, 1.0 buy 0.45 for 250, 0.0 buy 0.4 for 250"},
		"release 0.15 has repriced it to halfway between two lines": {held: lots{selling(3, "500", "0.375", "0.425")},
			plan: "3.0 sell 0.425, 2.0 buy 0.5 for 250, 1.0 buy 0.45 for 250, 0.0 buy 0.4 for 250"},
	} {
		g := strategytest.New(t, &grid.Definition, strategytest.Market("0.5"), "lower=0.4", "upper=0.6", "levels=4")
		plan := strategytest.Decide(t, g, strategy.Input{Price: strategytest.D("0.51"), Positions: tt.held})
		plan.Wake = strategy.Wake{}
		if got := strategytest.Format(plan); got != tt.plan {
			t.Errorf("%s: plan\n got %s\nwant %s", name, got, tt.plan)
		}
	}
}

func TestSaleThatWasRaisedToTheMinimumOrderReturnsWithMoreCoins(t *testing.T) {
	market := strategytest.Market("0.5")
	market.Symbol.Filters.MinNotional = strategytest.D("10")
	g := strategytest.New(t, &grid.Definition, market, "lower=0.4", "upper=0.6", "levels=4")
	for remainder, want := range map[string]string{"0": "0.0 sell 0.5,", "5": "0.0 sell 0.45,"} {
		in := strategy.Input{Price: strategytest.D("0.41"), Remainder: strategytest.D(remainder)}
		in.Positions = []*strategy.Position{selling(0, "20", "0.4", "0.5")}
		if got := strategytest.Format(strategytest.Decide(t, g, in)); !strings.HasPrefix(got, want) {
			t.Errorf("with a remainder of %s, the plan is %s, want %s", remainder, got, want)
		}
	}
}

func TestDecide(t *testing.T) {
	positions := func(p ...*strategy.Position) []*strategy.Position { return p }
	given := []string{"lower=0.4", "upper=0.6", "levels=4"} // buys at 0.40, 0.45, 0.50 and 0.55
	chosen := []string{"width=0.2", "levels=4"}             // the same around 0.5
	for _, tt := range []struct {
		name      string
		set       []string
		memory    string
		price     string
		positions []*strategy.Position
		plan      string
		remember  string
	}{
		{name: "buys at the levels below the price", set: given, price: "0.5",
			plan: "1.0 buy 0.45 for 250, 0.0 buy 0.4 for 250, wake above 0.5"},
		{name: "and at one more when the price has risen above it", set: given, price: "0.5001", positions: positions(buying(0, "0.4"), buying(1, "0.45")),
			plan: "2.0 buy 0.5 for 250, 1.0 buy 0.45 for 250, 0.0 buy 0.4 for 250, wake above 0.55"},
		{name: "sells one level higher", set: given, price: "0.449", positions: positions(buying(0, "0.4"), bought(1, "0.45")),
			plan: "1.0 sell 0.5, 0.0 buy 0.4 for 250, wake above 0.5"},
		{name: "keeps an order that the price has reached", set: given, price: "0.4499", positions: positions(buying(1, "0.45")),
			plan: "1.0 buy 0.45 for 250, 0.0 buy 0.4 for 250, wake above 0.5"},
		{name: "an order that is partly filled goes on buying", set: given, price: "0.47",
			positions: positions(strategytest.Position(1, strategytest.Order(exchange.Buy, 0, strategy.Open, "0.45", "500", "20"))),
			plan:      "1.0 buy 0.45 for 250, 0.0 buy 0.4 for 250, wake above 0.5"},
		{name: "sells positions of a grid that had more levels", set: given, price: "0.39", positions: positions(bought(7, "0.42")),
			plan: "7.0 sell 0.47, wake above 0.45"},
		{name: "a position of a higher range leaves its level free", set: given, price: "0.47", positions: positions(bought(1, "0.7")),
			plan: "1.0 sell 0.75, 5.0 buy 0.45 for 250, 0.0 buy 0.4 for 250, wake above 0.5"},
		{name: "that level keeps its order when the position is sold", set: given, price: "0.47", positions: positions(buying(5, "0.45")),
			plan: "5.0 buy 0.45 for 250, 0.0 buy 0.4 for 250, wake above 0.5"},
		{name: "a position occupies the nearest level", set: given, price: "0.47", positions: positions(bought(0, "0.43")),
			plan: "0.0 sell 0.48, 4.0 buy 0.4 for 250, wake above 0.5"},
		{name: "a position just outside the range occupies none", set: given, price: "0.41",
			positions: positions(bought(1, "0.37"), bought(2, "0.6")), plan: "1.0 sell 0.42, 2.0 sell 0.65, 0.0 buy 0.4 for 250, wake above 0.45"},
		{name: "the nearest levels get what former positions leave", set: given, price: "0.52", positions: positions(bought(3, "1.3")),
			plan: "3.0 sell 1.35, 2.0 buy 0.5 for 250, 1.0 buy 0.45 for 100, wake above 0.55"},
		{name: "and what those of a larger budget leave", set: given, price: "0.52", positions: positions(bought(3, "0.55")),
			plan: "3.0 sell 0.6, 2.0 buy 0.5 for 250, 1.0 buy 0.45 for 250, 0.0 buy 0.4 for 225"},
		{name: "a nearer level waits for the money of the farthest", set: given, price: "0.47",
			positions: positions(buying(0, "0.4"), bought(3, "1.5")), plan: "3.0 sell 1.55, wake above 0.5"},
		{name: "does not move an order of another grid above the price", set: given, price: "0.43", positions: positions(buying(1, "0.42")),
			plan: "0.0 buy 0.4 for 250, wake above 0.45"},
		{name: "chooses a range around the first price", set: chosen, price: "0.5",
			plan: "1.0 buy 0.45 for 250, 0.0 buy 0.4 for 250, wake below 0.4, wake above 0.5", remember: `"0.5"`},
		{name: "keeps that range", set: chosen, memory: `"0.5"`, price: "0.5999", positions: positions(buying(0, "0.4")),
			plan: "3.0 buy 0.55 for 250, 2.0 buy 0.5 for 250, 1.0 buy 0.45 for 250, 0.0 buy 0.4 for 250, wake below 0.4, wake above 0.6", remember: `"0.5"`},
		{name: "chooses another one when the price has left it and everything is sold", set: chosen, memory: `"0.5"`, price: "1", positions: positions(buying(0, "0.4")),
			plan: "1.0 buy 0.9 for 250, 0.0 buy 0.8 for 250, wake below 0.8, wake above 1", remember: `"1"`},
		{name: "chooses a range although something is held", set: chosen, price: "0.5", positions: positions(bought(1, "0.45")), // the range was given before
			plan: "1.0 sell 0.5, 0.0 buy 0.4 for 250, wake above 0.5", remember: `"0.5"`},
		{name: "but not before", set: chosen, memory: `"0.5"`, price: "0.3", positions: positions(bought(0, "0.4")),
			plan: "0.0 sell 0.45, wake above 0.45", remember: `"0.5"`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			in := strategy.Input{Price: strategytest.D(tt.price), Positions: tt.positions}
			if tt.memory != "" {
				var err error
				if in.Memory, err = grid.Definition.DecodeMemory([]byte(tt.memory)); err != nil {
					t.Fatal(err)
				}
			}
			if tt.remember == "" {
				tt.remember = "null"
			}
			plan := strategytest.Decide(t, strategytest.New(t, &grid.Definition, strategytest.Market("0.5"), tt.set...), in)
			if got := strategytest.Format(plan); got != tt.plan {
				t.Errorf("plan\n got %s\nwant %s", got, tt.plan)
			}
			if got, _ := json.Marshal(plan.Memory); string(got) != tt.remember {
				t.Errorf("memory %s, want %s", got, tt.remember)
			}
		})
	}
}

func TestNewRangeWarnsIfFormerPositionsUseTheBudget(t *testing.T) {
	g := strategytest.New(t, &grid.Definition, strategytest.Market("0.5"), "lower=0.4", "upper=0.6", "levels=4")
	type positions = []*strategy.Position // each has 500 coins, and the budget is 1000
	for name, tt := range map[string]struct {
		price string
		held  positions
		warns bool
	}{
		"nothing is left":          {"0.5", positions{bought(0, "1.99")}, true},
		"one order fits":           {"0.5", positions{bought(0, "1.5")}, false},
		"no level is below":        {"0.3", positions{bought(0, "1.99")}, false},
		"a new level has the rest": {"0.49", positions{bought(0, "1.5"), bought(2, "0.5")}, false},
	} {
		plan := strategytest.Decide(t, g, strategy.Input{Price: strategytest.D(tt.price), Positions: tt.held})
		if (plan.Warning != nil) != tt.warns {
			t.Errorf("%s: warning %v", name, plan.Warning)
		}
	}
}

func TestRefusedParameters(t *testing.T) {
	for _, tt := range []struct {
		name string
		set  []string
		want string
	}{
		{"the range is upside down", []string{"lower=0.6", "upper=0.4"}, "lower 0.6, upper 0.4: "},
		{"the range is empty", []string{"lower=0.6", "upper=0.6"}, "lower 0.6, upper 0.6: "},
		{"one end is missing", []string{"upper=0.6"}, "lower 0, upper 0.6: "},
		{"fees are higher than the distance of the levels", []string{"width=0.05", "levels=50"}, "levels 50: "},
		{"the levels are less than a tick apart", []string{"lower=0.5", "upper=0.505", "levels=60"}, "levels 60: "},
		{"the orders are too small", []string{"levels=100"}, "or fewer levels"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			_, err := strategytest.TryNew(&grid.Definition, strategytest.Market("0.5"), tt.set...)
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("error %v, want one with %q", err, tt.want)
			}
		})
	}
}

// coarse returns a grid that runs with a tick of 0.01, between 0.49 and 0.51 without other parameters. New settings with
// such levels would be refused, but the price can fall and the exchange can change the tick.
func coarse(t *testing.T, set ...string) strategy.Strategy {
	t.Helper()
	m := strategytest.Market("0")
	m.Symbol.Filters.TickSize = strategytest.D("0.01")
	return strategytest.New(t, &grid.Definition, m, append([]string{"lower=0.49", "upper=0.51"}, set...)...)
}

// Such a grid bought at one price with all its levels and sold at the same one, which took only the fees.
func TestGridWhoseLevelsFallOnOnePriceBuysNothing(t *testing.T) {
	g := coarse(t)
	in := strategy.Input{Price: strategytest.D("0.5"), Positions: []*strategy.Position{buying(1, "0.492"), bought(3, "0.496")}}
	if got := strategytest.Format(strategytest.Decide(t, g, in)); got != "3.0 sell 0.5" {
		t.Errorf("plan %s, want only the sale of what it holds", got)
	}
	in.Positions = nil
	const want = "levels 10: the distance between them, 0 USDT, does not cover the fees: want fewer levels or a wider range"
	if plan, err := g.Decide(&in); err == nil || err.Error() != want {
		t.Errorf("plan %s, error %v, want %s", strategytest.Format(plan), err, want)
	}
}

// A level with the price 0 would be a market order.
func TestGridWithoutAPriceBelowTheFirstTickBuysNothing(t *testing.T) {
	in := strategy.Input{Price: strategytest.D("0.01")}
	const want = "the lowest level would be at a price of 0 USDT: want a higher lower or a smaller width"
	if plan, err := coarse(t, "lower=0", "upper=0", "width=0.9", "levels=2").Decide(&in); err == nil || err.Error() != want {
		t.Errorf("plan %s, error %v, want %s", strategytest.Format(plan), err, want)
	}
}

func TestGridSellsAboveCostWhereItsLevelsAreTooClose(t *testing.T) {
	m := strategytest.Market("0") // the fee was lower when the grid has started
	g := strategytest.New(t, &grid.Definition, m, "lower=0.4995", "upper=0.5005")
	in := strategy.Input{Price: strategytest.D("0.4999"), Positions: []*strategy.Position{bought(4, "0.5")}}
	if got := strategytest.Format(strategytest.Decide(t, g, in)); !strings.HasPrefix(got, "4.0 sell 0.5011,") {
		t.Errorf("plan %s, want a sale at 0.5011, the lowest price that covers the fees", got)
	}
}

// The grid moved all its orders with each trade, because rounding had left no distance between its middle and its end.
func TestRangeDoesNotShrinkWithTheTick(t *testing.T) {
	m := strategytest.Market("0")
	g := strategytest.New(t, &grid.Definition, m, "width=0.03", "levels=20")
	in := strategy.Input{} // 20 levels, each a tick above the one below
	for _, price := range []string{"0.0663", "0.0664", "0.0682"} {
		in.Price = strategytest.D(price)
		in.Memory = strategytest.Decide(t, g, in).Memory
		if middle, _ := json.Marshal(in.Memory); string(middle) != `"0.0663"` {
			t.Errorf("at %s the middle of the range is %s, want 0.0663", price, middle)
		}
	}
}
