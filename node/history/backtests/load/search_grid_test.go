package load_test

import (
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange/decimal"
	"hedgehog/node/history/backtests/load"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/grid"
)

func TestSearchForAStopPriceWithoutARangeNamedAnUnknownPrice(t *testing.T) {
	c := backtest.Config{Definition: &grid.Short, Settings: strategy.DefaultSettings(grid.Short.Name)}
	b := load.Backtest{Tasks: []backtest.Task{{Config: c}}}
	b.Parts, b.Varied = []load.Part{{StopBelow: decimal.New(3, -2)}}, []string{"stop_price=112,120"}
	if _, _, err := b.Vary(); err == nil || !strings.Contains(err.Error(), "give --set lower=PRICE --set upper=PRICE") {
		t.Errorf("got %v, want the advice to give a range", err)
	}
}
