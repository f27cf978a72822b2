package backtest_test

import (
	"slices"
	"testing"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/strategy"
)

func TestOneWarningHidTheOthers(t *testing.T) {
	c := configOf(t, idle)
	c.CandleMinutes = 60
	c.Latency = time.Second
	c.Settings.MaxAge = 90 * strategy.Minute
	c.Settings.TakeProfitTable = profitTable(t, "0m=5%,20m=2%")
	got := mustRun(t, c, backtest.Memory(hourly(0, 100e8, 100e8)))
	var kinds []backtest.WarningKind
	for _, w := range got.Warnings {
		kinds = append(kinds, w.Kind)
	}
	if want := []backtest.WarningKind{"uneven_step", "uneven_age", "short_latency"}; !slices.Equal(kinds, want) {
		t.Fatalf("kinds %q, want %q", kinds, want)
	}
	if want := got.Warnings[0].Message + "; " + got.Warnings[1].Message + "; " + got.Warnings[2].Message; got.WarningText() != want {
		t.Errorf("warning %q, want %q", got.WarningText(), want)
	}
}

func TestRepeatedWarningsBecomeOneLine(t *testing.T) {
	results := []backtest.Result{{Symbol: "A"}, {Symbol: "B"}, {Symbol: "C"}}
	for i := range results {
		results[i].Warn(backtest.WarnLateStart, "late in "+results[i].Symbol)
	}
	results[1].Warn(backtest.WarnIneffective, "pause has no effect")
	results[1].Warn(backtest.WarnIneffective, "max_losses has no effect")
	results[2].Warn(backtest.WarnIneffective, "pause has no effect")
	want := []string{
		"Warning for A: late in A. Likewise for 2 more: B, C.",
		"Warning for B: pause has no effect. Likewise for 1 more: C.",
		"Warning for B: max_losses has no effect.",
	}
	if got := backtest.GroupedWarnings(results); !slices.Equal(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}

func TestStallsWithDifferentCausesHaveTheirOwnLines(t *testing.T) {
	results := []backtest.Result{{Symbol: "A"}, {Symbol: "B"}, {Symbol: "C"}}
	for i, cause := range []string{"the wallet", "losses", "the wallet"} {
		results[i].SetWarnings([]backtest.Warning{{Kind: backtest.WarnStalled, Message: "stalled by " + cause, Cause: cause}})
	}
	want := []string{"Warning for A: stalled by the wallet. Likewise for 1 more: C.", "Warning for B: stalled by losses."}
	if got := backtest.GroupedWarnings(results); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestMildestWarningStoodForWorseOnes(t *testing.T) {
	results := []backtest.Result{{Symbol: "A"}, {Symbol: "B"}, {Symbol: "C"}}
	for i, percent := range []int64{79, 100, 90} {
		results[i].SetWarnings([]backtest.Warning{{Kind: backtest.WarnStalled, Message: "stalled", Extent: percent}})
	}
	want := []string{"Warning for B: stalled. Likewise for 2 more: A, C."}
	if got := backtest.GroupedWarnings(results); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
