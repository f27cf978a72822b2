package script_test

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/strategytest"
)

// processOf returns the id of the child process that runs the named script.
func processOf(t *testing.T, name string) int {
	t.Helper()
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		title, _ := os.ReadFile("/proc/" + e.Name() + "/cmdline")
		if pid, err := strconv.Atoi(e.Name()); err == nil && strings.HasPrefix(string(title), "hedgehog strategy "+name) {
			return pid
		}
	}
	t.Fatalf("no process runs %s", name)
	return 0
}

func TestScriptOutlivesWhatTheMachineDoesToItsProcess(t *testing.T) {
	// SIGABRT ends the runtime with exit code 2, as a limit on threads does.
	for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGABRT, syscall.SIGKILL} {
		t.Run(signal.String(), func(t *testing.T) {
			name := fmt.Sprintf("of%dx", os.Getpid())
			const source = "timeframe = \"1m\"\nwarmup = 1\ndef decide(m): return buy(spend = 10)"
			h := script.NewHost(t.Context(), strategy.Script{Name: name, Source: source}, nil)
			defer h.Close()
			h.SetLimit(time.Second)
			s := strategytest.New(t, h.Definition(), strategytest.Market("0.52"))
			if err := syscall.Kill(processOf(t, name), signal); err != nil {
				t.Fatal(err)
			}
			in := input(1, minute)
			plan, err := s.Decide(&in)
			for tries := 0; errors.Is(err, strategy.ErrInterrupted) && tries < 20; tries++ {
				plan, err = s.Decide(&in)
			}
			if err != nil || len(plan.Orders) != 1 {
				t.Errorf("plan %q, error %v, want a purchase", strategytest.Format(plan), err)
			}
		})
	}
}

func TestStrategyKeepsItsCandlesIfItsProcessEndsAtTheStart(t *testing.T) {
	h := host(t, "x", "timeframe = \"1m\"\nwarmup = 1\ndef decide(m): pass")
	d := h.Definition()
	strategytest.New(t, d, strategytest.Market("0.52"))
	h.Close()
	if series := d.Series(nil); len(series) != 1 {
		t.Errorf("series %v, want one", series)
	}
}
