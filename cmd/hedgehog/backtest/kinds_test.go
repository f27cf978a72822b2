package backtest_test

import (
	"encoding/csv"
	"encoding/xml"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/data/backtest"
)

// outputsOf runs a backtest that writes all files, and returns them by their flags. What it prints is under "csv".
func outputsOf(t *testing.T, args ...string) map[string]string {
	t.Helper()
	dir, flags := t.TempDir(), []string{"orders", "fills", "positions", "svg", "html"}
	args = append([]string{"backtest", "--csv"}, args...)
	for _, flag := range flags {
		args = append(args, "--"+flag, filepath.Join(dir, flag))
	}
	r := programtest.Run(t.Context(), args...)
	if r.Code != program.ExitOK {
		t.Fatalf("%q: exit code %d, errors %s", args, r.Code, r.Stderr)
	}
	all := map[string]string{"csv": r.Stdout}
	for _, flag := range flags {
		all[flag] = mustRead(t, filepath.Join(dir, flag))
	}
	return all
}

// linesOf returns the lines of orders or fills that are of a symbol and a strategy, without these two columns.
func linesOf(text, symbol, strategy string) string {
	var own strings.Builder
	for line := range strings.Lines(text) {
		if before, found := strings.CutSuffix(line, ","+symbol+","+strategy+"\n"); found {
			own.WriteString(before + "\n")
		}
	}
	return own.String()
}

// recordsOf returns the records of CSV with a header, by the names of their columns.
func recordsOf(t *testing.T, text string) []map[string]string {
	t.Helper()
	lines, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	records := make([]map[string]string, len(lines)-1)
	for i, line := range lines[1:] {
		records[i] = make(map[string]string)
		for n, name := range lines[0] {
			records[i][name] = line[n]
		}
	}
	return records
}

// Without a wallet, the parts of a backtest do not affect each other.
func TestSeveralSymbolsWriteWhatEachWritesAlone(t *testing.T) {
	trades := commandtest.PastTrades(3000)
	files := map[string]string{"XRPETH": commandtest.MustDump(t, "XRPETH-trades.csv", trades), "LTCETH": commandtest.MustDump(t, "LTCETH-trades.csv", trades[1000:])}
	all := outputsOf(t, "XRPETH", "LTCETH", "--file", files["XRPETH"], "--file", files["LTCETH"], "--strategy", "naive,grid", "--budget", "10")
	records := recordsOf(t, all["csv"])
	if len(records) != 5 || records[0]["levels"] != "" || records[1]["chunks"] != "" {
		t.Fatalf("CSV\n%s\nwant five lines, each with the parameters of its own strategy", all["csv"])
	}
	for i, part := range [][2]string{{"XRPETH", "naive"}, {"XRPETH", "grid"}, {"LTCETH", "naive"}, {"LTCETH", "grid"}} {
		symbol, strategy := part[0], part[1]
		alone := outputsOf(t, symbol, "--file", files[symbol], "--strategy", strategy, "--budget", "10")
		for _, flag := range []string{"orders", "fills"} {
			if got := linesOf(all[flag], symbol, strategy); got != alone[flag] || got == "" {
				t.Errorf("%s of %s:\n%.300s\nwant\n%.300s", flag, part, got, alone[flag])
			}
		}
		for name, want := range recordsOf(t, alone["csv"])[0] {
			if got := records[i][name]; got != want {
				t.Errorf("%s of %s is %q, want %q", name, part, got, want)
			}
		}
	}
}

func TestALargeWalletDoesNotChangeTheFilesOfASymbol(t *testing.T) {
	args := []string{"XRPETH", "--file", commandtest.MustDump(t, "XRPETH-trades.csv", commandtest.PastTrades(3000)), "--budget", "10"}
	want, got := outputsOf(t, args...), outputsOf(t, append(args, "--wallet", "1000")...)
	for _, flag := range []string{"orders", "fills", "positions", "svg"} {
		if got[flag] != want[flag] {
			t.Errorf("%s with a wallet:\n%.300s\nwant\n%.300s", flag, got[flag], want[flag])
		}
	}
}

func TestTheFilesOfPortfoliosAndBasketsAgreeWithTheirResults(t *testing.T) {
	dir := storeDays(t, "AUSDT", "BUSDT", "CUSDT", "GONEUSDT")
	for kind, flags := range map[string]string{"portfolio": "AUSDT BUSDT --candles --wallet 1200", "basket": "--top 3 --hold 2"} {
		t.Run(kind, func(t *testing.T) {
			args := append(strings.Fields(flags), "--data-dir", dir, "--strategy", "naive", "--from", "2025-02-01")
			var p backtest.Portfolio
			commandtest.MustDecode(t, programtest.Run(t.Context(), slices.Concat([]string{"backtest", "--json"}, args)...).Stdout, &p)
			files := outputsOf(t, args...)
			var picture struct {
				Titles []string `xml:"text"`
				Each   []string `xml:"svg>svg>title"`
			}
			if err := xml.Unmarshal([]byte(files["svg"]), &picture); err != nil || len(picture.Titles) != len(p.Results) || !slices.Equal(picture.Titles, picture.Each) {
				t.Fatalf("the picture has %q for %d results, %v", picture, len(p.Results), err)
			}
			records := recordsOf(t, files["csv"])
			if len(records) != len(p.Results)+1 || p.Fills == 0 {
				t.Fatalf("%d lines of CSV for %d results with %d fills", len(records), len(p.Results), p.Fills)
			}
			open := 0
			for i, r := range p.Results {
				open += len(r.Open)
				orders, fills := strings.Count(linesOf(files["orders"], r.Symbol, "naive"), "\n"), strings.Count(linesOf(files["fills"], r.Symbol, "naive"), "\n")
				if orders != r.Orders || fills != r.Fills || records[i]["profit"] != r.Profit.String() || !strings.HasPrefix(picture.Titles[i], r.Symbol+":") {
					t.Errorf("%s has %d orders, %d fills, the picture %q and the line %v; want %d and %d", r.Symbol, orders, fills, picture.Titles[i], records[i], r.Orders, r.Fills)
				}
			}
			for name, want := range map[string]any{"symbol": "all", "budget": p.Wallet, "profit": p.Profit, "cycles": p.Cycles, "open": open, "strategy": "", "last_price": ""} {
				if got := records[len(p.Results)][name]; got != fmt.Sprint(want) {
					t.Errorf("%s of all is %q, want %v", name, got, want)
				}
			}
		})
	}
}
