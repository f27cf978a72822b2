package replicated_test

import (
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// Each of these commands has another effect from version 5 on.
func TestVersion4HasTheEffectsOfRelease520b5db(t *testing.T) {
	l := newBasketLog(t, "A", "B", "C")
	l.wantBuy("A", "")
	l.end("A") // its remainder does not count
	l.wantBuy("B", "")
	l.wantBuy("C", "")
	l.end("C")
	l.must(replicated.Command{Limits: &strategy.Limits{Assets: map[string]strategy.AssetLimits{"USDT": {DailyLoss: dec("0.5"), Drawdown: dec("0.6")}}}})
	mark := func(price string) {
		l.must(replicated.Command{Marks: &replicated.MarksChange{Node: "n1", Time: l.now, Prices: map[string]decimal.Decimal{"A": dec(price)}}})
	}
	l.now += oneDay
	mark("0.99") // begins the day
	l.wantBuy("C", "")
	l.end("C")
	l.now += oneDay
	l.step("A", func(s *strategy.Step, _ []*strategy.Position) { // so does this price, and it sets the highest profit
		s.Price, s.Totals.Held = dec("3"), dec("0.9")
	})
	mark("0.1")
	l.wantBuy("C", risk.DailyLoss) // the reason is stored
	l.must(replicated.Command{Halt: &replicated.Halt{Level: strategy.HaltBuying, Time: l.now}})
	l.wantBuy("D", risk.Halted)
	if got, want := storagetest.Hash(t, l.DB), "21:38364c1f96eba3d9c0b30c0076371bc4104b529a5d80995ef5a96b61650713a1"; got != want {
		t.Errorf("the state has the hash %s, and %s in release 520b5db", got, want)
	}
}
