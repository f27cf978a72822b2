package audit_test

import (
	"fmt"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/audit"
)

func TestOnlyFindingsThatLastCount(t *testing.T) {
	r := new(audit.Report)
	for i, step := range []struct {
		price string
		want  int
	}{{"90", 0}, {"90", 0}, {"100", 0}, {"90", 0}, {"90", 0}, {"90", 1}, {"80", 1}, {"100", 0}} {
		f := newFixture()
		f.Time, f.market.Price = readAt+exchange.Micros(i)*audit.Every, amount(step.price)
		if r = r.Follow(f.Reading); len(r.Lasting()) != step.want {
			t.Errorf("reading %d: %v, want %d findings", i, r.Lasting(), step.want)
		}
	}
}

// A large order can fill for minutes, and its book is always a moment behind.
func TestOrderThatKeepsFillingIsNoLastingFinding(t *testing.T) {
	r := new(audit.Report)
	for i := range 5 {
		f := newFixture()
		f.Time, f.Account.Open[0].ExecutedQuantity = readAt+exchange.Micros(i)*audit.Every, amount(fmt.Sprint(i+1))
		f.position.Orders[0].Fills = []exchange.Fill{{Quantity: amount(fmt.Sprint(i))}}
		if r = r.Follow(f.Reading); len(r.Lasting()) > 0 || !r.Has(audit.Orders, "LTCUSDT", "grid") || r.Has(audit.Orders, "LTCUSDT", "dca") {
			t.Errorf("reading %d: %+v, want one new finding about the orders of grid", i, r.Findings)
		}
	}
}

func TestManyOrdersAreReadLessOften(t *testing.T) {
	for orders, want := range map[int]exchange.Micros{1: 5 * second, 1000: 5 * second, 2400: 12 * second, 20_000: 60 * second} {
		f := newFixture()
		for i := 1; i < orders; i++ {
			f.open("XRPLTC", fmt.Sprint("web", i), exchange.Sell, "1", exchange.NoList)
		}
		r := new(audit.Report).Follow(f.Reading)
		if r.Next-r.Time != want || !r.Fresh(r.Next+23*second) || r.Fresh(r.Next+24*second) {
			t.Errorf("%d orders: the next reading is due after %d, want %d and evidence for 24 s more", orders, r.Next-r.Time, want)
		}
	}
}

func TestNewerBooksWinAmongReportsThatAreClose(t *testing.T) {
	at := func(time exchange.Micros, index uint64) *audit.Report {
		return &audit.Report{Index: index, Time: readAt + time*second, Next: readAt + time*second + audit.Every}
	}
	for name, tt := range map[string]struct{ winner, loser *audit.Report }{
		"the first one":               {at(0, 0), new(audit.Report)},
		"the later one":               {at(5, 7), at(0, 7)},
		"not that of a node behind":   {at(0, 7), at(11, 6)},
		"unless no other one appears": {at(12, 6), at(0, 7)},
	} {
		if !tt.winner.Supersedes(tt.loser) || tt.loser.Supersedes(tt.winner) || tt.winner.Supersedes(tt.winner) {
			t.Errorf("%s: %+v does not win against %+v alone", name, tt.winner, tt.loser)
		}
	}
}

func TestProtectionNeedsEvidence(t *testing.T) {
	const now = 1000 * second
	against := func(kind audit.Kind, book string, number int64) audit.Finding {
		return audit.Finding{Kind: kind, Symbol: "LTCUSDT", Book: book, Number: number, Reason: string(kind)}
	}
	const stale, silent = "no node has been able to read the exchange lately", "no trader watches the price"
	for _, tt := range []struct {
		name    string
		claimed strategy.ProtectionState
		change  func(e *audit.Evidence, p *strategy.Position)
		want    string // why it is unprotected; empty: the claim holds
	}{
		{"confirmed", strategy.ProtectedByNode, func(*audit.Evidence, *strategy.Position) {}, ""},
		{"not checked", strategy.ProtectedByExchange, func(e *audit.Evidence, _ *strategy.Position) { e.Checked = false }, stale},
		{"no price", strategy.ProtectedByNode, func(e *audit.Evidence, _ *strategy.Position) { e.Unpriced = true }, "no trades arrive, and the price cannot be read"},
		{"a halted symbol", strategy.ProtectedByExchange, func(e *audit.Evidence, p *strategy.Position) { e.Halted, p.Since = "halted", now }, "halted"},
		{"an old answer", strategy.Closing, func(e *audit.Evidence, _ *strategy.Position) { e.Answered["grid"] = now - 15*second }, silent},
		{"no trader", strategy.ProtectedByNode, func(e *audit.Evidence, _ *strategy.Position) { e.Answered = nil }, silent},
		{"a new owner", strategy.ProtectedByNode, func(e *audit.Evidence, _ *strategy.Position) { e.Answered, e.Assigned = nil, now-14*second }, ""},
		{"a new owner that stays silent", strategy.ProtectedByNode, func(e *audit.Evidence, _ *strategy.Position) { e.Answered, e.Assigned = nil, now-15*second }, silent},
		{"a leader whose clock is ahead", strategy.ProtectedByNode, func(e *audit.Evidence, _ *strategy.Position) { e.Answered, e.Assigned = nil, now+15*second }, silent},
		{"the exchange needs no trader", strategy.ProtectedByExchange, func(e *audit.Evidence, _ *strategy.Position) { e.Answered = nil }, ""},
		{"a recent first fill", strategy.ProtectedByNode, func(e *audit.Evidence, p *strategy.Position) {
			e.Checked, e.Answered, p.Since = false, nil, now-14*second
		}, ""},
		{"a recent first fill while readings fail", strategy.Closing, func(e *audit.Evidence, p *strategy.Position) {
			e.Checked, e.Failed, p.Since = false, true, now-4*second
		}, stale},
		{"one failed reading", strategy.ProtectedByExchange, func(e *audit.Evidence, _ *strategy.Position) { e.Failed = true }, ""},
		{"findings about it, the cause first", strategy.Closing, func(e *audit.Evidence, _ *strategy.Position) {
			e.Findings = []audit.Finding{against(audit.Exits, "grid", 0), against(audit.Coins, "grid", audit.AllPositions)}
		}, string(audit.Coins)},
		{"findings about others", strategy.ProtectedByExchange, func(e *audit.Evidence, _ *strategy.Position) {
			e.Findings = []audit.Finding{against(audit.Exits, "grid", 1), against(audit.Exits, "grid", audit.NoPosition), against(audit.Coins, "dca", audit.AllPositions)}
		}, ""},
		{"nothing to confirm", strategy.NoStopLoss, func(e *audit.Evidence, _ *strategy.Position) { e.Checked = false }, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := newFixture().position
			e := audit.Evidence{Now: now, Checked: true, Watch: audit.Watch{Answered: map[string]exchange.Micros{"grid": now - 14*second}}}
			tt.change(&e, p)
			want := strategy.Protection{State: tt.claimed}
			if tt.want != "" {
				want = strategy.Protection{State: strategy.Unprotected, Reason: tt.want}
			}
			if got := e.Confirm(p, strategy.Protection{State: tt.claimed}); got != want {
				t.Errorf("%+v, want %+v", got, want)
			}
		})
	}
}

func TestOneOfTwoSimultaneousReportsSupersedesTheOther(t *testing.T) {
	a, b := &audit.Report{Node: "n1", Time: 1, Next: 1 + audit.Every}, &audit.Report{Node: "n2", Time: 1, Next: 1 + audit.Every}
	if a.Supersedes(b) == b.Supersedes(a) || a.Supersedes(a) {
		t.Error("the nodes would not agree on whose turn it is")
	}
}
