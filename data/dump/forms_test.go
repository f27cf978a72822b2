package dump_test

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
	"golang.org/x/text/encoding/unicode"

	"hedgehog/data/dump"
	"hedgehog/data/imported"
)

// describe reads all rows and returns a line for each, or for the error that ends them.
func describe(r *dump.Reader) (lines string) {
	for {
		var line string
		var err error
		switch r.Name().Kind {
		case dump.Klines:
			c, failed := r.NextCandle()
			line, err = fmt.Sprintln(c.Symbol, c.Minutes, c.StartTime.Time().Format("2006-01-02T15:04"), c.Open, c.High, c.Low, c.Close, c.Volume), failed
		case dump.AggTrades:
			a, failed := r.NextAggTrade()
			line, err = fmt.Sprintln(r.Name().Symbol, a.ID, a.Price, a.Quantity, a.FirstID, a.LastID, a.Time.Millis(), a.BuyerIsMaker), failed
		default:
			t, failed := r.NextTrade()
			line, err = fmt.Sprintln(r.Name().Symbol, t.ID, t.Price, t.Quantity, t.Time.Millis(), t.BuyerIsMaker), failed
		}
		if err == io.EOF {
			return lines
		}
		if err != nil {
			return lines + err.Error()
		}
		lines += line
	}
}

// twoCandles is what all candleForms have.
const twoCandles = "BTCUSDT 60 2024-01-13T23:00 40000 40300 39900 40200.5 1100.5\nBTCUSDT 60 2024-01-14T00:00 40200.5 40350 40100 40250 0.3\n"

// ohlcv returns twoCandles with a header and the given times.
func ohlcv(first, second string) string {
	return "date,open,high,low,close,volume\n" + first + ",40000,40300,39900,40200.5,1100.5\n" + second + ",40200.5,40350,40100,40250,0.3\n"
}

var plainCandles = ohlcv("2024-01-13 23:00:00", "2024-01-14 00:00:00")

var candleForms = map[string]string{
	"plain":                plainCandles,
	"seconds":              ohlcv("1705186800", "1705190400"),
	"floats":               ohlcv("1705186800000.0", "1.7051904e+12"),
	"nanoseconds":          ohlcv("1705186800000000000", "1705190400000000000"),
	"offset":               ohlcv("2024-01-14T00:00:00+01:00", "2024-01-14 01:00:00+01:00"),
	"day first":            ohlcv("13/01/2024 23:00", "14/01/2024 00:00"),
	"month first":          ohlcv("1/13/24 11:00 PM", "1/14/24 12:00 AM"),
	"days of spreadsheets": ohlcv("45304.95833", "45305"),
	"byte order mark":      "\ufeff" + plainCandles,
	"carriage returns":     strings.ReplaceAll(plainCandles, "\n", "\r"),
	"tabs":                 strings.ReplaceAll(plainCandles, ",", "\t"),
	"title and total":      "sep=,\nPrices, 2024\n\n" + strings.Replace(plainCandles, "\n", "\nUTC,$,$,$,$,BTC\n", 1) + ",,,,,\nTotal,1,2,3,4,5\n",
	"two files in one":     plainCandles + plainCandles,
	"German spreadsheet": "Kurse für BTC\r\n" + "Date;Time;Open;High;Low;Close;Volume\r\n" +
		"13.01.2024;23:00;40.000;40.300;39.900;40.200,50;1.100,5\r\n14.01.2024;00:00;40.200,50;40.350;40.100;40.250;0,3\r\n",
	"stray bytes beside the values": "\xa92024;Kurse f\xfcr BTC\ntime;open (\x80);high;low;close;volume;B\xf6rse\n" +
		"1705186800;40000;40300;39900;40200,5;1100,5;Z\xfcrich\n# gepr\xfcft\n1705190400;40200,5;40350;40100;40250;0,3;Be\x00rn\n",
	"no-break spaces": "time;open;high;low;close;volume\n" +
		"1705186800;40\u00a0000;40300;39900;40\u00a0200,5 €;1100,5\n1705190400;40200,5;40350;40100;40250;0,3\n",
	"other order": "Volume,Close,Adj Close,Low,High,Open,Timestamp (UTC),Remark\n" +
		"\"1,100.5\",$40200.5,1,39900,40300,4E+04,1705186800000,\"a,\nb\"\n0.30000000000000004,40250,1,40100,40350,40200.5,1705190400000,\n",
	"CryptoDataDownload": "https://www.CryptoDataDownload.com\nUnix,Date,Symbol,Open,High,Low,Close,Volume USDT,Volume BTC,tradecount\n" +
		"1705190400000,2024-01-14 00:00:00,BTC/USDT,40200.5,40350,40100,40250,12000,0.3,7\n" +
		"1705186800,2024-01-13 11-PM,BTC/USDT,40000,40300,39900,40200.5,44000000,1100.5,NULL\n",
	"rounded rows that overlap": "unix,open,high,low,close,volume\n1705190400000,40200.5,40350,40100,40250,0.3\n" +
		"1705186800000,40000,40300,39900,40200.5,1100.5\n1705186800.0,39999.99,40300,39900,40201,1101\n",
	"CoinMarketCap": "timeOpen;timeClose;open;high;low;close;volume;timestamp\n" +
		"2024-01-13T23:00:00.000Z;2024-01-13T23:59:59.999Z;40000.000000001;40300;39900;40200.5;1100.5;2024-01-13T23:59:59.999Z\n" +
		"2024-01-14T00:00:00.000Z;2024-01-14T00:59:59.999Z;40200.5;40350;40100;40250;0.3;2024-01-14T00:59:59.999Z\n",
	"Investing.com": "Date,Price,Open,High,Low,Vol.\n1705186800,40200.5,40000,40300,39900,1.1005K\n1705190400,40250,40200.5,40350,40100,0.0000003 m\n",
	"yfinance": "Price,Close,High,Low,Open,Volume\nTicker,BTC-USDT,BTC-USDT,BTC-USDT,BTC-USDT,BTC-USDT\nDatetime,,,,,\n" +
		"2024-01-13 23:00:00+00:00,40200.5,40300,39900,40000,1100.5\n2024-01-14 00:00:00+00:00,40250,40350,40100,40200.5,0.3\n",
	"yfinance, rearranged": "Volume,Open,Low,High,Close,Price,Remark\n,,,,,Date,x\n" +
		"1100.5,40000,39900,40300,40200.5,1705186800,x\n0.3,40200.5,40100,40350,40250,1705190400,x\n",
	"hours without minutes": "Date,Open,High,Low,Close,Volume\n" +
		"2024-01-14 12-AM,40200.5,40350,40100,40250,0.3\n2024-01-13 11-PM,40000,40300,39900,40200.5,1100.5\n",
	"Kraken": "1705186800,40000,40300,39900,40200.5,1100.5,4\n1705190400,40200.5,40350,40100,40250,0.3,1\n",
	"Kraken's API": `{"error":[],"result":{"XBTUSDT":[[1705186800,"40000","40300","39900","40200.5","40100","1100.5",4],` +
		`[1705190400,"40200.5","40350","40100","40250","40222.1","0.3",1]],"last":1705186800}}`,
	"Bybit's API": `{"retCode":0,"result":{"list":[["1705190400000","40200.5","40350","40100","40250","0.3","12066"],` +
		`["1705186800000","40000","40300","39900","40200.5","1100.5","44130050.5"]]}}`,
	"OKX's API": `{"code":"0","data":[["1705190400000","40200.5","40350","40100","40250","0.3","12066","12066","1"],` +
		`["1705186800000","40000","40300","39900","40200.5","1100.5","44130050.5","44130050.5","1"]]}`,
	"German Investing.com": "Datum;Zuletzt;Eröffn.;Hoch;Tief;Vol.\n" +
		"14.01.2024 00:00;40.250;40.200,5;40.350;40.100;0,3\n13.01.2024 23:00;40.200,5;40.000;40.300;39.900;1,1005K\n",
	"a chart of MetaTrader 5": "2024.01.13 23:00,40000,40300,39900,40200.5,1100.5,0\n2024.01.14 00:00,40200.5,40350,40100,40250,0.3,0\n",
	"MetaTrader 4":            "2024.01.13,23:00,40000,40300,39900,40200.5,1100.5\n2024.01.14,00:00,40200.5,40350,40100,40250,0.3\n",
	"MetaTrader 5 with a volume": "<DATE>\t<TIME>\t<OPEN>\t<HIGH>\t<LOW>\t<CLOSE>\t<TICKVOL>\t<VOL>\n" +
		"2024.01.13\t23:00:00\t40000\t40300\t39900\t40200.5\t7\t1100.5\n2024.01.14\t00:00:00\t40200.5\t40350\t40100\t40250\t8\t0.3\n",
	"pandas without names": ",0,1,2,3,4,5\n0,1705186800000,40000,40300,39900,40200.5,1100.5\n1,1705190400000,40200.5,40350,40100,40250,0.3\n",
	"pandas with an index": strings.TrimPrefix(plainCandles, "date"),
	"freqtrade":            "[[1705186800000,40000.0,40300.0,39900.0,40200.5,1100.5],[1705190400000,40200.5,40350.0,40100.0,40250.0,0.3]]",
	"the exchange's API": `[[1705186800000,"40000","40300","39900","40200.5","1100.5",1705190399999,"1",7,"1","1","0"],` + "\n" +
		`[1705190400000,"40200.5","40350","40100","40250","0.3",1705193999999,"1",7,"1","1","0"]]`,
	"JSON lines": `{"t":1705186800,"o":40000,"h":40300,"l":39900,"c":40200.5,"v":1100.5,"note":"]\"}"}` + "\n" +
		`{"v":0.3,"c":40250,"l":40100,"h":40350,"o":40200.5,"t":1705190400}`,
	"JSON with columns": `{"columns":["date","close","open","high","low","volume"],"index":[0,1],` +
		`"data":[[1705186800000,40200.5,40000,40300,39900,1100.5],[1705190400000,40250,40200.5,40350,40100,0.3]]}`,
}

func TestCandlesInAnyForm(t *testing.T) {
	check := func(name, text string) {
		t.Run(name, func(t *testing.T) {
			if got := describe(mustRead(t, "btc-usdt (1).txt", text, dump.Options{})); got != twoCandles {
				t.Errorf("read\n%s\nwant\n%s", got, twoCandles)
			}
		})
	}
	for name, text := range candleForms {
		check(name, text)
	}
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(candleForms["tabs"])
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, errWrite := io.WriteString(w, candleForms["freqtrade"])
	if err := errors.Join(err, errWrite, w.Close()); err != nil {
		t.Fatal(err)
	}
	check("UTF-16", utf16)
	check("gzip", packed.String())
}

// pandas 3.0 has written the files, the feather file with the options of freqtrade.
var pandasFiles = []string{"testdata/BTC_USDT-1h.feather", "testdata/BTC_USDT-1h.parquet"}

func TestFilesOfPandas(t *testing.T) {
	const want = "BTCUSDT 60 2024-01-01T00:00 40000 40300 39900 40200 1100.5\nBTCUSDT 60 2024-01-01T01:00 40200 40350 40100 40250 0.3\n" +
		"BTCUSDT 60 2024-01-01T02:00 40250 40400.5 40150 40350.25 900\n"
	for _, path := range pandasFiles {
		r := mustOpen(t, path)
		defer closeReader(t, r)
		if got := describe(r); got != want || r.Zone() != nil {
			t.Errorf("%s in zone %v:\n%s\nwant\n%s", path, r.Zone(), got, want)
		}
	}
}

func TestParquetPageThatClaimsGigabytesIsRefused(t *testing.T) {
	content, err := os.ReadFile(pandasFiles[1])
	if err != nil {
		t.Fatal(err)
	}
	for _, at := range []int{9, 18} { // the packed size of the first page, and the unpacked size in its data
		damaged := string(content[:at]) + "\xfe\xff\xff\xff\x07" + string(content[at+5:])
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := newReader(t, "BTCUSDT-1h.parquet", damaged, dump.Options{})
		if runtime.ReadMemStats(&after); err == nil || after.TotalAlloc-before.TotalAlloc > 100<<20 {
			t.Errorf("damaged at %d: %v after allocating %d bytes", at, err, after.TotalAlloc-before.TotalAlloc)
		}
	}
}

// claimingCodec writes pages that claim to unpack to 200 MB.
type claimingCodec struct{ compress.Codec }

func (claimingCodec) Encode(dst, _ []byte) ([]byte, error) {
	return binary.AppendUvarint(dst[:0], 200<<20), nil
}

func TestParquetPagesThatClaimGigabytesTogetherAreRefused(t *testing.T) {
	var file bytes.Buffer
	rows := make([]struct{ Time, Open, High, Low, Close, Volume int64 }, 1)
	if err := parquet.Write(&file, rows, parquet.Compression(claimingCodec{&parquet.Snappy})); err != nil {
		t.Fatal(err)
	}
	if _, err := newReader(t, "BTCUSDT-1h.parquet", file.String(), dump.Options{}); err == nil || !strings.Contains(err.Error(), "need 1200 MB") {
		t.Errorf("error %v, want one with the size", err)
	}
}

func TestFeatherColumnsThatClaimGigabytesTogetherAreRefused(t *testing.T) {
	var fields []arrow.Field
	var columns []arrow.Array
	for _, name := range []string{"time", "open", "high", "low", "close", "volume"} {
		b := array.NewInt64Builder(memory.DefaultAllocator)
		b.AppendValues(make([]int64, 1000), nil)
		fields, columns = append(fields, arrow.Field{Name: name, Type: arrow.PrimitiveTypes.Int64}), append(columns, b.NewArray())
	}
	var file bytes.Buffer
	schema := arrow.NewSchema(fields, nil)
	w, err := ipc.NewFileWriter(&file, ipc.WithSchema(schema), ipc.WithLZ4())
	if err != nil || w.Write(array.NewRecordBatch(schema, columns, 1000)) != nil || w.Close() != nil {
		t.Fatal("cannot write the file", err)
	}
	size := func(n uint64) string { return string(binary.LittleEndian.AppendUint64(nil, n)) }
	claiming := strings.ReplaceAll(file.String(), size(8000), size(200<<20))
	if _, err := newReader(t, "BTCUSDT-1h.feather", claiming, dump.Options{}); err == nil || !strings.Contains(err.Error(), "need 1200 MB") {
		t.Errorf("error %v, want one with the size", err)
	}
}

func FuzzFilesOfPandas(f *testing.F) {
	for _, path := range pandasFiles {
		content, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(content))
		f.Add(string(content[:len(content)/2]))
	}
	f.Fuzz(func(t *testing.T, content string) {
		if r, err := newReader(t, "BTCUSDT-1h", content, dump.Options{}); err == nil {
			if got := describe(r); strings.Contains(got, " -") && strings.HasSuffix(got, "\n") {
				t.Errorf("a negative amount in\n%s", got)
			}
		}
	})
}

func TestTradesInAnyForm(t *testing.T) {
	const trades, aggregates = "XRPETH 7 0.5 585 1570752004136 true\nXRPETH 8 0.25 782 1570752004137 false\n", "XRPETH 7 0.5 585 11 13 1570752004136 false\n"
	for name, c := range map[string]struct{ text, want string }{
		"other order":  {"id,qty,price,quote_qty,time,is_buyer_maker\n7,585,0.5,1,1570752004136,True\n8,782,0.25,1,1570752004137,False\n", trades},
		"taker's side": {"id,timestamp,price,volume,side\n7,1570752004136,0.5,585,Sell\n8,1570752004137,0.2500000001,782,buy\n", trades},
		"newest first": {"8,0.25,782,1,1570752004137,False,True\n7,0.5,585,1,1570752004136,True,True\n", trades},
		"edited lines": {"\ufeff7,5E-01,585,1,1570752004136,1,1\n\n 8, 0.25, 782, 1, 1570752004137, False, True,\n\n", trades},
		"spreadsheet":  {"7;0,5;585;1;1.570.752.004.136;WAHR;WAHR\n8;0,25;782;1;1.570.752.004.137;FALSCH;WAHR\n", trades},
		"API": {`[{"id":7,"price":"0.5","qty":"585","quoteQty":"1","time":1570752004136,"isBuyerMaker":true},` +
			`{"id":8,"price":"0.25","qty":"782","quoteQty":"1","time":1570752004137,"isBuyerMaker":false}]`, trades},
		"aggregates of the API":       {`[{"a":7,"p":"0.5","q":"585","f":11,"l":13,"T":1570752004136,"M":true,"m":false}]`, aggregates},
		"aggregates named for trades": {"7,0.5,585,11,13,1570752004136,False\n", aggregates},
	} {
		t.Run(name, func(t *testing.T) {
			if got := describe(mustRead(t, "XRPETH-trades.csv", c.text, dump.Options{})); got != c.want {
				t.Errorf("read\n%s\nwant\n%s", got, c.want)
			}
			if got := readBatches(mustRead(t, "XRPETH-trades.csv", c.text, dump.Options{}), dump.SmallestSection); len(got.trades) != strings.Count(c.want, "\n") || got.err != "" {
				t.Errorf("in batches: %+v", got)
			}
		})
	}
}

func mustZone(tb testing.TB, name string) *time.Location {
	tb.Helper()
	zone, err := time.LoadLocation(name)
	if err != nil {
		tb.Fatal(err)
	}
	return zone
}

func TestAmbiguousFilesNameTheOptionThatDecides(t *testing.T) {
	const prices = " 40000 40300 39900 40200.5 1100.5\n"
	const first = "BTCUSDT 60 2024-01-13T23:00" + prices
	columns := func(text string) dump.Options {
		names, err := dump.ParseColumns(text)
		if err != nil {
			t.Fatal(err)
		}
		return dump.Options{Columns: names}
	}
	berlin := dump.Options{Zone: mustZone(t, "Europe/Berlin")}
	for name, c := range map[string]struct {
		file, text, flag string
		opts             dump.Options
		want             string // the beginning of what is read with opts
	}{
		"no symbol":         {"prices.csv", plainCandles, "--symbol", dump.Options{Symbol: "BTCUSDT"}, twoCandles},
		"futures":           {"BTC_USDT-1h-futures.json", plainCandles, "--symbol", dump.Options{Symbol: "BTCUSDT"}, twoCandles},
		"zip of another":    {"BTCUSDT-1h.zip", string(mustZip(t, []byte(plainCandles))), "--symbol", dump.Options{Symbol: "BTCUSDT"}, twoCandles},
		"one candle":        {"BTCUSDT.csv", "1705186800,40000,40300,39900,40200.5,1100.5", "--interval", dump.Options{Minutes: 60}, first},
		"hours named days":  {"BTCUSDT-1d.csv", plainCandles, "--interval", dump.Options{Minutes: 60}, twoCandles},
		"one hour as a day": {"BTCUSDT-1d.csv", "1705186800000,40000,40300,39900,40200.5,1100.5,1705190399999,1,1,1,1,0", "--interval", dump.Options{Minutes: 60}, first},
		"hours named 1m":    {"BTCUSDT-1m.csv", plainCandles, "--interval", dump.Options{Minutes: 1}, "BTCUSDT 1 2024-01-13T23:00"},
		"unknown names": {"BTCUSDT.csv", strings.Replace(plainCandles, "date,open,high,low,close,volume", "Datum,Erster,Hoch,Tief,Letzter,Umsatz", 1),
			"--columns", columns("time,open,high,low,close,volume"), twoCandles},
		"other order": {"BTCUSDT-1h.csv", "1705186800,39900,40300,40000,40200.5,1100.5", "--columns", columns("time,low,high,open,close,volume"), first},
		"more columns": {"BTCUSDT-1h.csv", "2024.01.13,23:00,40000,40300,39900,40200.5,9,1100.5", "--columns",
			columns("date, time, open, high, low, close, -, volume"), first},
		"quote volume": {"BTCUSDT.csv", strings.Replace(plainCandles, "volume", "Volume (USDT)", 1), "--columns", columns("time,open,high,low,close,volume"), twoCandles},
		"day or month": {"BTCUSDT.csv", ohlcv("01/02/2024", "01/03/2024"), "--dates", dump.Options{Dates: dump.MonthFirst}, "BTCUSDT 1440 2024-01-02T00:00"},
		"thousands":    {"BTCUSDT-1h.csv", "1705186800;40.000;40.300;39.900;40.200;1.100", "--decimal", dump.Options{Decimal: ','}, "BTCUSDT 60 2024-01-13T23:00 40000 "},
		"local hours":  {"BTCUSDT.csv", ohlcv("2024-01-14 01:00", "2024-01-14 05:00"), "--timezone", berlin, "BTCUSDT 240 2024-01-14T00:00"},
		"clocks set back": {"BTCUSDT-1h.csv", ohlcv("2024-10-27 02:00", "2024-10-27 02:00"), "--timezone", berlin,
			"BTCUSDT 60 2024-10-27T00:00" + prices + "BTCUSDT 60 2024-10-27T01:00"},
	} {
		t.Run(name, func(t *testing.T) {
			r, err := newReader(t, c.file, c.text, dump.Options{})
			got := fmt.Sprint(err)
			if err == nil {
				got = describe(r)
			}
			if !strings.Contains(got, c.flag) || !strings.Contains(got, c.file) {
				t.Errorf("got %s, want an error with the file and %s", got, c.flag)
			}
			if got := describe(mustRead(t, c.file, c.text, c.opts)); !strings.HasPrefix(got, c.want) || !strings.HasSuffix(got, "\n") {
				t.Errorf("read\n%s\nwant\n%s", got, c.want)
			}
		})
	}
}

func TestFilesThatCannotBeReadSayWhy(t *testing.T) {
	for want, text := range map[string]string{
		"no table of trades or candles":        "<html>\n<h1>Not found</h1>\n",
		"no column for volume":                 "date,open,high,low,close,amount\n2024-01-01,2,3,1,2,7\n",
		`header "date,open,high,low,close,MA"`: strings.Replace(plainCandles, "volume", "MA", 1),
		"a candle begins at 23:59:59":          ohlcv("2024-01-01 23:59:59", "2024-01-02 23:59:59"),
		"two columns are named":                "date,open,high,low,close,volume,close\n2024-01-01,2,3,1,2,1,3\n",
		"candles of 10m: want 1m":              ohlcv("2024-01-01 00:00", "2024-01-01 00:10"),
		"weeks begin on Monday":                ohlcv("2024-01-07", "2024-01-14"),
		"has cut off the last digits":          ohlcv("1.70519E+12", "1.70519E+12"),
		"the file is incomplete":               strings.TrimSuffix(candleForms["freqtrade"], "0.3]]"),
		`orient="records"`:                     `{"open":{"0":1,"1":2}}`,
		"is not closed":                        plainCandles + "2024-01-14 01:00:00,2,3,1,2,\"1\n2024-01-14 02:00:00,2,3,1,2,1\n",
		"sort the rows by time":                plainCandles + "2024-01-14 02:00:00,2,3,1,2,1\n2024-01-14 01:00:00,2,3,1,2,1\n",
		"sort the rows by id":                  goodLine + "9" + goodLine[1:] + "10" + goodLine[1:] + "8" + goodLine[1:],
		"with other prices: remove one":        ohlcv("1705186800", "1705186800") + "1705190400,2,3,1,2,1\n",
		"at most 16 decimal places":            plainCandles + "2024-01-14 01:00:00,0.0000000000000123456789,3,1,2,1\n",
		"multiply all prices":                  plainCandles + "2024-01-14 01:00:00,9.851851430400001e-13,3,1,2,1\n",
		"each day in a file of its own":        goodLine + "1,0.1,1,0.1,1570852011620,True,True\n" + "2,0.1,1,0.1,1570852011620,True,True\n" + "3,0.1,1,0.1,1570852011620,True,True\n",
		"there is no header":                   "1705186800,2,3,1,2.5,2.5,700\n1705190400,2,3,1,2,2,800\n", // Yahoo's, with the adjusted close
		"save the sheet as CSV":                "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1",
		"a row is longer":                      strings.Repeat("x", 2<<20),
	} {
		r, err := newReader(t, "BTCUSDT.csv", text, dump.Options{})
		got := fmt.Sprint(err)
		if err == nil {
			got = describe(r)
		}
		if !strings.Contains(got, want) {
			t.Errorf("got %.300s, want %q", got, want)
		}
	}
}

func TestIrregularRowsAreCounted(t *testing.T) {
	const kline = "%d,2,3,1,%d,%d,%d,1,1,1,1,0\n"
	const at = 1518048000000
	for name, c := range map[string]struct {
		text, want string
		left       imported.LeftOut
	}{
		"aggregate trades": {
			aggLine + "8,0,0,-1,-1,1570752011000,False,True\n" + aggLine + "9,1,2,14,14,1570752011621,True,True\n9,3,4,15,15,1570752011622,True,True\n",
			"XRPETH 7 0.00141342 23 11 13 1570752011620 true\nXRPETH 9 1 2 14 14 1570752011621 true\n", imported.LeftOut{Invalid: 1, Repeated: 1, ReusedID: 1}},
		"candles off the minute": {
			fmt.Sprintf(kline+kline+kline, at, 2, 5, at+14788, at+74789, 2, 6, at+134788, at+180000, 2, 7, at+239999),
			"XRPETH 1 2018-02-08T00:00 2 3 1 2 5\nXRPETH 1 2018-02-08T00:03 2 3 1 2 7\n", imported.LeftOut{OffGrid: 1}},
		"a candle before and after its end": {
			fmt.Sprintf(kline+kline+"%d,,,,,0,,,,,,\n", at, 2, 5, at+59999, at, 3, 9, at+59999, at+60000),
			"XRPETH 1 2018-02-08T00:00 2 3 1 3 9\n", imported.LeftOut{Repeated: 1, NoPrices: 1}},
	} {
		r := mustRead(t, "XRPETH-1m.csv", c.text, dump.Options{})
		if got := describe(r); got != c.want || r.LeftOut() != c.left {
			t.Errorf("%s: left out %+v of\n%s\nwant %+v of\n%s", name, r.LeftOut(), got, c.left, c.want)
		}
	}
}

func TestPricesAreRoundedByLessThanAMillionth(t *testing.T) {
	for price, c := range map[string]struct {
		want    string // empty: it is refused
		rounded int64
	}{
		"2548.814453125":         {"2548.81445313", 1},
		"1.2340000466792844e-05": {"0.00001234", 1},
		"0.0010000009":           {"0.001", 1},
		"0.0000123400000":        {"0.00001234", 0},
		"0.0010000011":           {"0.0010000011", 0},
		"0.000000001":            {"0.000000001", 0},
		"4.321000000000001e-09":  {"0.000000004321", 1},
		"0.00000000000012345":    {},
	} {
		for _, line := range []string{"7,P,1,1,1570752011620,True,True", "7,P,1,11,13,1570752011620,True,True", "1570752000,P,P,P,P,1"} {
			r := mustRead(t, "XRPETH-1m.csv", strings.ReplaceAll(line, "P", price), dump.Options{})
			want := " " + cmp.Or(c.want, "at most 16 decimal places,") + " "
			if got := describe(r); !strings.Contains(got, want) || r.Rounded() != c.rounded {
				t.Errorf("%s in %s: read %s with %d rounded rows, want %+v", price, line, got, r.Rounded(), c)
			}
		}
	}
}

func TestCandlesWithoutVolumeHaveTradesIfTheirPriceMoves(t *testing.T) {
	r := mustRead(t, "XRPETH-1m.csv", "1570752000,2,3,1,2,0\n1570752060,2,2,2,2,0\n", dump.Options{})
	for _, want := range []string{"0.00000001 1", "0 0"} {
		if c, err := r.NextCandle(); err != nil || fmt.Sprint(c.Volume, " ", c.Trades) != want {
			t.Errorf("%+v, %v; want the volume and trades %s", c, err, want)
		}
	}
}

func TestSymbolInALineOfTheHeader(t *testing.T) {
	if got := describe(mustRead(t, "data.csv", candleForms["yfinance"], dump.Options{})); got != twoCandles {
		t.Errorf("read\n%s\nwant\n%s", got, twoCandles)
	}
}

func TestFileWithSeveralSymbolsAndLengths(t *testing.T) {
	const text = "symbol,minutes,start_time,open,high,low,close,volume\n" +
		"A,60,1705186800,2,3,1,2,1\nB,60,1705186800,2,3,1,2,2\nA,60,1705190400,2,3,1,2,3\nA,1,1705186800,2,3,1,2,4\n"
	for want, opts := range map[string]dump.Options{"1234": {}, "134": {Symbol: "A"}, "13": {Symbol: "A", Minutes: 60}, "2": {Symbol: "B"}} {
		volumes := ""
		for line := range strings.Lines(describe(mustRead(t, "BTCUSDT-1d.csv", text, opts))) {
			volumes += line[len(line)-2 : len(line)-1]
		}
		if volumes != want {
			t.Errorf("%+v: the volumes %s, want %s", opts, volumes, want)
		}
	}
}

func TestLongFileWithTheNewestRowFirst(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	const rows = 20_000 // several blocks
	var text strings.Builder
	for n := rows; n > 0; n-- {
		text.WriteString(tradeLine(dump.Trades, n))
	}
	got := readLines(mustRead(t, "XRPETH-trades.csv", "9"+strings.Replace(text.String(), ",0.", ",x.", 1), dump.Options{}))
	if len(got.trades) != rows-1 || got.trades[0].ID != 1 || got.trades[rows-2].ID != rows-1 || !strings.Contains(got.err, "line 1: price") {
		t.Errorf("%d trades and the error %q, want all but the one in line 1", len(got.trades), got.err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("temporary files: %v, %v", left, err)
	}
}

func TestZipWithOtherFiles(t *testing.T) {
	for name, files := range map[string]map[string]string{
		"of macOS":      {"day/": "", "day/trades.csv": goodLine, "__MACOSX/day/._trades.csv": "\x00\x05", "readme.txt": "hello"},
		"a second file": {"work/XRPETH-trades.csv": "8" + goodLine[1:], "XRPETH-trades.csv": goodLine, "other.csv": "9" + goodLine[1:]},
	} {
		path := filepath.Join(t.TempDir(), "XRPETH-trades (1).zip")
		writeZip(t, path, files)
		r := mustOpen(t, path)
		defer closeReader(t, r)
		if got := describe(r); got != "XRPETH 7 0.00141342 23 1570752011620 true\n" {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestTradesWithoutNumericIDsAdviseCandles(t *testing.T) {
	const id = "08ff9568-cb50-55d6-b497-13727eec09dc"
	for name, text := range map[string]string{
		"Kraken": "1705186800,40000.1,0.5\n1705186801,40000.2,0.1\n",
		"Bybit":  "timestamp,symbol,side,size,price,tickDirection,trdMatchID\n1705186800.0647,BTCUSDT,Buy,0.042,40000.5,PlusTick," + id + "\n",
		"Tardis": "symbol,timestamp,id,side,price,amount\nBTCUSDT,1705186800000000," + id + ",buy,40000.5,2\n",
	} {
		r, err := newReader(t, "BTCUSDT.csv", text, dump.Options{})
		if err == nil {
			for _, failed := range trades(r) {
				err = failed
			}
		}
		if err == nil || !strings.Contains(err.Error(), "backtest with --candles") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
