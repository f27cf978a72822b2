package integration_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
)

// The ranges are so wide that the simulated price stays between two levels.
func TestCommandsShowTheRiskOfAGridOnAPerpetual(t *testing.T) {
	n := programtest.Start(t, "node", "--data-dir", t.TempDir(), "--http", "127.0.0.1:0", "--bind", "127.0.0.1:0", "--profile", "local")
	t.Setenv("HEDGEHOG_NODE", n.Await("node started")["http"].(string))
	programtest.MustRun(t, "status", "--wait", "1m")
	run := func(line string) programtest.Result { return programtest.Run(t.Context(), strings.Fields(line)...) }

	const flags = " ETHUSDT.P --budget 1000 --leverage 2 --set levels=3 --set width=15% --stop-price 5% --strategy "
	const long, short = flags + "grid-long", flags + "grid-short"
	if err := command.Poll(t.Context(), time.Minute, func(context.Context) error {
		if r := run("trade start" + long + " --dry-run"); r.Code != 0 {
			return fmt.Errorf("there is no price: %+v", r)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}

	var started []api.Settings
	out := run("trade start" + short + " --dry-run --json").Stdout
	if err := json.Unmarshal([]byte(out), &started); err != nil || len(started[0].GridRisks) != 1 {
		t.Fatalf("got %s, %v, want one risk", out, err)
	}
	if r := started[0].GridRisks[0]; r.Label() != "short 2×" || r.First.Lots != 1 || !r.Liquidation.GreaterThan(r.Stop) {
		t.Errorf("got %+v, want one lot at once, and the liquidation above the stop", r)
	}

	wantRisk := func(line, said, verb string) {
		t.Helper()
		for _, text := range []string{"A start " + verb, "1 lot of", "A level earns", "closes all 3 lots", "liquidation price", "costs about"} {
			if !strings.Contains(said, text) {
				t.Errorf("%s lacks %q:\n%s", line, text, said)
			}
		}
	}
	said, code := programtest.RunOnTerminal(t, "no\n", strings.Fields("trade start"+long)...)
	before, _, asked := strings.Cut(said, goAhead)
	if !asked || code == 0 {
		t.Errorf("a start on a terminal ends with %d, want a question:\n%s", code, said)
	}
	wantRisk("a start on a terminal", strings.Join(strings.Fields(before), " "), "buys")

	const moveStop = "trade settings ETHUSDT.P --stop-price 3%"
	for _, line := range []string{"trade start" + short + " --dry-run", "trade start" + short} {
		r := run(line)
		wantRisk(line, r.Stdout+r.Stderr, "sells short")
	}
	if err := command.Poll(t.Context(), time.Minute, func(context.Context) error {
		if r := run(moveStop + " --dry-run"); !strings.Contains(r.Stdout+r.Stderr, "It holds") {
			return fmt.Errorf("the risk has no position: %+v", r)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	moved := run(moveStop)
	for _, text := range []string{"It holds", "A level earns", "ETH, and loses about", "liquidation price", "costs about"} {
		if said := moved.Stdout + moved.Stderr; !strings.Contains(said, text) || strings.Contains(said, "A start") {
			t.Errorf("%s: want %q and no start:\n%s", moveStop, text, said)
		}
	}
	if r := run("trade settings ETHUSDT.P --pause 1h"); r.Code != 0 || strings.Contains(r.Stdout+r.Stderr, "costs about") {
		t.Errorf("a change of the pause: %+v, want no risk", r)
	}
}
