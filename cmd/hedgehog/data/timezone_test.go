package data_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

// In Berlin the clocks were set back within the gap, so it seems to end before it begins.
func TestTimesNameTheirZone(t *testing.T) {
	var candles strings.Builder
	for _, minute := range []int{15, 30, 75, 90} {
		start := time.Date(2024, 10, 27, 0, minute, 0, 0, time.UTC).UnixMilli()
		fmt.Fprintf(&candles, "%d,1,1,1,1,1,%d,1,1,1,1,0\n", start, start+15*60_000-1)
	}
	dir := t.TempDir()
	file := filepath.Join(dir, "BTCUSDT-15m-2024-10-27.csv")
	if err := os.WriteFile(file, []byte(candles.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	programtest.MustRun(t, "data", "import", "--data-dir", dir, file)
	for zone, want := range map[string]string{
		"":              "2024-10-27 00:30:00.000 UTC 2024-10-27 01:15:00.000 UTC",
		"Europe/Berlin": "2024-10-27 02:30:00.000 CEST 2024-10-27 02:15:00.000 CET",
		"UTC-5":         "2024-10-26 19:30:00.000 -05:00 2024-10-26 20:15:00.000 -05:00",
	} {
		t.Setenv("HEDGEHOG_TIMEZONE", zone)
		if got := programtest.MustRun(t, "data", "list", "--data-dir", dir); !strings.Contains(strings.Join(strings.Fields(got), " "), want) {
			t.Errorf("zone %q: got\n%swant the gap %s", zone, got, want)
		}
	}
	programtest.CheckFailure(t, programtest.Run(t.Context(), "data", "list", "--timezone", "Berlin"), program.ExitUsage,
		`--timezone "Berlin": want a time zone such as UTC, Europe/Berlin, +02:00 or local; see hedgehog data list --help`)
}
