package account

import (
	"strings"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

func TestLimitsHidALossLimitAfterARecovery(t *testing.T) {
	limits := strategy.Limits{Assets: map[string]strategy.AssetLimits{"USDT": {DailyLoss: decimal.NewFromInt(20), Drawdown: decimal.NewFromInt(50)}}}
	for reached, want := range map[string]string{"": "", risk.DailyLoss: "USDT daily-loss", risk.Drawdown: "USDT drawdown"} {
		var out strings.Builder
		writeLimits(&out, limits, []api.AssetOverview{{Asset: "USDT", LossLimit: reached}}, "")
		got := ""
		for line := range strings.Lines(out.String()) {
			if name, used, _ := strings.Cut(line, "\t"); strings.Contains(used, "entries are blocked until") && strings.Contains(used, "hedgehog resume") {
				got += name
			}
		}
		if got != want {
			t.Errorf("%q reached: %q is marked, want %q in\n%s", reached, got, want, &out)
		}
	}
}
