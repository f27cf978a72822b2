package report_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/data/backtest/report"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
)

func TestResultsHaveOptionalParametersOnlyIfTheyAreUsed(t *testing.T) {
	symbol, err := sim.SymbolFor("XRPUSDT")
	if err != nil {
		t.Fatal(err)
	}
	for trail, columns := range map[string]string{"0": ",profit_target,stop_loss,", "0.002": ",profit_target,trail,stop_loss,"} {
		c := backtest.DefaultConfig(symbol, &dca.Definition)
		c.Settings.Params = strategy.Params{"trail": d(trail)}
		result, err := backtest.Run(t.Context(), c, backtest.Memory(walk(100)))
		if err != nil {
			t.Fatal(err)
		}
		var csv strings.Builder
		if err := report.CSV(&csv, result); err != nil || !strings.Contains(csv.String(), columns) {
			t.Errorf("trail %s: the CSV lacks %s: %s (%v)", trail, columns, &csv, err)
		}
		params, _ := json.Marshal(result.Settings.Params)
		for _, text := range []string{string(params), fmt.Sprint(report.Settings(result, symbol))} {
			if strings.Contains(text, "trail") != (trail != "0") || strings.Contains(text, "rsi") {
				t.Errorf("trail %s: the settings are %s", trail, text)
			}
		}
	}
}
