package builtin_test

import (
	"testing"

	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

// The log knows strategies only by their names, so this test finds a new one that it lacks.
func TestEachStrategyThatAddsToAPerpetualHasARuleForRealMoney(t *testing.T) {
	for _, d := range builtin.Definitions() {
		for money, isReal := range map[strategy.Money]bool{strategy.RealMoney: true, strategy.TestMoney: false} {
			needsReport := strategy.CheckSafetyOrders(money, d.Name, "") != nil
			isRefused := strategy.CheckDemoOnly(money, d.Name) != nil
			if needsReport != (isReal && strategy.Is[strategy.Dealer](d)) || isRefused != (isReal && d.Scales()) {
				t.Errorf("%s with %s money needs a report: %t, and is refused: %t", d.Name, money, needsReport, isRefused)
			}
		}
	}
}
