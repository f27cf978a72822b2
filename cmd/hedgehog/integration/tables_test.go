package integration_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

const longBook = "a-strategy-with-the-longest-name"

// crowdedNode returns a node with long names, tiny prices, a perpetual and problems.
func crowdedNode(t *testing.T, members int) *commandtest.Node {
	d := decimal.RequireFromString
	node := commandtest.NewNode(t)
	status := busyStatus()
	status.Access = api.AccessOpen
	status.Symbols = append(status.Symbols, api.SymbolStatus{
		Settings:  api.Settings{Symbol: "1000SATSFDUSD", Books: []strategy.Settings{{Book: longBook, Status: strategy.On}, {Book: "grid", Status: strategy.On}}},
		Parts:     []api.PartStatus{{Name: "aggregate"}, {Name: "collect"}, {Name: "stream"}, {Name: "trade " + longBook}},
		LastPrice: new(d("0.0000000123456")), TradesPublished: 123456789, TradesMissing: 4711, OpenPositions: 1, TickSize: d("0.0000000000001"),
	})
	node.Status = []api.Status{status}
	node.Answers["/api/v1/overview"] = api.Overview{
		Account: api.Account{Money: strategy.RealMoney},
		Assets:  []api.AssetOverview{{Asset: "USDT", BuyingUnprotected: d("300")}},
		Issues: []api.Issue{{Severity: api.Notice, Text: "No loss limit is set for FDUSD and USDT: set one with " +
			"'hedgehog limits set --asset FDUSD --daily-loss AMOUNT'."}},
	}

	stop := commandtest.NewOrder(1798934650036381, exchange.Sell, exchange.PartiallyFilled, "0.0000000111111", "81000000000", "40500000000")
	stop.Symbol = "1000SATSFDUSD"
	stop.Type, stop.StopPrice = exchange.StopLossLimit, d("0.0000000112233")
	node.Answers["/api/v1/orders?limit=50&open=false&symbol="] = []exchange.Order{stop}
	node.Answers["/api/v1/positions?all=false&symbol="] = []*api.Position{{
		Position: strategy.Position{Symbol: "1000SATSFDUSD", Book: longBook, Number: 1234, Held: d("81000000000"), Start: commandtest.Noon,
			EntryName: "breakout", Orders: []strategy.Order{{Order: stop, State: strategy.Open}}},
		Unrealized: new(d("-1234.56")), StopPrice: stop.StopPrice,
		Protection: &strategy.Protection{State: strategy.Unprotected, Until: commandtest.Noon, Reason: "a sell order has no answer, and may still arrive"},
	}, {
		Position: strategy.Position{Symbol: "BTCUSDT.P", Book: "trend", Number: 7, Held: d("0.031"), Start: commandtest.Noon, Funding: d("-1.25"),
			Terms: strategy.Terms{Short: true, Leverage: 5}},
		Unrealized: new(d("17.25")), StopPrice: d("112345.6"), Protection: &strategy.Protection{State: strategy.ProtectedByExchange},
		PositionValue: d("3255"), OpenMargin: d("651"), LiquidationPrice: d("123456.7"),
	}}
	node.Answers["/api/v1/profit?symbol="] = []api.Profit{{
		Symbol: "1000SATSFDUSD", Book: longBook, QuoteAsset: "FDUSD", Cycles: 1234, Counted: 1234, Won: 1000, Realized: d("-12345.67"),
		Holding: 1, Held: d("81000000000"), Invested: d("10000"), LastPrice: new(d("0.0000000123456")), Unrealized: new(d("-1234.56")),
	}}

	cluster := commandtest.ThreeNodes()
	cluster.Nodes = cluster.Nodes[:members]
	last := &cluster.Nodes[members-1]
	last.Name, last.Version = "hedgehog-frankfurt-2.example.org", "0.13.0-dev.20270102224726-a6fbfc0"
	if members > 1 {
		last.State = "failed"
	}
	node.Answers["/api/v1/cluster"] = cluster
	node.Answers["/api/v1/cluster/symbols?all=false"] = []api.ClusterSymbol{
		{Symbol: "1000SATSFDUSD", Node: last.Name, Epoch: 12, SinceUS: commandtest.Noon, Weight: 1, Pin: last.Name, Next: "n1", Active: true},
		{Symbol: "XRPETH", Active: true},
	}
	return node
}

var hiddenColumns = regexp.MustCompile(`hidden: (.*);\sto see them, add \| cat\n`)

func TestTablesFitTheTerminal(t *testing.T) {
	node := crowdedNode(t, 3)
	for line, shown := range map[string][]string{
		"status": {"0.0000000123456", "4711", longBook, "112345.6", "123456.7", "MIN_NOTIONAL:", "halted",
			"'hedgehog limits set --asset FDUSD --daily-loss AMOUNT'", "hedgehog token create NAME --role admin"},
		"positions": {"1000SATSFDUSD/" + longBook + "/1234", "81000000000", "0.0000000112233", "UNPROTECTED", "arrive", "-1234.56",
			"short", "112345.6", "123456.7", "-1.25"},
		"profit":          {longBook, "-12345.67", "-1234.56", "FDUSD"},
		"orders":          {"0.0000000111111", "stop 0.0000000112233", "81000000000", "PARTIALLY_FILLED"},
		"cluster status":  {"hedgehog-frankfurt-2.example.org", "failed"},
		"cluster symbols": {"hedgehog-frankfurt-2.example.org", "none yet"},
	} {
		args := append(strings.Fields(line), "--node", node.URL)
		piped := programtest.MustRun(t, args...)
		for _, width := range []int{80, 100} {
			t.Run(fmt.Sprint(line, " ", width), func(t *testing.T) {
				text := programtest.MustRunInWindow(t, width, args...)
				for row := range strings.Lines(text) {
					if ansi.StringWidth(row) > width {
						t.Errorf("too wide: %q", row)
					}
				}
				for _, want := range shown {
					if !strings.Contains(text, want) {
						t.Errorf("%q is missing", want)
					}
				}
				if hint := hiddenColumns.FindStringSubmatch(text); hint != nil {
					for title := range strings.SplitSeq(strings.Replace(hint[1], "AVG", "AVERAGE", 1), ", ") {
						if !strings.Contains("  "+piped, "  "+title) {
							t.Errorf("a pipe does not get %s either", title)
						}
					}
				}
				commandtest.CheckGolden(t, fmt.Sprint("window_", strings.ReplaceAll(line, " ", "_"), "_", width), text)
			})
		}
	}
}

func TestWideTerminalAndJSONHideNothing(t *testing.T) {
	node := crowdedNode(t, 3)
	for line, width := range map[string]int{"status": 300, "profit": 300, "orders": 300, "cluster symbols": 300, "positions --json": 40} {
		args := append(strings.Fields(line), "--node", node.URL)
		if got, want := programtest.MustRunInWindow(t, width, args...), programtest.MustRun(t, args...); got != want {
			t.Errorf("%s on a terminal:\n%s\nin a pipe:\n%s", line, got, want)
		}
	}
}

func TestWatchedTableFollowsTheWindow(t *testing.T) {
	v := openTerminal(t, 80, 24, nil, "cluster", "symbols", "--watch", "--node", crowdedNode(t, 3).URL)
	v.await("hidden: EPOCH", true)
	v.resize(160, 24)
	v.await("hidden:", false)
	v.await("EPOCH", true)
}

func TestStatusOfASingleNodeSpeaksOfNoOthers(t *testing.T) {
	for members, want := range map[int]string{1: "if the server fails, 300 USDT", 2: "if all nodes fail, 300 USDT"} {
		node := crowdedNode(t, members)
		if text := programtest.MustRunInWindow(t, 100, "status", "--node", node.URL); !strings.Contains(text, want) {
			t.Errorf("%d members: want %q in\n%s", members, want, text)
		}
		if text := programtest.MustRun(t, "status", "--node", node.URL); !strings.Contains(text, "if all nodes fail") {
			t.Errorf("%d members: the text for a pipe has changed:\n%s", members, text)
		}
	}
}
