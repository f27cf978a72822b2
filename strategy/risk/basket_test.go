package risk_test

import (
	"testing"

	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

func TestBasketRefusesWhatExceedsIt(t *testing.T) {
	open := func(used string) strategy.Totals { return strategy.Totals{Positions: 3, Used: d(used)} }
	for name, tt := range map[string]struct {
		others []strategy.Totals
		orders int // of 10 USDT, that are allowed
		kind   string
	}{
		"the last place":      {[]strategy.Totals{open("20")}, 2, risk.BasketBudget},
		"no place":            {[]strategy.Totals{open("1"), open("1")}, 0, risk.BasketFull},
		"no room for a share": {[]strategy.Totals{open("25")}, 0, risk.BasketFull},
		"rounding":            {[]strategy.Totals{open("20.002")}, 2, risk.BasketBudget},
		"remainders":          {[]strategy.Totals{{Held: d("1"), Invested: d("4")}, {Held: d("1"), Invested: d("4")}}, 4, risk.BasketBudget},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(strategy.AssetLimits{})
			l.rules.Basket = &risk.Basket{Hold: 2, Budget: d("40")}
			for i := range tt.others {
				l.rules.Basket.Add(&tt.others[i])
			}
			for i := range tt.orders {
				if reason := l.buy("1", "10"); reason != "" {
					t.Fatalf("order %d: %s", i, reason)
				}
			}
			if reason := l.buy("1", "10"); risk.Kind(reason) != tt.kind {
				t.Errorf("reason %q, want one about %s", reason, tt.kind)
			}
			if got := l.state.Totals; !got.Used.Equal(got.Buying) || got.Positions != tt.orders {
				t.Errorf("the refused order counts: %+v", got)
			}
		})
	}
}

func TestBookKeepsItsPlaceWhenThereAreFewer(t *testing.T) {
	l := newLedger(strategy.AssetLimits{})
	l.rules.Basket = &risk.Basket{Hold: 2, Budget: d("40"), Open: 1, Used: d("10")}
	first := l.buy("1", "10")
	l.rules.Basket.Hold = 1
	if second := l.buy("1", "10"); first != "" || second != "" {
		t.Errorf("orders refused: %q and %q", first, second)
	}
}

func TestSharesDoNotExceedTheBudget(t *testing.T) {
	if b := (risk.Basket{Hold: 3, Budget: d("2")}); b.Share().String() != "0.66666666" {
		t.Errorf("share %s, want a third of 2, rounded down", b.Share())
	}
}
