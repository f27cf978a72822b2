package integration_test

import (
	"encoding/csv"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/storage/releasedtest"
)

// TestReleasedArchivesOpen uses the archives of former accounts as docs/trading/accounts.md says. Their exports must be those
// that the released node gave before the switch.
func TestReleasedArchivesOpen(t *testing.T) {
	opened := 0
	for _, name := range releasedtest.Names(t) {
		dir := releasedtest.Unpack(t, name)
		find := func(pattern string) []string {
			paths, err := filepath.Glob(filepath.Join(dir, pattern))
			if err != nil {
				t.Fatal(err)
			}
			return paths
		}
		accounts := find("former/*")
		archives, backups := find("data/former-accounts/*Z"), find("data/former-accounts/*.backup.gz")
		if len(archives) != len(accounts) || len(backups) != len(accounts) {
			t.Fatalf("%s has the archives %v and the backups %v, want %d of each", name, archives, backups, len(accounts))
		}
		for i, account := range accounts {
			opened++
			t.Run(name+"/"+filepath.Base(account), func(t *testing.T) {
				for _, kind := range []string{"fills", "orders", "candles", "equity"} {
					checkReleasedExport(t, kind, archives[i], account, "")
				}
				restored := filepath.Join(t.TempDir(), "restored")
				programtest.MustRun(t, "restore", backups[i], "--data-dir", restored, "--name", "n1", "--yes")
				warning := ""
				// A backup has no archives. Since 0.13, it records that the first account had no real money, so nothing is missing.
				if i > 0 && name == "c3776e9" {
					warning = "warning: the file may lack the positions of any former account"
				}
				checkReleasedExport(t, "equity", restored, account, warning)
			})
		}
	}
	if opened == 0 {
		t.Error("no release has an archive")
	}
}

// Release 0.12 moved real fills and imported candles to its archives, where exports and backtests did not find them.
// Later releases have copied the candles back themselves.
func TestReleasedArchivesGiveFillsAndImportsBack(t *testing.T) {
	for _, name := range []string{"c3776e9", "c316af0", "b812b6f", "39122b1", "25d8b00"} {
		t.Run(name, func(t *testing.T) { checkFillsAndImports(t, releasedtest.Unpack(t, name)) })
	}
}

// checkFillsAndImports checks that the exports of the node in dir have the real fills and the imports of its former accounts.
func checkFillsAndImports(t *testing.T, dir string) {
	export := func(args ...string) map[string][]string {
		output := filepath.Join(t.TempDir(), "rows.csv")
		r := programtest.Run(t.Context(), slices.Concat([]string{"data", "export"}, args,
			[]string{"--output", output, "--data-dir", filepath.Join(dir, "data")})...)
		if r.Code != 0 || strings.Contains(r.Stderr, "lack") {
			t.Fatalf("export %v: %+v", args, r)
		}
		return exportedColumns(t, output)
	}
	fills := exportedColumns(t, filepath.Join(dir, "former", "2", "fills.csv")) // the only account with real money
	var want []string
	for i, symbol := range fills["symbol"] {
		want = append(want, symbol+"-"+fills["order_id"][i]+"-"+fills["trade_id"][i])
	}
	if got := export("fills", "--format", "koinly")["TxHash"]; !slices.Equal(got, want) {
		t.Errorf("the tax export has the fills %q, want %q", got, want)
	}
	for _, symbol := range []string{"ADAUSDT.P", "ADAUSDT"} {
		if got, want := export("candles", symbol)["volume"], []string{"1000", "2000", "3000"}; !slices.Equal(got, want) {
			t.Errorf("the candles of %s have the volumes %q, want the imported %q", symbol, got, want)
		}
	}
}

// checkReleasedExport compares an export of a data directory with the file in the directory released. It allows new columns.
// The export must have the warning, or none if that is empty.
func checkReleasedExport(t *testing.T, kind, dataDir, released, warning string) {
	t.Helper()
	output := filepath.Join(t.TempDir(), kind+".csv")
	r := programtest.Run(t.Context(), "data", "export", kind, "--output", output, "--data-dir", dataDir)
	if r.Code != 0 || !strings.HasPrefix(r.Stderr, warning) || warning == "" && r.Stderr != "" {
		t.Fatalf("export %s: %+v, want the warning %q", kind, r, warning)
	}
	got := exportedColumns(t, output)
	for name, want := range exportedColumns(t, filepath.Join(released, kind+".csv")) {
		if !slices.Equal(got[name], want) {
			t.Errorf("column %s of %s is %q, was %q", name, kind, got[name], want)
		}
	}
}

// exportedColumns returns the columns of a CSV file by name. The file must have rows.
func exportedColumns(t *testing.T, path string) map[string][]string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(strings.NewReader(string(text))).ReadAll()
	if err != nil || len(rows) < 2 {
		t.Fatalf("%s has %q, %v; want a header and rows", path, text, err)
	}
	columns := make(map[string][]string)
	for _, row := range rows[1:] {
		for i, name := range rows[0] {
			columns[name] = append(columns[name], row[i])
		}
	}
	return columns
}
