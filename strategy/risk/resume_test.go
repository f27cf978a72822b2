package risk_test

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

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

// The position has ten coins, so the limits of 30 and 40 are falls of 3 since the day's start, and of 4 from the high.
func TestRandomPricesAndResumesAgreeWithAPlainCount(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		limits := strategy.AssetLimits{DailyLoss: d("30"), Drawdown: d("40")}
		l := newLedger(limits)
		l.rules.Version = rapid.SampledFrom([]strategy.ClusterVersion{strategy.V15, strategy.Newest}).Draw(t, "version")
		if refusal := l.buy("10", "10"); refusal != nil {
			t.Fatal(refusal)
		}
		l.fill("10", "100")
		start, high, lostDay, lostHigh := 10, 10, false, false
		for _, price := range rapid.SliceOfN(rapid.IntRange(4, 14), 1, 30).Draw(t, "prices") {
			l.mark(fmt.Sprint(price))
			high = max(high, price)
			lostDay, lostHigh = lostDay || start-price >= 3, lostHigh || high-price >= 4
			l.assets["USDT"].Limit(limits, l.rules.Version)
			if refusal := l.buy("1", "4"); (refusal != nil) != (lostDay || lostHigh) {
				t.Fatalf("at %d, after a start at %d and a high of %d, the refusal is %v", price, start, high, refusal)
			}
			if !rapid.Bool().Draw(t, "resumes") {
				continue
			}
			l.assets["USDT"].Resume(limits, l.rules.Version)
			if lostDay || l.rules.Version == strategy.V15 {
				start = price
			}
			if lostHigh || l.rules.Version == strategy.V15 {
				high = price
			}
			lostDay, lostHigh = false, false
		}
	})
}
