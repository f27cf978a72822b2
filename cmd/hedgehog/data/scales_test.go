package data_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestAmountsOfAnyScaleSurviveExportAndImport(t *testing.T) {
	for kind, want := range map[string]string{
		"trades": `symbol,trade_id,price,quantity,trade_time,buyer_is_maker
BABYDOGE-USDT,1,0.000000004321,500000000000,2024-01-14T00:00:00.000000Z,true
BABYDOGE-USDT,2,0.00000001,1234567890123456.7,2024-01-14T00:00:01.000000Z,false
BABYDOGE-USDT,3,0.000012340005,0.000000001,2024-01-14T00:00:02.000000Z,false
`,
		"candles": `symbol,minutes,start_time,open,high,low,close,volume,trades
BABYDOGE-USDT,1,2024-01-14T00:00:00.000000Z,0.000000004321,0.00000001,0.00000000432,0.000000004399,500000000000,7
BABYDOGE-USDT,1,2024-01-14T00:01:00.000000Z,0.000000004399,0.000012340005,0.000000004399,0.0000000044,0.123456789,1
`,
	} {
		file := filepath.Join(t.TempDir(), kind+".csv")
		if err := os.WriteFile(file, []byte(want), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, next := range []string{"parquet", "csv"} {
			dir := t.TempDir()
			programtest.MustRun(t, "data", "import", "--data-dir", dir, file)
			if got := programtest.MustRun(t, "data", "export", kind, "--data-dir", dir, "--output", "-"); got != want {
				t.Errorf("after the import of %s:\n%swant\n%s", filepath.Base(file), got, want)
			}
			file = strings.TrimSuffix(file, filepath.Ext(file)) + "." + next
			programtest.MustRun(t, "data", "export", kind, "--data-dir", dir, "--output", file, "--force")
		}
	}
}
