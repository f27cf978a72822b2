package dump_test

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/data/dump"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// plainTrade parses a line with a trade using the standard library.
func plainTrade(line string) (t exchange.Trade, err error) {
	f := strings.Split(line, ",")
	if t.ID, err = strconv.ParseInt(f[0], 10, 64); err != nil {
		return t, err
	}
	for i, into := range []*exchange.Units{&t.Price, &t.Quantity} {
		d, err := decimal.NewFromString(f[i+1])
		if err != nil {
			return t, err
		}
		u, ok := exchange.UnitsOf(d)
		if !ok {
			return t, fmt.Errorf("%s does not fit", d)
		}
		*into = u
	}
	at, err := strconv.ParseInt(f[4], 10, 64)
	if len(f[4]) == 13 {
		at *= 1000
	}
	t.Time, t.BuyerIsMaker = exchange.Micros(at), strings.EqualFold(f[5], "true")
	return t, err
}

// drawDecimal draws a plain decimal number above 0 that fits into exchange.Units.
func drawDecimal(t *rapid.T, name string) string {
	whole := rapid.OneOf(rapid.Just(int64(0)), rapid.Int64Range(0, 9999), rapid.Int64Range(0, 92_233_720_367)).Draw(t, name+" whole")
	places := rapid.IntRange(0, 8).Draw(t, name+" places")
	digits := rapid.SampledFrom([]string{"0123456789", "0"}).Draw(t, name+" digits")
	fraction := rapid.StringOfN(rapid.RuneFrom([]rune(digits)), places, places, -1).Draw(t, name+" fraction")
	if whole == 0 && strings.Trim(fraction, "0") == "" {
		whole = 1
	}
	text := strings.Repeat("0", rapid.IntRange(0, 2).Draw(t, name+" zeros before")) + strconv.FormatInt(whole, 10)
	if places == 0 {
		return text
	}
	if places == 8 {
		fraction += strings.Repeat("0", rapid.IntRange(0, 3).Draw(t, name+" zeros behind"))
	}
	return text + "." + fraction
}

func TestTradesMatchASimpleParser(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		var text strings.Builder
		var want []exchange.Trade
		id, at := int64(0), int64(1570752011620)
		micros := rapid.Bool().Draw(rt, "microseconds")
		old := rapid.Bool().Draw(rt, "six columns")
		end := rapid.SampledFrom([]string{"\n", "\r\n"}).Draw(rt, "end of line")
		for range rapid.IntRange(1, 30).Draw(rt, "lines") {
			id += rapid.OneOf(rapid.Int64Range(1, 3), rapid.Int64Range(1, 10_000_000_000_000)).Draw(rt, "step")
			at += rapid.Int64Range(0, 100_000).Draw(rt, "pause")
			line := fmt.Sprintf("%d,%s,%s,%s,%d", id, drawDecimal(rt, "price"), drawDecimal(rt, "quantity"), drawDecimal(rt, "quote"), at)
			if micros {
				line += fmt.Sprintf("%03d", rapid.IntRange(0, 999).Draw(rt, "micros"))
				at++ // times must not decrease
			}
			line += rapid.SampledFrom([]string{",True", ",False", ",true", ",FALSE"}).Draw(rt, "maker")
			if !old {
				line += rapid.SampledFrom([]string{",True", ",False"}).Draw(rt, "best")
			}
			trade, err := plainTrade(line)
			if err != nil {
				rt.Fatalf("%s: %v", line, err)
			}
			want = append(want, trade)
			text.WriteString(line + end)
		}
		whole := text.String()
		if rapid.Bool().Draw(rt, "no end of line") {
			whole = strings.TrimSuffix(whole, end)
		}
		r := mustRead(t, fileOf(xrpeth), whole, dump.Options{})
		got := make([]exchange.Trade, len(want)+1)
		n, err := r.ReadTrades(got)
		if err != io.EOF || !slices.Equal(got[:n], want) {
			rt.Fatalf("read\n%s\n got %v, %v\nwant %v", whole, got[:n], err, want)
		}
	})
}

func TestReadsCanEndInTheMiddleOfALine(t *testing.T) {
	var text strings.Builder
	for id := range 20_000 { // several times the buffer size
		fmt.Fprintf(&text, "%d,0.00141342,%d.50000000,0.03250866,%d,True,True\n", id+1, id+1, 1570752011620+id)
	}
	for _, size := range []int{97, 4096, 300_000} {
		r := dump.ArchiveReader(&slow{strings.NewReader(text.String()), size}, xrpeth, dump.Options{})
		trades := make([]exchange.Trade, 20_001)
		n, err := r.ReadTrades(trades)
		if n != 20_000 || err != io.EOF {
			t.Fatalf("in reads of %d bytes: %d trades, %v", size, n, err)
		}
		for i, trade := range trades[:n] {
			if trade.ID != int64(i+1) || trade.Quantity != exchange.Units(i+1)*100_000_000+50_000_000 {
				t.Fatalf("in reads of %d bytes: trade %d is %+v", size, i, trade)
			}
		}
	}
}

// slow returns at most size bytes per call of Read.
type slow struct {
	r    io.Reader
	size int
}

func (s *slow) Read(p []byte) (int, error) { return s.r.Read(p[:min(s.size, len(p))]) }

func TestDecreasingTimeIsAnErrorWithBothTimes(t *testing.T) {
	text := goodLine + "8,0.1,1,0.1,1570752011620,True,True\n9,0.1,1,0.1,1570752011619,True,True\n"
	r := mustRead(t, fileOf(xrpeth), text, dump.Options{})
	n, err := r.ReadTrades(make([]exchange.Trade, 5))
	if n != 2 || err == nil || !strings.Contains(err.Error(), "line 3") || !strings.Contains(err.Error(), "1570752011619") || !strings.Contains(err.Error(), "1570752011620000") {
		t.Errorf("%d trades, %v; want 2 and an error with both times", n, err)
	}
}

var (
	aggregate = dump.Name{Symbol: "XRPETH", Kind: dump.AggTrades}
	minutes   = dump.Name{Symbol: "XRPETH", Kind: dump.Klines, Minutes: 1}
)

const (
	aggLine   = "7,0.00141342,23.00000000,11,13,1570752011620,True,True\n"
	klineLine = "1570752000000,0.0014,0.0016,0.0013,0.0015,123456789012345.5,1570752059999,0.5,3,60,0.25,0\n"
)

func TestNextAggTrade(t *testing.T) {
	for name, text := range map[string]string{
		"eight columns": aggLine,
		"seven columns": strings.Replace(aggLine, ",True\n", "\n", 1),
		"header line":   "agg_trade_id,price,quantity,first_trade_id,last_trade_id,transact_time,is_buyer_maker,best\n" + aggLine,
		"microseconds":  strings.Replace(aggLine, "1570752011620", "1570752011620000", 1),
	} {
		t.Run(name, func(t *testing.T) {
			r := mustRead(t, fileOf(aggregate), text, dump.Options{})
			got, err := r.NextAggTrade()
			want := exchange.AggTrade{Trade: exchange.Trade{ID: 7, Price: 141342, Quantity: 2_300_000_000, Time: 1570752011620000, BuyerIsMaker: true}, FirstID: 11, LastID: 13}
			if err != nil || got != want {
				t.Errorf("read %+v, %v; want %+v", got, err, want)
			}
			if _, err := r.NextAggTrade(); err != io.EOF {
				t.Errorf("after the last line: %v, want io.EOF", err)
			}
		})
	}
}

func TestNextCandle(t *testing.T) {
	for name, text := range map[string]string{
		"milliseconds": klineLine,
		"microseconds": strings.NewReplacer("1570752000000", "1570752000000000", "1570752059999", "1570752059999999").Replace(klineLine),
		"header line":  "open_time,open,high,low,close,volume,close_time,quote_volume,count,taker_buy_volume,taker_buy_quote_volume,ignore\r\n" + strings.Replace(klineLine, "\n", "\r\n", 1),
	} {
		t.Run(name, func(t *testing.T) {
			r := mustRead(t, fileOf(minutes), text, dump.Options{})
			c, err := r.NextCandle()
			got := fmt.Sprintln(c.Symbol, c.Minutes, int64(c.StartTime), c.Open, c.High, c.Low, c.Close, c.Volume, c.Trades)
			if want := "XRPETH 1 1570752000000000 0.0014 0.0016 0.0013 0.0015 123456789012345.5 3\n"; err != nil || got != want {
				t.Errorf("read %s, %v; want %s", got, err, want)
			}
			if _, err := r.NextCandle(); err != io.EOF {
				t.Errorf("after the last line: %v, want io.EOF", err)
			}
		})
	}
}

// The exchange's own files have these.
func TestIrregularFilesOfTheExchangeAreRead(t *testing.T) {
	const first, second = "0,0.25000000,40.00000000,0,0,1600000000100,False,True\n", "1,0.26000000,50.00000000,1,3,1600000000200,True,True\n"
	read := func(id, from, to int64, price, quantity exchange.Units, at exchange.Micros, maker bool) exchange.AggTrade {
		return exchange.AggTrade{Trade: exchange.Trade{ID: id, Price: price, Quantity: quantity, Time: at, BuyerIsMaker: maker}, FirstID: from, LastID: to}
	}
	want := []exchange.AggTrade{
		read(0, 0, 0, 25e6, 40e8, 1600000000100000, false), read(1, 1, 3, 26e6, 50e8, 1600000000200000, true),
	}
	for name, text := range map[string]string{
		"ids from 0":             first + second,
		"trade marked invalid":   first + "7,0,0,-1,-1,1600000000150,False,True\n" + second,
		"also with zeros":        "7,0.00000000,0.00000000,-1,-1,1600000000100,True,True\n" + first + second,
		"repeated at once":       first + first + second + second,
		"repeated after another": first + second + first,
	} {
		t.Run(name, func(t *testing.T) {
			r := mustRead(t, fileOf(aggregate), text, dump.Options{})
			var got []exchange.AggTrade
			for {
				a, err := r.NextAggTrade()
				if err == io.EOF {
					break
				}
				if err != nil {
					t.Fatal(err)
				}
				got = append(got, a)
			}
			if !slices.Equal(got, want) {
				t.Errorf("read %+v, want %+v", got, want)
			}
		})
	}
}

func TestErrorsForAggTradesAndCandlesNameTheColumn(t *testing.T) {
	const start = "1570752060000,2,3,1,2,1,1570752119999,1,1,1,1,0" // the minute after klineLine
	for name, c := range map[string]struct {
		kind               dump.Name
		line, column, text string
	}{
		"trades instead of aggregate trades": {aggregate, "8,0.1,1,0.1,5,1570752011620,True,True", "first id", "whole number"},
		"aggregate trades instead of trades": {xrpeth, "8,0.1,1,5,6,1570752011620,True", "time", "want a time"},
		"last id below the first id":         {aggregate, "8,0.1,1,6,5,1570752011620,True,True", "last id", "6, or more"},
		"decreasing aggregate id":            {aggregate, "6,0.1,1,14,15,1570752011620,True,True\n8" + aggLine[1:] + "9" + aggLine[1:], "id", "previous one is 7"},
		"price of zero with trades":          {aggregate, "8,0,0,14,15,1570752011620,True,True", "price", "above 0"},
		"decreasing time":                    {aggregate, "8,0.1,1,14,15,1570752011619,True,True", "time", "1570752011620000"},
		"trades instead of candles":          {minutes, "8,0.1,1,0.1,1570752011620,True,True", "", "7 columns, want the 12"},
		"high below the open price":          {minutes, strings.Replace(start, ",3,", ",1.5,", 1), "high", "highest"},
		"low above the open price":           {minutes, strings.Replace(start, ",3,1,", ",3,2.5,", 1), "low", "lowest"},
		"price of zero":                      {minutes, strings.Replace(start, ",2,3", ",0,3", 1), "open", "above 0"},
		"negative volume":                    {minutes, strings.Replace(start, ",1,1570", ",-1,1570", 1), "volume", "decimal number"},
	} {
		t.Run(name, func(t *testing.T) {
			first := map[dump.Kind]string{dump.Trades: goodLine, dump.AggTrades: aggLine, dump.Klines: klineLine}[c.kind.Kind]
			r := mustRead(t, fileOf(c.kind), first+c.line+"\n", dump.Options{})
			err := readAll(r)
			var bad *dump.LineError
			if !errors.As(err, &bad) || bad.Line != 2 || bad.Column != c.column || !strings.Contains(bad.Reason, c.text) {
				t.Errorf("error %+v, want column %q and %q", err, c.column, c.text)
			}
		})
	}
}

// readAll reads r and returns the first error, io.EOF at the end.
func readAll(r *dump.Reader) (err error) {
	for err == nil {
		switch r.Name().Kind {
		case dump.AggTrades:
			_, err = r.NextAggTrade()
		case dump.Klines:
			_, err = r.NextCandle()
		default:
			_, err = r.NextTrade()
		}
	}
	return err
}

func TestReadingAnotherKindIsAnError(t *testing.T) {
	r := mustRead(t, fileOf(aggregate), aggLine, dump.Options{SkipBad: true})
	for name, read := range map[string]func() error{
		"trades":  func() error { _, err := r.NextEvent(); return err },
		"ticks":   func() error { _, err := r.ReadTrades(make([]exchange.Trade, 1)); return err },
		"candles": func() error { _, err := r.NextCandle(); return err },
	} {
		if err := read(); err == nil || !strings.Contains(err.Error(), "it has aggregate trades") {
			t.Errorf("read as %s: %v, want an error about the kind", name, err)
		}
	}
}

func TestNameOf(t *testing.T) {
	for path, want := range map[string]string{
		"XRPETH-trades-2019-10-11.csv":        "XRPETH trades",
		"BTCUSD60.csv":                        "BTCUSD trades",
		"BTCUSDH1.csv":                        "BTCUSD trades",
		"XRPETH1.csv":                         "XRPETH trades",
		"BTCUSDDaily.csv":                     "BTCUSD trades",
		"XRPETH-mine.csv":                     "XRPETH trades",
		"ABCXYZ-mine.csv":                     "ABCXYZ trades",
		"ABCXYZ-trades-usd.csv":               "ABCXYZ trades",
		"ABC-XYZ-trades.csv":                  "ABCXYZ trades",
		"xrp_eth-AGGTRADES-2019-10 (1).ZIP":   "XRPETH aggTrades",
		"XRP-ETH-trades-2019-10-11.csv":       "XRPETH trades",
		"WBTC-BTC-1d.csv":                     "WBTCBTC 1d candles",
		"aggTrades-1m/BTCUSDT-4H-2019-10.csv": "BTCUSDT 4h candles",
		"1000SATS_USDT-15m.json.gz":           "1000SATSUSDT 15m candles",
		"1INCHUSDT-1m-2024-01.zip":            "1INCHUSDT 1m candles",
		"Binance_BTCUSDT_d.csv":               "BTCUSDT 1d candles",
		"binance_eth_btc_2023_minute.csv":     "ETHBTC 1m candles",
		"BINANCE_BTCUSDT, 1D_a1b2c.csv":       "BTCUSDT 1d candles",
		"Copy of btcusdt1h.csv":               "BTCUSDT 1h candles",
		"my-btc.csv":                          " trades",
		"2024-01-01.csv":                      " trades",
		"OHLCV-1h.csv":                        " 1h candles",
	} {
		if got := dump.NameOf(path).String(); got != want {
			t.Errorf("%s: %q, want %q", path, got, want)
		}
	}
}

func TestReadingTradesDoesNotAllocate(t *testing.T) {
	text := strings.Builder{}
	for id := range 50_000 {
		fmt.Fprintf(&text, "%d,0.00141342,23.00000000,0.03250866,1570752011620,True,True\n", id+1)
	}
	r := mustRead(t, fileOf(xrpeth), text.String(), dump.Options{})
	if n := testing.AllocsPerRun(40_000, func() {
		if _, err := r.NextTrade(); err != nil {
			t.Fatal(err)
		}
	}); n != 0 {
		t.Errorf("%v allocations for a trade", n)
	}
}
