package script_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

// explainAt returns a script's explanation at 03:00, after hourly candles that opened at 10 and closed at 8, 9 and 12.
func explainAt(t *testing.T, source string, held ...*strategy.Position) strategy.Explanation {
	t.Helper()
	definition, err := script.Local(t.Context(), strategy.Script{Name: "test", Source: "timeframe = '1h'\nexit = False\n" + source}, nil)
	if err != nil {
		t.Fatal(err)
	}
	s, err := definition.New(strategy.Market{Budget: decimal.New(100, 0)}, nil)
	if err != nil {
		t.Fatal(err)
	}
	closes := []float64{8, 9, 12}
	in := &strategy.Input{Price: decimal.New(12, 0), Positions: held,
		Candles: []strategy.Candles{{Open: []float64{10, 10, 10}, High: closes, Low: closes, Close: closes, Volume: closes, Time: 3 * exchange.Hour}}}
	plan, err := s.Decide(in)
	if err != nil {
		t.Fatal(err)
	}
	return s.(strategy.Explainer).Explain(in, plan)
}

func outline(terms []strategy.Term) string {
	var lines []string
	for _, t := range terms {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s%s: %s %s", strings.Repeat("-", t.Depth), t.Text, t.Value, t.Detail)))
	}
	return strings.Join(lines, " / ")
}

func TestConditionsAreExplainedAsWritten(t *testing.T) {
	for _, tt := range [][2]string{
		{"entry = close>open and close < 11 and True", "entry: false / -close>open: true 12 > 10 / -close < 11: false 12 / -True: true"},
		{"entry = (close < 1) | ~(open > 3)", "entry: false any of: / -close < 1: false 12 / -~(open > 3): false / --open > 3: true 10"},
		{"up = close > open\nentry = up and (low < 1 or low > 2)",
			"entry: true / -up: true / --close > open: true 12 > 10 / -low < 1 or low > 2: true any of: / --low < 1: false 12 / --low > 2: true 12"},
		{"entry = crossed_above(close, open)", "entry: true / -crossed_above(close, open): true 12 > 10; previous candle: 9 > 10"},
		{"entry = hour in [3, 4]", "entry: true / -hour in [3, 4]: true / --hour: 3"},
		{"entry = hour not in [3]", "entry: false / -hour not in [3]: false / --hour: 3"},
		{"def over(a, b):\n  return a > b\nentry = over(close, 1)\nentry &= over(open, 11)",
			"entry: false / -entry: true / --a > b: true 12 > 1 / -over(open, 11): false / --a > b: false 10 > 11"},
		{"größe = [5]\r\nentry = (größe[0] + close > # note\r\n  größe[0])", "entry: true / -größe[0] + close > größe[0]: true 17 > 5"},
		{"entry = close > ta.sma(close, 9)", "entry: undefined / -close > ta.sma(close, 9): undefined 12 > undefined"},
		{"entry = close < close + 1e-8", "entry: true / -close < close + 1e-8: true 12 < 12.00000001"},
		{"entry = True\nstop = position.entry / 2\nsize = 0.5", "entry: true / stop: 6 / size: 0.5"},
		{"entry = close > len('\x1b[2J]')", "entry: true / -close > len(' [2J]'): true 12 > 5"},
	} {
		if got := outline(explainAt(t, tt[0]).Entry); got != tt[1] {
			t.Errorf("%s\n got %s\nwant %s", tt[0], got, tt[1])
		}
	}
}

func TestScriptsNameWhatTheyWaitFor(t *testing.T) {
	since := func(at exchange.Micros) []*strategy.Position {
		return []*strategy.Position{{Held: decimal.New(1, 0), Bought: decimal.New(1, 0), Cost: decimal.New(10, 0), Since: at}}
	}
	for _, tt := range []struct {
		source, want string
		held         []*strategy.Position
	}{
		{"entry = close < open", "entry to become true", nil},
		{"entry, exit = True, close > open", "exit to become false", nil},
		{"entry, stop = True, close - 20", "positive numbers", nil},
		{"entry, exit = True, position.profit > 0.5", "exit to become true / exit: false / -position.profit > 0.5: false 0.2", since(exchange.Hour)},
		{"entry, exit = True, position.age >= 0", "the first candle", since(3 * exchange.Hour)},
		{"entry, exit, exit_price = True, True, -close", "exit_price to be", since(exchange.Hour)},
		{"warmup = 3\ndef decide(m):\n  print('at', ta.sma(m.close, 2)[-1])", "decide to return an order / sma 2: 10.5 / printed:  at 10.5", nil},
	} {
		e := explainAt(t, tt.source, tt.held...)
		if got := e.Waiting + " / " + outline(append(e.Exit, e.Common...)); !strings.HasPrefix(got, tt.want) {
			t.Errorf("%s\n got %s\nwant %s", tt.source, got, tt.want)
		}
	}
}

func TestExplanationsAreBounded(t *testing.T) {
	for _, step := range []string{"entry and entry", "(entry or low > 1) and not entry"} {
		terms := explainAt(t, "entry = close > len('"+strings.Repeat("ü", 500)+"')\nfor _ in range(100):\n  entry = "+step).Entry
		if err := (&strategy.Decision{Terms: terms}).Validate(); err != nil || terms[len(terms)-1].Text != "… (more conditions)" {
			t.Errorf("%s: %v in %s", step, err, outline(terms))
		}
	}
}
