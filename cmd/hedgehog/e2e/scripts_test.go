//go:build linux

package e2e_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"hedgehog/exchange/exchangetest"
	"hedgehog/node/api"
)

// stopTime is the maximum time that a node takes to stop, whatever its scripts compute.
const stopTime = 5 * time.Second

// TestNodeStopsWhileScriptsCompute also deletes a backtest whose script computes, so that the next one runs.
func TestNodeStopsWhileScriptsCompute(t *testing.T) {
	const endless = "    while True: 1 in zeros\n" // few steps that take long
	r := record(t, []exchangetest.Day{exchangetest.FirstDay}, "2000")
	n := r.node
	eventually(t, "trades of some minutes", func() bool { return r.passed(r.trades[500].id) })
	for _, name := range []string{"deleted", "tested", "traded"} {
		source := "timeframe = \"1m\"\nwarmup = 1\nzeros = [0] * 1000000\ndef decide(m):\n" + endless
		if _, err := n.client.AddScript(t.Context(), api.NewScript{Name: name, Source: source}); err != nil {
			t.Fatal(err)
		}
	}
	backtest := func(strategy string) string {
		t.Helper()
		b, err := n.client.StartBacktest(t.Context(), api.BacktestRequest{
			Symbol: symbol, Book: strategy, Settings: json.RawMessage(fmt.Sprintf(`{"strategy":%q,"budget":"10"}`, strategy)),
		})
		if err != nil {
			t.Fatal(err)
		}
		return b.ID
	}

	deleted := backtest("deleted")
	n.awaitComputing("backtest deleted@1")
	next := backtest("naive")
	if err := n.client.DeleteBacktest(t.Context(), deleted); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the backtest after the deleted one", func() bool {
		b, err := n.client.Backtest(t.Context(), next)
		return err == nil && b.State == api.BacktestDone
	})

	backtest("tested")
	go func() { // the top level runs when the script is added, which fails when the node stops
		source := "timeframe = \"1m\"\nzeros = [0] * 1000000\nif True:\n" + endless + "def decide(m): pass"
		_, _ = n.client.AddScript(t.Context(), api.NewScript{Name: "added", Source: source})
	}()
	mustWithNote(t, `note: the change is made, but the effects on positions are unknown \(the node was too busy for a preview\): check 'hedgehog positions'\n`,
		"trade", "start", symbol, "--strategy", "traded", "--budget", "10", "--node", n.url)
	for _, script := range []string{"backtest tested@1", "strategy added", "strategy traded@1"} {
		n.awaitComputing(script)
	}
	began := time.Now()
	n.end(syscall.SIGTERM)
	if took := time.Since(began); took > stopTime {
		t.Errorf("the node stopped after %s, want at most %s", took, stopTime)
	}
}

// awaitComputing waits until the process of a script has used so much processor time that it must be in its loop.
func (p nodeProcess) awaitComputing(script string) {
	p.t.Helper()
	const enough = 30 // clock ticks of 10 ms
	eventually(p.t, "a process that runs "+script, func() bool {
		processes, err := filepath.Glob("/proc/[0-9]*")
		if err != nil {
			p.t.Fatal(err)
		}
		for _, process := range processes {
			title, _ := os.ReadFile(filepath.Join(process, "cmdline")) // the process may have ended
			stat, _ := os.ReadFile(filepath.Join(process, "stat"))
			_, values, _ := strings.Cut(string(stat), ") ")
			if fields := strings.Fields(values); string(title) == "hedgehog "+script+"\x00" && len(fields) > 11 && fields[1] == strconv.Itoa(p.command.Process.Pid) {
				used, err := strconv.Atoi(fields[11])
				return err == nil && used >= enough
			}
		}
		return false
	})
}
