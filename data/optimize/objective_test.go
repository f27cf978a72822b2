package optimize_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/data/optimize"
	"hedgehog/data/performance"
)

var example = optimize.Figures{
	Profit: d("12"), ProfitShare: d("0.012"), Realized: d("15"), MaxDrawdownShare: d("0.004"), Cycles: 20, Annual: performance.Annual{Sharpe: new(d("1.5"))},
}

func TestObjectiveScore(t *testing.T) {
	for objective, want := range map[optimize.Objective]string{
		"profit": "12", "profit_share": "0.012", "realized": "15", "drawdown_adjusted": "3", "Sharpe": "1.5",
		"profit_share - 2*max_drawdown_share": "0.004", "-(profit + 3) / 2": "-7.5", "010": "10",
		"sharpe * (cycles >= 20)": "1.5", "sharpe * (cycles > 20)": "0", "min(cycles, 10) + max(fees, 0.5)": "10.5",
		"sortino": "<nil>", "1 + calmar": "<nil>", "profit / fees": "<nil>",
	} {
		if got := fmt.Sprint(objective.Score(&example)); got != want || objective.Validate() != nil {
			t.Errorf("%s: %s, error %v; want %s", objective, got, objective.Validate(), want)
		}
	}
	if got := optimize.Objective("drawdown_adjusted").Score(&optimize.Figures{ProfitShare: d("0.012")}); !got.Equal(d("120")) {
		t.Errorf("without a drawdown: %s, want 120", got)
	}
}

func TestInvalidObjectivesSayWhy(t *testing.T) {
	for objective, want := range map[string]string{
		"sharp": "there is no figure sharp: want one of buy_and_hold_share, ", "": "want a figure", "profit +": "want a figure",
		"profit % 2": "want a figure", "sqrt(profit)": "want a figure", "1e999999999": "decimal number", strings.Repeat("1+", 100) + "1": "at most 200",
	} {
		if err := optimize.Objective(objective).Validate(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error %v, want %q", objective, err, want)
		}
	}
}

func TestTrialsWithoutAScoreRankLast(t *testing.T) {
	base := config(t).Backtest.Settings
	none, losing := optimize.Trial{Settings: base}, optimize.Trial{Settings: base}
	losing.In.Sharpe = new(d("-3"))
	windows := []optimize.Window{{From: 1, Split: 2, To: 3}}
	if r := optimize.NewReport("sharpe", base, windows, []optimize.Trial{none, losing}, nil); r.Windows[0].Trials[0].In.Sharpe == nil {
		t.Error("a trial without a Sharpe ratio is the best")
	}
	if r := optimize.NewReport("sharpe", base, windows, []optimize.Trial{none}, nil); !strings.Contains(r.Warnings[0], "need 30 days") {
		t.Errorf("warnings %q, want that there is no score", r.Warnings)
	}
}

func FuzzObjective(f *testing.F) {
	f.Add("-min(profit, 1.5) / (cycles >= 30) * sharpe")
	f.Fuzz(func(t *testing.T, text string) {
		if o := optimize.Objective(text); o.Score(&example) != nil && o.Validate() != nil {
			t.Errorf("%q is invalid, but has a score", text)
		}
	})
}
