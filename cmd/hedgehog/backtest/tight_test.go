package backtest_test

import (
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/data/backtest"
)

// The single prices of this walk give -455.81, and its candles gave 257.96.
func TestATightTrailingStopEarnedOnARandomWalk(t *testing.T) {
	const walk = " AAAUSDT --strategy always.star --file walk.csv --symbol AAAUSDT --commission 0.1% --pause 0s --trailing-stop 0.3% "
	var r backtest.Result
	commandtest.MustDecode(t, inCase(t, "trailing-stop", "backtest"+walk+"--json"), &r)
	if r.Profit.Sign() >= 0 || !strings.Contains(r.WarningText(), "the trailing stop of 0.3 % is tight") {
		t.Errorf("profit %s with the warning %q, want a loss and one about the trailing stop", r.Profit, r.WarningText())
	}
	dir := t.TempDir()
	for _, trials := range []string{"new", "stored"} {
		got := inCase(t, "trailing-stop", "optimize"+walk+"--param trailing_stop=0.002,0.003", "--data-dir", dir)
		if !strings.Contains(got, "in the best settings, the trailing stop of") {
			t.Errorf("no warning with %s trials: %s", trials, got)
		}
	}
}

func TestEveryFormOfAResultWarnsOfATightExit(t *testing.T) {
	const walk = " AAAUSDT --strategy testdata/cases/trailing-stop/always.star --file testdata/cases/trailing-stop/walk.csv --symbol AAAUSDT --trailing-stop 0.3% "
	for _, command := range []string{
		"backtest" + walk + "--csv", "backtest" + walk + "--wallet 5000", "backtest" + walk + "--wallet 5000 --csv",
		"optimize" + walk + "--param trailing_stop=0.003 --csv --data-dir " + t.TempDir(),
	} {
		r := programtest.Run(t.Context(), strings.Fields(command)...)
		if n := strings.Count(r.Stdout+r.Stderr, "the trailing stop of 0.3 % is tight"); n != 1 {
			t.Errorf("%s: %d warnings, want 1: %s", command, n, r.Stderr)
		}
	}
}
