package integration_test

import (
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestSymbolWithAHyphenInItsNameKeepsIt(t *testing.T) {
	n := programtest.Start(t, "node", "--http", "127.0.0.1:0", "--data-dir", t.TempDir(), "--sim-symbols", "A-USDT,AUSDT,XRPUSDT")
	t.Setenv("HEDGEHOG_NODE", n.Await("node started")["http"].(string))
	programtest.MustRun(t, "status", "--wait", "20s")
	for typed, want := range map[string]string{"a-usdt": "A-USDT", "a/usdt": "AUSDT", "xrp-usdt": "XRPUSDT"} {
		if got := programtest.MustRun(t, "collect", "start", typed); !strings.HasPrefix(got, want+":") {
			t.Errorf("%s: output %q, want it about %s", typed, got, want)
		}
	}
}
