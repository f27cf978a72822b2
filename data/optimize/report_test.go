package optimize_test

import (
	"slices"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/data/optimize"
	"hedgehog/exchange"
	"hedgehog/strategy"
)

func TestReportWarnings(t *testing.T) {
	const day = exchange.Micros(86_400e6)
	windows := []optimize.Window{{From: 0, Split: 7 * day, To: 10 * day}}
	base := config(t).Backtest.Settings
	base.Params = strategy.Params{"profit_target": d("0.002")}
	trial := func(target, in, out string, cycles int) optimize.Trial {
		s := base
		s.Params = strategy.Params{"profit_target": d(target)}
		return optimize.Trial{Settings: s, In: optimize.Figures{Profit: d(in), ProfitShare: d(in), Cycles: cycles},
			Out: optimize.Figures{ProfitShare: d(out), BuyAndHoldShare: d("0.05")}}
	}
	for name, test := range map[string]struct {
		best, base optimize.Trial
		want       []string
	}{
		"as good out of sample":        {trial("0.003", "0.07", "0.03", 50), trial("0.002", "0.01", "0.01", 50), nil},
		"overfitted":                   {trial("0.003", "0.07", "0.0149", 50), trial("0.002", "0.01", "0.01", 50), []string{"1 % of the budget a day in sample and 0.4967 % out of sample"}},
		"worse than the base settings": {trial("0.003", "0.07", "0.03", 50), trial("0.002", "0.01", "0.04", 50), []string{"performed worse than the current ones"}},
		"few cycles":                   {trial("0.003", "0.07", "0.03", 9), trial("0.002", "0.01", "0.01", 50), []string{"only 9 positions"}},
	} {
		t.Run(name, func(t *testing.T) {
			report := optimize.NewReport(optimize.Profit, base, windows, []optimize.Trial{test.base, test.best}, nil)
			if len(report.Warnings) != len(test.want) {
				t.Fatalf("warnings %q, want %d", report.Warnings, len(test.want))
			}
			for i, want := range test.want {
				if !strings.Contains(report.Warnings[i], want) {
					t.Errorf("warning %q, want one with %q", report.Warnings[i], want)
				}
			}
			if got := targets(report.Windows[0]); !slices.Equal(got, []string{"0.003", "0.002"}) {
				t.Errorf("ranked %q", got)
			}
			best, current, hold := report.OutOfSample()
			if !best.Equal(test.best.Out.ProfitShare) || !current.Equal(test.base.Out.ProfitShare) || !hold.Equal(d("0.05")) {
				t.Errorf("out of sample %s, %s and %s", best, current, hold)
			}
		})
	}
}

func TestSettingsThatNeverTradeRankAfterThoseThatLose(t *testing.T) {
	base := config(t).Backtest.Settings
	trial := func(target string, in optimize.Figures) optimize.Trial {
		s := base
		s.Params = strategy.Params{"profit_target": d(target)}
		return optimize.Trial{Settings: s, In: in}
	}
	trials := []optimize.Trial{
		trial("0.001", optimize.Figures{Cycles: 9, Profit: d("50"), Flaws: []backtest.Flaw{{}}}),
		trial("0.002", optimize.Figures{}),
		trial("0.003", optimize.Figures{Cycles: 20, Profit: d("-30"), Fees: d("4")}),
		trial("0.004", optimize.Figures{Profit: d("-5"), Fees: d("0.1")}), // still holds its first position
	}
	report := optimize.NewReport(optimize.Profit, base, []optimize.Window{{Split: 7 * exchange.Day, To: 10 * exchange.Day}}, trials, nil)
	if got, want := targets(report.Windows[0]), []string{"0.004", "0.003", "0.002", "0.001"}; !slices.Equal(got, want) {
		t.Errorf("ranked %q, want %q", got, want)
	}
}
