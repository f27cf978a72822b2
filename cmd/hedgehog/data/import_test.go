package data_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/data"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/data/history"
	"hedgehog/data/imported"
	"hedgehog/exchange"
	"hedgehog/storage/market"
)

// madeDump creates a dump of generated trades in dir and returns its path.
func madeDump(t testing.TB, dir, name string, first, rows int) string {
	t.Helper()
	var text bytes.Buffer
	writeDump(&text, first, rows)
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, text.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// madeHistory returns a data directory with trades that have a gap, aggregate trades and candles.
func madeHistory(t testing.TB) (dir string) {
	t.Helper()
	dir = t.TempDir()
	agg, klines := filepath.Join(dir, "XRPETH-aggTrades-2019-10-11.csv"), filepath.Join(dir, "XRPETH-1m-2019-10-11.csv")
	for path, text := range map[string]string{
		agg:    "7,0.1,23,11,13,1570752011620,True,True\n",
		klines: "1570752000000,2,3,1,2,9,1570752059999,18,4,1,1,0\n1570752060000,2,2,2,2,0,1570752119999,0,0,0,0,0\n1570752120000,2,3,1,2,9,1570752179999,18,5,1,1,0\n",
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	first, second := madeDump(t, dir, "XRPETH-trades-2019-10-11.csv", 0, 1000), madeDump(t, dir, "XRPETH-trades-2019-10-12.csv", 1200, 1000)
	commandtest.CheckGolden(t, "data_import", programtest.MustRun(t, "data", "import", "--data-dir", dir, second, first, agg, klines))
	return dir
}

func TestImportAndList(t *testing.T) {
	dir := madeHistory(t)
	list := programtest.MustRun(t, "data", "list", "--data-dir", dir)
	commandtest.CheckGolden(t, "data_list", list)
	if one := programtest.MustRun(t, "data", "list", "xrpeth", "--data-dir", dir); one != list {
		t.Errorf("of the one symbol that there is:\n%s", one)
	}
	var ranges []market.Range
	if err := json.Unmarshal([]byte(programtest.MustRun(t, "data", "list", "--data-dir", dir, "--json")), &ranges); err != nil || len(ranges) != 3 {
		t.Fatalf("JSON %+v, %v; want three ranges", ranges, err)
	}
	if r := ranges[0]; r.Count != 2000 || r.Missing != 200 || len(r.Holes) != 1 || r.Holes[0].FirstID != 13519807+1000 {
		t.Errorf("trades %+v", r)
	}
	if none := programtest.MustRun(t, "data", "list", "XRPUSDT", "--data-dir", dir); !strings.Contains(none, "no history stored") {
		t.Errorf("of a symbol without history: %q", none)
	}
}

func TestRepeatedImportChangesNothing(t *testing.T) {
	dir := madeHistory(t)
	// Checksums are ignored, and both files have trades that are already stored.
	overlap := madeDump(t, dir, "XRPETH-trades-2019-10.csv", 500, 1200)
	out := programtest.MustRun(t, "data", "import", "--json", "--data-dir", dir, overlap, filepath.Join(dir, "XRPETH-trades-2019-10-11.csv"), "none.CHECKSUM")
	var results []imported.FileResult
	if err := json.Unmarshal([]byte(out), &results); err != nil || len(results) != 2 {
		t.Fatalf("JSON %s: %v", out, err)
	}
	if !results[0].Skipped || results[1].Rows != 1200 || results[1].Written != 200 {
		t.Errorf("results %+v, want one passed over, and the 200 trades of the hole", results)
	}
	if list := programtest.MustRun(t, "data", "list", "--data-dir", dir); strings.Contains(list, "holes in the trades") {
		t.Errorf("there still is a hole:\n%s", list)
	}
}

func TestImportContinuesAfterABadFile(t *testing.T) {
	dir := t.TempDir()
	good := madeDump(t, dir, "XRPETH-trades-2019-10-12.csv", 0, 10)
	bad := filepath.Join(dir, "XRPETH-trades-2019-10-11.csv")
	if err := os.WriteFile(bad, []byte("1,2,3\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r := programtest.Run(t.Context(), "data", "import", "--data-dir", dir, bad, good)
	if want := fmt.Sprintf(`hedgehog: %s: there is no header, and the 3 columns of "1,2,3" are not`, bad); r.Code != program.ExitFailure || !strings.HasPrefix(r.Stderr, want) {
		t.Errorf("exit code %d, errors %q; want %q", r.Code, r.Stderr, want)
	}
	commandtest.CheckGolden(t, "data_import_bad", r.Stdout)
}

func TestPrune(t *testing.T) {
	dir := madeHistory(t)
	args := []string{"data", "prune", "--data-dir", dir, "--before", "2019-10-11T00:00:14Z"}
	commandtest.CheckGolden(t, "data_prune_dry_run", programtest.MustRun(t, append(args, "--dry-run", "--candles")...))
	commandtest.CheckGolden(t, "data_prune", programtest.MustRun(t, append(args, "XRPETH")...))
	commandtest.CheckGolden(t, "data_list_pruned", programtest.MustRun(t, "data", "list", "--data-dir", dir))
	if again := programtest.MustRun(t, args...); again != "nothing is older than 2019-10-11 00:00:14.000 UTC\n" {
		t.Errorf("once more: %q", again)
	}
	// Everything is years old. The newest row of each kind is kept.
	if kept := programtest.MustRun(t, "data", "prune", "--data-dir", dir, "--keep", "90d", "--json"); !strings.Contains(kept, `"rows"`) {
		t.Errorf("with --keep: %s", kept)
	}
}

func TestReadingCommandsDoNotCreateADatabase(t *testing.T) {
	dir := t.TempDir()
	for _, args := range [][]string{{"data", "list"}, {"data", "prune", "--keep", "1d"}} {
		r := programtest.Run(t.Context(), append(args, "--data-dir", dir)...)
		programtest.CheckFailure(t, r, program.ExitFailure, "there is no database in "+dir+": import trades with hedgehog data import, or choose another directory with --data-dir")
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 0 {
		t.Errorf("the directory has %v, %v; want nothing", entries, err)
	}
}

func TestUsageErrors(t *testing.T) {
	for _, test := range []struct{ args, want string }{
		{"data import", "no files given; see hedgehog data import --help"},
		{"data import X-trades.csv.CHECKSUM", "no files given; see hedgehog data import --help"},
		{"data import X-trades.csv --jobs 0", "--jobs 0: want 1 to 64; see hedgehog data import --help"},
		{"data import X-trades.csv --data-dir=", `--data-dir "": want a directory; see hedgehog data import --help`},
		{"data list x+y", `"x+y" is not a symbol, such as XRPUSDT; see hedgehog data list --help`},
		{"data prune", "want either --keep or --before; see hedgehog data prune --help"},
		{"data prune --keep 1d --before 2019-10-11", "want either --keep or --before; see hedgehog data prune --help"},
		{"data prune --keep soon", `--keep "soon": want a time such as 90d or 12h, more than 0; see hedgehog data prune --help`},
		{"data prune --keep -5d", `--keep "-5d": want a time such as 90d or 12h, more than 0; see hedgehog data prune --help`},
		{"data prune --keep 0h", `--keep "0h": want a time such as 90d or 12h, more than 0; see hedgehog data prune --help`},
		{"data prune --keep 999999999999d", `--keep "999999999999d": want a time such as 90d or 12h, more than 0; see hedgehog data prune --help`},
		{"data prune --before then", `--before "then": want a date such as 2019-10-11 or a time such as 2019-10-11T08:30:00Z, or an age such as 7d; see hedgehog data prune --help`},
	} {
		t.Run(test.args, func(t *testing.T) {
			programtest.CheckFailure(t, programtest.Run(t.Context(), strings.Fields(test.args)...), program.ExitUsage, test.want)
		})
	}
}

func TestDatabaseOfARunningNodeIsReadOnly(t *testing.T) {
	dir := madeHistory(t)
	listed := programtest.MustRun(t, "data", "list", "--data-dir", dir)
	db := commandtest.MustOpenDatabase(t, dir)
	defer commandtest.MustClose(t, db)
	if got := programtest.MustRun(t, "data", "list", "--data-dir", dir); got != listed {
		t.Errorf("listed\n%s\nbefore the node ran\n%s", got, listed)
	}
	for _, args := range []string{"import X-trades-2019-10-11.csv", "fill XRPETH", "prune --keep 1d", "download XRPETH --from 2019-10-11"} {
		r := programtest.Run(t.Context(), append(strings.Fields("data "+args), "--data-dir", dir)...)
		for _, part := range []string{"database is in use by process", "wait for it, stop it", "--data-dir " + dir} {
			if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, part) {
				t.Errorf("%s: exit code %d, errors %q; want %q", args, r.Code, r.Stderr, part)
			}
		}
	}
}

func TestImportProgress(t *testing.T) {
	p := history.ImportProgress{Files: 3, Done: 1, File: "dir/XRPETH-trades.csv", Share: 0.25, Rows: 1000}
	got := data.ImportLine(p, time.Now().Add(-10*time.Second))
	if want := "1 of 3 files, 1000 rows, 25%, 30s left: XRPETH-trades.csv"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The small file system is mounted in a mount namespace of the process and ends with it.
func TestImportWithAFullDiskKeepsCompleteBatches(t *testing.T) {
	if err := exec.CommandContext(t.Context(), "unshare", "--mount", "true").Run(); err != nil {
		t.Skipf("no mount namespace for a small file system: %v", err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir, small := t.TempDir(), t.TempDir()
	dump := madeDump(t, dir, "XRPETH-trades-2019-10.csv", 0, 200_000)
	script := `mount -t tmpfs -o size=1m none "$2" && "$1" data import --data-dir "$2" "$3"
code=$?
rm -f "$2"/*.lock
cp "$2"/hedgehog.db* "$4"
exit $code`
	run := exec.CommandContext(t.Context(), "unshare", "--mount", "--", "sh", "-c", script, "sh", self, small, dump, dir)
	run.Env = append(os.Environ(), "HEDGEHOG_TEST_AS_PROGRAM=1")
	var stderr bytes.Buffer
	run.Stderr = &stderr
	err = run.Run()
	if code := run.ProcessState.ExitCode(); code != program.ExitFailure || !strings.Contains(stderr.String(), "is nearly full, and the rest is reserved") || !strings.Contains(stderr.String(), dump) {
		t.Fatalf("exit code %d, %v, errors %q; want %d, a full disk and the dump", code, err, stderr.String(), program.ExitFailure)
	}
	db := commandtest.MustOpenDatabase(t, dir)
	ranges, err := db.Market.Ranges(t.Context(), "XRPETH")
	if err != nil || len(ranges) != 1 || ranges[0].Count == 0 || ranges[0].Count == 200_000 || ranges[0].HoleCount > 0 {
		t.Errorf("stored are %+v, %v; want a beginning without holes", ranges, err)
	}
	commandtest.MustClose(t, db)
	if r := programtest.Run(t.Context(), "data", "import", "--data-dir", dir, dump); r.Code != program.ExitOK {
		t.Fatalf("with more room: exit code %d, errors %q", r.Code, r.Stderr)
	}
	db = commandtest.MustOpenDatabase(t, dir)
	defer commandtest.MustClose(t, db)
	n := 0
	if err := db.Market.TradeBatches(t.Context(), "XRPETH", market.TradeRange{}, func(page []exchange.Trade) error {
		n += len(page)
		return nil
	}); err != nil || n != 200_000 {
		t.Errorf("with more room there are %d trades, %v; want all", n, err)
	}
}
