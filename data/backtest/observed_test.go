package backtest_test

import (
	"slices"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/trend"
)

func TestIndicatorsAreReported(t *testing.T) {
	c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), &trend.Definition)
	c.Settings.Params = strategy.Params{"minutes": d("1"), "fast": d("2"), "slow": d("3")}
	trades := minuteTrades(t, "0.5", "0.5", "0.5", "0.5", "0.5", "0.5", "0.5", "0.5", "0.5", "0.5", "0.5", "0.5", "0.5", "0.5", "0.5", "0.5", "0.6", "0.6")
	without := mustRun(t, c, backtest.Memory(trades))
	calls := 0
	c.Indicators = func(at exchange.Micros, all []strategy.Indicator) {
		calls++
		if len(all) != 2 || all[0].Name != "fast average" || all[0].Values[0] < 0.5 || at < trades[15].Time {
			t.Errorf("at %d the indicators are %+v", at, all)
		}
	}
	with := mustRun(t, c, backtest.Memory(trades))
	if calls == 0 || with.Orders != without.Orders || with.Definition != &trend.Definition {
		t.Errorf("%d reports and %d orders, want some reports and the same %d orders as without", calls, with.Orders, without.Orders)
	}
}

func TestDecisionsAreReportedWithTheirIndicators(t *testing.T) {
	c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), &trend.Definition)
	c.Settings.Params = strategy.Params{"minutes": d("1"), "fast": d("2"), "slow": d("3")}
	calls := 0
	c.Decided = func(_ *strategy.Input, all []strategy.Indicator, _ error) {
		if calls++; len(all) != 2 || all[0].Values[0] != 0.5 {
			t.Errorf("the indicators are %+v, want two averages of 0.5", all)
		}
	}
	mustRun(t, c, backtest.Memory(minuteTrades(t, slices.Repeat([]string{"0.5"}, 18)...)))
	if calls == 0 {
		t.Error("no decision was reported")
	}
}
