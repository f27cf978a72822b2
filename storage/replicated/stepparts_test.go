package replicated_test

import (
	"bytes"
	"errors"
	"testing"

	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

const commandLimit = 512 << 10

// largeStep returns a first step with many positions, in its parts.
func largeStep(t *testing.T, positions int64) ([]*replicated.StepPart, *replicated.StepChange) {
	s := step(1, positions)
	for number := range positions {
		s.Positions = append(s.Positions, ended(number, 99_999, "1", strategy.Closed))
	}
	parts, last, err := s.Split(commandLimit)
	if err != nil {
		t.Fatal(err)
	}
	return parts, last
}

func applyParts(t *testing.T, db *storage.DB, parts []*replicated.StepPart) {
	t.Helper()
	for _, part := range parts {
		c := replicated.Command{StepPart: part}
		size := len(storagetest.Entry(t, 1, c).Data)
		if r := storagetest.Apply(t, db, c); r.Err != nil || size > commandLimit {
			t.Fatalf("part %d with %d bytes: %v", part.Number, size, r.Err)
		}
	}
}

func TestSmallStepHasNoParts(t *testing.T) {
	parts, last := largeStep(t, 100)
	if version := (replicated.Command{Step: last}).Version(); len(parts) > 0 || len(last.Positions) != 100 || version != strategy.Oldest {
		t.Errorf("%d parts, and a step of version %d with %d positions", len(parts), version, len(last.Positions))
	}
}

func TestLargeStepTakesEffectAsAWhole(t *testing.T) {
	db := storagetest.New(t)
	storagetest.Apply(t, db, storagetest.Assign("n1", 1, 1, ""))
	abandoned, _ := largeStep(t, 3000)
	applyParts(t, db, abandoned)
	parts, last := largeStep(t, 1500)
	applyParts(t, db, parts[:len(parts)-1])
	c := replicated.Command{Step: last}
	if r := storagetest.Apply(t, db, c); !errors.Is(r.Err, replicated.ErrConflict) || len(storagetest.Positions(t, db, "A")) > 0 {
		t.Fatalf("without its last part: %v, want ErrConflict and no position", r.Err)
	}

	applyParts(t, db, parts[len(parts)-1:])
	mustStep(t, db, *last)
	if stored := storagetest.Positions(t, db, "A"); len(stored) != 1500 {
		t.Errorf("%d positions, want 1500", len(stored))
	}
	if bytes.Contains(storagetest.Snapshot(t, db), []byte("step part")) {
		t.Error("the state still has parts")
	}
	if r := storagetest.Apply(t, db, replicated.Command{StepPart: parts[0]}); !errors.Is(r.Err, replicated.ErrConflict) {
		t.Errorf("a late part: %v, want ErrConflict", r.Err)
	}
}
