package data_test

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/data"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/market"
)

// storedHistory returns a data directory with the trades 1 to 3 of XRPETH, one per second from Noon,
// and an order with a fill.
func storedHistory(t testing.TB) (dir string) {
	t.Helper()
	dir = t.TempDir()
	db := commandtest.MustOpenDatabase(t, dir)
	defer commandtest.MustClose(t, db)
	var batch market.Batch
	for id := range int64(3) {
		batch.Trades = append(batch.Trades, &exchange.TradeEvent{Symbol: "XRPETH", ID: id + 1, Price: exchange.MustParseUnits("0.00141342"), Quantity: 23e8,
			TradeTime: commandtest.Noon + exchange.Micros(id)*1_000_000})
	}
	o := commandtest.NewOrder(3, exchange.Buy, exchange.Filled, "0.0014", "12", "12")
	batch.Orders = []*exchange.OrderUpdate{{Order: o, Fills: []exchange.Fill{{Symbol: "XRPETH", OrderID: 3, TradeID: 2, Side: exchange.Buy,
		Price: decimal.RequireFromString("0.0014"), Quantity: decimal.RequireFromString("12"), Commission: decimal.RequireFromString("0.012"), CommissionAsset: "XRP", Maker: true, Time: commandtest.Noon}}}}
	batch.Candles = []*exchange.Candle{{Symbol: "XRPETH", Minutes: 1, StartTime: commandtest.Noon, Open: decimal.RequireFromString("1"), High: decimal.RequireFromString("1"), Low: decimal.RequireFromString("1"), Close: decimal.RequireFromString("1"), Volume: decimal.RequireFromString("9"), Trades: 3}}
	if _, err := db.Market.Write(t.Context(), batch); err != nil {
		t.Fatal(err)
	}
	agg := []exchange.AggTrade{
		{Trade: exchange.Trade{ID: 8, Time: commandtest.Noon, Price: 141_342, Quantity: 23e8}, FirstID: 1, LastID: 1},
		{Trade: exchange.Trade{ID: 9, Time: commandtest.Noon + 1_000_000, Price: 141_342, Quantity: 46e8}, FirstID: 2, LastID: 3},
	}
	for _, symbol := range []string{"XRPETH", "XRPUSDT"} {
		if _, err := db.Market.PutAggTrades(t.Context(), symbol, agg); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestExportSelectsRows(t *testing.T) {
	dir := storedHistory(t)
	for _, test := range []struct{ args, want string }{
		{"trades", "1 2 3"},
		{"trades xrpeth --from 2019-10-11T12:00:01Z", "2 3"},
		{"trades --to 2019-10-11T12:00:01Z", "1"},
		{"trades XRPETH --from 2019-10-11 --to 2019-10-12", "1 2 3"},
		{"aggtrades", "8 9 8 9"},
		{"aggTrades XRPUSDT --from 2019-10-11T12:00:01Z", "9"},
		{"aggtrades --to 2019-10-11T12:00:01Z", "8 8"},
		{"orders", "3"},
		{"fills XRPETH", "3"},
		{"candles", "1"},
		{"candles --minutes 1", "1"},
		{"candles --timeframe 1m", "1"},
	} {
		lines := strings.Split(strings.TrimSpace(programtest.MustRun(t, append([]string{"data", "export", "--data-dir", dir}, strings.Fields(test.args+" --output -")...)...)), "\n")
		var got []string
		for _, line := range lines[1:] {
			got = append(got, strings.Split(line, ",")[1])
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: rows %v, want %s, in\n%s", test.args, got, test.want, strings.Join(lines, "\n"))
		}
	}
}

func TestExportChoosesParquetByExtension(t *testing.T) {
	dir := storedHistory(t)
	path := filepath.Join(t.TempDir(), "trades.parquet")
	if got, want := programtest.MustRun(t, "data", "export", "trades", "--data-dir", dir, "--output", path), "3 trades exported to "+path+" from the directory "+dir+"\n"; got != want {
		t.Errorf("printed %q, want %q", got, want)
	}
	rows, err := parquet.ReadFile[struct {
		ID    int64 `parquet:"trade_id"`
		Price int64 `parquet:"price,decimal(8:18)"`
	}](path)
	if err != nil || len(rows) != 3 || rows[2].ID != 3 || rows[2].Price != 141342 {
		t.Errorf("the file has %+v, %v", rows, err)
	}

	r := programtest.Run(t.Context(), "data", "export", "orders", "--data-dir", dir, "--output", path)
	programtest.CheckFailure(t, r, program.ExitFailure, path+": the file exists: choose another with --output, or overwrite it with --force")
	var done data.ExportOrder
	text := programtest.MustRun(t, "data", "export", "orders", "--data-dir", dir, "--output", path, "--format", "csv", "--force", "--json")
	if err := json.Unmarshal([]byte(text), &done); err != nil || done.Kind != "orders" || done.File != path || done.Format != "csv" || done.Rows != 1 {
		t.Errorf("printed %s: %+v, %v", text, done, err)
	}
	if content, err := os.ReadFile(path); err != nil || !strings.HasPrefix(string(content), "symbol,order_id,") {
		t.Errorf("the file has %q, %v", content, err)
	}
}

func TestEmptyExportPrintsAWarning(t *testing.T) {
	dir := storedHistory(t)
	path := filepath.Join(t.TempDir(), "equity.csv")
	r := programtest.Run(t.Context(), "data", "export", "equity", "--data-dir", dir, "--output", path)
	if r.Code != program.ExitOK || r.Stdout != "0 finished positions exported to "+path+" from the directory "+dir+"\n" || !strings.HasPrefix(r.Stderr, "warning: there are no such finished positions") {
		t.Errorf("%+v", r)
	}
	if alias := programtest.Run(t.Context(), "data", "export", "positions", "--data-dir", dir, "--output", path, "--force"); alias.Stdout != r.Stdout {
		t.Errorf("positions: %+v, want the same as for equity", alias)
	}
	r = programtest.Run(t.Context(), "data", "export", "equity", "--data-dir", filepath.Join(dir, "elsewhere"), "--output", path)
	if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, "there is no database in") {
		t.Errorf("without a database: %+v", r)
	}
}

func TestExportFromARunningNode(t *testing.T) {
	dir := storedHistory(t)
	held := commandtest.MustOpenDatabase(t, dir)
	defer commandtest.MustClose(t, held)
	path := filepath.Join(t.TempDir(), "x.csv")
	if got, want := programtest.MustRun(t, "data", "export", "trades", "--data-dir", dir, "--output", path), "3 trades exported to "+path+" from the directory "+dir+"\n"; got != want {
		t.Errorf("printed %q, want %q", got, want)
	}
}

func TestInterruptedExportCreatesNoFile(t *testing.T) {
	dir, out := storedHistory(t), t.TempDir()
	db := commandtest.MustOpenDatabase(t, dir)
	var more []exchange.Trade
	for id := range int64(100_000) {
		more = append(more, exchange.Trade{ID: 10 + id, Time: commandtest.Noon, Price: 1, Quantity: 1})
	}
	if _, err := db.Market.PutTrades(t.Context(), "XRPETH", more); err != nil {
		t.Fatal(err)
	}
	commandtest.MustClose(t, db)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var problems strings.Builder
	if code := program.Run(ctx, commandtest.OnWrite(interrupt), &problems, []string{"data", "export", "trades", "--data-dir", dir, "--output", "-"}); code != program.ExitFailure || !strings.Contains(problems.String(), "the output is incomplete") {
		t.Errorf("to the standard output: exit code %d, %s", code, problems.String())
	}
	interrupt()
	if r := programtest.Run(ctx, "data", "export", "trades", "--data-dir", dir, "--output", filepath.Join(out, "x.csv")); r.Code != program.ExitFailure {
		t.Errorf("to a file: %+v", r)
	}
	if left, err := os.ReadDir(out); err != nil || len(left) != 0 {
		t.Errorf("left are %v, %v", left, err)
	}
}

func TestExportErrors(t *testing.T) {
	for args, want := range map[string]string{
		"":                                  `"": want one of the kinds trades, aggtrades, orders, fills, candles, equity`,
		"trade --output x":                  `"trade": want one of the kinds`,
		"trades A B --output x":             "want a kind and at most one symbol, not 3 arguments",
		"trades xrp+eth --output x":         `"xrp+eth" is not a symbol`,
		"trades":                            "no output given: use --output FILE",
		"trades --output x --format koinly": "--format koinly is only for the kind fills",
		"fills --output x.parquet --format koinly":       "--format koinly writes CSV",
		"trades --output x --format x":                   `--format "x": want csv or parquet`,
		"trades --output - --format parquet":             "--output - is for CSV without --json",
		"trades --output - --json":                       "--output - is for CSV without --json",
		"trades --output x --minutes 5":                  "--minutes 5: want 1, 5, 15, 60, 240 or 1440, with the kind candles",
		"candles --output x --minutes 7":                 "--minutes 7: want 1, 5, 15",
		"trades --output x --from tomorrow":              `--from "tomorrow": want a date`,
		"trades --output x --from 2019-2 --data-dir ../": `--from "2019-2": want a date`,
	} {
		r := programtest.Run(t.Context(), append([]string{"data", "export"}, strings.Fields(args)...)...)
		if r.Code != program.ExitUsage || !strings.HasPrefix(r.Stderr, "hedgehog: "+want) {
			t.Errorf("%q: %+v, want %s…", args, r, want)
		}
	}
}
