package backtest_test

import (
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/history/backtests/load"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

func TestEveryResultOnGeneratedPricesSaysSoOnce(t *testing.T) {
	dir, page := storeDays(t, "AUSDT", "BUSDT"), filepath.Join(t.TempDir(), "report.html")
	db := commandtest.MustOpenDatabase(t, dir)
	data, err := replicated.Command{Account: &replicated.AccountChange{Account: replicated.Account{Exchange: "sim", Money: strategy.Simulated}}}.Encode()
	if err == nil {
		_, err = db.Replicated.ApplyEntries(t.Context(), []replicated.Entry{{Index: 1, Term: 1, Data: data}})
	}
	if commandtest.MustClose(t, db); err != nil {
		t.Fatal(err)
	}
	const search = "optimize AUSDT --candles --strategy naive --param chunks=1,2 --name study"
	for _, args := range []string{
		"backtest AUSDT --candles --html " + page, "backtest AUSDT --candles --json", "backtest AUSDT BUSDT --candles", "backtest AUSDT BUSDT --candles --csv",
		"backtest --strategy naive --top 2 --from 2025-02-01 --json",
		search, search + " --json", search + " --csv", "optimize show study", "optimize show study --csv",
	} {
		r := programtest.Run(t.Context(), append(strings.Fields(args), "--data-dir", dir)...)
		if n := strings.Count(r.Stdout+r.Stderr, load.GeneratedNote); r.Code != program.ExitOK || n != 1 {
			t.Errorf("%s: exit code %d, and the note %d times:\n%s%s", args, r.Code, n, r.Stdout, r.Stderr)
		}
	}
	if !strings.Contains(mustRead(t, page), load.GeneratedNote) {
		t.Error("the report lacks the note")
	}
}
