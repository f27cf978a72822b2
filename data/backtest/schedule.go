package backtest

import (
	"cmp"
	"container/heap"

	"hedgehog/exchange"
)

// schedule orders runs by their next events. Only the first run may change its next event.
type schedule struct {
	turns turns
	added int
}

// turn is the place of a run in a schedule. The lowest comes first, by the order of the fields.
type turn struct {
	at       exchange.Micros
	priority int
	number   int // counts the calls of add
	run      *run
}

// add puts a run behind those with the same time and priority.
func (s *schedule) add(r *run) {
	s.added++
	heap.Push(&s.turns, &turn{at: r.nextEvent(), priority: r.priority(), number: s.added, run: r})
}

func (s *schedule) empty() bool { return len(s.turns) == 0 }

func (s *schedule) first() *run { return s.turns[0].run }

// moveFirst sorts the first run in again after its turn.
func (s *schedule) moveFirst() {
	t := s.turns[0]
	t.at, t.priority = t.run.nextEvent(), t.run.priority()
	heap.Fix(&s.turns, 0)
}

func (s *schedule) removeFirst() { heap.Pop(&s.turns) }

// turns implements heap.Interface.
type turns []*turn

func (h turns) Len() int      { return len(h) }
func (h turns) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *turns) Push(t any)   { *h = append(*h, t.(*turn)) }

func (h turns) Less(i, j int) bool {
	a, b := h[i], h[j]
	return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.priority, b.priority), cmp.Compare(a.number, b.number)) < 0
}

func (h *turns) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
