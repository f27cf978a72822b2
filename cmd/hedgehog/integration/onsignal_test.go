package integration_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

// awaitOutput repeats a command until its output has a text.
func awaitOutput(t *testing.T, command, want string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for got := ""; !strings.Contains(got, want); got = programtest.MustRun(t, strings.Fields(command)...) {
		select {
		case <-ctx.Done():
			t.Fatalf("%s: %s, want %q", command, got, want)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func TestDealsOnSignalsHaveTheirOwnWords(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs a node")
	}
	page := read(t, "docs/trading/deals-on-signals.md")
	t.Chdir(t.TempDir())
	apiURL, signalURL := startPatientNode(t)
	t.Setenv("HEDGEHOG_NODE", apiURL)
	programtest.MustRun(t, "status", "--wait", "60s")
	run := func(args ...string) programtest.Result {
		t.Helper()
		r := programtest.Run(t.Context(), args...)
		t.Logf("hedgehog %s\n%s%s", strings.Join(args, " "), r.Stdout, r.Stderr)
		if r.Code != program.ExitOK {
			t.Fatalf("exit code %d", r.Code)
		}
		for _, word := range []string{"ortfolio", "blocked", "manual", "by hand", "100 %", "weight", "WEIGHT"} {
			if strings.Contains(r.Stdout+r.Stderr, word) {
				t.Errorf("hedgehog %s says %q", args[0], word)
			}
		}
		return r
	}
	commands := commandsIn(page, "basket", "signal")
	run(append(commands[0], "--set", "profit_target=15%")...) // the simulated price must not end the deal
	for _, symbol := range []string{"BTCUSDT", "ETHUSDT", "SOLUSDT"} {
		awaitOutput(t, "why "+symbol, "deals is waiting\n  waits for an entry signal")
	}
	awaitOutput(t, "top --once", "awaits signal")
	awaitOutput(t, "basket deals", "waiting for a signal")
	run("why", "deals")
	run(commands[1]...)
	awaitOutput(t, "signal deals", "BTCUSDT +")
	var secret programtest.Result
	for _, args := range commands[2:] {
		secret = run(args...) // of the last one
	}
	awaitOutput(t, "positions --all", "signal")
	awaitOutput(t, "signal deals", "BTCUSDT -")
	for _, command := range []string{"signal deals", "basket", "why BTCUSDT", "positions --all", "status", "top --once", "log"} {
		run(strings.Fields(command)...)
	}

	messages := messageLine.FindAllStringSubmatch(page, -1)
	if !strings.Contains(secret.Stderr, messages[0][1]) || strings.Contains(secret.Stderr, strings.TrimSpace(secret.Stdout)) {
		t.Errorf("basket secret: want the manual's message, and the secret only on standard output")
	}
	fill := strings.NewReplacer("{{timenow}}", time.Now().UTC().Format(time.RFC3339), "{{ticker}}", "ETHUSDT")
	for _, message := range messages {
		url := fmt.Sprint(signalURL, "/signals/deals/", strings.TrimSpace(secret.Stdout))
		answer, err := http.Post(url, "text/plain", strings.NewReader(fill.Replace(message[1])))
		if err != nil || answer.Body.Close() != nil || answer.StatusCode != http.StatusOK {
			t.Errorf("%s: %+v, %v", message[1], answer, err)
		}
	}
	awaitOutput(t, "signal deals", "ETHUSDT exit long, min profit 1 %")

	refused := programtest.Run(t.Context(), strings.Fields("trade start ETHUSDT SOLUSDT --strategy dca --budget 500 --on-signal "+
		"--max-delay 1m --stop-loss 30% --set safety_orders=2 --stop-price 5")...)
	_, suggested, _ := strings.Cut(refused.Stderr, "to start one: hedgehog ")
	const want = "basket start deals2 --strategy dca --budget 1000 --symbols ETHUSDT,SOLUSDT --on-signal --set safety_orders=2 " +
		"--stop-loss 30% --max-delay 1m\n"
	if refused.Code == program.ExitOK || suggested != want || !strings.Contains(refused.Stderr, "has no --stop-price") {
		t.Fatalf("trade start --on-signal: %+v", refused)
	}
	if started := run(strings.Fields(suggested)...); !strings.Contains(started.Stdout, "on a signal that is at most 1m old") {
		t.Errorf("the suggested command prints %s", started.Stdout)
	}
}
