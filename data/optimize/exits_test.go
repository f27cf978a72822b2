package optimize_test

import (
	"slices"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/data/optimize"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

// scriptConfig returns a configuration for a script that always buys.
func scriptConfig(t *testing.T, lines, parameter string) optimize.Config {
	t.Helper()
	definition, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: "timeframe, warmup, entry, exit = 1, 1, True, False\n" + lines}, nil)
	if err != nil {
		t.Fatal(err)
	}
	p, err := optimize.ParseParameter(definition, parameter)
	if err != nil {
		t.Fatal(err)
	}
	c := config(t)
	c.Backtest, c.Parameters = backtest.DefaultConfig(c.Backtest.Symbol, definition), []optimize.Parameter{p}
	return c
}

func TestParametersOfExitsAreOptimized(t *testing.T) {
	for _, name := range []string{"first", "take_profit", "trailing_from", "stop_price"} {
		c := scriptConfig(t, `exits(take_profit = {"0m": param("`+name+`", 0.001, 0, 1), "1h": 0})`, name+"=0.001,0.003")
		trials := mustRun(t, c, waves(t, 3000)).Windows[0].Trials
		var tables []string
		for _, trial := range trials {
			tables = append(tables, trial.Settings.TakeProfitTable.String())
		}
		if slices.Sort(tables); !slices.Equal(tables, []string{"0s=0.001,1h=0", "0s=0.003,1h=0"}) || trials[0].In.Profit.Equal(trials[1].In.Profit) {
			t.Errorf("%s: tables %q, want one for each value, with different profits", name, tables)
		}
	}
}

func TestStoredTrialsWithAnotherTableAreNotReused(t *testing.T) {
	var store memoryStore
	c := scriptConfig(t, "exits(trailing_stop = 0.001)", "trailing_from=0,0.002")
	for _, profit := range []string{"0.001", "0.003", "0.001"} {
		c.Backtest.Settings.TakeProfitTable = strategy.ProfitTable{{Profit: d(profit)}}
		if _, err := mustStudy(t, c, waves(t, 1000), &store).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if len(store.kept) != 4 {
		t.Errorf("%d trials have run, want two for each table", len(store.kept))
	}
}

func TestScriptsParameterKeepsTheNameOfAnEndPrice(t *testing.T) {
	for _, name := range []string{"stop_price", "take_profit_price"} {
		c := scriptConfig(t, `distance = param("`+name+`", 0.001, 0, 1)`, name+"=0.001,0.003")
		var values []string
		for _, trial := range mustRun(t, c, waves(t, 1000)).Windows[0].Trials {
			values = append(values, trial.Settings.Params[name].String())
			if trial.Settings.HasEnd() {
				t.Errorf("%s has set an exit: %+v", name, trial.Settings.Exits)
			}
		}
		slices.Sort(values)
		if !slices.Equal(values, []string{"0.001", "0.003"}) {
			t.Errorf("%s: the script got %q", name, values)
		}
	}
}
