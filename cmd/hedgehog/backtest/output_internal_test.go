package backtest

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/data/backtest"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/history/backtests/load"
	"hedgehog/strategy/builtin/naive"
)

func TestInterruptedReportCreatesNoFile(t *testing.T) {
	rules, err := sim.SymbolFor("XRPETH")
	if err != nil {
		t.Fatal(err)
	}
	ctx, interrupt := context.WithCancel(t.Context())
	path := filepath.Join(t.TempDir(), "report.html")
	tasks := []backtest.Task{{Config: backtest.DefaultConfig(rules, &naive.Definition), Trades: backtest.Memory(commandtest.PastTrades(100))}}
	_, err = outputs{html: path}.write(ctx, &load.Backtest{Tasks: tasks}, true, func() (finished, error) {
		result, err := backtest.RunPortfolio(ctx, decimal.Zero, tasks)
		interrupt()
		return finished{Portfolio: result}, err
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("write: %v, want that it was canceled", err)
	}
	if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("there is a report (%v)", err)
	}
}
