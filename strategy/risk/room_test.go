package risk_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// The account has 700 free. All books use 300, and the symbol's books 120.
func TestEachLimitOnAmountsLeavesARoom(t *testing.T) {
	for name, test := range map[string]struct {
		limits strategy.AssetLimits
		held   string // of the 700, by strategies that trade the asset itself
		want   string
	}{
		"no limit":        {strategy.AssetLimits{}, "0", "balance 700"},
		"a reserve":       {strategy.AssetLimits{Reserve: d("250")}, "0", "balance 700, reserve 450"},
		"held coins":      {strategy.AssetLimits{Reserve: d("250")}, "100", "balance 700, held coins 600, reserve 350"},
		"budgets fit":     {strategy.AssetLimits{Budget: d("500"), SymbolBudget: d("200")}, "0", "balance 700, budget 200, symbol budget 80"},
		"budgets are big": {strategy.AssetLimits{Budget: d("499"), SymbolBudget: d("199")}, "0", "balance 700, budget 199!, symbol budget 79!"},
	} {
		rules := risk.Rules{Limits: strategy.Limits{Assets: map[string]strategy.AssetLimits{"USDT": test.limits}}}
		asset := &risk.Asset{Cash: d("-200"), Invested: d("200"), Buying: d("100"), Held: d(test.held)}
		asset.Outside = []decimal.Decimal{d("1000").Sub(asset.Held)}
		symbol := new(risk.Symbol)
		symbol.Asset = "USDT"
		symbol.Invested, symbol.Buying = d("100"), d("20")
		var got []string
		for _, room := range rules.Rooms(d("700"), asset, symbol, risk.Budgets{Asset: d("500"), Symbol: d("200")}) {
			text := fmt.Sprint(room.Kind, " ", room.Amount)
			if room.Overbooked {
				text += "!"
			}
			got = append(got, text)
		}
		if strings.Join(got, ", ") != test.want {
			t.Errorf("%s: rooms %q, want %s", name, got, test.want)
		}
	}
}
