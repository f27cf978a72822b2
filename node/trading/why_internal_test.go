package trading

import (
	"strings"
	"testing"

	"hedgehog/strategy/trader"
)

func TestWhyNamesTheReasonForAMissingTrader(t *testing.T) {
	var plain, recovering, refused view
	recovering.recovering.Add(1)
	refused.refused.Store("grid", Status{Blockers: trader.Blockers{{Err: trader.ErrSuperseded}}})
	for want, got := range map[string]string{
		"later generation": refused.whyNoTrader("grid", true, true, ""),
		"no API key":       plain.whyNoTrader("grid", false, true, ""),
		"no lease":         plain.whyNoTrader("grid", true, false, ""),
		"was recovered":    recovering.whyNoTrader("grid", true, true, ""),
		"error: disk full": plain.whyNoTrader("grid", true, true, "disk full"),
		"is starting":      plain.whyNoTrader("grid", true, true, ""),
		"restarting":       (&Trader{inbox: inbox{ended: true}}).Why(t.Context()).Blockers[0].Text,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
