package integration_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
)

func TestCommandsShowTheRiskOfDCAOnAPerpetual(t *testing.T) {
	n := programtest.Start(t, "node", "--data-dir", t.TempDir(), "--http", "127.0.0.1:0", "--bind", "127.0.0.1:0", "--profile", "local")
	t.Setenv("HEDGEHOG_NODE", n.Await("node started")["http"].(string))
	programtest.MustRun(t, "status", "--wait", "1m")
	run := func(line string) programtest.Result { return programtest.Run(t.Context(), strings.Fields(line)...) }
	await := func(line, text string) {
		t.Helper()
		if err := command.Poll(t.Context(), time.Minute, func(context.Context) error {
			if r := run(line); !strings.Contains(r.Stdout+r.Stderr, text) {
				return fmt.Errorf("%s lacks %q: %+v", line, text, r)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	const start = "trade start BTCUSDT.P --strategy dca-short --budget 1000 "
	await(start+"--dry-run", "one stop costs")

	advised := regexp.MustCompile(`leverage of at most (\d+)`).FindStringSubmatch(run(start + "--leverage 10").Stderr)
	if advised == nil {
		t.Fatal("leverage 10 is not refused with a lower one")
	}
	var started []api.Settings
	out := run(start + "--dry-run --json --leverage " + advised[1]).Stdout
	if err := json.Unmarshal([]byte(out), &started); err != nil || len(started[0].Risks) != 1 {
		t.Fatalf("with the advised leverage: %+v, %v", started, err)
	}

	// Half of the margin is 500, and the fees are about 3. The first entry is worth 211, and earns 1 % of that.
	cost := regexp.MustCompile(`one stop costs about 50\d\.\d\d USDT, as much as (\d+) wins of 2\.1\d USDT`)
	for _, line := range []string{
		start + "--leverage 3 --dry-run",
		"trade settings BTCUSDT.P --strategy dca --budget 1000 --leverage 3 --dry-run",
		"trade settings ETHUSDT.P --strategy dca --budget 1000 --leverage 3",
		"basket start deals --strategy dca --budget 2000 --symbols BTC.P --hold 2 --leverage 3 --dry-run",
	} {
		r := run(line)
		found := cost.FindStringSubmatch(r.Stderr)
		if found == nil || strings.Contains(r.Stderr, "no stop-loss") {
			t.Fatalf("%s: %+v", line, r)
		}
		if wins, _ := strconv.Atoi(found[1]); wins < 233 || wins > 240 {
			t.Errorf("%s: a stop costs %d wins, want about 237", line, wins)
		}
		for _, text := range []string{"\nsafety 5 ", "after safety order 5, the stop is at", "liquidation price", "need a running node"} {
			if !strings.Contains(r.Stdout, text) {
				t.Errorf("%s lacks %q:\n%s", line, text, r.Stdout)
			}
		}
	}

	// A basket with a position cannot change its strategy, so this one must never buy.
	never := filepath.Join(t.TempDir(), "never.star")
	if err := os.WriteFile(never, []byte("timeframe = \"15m\"\nwarmup = 2\nentry = close < 0\nexit = False\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	programtest.MustRun(t, "strategy", "add", never)
	await("basket start waiting --strategy never --budget 1000 --symbols BNB.P", "BNBUSDT.P")
	for _, line := range []string{
		start + "--leverage 3",
		"trade start ETHUSDT.P --budget 5000", // it has the settings of a dca
		"trade settings ETHUSDT.P --leverage 5",
		"basket start deals --strategy dca --budget 2000 --symbols btc.p --leverage 3",
		"basket settings waiting --strategy dca-short",
	} {
		said, code := programtest.RunOnTerminal(t, "no\n", strings.Fields(line)...)
		before, _, asked := strings.Cut(said, goAhead)
		if !asked || code == 0 || !strings.Contains(before, "safety 5") || !strings.Contains(before, "one stop costs") {
			t.Errorf("%s on a terminal ends with %d, want the risk and a question:\n%s", line, code, said)
		}
	}
	if positions := run("positions --all").Stdout; strings.Contains(positions, "BTCUSDT.P") {
		t.Fatalf("a start that was not confirmed has traded:\n%s", positions)
	}
	for _, line := range []string{
		"trade start XRPUSDT.P --strategy dca --budget 1000 --confirm=false",
		"trade start XRPUSDT --strategy dca --budget 1000",
		"trade start SOLUSDT.P --strategy trend --budget 1000",
	} {
		if said, code := programtest.RunOnTerminal(t, "no\n", strings.Fields(line)...); code != 0 || strings.Contains(said, goAhead) {
			t.Errorf("%s on a terminal ends with %d, want no question:\n%s", line, code, said)
		}
	}

	// The orders are so far away that the position outlasts the test.
	await(start+"--set safety_orders=2 --set deviation=15% --set profit_target=30%", "after safety order 2")
	await("positions", "a node watches 2 safety orders")
	await("positions", "target 30 %, 0 of 2 safety orders filled")
	await("orders --open", "a node watches 2 safety orders")
	await("status", "safety order 1 at")
}
