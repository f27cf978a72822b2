package integration_test

import (
	"slices"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// nodeWithUSDT returns a node that also has BTCUSDT, XRPUSDT and XRPUSDT.P, and makes commands use it.
func nodeWithUSDT(t *testing.T) *commandtest.Node {
	node := commandtest.NewNode(t)
	t.Setenv("HEDGEHOG_NODE", node.URL)
	for _, symbol := range []string{"BTCUSDT", "XRPUSDT", "XRPUSDT.P"} {
		node.Settings[symbol] = api.Settings{Symbol: symbol}
	}
	return node
}

func TestPatternsAndListsSelectEachSymbolOnce(t *testing.T) {
	for args, want := range map[string]string{
		"trade start *usdt":                "BTCUSDT XRPUSDT",
		"trade start XRPUSDT XRP* XRPUSDT": "XRPUSDT XRPETH",
		"trade start btc/usdt,XRP???":      "BTCUSDT XRPETH",
		"stream start *.p":                 "XRPUSDT.P",
		"stream start *":                   "BNBBTC BTCUSDT XRPETH XRPUSDT",
	} {
		t.Run(args, func(t *testing.T) {
			node := nodeWithUSDT(t)
			mustStart(t, strings.Fields(args)...)
			if len(node.Changes) != 1 || !strings.HasPrefix(node.Changes[0], want+" {") {
				t.Errorf("changes %q, want one of %s", node.Changes, want)
			}
		})
	}
}

func TestPatternWithoutAMatchChangesNothing(t *testing.T) {
	node := nodeWithUSDT(t)
	for args, want := range map[string]string{
		"trade start XRPUSDT *EUR":   `no symbol of the exchange matches "*EUR"`,
		"trade stop *":               `no symbol with a strategy matches "*"`,
		"trade finish * --book grid": `no symbol with the strategy grid matches "*"`,
	} {
		programtest.CheckFailure(t, programtest.Run(t.Context(), strings.Fields(args)...), program.ExitFailure, want)
	}
	if len(node.Changes) > 0 {
		t.Errorf("changes %q", node.Changes)
	}
}

func TestPatternWarnsOfThePerpetualsThatKeepTrading(t *testing.T) {
	node := nodeWithUSDT(t)
	mustStart(t, "trade", "start", "XRPUSDT", "XRPUSDT.P", "--strategy", "trend")
	r := programtest.Run(t.Context(), "trade", "finish", "*")
	if !strings.Contains(r.Stderr, "XRPUSDT.P is not included") || node.Settings["XRPUSDT.P"].Books[0].Status != strategy.On {
		t.Errorf("errors %q after the changes %q", r.Stderr, node.Changes)
	}
	r = programtest.Run(t.Context(), "trade", "finish", "*", "*.P")
	if r.Stderr != "" || node.Settings["XRPUSDT.P"].Books[0].Status != strategy.Shutdown {
		t.Errorf("errors %q after the changes %q", r.Stderr, node.Changes)
	}
}

func TestPatternEndsOnlySymbolsWithTheBook(t *testing.T) {
	node := nodeWithUSDT(t)
	mustStart(t, "trade", "start", "XRP*", "--strategy", "grid")
	mustStart(t, "trade", "start", "BTCUSDT")
	programtest.MustRun(t, "trade", "finish", "*USDT", "--book", "grid")
	if last := node.Changes[len(node.Changes)-1]; !strings.HasPrefix(last, "XRPUSDT {") {
		t.Errorf("change %s, want one of XRPUSDT", last)
	}
}

func TestStartAddsUpTheBudgetsAlsoInADryRun(t *testing.T) {
	node := nodeWithUSDT(t)
	programtest.MustRun(t, "trade", "settings", "XRPUSDT", "--strategy", "grid", "--budget", "50")
	const want = "XRPUSDT: grid trading, budget 50\nBTCUSDT: naive trading, budget 1000\nthe budget is per symbol: these 2 can spend 1050 together\n"
	if said := mustStart(t, "trade", "start", "XRPUSDT", "*USDT", "--dry-run"); said != want+"dry run, nothing changed\n" || len(node.Changes) != 1 {
		t.Errorf("dry run says %q, changes %q", said, node.Changes)
	}
	if said := mustStart(t, "trade", "start", "XRPUSDT", "*USDT"); said != want+storing {
		t.Errorf("says %q, want %q", said, want+storing)
	}
}

func TestSecondStartNamesTheStrategiesThatStillTrade(t *testing.T) {
	node := nodeWithUSDT(t)
	member, orders := strategy.DefaultSettings("trend"), strategy.DefaultSettings("manual")
	member.Basket = true
	member.Status = strategy.On
	orders.Status = strategy.On
	stopped := strategy.DefaultSettings("grid")
	node.Settings["XRPUSDT"] = api.Settings{Symbol: "XRPUSDT", Books: []strategy.Settings{member, orders, stopped}}
	mustStart(t, "trade", "start", "XRPUSDT", "--strategy", "naive", "--budget", "200")
	want := []string{"naive still trades XRPUSDT, with its own budget of 200\n", "trend still trades XRPUSDT, with its own budget\n"}
	for _, flag := range []string{"--dry-run", "--no-store"} {
		said := mustStart(t, "trade", "start", "XRPUSDT", "--strategy", "dca", "--budget", "300", flag)
		isOtherLine := func(line string) bool { return !strings.Contains(line, "still trades") }
		named := slices.DeleteFunc(slices.Sorted(strings.Lines(said)), isOtherLine)
		if !slices.Equal(named, want) {
			t.Errorf("with %s it says %q, want the lines %q", flag, said, want)
		}
	}
}

func TestStartLeavesTheBooksOfBasketsAlone(t *testing.T) {
	node := nodeWithUSDT(t)
	member := strategy.DefaultSettings("trend")
	member.Basket = true
	node.Settings["BTCUSDT"] = api.Settings{Symbol: "BTCUSDT", Books: []strategy.Settings{member}}
	node.Settings["XRPUSDT"] = api.Settings{Symbol: "XRPUSDT", Books: []strategy.Settings{member, strategy.DefaultSettings("grid")}}
	r := programtest.Run(t.Context(), "trade", "start", "*USDT", "--dry-run")
	if !strings.HasPrefix(r.Stdout, "XRPUSDT: grid trading") || !strings.Contains(r.Stderr, "BTCUSDT: the strategy trend belongs to a basket") {
		t.Errorf("says %q, errors %q", r.Stdout, r.Stderr)
	}
}
