package optimize_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/data/optimize"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
)

func dcaConfig(t *testing.T, parameters ...string) optimize.Config {
	c := optimize.DefaultConfig(backtest.DefaultConfig(config(t).Backtest.Symbol, &dca.Definition))
	for _, text := range parameters {
		p, err := optimize.ParseParameter(&dca.Definition, text)
		if err != nil {
			t.Fatal(err)
		}
		c.Parameters = append(c.Parameters, p)
	}
	return c
}

func TestUnusedParametersStayOutOfStudies(t *testing.T) {
	trades, store := waves(t, 4000), new(memoryStore)
	run := func(parameters ...string) (optimize.Report, optimize.Progress) {
		study := mustStudy(t, dcaConfig(t, parameters...), trades, store)
		report, err := study.Run(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return report, study.Progress()
	}
	report, _ := run("profit_target=0.01,0.02")
	const released = "map[deviation:0.01 profit_target:0.01 safety_orders:5 step_scale:1.5 volume_scale:1.5]"
	if stored, _ := store.Trials(t.Context()); !slices.ContainsFunc(stored, func(t optimize.Trial) bool {
		return fmt.Sprint(t.Settings.Params) == released
	}) {
		t.Errorf("no stored trial has the parameters %s", released)
	}
	if names := optimize.Names(&report.Base, report.Varied()...); slices.Contains(names, "trail") {
		t.Errorf("the columns are %v", names)
	}

	report, progress := run("first_scale=1,2", "rsi_below=0,2") // equal values of different parameters are different trials
	if varied := strings.Join(report.Varied(), " "); varied != "first_scale rsi_below" || progress.Done != 4 || progress.Kept != 1 {
		t.Errorf("%s are varied in %d trials, of which %d were stored; want both in 4, and 1", varied, progress.Done, progress.Kept)
	}
	names := optimize.Names(&report.Base, report.Varied()...)
	if got := optimize.Text(&report.Base, "first_scale"); got != "1" || !slices.Contains(names, "first_scale") {
		t.Errorf("first_scale is %s among the columns %v, want 1", got, names)
	}
}

func TestSearchWithoutARangeHasUpToTwentySafetyOrders(t *testing.T) {
	values := dcaConfig(t, "safety_orders").Parameters[0].Texts(new(strategy.Settings))
	if len(values) != 20 || values[19] != "20" {
		t.Errorf("the values are %v, want 1 to 20", values)
	}
}

func TestSearchWithoutARangeHasUsualTrailsAndRSIs(t *testing.T) {
	for name, want := range map[string][2]string{"trail": {"0.0004", "0.008"}, "rsi_below": {"12", "50"}} {
		values := dcaConfig(t, name).Parameters[0].Texts(new(strategy.Settings))
		if len(values) != 20 || values[0] != want[0] || values[19] != want[1] {
			t.Errorf("%s has the values %v, want 20 from %s to %s", name, values, want[0], want[1])
		}
	}
}
