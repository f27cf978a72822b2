package backtest_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/exchange/decimal"
)

const (
	perpetuals   = "testdata/perpetuals/"
	volumeScript = " --strategy " + perpetuals + "volume.star "
)

// caseFlags returns the flags for a case in testdata/perpetuals.
func caseFlags(t *testing.T, name string) string {
	flags := "--file BTCUSDT-1h.csv " + mustRead(t, perpetuals+name+"/flags")
	return volumeScript + strings.ReplaceAll(flags, "--file ", "--file "+perpetuals+name+"/") + " "
}

// mustRunLine runs a command line, and returns its output and its messages.
func mustRunLine(t *testing.T, line string) (stdout, stderr string) {
	t.Helper()
	r := programtest.Run(t.Context(), strings.Fields(line)...)
	if r.Code != program.ExitOK {
		t.Fatalf("%s: exit code %d, %s", line, r.Code, r.Stderr)
	}
	return r.Stdout, r.Stderr
}

// wantFields fails unless the JSON in got has all fields of want. Amounts are compared as numbers.
func wantFields(t *testing.T, got, want string) {
	t.Helper()
	var documents [2]any
	for i, text := range []string{got, want} {
		if err := json.Unmarshal([]byte(text), &documents[i]); err != nil {
			t.Fatal(err)
		}
	}
	if !hasFields(documents[0], documents[1]) {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

func hasFields(got, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		fields, ok := got.(map[string]any)
		for name := range want {
			ok = ok && hasFields(fields[name], want[name])
		}
		return ok
	case []any:
		list, ok := got.([]any)
		ok = ok && len(list) == len(want)
		for i := range want {
			ok = ok && hasFields(list[i], want[i])
		}
		return ok
	case float64:
		n, err := decimal.NewFromString(fmt.Sprint(got))
		return err == nil && n.Equal(decimal.NewFromFloat(want))
	default:
		return got == want
	}
}

// The README in testdata/perpetuals has the calculations.
func TestWorkedExamplesOfPerpetuals(t *testing.T) {
	cases, _ := filepath.Glob(perpetuals + "*/want.json")
	if len(cases) != 6 {
		t.Fatalf("cases %q, want six", cases)
	}
	for _, path := range cases {
		name := filepath.Base(filepath.Dir(path))
		t.Run(name, func(t *testing.T) {
			got, _ := mustRunLine(t, "backtest BTCUSDT.P --json"+caseFlags(t, name))
			wantFields(t, got, mustRead(t, path))
			wantFields(t, got, `{"refused": 0, "flaws": null}`)
		})
	}
}
