package builtin_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

// The log knows strategies only by their names, so this test finds a new one that it lacks.
func TestEachStrategyThatAddsToAPerpetualNeedsItsAnswersForRealMoney(t *testing.T) {
	forDeals := strategy.Verified{SafetyOrders: exchange.SafetyOrdersPassed}
	forGrids := strategy.Verified{SafetyOrders: exchange.SafetyOrdersPassed, PartialSales: exchange.PartialSalesPassed}
	for _, d := range builtin.Definitions() {
		adds := strategy.Is[strategy.Dealer](d) || d.Scales()
		for verified, want := range map[strategy.Verified]bool{
			{}: adds, {PartialSales: exchange.PartialSalesPassed}: adds, forDeals: d.Scales(), forGrids: false,
			{SafetyOrders: exchange.SafetyOrdersPassed, PartialSales: exchange.PartialSalesDifferent}: d.Scales(),
		} {
			if refusal := verified.Check(strategy.Newest, strategy.RealMoney, d.Name); (refusal != nil) != want {
				t.Errorf("%s with %+v: %v, want a refusal: %t", d.Name, verified, refusal, want)
			}
			if refusal := verified.Check(strategy.Newest, strategy.TestMoney, d.Name); refusal != nil {
				t.Errorf("%s with play money: %v", d.Name, refusal)
			}
		}
	}
}

func TestScriptsAndOldLogsWithTheNameOfAGridNeedNoAnswers(t *testing.T) {
	for name, version := range map[string]strategy.ClusterVersion{"grid-long": strategy.V15, "grid-long@1": strategy.Newest} {
		if refusal := (strategy.Verified{}).Check(version, strategy.RealMoney, name); refusal != nil {
			t.Errorf("%s at version %d: %v", name, version, refusal)
		}
	}
}
