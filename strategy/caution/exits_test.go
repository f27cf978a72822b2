package caution_test

import (
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/caution"
)

func TestWarningsAboutThePriceBand(t *testing.T) {
	number := decimal.RequireFromString
	rules := exchange.Symbol{Filters: exchange.Filters{PercentPriceFilter: "PERCENT_PRICE_BY_SIDE", AskMultiplierDown: number("0.9"), AskMultiplierUp: number("2")}}
	for _, c := range []struct{ strategy, stopLoss, takeProfit, want string }{
		{"grid", "0.05", "0.5", ""},
		{"grid", "0", "0", ""},
		{"grid", "0.15", "0.5", "set a --stop-loss of 9% or less"},
		{"grid", "0.1", "0.5", "at most 10% below"},
		{"grid", "0.09", "0.5", ""},
		{"grid", "0.05", "1.2", "90% or more above"},
		{"own@1", "0", "0", "at most 10% below"},
		{"own@1", "0.05", "0", ""},
	} {
		book := strategy.Settings{Strategy: c.strategy, Status: strategy.On, Exits: strategy.Exits{StopLoss: number(c.stopLoss), TakeProfit: number(c.takeProfit)}}
		got := strings.Join(caution.OutsideBand(&book, &rules, c.strategy == "own@1"), "\n")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: warnings %q", c, got)
		}
	}
}

func TestWarningAboutAFarProfitTarget(t *testing.T) {
	rules := exchange.Symbol{Filters: exchange.Filters{AskMultiplierUp: decimal.New(2, 0)}}
	book := strategy.Settings{Strategy: "dca", Status: strategy.On, Params: strategy.Params{strategy.ProfitTarget: decimal.New(1, 0)}}
	if got := strings.Join(caution.OutsideBand(&book, &rules, false), "\n"); !strings.Contains(got, "90% or more above") {
		t.Errorf("warnings %q", got)
	}
}
