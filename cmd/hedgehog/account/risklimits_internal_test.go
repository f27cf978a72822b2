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

func TestLimitsNameTheBrakedStrategies(t *testing.T) {
	var out strings.Builder
	writeLimits(&out, strategy.Limits{Brake: new(20)}, []api.AssetOverview{{Asset: "USDT", Braked: []string{"XRPUSDT/loop"}}}, "")
	if want := "brake\t20\tXRPUSDT/loop: entries are blocked until 'hedgehog resume'"; !strings.Contains(out.String(), want) {
		t.Errorf("limits:\n%s\nwant the row %q", &out, want)
	}
}
