package trading

import "testing"

// A book gets a new trader when it is turned off, for one. Its positions looked unprotected until that one had a price.
func TestAnswerOutlastsItsTrader(t *testing.T) {
	var v view
	var former, next, other Trader
	remove := v.add("grid", &former)
	former.prices.answered.Store(7)
	remove()
	v.add("grid", &next)
	v.add("dca", &other)
	if next.Answered() != 7 || other.Answered() != 0 {
		t.Errorf("the next trader has answered at %d and that of another book at %d, want 7 and 0", next.Answered(), other.Answered())
	}
}
