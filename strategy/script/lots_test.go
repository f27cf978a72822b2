package script_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/strategytest"
)

// planForLots returns the plan of a script while lots 0 and 2 hold coins.
func planForLots(t *testing.T, source string) strategy.Plan {
	t.Helper()
	in, bought := input(40, 1000*minute), strategytest.Order(exchange.Buy, 0, strategy.Closed, "0.5", "100", "100")
	in.Positions = []*strategy.Position{strategytest.Position(0, bought), strategytest.Position(2, bought)}
	plan, err := strategytest.New(t, local(t, "timeframe = \"1m\"\nwarmup = 40\n"+source), strategytest.Market("0.52")).Decide(&in)
	if err != nil {
		t.Fatal(err)
	}
	return plan
}

func TestSellWarnsIfItLeavesOtherLots(t *testing.T) {
	for orders, warns := range map[string]bool{
		"sell()": true, "sell(stop = 0.4)": true, "sell(lot = 0)": false, "sell(None, None, 0)": false, "[sell(), sell(lot = 2)]": false,
	} {
		plan := planForLots(t, "def decide(m):\n    return "+orders)
		if (plan.Warning != nil) != warns || warns && len(plan.Orders)+len(plan.Stops) != 1 {
			t.Errorf("%s: plan %+v; want a warning: %t", orders, plan, warns)
		}
	}
	for orders, want := range map[string]int{
		"buy(10, lot = 1), sell()": 1, "buy(10, None, None, len(m.lots)), sell(stop = 1)": 1,
		"buy(10, lot = 0), sell()": 0, "buy(10, lot = 1), sell(lot = 0)": 0,
	} {
		if got := script.Warnings(strategy.Script{Source: "def decide(m):\n    return [" + orders + "]"}); len(got) != want {
			t.Errorf("%s: warnings %v, want %d", orders, got, want)
		}
	}
}

func TestExitAndTrailApplyToAllLots(t *testing.T) {
	plan := planForLots(t, "entry = False\nexit = close > 0\ntrail = close * 0.9")
	var sold, raised []int
	for _, o := range plan.Orders {
		sold = append(sold, o.Lot)
	}
	for _, s := range plan.Stops {
		raised = append(raised, s.Lot)
	}
	if want := []int{0, 2}; !slices.Equal(sold, want) || !slices.Equal(raised, want) {
		t.Errorf("lots %v are sold, and %v get a stop; want %v", sold, raised, want)
	}
}

// 10 coins at 1 are left, and 10 are bought at 2. Leg 100 renews the position, and buys 20 more at the market price, 1.99.
func TestEntryIsThePriceOfWhatIsHeld(t *testing.T) {
	_, got := tradeBy(t, `
def decide(m):
    print(m.held, m.entry)
    return {0: buy(quantity = 50), 50: sell(quantity = 40, price = 1.9), 10: buy(quantity = 10, price = 2, leg = 1),
            20: buy(quantity = 20, price = 2, leg = 100)}.get(m.held)
`, "1 1 1  1 1 1  2 2 1.99  1.99 1.99 1.99  1.99 1.99")
	if want := []string{"0.0 None", "50.0 1.0", "10.0 1.0", "20.0 1.5", "40.0 1.7449999999999999"}; !slices.Equal(got, want) {
		t.Errorf("printed %q, want %q", got, want)
	}
}

// Leg 1 has sold 30 of 60 coins.
func TestSaleInAFinishedLegWarnsUnlessItIsARepetition(t *testing.T) {
	const market = "0"
	for _, test := range []struct{ soldAt, orders, want string }{
		{"0.6", "sell(30, 0.6, leg = 1)", ""},
		{"0.6", "sell(30.04, 0.59996, leg = 1)", ""},
		{"0.6", "sell(30, 0.5, leg = 1)", ""}, // the exchange has raised the limit
		{"0.6", "sell(45, 0.7, leg = 1)", ""},
		{"0.6", "sell(30, 0.7, leg = 2)", ""},
		{"0.6", "sell(price = 0.7, leg = 1)", ""},
		{"0.6", "sell(m.held / 2, 0.6, leg = 1)", ""},
		{"0.6", "sell(30.04, 0.7, leg = 1)", "has no effect"},
		{"0.6", "sell(20, 0.55, leg = 1)", "has no effect"},
		{"0.6", "sell(20, leg = 1)", "has no effect"},
		{"0.6", "sell(m.held, 0.7, leg = 1)", "leaves coins"},
		{market, "sell(20, 0.7, leg = 1)", "has no effect"},
		{market, "sell(m.held / 2, leg = 1)", ""},
		{market, "sell(m.held, leg = 1)", "leaves coins"},
		{market, "sell(30, leg = 1), sell(price = 0.7, leg = 2)", ""},
	} {
		in := input(40, 1000*minute)
		in.Positions = []*strategy.Position{strategytest.Position(0,
			strategytest.Order(exchange.Buy, 0, strategy.Closed, "0.5", "60", "60"),
			strategytest.Order(exchange.Sell, 1, strategy.Closed, test.soldAt, "30", "30"))}
		definition := local(t, "timeframe = \"1m\"\nwarmup = 40\ndef decide(m):\n    return ["+test.orders+"]")
		plan, err := strategytest.New(t, definition, strategytest.Market("0.52")).Decide(&in)
		if err != nil {
			t.Fatal(err)
		}
		if got := plan.Warning; (got == nil) != (test.want == "") || !strings.Contains(fmt.Sprint(got), test.want) {
			t.Errorf("%s after a sale at %s: warning %v, want %q", test.orders, test.soldAt, got, test.want)
		}
	}
}
