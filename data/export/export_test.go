package export_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"reflect"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"
	"pgregory.net/rapid"

	"hedgehog/data/dump"
	"hedgehog/data/export"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// examples has a table of each kind with the CSV lines and the Parquet columns that are
// expected.
var examples = []struct {
	name    string
	table   func() export.Table
	csv     []string
	columns string
}{
	{
		"trades", func() export.Table {
			full := trade(2)
			full.BuyerIsMaker = true
			return export.Trades(rowsOf(trade(1), full))
		},
		[]string{
			"symbol,trade_id,price,quantity,trade_time,buyer_is_maker",
			"XRPETH,1,0.00141342,23,2019-10-11T12:00:00.000000Z,false",
			"XRPETH,2,0.00141342,23,2019-10-11T12:00:00.000000Z,true",
		},
		`message trades {
	required binary symbol (STRING);
	required int64 trade_id (INT(64,true));
	required int64 price (DECIMAL(18,8));
	required fixed_len_byte_array(16) quantity (DECIMAL(38,8));
	required int64 trade_time (TIMESTAMP(isAdjustedToUTC=true,unit=MICROS));
	required boolean buyer_is_maker;
}`,
	},
	{
		"aggtrades", func() export.Table {
			return export.AggTrades(rowsOf(export.AggTrade{Symbol: "XRPETH", AggTrade: exchange.AggTrade{
				Trade: exchange.Trade{ID: 7, Time: noon, Price: 141_342, Quantity: 23e8, BuyerIsMaker: true}, FirstID: 11, LastID: 13,
			}}))
		},
		[]string{
			"symbol,agg_id,price,quantity,first_trade_id,last_trade_id,trade_time,buyer_is_maker",
			"XRPETH,7,0.00141342,23,11,13,2019-10-11T12:00:00.000000Z,true",
		},
		`message aggtrades {
	required binary symbol (STRING);
	required int64 agg_id (INT(64,true));
	required int64 price (DECIMAL(18,8));
	required fixed_len_byte_array(16) quantity (DECIMAL(38,8));
	required int64 first_trade_id (INT(64,true));
	required int64 last_trade_id (INT(64,true));
	required int64 trade_time (TIMESTAMP(isAdjustedToUTC=true,unit=MICROS));
	required boolean buyer_is_maker;
}`,
	},
	{
		"orders", func() export.Table {
			return export.Orders(rowsOf(exchange.Order{
				Symbol: "XRPETH", ID: 3, ClientID: "hh-k1m0zxts-0-B1", ListID: 4, Side: exchange.Buy, Type: exchange.StopLossLimit,
				Status: exchange.PartiallyFilled, Price: amount("0.0014"), StopPrice: amount("0.0013"), OriginalQuantity: amount("12"), ExecutedQuantity: amount("5"), QuoteQuantity: amount("0.007"),
				Time: noon, UpdateTime: noon + 1_500_000,
			}))
		},
		[]string{
			"symbol,order_id,client_order_id,order_list_id,side,type,status,price,stop_price,original_quantity,executed_quantity,quote_quantity,order_time,update_time",
			"XRPETH,3,hh-k1m0zxts-0-B1,4,BUY,STOP_LOSS_LIMIT,PARTIALLY_FILLED,0.0014,0.0013,12,5,0.007,2019-10-11T12:00:00.000000Z,2019-10-11T12:00:01.500000Z",
		},
		`message orders {
	required binary symbol (STRING);
	required int64 order_id (INT(64,true));
	required binary client_order_id (STRING);
	required int64 order_list_id (INT(64,true));
	required binary side (STRING);
	required binary type (STRING);
	required binary status (STRING);
	required int64 price (DECIMAL(18,8));
	required int64 stop_price (DECIMAL(18,8));
	required fixed_len_byte_array(16) original_quantity (DECIMAL(38,8));
	required fixed_len_byte_array(16) executed_quantity (DECIMAL(38,8));
	required fixed_len_byte_array(16) quote_quantity (DECIMAL(38,8));
	optional int64 order_time (TIMESTAMP(isAdjustedToUTC=true,unit=MICROS));
	optional int64 update_time (TIMESTAMP(isAdjustedToUTC=true,unit=MICROS));
}`,
	},
	{
		"fills", func() export.Table {
			return export.Fills(rowsOf(exchange.Fill{
				Symbol: "XRPETH", OrderID: 3, TradeID: 9, Side: exchange.Sell, Price: amount("0.0014"), Quantity: amount("5"),
				Commission: amount("-0.00000001"), CommissionAsset: "ETH", Maker: true, Time: noon,
			}))
		},
		[]string{
			"symbol,order_id,trade_id,side,price,quantity,commission,commission_asset,maker,fill_time",
			"XRPETH,3,9,SELL,0.0014,5,-0.00000001,ETH,true,2019-10-11T12:00:00.000000Z",
		},
		`message fills {
	required binary symbol (STRING);
	required int64 order_id (INT(64,true));
	required int64 trade_id (INT(64,true));
	required binary side (STRING);
	required int64 price (DECIMAL(18,8));
	required fixed_len_byte_array(16) quantity (DECIMAL(38,8));
	required int64 commission (DECIMAL(18,8));
	required binary commission_asset (STRING);
	required boolean maker;
	optional int64 fill_time (TIMESTAMP(isAdjustedToUTC=true,unit=MICROS));
}`,
	},
	{
		"candles", func() export.Table {
			return export.Candles(rowsOf(exchange.Candle{
				Symbol: "XRPETH", Minutes: 5, StartTime: noon, Open: amount("1"), High: amount("4"), Low: amount("0.5"),
				Close: amount("2"), Volume: amount("12345678901234567890.12345678"), Trades: 3,
			}))
		},
		[]string{
			"symbol,minutes,start_time,open,high,low,close,volume,trades",
			"XRPETH,5,2019-10-11T12:00:00.000000Z,1,4,0.5,2,12345678901234567890.12345678,3",
		},
		`message candles {
	required binary symbol (STRING);
	required int64 minutes (INT(64,true));
	required int64 start_time (TIMESTAMP(isAdjustedToUTC=true,unit=MICROS));
	required int64 open (DECIMAL(18,8));
	required int64 high (DECIMAL(18,8));
	required int64 low (DECIMAL(18,8));
	required int64 close (DECIMAL(18,8));
	required fixed_len_byte_array(16) volume (DECIMAL(38,8));
	required int64 trades (INT(64,true));
}`,
	},
	{
		"equity", func() export.Table {
			return export.Equity(false, rowsOf(
				&strategy.Position{Symbol: "BNBBTC", Book: "naive", Number: 2, End: noon + 9, Income: amount("1.5"), Cost: amount("1")},
				&strategy.Position{Symbol: "XRPETH", Book: "naive", Number: 1, End: noon, Income: amount("0.00000003")},
				&strategy.Position{Symbol: "XRPETH", Book: "grid", Number: 4, End: noon + 1, Exit: strategy.ExitStopLoss, Cost: amount("0.00000005")},
			))
		},
		[]string{
			"symbol,book,position,time,exit,profit,cumulated_profit",
			"BNBBTC,naive,2,2019-10-11T12:00:00.000009Z,,0.5,0.5",
			"XRPETH,naive,1,2019-10-11T12:00:00.000000Z,,0.00000003,0.00000003",
			"XRPETH,grid,4,2019-10-11T12:00:00.000001Z,stop_loss,-0.00000005,-0.00000002",
		},
		`message equity {
	required binary symbol (STRING);
	required binary book (STRING);
	required int64 position (INT(64,true));
	required int64 time (TIMESTAMP(isAdjustedToUTC=true,unit=MICROS));
	required binary exit (STRING);
	required int64 profit (DECIMAL(18,8));
	required int64 cumulated_profit (DECIMAL(18,8));
}`,
	},
}

func TestEveryTableInBothFormats(t *testing.T) {
	for _, example := range examples {
		t.Run(example.name, func(t *testing.T) {
			if got, want := string(mustWrite(t, example.table(), export.CSV)), strings.Join(example.csv, "\n")+"\n"; got != want {
				t.Errorf("CSV\n%s\nwant\n%s", got, want)
			}
			content := mustWrite(t, example.table(), export.Parquet)
			if got := mustOpenParquet(t, content).Schema().String(); got != example.columns {
				t.Errorf("Parquet columns\n%s\nwant\n%s", got, example.columns)
			}
			for i, line := range mustReadParquet(t, content) {
				if got := strings.Join(line, ","); got != example.csv[i] {
					t.Errorf("Parquet row %d has\n%s\nwant\n%s", i, got, example.csv[i])
				}
			}
		})
	}
}

func TestParquetKeepsEveryDigit(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		price := rapid.Custom(func(rt *rapid.T) decimal.Decimal {
			return decimal.New(rapid.Int64Range(-999_999_999_999_999_999, 999_999_999_999_999_999).Draw(rt, "units"), -8)
		})
		quantity := rapid.Custom(func(rt *rapid.T) decimal.Decimal {
			return amount(rapid.StringMatching(`[0-9]{1,30}(\.[0-9]{1,8}0{0,4})?`).Draw(rt, "quantity"))
		})
		var fills []exchange.Fill
		for range rapid.IntRange(0, 20).Draw(rt, "rows") {
			fills = append(fills, exchange.Fill{
				Symbol: rapid.StringMatching("[A-Z0-9]{1,12}").Draw(rt, "symbol"), TradeID: rapid.Int64().Draw(rt, "id"),
				Price: price.Draw(rt, "price"), Quantity: quantity.Draw(rt, "quantity"),
				Maker: rapid.Bool().Draw(rt, "maker"),
				Time:  exchange.Micros(rapid.SampledFrom([]int64{0, 1, 1 << 52}).Draw(rt, "time")),
			})
		}
		got := mustReadParquet(t, mustWrite(t, export.Fills(rowsOf(fills...)), export.Parquet))
		want := mustReadCSV(t, mustWrite(t, export.Fills(rowsOf(fills...)), export.CSV))
		if !reflect.DeepEqual(got, want) {
			rt.Fatalf("Parquet has\n%q\nCSV has\n%q", got, want)
		}
		for i, fill := range fills {
			if !amount(got[i+1][4]).Equal(fill.Price) || !amount(got[i+1][5]).Equal(fill.Quantity) {
				rt.Fatalf("row %d is %q for %+v", i+1, got[i+1], fill)
			}
		}
	})
}

// Readers use a row group's statistics to skip it, so the minimum must be correct for
// negative values.
func TestParquetStatisticsOfNegativeValues(t *testing.T) {
	content := mustWrite(t, export.Equity(false, rowsOf(
		&strategy.Position{Symbol: "A", Income: amount("3")},
		&strategy.Position{Symbol: "A", Cost: amount("2")},
	)), export.Parquet)
	f := mustOpenParquet(t, content)
	column, _ := f.Schema().Lookup("profit")
	chunk := f.RowGroups()[0].ColumnChunks()[column.ColumnIndex].(*parquet.FileColumnChunk)
	low, high, ok := chunk.Bounds()
	if !ok || low.Int64() != -2_0000_0000 || high.Int64() != 3_0000_0000 {
		t.Errorf("bounds %v to %v, want those of -2 and 3", low, high)
	}
}

func TestValueThatDoesNotFitIsAnError(t *testing.T) {
	with := func(price, quantity string) exchange.Fill {
		return exchange.Fill{Symbol: "XRPETH", Price: amount(price), Quantity: amount(quantity)}
	}
	for _, test := range []struct {
		row  exchange.Fill
		want string
	}{
		{with("0.000000001", "1"), "export fills, row 2: price 0.000000001 does not fit DECIMAL(18,8)"},
		{with("10000000000", "1"), "export fills, row 2: price 10000000000 does not fit DECIMAL(18,8)"},
		{with("1e40", "1"), "export fills, row 2: price 1" + strings.Repeat("0", 40) + " does not fit DECIMAL(18,8)"},
		{with("1", "0.123456789"), "export fills, row 2: quantity 0.123456789 does not fit DECIMAL(38,8)"},
		{with("1", "1e30"), "export fills, row 2: quantity 1" + strings.Repeat("0", 30) + " does not fit DECIMAL(38,8)"},
	} {
		rows, err := export.Fills(rowsOf(with("1", "1"), test.row)).Write(t.Context(), io.Discard, export.Parquet, nil)
		if err == nil || err.Error() != test.want || rows != 1 {
			t.Errorf("%d rows, %v; want 1 and %s", rows, err, test.want)
		}
		if rows, err := export.Fills(rowsOf(test.row)).Write(t.Context(), io.Discard, export.CSV, nil); rows != 1 || err != nil {
			t.Errorf("as CSV: %d rows, %v", rows, err)
		}
	}
}

func TestRowGroupsAndProgress(t *testing.T) {
	const rows, bound = 300_000, 1 << 18
	all := func(yield func(exchange.TradeEvent, error) bool) {
		for id := range int64(rows) {
			if !yield(trade(id), nil) {
				return
			}
		}
	}
	var out bytes.Buffer
	var last int64
	n, err := export.Trades(all).Write(t.Context(), &out, export.Parquet, func(n int64) {
		if n != last+1 {
			t.Fatalf("progress reports row %d after row %d", n, last)
		}
		last = n
	})
	if err != nil || n != rows || last != rows {
		t.Fatalf("%d rows written, last progress %d, %v", n, last, err)
	}
	f := mustOpenParquet(t, out.Bytes())
	groups := f.RowGroups()
	if f.NumRows() != rows || len(groups) != 2 || groups[0].NumRows() != bound {
		t.Errorf("%d rows in %d groups, the first of %d", f.NumRows(), len(groups), groups[0].NumRows())
	}
}

func TestExportStopsWithContextAndSource(t *testing.T) {
	stopped, broken := errors.New("stopped by hand"), errors.New("disk is broken")
	for _, f := range []export.Format{export.CSV, export.Parquet} {
		ctx, stop := context.WithCancelCause(t.Context())
		rows, err := export.Trades(rowsOf(trade(1), trade(2), trade(3))).Write(ctx, io.Discard, f, func(n int64) {
			if n == 2 {
				stop(stopped)
			}
		})
		if rows != 2 || !errors.Is(err, stopped) {
			t.Errorf("%s: %d rows and %v, want 2 and the cause", f, rows, err)
		}
		failing := func(yield func(exchange.TradeEvent, error) bool) {
			_ = yield(trade(1), nil) && yield(exchange.TradeEvent{}, broken)
		}
		if rows, err := export.Trades(failing).Write(t.Context(), io.Discard, f, nil); rows != 1 || !errors.Is(err, broken) {
			t.Errorf("%s: %d rows and %v, want 1 and the store's error", f, rows, err)
		}
		if _, err := export.Trades(rowsOf(trade(1))).Write(t.Context(), full{}, f, nil); !errors.Is(err, errFull) {
			t.Errorf("%s on a full disk: %v", f, err)
		}
	}
}

var errFull = errors.New("no space left")

// full is a writer that has no space left.
type full struct{}

func (full) Write([]byte) (int, error) { return 0, errFull }

func TestUnknownFormat(t *testing.T) {
	for _, name := range []string{"csv", "parquet"} {
		if f, err := export.ParseFormat(name); string(f) != name || err != nil {
			t.Errorf("%s: %q, %v", name, f, err)
		}
	}
	if _, err := export.ParseFormat("xlsx"); err == nil || err.Error() != `format "xlsx": want csv or parquet, or for fills koinly or cointracking` {
		t.Errorf("xlsx: %v", err)
	}
}

// BenchmarkTrades writes trades that are in memory.
func BenchmarkTrades(b *testing.B) {
	for _, f := range []export.Format{export.CSV, export.Parquet} {
		b.Run(string(f), func(b *testing.B) {
			endless := func(yield func(exchange.TradeEvent, error) bool) {
				for id := int64(0); b.Loop(); id++ {
					t := trade(id)
					t.TradeTime += exchange.Micros(id * 1000)
					if !yield(t, nil) {
						return
					}
				}
			}
			b.ReportAllocs()
			rows, err := export.Trades(endless).Write(b.Context(), io.Discard, f, nil)
			if err != nil {
				b.Fatal(err)
			}
			b.ReportMetric(float64(rows)/b.Elapsed().Seconds(), "rows/s")
		})
	}
}

func TestTextInCSVCannotBecomeAFormula(t *testing.T) {
	for text, want := range map[string]string{
		"=1+1": "'=1+1", "+A1": "'+A1", "-A1": "'-A1", "@SUM(A1)": "'@SUM(A1)", "\t=1": "'\t=1", "-1-1": "'-1-1", "'a": "''a", "a=1": "a=1",
	} {
		fill := exchange.Fill{Symbol: "A", Commission: amount("-0.5"), CommissionAsset: text}
		if row := mustReadCSV(t, mustWrite(t, export.Fills(rowsOf(fill)), export.CSV))[1]; row[6] != "-0.5" || row[7] != want {
			t.Errorf("%q is written as %q after the number %q, want %q", text, row[7], row[6], want)
		}
	}
}

func TestSymbolThatLooksLikeAFormulaIsImportedUnchanged(t *testing.T) {
	want := trade(1)
	want.Symbol = "-A1"
	content := mustWrite(t, export.Trades(rowsOf(want)), export.CSV)
	r, err := dump.NewReader(t.Context(), bytes.NewReader(content), int64(len(content)), "trades.csv", dump.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := r.NextEvent(); errors.Join(err, r.Close()) != nil || got.Symbol != want.Symbol || got.Trade() != want.Trade() {
		t.Errorf("%s is read as %+v, %v", content, got, err)
	}
}
