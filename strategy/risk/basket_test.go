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
		"small remainder":     {[]strategy.Totals{open("20"), {Held: d("1"), Invested: d("0.4")}}, 2, risk.BasketBudget},
		"remainders":          {[]strategy.Totals{{Held: d("1"), Invested: d("4")}, {Held: d("1"), Invested: d("4")}}, 3, risk.BasketBudget},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(strategy.AssetLimits{})
			l.rules.Basket = &risk.Basket{Hold: 2, Budget: d("40")}
			for i := range tt.others {
				l.rules.Basket.Add(&tt.others[i])
			}
			for i := range tt.orders {
				if reason := l.buy("1", "10"); reason != nil {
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
	if second := l.buy("1", "10"); first != nil || second != nil {
		t.Errorf("orders refused: %q and %q", first, second)
	}
}

func TestSharesDoNotExceedTheBudget(t *testing.T) {
	if b := (risk.Basket{Hold: 3, Budget: d("2")}); b.Share().String() != "0.66666666" {
		t.Errorf("share %s, want a third of 2, rounded down", b.Share())
	}
}

func TestRemaindersDoNotKeepTheLastPlaceEmpty(t *testing.T) {
	b := risk.Basket{Hold: 1, Budget: d("100")}
	for _, tt := range []struct{ remainder, share string }{{"0.6", "100"}, {"0.4", "100"}, {"0.5", "98.5"}, {"1", "98.5"}, {"4", "93.5"}} {
		b.Add(&strategy.Totals{Invested: d(tt.remainder)})
		before := b.Share()
		if changed := b.Deduct(); b.Full() || !b.Share().Equal(d(tt.share)) || changed == before.Equal(b.Share()) {
			t.Errorf("remainders of %s: full %t, share %s, changed %t; want room for a share of %s", b.Used, b.Full(), b.Share(), changed, tt.share)
		}
	}
	b.Add(&strategy.Totals{Invested: d("200")})
	if !b.Deduct() || b.Deduct() || !b.Full() || !b.Share().Equal(d("50")) {
		t.Errorf("remainders above the budget: %+v, want it full, with half of the share", b)
	}
}
