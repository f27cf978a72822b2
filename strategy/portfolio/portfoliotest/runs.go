// Package portfoliotest lists what a chart's strategy can do within one second, for tests of signals.
package portfoliotest

import (
	"cmp"
	"fmt"
	"slices"
)

// Order is the direction of a strategy before and after one of its orders: -1, 0 or 1.
type Order struct{ From, To int }

// Fields returns the fields of the order's alert that have the directions.
func (o Order) Fields() string {
	words := [...]string{"short", "flat", "long"}
	return fmt.Sprintf(`"prev_market_position":%q,"position":%q`, words[o.From+1], words[o.To+1])
}

// Run is the orders of one second.
type Run struct {
	Before   int     // the strategy's direction before them
	Stopped  bool    // whether the receiver's own stop has closed that position
	Arrivals []Order // in the order in which their alerts arrive
	Want     int     // the direction that the receiver should hold afterwards
}

// Runs returns every run of a number of orders in every order of arrival. The strategy holds -2 to 2 lots, and an entry opens one.
// Runs that change the direction twice in the same way are left out, since the second alert cannot be told from a duplicate.
func Runs(orders int) (all []Run) {
	var extend func(lots []int)
	extend = func(lots []int) {
		if len(lots) > orders {
			all = append(all, runsOf(lots)...)
			return
		}
		last := lots[len(lots)-1]
		for next := -2; next <= 2; next++ {
			if next != last && (next*last > 0 || next*next <= 1) {
				extend(append(slices.Clone(lots), next))
			}
		}
	}
	for first := -2; first <= 2; first++ {
		extend([]int{first})
	}
	return all
}

// runsOf returns the runs in which the strategy holds these lots in turn.
func runsOf(lots []int) (all []Run) {
	var sent []Order
	turns := false
	for i := range lots[1:] {
		o := Order{cmp.Compare(lots[i], 0), cmp.Compare(lots[i+1], 0)}
		if o.From != o.To && slices.Contains(sent, o) {
			return nil
		}
		sent, turns = append(sent, o), turns || o.From != o.To
	}
	before, after := sent[0].From, sent[len(sent)-1].To
	for _, arrivals := range permutations(sent) {
		all = append(all, Run{before, false, arrivals, after})
		if before != 0 && turns {
			all = append(all, Run{before, true, arrivals, after})
		} else if before != 0 {
			all = append(all, Run{before, true, arrivals, 0})
		}
	}
	return all
}

func permutations(orders []Order) (all [][]Order) {
	if len(orders) == 0 {
		return [][]Order{nil}
	}
	for i, last := range orders {
		for _, others := range permutations(slices.Delete(slices.Clone(orders), i, i+1)) {
			all = append(all, append(others, last))
		}
	}
	return all
}
