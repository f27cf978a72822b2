package simulation_test

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// turns orders goroutines that are ready at the same instant, and takes no virtual time. GOMAXPROCS=1 is not enough for that: the
// runtime preempts a goroutine for garbage collection, and after 10 ms of real time. The zero value is ready for use.
type turns struct {
	mu      sync.Mutex
	waiting []turn // a goroutine runs release while this is not empty
}

type turn struct {
	name   string
	number int
	begun  chan struct{}
}

// await returns when all other goroutines are blocked, and none awaits an earlier turn. Turns are ordered by number, then by name.
func (q *turns) await(name string, number int) {
	own := turn{name, number, make(chan struct{})}
	q.mu.Lock()
	q.waiting = append(q.waiting, own)
	if len(q.waiting) == 1 {
		go q.release()
	}
	q.mu.Unlock()
	<-own.begun
}

// awaitIdle replaces synctest.Wait, which only one goroutine may call at a time.
func (q *turns) awaitIdle() { q.await("", math.MaxInt) }

func (q *turns) release() {
	for more := true; more; {
		synctest.Wait()
		q.mu.Lock()
		slices.SortFunc(q.waiting, func(a, b turn) int { return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.name, b.name)) })
		close(q.waiting[0].begun)
		q.waiting = q.waiting[1:]
		more = len(q.waiting) > 0
		q.mu.Unlock()
	}
}

func TestSimultaneousGoroutinesTakeTurnsInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var q turns
		var order []int
		began := time.Now()
		for _, number := range []int{3, 1, 4, 0, 2} {
			time.AfterFunc(time.Second, func() {
				q.await("book", number)
				order = append(order, number)
			})
		}
		time.Sleep(time.Second)
		q.awaitIdle()
		if took := time.Since(began); !slices.Equal(order, []int{0, 1, 2, 3, 4}) || took != time.Second {
			t.Errorf("order %v after %v, want 0 to 4 after a second", order, took)
		}
	})
}
