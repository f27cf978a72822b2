package integration_test

import (
	"fmt"
	"regexp"
	"slices"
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
	cluster.FailureTolerance, cluster.Needed = 0, []string{last.Name}
	if members > 1 {
		last.State, cluster.Needed = "failed", []string{"n1", "n2"}
	}
	node.Answers["/api/v1/cluster"] = cluster
	node.Answers["/api/v1/cluster/symbols?all=false"] = []api.ClusterSymbol{
		{Symbol: "1000SATSFDUSD", Node: last.Name, Epoch: 12, SinceUS: commandtest.Noon, Weight: 1, Pin: last.Name, Next: "n1", Active: true},
		{Symbol: "XRPETH", Active: true},
	}
	return node
}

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
				commandtest.CheckGolden(t, fmt.Sprint("window_", strings.ReplaceAll(line, " ", "_"), "_", width), text)
			})
		}
	}
}

func TestWideTerminalAndJSONHideNothing(t *testing.T) {
	node := crowdedNode(t, 3)
	for line, width := range map[string]int{
		"status": 300, "positions": 400, "profit": 300, "orders": 300, "cluster symbols": 300, "positions --json": 40,
	} {
		args := append(strings.Fields(line), "--node", node.URL)
		want := programtest.MustRun(t, args...)
		if got := programtest.MustRunInWindow(t, width, args...); got != want {
			t.Errorf("%s on a terminal:\n%s\nin a pipe:\n%s", line, got, want)
		}
	}
}

func TestWatchedTableFollowsTheWindow(t *testing.T) {
	v := openTerminal(t, 80, 24, nil, "cluster", "symbols", "--watch", "--node", crowdedNode(t, 3).URL)
	v.await("4 more columns", true)
	v.resize(160, 24)
	v.await("more columns", false)
	v.await("EPOCH", true)
}

func TestStatusOfASingleNodeSpeaksOfNoOthers(t *testing.T) {
	for members, want := range map[int]string{1: "300 USDT. If they fill while the server is", 2: "300 USDT. If they fill while all nodes"} {
		node := crowdedNode(t, members)
		if text := programtest.MustRunInWindow(t, 100, "status", "--node", node.URL); !strings.Contains(text, want) {
			t.Errorf("%d members: want %q in\n%s", members, want, text)
		}
		if text := programtest.MustRun(t, "status", "--node", node.URL); !strings.Contains(text, want) {
			t.Errorf("%d members: want %q in a pipe too:\n%s", members, want, text)
		}
	}
}

func TestPositionsShowsHeldOnesAndCountsBuyOrders(t *testing.T) {
	buy := []strategy.Order{{Order: commandtest.NewOrder(1, exchange.Buy, exchange.New, "1", "10", "0"), State: strategy.Open}}
	held := decimal.New(5, 0)
	node := commandtest.NewNode(t)
	node.Answers["/api/v1/positions?all=false&symbol="] = []*api.Position{
		{Position: strategy.Position{Symbol: "XRPUSDT", Book: "dca", Number: 1, Held: held, Orders: buy}},
		{Position: strategy.Position{Symbol: "ETHUSDT", Book: "grid", Number: 1, Orders: buy}},
		{Position: strategy.Position{Symbol: "ETHUSDT", Book: "grid", Number: 2, Orders: buy}},
		{Position: strategy.Position{Symbol: "BTCUSDT", Book: "dca", Number: 1, Held: held}},
	}
	args := []string{"positions", "--node", node.URL}
	for _, text := range []string{programtest.MustRunInWindow(t, 80, args...), programtest.MustRun(t, args...)} {
		if !regexp.MustCompile(`(?s)BTCUSDT.*XRPUSDT.*\n2 buy orders`).MatchString(text) || strings.Contains(text, "ETHUSDT") {
			t.Errorf("want the held positions by symbol, and the count of buy orders:\n%s", text)
		}
	}
}

func TestHelpFitsTheTerminal(t *testing.T) {
	for _, line := range []string{"--help", "positions --help", "setup --help"} {
		text := programtest.MustRunInWindow(t, 80, strings.Fields(line)...)
		for row := range strings.Lines(text) {
			if ansi.StringWidth(row) > 80 {
				t.Errorf("%s: too wide: %q", line, row)
			}
		}
		got := slices.Sorted(strings.FieldsSeq(text))
		want := slices.Sorted(strings.FieldsSeq(programtest.MustRun(t, strings.Fields(line)...)))
		if !slices.Equal(got, want) {
			t.Errorf("%s has other words than in a pipe:\n%s", line, text)
		}
	}
}

func TestNodeOnATerminalShowsTradesAndNoRoutine(t *testing.T) {
	address := commandtest.NodeAddress(t)
	v := openTerminal(t, 80, 60, nil, "node", "--data-dir", t.TempDir(), "--http", address, "--bind", commandtest.NodeAddress(t))
	v.await("http://"+address, true)
	programtest.MustRun(t, "status", "--wait", "25s", "--node", "http://"+address)
	programtest.MustRun(t, "trade", "start", "XRPUSDT", "--strategy", "dca", "--stop-loss", "15%", "--node", "http://"+address)
	v.await("order filled symbol=XRPUSDT side=BUY", true)
	v.await("part started", false)
}

func TestTerminalKeepsTheLinesOfAScript(t *testing.T) {
	source := "entry = close > 1" + strings.Repeat(" and close > 1", 10) + "\n"
	node := commandtest.NewNode(t)
	node.Answers["/api/v1/strategies/mine"] = api.Strategy{Source: source}
	if text := programtest.MustRunInWindow(t, 80, "strategy", "show", "mine", "--node", node.URL); !strings.HasSuffix(text, source) {
		t.Errorf("the script has changed:\n%s", text)
	}
}
