package baskets_test

import (
	"testing"

	"hedgehog/node/app/baskets"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
	"hedgehog/strategy/strategytest"
)

func TestNoMoreIsTakenOutThanABasketIsWorth(t *testing.T) {
	d := strategytest.D
	b := replicated.BasketState{Totals: map[string]strategy.Totals{"A": {Cash: d("-600"), Held: d("60")}}}
	b.Follow = &portfolio.State{Funded: d("1000"), Members: map[string]*portfolio.Member{"A": {Price: d("5")}}}
	for amount, refused := range map[string]bool{"-5000": false, "700": false, "700.01": true} {
		if err := baskets.CheckWithdrawal(&b, d(amount)); (err != nil) != refused {
			t.Errorf("%s of 700: %v", amount, err)
		}
	}
}
