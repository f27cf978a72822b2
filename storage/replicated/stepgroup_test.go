package replicated_test

import (
	"errors"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// purchases returns a database in which books may invest 40 USDT, and the first steps of three books that buy for 15 USDT each.
// Their orders have the same id.
func purchases(t *testing.T) (*storage.DB, []*replicated.StepChange) {
	db := owned(t)
	limits := strategy.Limits{Assets: map[string]strategy.AssetLimits{"USDT": {Budget: decimal.NewFromInt(40)}}}
	if r := storagetest.Apply(t, db, replicated.Command{Limits: &limits}); r.Err != nil {
		t.Fatal(r.Err)
	}
	var steps []*replicated.StepChange
	for _, book := range []string{"a", "b", "c"} {
		s := buying(1, 0)
		s.Book, s.Positions[0].Book = book, book
		steps = append(steps, &s)
	}
	return db, steps
}

// booksOf returns what a database has of the steps' books and of their money.
func booksOf(t *testing.T, db *storage.DB) string {
	states, positions, err := db.Replicated.OpenBooks(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return storagetest.JSON(t, []any{states, positions, mustSafety(t, db)})
}

func TestGroupOfStepsHasTheEffectOfItsStepsOnce(t *testing.T) {
	alone, steps := purchases(t)
	for _, s := range steps {
		mustStep(t, alone, *s)
	}
	db, steps := purchases(t)
	for _, attempt := range []string{"first", "repeated"} {
		r := storagetest.Apply(t, db, replicated.Command{ProposalID: "p", Steps: steps})
		if r.Err != nil || len(r.Steps) != 3 {
			t.Fatalf("%s proposal: %+v, want three results", attempt, r)
		}
		for i, want := range []bool{false, false, true} {
			if refused := r.Steps[i].Refused["c-new"] != nil; refused != want || r.Steps[i].Revision != 1 {
				t.Errorf("%s proposal, step %d: %+v; want revision 1, and refused: %t", attempt, i+1, r.Steps[i], want)
			}
		}
		if got, want := booksOf(t, db), booksOf(t, alone); got != want {
			t.Errorf("after the %s proposal: %s, want %s", attempt, got, want)
		}
	}
}

func TestGroupOfStepsFailsAsAWhole(t *testing.T) {
	db, steps := purchases(t)
	before := booksOf(t, db)
	steps[2].Epoch = 2
	if r := storagetest.Apply(t, db, replicated.Command{ProposalID: "p", Steps: steps}); !errors.Is(r.Err, replicated.ErrConflict) {
		t.Errorf("got %+v, want a conflict", r)
	}
	if after := booksOf(t, db); after != before {
		t.Errorf("the state has changed from %s to %s", before, after)
	}
	mustStep(t, db, *steps[0])
}

func TestGroupOfStepsIsValidated(t *testing.T) {
	valid := new(step(1, 0))
	for _, other := range []*replicated.StepChange{nil, new(step(0, 0))} {
		if _, err := (replicated.Command{Steps: []*replicated.StepChange{valid, other}}).Encode(); !errors.Is(err, replicated.ErrInvalid) {
			t.Errorf("with %+v: %v, want ErrInvalid", other, err)
		}
	}
}
