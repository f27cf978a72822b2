package e2e_test

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
)

func TestDrillKillsANodeAndFindsNothingMissing(t *testing.T) {
	if testing.Short() {
		t.Skip("kills a node and waits for its return")
	}
	c := openMarket(t, simulatedSymbols)
	c.startCluster("n1", "n2", "n3")
	c.trade()
	c.awaitBalance(3)

	o := run(t, "drill", "n2", "--yes", "--node", c.members["n1"].url)
	if want := "hedgehog: not possible now: n2 is not a systemd service, so it would not restart: use --restart-by-hand if you or another program will restart it\n"; o.code != 1 || o.stderr != want {
		t.Errorf("without systemd: exit code %d, errors %q, want %q", o.code, o.stderr, want)
	}

	c.collectOwnership()
	drill := program(t.Context(), t, "drill", "n2", "--yes", "--restart-by-hand", "--json", "--node", c.members["n1"].url)
	var stdout, stderr bytes.Buffer
	drill.Stdout, drill.Stderr = &stdout, &stderr
	if err := drill.Start(); err != nil {
		t.Fatal(err)
	}
	if code := c.members["n2"].exit(); code != -1 {
		t.Errorf("exit code %d of the node, want the end by a signal", code)
	}
	c.members["n2"].down = true
	c.start("n2")
	if err := drill.Wait(); err != nil {
		t.Fatalf("%v: %s%s", err, &stdout, &stderr)
	}
	var report struct {
		Node           string
		Symbols        []string
		TakeoverMS     int64 `json:"takeover_ms"`
		Trades, Orders int
	}
	if err := json.Unmarshal(stdout.Bytes(), &report); err != nil {
		t.Fatal(err)
	}
	if report.Node != "n2" || len(report.Symbols) == 0 || report.TakeoverMS <= 0 || report.Trades == 0 {
		t.Errorf("report %s", &stdout)
	}
	t.Logf("%s", &stdout)
	if log := run(t, "log", "drill", "--node", c.members["n1"].url).stdout; strings.Count(log, "drill") != 2 || strings.Count(log, "refused") != 1 {
		t.Errorf("audit log without a refused and a successful drill:\n%s", log)
	}
	c.awaitTrading(c.symbols...)
	c.finish()
}
