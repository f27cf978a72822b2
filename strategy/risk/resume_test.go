package risk_test

import (
	"testing"

	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// The position costs 100. It is resumed at a loss of 20, and then loses another 15.
func TestResumeRestartsOnlyTheLimitsThatWereReached(t *testing.T) {
	for name, test := range map[string]struct {
		daily, drawdown string
		version         strategy.ClusterVersion
		want            string // the limit that refuses at the end
	}{
		"daily loss not reached": {"30", "0", strategy.Newest, risk.DailyLoss},
		"drawdown not reached":   {"0", "30", strategy.Newest, risk.Drawdown},
		"only the daily loss":    {"18", "30", strategy.Newest, risk.Drawdown},
		"only the drawdown":      {"30", "18", strategy.Newest, risk.DailyLoss},
		"both reached":           {"18", "18", strategy.Newest, ""},
		"in the log of 0.15":     {"30", "30", strategy.V15, ""},
	} {
		t.Run(name, func(t *testing.T) {
			limits := strategy.AssetLimits{DailyLoss: d(test.daily), Drawdown: d(test.drawdown)}
			l := newLedger(limits)
			if refusal := l.buy("10", "10"); refusal != nil {
				t.Fatal(refusal)
			}
			l.fill("10", "100")
			l.mark("8")
			a := l.assets["USDT"]
			a.Braked = []risk.BrakedBook{{}}
			a.Resume(limits, test.version)
			if reason := l.buy("1", "8"); reason != nil || len(a.Braked) > 0 {
				t.Fatalf("after the resume: %v, with the brakes %v", reason, a.Braked)
			}
			l.mark("6.5")
			if reason := l.buy("1", "6.5"); risk.Kind(reason) != test.want {
				t.Errorf("refusal %v, want the kind %q", reason, test.want)
			}
		})
	}
}
