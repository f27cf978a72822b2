package sim_test

import (
	"path/filepath"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
)

// Release 0.6 let marketable orders rest. Its files have two orders to buy 100 at 0.6, with the market at 0.5. The first has
// filled at its limit.
func TestReleasedStateKeepsItsFills(t *testing.T) {
	cfg := testConfig(t)
	cfg.DataDir = copyDir(t, "testdata/v06")
	cfg.Journal = filepath.Join(cfg.DataDir, "journal.jsonl")
	e := mustOpen(t, cfg)
	if fills := e.Fills(alice, symbol, sim.FillQuery{}); len(fills) != 1 || !fills[0].Maker || !fills[0].Price.Equal(dec("0.6")) {
		t.Errorf("fills %+v, want one as maker at 0.6", fills)
	}
	wantOrder(t, e, alice, 2, exchange.New, "0")
	wantBalance(t, e, alice, "USDT", "880", "60")
	wantBalance(t, e, alice, "XRP", "99.9", "0")
	if got := readFile(t, cfg.Journal); got != readFile(t, "testdata/v06/journal.jsonl") {
		t.Errorf("the journal has changed:\n%s", got)
	}
}
