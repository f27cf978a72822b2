package report_test

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"slices"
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
	for _, trail := range []string{"0", "0.002"} {
		c := backtest.DefaultConfig(symbol, &dca.Definition)
		c.Settings.Params = strategy.Params{"trail": d(trail)}
		result, err := backtest.Run(t.Context(), c, backtest.Memory(walk(100)))
		if err != nil {
			t.Fatal(err)
		}
		if header, values := csvOf(t, result); values[slices.Index(header, "trail")] != trail {
			t.Errorf("trail %s: the CSV has %q under %q", trail, values, header)
		}
		params, _ := json.Marshal(result.Settings.Params)
		for _, text := range []string{string(params), fmt.Sprint(report.Settings(result, symbol))} {
			if strings.Contains(text, "trail") != (trail != "0") || strings.Contains(text, "rsi") {
				t.Errorf("trail %s: the settings are %s", trail, text)
			}
		}
	}
}

func csvOf(t *testing.T, r backtest.Result) (header, values []string) {
	t.Helper()
	var out bytes.Buffer
	if err := report.CSV(&out, r); err != nil {
		t.Fatal(err)
	}
	records, err := csv.NewReader(&out).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	return records[0], records[1]
}

func TestColumnsOfTheCSVDependOnlyOnTheStrategy(t *testing.T) {
	plain := backtest.Result{Symbol: "XRPUSDT", Definition: &dca.Definition}
	other := plain
	other.Symbol = "XRPUSDT.P"
	other.Settings = strategy.Settings{Reinvest: true, Leverage: 3, Params: strategy.Params{"trail": d("0.002")}}
	other.Settings.Exits = strategy.Exits{TrailingFrom: d("0.1"), StopPrice: d("1")}
	want, _ := csvOf(t, plain)
	if got, _ := csvOf(t, other); !slices.Equal(got, want) {
		t.Errorf("columns %q, want %q", got, want)
	}
}

func TestParameterWithTheNameOfAColumnHasAPrefix(t *testing.T) {
	r := backtest.Result{Definition: &strategy.Definition{Params: []strategy.Param{{Name: "fast"}, {Name: "max_losses"}, {Name: "profit"}}}}
	if header, _ := csvOf(t, r); !strings.Contains(strings.Join(header, ","), ",reinvest,fast,param_max_losses,param_profit,stop_loss,") {
		t.Errorf("columns %q", header)
	}
}

func TestParameterAtItsDefaultHasItsValue(t *testing.T) {
	params := []strategy.Param{
		{Name: "fast", Default: d("14")}, {Name: "slow", Default: d("50")}, {Name: "spacing", Choices: []string{"even"}},
	}
	r := backtest.Result{Definition: &strategy.Definition{Params: params}}
	r.Settings.Params = strategy.Params{"slow": d("60")}
	var out strings.Builder
	if err := report.CSV(&out, r); err != nil || !strings.Contains(out.String(), ",14,60,even,") {
		t.Errorf("CSV %q, %v; want the default, the given value, and the default's name", out.String(), err)
	}
}
