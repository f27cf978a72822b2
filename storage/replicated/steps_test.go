package replicated_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// step returns a step of the book grid of symbol A, by node n1 in epoch 1.
func step(revision, nextNumber int64, positions ...*strategy.Position) replicated.StepChange {
	return replicated.StepChange{Node: "n1", Step: strategy.Step{
		BookState: strategy.BookState{Symbol: "A", Book: "grid", Epoch: 1, Revision: revision, NextNumber: nextNumber, Totals: strategy.Totals{Asset: "USDT"}},
		Positions: positions,
	}}
}

// opening returns the step with which a trader of that book starts.
func opening() replicated.StepChange {
	s := step(0, 0)
	s.Open = true
	return s
}

// position returns an open position of the book grid of symbol A, with an open buy order.
func position(number int64) *strategy.Position {
	o := strategy.Order{Leg: 1, Attempt: 1, State: strategy.Open, SendBy: 3}
	o.Order = exchange.Order{Symbol: "A", ClientID: "c-1", ListID: exchange.NoList, Side: exchange.Buy, Type: exchange.Limit, Status: exchange.New, Price: dec("1.5")}
	return &strategy.Position{Symbol: "A", Book: "grid", Number: number, Start: exchange.Micros(10 + number), Orders: []strategy.Order{o}}
}

// ended returns a position that has ended with a profit. The state is that of its order.
func ended(number int64, end exchange.Micros, profit string, state strategy.OrderState) *strategy.Position {
	p := position(number)
	p.End, p.Bought, p.Cost, p.Income = end, dec("1"), dec("10"), dec("10").Add(dec(profit))
	p.Orders[0].State = state
	return p
}

// mustStep applies the step.
func mustStep(tb testing.TB, db *storage.DB, s replicated.StepChange) replicated.Result {
	tb.Helper()
	r := storagetest.Apply(tb, db, replicated.Command{Step: &s})
	if r.Err != nil {
		tb.Fatal(r.Err)
	}
	return r
}

func mustBook(tb testing.TB, db *storage.DB) (strategy.BookState, []*strategy.Position) {
	tb.Helper()
	s, positions, err := db.Replicated.Book(tb.Context(), "A", "grid")
	if err != nil {
		tb.Fatal(err)
	}
	return s, positions
}

// owned returns a database in which node n1 owns symbol A in epoch 1.
func owned(tb testing.TB) *storage.DB {
	tb.Helper()
	db := storagetest.New(tb)
	storagetest.Apply(tb, db, storagetest.Assign("n1", 1, 1, ""))
	return db
}

func TestTraderContinuesWithWhatIsNotSettled(t *testing.T) {
	db := owned(t)
	if s, positions := mustBook(t, db); !reflect.DeepEqual(s, strategy.BookState{}) || positions != nil {
		t.Errorf("a new book has state %+v and positions %s, want none", s, storagetest.JSON(t, positions))
	}
	first := step(1, 4, position(0), position(1), position(2), position(3))
	first.Memory, first.Remainder, first.PausedUntil = json.RawMessage(`{"top":"<&>"}`), dec("0.0010"), 99
	if r := mustStep(t, db, first); r.Revision != 1 || r.Applied != 1 {
		t.Errorf("result %+v, want revision 1", r)
	}
	if s, positions := mustBook(t, db); storagetest.JSON(t, s) != storagetest.JSON(t, first.BookState) || storagetest.JSON(t, positions) != storagetest.JSON(t, first.Positions) {
		t.Errorf("state %s, positions %s; want those of the step", storagetest.JSON(t, s), storagetest.JSON(t, positions))
	}
	second := step(2, 4, ended(1, 30, "1", strategy.Closed), ended(2, 31, "1", strategy.Missing), ended(3, 32, "0", strategy.Void))
	mustStep(t, db, second)
	s, positions := mustBook(t, db)
	if want := []*strategy.Position{first.Positions[0], second.Positions[1]}; storagetest.JSON(t, s) != storagetest.JSON(t, second.BookState) || storagetest.JSON(t, positions) != storagetest.JSON(t, want) {
		t.Errorf("state %s, positions %s; want the new state and positions 0 and 2", storagetest.JSON(t, s), storagetest.JSON(t, positions))
	}
	for number, want := range map[int64]*strategy.Position{1: second.Positions[0], 4: nil} {
		got, ok, err := db.Replicated.Position(t.Context(), "A", "grid", number)
		if err != nil || ok != (want != nil) || storagetest.JSON(t, got) != storagetest.JSON(t, want) {
			t.Errorf("position %d: %s, %v, %v; want %s", number, storagetest.JSON(t, got), ok, err, storagetest.JSON(t, want))
		}
	}
}

func TestStepThatDoesNotFollowChangesNothing(t *testing.T) {
	changed := position(0)
	changed.High = dec("7")
	for name, s := range map[string]replicated.StepChange{
		"a step that was taken":       step(2, 4, changed),
		"a step too early":            step(4, 4, changed),
		"a lower next number":         step(3, 3, changed),
		"an old number without a row": step(3, 6, changed, position(3), position(5)),
		"a position that is too long": step(3, 5, changed, long(4)),
	} {
		t.Run(name, func(t *testing.T) {
			db := owned(t)
			mustStep(t, db, step(1, 4, position(0)))
			mustStep(t, db, step(2, 4))
			before := storagetest.Hash(t, db)[len("3:"):]
			r := storagetest.Apply(t, db, replicated.Command{Step: &s})
			if !errors.Is(r.Err, replicated.ErrConflict) && !errors.Is(r.Err, replicated.ErrInvalid) || r.Revision != 0 {
				t.Errorf("got %+v, want ErrConflict or ErrInvalid", r)
			}
			if after := storagetest.Hash(t, db)[len("4:"):]; after != before {
				t.Error("the state has changed")
			}
		})
	}
}

// long returns a position with more fills than can be stored.
func long(number int64) *strategy.Position {
	p := position(number)
	p.Orders[0].Fills = slices.Repeat([]exchange.Fill{{Symbol: "A", Price: dec("1"), Quantity: dec("1")}}, 8000)
	return p
}

// A trader that starts again in the same epoch may not know of the last step that it proposed.
func TestOpeningFencesEarlierSteps(t *testing.T) {
	db := owned(t)
	if r := mustStep(t, db, opening()); r.Revision != 1 {
		t.Errorf("first opening: %+v, want revision 1", r)
	}
	s := step(2, 1, position(0))
	s.Memory, s.Remainder, s.PausedUntil = json.RawMessage(`[1]`), dec("2"), 5
	mustStep(t, db, s)
	late := step(3, 2, position(1))
	if r := mustStep(t, db, opening()); r.Revision != 3 {
		t.Errorf("second opening: %+v, want revision 3", r)
	}
	if r := storagetest.Apply(t, db, replicated.Command{Step: &late}); !errors.Is(r.Err, replicated.ErrConflict) {
		t.Errorf("a step from before: %+v, want ErrConflict", r)
	}
	storagetest.Apply(t, db, storagetest.Assign("n1", 2, 2, ""))
	next := opening()
	next.Epoch = 2
	mustStep(t, db, next)
	s.Revision, s.Epoch = 4, 2
	if got, positions := mustBook(t, db); storagetest.JSON(t, got) != storagetest.JSON(t, s.BookState) || storagetest.JSON(t, positions) != storagetest.JSON(t, s.Positions) {
		t.Errorf("state %s, positions %s; want an unchanged book at revision 4 in epoch 2", storagetest.JSON(t, got), storagetest.JSON(t, positions))
	}
}

func TestOldPositionsAreDeletedAndStillCounted(t *testing.T) {
	if testing.Short() {
		t.Skip("writes more than 10,000 positions")
	}
	db := owned(t)
	never := func(number int64) *strategy.Position {
		p := ended(number, 50, "0", strategy.Void)
		p.Bought, p.Cost, p.Income = dec("0"), dec("0"), dec("0")
		return p
	}
	mustStep(t, db, step(1, 7, position(0), ended(1, 30, "0.25", strategy.Closed), ended(2, 40, "1", strategy.Missing), never(3),
		ended(4, 60, "-0.5", strategy.Void), ended(5, 70, "2", strategy.Closed), ended(6, 80, "4", strategy.Closed)))
	revision, next := int64(1), int64(7)
	add := func(count int, create func(number int64) *strategy.Position) {
		t.Helper()
		for count > 0 {
			positions := make([]*strategy.Position, min(count, 500))
			for i := range positions {
				positions[i] = create(next + int64(i))
			}
			count, next, revision = count-len(positions), next+int64(len(positions)), revision+1
			mustStep(t, db, step(revision, next, positions...))
		}
	}
	check := func(what string, count int, first ...int64) {
		t.Helper()
		all := storagetest.Positions(t, db, "")
		var numbers []int64
		for _, p := range all[:min(len(first), len(all))] {
			numbers = append(numbers, p.Number)
		}
		if len(all) != count || !slices.Equal(numbers, first) {
			t.Errorf("%s: %d positions are left, beginning with %v; want %d beginning with %v", what, len(all), numbers, count, first)
		}
	}
	add(500, never)
	check("after a few refused orders", 507, 0, 1, 2, 3, 4)
	add(12_000, never)
	check("after many refused orders", 1006, 0, 1, 2, 4, 5, 6, 11_507)
	traded := func(number int64) *strategy.Position { return ended(number, 10, "0", strategy.Closed) }
	add(9_994, traded)
	check("after as many trades as are kept", 10_000, 0, 1, 2, 4, 5, 6)
	add(100, traded)
	check("after more", 10_002, 0, 2, 12_601) // 0 is open, and 2 has an order that can change

	all, err := db.Replicated.Earnings(t.Context(), "A", 65)
	if err != nil || len(all) != 1 || all[0].Open != 1 || all[0].Finished != 5+10_094 || all[0].Profit.String() != "6.75" || all[0].ProfitOf[0].String() != "0" {
		t.Errorf("earnings %+v, %v; want 10099 finished positions with 6.75, nothing of it since 65 any more", all, err)
	}
	checkSums(t, db)
	if r := storagetest.Apply(t, db, replicated.Command{Step: new(step(revision+1, next, position(1)))}); !errors.Is(r.Err, replicated.ErrConflict) {
		t.Errorf("a step that changes a deleted position: %+v, want ErrConflict", r)
	}
}

func TestOwnExitsAreValidatedAndEncodedOnlyIfUsed(t *testing.T) {
	p := position(0)
	s := step(2, 1, p)
	c := replicated.Command{Step: &s}
	if data, err := c.Encode(); err != nil || bytes.Contains(data, []byte("own_")) {
		t.Errorf("step without own exits: %s, %v", data, err)
	}
	p.Stop, p.Target = dec("1.25"), dec("2")
	data, err := c.Encode()
	if err != nil {
		t.Fatal(err)
	}
	decoded, err := replicated.DecodeCommand(data)
	if err != nil {
		t.Fatal(err)
	}
	if got := decoded.Step.Positions[0]; !got.Stop.Equal(p.Stop) || !got.Target.Equal(p.Target) {
		t.Errorf("stop %s and target %s, want 1.25 and 2", got.Stop, got.Target)
	}
	p.Stop = dec("-1")
	if _, err := c.Encode(); !errors.Is(err, replicated.ErrInvalid) {
		t.Errorf("a negative stop: %v, want ErrInvalid", err)
	}
}

func TestReceiptsAreValidatedAndEncodedOnlyIfUsed(t *testing.T) {
	s := step(2, 1, position(0))
	c := replicated.Command{Step: &s}
	if data, err := c.Encode(); err != nil || bytes.Contains(data, []byte("receipts")) {
		t.Errorf("step without receipts: %s, %v", data, err)
	}
	s.Receipts = []strategy.Receipt{{ID: "a1", Terms: "BUY 0 0 5", Order: "hh-1"}}
	if _, err := c.Encode(); err != nil {
		t.Errorf("step with a receipt: %v", err)
	}
	s.Receipts[0].ID = "a 1"
	if _, err := c.Encode(); !errors.Is(err, replicated.ErrInvalid) {
		t.Errorf("an id with a space: %v, want ErrInvalid", err)
	}
}
