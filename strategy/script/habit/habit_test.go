package habit_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"hedgehog/strategy/script/habit"
)

func TestAdviceCorrectsOnlyCode(t *testing.T) {
	for line, want := range map[string]string{
		`x = a && b`:                           `x = a and b`,
		`x = f("a && b", 'c || d') && e`:       `x = f("a && b", 'c || d') and e`,
		`x = f("\" && ", "#") && e # || f`:     `x = f("\" && ", "#") and e`,
		`x = a # && b`:                         "",
		`x = "a && b"`:                         "",
		`x = a != b`:                           "",
		`x = a && ` + strings.Repeat("b", 300): "",
	} {
		advice := habit.Advice(habit.Error{Message: "syntax error", Line: line, Column: 1})
		if _, got, _ := strings.Cut(advice, "; write: "); got != want || want == "" && advice != "" {
			t.Errorf("%s: advice %q, want the line %q", line, advice, want)
		}
	}
}

func TestOldestCandlesCountsFromTheLatest(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	names := []string{"m.open", "m.close", "m.volume", "ta.ema(m.close, 9)", "ta.sma(ta.rsi(m.low), 3)"}
	for range 100 {
		left, right, i, j, blank := names[r.IntN(len(names))], names[r.IntN(len(names))], r.IntN(3), r.IntN(200), r.IntN(5)
		source := strings.Repeat("\n", blank) + fmt.Sprintf("    if %s[%d] > %s[%d]:\n        first = m.close[0]\n    if m.close[-1] > levels[0]: pass", left, i, right, j)
		want := fmt.Sprintf("; write: if %s[-%d] > %s[-%d]:", left, i+1, right, j+1)
		if got := habit.OldestCandles(source); len(got) != 1 || got[0].Line != blank+1 || !strings.HasSuffix(got[0].Message, want) {
			t.Fatalf("%s\nwarnings %+v, want one for line %d with %q", source, got, blank+1, want)
		}
	}
}

func TestWarningsOfOneKindAreLimited(t *testing.T) {
	if got := habit.Doubts(strings.Repeat("a, b, c = ta.bbands(close, 20, 3)\n", 50)); len(got) != habit.MaxWarnings {
		t.Errorf("%d warnings, want %d", len(got), habit.MaxWarnings)
	}
}

func TestUnusedExitsAreConvertedToPrices(t *testing.T) {
	for percent := 1; percent < 100; percent++ {
		for _, value := range []string{fmt.Sprint(percent), fmt.Sprintf("0.%02d", percent), fmt.Sprintf("-0.%02d", percent)} {
			below, above := float64(100-percent)/100, float64(100+percent)/100
			for _, test := range []struct {
				name       string
				decide     bool
				flag, line string
			}{
				{"stop_loss", false, "stop-loss", fmt.Sprint("stop = close * ", below)},
				{"takeProfit", false, "take-profit", fmt.Sprint("target = close * ", above)},
				{"TP", true, "take-profit", fmt.Sprint("return buy(spend = m.budget, target = m.price * ", above, ")")},
				{"trailing_stop", true, "trailing-stop", fmt.Sprint("return sell(stop = m.peak * ", below, ")")},
			} {
				got := habit.Unused(test.name, value, test.decide)
				if !strings.Contains(got, fmt.Sprintf("--%s %d%%,", test.flag, percent)) || !strings.HasSuffix(got, "; write: "+test.line) {
					t.Fatalf("%s = %s: %s; want --%s %d%% and %s", test.name, value, got, test.flag, percent, test.line)
				}
			}
		}
	}
}

func TestUnusedNamesOfOtherPrograms(t *testing.T) {
	for name, want := range map[string]string{
		"longCondition": "; write: entry = x", "sell_signal": "; write: exit = x", "interval": "; write: timeframe = x",
		"stake_amount": "--budget", "can_short": "can only sell what it has bought",
	} {
		if got := habit.Unused(name, "x", false); !strings.HasPrefix(got, name+" has no effect") || !strings.HasSuffix(got, want) {
			t.Errorf("%s: %q, want it to end with %q", name, got, want)
		}
	}
}
