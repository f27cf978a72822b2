package replicated_test

import (
	"errors"
	"testing"

	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

const perpetual = "A.P"

func perpetualBook(name, change string) replicated.Command {
	return replicated.Command{Settings: &replicated.SettingsChange{Symbols: []string{perpetual}, Book: name, Trading: []byte(change), RemoveBook: change == ""}}
}

// shortStep turns a position into a short one, and returns its step.
func shortStep(revision int64, p *strategy.Position) replicated.Command {
	s, terms := step(revision, 1, p), strategy.Terms{Short: true, Leverage: 3}
	s.Symbol, p.Symbol, p.Terms, p.Orders[0].Symbol, p.Orders[0].Terms = perpetual, perpetual, terms, perpetual, terms
	return replicated.Command{Step: &s}
}

func wantOutcome(t *testing.T, db *storage.DB, want error, commands ...replicated.Command) {
	t.Helper()
	for _, c := range commands {
		if err := storagetest.Apply(t, db, c).Err; !errors.Is(err, want) {
			t.Fatalf("%s: error %v, want %v", storagetest.JSON(t, c), err, want)
		}
	}
}

func withPerpetual(t *testing.T) *storage.DB {
	db, assign := storagetest.New(t), storagetest.Assign("n1", 1, 1, "")
	assign.Assign[0].Symbol = perpetual
	wantOutcome(t, db, nil, replicated.Command{Seed: []string{"A", perpetual}}, assign, perpetualBook("grid", `{}`))
	return db
}

func TestLogRefusesBooksThatDoNotSuitTheMarket(t *testing.T) {
	db := withPerpetual(t)
	wantOutcome(t, db, nil, perpetualBook("second", `{}`), perpetualBook("second", "")) // as in an old log
	wantOutcome(t, db, nil, upgrade(), perpetualBook("grid", `{"leverage":3}`))
	wantOutcome(t, db, replicated.ErrConflict, perpetualBook("second", `{}`))
	wantOutcome(t, db, replicated.ErrInvalid, perpetualBook("grid", `{"exits_off":true}`), trading("A", `{"leverage":2}`))
}

func TestUnbilledPositionSurvivesASnapshotAndKeepsItsBook(t *testing.T) {
	first, p := withPerpetual(t), ended(0, 20, "2", strategy.Closed)
	p.Unbilled = true
	c := shortStep(1, p)
	c.Step.LastFunding, c.Step.LastForced = 7, 8
	wantOutcome(t, first, nil, upgrade(), c)
	r := newReplica(t)
	r.restore(storagetest.Snapshot(t, first))
	state, positions, err := r.db.Replicated.Book(t.Context(), perpetual, "grid")
	if err != nil || state.LastFunding != 7 || state.LastForced != 8 || len(positions) != 1 || positions[0].Terms != p.Terms {
		t.Fatalf("state %+v, positions %s, error %v", state, storagetest.JSON(t, positions), err)
	}
	wantOutcome(t, r.db, replicated.ErrConflict, perpetualBook("grid", ""))

	p.Unbilled, p.Funding, p.Income = false, dec("0.5"), dec("12.5")
	wantOutcome(t, r.db, nil, shortStep(2, p), perpetualBook("grid", ""))
	if e, err := r.db.Replicated.Earnings(t.Context(), perpetual); err != nil || e[0].Finished != 1 || !e[0].Profit.Equal(dec("2.5")) {
		t.Errorf("earnings %+v, %v; want one position with a profit of 2.5", e, err)
	}
}

func TestStepsOfPerpetualsAreValidated(t *testing.T) {
	for name, spoil := range map[string]func(*replicated.StepChange){
		"leverage":  func(s *replicated.StepChange) { s.Positions[0].Leverage, s.Positions[0].Orders = 11, nil },
		"direction": func(s *replicated.StepChange) { s.Positions[0].Orders[0].Short = false },
		"notional":  func(s *replicated.StepChange) { s.Positions[0].Notional = dec("1e999") },
		"offset":    func(s *replicated.StepChange) { s.Totals.Offset = dec("1e999") },
		"cursor":    func(s *replicated.StepChange) { s.LastForced = -1 },
	} {
		c := shortStep(1, position(0))
		spoil(c.Step)
		if _, err := c.Encode(); !errors.Is(err, replicated.ErrInvalid) {
			t.Errorf("%s: error %v, want ErrInvalid", name, err)
		}
	}
}
