package integration_test

import (
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestStartsTakeOwnCoinsOnce(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs a node")
	}
	t.Chdir(t.TempDir())
	apiURL, _ := startPatientNode(t)
	t.Setenv("HEDGEHOG_NODE", apiURL)
	programtest.MustRun(t, "status", "--wait", "60s")
	for start, want := range map[string]string{
		"trade start ETHUSDT --strategy manual --own 0.5@20 --request-id a":                      "ETHUSDT begins with 0.5 of your own coins",
		"portfolio start core --budget 20 --weights BTC=100% --own BTC=0.01@2000 --request-id b": "BTCUSDT begins with 0.01 of your own coins",
	} {
		first, again := programtest.MustRun(t, strings.Fields(start)...), programtest.MustRun(t, strings.Fields(start)...)
		if !strings.Contains(first, want) || strings.Contains(first, "duplicate") || !strings.Contains(again, "duplicate request") {
			t.Errorf("%s says %q, and then %q; want %q, and then a duplicate", start, first, again, want)
		}
	}
}

func TestBadOwnCoinsAreUsageErrors(t *testing.T) {
	for start, want := range map[string]string{
		"trade start ETHUSDT --own 0,5":                     "want a quantity such as 0.05",
		"trade start ETHUSDT --request-id a":                "--request-id needs --own",
		"portfolio start core --budget 9 --own 0.5":         "want each asset once",
		"portfolio start core --budget 9 --own BTC=1,5":     "want each asset once",
		"portfolio start core --budget 9 --own BTC=1,BTC=2": "want each asset once",
		"portfolio start core --budget 9 --own=":            "want each asset once",
	} {
		programtest.CheckFailureContains(t, programtest.Run(t.Context(), strings.Fields(start)...), program.ExitUsage, want)
	}
}
