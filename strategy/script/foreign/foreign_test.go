package foreign_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/script/foreign"
	"hedgehog/strategy/script/output"
)

const python = `from freqtrade.strategy import IStrategy
class Dip(IStrategy):
    timeframe = "1h"
    stoploss = -0.1
    def populate_indicators(self, dataframe, metadata):
        return dataframe
    def populate_entry_trend(self, dataframe, metadata):
        dataframe.loc[dataframe["close"] < dataframe["open"], "enter_long"] = 1
        return dataframe
    def populate_exit_trend(self, dataframe, metadata):
        return dataframe
`

func TestFreqtradeStrategyIsConverted(t *testing.T) {
	if err := foreign.Check("My Dip.py", python); !strings.HasSuffix(fmt.Sprint(err), "hedgehog strategy convert 'My Dip.py'") {
		t.Errorf("error %v, want the command", err)
	}
	for source, whole := range map[string]bool{python: true, strings.Replace(python, `["open"]`, `["open"].shift(-1)`, 1): false} {
		findings, r := foreign.Review(source)
		converted := r.Script
		_, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: converted}, func(string) {})
		if findings[0].Severity != output.Error || converted == "" || whole != (err == nil) {
			t.Errorf("findings %v, and error %v in\n%s", findings, err, converted)
		}
		if !whole && (findings[1].Line != 8 || findings[1].Severity != output.Error) {
			t.Errorf("findings %v, want an error in line 8", findings)
		}
	}
}

func TestSubclassOfAMissingStrategyNamesItsParent(t *testing.T) {
	findings, _ := foreign.Review("from Base import Dip\nclass Tight(Dip):\n    stoploss = -0.01\n")
	if !strings.Contains(fmt.Sprint(findings), "Base.Dip") {
		t.Errorf("findings %v, want the parent's name", findings)
	}
}

func TestScriptThatQuotesItsOriginalIsNotForeign(t *testing.T) {
	for _, original := range []string{python, "//@version=5\nstrategy('x')\n"} {
		for _, quote := range []string{"'''\n" + original + "'''", "# " + strings.ReplaceAll(original, "\n", "\n# ")} {
			for _, code := range []string{"\nentry = close > open", "\nentry = close >"} {
				if err := foreign.Check("x.star", quote+code); err != nil {
					t.Errorf("%s: %v", quote+code, err)
				}
			}
		}
	}
}

func TestAllLinesOfPineAreReported(t *testing.T) {
	lines := [][2]string{
		{`//@version=5`, ""},
		{`strategy("Dip",`, `write: """Dip"""`},
		{`     overlay = true)`, ""},
		{`n = input.int(14, minval = 2, maxval = 50) // length`, `write: n = param("n", 14, low = 2, high = 50)`},
		{`fast = ta.ema(close, n) / 1e3`, ""},
		{`range = ta.atr(n)`, "write: range = ta.atr(high, low, close, n)"},
		{`up = ta.crossover(hl2, fast[1]) and true`, "write: up = crossed_above(ta.medprice(high, low), fast.shift(1)) and True"},
		{`[m, u, l] = ta.bb(close, 20, 2)`, "write: u, m, l = ta.bbands(close, 20, 2, 2)"},
		{`k = ta.stoch(close, high, low, n)`, "write: k = ta.stochf(high, low, close, n)[0]"},
		{`level = up ? u : l`, "write: level = where(up, u, l)"},
		{`down = crossunder(sma(close, n), lowest(low, 5))`, "write: down = crossed_below(ta.sma(close, n), ta.min(low, 5))"},
		{`stop = 2`, "rename it"},
		{`var float top = na`, "there is no var"},
		{`tick = syminfo.mintick`, "scripts have no syminfo.mintick"},
		{`twice(x) => 2 * x`, "def"},
		{`if up`, "use the condition in entry"},
		{`    strategy.entry("L", strategy.long)`, "set entry and exit once"},
		{`plot(fast, color = color.red)`, `write: plot(fast, "fast")`},
		{`plot(k, color = #ff0000)`, `write: plot(k, "k")`},
		{`plotshape(up)`, "remove it"},
	}
	source := ""
	for _, line := range lines {
		source += line[0] + "\r\n"
	}
	findings, _ := foreign.Review(source)
	byLine := make(map[int]string)
	for _, f := range findings {
		byLine[f.Line] = f.Message
	}
	for i, line := range append([][2]string{{"the whole script", "webhook"}}, lines...) {
		if got, want := byLine[i], line[1]; !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: advice %q, want %q", line[0], got, want)
		}
	}
}

func FuzzPine(f *testing.F) {
	f.Add("x = ta.crossover(hl2, y[1]) ? 'a' :\n  nz(b) // c\nif x\n    strategy.close('L')")
	f.Fuzz(func(t *testing.T, code string) {
		if foreign.Check("x.pine", "//@version=5\n"+code) == nil {
			t.Error("it is not recognized")
		}
	})
}
