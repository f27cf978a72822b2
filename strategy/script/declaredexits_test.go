package script_test

import (
	"slices"
	"strings"
	"testing"

	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

func TestScriptDeclaresExits(t *testing.T) {
	const declaration = `exits(take_profit = {"1m": param("late", 0.1, 0, 1), "0m": 0.5}, stop_loss = 0.2)` + "\n"
	for _, rules := range []string{"entry, exit = True, False", "def decide(m): return buy(spend = 100)"} {
		got, _ := tradeBy(t, declaration+rules, "1 1 1  1 1 1.2  1 1 1  1.05 1.11 1")
		want := []string{"BUY FILLED 0/0", "SELL CANCELED 0/0.8", "SELL CANCELED 1.5/0", "SELL EXPIRED 0/0.8", "SELL FILLED 1.1/0"}
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Errorf("%s: orders %q, want %q", rules, got, want)
		}
	}
}

func TestVariableNamedExitsKeepsItsMeaning(t *testing.T) {
	got, _ := tradeBy(t, "exits = close > 1\nentry, exit = close == 1, exits", "1 1 1  1 1 2  2 2 2")
	if want := []string{"BUY FILLED 0/0", "SELL FILLED 0/0"}; !slices.Equal(got, want) {
		t.Errorf("orders %q, want %q", got, want)
	}
}

func TestInvalidExitsAreExplained(t *testing.T) {
	for call, want := range map[string]string{
		`exits(0.1)`:                        "name each argument",
		`exits(stop_loss = -0.1)`:           "stop_loss -0.1: want a fraction",
		`exits(stop_loss = close * 0.9)`:    "set stop, trail or target",
		`exits(stoploss = 0.1)`:             "stop_loss",
		`exits(trailing_stop = True)`:       "got True, want a fraction",
		`exits(take_profit = {"90": 0.02})`: `age "90": want a text with a unit`,
		`exits(take_profit = {90: 0.02})`:   `age 90: want a text with a unit`,
		`exits(take_profit = {"2h": -1})`:   "use max_age",
		`exits(max_age = "1h"); exits()`:    "call it once",
	} {
		_, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: "timeframe = 1\nentry, exit = True, False\n" + call}, nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", call, err, want)
		}
	}
}
