package trader_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// journal has the spot orders of a book as the exchange has seen them.
type journal struct {
	held     map[int64]decimal.Decimal   // by position: bought, less commissions and sales
	stops    map[string]sim.JournalEntry // that rest, by client order id
	accepted map[string]bool             // client order ids
	latest   map[[2]int]string           // by lot and leg: the purchase that was sent last
	sent     map[string]delivery         // by client order id
}

func newJournal() *journal {
	return &journal{
		held: make(map[int64]decimal.Decimal), stops: make(map[string]sim.JournalEntry), accepted: make(map[string]bool),
		latest: make(map[[2]int]string), sent: make(map[string]delivery),
	}
}

func (j *journal) noteSent(clientID string) {
	j.sent[clientID] = deliveredOnTime
	if id, _ := trader.ParseOrderID(clientID); id.Side == exchange.Buy {
		j.latest[[2]int{id.Lot, id.Leg}] = clientID
	}
}

// judgeSpot checks that no purchase is doubled, and that the book never sells more than it has bought. Only an order that the
// exchange accepts over a minute late may do that, or a reset that hides fills.
func (w *world) judgeSpot(e sim.JournalEntry) {
	j := w.journal
	id, err := trader.ParseOrderID(e.ClientOrderID)
	if err != nil {
		return // the user's
	}
	if e.Status.Done() || e.Event == sim.JournalTrigger {
		delete(j.stops, e.ClientOrderID)
	}
	switch {
	case e.Event == sim.JournalOrder:
		if j.accepted[e.ClientOrderID] = true; e.Type.HasStopPrice() {
			j.stops[e.ClientOrderID] = e
		}
		if next := j.latest[[2]int{id.Lot, id.Leg}]; id.Side == exchange.Buy && next != e.ClientOrderID && !w.veryLate && !w.reset {
			w.fail("%s is accepted after %s was sent in its place", e.ClientOrderID, next)
		}
	case e.Event != sim.JournalFill:
	case id.Side == exchange.Buy:
		if j.held[id.Number] = j.held[id.Number].Add(e.Quantity); e.CommissionAsset == w.symbol.BaseAsset {
			j.held[id.Number] = j.held[id.Number].Sub(e.Commission)
		}
	default:
		j.held[id.Number] = j.held[id.Number].Sub(e.Quantity)
		var total decimal.Decimal
		for _, held := range j.held {
			total = total.Add(held)
		}
		if total.IsNegative() && !w.veryLate && !w.reset {
			w.fail("%s sells %s that the book has never bought", e.ClientOrderID, total.Neg())
		}
	}
}

// checkOwnCoins checks that no position in a step has sold the coins of another one.
func (w *world) checkOwnCoins(step *strategy.Step) {
	oversold := step.Remainder.IsNegative() || slices.ContainsFunc(step.Positions, func(p *strategy.Position) bool { return p.Held.IsNegative() })
	if oversold && !w.veryLate && !w.reset && w.generation == 1 && w.soldByHand.IsZero() {
		w.fail("a position has sold more than it held")
	}
}

// lateScenario returns a world with a tight stop-loss, in which orders are up to 30 seconds late, and the user does nothing.
func lateScenario(tb testing.TB, seed uint64) *world {
	tb.Helper()
	w := newScenario(tb, seed)
	w.settings.StopLoss, w.faults, w.hasty, w.alwaysInTime = d("0.005"), 1+w.random.IntN(20), w.random.IntN(5) == 0, true
	if w.random.IntN(3) == 0 {
		w.settings.MaxAge = strategy.Duration(20e9)
	}
	if w.random.IntN(3) == 0 {
		w.settings.TakeProfit = d("0.006")
	}
	drawProfitExits(tb, w, rand.New(rand.NewPCG(seed, 7)))
	return w
}

func TestLateOrdersDoubleNoPurchaseAndSellNoOtherCoins(t *testing.T) {
	count := uint64(*seeds+2) / 3
	if testing.Short() {
		count /= 5
	}
	failed, sums := 0, make(exposure)
	for seed := *first; seed < *first+count && failed < *most; seed++ {
		w := lateScenario(t, seed)
		w.after(0, func() { w.measureExposure(sums, make(map[string]decimal.Decimal)) })
		if err := w.run(300*second, 200*second); err != nil {
			t.Errorf("seed %d: %v", seed, err)
			if failed++; failed == 1 {
				t.Log("\n" + strings.Join(w.trace[max(0, len(w.trace)-*lines):], "\n"))
			}
		}
	}
	for _, group := range slices.Sorted(maps.Keys(sums)) {
		t.Logf("%7.0f s %s", sums[group], group)
	}
}
