package data_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

const (
	futuresCandles = "open_time,open,high,low,close,volume,close_time,quote_volume,count,taker_buy_volume,taker_buy_quote_volume,ignore\n" +
		"1704153600000,100,103,99,101,7.5,1704157199999,750,9,3,300,0\n"
	futuresRates = "calc_time,funding_interval_hours,last_funding_rate\n1704153600003,8,-0.0000123456789012\n"
)

func TestPerpetualIsDownloadedBesideSpot(t *testing.T) {
	s, dir, kept := newShelves(t), t.TempDir(), t.TempDir()
	const um = "/data/futures/um/"
	s.add(t, "/data/spot/daily/klines/BTCUSDT/1h/", "BTCUSDT-1h-2024-01-02", []byte("1704153600000,2,3,1,2,5,1704157199999,10,4,1,2,0\n"))
	s.add(t, um+"daily/klines/BTCUSDT/1h/", "BTCUSDT-1h-2024-01-02", []byte(futuresCandles))
	s.add(t, um+"daily/trades/BTCUSDT/", "BTCUSDT-trades-2024-01-02", []byte("id,price,qty,quote_qty,time,is_buyer_maker\n5,100.1,0.5,50.05,1704153600000,true\n"))
	s.add(t, um+"daily/aggTrades/BTCUSDT/", "BTCUSDT-aggTrades-2024-01-02",
		[]byte("agg_trade_id,price,quantity,first_trade_id,last_trade_id,transact_time,is_buyer_maker\n3,100.1,0.5,5,6,1704153600000,false\n"))
	s.add(t, um+"monthly/fundingRate/BTCUSDT/", "BTCUSDT-fundingRate-2024-01", []byte(futuresRates))
	for _, args := range []string{"BTCUSDT --timeframe 1h", "BTCUSDT.P --timeframe 1h", "btc/usdt:usdt", "btcusdt.p --kind aggTrades"} {
		programtest.MustRun(t, append(strings.Fields("data download "+args+" --from 2024-01-02 --to 2024-01-03 --timezone UTC"),
			"--base-url", s.url, "--rest-url", s.url, "--data-dir", dir, "--keep-files", kept)...)
	}
	files, _ := filepath.Glob(filepath.Join(kept, "*"))
	again := t.TempDir()
	programtest.MustRun(t, append([]string{"data", "import", "--data-dir", again}, files...)...)
	const at = "2024-01-02T00:00:00.000000Z"
	for kind, want := range map[string]string{
		"candles":   "BTCUSDT,60," + at + ",2,3,1,2,5,4\nBTCUSDT.P,60," + at + ",100,103,99,101,7.5,9\n",
		"trades":    "BTCUSDT.P,5,100.1,0.5," + at + ",true\n",
		"aggtrades": "BTCUSDT.P,3,100.1,0.5,5,6," + at + ",false\n",
		"funding":   "BTCUSDT.P," + at + ",-0.0000123456789012\n",
	} {
		file, third := filepath.Join(t.TempDir(), kind+".parquet"), t.TempDir()
		programtest.MustRun(t, "data", "export", kind, "--data-dir", dir, "--output", file)
		programtest.MustRun(t, "data", "import", "--data-dir", third, file)
		for source, dir := range map[string]string{"download": dir, "kept files": again, "export": third} {
			if _, got, _ := strings.Cut(exported(t, dir, kind), "\n"); got != want {
				t.Errorf("%s from the %s:\n%swant\n%s", kind, source, got, want)
			}
		}
	}
}

func TestMistakesWithPerpetualsStoreNothing(t *testing.T) {
	s, dir := newShelves(t), t.TempDir()
	prices, rates := mustWrite(t, "BTCUSDT-1h-2024-01.csv", futuresCandles), mustWrite(t, "BTCUSDT-fundingRate-2024-01.csv", futuresRates)
	for want, args := range map[string][]string{
		"add --symbol BTCUSDT.P":  {"import", prices, rates},
		"use it with a perpetual": {"import", "--symbol", "BTCUSDT", rates},
		"give it with --symbol":   {"import", mustWrite(t, "funding.csv", futuresRates)},
		`put "funding" into`:      {"import", mustWrite(t, "BTCUSDT.P.csv", futuresRates)},
		"is in the future":        {"import", mustWrite(t, "BTCUSDT-funding.csv", "time,rate\n2024-01-01,0.001\n2200-01-01,0.001")},
		"only from its archive":   {"fill", "BTCUSDT.P", "--rest-url", s.url},
		"a node on paper-okx":     {"download", "BTCUSDT.P", "--exchange", "okx", "--from", "2024-01-01", "--base-url", s.url, "--rest-url", s.url},
	} {
		r := programtest.Run(t.Context(), append([]string{"data", args[0], "--data-dir", dir}, args[1:]...)...)
		if r.Code == program.ExitOK || !strings.Contains(r.Stderr, want) {
			t.Errorf("%v: %+v, want %q", args, r, want)
		}
	}
	if list := programtest.MustRun(t, "data", "list", "--data-dir", dir); !strings.Contains(list, "no history stored") {
		t.Errorf("stored:\n%s", list)
	}
	programtest.MustRun(t, "data", "import", "--data-dir", dir, "--symbol", "BTCUSDT.P", prices, rates)
	if list := programtest.MustRun(t, "data", "list", "--data-dir", dir); strings.Count(list, "BTCUSDT.P") != 2 || !strings.Contains(list, "funding") {
		t.Errorf("stored:\n%s", list)
	}
}

func TestListShowsOnlyRealGapsOfAPerpetual(t *testing.T) {
	rows := "id,price,qty,quote_qty,time,is_buyer_maker\n"
	for i := range 150 { // more than a list of gaps has
		rows += fmt.Sprintf("%d,100,1,100,%d,true\n", 1+2*i, 1704153600000+i)
	}
	dir, file := t.TempDir(), mustWrite(t, "BTCUSDT.P-trades-2024-01-02.csv", rows+"900,100,1,100,1704160800000,true\n")
	programtest.MustRun(t, "data", "import", "--data-dir", dir, file)
	list := strings.Join(strings.Fields(programtest.MustRun(t, "data", "list", "--data-dir", dir)), " ")
	if !strings.Contains(list, " 1-900 749 1 gaps") || !strings.HasSuffix(list, " 300-899") {
		t.Errorf("listed %s", list)
	}
}
