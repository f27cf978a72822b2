package problems_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/app/problems"
	"hedgehog/node/member"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/audit"
	"hedgehog/strategy/risk"
)

const now = exchange.Micros(1e15)

func position(book string, number int64) *strategy.Position {
	return &strategy.Position{Symbol: "XRPUSDT", Book: book, Number: number, Held: decimal.New(10, 0)}
}

// forced returns a liquidated position with an order for each cause. Each order has two fills.
func forced(number int64, causes ...strategy.ForcedBy) problems.Forced {
	p, one := position("a", number), decimal.New(1, 0)
	p.Exit, p.Bought = strategy.ExitLiquidation, p.Held
	for id, by := range causes {
		fill := exchange.Order{ID: int64(id), Side: exchange.Sell, ExecutedQuantity: one, QuoteQuantity: one}
		o := strategy.Order{Order: fill, Leg: strategy.ForcedLeg, Forced: by}
		p.Orders = append(p.Orders, o, o)
	}
	return problems.Forced{Position: p}
}

func TestProblemsThatNeedDifferentActionsHaveDifferentSubjects(t *testing.T) {
	finding := func(kind audit.Kind, book string, age exchange.Micros) audit.Finding {
		return audit.Finding{Kind: kind, Symbol: "XRPUSDT", Book: book, Number: 1, Since: now - age}
	}
	alive := func(name string) (n member.Node) {
		n.Name, n.State = name, gossip.Alive
		return n
	}
	stopped := func(book, reason string) problems.Position {
		return problems.Position{Position: &api.Position{Position: *position(book, 1), Protection: new(strategy.Protection)}, Settings: strategy.Settings{Reason: reason}}
	}
	for _, tt := range []struct {
		name     string
		snapshot problems.Snapshot
		want     []string
	}{
		{"nothing", problems.Snapshot{}, nil},
		{"both loss limits", problems.Snapshot{Risk: replicated.RiskState{Assets: map[string]*risk.Asset{"USDT": {Lost: risk.Drawdown, AlsoLost: risk.DailyLoss}}}},
			[]string{"critical limit USDT daily loss", "critical limit USDT drawdown"}},
		{"refused stop", problems.Snapshot{Forced: []problems.Forced{{Position: &strategy.Position{
			Symbol: "XRPUSDT", Book: "a", Exit: strategy.ExitExchange, ExitDecision: &strategy.Decision{Action: strategy.StopRefused},
		}}}}, []string{"critical forced close XRPUSDT a/0 stop"}},
		{"two liquidations", problems.Snapshot{Forced: []problems.Forced{forced(1, ""), forced(2, strategy.ByLiquidation)}},
			[]string{"critical liquidation XRPUSDT a/1", "critical liquidation XRPUSDT a/2"}},
		{"forced orders, and one of the user", problems.Snapshot{Forced: []problems.Forced{
			forced(1, strategy.ByLiquidation, strategy.ByLiquidation, strategy.ByDeleveraging, "")}},
			[]string{"critical liquidation XRPUSDT a/1", "critical liquidation XRPUSDT a/1 order 1", "warning forced close XRPUSDT a/1 order 2"}},
		{"overdue sales of two books", problems.Snapshot{Report: audit.Report{Time: now, Findings: []audit.Finding{
			finding(audit.Exits, "a", exchange.Minute), finding(audit.Exits, "b", exchange.Minute), finding(audit.Exits, "c", exchange.Second)}}},
			[]string{"critical not sold XRPUSDT a/1", "critical not sold XRPUSDT b/1"}},
		{"books that were switched off", problems.Snapshot{Open: []problems.Position{stopped("a", "too slow"), stopped("b", strategy.SoldElsewhere), stopped("c", "")}},
			[]string{"critical not sold XRPUSDT a/1"}},
		{"refused purchases and stop orders", problems.Snapshot{Symbols: []api.SymbolStatus{{Settings: api.Settings{Symbol: "XRPUSDT"},
			Failures: []api.Failure{{Book: "a", Purpose: "purchases", Text: "1"}, {Book: "a", Purpose: "stop orders", Text: "2"}}}}},
			[]string{"warning order refused XRPUSDT a purchases", "warning order refused XRPUSDT a stop orders"}},
		{"a restore that waits, and one that is overdue", problems.Snapshot{Restore: problems.Restore{Searching: true}, Report: audit.Report{Time: now, Findings: []audit.Finding{
			finding(audit.Orders, "a", exchange.Minute), finding(audit.Orders, "b", 2*exchange.Minute)}}},
			[]string{"critical orders differ XRPUSDT b", "notice searching for coins"}},
		{"nodes", problems.Snapshot{Members: problems.Members{Nodes: []member.Node{alive("n2"), alive("n3")},
			Missing: []string{"n2"}, Broken: map[string][]string{"n3": {"n1"}}}},
			[]string{"warning network n3", "warning node down n2"}},
	} {
		s := tt.snapshot
		s.Now, s.Time, s.Members.Quorum, s.Members.Uptime = now.Time(), now, true, time.Hour
		var got []string
		for _, i := range problems.Derive(&s) {
			got = append(got, strings.Join(strings.Fields(strings.Join([]string{string(i.Severity), i.Kind, i.Symbol, i.Node, i.Subject}, " ")), " "))
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestOnlyAPortfolioIsToldThatItMaySellItsOtherCoins(t *testing.T) {
	for book, want := range map[string]bool{"mix": true, "grid": false} {
		symbol := api.SymbolStatus{Failures: []api.Failure{{Book: book, Purpose: "stopped", Text: strategy.SoldElsewhere}},
			Settings: api.Settings{Symbol: "XRPUSDT", Books: []strategy.Settings{{Book: "grid", Strategy: "grid"}, {Book: "mix", Strategy: "follow", Basket: true}}}}
		issues := problems.Derive(&problems.Snapshot{Symbols: []api.SymbolStatus{symbol}})
		if got := slices.ContainsFunc(issues, func(i api.Issue) bool { return strings.Contains(i.Text, "can sell its other coins") }); got != want {
			t.Errorf("%s: %+v, want the hint: %t", book, issues, want)
		}
	}
}

func TestOnlyItsOwnProblemsBlockABook(t *testing.T) {
	issues := []api.Issue{
		{Kind: "order refused", Symbol: "XRPUSDT", Subject: "grid purchases", Text: "its own"},
		{Kind: "order refused", Symbol: "XRPUSDT", Subject: "grid2 purchases", Text: "another book"},
		{Kind: "silent symbol", Symbol: "BTCUSDT", Text: "another symbol"},
		{Kind: "limit", Severity: api.Critical, Symbol: "EUR", Text: "another asset"},
		{Kind: "limit", Severity: api.Warning, Symbol: "USDT", Text: "nearly reached"},
		{Kind: "limit", Severity: api.Critical, Symbol: "USDT", Text: "reached"},
	}
	want := []strategy.Blocker{{Kind: strategy.BlockedOrder, Text: "its own"}, {Kind: strategy.BlockedLimit, Text: "reached"}}
	if got := problems.Blockers("XRPUSDT", "USDT", &strategy.Settings{Book: "grid", Status: strategy.On}, issues); !slices.Equal(got, want) {
		t.Errorf("blockers %+v, want %+v", got, want)
	}
}

// The search can end a moment before the traders report that they have started.
func TestRestoredPositionsGetTheirWaitAlsoAfterTheSearch(t *testing.T) {
	for _, tt := range []struct {
		unprotected, searched exchange.Micros // seconds ago
		want                  bool
	}{{65, 2, false}, {95, 32, true}, {65, 70, true}} {
		p := problems.Position{Position: &api.Position{}}
		p.Protection = &strategy.Protection{State: strategy.Unprotected, Since: now - tt.unprotected*exchange.Second}
		s := problems.Snapshot{Now: now.Time(), Time: now, Open: []problems.Position{p}}
		s.Members.Quorum, s.Members.Uptime, s.Restore.Final = true, time.Hour, now-tt.searched*exchange.Second
		if got := slices.ContainsFunc(problems.Derive(&s), func(i api.Issue) bool { return i.Kind == "unprotected" }); got != tt.want {
			t.Errorf("%+v: the alarm is raised: %t", tt, got)
		}
	}
}

func TestFullLiquidationAfterEarlierSalesWasReportedAsAPart(t *testing.T) {
	for soldAt, want := range map[exchange.Micros]string{now - 1: "was liquidated", now + 1: "was partly liquidated (2 of 10,"} {
		p := forced(1, strategy.ByLiquidation)
		p.Orders[0].Time = now
		sale := exchange.Order{ID: 7, Side: exchange.Sell, ExecutedQuantity: decimal.New(8, 0), UpdateTime: soldAt}
		p.Orders = slices.Insert(p.Orders, 0, strategy.Order{Order: sale})
		issues := problems.Derive(&problems.Snapshot{Forced: []problems.Forced{p}})
		if !slices.ContainsFunc(issues, func(i api.Issue) bool { return strings.Contains(i.Text, want) }) {
			t.Errorf("got %+v, want %q", issues, want)
		}
	}
}
