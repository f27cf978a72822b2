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

func TestUnusedExitsAreRewrittenOnlyIfTheUnitIsClear(t *testing.T) {
	for _, tt := range [][3]string{
		{"sl", "2", "stop_loss = FRACTION"},
		{"stop_price", "0.5", "stop = PRICE"},
		{"takeProfit", "2 * atr", "target = PRICE"},
		{"minimal_roi", `{"0": 0.1, "60": -1}`, "max_age"},
		{"trailing_stop", "True", "trailing_from"},
		{"trailing_stop_positive", "0.02", "trailing_from"},
		{"trailing_stop_positive_offset", "0.06", "trailing_from"},
	} {
		if got := habit.Unused(tt[0], tt[1], false); !strings.Contains(got, tt[2]) || strings.Contains(got, "write:") {
			t.Errorf("%s = %s: %q, want an explanation with %q", tt[0], tt[1], got, tt[2])
		}
	}
}

func TestUnusedNamesOfOtherPrograms(t *testing.T) {
	for name, want := range map[string]string{
		"longCondition": "; write: entry = x", "sell_signal": "; write: exit = x", "interval": "; write: timeframe = x",
		"stake_amount": "--budget", "can_short": "trade a perpetual", "short_exit": "trade a perpetual",
		"shortStop": "which are prices", "Leverage": "ROI by the leverage",
	} {
		if got := habit.Unused(name, "x", false); !strings.HasPrefix(got, name+" has no effect") || !strings.HasSuffix(got, want) {
			t.Errorf("%s: %q, want it to end with %q", name, got, want)
		}
	}
}

var typesetLines = map[string]string{
	`x = f(“a – b”, ‘it’s’) – 1 # “c”`: `x = f("a – b", 'it’s') - 1 # “c”`,
	`x = "1h”`: `x = "1h"`,
	`“””Buys “dips” early.”””`:     `"""Buys “dips” early."""`,
	"\u00a0 x\u200b =\u00a0a ≥ −1": `x = a >= -1`,
	`größe = "“a” \" –" # –`:       "",
	"\"\"\"a –\n“b”\"\"\"":         "",
}

func TestTypographyIsCorrectedOnlyInCode(t *testing.T) {
	for source, want := range typesetLines {
		advice := habit.Typography(source)
		if _, got, _ := strings.Cut(advice[1], "; write: "); got != want || want == "" && len(advice) > 0 {
			t.Errorf("%s: advice %v, want the line %q", source, advice, want)
		}
	}
}

func FuzzTypography(f *testing.F) {
	for source := range typesetLines {
		f.Add(source)
	}
	f.Fuzz(func(t *testing.T, source string) {
		for n := range habit.Typography(source) {
			if line := strings.Split(source, "\n")[n-1]; !strings.ContainsFunc(line, func(r rune) bool { return r > 127 }) {
				t.Errorf("advice for the plain line %q", line)
			}
		}
	})
}
