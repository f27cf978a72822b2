package dump_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"hedgehog/data/dump"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

func readFunding(tb testing.TB, file, text string, opts dump.Options) (dump.FundingFile, error) {
	path := filepath.Join(tb.TempDir(), file)
	if name, zipped := strings.CutSuffix(file, ".zip"); zipped {
		writeZip(tb, path, map[string]string{name + ".csv": text})
	} else if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		tb.Fatal(err)
	}
	return dump.ReadFunding(tb.Context(), path, opts)
}

// fundingFiles all have 0.01 % at 08:00 and -0.0025 % at 16:00 on 2024-01-01.
var fundingFiles = []struct{ file, text, symbol string }{
	{"BTCUSDT-fundingRate-2024-01.zip", "calc_time,funding_interval_hours,last_funding_rate\n1704096000003,8,0.00010000\n1704124800000,8,-2.5E-5\n", "BTCUSDT.P"},
	{"BTCUSDT.P-fundingRate-2024-01.csv", "1704096000003,8,0.0001\n1704124800000,8,-0.000025\n", "BTCUSDT.P"},
	{"BTC_USDT_USDT-8h-funding_rate.json", "[[1704096000017,0.0001,0e-1,0.0,0.0,0.0],[1704124800000,-0.000025000000000000001,0,0,0,0]]", "BTCUSDT.P"},
	{"ETH_USDC_USDC-1h-funding_rate.json", "[[1704096000000,0.0001],[1704124800000,-2.5e-05]]", "ETHUSDC.P"},
	{"BTC_USDT-8h-funding_rate.csv", ",date,open,high,low,close,volume\n0,2024-01-01 08:00:00+00:00,0.0001,0,0,0,0\n1,2024-01-01 16:00:00+00:00,-0.000025,0,0,0,0", "BTCUSDT.P"},
	{"funding.csv", "time,rate\n2024-01-01T16:00:00Z,-0.000025\n2024-01-01T08:00:00Z,0.0001\ntime,rate\n2024-01-01T08:00:01Z,0.00010", ""},
	{"funding btc-usdt.csv", "Rates, January\r\n\r\nDate;Time;Funding Rate\r\n01.01.2024;08:00;0,01 %\r\n01.01.2024;16:00;−0,0025 %\r\n", "BTCUSDT.P"},
	{"funding.tsv", "time\trate (%)\n1704096000\t0.01\n1704124800\t-0.0025\n", ""},
	{"funding.json", `[{"symbol":"XRPUSDT","fundingTime":1704096000000,"fundingRate":"0.0001"},{"symbol":"XRPUSDT","fundingTime":1704124800000,"fundingRate":"-0.000025"}]`, "XRPUSDT.P"},
	{"funding.json", `{"code":"0","data":[{"instId":"BTC-USDT-SWAP","realizedRate":"0.0001","fundingTime":"1704096000000"},` +
		`{"instId":"BTC-USDT-SWAP","realizedRate":"-0.000025","fundingTime":"1704124800000"}]}`, "BTC-USDT.P"},
	{"funding.csv", "time,rate\n1704092400,\n1704096000,0.0001\n1704099600,NaN\n1704124800,-0.000025", ""},
	{"kraken-funding.json", `{"result":"success","rates":[{"timestamp":"2024-01-01T08:00:00.000Z","fundingRate":0.00002,"relativeFundingRate":0.0001},` +
		`{"timestamp":"2024-01-01T16:00:00.000Z","fundingRate":-1.05,"relativeFundingRate":-2.5e-5}]}`, ""},
	{"ccxt-funding.json", `[{"info":{"symbol":"XRPUSDT","fundingRate":"0.05","a":[{"b":"]"}]},"symbol":"XRP/USDT:USDT","fundingRate":0.0001,"timestamp":1704096000000,"datetime":"2024-01-01T08:00:00.000Z"},` +
		`{"info":{},"symbol":"XRP/USDT:USDT","fundingRate":-2.5e-05,"timestamp":1704124800000,"datetime":"2024-01-01T16:00:00.000Z"}]`, "XRPUSDT.P"},
	{"fundingrates.csv", "instrument_name,funding_rate,funding_time\nBTC-USDT-SWAP,0.0001,1704096000000\nBTC-USDT-SWAP,-0.000025,1704124800000", "BTC-USDT.P"},
}

func TestFundingFilesGiveTheSameRates(t *testing.T) {
	for _, c := range fundingFiles {
		f, err := readFunding(t, c.file, c.text, dump.Options{})
		var got string
		for _, r := range f.Rates {
			got += fmt.Sprintf("%d %s;", r.Time, r.Rate)
		}
		if err != nil || !dump.IsFunding(c.file) || f.Symbol != c.symbol || got != "1704096000000000 0.0001;1704124800000000 -0.000025;" {
			t.Errorf("%s: %q, %s, %v", c.file, f.Symbol, got, err)
		}
	}
}

func TestImplausibleFundingRatesGetANote(t *testing.T) {
	for rows, want := range map[string]string{
		"1704096000,0.01\n1704124800,-0.004":                      "the rates average ±0.7 % every 8h",
		"1704096000,0.0001\n1704099600,0.0001\n1704103200,0.0001": "the rates average ±0.01 % every 1h",
		"1704096000,0.0001\n1704110400,-0.001":                    "",
		"1704096000,0.0001":                                       "",
	} {
		f, err := readFunding(t, "funding.csv", rows, dump.Options{})
		if got, _, _ := strings.Cut(f.Note(), ","); err != nil || got != want {
			t.Errorf("%q: note %q, %v; want %q", rows, f.Note(), err, want)
		}
	}
}

func TestFundingAtTheStatedIntervalGetsNoNote(t *testing.T) {
	const header = "calc_time,funding_interval_hours,last_funding_rate\n"
	for rows, want := range map[string]string{
		header + "1704096000003,1,0.0001\n1704099600000,1,0.0001":                 "",
		"1704096000,4,0.0001\n1704103200,2,0.0001\n1704110400,2,0.0001":           "",
		"time,Funding Interval,rate\n1704096000,1h,0.0001\n1704099600,1h,0.0001":  "",
		header + "1704096000,8,0.0001\n1704099600,8,0.0001":                       "the rates average ±0.01 % every 1h",
		header + "1704096000,0,0.0001\n1704099600,-1,0.0001\n1704103200,x,0.0001": "the rates average ±0.01 % every 1h",
		header + "1704096000,1,0.01\n1704099600,1,0.01":                           "the rates average ±1 % every 1h",
	} {
		f, err := readFunding(t, "funding.csv", rows, dump.Options{})
		if got, _, _ := strings.Cut(f.Note(), ","); err != nil || got != want {
			t.Errorf("%q: note %q, %v; want %q", rows, f.Note(), err, want)
		}
	}
}

const twoPerpetuals = "symbol,time,rate\nBTCUSDT.P,1704096000,0.001\nETHUSDT.P,1704096000,0.002"

func TestSymbolOptionSelectsFundingRates(t *testing.T) {
	f, err := readFunding(t, "funding.csv", twoPerpetuals, dump.Options{Symbol: "ETHUSDT.P"})
	if err != nil || f.Symbol != "ETHUSDT.P" || len(f.Rates) != 1 || f.Rates[0].Rate.String() != "0.002" {
		t.Errorf("got %v, %v", f, err)
	}
	if f, err = readFunding(t, "funding.csv", twoPerpetuals, dump.Options{Symbol: "XRPUSDT.P"}); err == nil {
		t.Errorf("got %v for a symbol that the file lacks", f)
	}
}

func TestInvalidFundingFilesSayWhy(t *testing.T) {
	for want, text := range map[string]string{
		"no rows":                   "time,rate\n",
		"want the header time,rate": "time,income\n1704096000,0.01",
		`line 2: funding rate "-1"`: "time,rate\n1704096000,-1",
		`line 2: funding rate ""`:   "time,rate\n1704096000,",
		`line 2: time "soon"`:       "time,rate\nsoon,0.001",
		"line 2: 3 columns":         "time,rate\n1704096000,0,001",
		"line 3: an earlier line":   "time,rate\n1704096000,0.001\n1704096001,0.002",
		"it is a candle":            "1704096000,0.08,0.09,0.07,0.08,100",
		"--dates":                   "time,rate\n01/02/2024,0.001",
		"--symbol":                  twoPerpetuals,
	} {
		if _, err := readFunding(t, "funding.csv", text, dump.Options{}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// heapSampler is a context that records the largest live heap. Each read of a file calls Err.
type heapSampler struct {
	context.Context
	peak uint64
}

func (h *heapSampler) Err() error {
	h.peak = max(h.peak, liveHeap())
	return nil
}

func liveHeap() uint64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}

func TestWideFundingFileIsNotHeldInMemory(t *testing.T) {
	const rows, others = 500, 990
	text := []byte("time,rate" + strings.Repeat(",x", others) + "\n")
	for i := range rows {
		text = fmt.Appendf(text, "%d,0.0001%s\n", 1704096000+i*28800, strings.Repeat(",1", others))
	}
	path := filepath.Join(t.TempDir(), "funding.csv")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	before, heap := liveHeap(), &heapSampler{Context: t.Context()}
	f, err := dump.ReadFunding(heap, path, dump.Options{})
	if err != nil || len(f.Rates) != rows {
		t.Fatalf("%d rates, %v", len(f.Rates), err)
	}
	if heap.peak > before+uint64(len(text)) {
		t.Errorf("a file of %d bytes took %d bytes of memory", len(text), heap.peak-before)
	}
}

func TestFileNamesTellPerpetualsFromSpot(t *testing.T) {
	for file, want := range map[string]string{
		"BTC_USDT_USDT-1h-futures.feather":      "BTCUSDT.P 1h candles",
		"USDC_USDT_USDT-5m-futures.json":        "USDCUSDT.P 5m candles",
		"1000PEPE_USDT_USDT-trades.feather":     "1000PEPEUSDT.P trades",
		"BTC_USDT_USDT-8h-funding_rate.feather": "BTCUSDT.P funding rates",
		"BTCUSDT.P-aggTrades-2025-01.zip":       "BTCUSDT.P aggTrades",
		"BTCXYZ.P-1h-2025-01.zip":               "BTCXYZ.P 1h candles",
		"btcusdt.p_1h.csv":                      "BTCUSDT.P 1h candles",
		"BTCPERPUSDT-1h.parquet":                "BTCPERPUSDT 1h candles",
		"BTCUSDT.parquet":                       "BTCUSDT trades",
	} {
		if got := dump.NameOf(file).String(); got != want {
			t.Errorf("%s has %s, want %s", file, got, want)
		}
	}
}

func TestOnlyTradedPricesAreReadAsAPerpetual(t *testing.T) {
	for _, c := range []struct{ file, text, want string }{
		{"BTC_USDT_USDT-1h-mark.json", plainCandles, "mark or index prices"},
		{"BTC_USDT_USDT-1h-index.json", plainCandles, "mark or index prices"},
		{"BTC_USDT_USDT-1h-premiumIndex.json", plainCandles, "mark or index prices"},
		{"BTCUSDT-1h-2024-01.csv", "1704096000000,2,3,1,2,0,1704099599999,0,3600,0,0,0", "mark or index prices"},
		{"BTC_USDT_USDT-1h-funding_rate.json", plainCandles, "funding rates"},
		{"BTC-USDT-SWAP-trades-2024-01-01.csv", "trade_id,side,size,price,created_time\n1,buy,5,40000,1704096000000", "contracts"},
	} {
		if _, err := newReader(t, c.file, c.text, dump.Options{Symbol: "BTCUSDT.P"}); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want an error about %s", c.file, err, c.want)
		}
	}
}

func FuzzFunding(f *testing.F) {
	for _, c := range fundingFiles {
		f.Add(c.text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		content, _ := readFunding(t, "funding.csv", text, dump.Options{})
		var last exchange.Micros
		for _, r := range content.Rates {
			if r.Time <= last || r.Time%exchange.Minute != 0 || r.Rate.Abs().GreaterThan(decimal.New(1, -1)) {
				t.Fatalf("rate %v after %d", r, last)
			}
			last = r.Time
		}
	})
}
