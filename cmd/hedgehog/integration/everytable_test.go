package integration_test

import (
	"go/ast"
	"go/parser"
	gotoken "go/token"
	"go/types"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/cmd/hedgehog/top/toptest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/storage/auditlog"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/portfolio"
)

// tableCommands are the commands that print a table. tablePlaces explains the words with a dollar sign.
var tableCommands = []string{
	"status $NODE", "top --once $TOP", "positions $NODE", "orders $NODE", "fills XRPETH $NODE", "trades XRPETH $NODE",
	"candles XRPETH $NODE", "log --limit 5 $NODE", "profit $NODE", "profit --by day --timezone UTC $NODE", "profit trend $NODE",
	"balance $NODE", "reconcile $NODE", "limits $NODE", "halt $HALTING", "token list $NODE",
	"trade list $NODE", "stream list XRPETH $NODE", "collect list XRPETH $NODE", "aggregate list XRPETH $NODE",
	"trade settings XRPETH --leverage 3 --dry-run $NODE", "position set XRPETH/dca/3 --set trail=0 $NODE",
	"basket list $NODE", "basket trend $NODE", "portfolio core $NODE", "signal core $NODE",
	"strategy list $NODE", "strategy show dca $NODE",
	"cluster status $NODE", "cluster nodes $NODE", "cluster symbols $NODE", "cluster events $CLUSTER",
	"cluster rebalance --dry-run $CLUSTER",
	"data list $GAPS", "data list --copies $NODE", "data fill XRPETH --dry-run $GAPS", "data prune --keep 1d --dry-run $GAPS",
	"data import $DUMP $EMPTY", "backtest XRPETH --budget 10 $PAST", "backtest XRPETH --budget 10 --full $PAST",
	"optimize XRPETH --budget 10 --param profit_target=0.001,0.002 --param chunks=1,5 $PAST", "optimize list $PAST",
}

// tablePlaces returns what the words of tableCommands stand for. The same call gives each command the same input.
func tablePlaces(t *testing.T) func(line string) []string {
	trades := commandtest.PastTrades(600)
	cluster := commandtest.NewCluster(t)
	cluster.Events = []api.ClusterEvent{{TimeUS: commandtest.Noon, Node: longNode, Kind: "owner", Symbol: "1000SATSFDUSD", Text: longText}}
	cluster.Plan.Moves = []api.Move{{Symbol: "1000SATSFDUSD", From: longNode, To: "new-" + longNode}}
	top := toptest.New(t)
	top.SendAll()
	places := map[string]string{
		"$NODE": "--node=" + nodeWithEveryTable(t).URL, "$HALTING": "--node=" + haltingNode(t).URL,
		"$CLUSTER": "--node=" + cluster.URL, "$TOP": "--node=" + top.URL,
		"$PAST": "--data-dir=" + commandtest.MustStore(t, trades),
		"$GAPS": "--data-dir=" + commandtest.MustStore(t, slices.Concat(trades[:100], trades[200:])),
		"$DUMP": commandtest.MustDump(t, "XRPETH-trades-2019-10-11-with-a-long-remark-in-the-name-of-the-file.csv", trades),
	}
	return func(line string) []string {
		places["$EMPTY"] = "--data-dir=" + t.TempDir()
		args := strings.Fields(line)
		for i, arg := range args {
			if place, ok := places[arg]; ok {
				args[i] = place
			}
		}
		return args
	}
}

const (
	longNode = "hedgehog-frankfurt-2.example.org"
	longText = "the exchange has refused the order, because its price is too far from the average of five minutes"
)

func haltingNode(t *testing.T) *commandtest.Node {
	node := commandtest.NewNode(t)
	order := commandtest.NewOrder(1, exchange.Buy, exchange.New, "0.0000000111111", "81000000000", "0")
	order.Symbol, order.ClientID = "1000SATSFDUSD", "hh-0123456789abcdef-0123456789abcdef"
	node.Status = []api.Status{{}}
	node.Answers["/api/v1/positions?all=false&symbol="] = []api.Position{}
	node.Answers["/api/v1/profit?symbol="] = []api.Profit{}
	node.Answers["POST /api/v1/halt"] = api.Account{Halt: api.Halt{Level: strategy.HaltBuying}}
	node.Answers["POST /api/v1/halt/unclaimed"] = api.Unclaimed{Symbols: []api.UnclaimedSymbol{{Open: []exchange.Order{order}}}}
	return node
}

// nodeWithEveryTable is crowdedNode with long answers for the other commands.
func nodeWithEveryTable(t *testing.T) *commandtest.Node {
	const symbol, noon = "1000SATSFDUSD", commandtest.Noon
	d := decimal.RequireFromString
	tiny, huge := d("0.0000000123456"), d("81000000000.12345678")
	node := crowdedNode(t, 3)
	book := strategy.DefaultSettings("dca")
	book.Status = strategy.On
	node.Settings["XRPETH"] = api.Settings{Symbol: "XRPETH", Books: []strategy.Settings{book}}
	entries := []dca.Purchase{{Price: tiny, Quantity: huge, Margin: huge, Average: tiny, Target: tiny, Stop: tiny}}
	node.Answers["POST /api/v1/positions/deal"] = api.ChangedDeal{Purchases: entries}
	node.DryRun = &api.DryRun{Risks: []api.DealRisk{{Symbol: symbol, Book: longBook, Orders: entries, NeedsNode: longText}}}

	weights := map[string]decimal.Decimal{"BTCUSDT": d("0.5"), "ETHUSDT": d("0.25"), symbol: d("0.125"), "SOLUSDT": d("0.0625")}
	core := api.Basket{Name: "core", Quote: "FDUSD", Cash: &huge, Value: &huge, Members: []api.BasketMember{{
		BasketCandidate: api.BasketCandidate{Symbol: symbol, Reason: longText}, Weight: new(d("0.6")), Share: new(d("0.6112")), Held: &huge,
	}}}
	report := profitReport()
	report.Whole.Totals[0].ByEntryName = []strategy.NameProfit{{Name: longBook, Closed: 3, Profit: huge}}
	report.Periods = []api.ReportPeriod{report.Whole}
	figures := &api.TradingFigures{Profit: huge, BySymbol: []api.Subtotal{{Name: symbol, Closed: 1234, Profit: huge}}}
	results := api.Results{Live: figures, Backtest: figures, Difference: &api.ProfitDifference{
		Unmatched: []api.UnmatchedPosition{{Symbol: symbol, OpenedUS: noon, Profit: huge, Reason: longText}},
	}}
	change := auditlog.Change{Symbols: []string{symbol}, Fields: []auditlog.Field{{Name: "budget", Old: "100", New: "200"}}}
	entry := auditlog.Entry{Time: noon, Action: "change settings", Changes: []auditlog.Change{change}}
	signal := portfolio.Signal{Source: "webhook", Weights: weights}
	record := portfolio.Record{Signal: signal, Received: noon, Traded: weights, Fate: "refused"}
	candle := exchange.Candle{StartTime: noon, Open: tiny, High: huge, Low: tiny, Close: huge}
	for request, answer := range map[string]any{
		"fills?limit=50&symbol=XRPETH":  []exchange.Fill{{Time: noon, Side: exchange.Buy, Price: tiny, Quantity: huge, Commission: huge}},
		"trades?limit=20&symbol=XRPETH": []exchange.TradeEvent{{TradeTime: noon, ID: 1798934650036381, Price: 123456, Quantity: 81e16}},
		"balances":                      []api.Balance{{Asset: "1000SATS", Free: huge, Locked: huge.Add(tiny), Books: huge, Margin: tiny}},
		"tokens":                        []api.Token{{Name: longBook, Role: "admin", CreatedUS: noon, ExpiresUS: noon + exchange.Day}},
		"baskets":                       []api.Basket{trendBasket(), core},
		"strategies/dca":                api.Strategy{Name: "dca", Params: dca.Definition.Params},

		"baskets/core/signals?limit=20":                    []portfolio.Record{record},
		"candles?limit=20&minutes=1&symbol=XRPETH":         []exchange.Candle{candle},
		"audit?by=&kind=&limit=5&search=&since_us=0":       []api.AuditEntry{{Entry: entry, By: longBook + " on the command line"}},
		"profit/report?by=day&timezone=UTC":                report,
		"profit/results?book=trend&from_us=1&timezone=UTC": results,
		"history/coverage?symbol=": api.ClusterCoverage{Ranges: []api.Coverage{
			{Kind: "trades", Symbol: symbol, FromUS: noon, ToUS: noon, FirstID: 1, LastID: 1e9, Nodes: []string{longNode, "n1"}},
		}},
	} {
		node.Answers["/api/v1/"+request] = answer
	}
	node.Answers["POST /api/v1/reconcile"] = []api.Difference{
		{Symbol: symbol, Order: "hh-0123456789abcdef-0123456789abcdef", Amount: huge, Text: longText},
	}
	return node
}

var (
	cellPattern     = regexp.MustCompile(`\S+( \S+)*`)
	wordPattern     = regexp.MustCompile(`\S+`)
	titlePattern    = regexp.MustCompile(`^[A-Z\d][A-Z\d /_-]*[A-Z]$`)
	hiddenPattern   = regexp.MustCompile(`(\d+) more column`)
	progressPattern = regexp.MustCompile(`.*\r`)
	// A narrow terminal shows times without their milliseconds.
	millisecondsPattern = regexp.MustCompile(`(:\d\d)\.\d{3}$`)
)

// shownColumn is a column as a reader sees it.
type shownColumn struct {
	title string
	start int
}

func columnsOf(line string) (columns []shownColumn) {
	for _, at := range cellPattern.FindAllStringIndex(line, -1) {
		columns = append(columns, shownColumn{line[at[0]:at[1]], ansi.StringWidth(line[:at[0]])})
	}
	return columns
}

func isTitleLine(line string) bool {
	columns := columnsOf(line)
	return len(columns) > 1 && !slices.ContainsFunc(columns, func(c shownColumn) bool { return !titlePattern.MatchString(c.title) })
}

// addWords adds each word of a line to the column in which it begins.
func addWords(words map[string][]string, columns []shownColumn, line string) {
	for _, at := range wordPattern.FindAllStringIndex(line, -1) {
		for _, c := range slices.Backward(columns) {
			if c.start <= ansi.StringWidth(line[:at[0]]) {
				words[c.title] = append(words[c.title], millisecondsPattern.ReplaceAllString(line[at[0]:at[1]], "$1"))
				break
			}
		}
	}
}

// wideColumns returns the words below each title, in a text whose rows have one line each.
func wideColumns(text string) map[string][]string {
	words := make(map[string][]string)
	var columns []shownColumn
	for line := range strings.SplitSeq(text, "\n") {
		switch {
		case columns == nil && isTitleLine(line):
			columns = columnsOf(line)
		case len(columnsOf(line)) > 1:
			addWords(words, columns, line)
		default:
			columns = nil
		}
	}
	return words
}

// narrowColumns returns the words that stand below one of the titles, or beside it in a record.
func narrowColumns(text string, titles map[string][]string) map[string][]string {
	words := make(map[string][]string)
	isUnknown := func(c shownColumn) bool { return titles[c.title] == nil }
	var columns []shownColumn
	for line := range strings.SplitSeq(text, "\n") {
		switch cells := columnsOf(line); {
		case len(cells) == 0:
			columns = nil
		case len(cells) > 1 && !slices.ContainsFunc(cells, isUnknown):
			columns = cells
		case len(cells) > 1 && !isUnknown(cells[0]):
			columns = []shownColumn{{title: cells[0].title}}
		case len(cells) == 1 && cells[0].start == 0 && len(columns) > 0: // a long name has its own line
			addWords(words, columns[:1], line)
		}
		addWords(words, columns, line)
	}
	return words
}

// checkNotFolded compares the text in a terminal of 80 columns with that in a very wide one.
func checkNotFolded(t *testing.T, wide, narrow string) {
	t.Helper()
	want := wideColumns(wide)
	if len(want) == 0 {
		t.Fatalf("there is no table:\n%s", wide)
	}
	got := narrowColumns(narrow, want)
	missing := make(map[string][]string)
	for title, words := range want {
		if words = slices.DeleteFunc(words, func(word string) bool { return slices.Contains(got[title], word) }); len(words) > 0 {
			missing[title] = words
		}
	}
	hidden := 0
	for _, note := range hiddenPattern.FindAllStringSubmatch(narrow, -1) {
		n, _ := strconv.Atoi(note[1])
		hidden += n
	}
	if len(missing) > hidden {
		t.Errorf("%d columns are hidden, but these words are not below their titles: %q", hidden, missing)
	}
	for line := range strings.SplitSeq(narrow, "\n") {
		if ansi.StringWidth(line) > 80 && !strings.Contains(line, "hedgehog ") { // a command stays one line
			t.Errorf("too wide: %q", line)
		}
	}
}

// titlesInSource returns the titles of each table that the commands' source has, by their position.
func titlesInSource(t *testing.T) map[string][]string {
	tables, files := make(map[string][]string), gotoken.NewFileSet()
	note := func(n ast.Node) bool {
		var cells []ast.Expr
		switch n := n.(type) {
		case *ast.CallExpr:
			cells = n.Args
		case *ast.CompositeLit:
			cells = n.Elts
		}
		var titles []string
		for _, cell := range cells {
			if literal, ok := cell.(*ast.BasicLit); ok {
				if text, _ := strconv.Unquote(literal.Value); titlePattern.MatchString(strings.TrimSpace(text)) {
					titles = append(titles, strings.TrimSpace(text))
				}
			}
		}
		if len(titles) > 1 && writesRow(n) {
			tables[files.Position(n.Pos()).String()] = titles
		}
		return true
	}
	err := filepath.WalkDir("..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err == nil {
			ast.Inspect(file, note)
		}
		return err
	})
	if err != nil || len(tables) == 0 {
		t.Fatalf("%d tables in the source: %v", len(tables), err)
	}
	return tables
}

// writesRow reports whether a node is a call of command.Row, of a local function that wraps it, or a list of cells for it.
func writesRow(n ast.Node) bool {
	if list, ok := n.(*ast.CompositeLit); ok {
		return list.Type != nil && types.ExprString(list.Type) == "[]any"
	}
	return strings.HasSuffix(strings.ToLower(types.ExprString(n.(*ast.CallExpr).Fun)), "row")
}

func TestNoCommandFoldsATable(t *testing.T) {
	argsOf := tablePlaces(t)
	unseen := titlesInSource(t)
	for _, line := range tableCommands {
		shown := func(width int) string {
			text, _ := programtest.RunInWindow(t, width, argsOf(line)...) // halt fails if it prints its table
			return progressPattern.ReplaceAllString(ansi.Strip(text), "")
		}
		wide, narrow := shown(1000), shown(80)
		t.Run(line, func(t *testing.T) {
			t.Log("\n" + narrow)
			checkNotFolded(t, wide, narrow)
		})
		for row := range strings.Lines(wide) {
			maps.DeleteFunc(unseen, func(_ string, titles []string) bool {
				return !slices.ContainsFunc(titles, func(title string) bool { return !strings.Contains(row, title) })
			})
		}
	}
	for position, titles := range unseen {
		t.Errorf("%s: none of tableCommands prints the table with %q", position, titles)
	}
}

func TestPositionsKeepTheAveragePriceAt80Columns(t *testing.T) {
	d := decimal.RequireFromString
	buy := commandtest.NewOrder(1, exchange.Buy, exchange.Filled, "104321.57", "0.00479", "0.00479")
	buy.QuoteQuantity = buy.Price.Mul(buy.ExecutedQuantity)
	node := commandtest.NewNode(t)
	node.Answers["/api/v1/positions?all=false&symbol="] = []*api.Position{{
		Position: strategy.Position{Symbol: "BTCUSDT", Book: "trend", Number: 12, Held: d("0.00478521"),
			Orders: []strategy.Order{{Order: buy, State: strategy.Closed}}},
		Unrealized: new(d("-12.34")), StopPrice: d("93889.41"), Protection: &strategy.Protection{State: strategy.ProtectedByExchange},
	}}
	text := programtest.MustRunInWindow(t, 80, "positions", "--node", node.URL)
	t.Log("\n" + text)
	if !strings.Contains(text, "104321.57") || !strings.Contains(text, "93889.41") || !strings.Contains(text, "AVG PRICE  STOP") {
		t.Error("want a table with the average price and the stop")
	}
	text = programtest.MustRunInWindow(t, 64, "positions", "--node", node.URL)
	if titles, _, _ := strings.Cut(text, "\n"); !strings.Contains(titles, "STOP") {
		t.Errorf("at 64 columns, want a table with the stop:\n%s", text)
	}
}

func TestPositionsInPerpetualsStayATableAt80Columns(t *testing.T) {
	d := decimal.RequireFromString
	node := commandtest.NewNode(t)
	node.Answers["/api/v1/positions?all=false&symbol="] = []*api.Position{{
		Position: strategy.Position{Symbol: "BTCUSDT.P", Book: "trend", Terms: strategy.Terms{Short: true, Leverage: 3},
			Bought: d("0.012"), Held: d("0.012"), Notional: d("1251.85884")},
		Unrealized: new(d("-12.34")), StopPrice: d("121708.5"), LiquidationPrice: d("136368.07189542"), OpenMargin: d("417.28"),
		Protection: &strategy.Protection{State: strategy.ProtectedByExchange},
	}}
	text := programtest.MustRunInWindow(t, 80, "positions", "--node", node.URL)
	if titles, _, _ := strings.Cut(text, "\n"); !strings.Contains(titles, "LIQUIDATION") || !strings.Contains(titles, "STOP") {
		t.Errorf("want a table with the liquidation price and the stop:\n%s", text)
	}
}
