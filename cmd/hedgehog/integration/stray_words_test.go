package integration_test

import (
	"io"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// nodeWithOddBooks returns a node on which the names of some books look like assets or symbols.
func nodeWithOddBooks(t *testing.T) *commandtest.Node {
	node := nodeWithUSDT(t)
	for symbol, books := range map[string]string{"BTCUSDT": "dca core dip-btc", "COREUSDT": "", "SOLUSDT": "sol", "1INCHUSDT": "", "ADAXYZ": ""} {
		s := api.Settings{Symbol: symbol}
		for book := range strings.FieldsSeq(books) {
			s.Books = append(s.Books, strategy.DefaultSettings(book))
		}
		node.Settings[symbol] = s
	}
	node.Answers["/api/v1/baskets"] = []api.Basket{}
	return node
}

func TestStrayWordGetsTheRightCommand(t *testing.T) {
	node := nodeWithOddBooks(t)
	const stopForm = "trade stop SYMBOL|PATTERN… --book NAME"
	for line, want := range map[string]string{
		"trade stop BTCUSDT dca --sell":                 "trade stop BTCUSDT --book dca --sell",
		"trade stop --dry-run DCA btc":                  "trade stop btc --book dca --dry-run",
		"trade stop BTCUSDT,dca sell":                   "trade stop BTCUSDT --book dca --sell",
		"trade stop BTCUSDT core --sell":                "trade stop BTCUSDT --book core --sell",
		"trade finish *USDT dip-btc":                    "trade finish '*USDT' --book dip-btc",
		"trade remove BTCUSDT dca":                      "trade remove BTCUSDT --book dca",
		"trade start BTCUSDT grid 100":                  "trade start BTCUSDT --strategy grid --budget 100",
		"trade start BTCUSDT grid budget 100 levels=20": "trade start BTCUSDT --strategy grid --budget 100 --set levels=20",
		"trade settings BTCUSDT dca --stop-loss 20%":    "trade settings BTCUSDT --book dca --stop-loss 20%",
		"basket start dips BTC SOL dca 100":             "basket start dips BTC SOL --strategy dca --budget 100",
		"trade start BTCUSDT 100 USDT":                  "trade start SYMBOL|PATTERN… --strategy NAME --budget AMOUNT",
		"cluster assign BTCUSDT c":                      "cluster assign SYMBOL|PATTERN… | --all [--node NAME]",
		"buy BTCUSDT 100":                               "buy BTCUSDT --spend 100",
		"sell BTCUSDT 0.5":                              "sell BTCUSDT --quantity 0.5",
		"trade stop BTCUSDT dac --sell":                 stopForm,
		"trade stop BTCUSDT 50% --sell":                 stopForm,
		"trade stop BTCUSDT --sell false":               stopForm,
		"trade stop BTCUSDT dca core --sell":            stopForm,
	} {
		t.Run(line, func(t *testing.T) {
			programtest.CheckFailureContains(t, programtest.Run(t.Context(), strings.Fields(line)...), program.ExitUsage, " hedgehog "+want+"\n")
		})
	}
	if len(node.Changes) > 0 {
		t.Errorf("changes %q", node.Changes)
	}
}

func TestNoCommandWithPatternsActsOnAStrayWord(t *testing.T) {
	node := nodeWithOddBooks(t)
	programtest.EachCommand(program.NewApp(io.Discard, io.Discard).Commands, "hedgehog", func(name string, c *cli.Command) {
		if !strings.HasPrefix(c.ArgsUsage, "SYMBOL|PATTERN") {
			return
		}
		for word := range strings.FieldsSeq("grid GRID core 100 1,000 100USDT 2K now my-grid USDT usdc FDUSD") {
			r := programtest.Run(t.Context(), append(strings.Fields(name)[1:], "BTCUSDT", word)...)
			if r.Code != program.ExitUsage || !strings.Contains(r.Stderr, "nothing was changed") || len(node.Changes) > 0 {
				t.Fatalf("%s BTCUSDT %s: %+v, changes %q", name, word, r, node.Changes)
			}
		}
	})
}

func TestWordsThatLookLikeSymbolsDoNotStopTheOthers(t *testing.T) {
	for words, code := range map[string]int{
		"sol 1inch adaxyz core/usdt xrpusdt.p": program.ExitOK,
		"lunausdt luna/btc LUNA xrpusdtt":      program.ExitFailure,
	} {
		node := nodeWithOddBooks(t)
		if r := programtest.Run(t.Context(), strings.Fields("stream start btc "+words)...); r.Code != code || !node.Settings["BTCUSDT"].Streaming {
			t.Errorf("%s: %+v, changes %q", words, r, node.Changes)
		}
	}
}
