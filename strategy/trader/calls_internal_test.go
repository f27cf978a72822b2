package trader

import (
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// started returns the kinds of the calls that are due, and when the next one is.
func started(s *calls, now exchange.Micros) (kinds []ActionKind, next exchange.Micros) {
	next = s.start(now, func(kind ActionKind, _ string) { kinds = append(kinds, kind) })
	return kinds, next
}

func TestOrderHasOneCallAtATime(t *testing.T) {
	var s calls
	s.request(Fills, "a", 5)
	s.request(Fills, "a", 9)
	if kinds, next := started(&s, 4); len(kinds) > 0 || next != 5 {
		t.Errorf("calls %v and the next at %d, want none before 5", kinds, next)
	}
	s.request(Cancel, "a", 4)
	s.end("a", Query, Fills)
	if kinds, _ := started(&s, 5); !slices.Equal(kinds, []ActionKind{Cancel}) {
		t.Errorf("calls %v, want only the cancellation", kinds)
	}
	if kinds, next := started(&s, exchange.Minute); len(kinds) > 0 || next != Never {
		t.Errorf("calls %v and the next at %d, want none before the outcome", kinds, next)
	}
	if s.end("a"); s.of("a") != nil {
		t.Error("the call has not ended")
	}
}

func TestOrderIsGivenUpAfterACancellationAndALastQuery(t *testing.T) {
	var s calls
	o := &strategy.Order{State: strategy.Unknown}
	s.request(Query, "a", 0)
	var late []ActionKind // from the deadline on
	for now, givenUp := exchange.Micros(0), false; !givenUp; {
		kinds, next := started(&s, now)
		if now >= strategy.GiveUpAfter {
			late = append(late, kinds...)
		}
		switch {
		case now > strategy.GiveUpAfter || len(late) > 3:
			t.Fatalf("not given up at %d, after the calls %v", now, late)
		case len(kinds) == 0:
			now = next
		case kinds[0] == Cancel:
			s.of("a").cancelFailed(now, true)
		default:
			givenUp = s.of("a").queryFailed(now, o, true)
		}
	}
	if want := []ActionKind{Query, Cancel, Query}; !slices.Equal(late, want) {
		t.Errorf("calls %v from the deadline on, want %v", late, want)
	}
}

func TestOrderIsNotGivenUpWithoutAnAnswer(t *testing.T) {
	var s calls
	s.request(Query, "a", 0)
	var now, pause exchange.Micros
	for range 20 {
		started(&s, now)
		if s.of("a").queryFailed(now, &strategy.Order{State: strategy.Unknown}, false) {
			t.Fatalf("given up at %d", now)
		}
		_, next := started(&s, now)
		now, pause = next, next-now
	}
	if now <= strategy.GiveUpAfter || pause != maxCallDelay {
		t.Errorf("pause of %d at %d, want %d after the deadline", pause, now, maxCallDelay)
	}
}
