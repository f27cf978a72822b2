package replicated_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
	"hedgehog/strategy/basket"
	"hedgehog/strategy/risk"
)

const oneDay = 24 * 3600 * second

// basketLog is a database with the basket grid, which has a budget of 30 and two places. n1 owns the symbols A to D.
type basketLog struct {
	*storage.DB
	t   *testing.T
	now exchange.Micros
}

func newBasketLog(t *testing.T, members ...string) *basketLog {
	l := &basketLog{DB: seeded(t, "A", "B", "C", "D"), t: t, now: 20_000 * oneDay}
	for _, symbol := range []string{"A", "B", "C", "D"} {
		l.must(replicated.Command{Assign: []replicated.Assignment{{Symbol: symbol, Node: "n1", Epoch: 1}}})
	}
	l.must(l.start(replicated.BasketChange{Hold: new(2), Trading: []byte(`{"budget":"30"}`)}))
	l.must(l.choice(members...))
	return l
}

func (l *basketLog) must(c replicated.Command) replicated.Result {
	l.t.Helper()
	r := storagetest.Apply(l.t, l.DB, c)
	if r.Err != nil {
		l.t.Fatal(r.Err)
	}
	return r
}

func (l *basketLog) refuses(c replicated.Command, want string) {
	l.t.Helper()
	if r := storagetest.Apply(l.t, l.DB, c); !errors.Is(r.Err, replicated.ErrConflict) || !strings.Contains(r.Err.Error(), want) {
		l.t.Errorf("got %v, want a conflict with %q", r.Err, want)
	}
}

func (l *basketLog) start(c replicated.BasketChange) replicated.Command {
	c.Name, c.Time = "grid", l.now
	return replicated.Command{Basket: &c}
}

// choice returns the choice of the next day.
func (l *basketLog) choice(members ...string) replicated.Command {
	l.now += oneDay
	c := &replicated.BasketChoice{Name: "grid", Revision: l.basket().Revision, Time: l.now}
	for i, symbol := range members {
		c.Ranking = append(c.Ranking, basket.Choice{Symbol: symbol, Rank: i + 1, In: true})
	}
	return replicated.Command{Choice: c}
}

func (l *basketLog) basket() replicated.BasketState {
	l.t.Helper()
	all, err := l.Replicated.Baskets(l.t.Context())
	if err != nil || len(all) != 1 {
		l.t.Fatalf("baskets %+v, %v, want one", all, err)
	}
	return all[0]
}

// step commits a step of a symbol's book. change gets the step with the stored state.
func (l *basketLog) step(symbol string, change func(s *strategy.Step, open []*strategy.Position)) replicated.Result {
	l.t.Helper()
	state, open, err := l.Replicated.Book(l.t.Context(), symbol, "grid")
	if err != nil {
		l.t.Fatal(err)
	}
	s := replicated.StepChange{Node: "n1", Step: strategy.Step{BookState: state, Time: l.now, PriceTime: l.now, Price: dec("1.5")}}
	s.Symbol, s.Book, s.Epoch, s.Revision, s.Totals.Asset = symbol, "grid", 1, state.Revision+1, "USDT"
	change(&s.Step, open)
	return l.must(replicated.Command{Step: &s})
}

// wantBuy opens a position with a buy order for 15, and compares the kind of the refusal.
func (l *basketLog) wantBuy(symbol, refusal string) replicated.Result {
	l.t.Helper()
	r := l.step(symbol, func(s *strategy.Step, _ []*strategy.Position) {
		b := buying(0, s.NextNumber)
		b.Positions[0].Symbol, b.Positions[0].Orders[0].Symbol = symbol, symbol
		s.Positions, s.Orders, s.NextNumber = b.Positions, b.Orders, b.NextNumber
		s.Totals.Positions++
		s.Totals.Buying, s.Totals.Used = s.Totals.Buying.Add(dec("15")), s.Totals.Used.Add(dec("15"))
	})
	if got := r.Refused["c-new"]; risk.Kind(got) != refusal {
		l.t.Errorf("the order of %s is refused with %q, want %q", symbol, got, refusal)
	}
	return r
}

// end ends all positions of a symbol, and leaves a remainder.
func (l *basketLog) end(symbol string) replicated.Result {
	l.t.Helper()
	return l.step(symbol, func(s *strategy.Step, open []*strategy.Position) {
		for _, p := range open {
			p.End, p.Orders[0].State = l.now, strategy.Void
		}
		s.Positions, s.Totals = open, strategy.Totals{Asset: "USDT", Held: dec("1"), Invested: dec("1.5")}
	})
}

// finish does what the owner of a symbol does when its book has nothing left to do.
func (l *basketLog) finish(symbol string) {
	l.t.Helper()
	c := trading(symbol, `{"status":"off"}`)
	c.Settings.ExpectStatus = l.basket().Books[symbol].Status
	l.must(c)
}

// wantBooks compares the statuses of the basket's books, such as "A on, B shutdown".
func (l *basketLog) wantBooks(want string) {
	l.t.Helper()
	var got []string
	for symbol, b := range l.basket().Books {
		got = append(got, fmt.Sprint(symbol, " ", b.Status))
	}
	if slices.Sort(got); strings.Join(got, ", ") != want {
		l.t.Errorf("books %q, want %q", got, want)
	}
}

// wantRunning compares the symbols that are streamed, and those that are assigned.
func (l *basketLog) wantRunning(streamed, assigned string) {
	l.t.Helper()
	var got [2]string
	state := storagetest.State(l.t, l.DB)
	for _, s := range state.Settings {
		if s.Streaming {
			got[0] += s.Symbol
		}
	}
	for _, s := range state.Symbols {
		if s.Enabled {
			got[1] += s.Symbol
		}
	}
	if got != [2]string{streamed, assigned} {
		l.t.Errorf("streamed and assigned: %q, want %q and %q", got, streamed, assigned)
	}
}

func TestMembersGetBooksWithTheirShare(t *testing.T) {
	l := newBasketLog(t, "A", "B", "C")
	l.wantBooks("A on, B on, C on")
	l.wantRunning("ABC", "ABC")
	l.must(l.start(replicated.BasketChange{Hold: new(3), Trading: []byte(`{"stop_loss":"0.1"}`)}))
	if b := mustSettings(t, l.DB, "C").Books[0]; !b.Basket || b.Budget.String() != "10" || b.StopLoss.String() != "0.1" {
		t.Errorf("book %+v, want the basket's, with a budget of 10 and the stop-loss", b)
	}
	if state := storagetest.State(t, l.DB); state.Version < strategy.V03 {
		t.Error("nodes of an earlier release may join a cluster with a basket")
	}
}

func TestFirstOrdersInTheLogGetThePlaces(t *testing.T) {
	l := newBasketLog(t, "A", "B", "C")
	wantFull := func(r replicated.Result, told, full bool) {
		t.Helper()
		if got := storagetest.State(t, l.DB).FullBaskets; slices.Contains(got, "grid") != full || (len(r.Scope.Symbols) > 0) != told {
			t.Errorf("full baskets %q and scope %+v, want full %t, and nodes told %t", got, r.Scope, full, told)
		}
	}
	wantFull(l.wantBuy("A", ""), false, false)
	wantFull(l.wantBuy("B", ""), true, true) // its order waits, and takes the place
	wantFull(l.wantBuy("C", risk.BasketFull), false, true)
	l.end("C")
	if left := storagetest.Positions(t, l.DB, ""); len(left) != 2 {
		t.Errorf("positions %s, want none for the order without a place", storagetest.JSON(t, left))
	}
	l.wantBuy("A", risk.BasketBudget)
	wantFull(l.end("B"), true, false)
	l.wantBuy("C", "")
}

func TestOutdatedChoiceIsRefused(t *testing.T) {
	l := newBasketLog(t, "A")
	first, second := l.choice("B"), l.choice("C")
	second.Choice.Time = first.Choice.Time + 1 // of two leaders
	l.must(first)
	l.refuses(second, "has changed")
	late := l.choice("D")
	l.must(l.start(replicated.BasketChange{Top: new(3)}))
	l.refuses(late, "has changed")
	l.wantBooks("A shutdown, B on")
}

func TestBasketUndoesOnlyWhatItHasSwitchedOn(t *testing.T) {
	l := newBasketLog(t)
	l.must(settings(replicated.SettingsChange{Symbols: []string{"B"}, Streaming: new(true)}))
	l.must(l.choice("A", "B", "C", "D"))
	l.must(settings(replicated.SettingsChange{Symbols: []string{"C"}, Book: "dca", Trading: []byte(`{"status":"on"}`)}))
	l.must(replicated.Command{Enabled: &replicated.EnabledChange{Symbols: []string{"D"}, Enabled: true}})
	l.must(l.choice())
	l.wantBooks("A shutdown, B shutdown, C shutdown, D shutdown")
	for _, symbol := range []string{"A", "B", "C", "D"} {
		l.finish(symbol)
	}
	l.wantBooks("")
	l.wantRunning("BC", "BCD")
}

func TestLastBasketEndsTheStreaming(t *testing.T) {
	l := newBasketLog(t, "A")
	l.must(replicated.Command{Basket: &replicated.BasketChange{Name: "dca", Time: l.now}})
	l.must(replicated.Command{Choice: &replicated.BasketChoice{Name: "dca", Revision: 1, Time: l.now, Ranking: []basket.Choice{{Symbol: "A", In: true}}}})
	for _, tt := range []struct{ name, running string }{{"grid", "A"}, {"dca", ""}} {
		l.must(replicated.Command{Basket: &replicated.BasketChange{Name: tt.name, Time: l.now, Stop: true}})
		l.must(settings(replicated.SettingsChange{Symbols: []string{"A"}, Book: tt.name, Trading: []byte(`{"status":"off"}`)}))
		l.wantRunning(tt.running, tt.running)
	}
}

func TestLeavingSymbolKeepsItsPlaceAndCanReturn(t *testing.T) {
	l := newBasketLog(t, "A", "B")
	l.wantBuy("A", "")
	l.wantBuy("B", "")
	l.must(l.choice("B", "C"))
	l.wantBooks("A shutdown, B on, C on")
	l.wantRunning("ABC", "ABC")
	l.wantBuy("C", risk.BasketFull)
	l.must(l.choice("A", "B", "C"))
	l.wantBooks("A on, B on, C on")
}

func TestDelistedSymbolTakesNoPlaceButBudget(t *testing.T) {
	l := newBasketLog(t, "A", "B", "C", "D")
	l.wantBuy("A", "")
	l.wantBuy("B", "")
	delist := func() {
		c := l.choice("B", "C")
		c.Choice.Delisted = []string{"A", "D"}
		l.must(c)
	}
	delist()
	if u := l.basket().Usage; u.Open != 1 || u.Used.String() != "30" {
		t.Errorf("usage %+v, want one place and 30", u)
	}
	l.wantBuy("C", risk.BasketFull)
	l.end("C")
	l.must(l.start(replicated.BasketChange{Trading: []byte(`{"budget":"60"}`)}))
	l.wantBuy("C", "")
	delist()
	l.wantBooks("A shutdown, B on, C on") // no trader has turned D off
}

func TestNothingOpensUntilALoweredBasketFits(t *testing.T) {
	for name, lower := range map[string]replicated.BasketChange{"hold": {Hold: new(1)}, "budget": {Trading: []byte(`{"budget":"20"}`)}} {
		t.Run(name, func(t *testing.T) {
			l := newBasketLog(t, "A", "B", "C")
			l.wantBuy("A", "")
			l.wantBuy("B", "")
			l.must(l.start(lower))
			l.wantBooks("A on, B on, C on")
			l.end("A")
			l.wantBuy("C", risk.BasketFull)
			l.end("B")
			l.wantBuy("A", "")
		})
	}
}

func TestFailedBookStaysOffUntilTheNextStart(t *testing.T) {
	l := newBasketLog(t, "A", "B")
	l.must(trading("A", `{"status":"stopping","reason":"it loops"}`))
	l.finish("A")
	for _, members := range [][]string{{"A", "B"}, {"B"}, {"A", "B"}} {
		l.must(l.choice(members...))
		l.wantBooks("A off, B on")
	}
	l.must(l.start(replicated.BasketChange{}))
	l.wantBooks("A on, B on")
}

func TestNextStartLetsAFailedFormerMemberCloseItsPosition(t *testing.T) {
	for _, tt := range []struct {
		name    string
		version strategy.ClusterVersion
		stopped bool // by the user, after the failure
		want    string
	}{
		{"failed", strategy.V10, false, "A shutdown, B on"},
		{"also stopped by the user", strategy.V10, true, "A off, B on"},
		{"beside nodes of 0.9", strategy.V10 - 1, false, "A off, B on"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newBasketLog(t, "A", "B")
			l.must(replicated.Command{Upgrade: &replicated.UpgradeChange{Version: tt.version}})
			l.wantBuy("A", "")
			l.must(trading("A", `{"status":"stopping","reason":"it loops"}`))
			if tt.stopped {
				l.must(trading("A", `{"status":"stopping"}`))
			}
			l.finish("A")
			l.must(l.choice("B"))
			l.must(l.start(replicated.BasketChange{}))
			l.wantBooks(tt.want)
		})
	}
}

func TestStoppedMemberIsLeftOut(t *testing.T) {
	l := newBasketLog(t, "A", "B")
	late := l.choice("A", "B")
	l.must(settings(replicated.SettingsChange{Symbols: []string{"A"}, Trading: []byte(`{"status":"stopping"}`)}))
	l.refuses(late, "has changed")
	l.finish("A")
	l.must(l.start(replicated.BasketChange{}))
	l.wantBooks("B on")
	l.wantRunning("B", "B")
	if b := l.basket(); !slices.Equal(b.Without, []string{"A"}) {
		t.Errorf("the basket leaves out %q, want A", b.Without)
	}
}

func TestOnlyTheBasketChangesItsBooks(t *testing.T) {
	l := newBasketLog(t, "A")
	const hint = "hedgehog basket settings grid"
	all := settings(replicated.SettingsChange{Symbols: []string{"A"}, Trading: []byte(`{"budget":"99"}`)})
	l.refuses(all, hint)
	l.refuses(trading("A", `{"status":"stopping","budget":"99"}`), hint)
	l.refuses(trading("B", `{"status":"on"}`), hint)
	l.refuses(settings(replicated.SettingsChange{Symbols: []string{"A"}, Book: "grid", RemoveBook: true}), hint)
	l.must(settings(replicated.SettingsChange{Symbols: []string{"A"}, Book: "dca", Trading: []byte(`{}`)}))
	if books := l.must(all).Settings[0].Books; books[0].Budget.String() != "99" || books[1].Budget.String() != "15" {
		t.Errorf("books %+v, want only dca changed", books)
	}
	if _, err := trading("B", `{"basket":true}`).Encode(); !errors.Is(err, replicated.ErrInvalid) {
		t.Errorf("a user has made a book a basket's: %v", err)
	}
}

func TestNameBelongsToABasketOrToBooks(t *testing.T) {
	l := newBasketLog(t, "A")
	l.must(l.start(replicated.BasketChange{Stop: true}))
	l.refuses(trading("B", `{"status":"on"}`), "belong to a basket")
	l.finish("A")
	l.must(trading("B", `{"status":"on"}`))
	l.refuses(l.start(replicated.BasketChange{}), "B has a book grid already")
	l.refuses(l.start(replicated.BasketChange{Stop: true}), "there is no basket grid")
}

func TestBasketWithPositionsKeepsItsStrategyAndAsset(t *testing.T) {
	l := newBasketLog(t, "A")
	l.wantBuy("A", "")
	l.refuses(l.start(replicated.BasketChange{Trading: []byte(`{"strategy":"dca"}`)}), "stop the basket")
	l.refuses(l.start(replicated.BasketChange{Quote: new("BTC")}), "trades in USDT")
}

func TestNewAccountTurnsBasketsOff(t *testing.T) {
	l := newBasketLog(t, "A")
	l.wantBuy("A", "")
	for _, id := range []string{"1", "2"} {
		l.must(replicated.Command{Account: &replicated.AccountChange{Account: replicated.Account{Exchange: "sim", ID: id, Money: strategy.Simulated}, Replace: true}})
	}
	if b := l.basket(); b.On() || len(b.Members) > 0 || b.Usage.Open > 0 {
		t.Errorf("basket %+v, want it off and empty", b)
	}
	l.wantBooks("")
	l.wantRunning("", "")
}

// Backups are snapshots.
func TestSnapshotHasBaskets(t *testing.T) {
	l := newBasketLog(t, "A", "B")
	l.wantBuy("A", "")
	restored := &basketLog{DB: storagetest.New(t), t: t, now: l.now}
	if err := restored.Replicated.RestoreState(t.Context(), bytes.NewReader(storagetest.Snapshot(t, l.DB))); err != nil {
		t.Fatal(err)
	}
	ranking, err := restored.Replicated.Ranking(t.Context(), "grid")
	if got, want := storagetest.JSON(t, restored.basket()), storagetest.JSON(t, l.basket()); got != want || len(ranking) != 2 || err != nil {
		t.Errorf("restored %s with the ranking %v, %v\nwant %s", got, ranking, err, want)
	}
	restored.must(restored.choice("A"))
	restored.finish("B")
	restored.wantRunning("A", "A")
}

func TestCommandsOfBaskets(t *testing.T) {
	for want, c := range map[string]replicated.BasketChange{
		"hold 0":    {Name: "a", Time: 1, Hold: new(0)},
		"top 101":   {Name: "a", Time: 1, Top: new(101)},
		"budget -1": {Name: "a", Time: 1, Trading: []byte(`{"budget":"-1"}`)},
		`book "A"`:  {Name: "A", Time: 1},
		"time 0":    {Name: "a"},
	} {
		if _, err := (replicated.Command{Basket: &c}).Encode(); !errors.Is(err, replicated.ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error about %s", err, want)
		}
	}
}

// A trader can propose an order before it has learned of the sale.
func TestSoldBasketGetsNoPurchaseUntilItsStart(t *testing.T) {
	l := newBasketLog(t, "A", "B")
	sale := l.start(replicated.BasketChange{Stop: true, Now: true, Sell: true})
	l.must(sale)
	l.must(l.start(replicated.BasketChange{KeepStatus: true, Trading: []byte(`{"stop_loss":"0.1"}`)}))
	l.must(l.start(replicated.BasketChange{Stop: true, Now: true}))
	if !l.basket().Books["A"].Selling {
		t.Error("a later change has ended the sale")
	}
	l.wantBuy("A", risk.Halted)
	l.must(l.start(replicated.BasketChange{}))
	l.must(l.choice("B"))
	l.wantBuy("B", "")
}

func TestRestartedBasketFinishesPositionsThatItDoesNotChooseAgain(t *testing.T) {
	l := newBasketLog(t, "A")
	l.wantBuy("A", "")
	l.must(l.start(replicated.BasketChange{Stop: true, Now: true}))
	l.finish("A")
	l.refuses(l.start(replicated.BasketChange{Remove: true}), "has not finished in A")
	l.must(l.start(replicated.BasketChange{}))
	l.must(l.choice("B"))
	l.wantBooks("A shutdown, B on")
}
