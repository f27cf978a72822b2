package trading

import (
	"slices"
	"testing"

	"hedgehog/exchange"
)

func TestPurchasesGetTheirTurnAfterOtherSteps(t *testing.T) {
	q := NewStepQueue(exchange.Second)
	var first, waiting []*turn
	for range maxWindow {
		turn, _ := q.join(0)
		first = append(first, turn)
	}
	for _, onlyBuys := range []bool{true, false, true, false} {
		turn, begun := q.join(0)
		if begun {
			t.Fatal("a step has begun beyond the window")
		}
		turn.onlyBuys.Store(onlyBuys)
		waiting = append(waiting, turn)
	}
	var order []int
	for _, done := range first[:len(waiting)] {
		q.leave(done, 1)
		for i, turn := range waiting {
			select {
			case <-turn.begun:
				if !slices.Contains(order, i) {
					order = append(order, i)
				}
			default:
			}
		}
	}
	if want := []int{1, 3, 0, 2}; !slices.Equal(order, want) {
		t.Errorf("the steps have begun in the order %v, want %v", order, want)
	}
}

func TestElectionIsNoOverload(t *testing.T) {
	const start, election = exchange.Hour, 4 * exchange.Second
	q := NewStepQueue(exchange.Second / 10)
	var stuck []*turn
	for range 100 {
		turn, _ := q.join(start)
		stuck = append(stuck, turn)
	}
	for now := start + exchange.Second; now < start+election; now += exchange.Second / 10 {
		if q.admit(now) {
			t.Fatal("a purchase was admitted without a leader")
		}
	}
	for _, turn := range stuck {
		q.leave(turn, start+election)
	}
	for i := range 200 {
		if !q.admit(start + election + exchange.Second) {
			t.Fatalf("only %d purchases were admitted after the election", i)
		}
	}
	if since := q.OverloadedSince(start + election + exchange.Second); since != 0 {
		t.Errorf("overloaded since %d", since)
	}
}
