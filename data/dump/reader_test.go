package dump_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/data/dump"
	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
)

// xrpeth is the name of a dump of trades.
var xrpeth = dump.Name{Symbol: "XRPETH"}

const goodLine = "7,0.00141342,23.00000000,0.03250866,1570752011620,True,True\n"

func TestDumpOfADayIsComplete(t *testing.T) {
	r, err := dump.Open(t.Context(), exchangetest.FirstDay.File(t), dump.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer closeReader(t, r)
	next := int64(exchangetest.FirstID)
	for event, err := range trades(r) {
		if err != nil {
			t.Fatal(err)
		}
		if event.ID != next || event.Symbol != "XRPETH" {
			t.Fatalf("trade %s %d, want XRPETH %d", event.Symbol, event.ID, next)
		}
		next++
	}
	if last := next - 1; last != exchangetest.FirstDayLastID {
		t.Errorf("last trade %d, want %d", last, exchangetest.FirstDayLastID)
	}
}

func TestNext(t *testing.T) {
	cases := map[string]struct {
		text  string
		price string
		time  exchange.Micros
		maker bool
	}{
		"milliseconds":        {goodLine, "0.00141342", 1570752011620000, true},
		"microseconds":        {"7,0.00141342,23,0.03,1735689600000001,False,True\n", "0.00141342", 1735689600000001, false},
		"six columns":         {"7,25,23,575,1570752011620,true\n", "25", 1570752011620000, true},
		"no line ending":      {strings.TrimSuffix(goodLine, "\n"), "0.00141342", 1570752011620000, true},
		"windows line ending": {strings.TrimSuffix(goodLine, "\n") + "\r\n", "0.00141342", 1570752011620000, true},
		"header line":         {"id,price,qty,quote_qty,time,is_buyer_maker,is_best_match\n" + goodLine, "0.00141342", 1570752011620000, true},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			r := mustRead(t, fileOf(xrpeth), c.text, dump.Options{})
			event, err := r.NextEvent()
			if err != nil {
				t.Fatal(err)
			}
			if event.ID != 7 || event.Price.String() != c.price || event.TradeTime != c.time || event.BuyerIsMaker != c.maker {
				t.Errorf("read %+v", event)
			}
			if event.Quantity != 23e8 {
				t.Errorf("quantity %s, want 23", event.Quantity)
			}
			if _, err := r.NextEvent(); err != io.EOF {
				t.Errorf("after the last line: %v, want io.EOF", err)
			}
		})
	}
}

// A space keeps a line from the fast path.
func TestBothPathsReadAmountsOfAnyScaleAlike(t *testing.T) {
	amounts := strings.Fields(`0.5 0.000000004321 0.0000000043210 0.0000000043215678 0.0010000009 0.000999999 0.30000000000000004 1.000000001
		500000000000 500000000000.00000000 1234567890123456.7 123456789012345678 92233720368.54775808 0.0000000000000001 0.00000000000000001 0.000000000 0`)
	for _, price := range amounts {
		for _, quantity := range amounts {
			var got [2]string
			for i, space := range []string{"", " "} {
				line := "8," + space + price + "," + quantity + ",0.1,1570752011620,True,True\n"
				r := dump.ArchiveReader(strings.NewReader(goodLine+line), dump.Name{Kind: dump.Trades, Symbol: "XRPETH"}, dump.Options{})
				trades := make([]exchange.Trade, 2)
				n, _ := r.ReadTrades(trades)
				if got[i] = fmt.Sprint(trades[:n], r.Rounded()); n == 0 {
					t.Fatal("the first line was not read")
				}
			}
			if got[0] != got[1] {
				t.Errorf("%s at %s: read %s, and on the slow path %s", quantity, price, got[0], got[1])
			}
		}
	}
}

func TestTradeIDsStartAtZero(t *testing.T) {
	r := mustRead(t, fileOf(xrpeth), "0"+goodLine[1:]+"1"+goodLine[1:], dump.Options{})
	for id := range int64(2) {
		if event, err := r.NextEvent(); err != nil || event.ID != id {
			t.Errorf("trade %d, %v; want %d", event.ID, err, id)
		}
	}
}

// The parser caches the beginning of the previous line's time. The empty cache must not
// match.
func TestInvalidTimeOnTheFirstLineIsAnError(t *testing.T) {
	time := strings.Repeat("\x00", 8) + "52011620"
	r := dump.ArchiveReader(strings.NewReader("7,0.1,1,0.1,"+time+",True,True\n"), xrpeth, dump.Options{})
	_, err := r.NextEvent()
	var bad *dump.LineError
	if !errors.As(err, &bad) || bad.Column != "time" || bad.Value != time {
		t.Errorf("error %v, want a *LineError for the time %q", err, time)
	}
}

func TestLineErrorNamesTheColumnAndTheValue(t *testing.T) {
	cases := map[string]struct{ line, column, value string }{
		"few columns":               {"8,0.1,1,0.1,1570752011620", "", "8,0.1,1,0.1,1570752011620"},
		"many columns":              {"8,0.1,1,0.1,1570752011620,True,True,1", "", "8,0.1,1,0.1,1570752011620,True,True,1"},
		"fewer columns than before": {"8,0.1,1,0.1,1570752011620,True", "", "8,0.1,1,0.1,1570752011620,True"},
		"id not a number":           {"x,0.1,1,0.1,1570752011620,True,True", "id", "x"},
		"negative id":               {"-8,0.1,1,0.1,1570752011620,True,True", "id", "-8"},
		"zero price":                {"8,0.000,1,0.1,1570752011620,True,True", "price", "0.000"},
		"negative price":            {"8,-0.1,1,0.1,1570752011620,True,True", "price", "-0.1"},
		"price with two points":     {"8,1.0.0,1,0.1,1570752011620,True,True", "price", "1.0.0"},
		"price without digits":      {"8,.,1,0.1,1570752011620,True,True", "price", "."},
		"price of 17 places":        {"8,0.00000000000010001,1,0.1,1570752011620,True,True", "price", "0.00000000000010001"},
		"price of 100 billion":      {"8,100000000000.5,1,0.1,1570752011620,True,True", "price", "100000000000.5"},
		"no quantity":               {"8,0.1,,0.1,1570752011620,True,True", "quantity", ""},
		"zero quantity":             {"8,0.1,0,0.1,1570752011620,True,True", "quantity", "0"},
		"bad flag":                  {"8,0.1,1,0.1,1570752011620,maybe,True", "buyer is maker", "maybe"},
		"time of 11 digits":         {"8,0.1,1,0.1,15707520116,True,True", "time", "15707520116"},
		"time cut by a spreadsheet": {"8,0.1,1,0.1,1.57076E+12,True,True", "time", "1.57076E+12"},
		"id cut by a spreadsheet":   {"8.001E+08,0.1,1,0.1,1570752011620,True,True", "id", "8.001E+08"},
		"error of a spreadsheet":    {"#N/A,0.1,1,0.1,1570752011620,True,True", "id", "#N/A"},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			r := mustRead(t, fileOf(xrpeth), goodLine+c.line+"\n", dump.Options{})
			if _, err := r.NextEvent(); err != nil {
				t.Fatal(err)
			}
			_, err := r.NextEvent()
			var bad *dump.LineError
			if !errors.As(err, &bad) {
				t.Fatalf("error %v, want a *LineError", err)
			}
			if bad.File != "XRPETH-trades.csv" || bad.Line != 2 || bad.Column != c.column || bad.Value != c.value || bad.Reason == "" {
				t.Errorf("error %+v", bad)
			}
		})
	}
}

func TestOverlongLineIsSkipped(t *testing.T) {
	text := goodLine + strings.Repeat("9", 100_000) + "\n" + "8" + goodLine[1:]
	r := mustRead(t, fileOf(xrpeth), text, dump.Options{SkipBad: true})
	var ids []int64
	for event, err := range trades(r) {
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, event.ID)
	}
	if len(ids) != 2 || ids[1] != 8 {
		t.Errorf("ids %v, want 7 and 8", ids)
	}
	n, first := r.Skipped()
	if n != 1 || first == nil || !strings.Contains(first.Error(), "line 2") {
		t.Errorf("skipped %d lines, first %v; want line 2", n, first)
	}
}

func TestZipIsReadLikeThePlainFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "XRPETH-trades-2019-10-11.zip")
	writeZip(t, path, map[string]string{"XRPETH-trades-2019-10-11.csv": goodLine})
	r, err := dump.Open(t.Context(), path, dump.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer closeReader(t, r)
	event, err := r.NextEvent()
	if err != nil || event.ID != 7 || event.Symbol != "XRPETH" {
		t.Errorf("read %+v, %v", event, err)
	}
}

func TestDamagedZipIsAnErrorEvenWhenBadLinesAreSkipped(t *testing.T) {
	path := filepath.Join(t.TempDir(), "XRPETH-trades-2019-10-11.zip")
	writeZip(t, path, map[string]string{"XRPETH-trades-2019-10-11.csv": goodLine})
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	at := bytes.Index(content, []byte("23.0"))
	content[at] = '9'
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	r, err := dump.Open(t.Context(), path, dump.Options{SkipBad: true})
	if err != nil {
		t.Fatal(err)
	}
	defer closeReader(t, r)
	for err == nil {
		_, err = r.NextEvent()
	}
	if !errors.Is(err, zip.ErrChecksum) {
		t.Errorf("error %v, want %v", err, zip.ErrChecksum)
	}
}

func TestOpenRejectsOtherFiles(t *testing.T) {
	dir := t.TempDir()
	two := filepath.Join(dir, "XRPETH-two.zip")
	writeZip(t, two, map[string]string{"a.csv": goodLine, "b.csv": goodLine})
	text := filepath.Join(dir, "XRPETH-text.zip")
	writeZip(t, text, map[string]string{"readme.pdf": goodLine})
	plain := filepath.Join(dir, "XRPETH-plain.zip")
	if err := os.WriteFile(plain, []byte(goodLine), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{two, text, plain, filepath.Join(dir, "XRPETH-none.csv"), dir} {
		t.Run(filepath.Base(path), func(t *testing.T) {
			if r, err := dump.Open(t.Context(), path, dump.Options{}); err == nil {
				closeReader(t, r)
				t.Error("no error")
			}
		})
	}
}

func TestReadErrorIsNotABadLine(t *testing.T) {
	broken := errors.New("the disk is gone")
	r := dump.ArchiveReader(io.MultiReader(strings.NewReader(goodLine), failing{broken}), xrpeth, dump.Options{SkipBad: true})
	if _, err := r.NextEvent(); err != nil {
		t.Fatal(err)
	}
	if _, err := r.NextEvent(); !errors.Is(err, broken) {
		t.Errorf("error %v, want %v", err, broken)
	}
}

func FuzzReader(f *testing.F) {
	f.Add(goodLine, false)
	f.Add("id,price\n"+goodLine+"8,0.1,1,0.1,1735689600000001,False,Tr", true)
	f.Add("\n\r\n,,,,,,\n9223372036854775807,1,1,1,1570752011620,True", true)
	f.Add(aggLine+"8,1,1,14,14,1570752011620,False", true)
	f.Add(klineLine+"1570752060000,1,1,1,1,0,1570752119999,0,0,0,0,0", true)
	f.Add("timestamp,id,type,side,price,amount\n1710892800000,501,,sell,2200.000000001,2\n1710892800700,502,,BUY,1e-9,3\n", true)
	f.Add("instrument_name,open,high,low,close,vol,open_time\nBTC-USDT,2,3,1,2,1 k,1740844800000\nBTC-USDT-SWAP,2,3,1,2,T,1740844860000\n", true)
	for _, text := range candleForms {
		f.Add(text, true)
	}
	f.Fuzz(func(t *testing.T, text string, skip bool) {
		r, err := newReader(t, "BTCUSDT.csv", text, dump.Options{SkipBad: skip, Symbol: "BTCUSDT"})
		if err != nil {
			return
		}
		last := make(map[int]exchange.Trade)
		for {
			next, minutes, err := fuzzed(t, r)
			if _, bad := errors.AsType[*dump.LineError](err); bad && skip {
				t.Fatalf("not skipped: %v", err)
			}
			if err != nil {
				return
			}
			before, ok := last[minutes]
			if ok && next.ID <= before.ID || next.Time < before.Time || next.Price <= 0 || next.Quantity <= 0 || next.Time < 1e15 || next.Time >= 1e16 {
				t.Fatalf("invalid trade after %+v: %+v", before, next)
			}
			last[minutes] = next
		}
	})
}

// fuzzed reads a line of any kind, checks the fields that only its kind has, and returns
// the others as a Trade, with the length of a candle.
func fuzzed(t *testing.T, r *dump.Reader) (_ exchange.Trade, minutes int, err error) {
	switch r.Name().Kind {
	case dump.AggTrades:
		a, err := r.NextAggTrade()
		if err == nil && (a.FirstID < 0 || a.LastID < a.FirstID) {
			t.Fatalf("invalid aggregate trade: %+v", a)
		}
		return a.Trade, 0, err
	case dump.Klines:
		c, err := r.NextCandle()
		if err == nil && (c.Low.Sign() <= 0 || c.High.LessThan(c.Low) || c.Volume.IsNegative() || c.Trades < 0) {
			t.Fatalf("invalid candle: %+v", c)
		}
		return exchange.Trade{ID: int64(c.StartTime), Time: c.StartTime, Price: 1, Quantity: 1}, c.Minutes, err
	default:
		trade, err := r.NextTrade()
		return trade, 0, err
	}
}
