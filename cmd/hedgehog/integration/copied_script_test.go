package integration_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestScriptsFromWebPagesAndWindows(t *testing.T) {
	for _, tt := range []struct {
		source string
		code   int
		want   []string
	}{
		{"timeframe = “1h”\nentry = close > open – 1\nexit =\u00a0close < open\n", program.ExitFailure,
			[]string{`write: timeframe = "1h"`, "write: entry = close > open - 1", "write: exit = close < open"}},
		{"timeframe = '1h'\nn = param('n', 9, low = 2, high = 50, help = 'Länge – “größer”')\n" +
			"entry = close > ta.sma(close, n)\nexit = not entry\n",
			program.ExitOK, []string{"Länge – “größer”"}},
	} {
		path := filepath.Join(t.TempDir(), "copied.star")
		if err := os.WriteFile(path, []byte(tt.source), 0o600); err != nil {
			t.Fatal(err)
		}
		r := programtest.Run(t.Context(), "strategy", "check", path)
		for _, want := range tt.want {
			if r.Code != tt.code || !strings.Contains(r.Stdout+r.Stderr, want) {
				t.Errorf("%+v, want %q", r, want)
			}
		}
	}
}
