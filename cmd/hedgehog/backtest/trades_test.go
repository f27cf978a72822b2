package backtest_test

import (
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/node/history/backtests/load"
)

func TestTradeSourceProgress(t *testing.T) {
	trades := commandtest.PastTrades(30_000)
	dir := commandtest.MustStore(t, trades)
	commandtest.MustStoreAggTrades(t, dir, trades)
	db := commandtest.MustOpenDatabase(t, dir)
	defer commandtest.MustClose(t, db)
	from, to := trades[10_000].Time, trades[20_000].Time
	for name, src := range map[string]load.Source{
		"dumps":                {Files: []load.File{{Path: commandtest.MustDump(t, "XRPETH-trades-1.csv", trades[:20_000])}, {Path: commandtest.MustDump(t, "XRPETH-trades-2.csv", trades[20_000:])}}},
		"database":             {},
		"period of a database": {From: from, To: to},
		"aggregate trades":     {Aggregate: true, From: from},
	} {
		src.Symbol = "XRPETH"
		before, now, steps := 0.0, 0.0, 0
		for _, err := range src.Trades(t.Context(), db, func(done float64) { now = done }) {
			if err != nil {
				t.Fatal(err)
			}
			if now > before {
				before = now
				steps++
			} else if now < before {
				t.Errorf("%s: a share of %g after %g", name, now, before)
			}
		}
		if before != 1 || steps < 2 {
			t.Errorf("%s: a share of %g after %d steps, want 1", name, before, steps)
		}
	}
}
