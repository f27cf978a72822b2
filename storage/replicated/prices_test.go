package replicated_test

import (
	"slices"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// holdingA returns a log of a version whose basket has 10 A at 1.5, and 15 in cash.
func holdingA(t *testing.T, v strategy.ClusterVersion) *basketLog {
	l := newWeightsLog(t)
	l.must(replicated.Command{Upgrade: &replicated.UpgradeChange{Version: v}})
	l.must(l.signal("a", "A", "0.5"))
	l.wantTaskBuy("A", "")
	l.fill("A")
	return l
}

func (l *basketLog) reportPrice(symbol, price string) {
	l.t.Helper()
	l.must(replicated.Command{Marks: &replicated.MarksChange{Node: "n1", Time: l.now, Prices: map[string]decimal.Decimal{symbol: dec(price)}}})
}

func TestSignalUsesPricesFromAfterIt(t *testing.T) {
	for version, held := range map[strategy.ClusterVersion]string{strategy.V05: "4", strategy.V06: "3"} {
		l := holdingA(t, version)
		l.must(l.signal("b", "A", "0.2"))
		if awaited, err := l.Replicated.AwaitedPrices(t.Context()); err != nil || slices.Contains(awaited, "A") != (version == strategy.V06) {
			t.Errorf("version %d: awaited prices %v, %v", version, awaited, err)
		}
		l.reportPrice("A", "3")
		if task := l.basket().Books["A"].Task; !task.Held.Equal(dec(held)) {
			t.Errorf("version %d: task %+v, want to keep %s", version, task, held)
		}
	}
}

func TestLossLimitNeedsCurrentPrices(t *testing.T) {
	for name, tt := range map[string]struct {
		version  strategy.ClusterVersion
		limits   strategy.AssetLimits
		reported bool
		refusal  string
	}{
		"daily loss":    {strategy.V06, strategy.AssetLimits{DailyLoss: dec("5")}, false, risk.PriceAge},
		"drawdown":      {strategy.V06, strategy.AssetLimits{Drawdown: dec("5")}, false, risk.PriceAge},
		"current price": {strategy.V06, strategy.AssetLimits{DailyLoss: dec("5")}, true, ""},
		"no loss limit": {strategy.V06, strategy.AssetLimits{Budget: dec("500")}, false, ""},
		"release 0.5":   {strategy.V05, strategy.AssetLimits{DailyLoss: dec("5")}, false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			l := holdingA(t, tt.version)
			l.must(replicated.Command{Limits: &strategy.Limits{Assets: map[string]strategy.AssetLimits{"USDT": tt.limits}}})
			l.must(l.signal("b", "B", "0.5"))
			l.reportPrice("A", "1.5")
			if l.now += 31 * second; tt.reported {
				l.reportPrice("A", "1.5")
			}
			l.wantTaskBuy("B", tt.refusal)
		})
	}
}
