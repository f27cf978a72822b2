package data_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program/programtest"
)

// The last candle of a download is still open. It stayed although the next download had the complete one.
func TestImportKeepsTheCompleteCandle(t *testing.T) {
	const (
		unfinished = "1735693200000,50400.00,50420.00,50390.00,50410.00,3.10,1735696799999,292600.0,410,1.5,141000.0,0\n"
		complete   = "1735693200000,50400.00,50450.00,49500.00,49600.00,600.5,1735696799999,55100000.0,98000,250.5,23500000.0,0\n"
	)
	for name, downloads := range map[string][]string{"unfinished first": {unfinished, complete}, "complete first": {complete, unfinished}} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			file := filepath.Join(dir, "BTCUSDT-1h-download.csv")
			for _, text := range downloads {
				if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
				programtest.MustRun(t, "data", "import", "--data-dir", dir, file)
			}
			got := programtest.MustRun(t, "data", "export", "candles", "--data-dir", dir, "--output", "-")
			if want := ",50400,50450,49500,49600,600.5,98000\n"; !strings.HasSuffix(got, want) || strings.Count(got, "\n") != 2 {
				t.Errorf("exported\n%swant one candle that ends with %s", got, want)
			}
		})
	}
}
