package strategy_test

import (
	"strings"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

func TestRefusalIsRoundedUnlessItsTextIsStored(t *testing.T) {
	r := &strategy.Refusal{Kind: strategy.RefusedBudget, Asset: "USDT", Limit: decimal.New(10_000, 0),
		Used: decimal.RequireFromString("9398.113136283963964"), Needed: decimal.RequireFromString("0.00123456")}
	for version, amounts := range map[strategy.ClusterVersion][2]string{
		strategy.V02: {"9398.113136283963964 USDT", "0.00123456:"},
		strategy.V05: {"9398.113136283963964 USDT", "0.00123456:"},
		strategy.V06: {"9398.11 USDT", "0.00123:"},
	} {
		if text := r.For(version).Error(); !strings.Contains(text, amounts[0]) || !strings.Contains(text, amounts[1]) {
			t.Errorf("version %d: %q, want %q", version, text, amounts)
		}
	}
	if stored, err := r.Stored().MarshalJSON(); err != nil || !strings.Contains(string(stored), "9398.113136283963964") {
		t.Errorf("stored %s, %v; want the exact amount", stored, err)
	}
}

func TestRefusalAfterARecoveryDoesNotStateTheSmallerLoss(t *testing.T) {
	for _, kind := range []string{strategy.RefusedDailyLoss, strategy.RefusedDrawdown} {
		r := &strategy.Refusal{Kind: kind, Asset: "USDT", Limit: decimal.New(100, 0), Used: decimal.New(37, 0), Recovered: true}
		if text := r.Error(); !strings.Contains(text, "the limit was reached earlier") || strings.Contains(text, "37") {
			t.Errorf("%s: %q", kind, text)
		}
	}
}
