package replicated_test

import (
	"slices"
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// newGateLog returns a log in which a ranked basket of dca has the members A, B and C, and waits for signals.
func newGateLog(t *testing.T) *basketLog {
	l := newBasketLog(t)
	l.must(l.start(replicated.BasketChange{OnSignal: new(true), Trading: []byte(`{"strategy":"dca"}`)}))
	l.must(l.choice("A", "B", "C"))
	return l
}

// deal has a symbol take an entry, and buy.
func (l *basketLog) deal(symbol string) {
	l.t.Helper()
	l.must(l.signal("enter"+symbol, symbol, "1"))
	l.wantBuy(symbol, "")
	l.step(symbol, func(s *strategy.Step, open []*strategy.Position) {
		open[0].Orders[0].State, open[0].Held = strategy.Closed, dec("10")
		open[0].Since = l.now
		s.Positions = open
		s.Totals = strategy.Totals{Asset: "USDT", Positions: 1, Cash: dec("-15"), Held: dec("10"), Invested: dec("15")}
	})
}

func (l *basketLog) wantSignal(symbol string, want strategy.Signal) {
	l.t.Helper()
	if got := l.basket().Books[symbol].Signal; got != want {
		l.t.Errorf("the book of %s has the signal %q, want %q", symbol, got, want)
	}
}

func TestLogRefusesADealWithoutAnEntry(t *testing.T) {
	l := newGateLog(t)
	l.wantBuy("A", risk.BasketFull)
	l.end("A")
	l.deal("A")
	l.wantSignal("A", strategy.SignalWait)
	r := l.step("A", func(s *strategy.Step, open []*strategy.Position) { // an outdated trader sells, and buys again
		open[0].End = l.now
		next := buying(0, s.NextNumber)
		next.Positions[0].Symbol, next.Positions[0].Orders[0].Symbol = "A", "A"
		s.Positions, s.Orders = append(open, next.Positions...), next.Orders
		s.NextNumber, s.Totals = next.NextNumber, strategy.Totals{Asset: "USDT", Positions: 1, Buying: dec("15"), Used: dec("15")}
	})
	if got := risk.Kind(r.Refused["c-new"]); got != risk.BasketFull {
		t.Errorf("the next deal is refused with %q", got)
	}
}

func TestSymbolsThatWaitForSignalsTakeNoTurns(t *testing.T) {
	state, err := newGateLog(t).Replicated.ClusterState(t.Context())
	if err != nil || len(state.Queues) > 0 {
		t.Errorf("queues %v, %v", state.Queues, err)
	}
}

func TestWhatEndsAWaitingEntry(t *testing.T) {
	marks := func(l *basketLog) replicated.Result {
		return l.must(replicated.Command{Marks: &replicated.MarksChange{Node: "n1", Time: l.now}})
	}
	halt := func(level strategy.HaltLevel) func(*basketLog) {
		return func(l *basketLog) { l.must(replicated.Command{Halt: &replicated.Halt{Level: level, Time: l.now}}) }
	}
	for name, tt := range map[string]struct {
		event func(*basketLog)
		fate  string
	}{
		"prices": {func(l *basketLog) { marks(l) }, "accepted"},
		"its age": {func(l *basketLog) {
			l.now += 301 * second
			if r := marks(l); !slices.Equal(r.Scope.Symbols, []string{"A"}) {
				l.t.Errorf("scope %+v, want A", r.Scope)
			}
		}, "expired"},
		"a halt":               {halt(strategy.HaltCancel), "accepted"},
		"a halt that sells":    {halt(strategy.HaltSell), "superseded"},
		"new settings":         {func(l *basketLog) { l.must(l.start(replicated.BasketChange{Hold: new(3)})) }, "accepted"},
		"a stop":               {func(l *basketLog) { l.must(l.start(replicated.BasketChange{Stop: true})) }, "superseded"},
		"a stop of its symbol": {func(l *basketLog) { l.must(trading("A", `{"status":"stopping"}`)) }, "superseded"},
		"another ranking":      {func(l *basketLog) { l.must(l.choice("B")) }, "superseded"},
		"a restore": {func(l *basketLog) {
			if err := l.Replicated.StartGeneration(l.t.Context(), 5); err != nil {
				l.t.Fatal(err)
			}
		}, "expired"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newGateLog(t)
			l.must(l.signal("a", "A", "1"))
			tt.event(l)
			l.wantFates(tt.fate)
			if waits := l.basket().Books["A"].Signal == strategy.SignalEntry; waits != (tt.fate == "accepted") {
				t.Errorf("the book has an entry: %t", waits)
			}
		})
	}
}

func TestExitLeavesTheDealOfAStoppedBasket(t *testing.T) {
	l := newGateLog(t)
	l.deal("A")
	l.must(l.start(replicated.BasketChange{Stop: true, Now: true}))
	l.must(l.signal("exit", "A", "0"))
	l.wantFates("done refused")
	l.wantSignal("A", strategy.SignalWait)
}

func TestGateStaysUntilItsExitsAreDone(t *testing.T) {
	l := newGateLog(t)
	if pause := l.basket().Settings.Pause; pause != 0 {
		t.Errorf("pause %s with signals", pause)
	}
	l.deal("A")
	l.must(l.signal("exit", "A", "0"))
	remove := l.start(replicated.BasketChange{OnSignal: new(false)})
	l.refuses(remove, "signal 2 is selling A")
	l.end("A")
	l.must(remove)
	l.wantSignal("A", "")
	l.wantFates("")
	if pause := l.basket().Settings.Pause; pause != 10*strategy.Minute {
		t.Errorf("pause %s without signals", pause)
	}
}

func TestRealMoneyRefusesAnEntryThatMayBeAPartialExit(t *testing.T) {
	l := newGateLog(t)
	account := replicated.Account{Exchange: "x", ID: "1", Money: strategy.RealMoney}
	l.must(replicated.Command{Account: &replicated.AccountChange{Account: account}})
	unlinked := l.signal("a", "A", "1")
	unlinked.Signal.Unlinked = true
	l.must(unlinked)
	l.must(l.signal("b", "A", "1"))
	l.wantFates("refused accepted")
}

func TestOnlyDCAWaitsForSignalsInPerpetuals(t *testing.T) {
	for name, allowed := range map[string]bool{"dca": true, "dca-short": true, "trend": false} {
		c := replicated.BasketChange{Symbols: []string{"BTCUSDT.P"}, OnSignal: new(true), Trading: []byte(`{"strategy":"` + name + `"}`)}
		if _, err := c.Merge(replicated.NewBasket("deals")); (err == nil) != allowed {
			t.Errorf("%s: %v", name, err)
		}
	}
}
