package replicated_test

import (
	"strings"
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

func TestOnlyARunningDCAThatFinishesKeepsItsDeal(t *testing.T) {
	const on, finish, stop = `{"strategy":"dca","status":"on"}`, `{"status":"shutdown"}`, `{"status":"stopping"}`
	for _, tt := range []struct {
		version strategy.ClusterVersion
		changes []string
		want    bool
	}{
		{strategy.V16, []string{on, finish}, true},
		{strategy.V16, []string{on, finish, `{"budget":"5"}`, finish}, true},
		{strategy.V16, []string{on, stop, on, finish}, true},
		{strategy.V15, []string{on, finish}, false},
		{strategy.V16, []string{`{"strategy":"grid","status":"on"}`, finish}, false},
		{strategy.V16, []string{on, stop, finish}, false},
		{strategy.V16, []string{on, finish, stop, finish}, false},
		{strategy.V16, []string{on, `{"status":"shutdown","reason":"its coins are gone"}`}, false},
		{strategy.V16, []string{on, finish, `{"status":"shutdown","reason":"its coins are gone"}`}, false},
	} {
		if got := bookAfter(t, tt.version, tt.changes).KeepsDeal; got != tt.want {
			t.Errorf("in version %d, after %s: %t", tt.version, tt.changes, got)
		}
	}
}

func TestOnlyAPauseThatIsGivenToDCAFromNowOnFollowsItsDeals(t *testing.T) {
	const dca, pause = `{"strategy":"dca"}`, `{"pause":"10m"}`
	for _, tt := range []struct {
		version strategy.ClusterVersion
		changes []string
		want    bool
	}{
		{strategy.V16, []string{dca, pause, `{"budget":"5"}`}, true},
		{strategy.V16, []string{`{"strategy":"dca-short","pause":"1h"}`}, true},
		{strategy.V16, []string{dca, `{"stop_loss":"0.1"}`}, false},
		{strategy.V16, []string{dca, pause, `{"strategy":"grid"}`}, false},
		{strategy.V15, []string{dca, pause}, false},
	} {
		if got := bookAfter(t, tt.version, tt.changes).PauseGiven; got != tt.want {
			t.Errorf("in version %d, after %s: %t", tt.version, tt.changes, got)
		}
	}
}

// bookAfter returns the settings of a book after some changes in a cluster of a version.
func bookAfter(t *testing.T, version strategy.ClusterVersion, changes []string) strategy.Settings {
	var commands []replicated.Command
	for _, change := range changes {
		commands = append(commands, trading("A", change))
	}
	return mustSettings(t, auditedDB(t, version, commands...), "A").Books[0]
}

func TestInvalidDealsAreRefused(t *testing.T) {
	for want, deal := range map[string]strategy.Deal{
		"budget":           {Budget: dec("1e300")},
		"spend":            {Added: []strategy.DealOrder{{Spend: dec("1e300")}}},
		"request_id":       {Added: []strategy.DealOrder{{RequestID: strings.Repeat("x", 1<<16)}}},
		"orders in a deal": {Added: make([]strategy.DealOrder, strategy.MaxLeg+1)},
	} {
		s := step(1, 1, position(0))
		s.Positions[0].Deal = &deal
		if _, err := (replicated.Command{Step: &s}).Encode(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want an error about %s", err, want)
		}
	}
}

// The basket has a budget of 30 and two slots. A's deal has begun with a higher share, and has spent only 15 of it.
func TestBasketCountsTheWholeBudgetOfADeal(t *testing.T) {
	l := newBasketLog(t, "A", "B")
	l.wantBuy("A", "")
	l.step("A", func(s *strategy.Step, _ []*strategy.Position) { s.Totals.Planned = dec("25") })
	l.wantBuy("B", risk.BasketFull)
}

// Half of the budget is left, but B's trader has planned its deal with an earlier, higher share.
func TestBasketAdmitsNoDealWhosePlanLacksRoom(t *testing.T) {
	l := newBasketLog(t, "A", "B")
	l.wantBuy("A", "")
	l.step("B", func(s *strategy.Step, _ []*strategy.Position) { s.Totals.Planned = dec("25") })
	l.wantBuy("B", risk.BasketFull)
}

// newDealsLog returns a basket of dca in a cluster of a version, with positions in A and B.
func newDealsLog(t *testing.T, version strategy.ClusterVersion) *basketLog {
	l := newBasketLog(t, "A", "B")
	l.must(replicated.Command{Upgrade: &replicated.UpgradeChange{Version: version}})
	l.must(l.start(replicated.BasketChange{Trading: []byte(`{"strategy":"dca"}`)}))
	l.wantBuy("A", "")
	l.wantBuy("B", "")
	return l
}

func TestBasketStartRestoresTheSafetyOrdersOfAFormerMember(t *testing.T) {
	const finish, stop = `{"status":"shutdown"}`, `{"status":"stopping"}`
	stopBasket := func(l *basketLog) { l.must(l.start(replicated.BasketChange{Stop: true})) }
	exclude := func(l *basketLog) {
		l.must(l.start(replicated.BasketChange{Without: &[]string{"A"}}))
		l.must(l.choice("B"))
	}
	drop := func(l *basketLog) { l.must(l.choice("B")) }
	stopNow := func(l *basketLog) { l.must(l.start(replicated.BasketChange{Stop: true, Now: true})) }
	change := func(settings string) func(*basketLog) {
		return func(l *basketLog) { l.must(trading("A", settings)) }
	}
	type steps []func(*basketLog)
	for name, tt := range map[string]struct {
		version strategy.ClusterVersion
		steps   steps
		want    bool
	}{
		"dropped":               {strategy.V16, steps{drop, stopBasket}, true},
		"dropped by the start":  {strategy.V16, steps{stopBasket}, true},
		"stopped twice":         {strategy.V16, steps{drop, stopBasket, stopNow}, true},
		"excluded":              {strategy.V16, steps{exclude, stopBasket}, true},
		"excluded, stopped now": {strategy.V16, steps{exclude, stopNow}, true},
		"finished by a user":    {strategy.V16, steps{change(finish), stopBasket}, true},
		"symbol stopped before": {strategy.V16, steps{change(stop), change(finish), stopBasket}, false},
		"symbol stopped later":  {strategy.V16, steps{stopBasket, change(stop), change(finish)}, false},
		"its coins are gone":    {strategy.V16, steps{stopBasket, change(`{"status":"shutdown","reason":"its coins are gone"}`)}, false},
		"in an earlier version": {strategy.V15, steps{drop, stopBasket}, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := newDealsLog(t, tt.version)
			for _, step := range tt.steps {
				step(l)
			}
			if l.basket().Books["A"].KeepsDeal {
				t.Fatal("A keeps its deal after the stop")
			}
			l.must(l.start(replicated.BasketChange{}))
			l.must(l.choice("B"))
			l.wantBooks("A shutdown, B on")
			if b := l.basket(); b.Books["A"].KeepsDeal != tt.want {
				t.Errorf("A keeps its deal: %t, want %t", !tt.want, tt.want)
			}
		})
	}
}

func TestBasketThatWasStoppedNowRefusesToFinish(t *testing.T) {
	l := newDealsLog(t, strategy.V16)
	finish := l.start(replicated.BasketChange{Stop: true, Finish: true})
	l.must(l.start(replicated.BasketChange{Stop: true, Now: true}))
	l.refuses(finish, "'hedgehog trade finish A B --book grid'")
	l.must(trading("A", `{"status":"shutdown"}`))
	l.refuses(finish, "'hedgehog trade finish B --book grid'")
	l.must(trading("B", `{"status":"shutdown"}`))
	l.must(finish)
}
