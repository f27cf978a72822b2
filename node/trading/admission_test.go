package trading

import "testing"

func TestAPurchaseCountsTheUnsentOrdersOfOtherBooks(t *testing.T) {
	var all orderClaims
	var got [2]int
	claim := func(symbol string) *orderClaim {
		return &orderClaim{all: &all, symbol: symbol, delays: func(_ string, ahead, elsewhere int) bool {
			got = [2]int{ahead, elsewhere}
			return true
		}}
	}
	own, beside, other := claim("A"), claim("A"), claim("B")
	own.setPlanned(1)
	beside.setPlanned(20)
	other.setPlanned(300)
	if !own.delaysPurchase(0, 1, false) || got != [2]int{21, 300} {
		t.Errorf("%v orders ahead and elsewhere, want 21 and 300", got)
	}
	other.setPlanned(0)
	if !own.delaysPurchase(0, 1, false) || got != [2]int{21, 0} {
		t.Errorf("%v orders ahead and elsewhere, want 21 and 0", got)
	}
}
