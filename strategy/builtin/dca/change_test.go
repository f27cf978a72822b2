package dca_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/strategytest"
)

func TestFundsAreAddedAlthoughTheBudgetIsTooSmallForTheNextDeal(t *testing.T) {
	p := strategytest.Position(0, strategytest.Order(exchange.Buy, 0, strategy.Closed, "0.5", "200", "200"))
	p.Deal = &strategy.Deal{Budget: strategytest.D("800"), ProfitTarget: strategytest.D("0.01")}
	s := strategy.DefaultSettings("dca")
	s.Budget = strategytest.D("20")
	if _, err := dca.Add(strategytest.Market("0.5"), &s, p, strategy.DealOrder{Spend: strategytest.D("100")}, 0); err != nil {
		t.Error(err)
	}
}
