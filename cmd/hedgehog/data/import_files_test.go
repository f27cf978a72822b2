package data_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

// mustWrite writes a file to a temporary directory and returns its path.
func mustWrite(t testing.TB, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func exported(t *testing.T, dir, kind string) string {
	t.Helper()
	return programtest.MustRun(t, "data", "export", kind, "--data-dir", dir, "--output", "-")
}

func TestExportsAreImportedAgain(t *testing.T) {
	dir := storedHistory(t)
	programtest.MustRun(t, "data", "import", "--data-dir", dir,
		mustWrite(t, "SHIBUSDT-1d.csv", "1704067200,0.00001,0.00001234,0.00001,0.00001,123456789012345.12345678\n"))
	for _, format := range []string{"csv", "parquet"} {
		again := t.TempDir()
		for _, kind := range []string{"trades", "aggtrades", "candles", "orders", "fills"} {
			file := filepath.Join(t.TempDir(), "export."+format)
			programtest.MustRun(t, "data", "export", kind, "--data-dir", dir, "--output", file)
			r := programtest.Run(t.Context(), "data", "import", "--data-dir", again, file)
			if kind == "orders" || kind == "fills" {
				if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, "it has the "+kind+" of an account") {
					t.Errorf("%s as %s: %+v", kind, format, r)
				}
			} else if got, want := exported(t, again, kind), exported(t, dir, kind); r.Code != program.ExitOK || got != want {
				t.Errorf("%s as %s: %+v stored\n%s\nwant\n%s", kind, format, r, got, want)
			}
		}
	}
	equity := mustWrite(t, "equity.csv", "symbol,book,position,time,exit,profit,cumulated_profit\nXRPETH,grid,1,2019-10-11T12:00:00.000000Z,,1,1\n")
	if r := programtest.Run(t.Context(), "data", "import", "--data-dir", dir, equity); !strings.Contains(r.Stderr, "it has the profits of an account") {
		t.Errorf("equity: %+v", r)
	}
}

func TestImportOfAnIDThatEndsOneDayAndBeginsTheNext(t *testing.T) {
	first := mustWrite(t, "ZILBTC-aggTrades-2021-02-28.csv", "0,1,1,0,0,1614556776324,False,True\n1,1,2,1,1,1614556777324,False,True\n")
	second := mustWrite(t, "ZILBTC-aggTrades-2021-03-01.csv", "1,1,3,2,2,1614556823276,False,True\n2,1,4,3,3,1614556837324,True,True\n")
	for _, files := range [][]string{{first, second}, {second, first}} {
		dir := t.TempDir()
		programtest.MustRun(t, "data", "import", "--data-dir", dir, files[0])
		out := programtest.MustRun(t, "data", "import", "--data-dir", dir, files[1])
		if stored := exported(t, dir, "aggtrades"); !strings.Contains(out, "has used twice skipped: 1") || strings.Count(stored, "ZILBTC") != 3 {
			t.Errorf("printed\n%s\nand stored\n%s", out, stored)
		}
	}
}

func TestImportFlagsDecideWhatAFileLeavesOpen(t *testing.T) {
	dir, file := t.TempDir(), mustWrite(t, "ETHUSDT-1d.csv", "01/02/2024 09:00;x;1.000;3.000;2.000;2.500;7\n")
	for _, symbol := range []string{"btc/usdt", "ETHUSDT"} { // the file is not skipped the second time
		out := programtest.MustRun(t, "data", "import", "--data-dir", dir, file, "--symbol", symbol, "--interval", "1h", "--timezone", "Asia/Tokyo",
			"--columns", "time,-,low,high,open,close,volume", "--dates", "day-first", "--decimal", "comma")
		if !strings.Contains(out, "USDT 1h candles") || !strings.Contains(out, "times read as Asia/Tokyo") {
			t.Errorf("printed\n%s", out)
		}
	}
	const candle = "USDT,60,2024-02-01T00:00:00.000000Z,2000,3000,1000,2500,7,1\n"
	if got := exported(t, dir, "candles"); !strings.HasSuffix(got, "\nBTC"+candle+"ETH"+candle) {
		t.Errorf("stored\n%s", got)
	}
	for flag, want := range map[string]string{
		"--interval=7h": "want 1m, 3m", "--columns=time,opne": `there is no column "opne"`, "--columns=time,open,high,low,volume": "candles also need close",
		"--dates=us": "want day-first or month-first", "--decimal=dot": "want point or comma", "--symbol=a b": "want a symbol",
	} {
		if r := programtest.Run(t.Context(), "data", "import", "--data-dir", dir, file, flag); r.Code != program.ExitUsage || !strings.Contains(r.Stderr, want) {
			t.Errorf("%s: %+v, want %q", flag, r, want)
		}
	}
}
