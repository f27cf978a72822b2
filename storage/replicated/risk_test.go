package replicated_test

import (
	"errors"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

const second = exchange.Micros(1_000_000)

// buying returns a step that adds a position with a new buy order for 15.
func buying(revision, number int64) replicated.StepChange {
	p := position(number)
	o := &p.Orders[0]
	o.State, o.ClientID, o.Price, o.OriginalQuantity = strategy.Pending, "c-new", dec("1.5"), dec("10")
	s := step(revision, number+1, p)
	s.Orders, s.Time, s.Price, s.PriceTime = []string{"c-new"}, 1_700_000_000*second, dec("1.5"), 1_700_000_000*second
	s.Totals.Buying, s.Totals.Positions = dec("15"), 1
	return s
}

func mustSafety(tb testing.TB, db *storage.DB) replicated.RiskState {
	tb.Helper()
	s, err := db.Replicated.RiskState(tb.Context())
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

func TestLogRefusesOrdersDuringAHalt(t *testing.T) {
	db := owned(t)
	if r := mustStep(t, db, buying(1, 0)); len(r.Refused) != 0 {
		t.Fatalf("refused: %v", r.Refused)
	}
	storagetest.Apply(t, db, replicated.Command{Halt: &replicated.Halt{Level: strategy.HaltBuying, By: "test", Time: 1}})
	next := buying(2, 1)
	next.Totals.Buying, next.Totals.Positions = dec("30"), 2
	command := replicated.Command{ProposalID: "p", Step: &next}
	for range 2 { // the second time, it was applied before
		r := storagetest.Apply(t, db, command)
		if r.Err != nil || r.Revision != 2 || r.Refused["c-new"] == nil {
			t.Errorf("result %+v, want revision 2 and the order refused", r)
		}
	}
	if p, _, err := db.Replicated.Position(t.Context(), "A", "grid", 1); err != nil || p.Orders[0].State != strategy.Void || p.Orders[0].Refused == nil {
		t.Errorf("stored order %+v, %v, want it void with a reason", p.Orders[0], err)
	}
	if a := mustSafety(t, db).Assets["USDT"]; !a.Buying.Equal(dec("15")) || a.Positions != 1 {
		t.Errorf("%s in buy orders and %d positions, want 15 and 1", a.Buying, a.Positions)
	}
}

// Both changes were based on the same limits.
func TestChangeOfTheLimitsDoesNotUndoAnother(t *testing.T) {
	db := owned(t)
	for _, unchanged := range []bool{true, false} {
		first := mustSafety(t, db).Limits
		second := first
		first.Positions++
		second.OrdersPerMinute++
		if r := storagetest.Apply(t, db, replicated.Command{Limits: &first}); r.Err != nil {
			t.Fatal(r.Err)
		}
		if r := storagetest.Apply(t, db, replicated.Command{Limits: &second}); !errors.Is(r.Err, replicated.ErrConflict) {
			t.Errorf("second change of the limits, with the defaults before: %t: %v, want a conflict", unchanged, r.Err)
		}
		if l := mustSafety(t, db).Limits; l.Positions != first.Positions {
			t.Errorf("%d positions are allowed, want %d", l.Positions, first.Positions)
		}
	}
	replaced := strategy.DefaultLimits() // whatever was there before
	if r := storagetest.Apply(t, db, replicated.Command{Limits: &replaced}); r.Err != nil {
		t.Error(r.Err)
	}
}

func TestAccountOfTheCluster(t *testing.T) {
	real := replicated.Account{Exchange: "binance", ID: "1", Money: strategy.RealMoney}
	change := func(a replicated.Account, replace bool) replicated.Command {
		return replicated.Command{Account: &replicated.AccountChange{Account: a, Replace: replace}}
	}
	db := owned(t)
	without := real
	without.ID = ""
	for _, a := range []replicated.Account{without, real, without, real} {
		if r := storagetest.Apply(t, db, change(a, false)); r.Err != nil {
			t.Fatal(r.Err)
		}
	}
	if r := mustStep(t, db, buying(1, 0)); len(r.Refused) != 1 {
		t.Error("an order with real money was not refused")
	}
	if r := storagetest.Apply(t, db, replicated.Command{Account: &replicated.AccountChange{AllowRealMoney: true}}); r.Err != nil {
		t.Fatal(r.Err)
	}
	checked := replicated.AccountChange{AllowRealMoney: true, Account: replicated.Account{SafetyOrders: exchange.SafetyOrdersPassed}}
	if r := storagetest.Apply(t, db, replicated.Command{Account: &checked}); r.Err != nil || mustSafety(t, db).Account.SafetyOrders == "" {
		t.Fatalf("the check of safety orders is not stored: %v", r.Err)
	}
	if r := mustStep(t, db, buying(2, 1)); len(r.Refused) != 0 {
		t.Errorf("refused after real money was allowed: %v", r.Refused)
	}

	other := replicated.Account{Exchange: "paper", Money: strategy.Paper, Wallet: map[string]decimal.Decimal{"USDT": dec("10")}}
	if r := storagetest.Apply(t, db, change(other, false)); !errors.Is(r.Err, replicated.ErrConflict) {
		t.Errorf("another account: %v, want a conflict", r.Err)
	}
	turnOn(t, db)
	if r := storagetest.Apply(t, db, change(other, true)); r.Err != nil {
		t.Fatal(r.Err)
	}
	s := mustSafety(t, db)
	if s.Account.Exchange != "paper" || s.Account.RealMoneyAllowed || len(s.Assets) != 0 || len(storagetest.Positions(t, db, "")) != 0 {
		t.Errorf("after the move to another account: %+v", s)
	}
	if s.Account.SafetyOrders != "" {
		t.Error("another account has the former one's check of safety orders")
	}
	if settings, err := db.Replicated.Settings(t.Context(), "A"); err != nil || settings.Books[0].Status != strategy.Off {
		t.Errorf("books %+v after the move, %v, want them off", settings.Books, err)
	}
	if state, _ := mustBook(t, db); state.NextNumber != 2 || state.Revision != 3 {
		t.Errorf("state %+v after the move, want the numbers to go on", state)
	}
	if r := mustStep(t, db, buying(4, 2)); len(r.Refused) != 1 { // for 15, with a wallet of 10
		t.Error("an order above the balance was not refused")
	}

	turnOn(t, db)
	larger := other
	larger.Wallet = map[string]decimal.Decimal{"USDT": dec("100")}
	for _, replace := range []bool{false, true, true} {
		if r := storagetest.Apply(t, db, change(larger, replace)); r.Err != nil {
			t.Fatal(r.Err)
		}
		if s := mustSafety(t, db); s.Account.Wallet["USDT"].Equal(dec("100")) != replace {
			t.Errorf("wallet %v after a change with replace %t", s.Account.Wallet, replace)
		}
		if state, _ := mustBook(t, db); replace && state.Revision != 5 {
			t.Errorf("revision %d after the new wallet, want one reset", state.Revision)
		}
	}
}

// turnOn turns on the book grid of symbol A.
func turnOn(tb testing.TB, db *storage.DB) {
	tb.Helper()
	storagetest.Apply(tb, db, replicated.Command{Seed: []string{"A"}})
	r := storagetest.Apply(tb, db, replicated.Command{Settings: &replicated.SettingsChange{Symbols: []string{"A"}, Book: "grid", Trading: []byte(`{"status":"on"}`)}})
	if r.Err != nil {
		tb.Fatal(r.Err)
	}
}

func TestEquityIsSampledOnceAMinute(t *testing.T) {
	db := owned(t)
	bought := step(1, 1, position(0))
	bought.Totals = strategy.Totals{Asset: "USDT", Cash: dec("-15"), Held: dec("10"), Invested: dec("15"), Positions: 1}
	mustStep(t, db, bought)
	const hour = 3600 * second
	start := 480_000 * hour
	for at := start; at < start+50*hour; at += 20 * second {
		if at > start+5*60*second && at%hour > 60*second {
			continue // enough to see which samples are kept
		}
		r := storagetest.Apply(t, db, replicated.Command{Marks: &replicated.MarksChange{Node: "n1", Time: at, Prices: map[string]decimal.Decimal{"A": dec("2")}}})
		if r.Err != nil {
			t.Fatal(r.Err)
		}
	}
	points, err := db.Replicated.Equity(t.Context(), replicated.EquityFilter{Since: start})
	if err != nil {
		t.Fatal(err)
	}
	minutes := 0
	for _, p := range points {
		if !p.Realized.IsZero() || !p.Unrealized.Equal(dec("5")) {
			t.Fatalf("point %+v, want no realized profit and 5 unrealized", p)
		}
		if p.Time%hour != 0 && p.Time < start+2*hour {
			minutes++
		}
	}
	if minutes != 0 || len(points) < 50 {
		t.Errorf("%d points with %d between the hours of two days ago, want one for each hour", len(points), minutes)
	}
}
