package optimize_test

import (
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/data/optimize"
	"hedgehog/exchange"
	"hedgehog/strategy"
)

func TestVerdictComparesOutOfSample(t *testing.T) {
	base := config(t).Backtest.Settings
	base.Params = strategy.Params{"profit_target": d("0.002")}
	trial := func(window int, target, in, out string, flaws ...backtest.Flaw) optimize.Trial {
		s := base
		s.Params = strategy.Params{"profit_target": d(target)}
		return optimize.Trial{Window: window, Settings: s,
			In: optimize.Figures{Profit: d(in), Cycles: 50}, Out: optimize.Figures{ProfitShare: d(out), Flaws: flaws}}
	}
	current, flaw := trial(0, "0.002", "10", "0.02"), backtest.Flaw{Kind: backtest.Brake}
	small, large := trial(0, "0.003", "70", "0.09"), current
	small.Settings.Budget, small.Out.Profit = d("20"), d("1.8")
	large.Out.Profit = d("20")
	for _, test := range []struct {
		trials []optimize.Trial
		want   optimize.Comparison
		text   string
	}{
		{[]optimize.Trial{current, trial(0, "0.003", "70", "0.05")}, optimize.Better, "better than the current ones by 3.00 %"},
		{[]optimize.Trial{current, trial(0, "0.003", "70", "0.005")}, optimize.Worse, "worse than the current ones by 1.50 %"},
		{[]optimize.Trial{current, trial(0, "0.003", "70", "0.02001")}, optimize.Same, "no better"},
		{[]optimize.Trial{current, trial(0, "0.003", "5", "0.09")}, optimize.Same, "No settings ranked above"},
		{[]optimize.Trial{current, trial(0, "0.003", "70", "0.05", flaw)}, optimize.Unknown, "invalid result"},
		{[]optimize.Trial{trial(0, "0.002", "10", "0.02", flaw), trial(0, "0.003", "70", "0.05")}, optimize.Unknown, "no valid result"},
		{[]optimize.Trial{large, small}, optimize.Unknown, "another budget"},
		{[]optimize.Trial{trial(0, "0.003", "70", "0.05")}, optimize.Unknown, "no valid result"},
		{[]optimize.Trial{current, trial(0, "0.003", "70", "0.05"), trial(1, "0.002", "10", "0.01"), trial(1, "0.003", "70", "-0.06")},
			optimize.Worse, "by 4.00 % of the budget, so keep the current ones; the chance that the best result in sample is luck is 12.5 to 50.0 %."},
	} {
		windows := []optimize.Window{{Split: exchange.Day, To: 2 * exchange.Day}, {Split: exchange.Day, To: 2 * exchange.Day}}
		report := optimize.NewReport(optimize.Profit, base, windows[:1+len(test.trials)/4], test.trials, nil)
		for i := range report.Windows {
			report.Windows[i].Luck = new([]float64{0.5, 0.125}[i])
		}
		if got, text := report.Verdict(); got != test.want || !strings.Contains(text, test.text) {
			t.Errorf("%s, %q; want %s and %q", got, text, test.want, test.text)
		}
	}
}
