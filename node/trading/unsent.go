package trading

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// UnsentPath is the path of the peer call that reports whether an order is unsent.
const UnsentPath = "/unsent"

// unsentTimeout is how long a trader waits for the answers of the other nodes. It asks again with each query.
const unsentTimeout = 997 * time.Millisecond

// OrderKey identifies an order. The client order id is not enough: if a step is lost, the next trader uses its ids again.
type OrderKey struct {
	ClientID string          `json:"client_order_id"`
	SendBy   exchange.Micros `json:"send_by"`
}

// Unsent has the orders of this node's traders that may be in the log, but that the exchange has not received or has rejected. A trader that
// loses its lease can neither send them nor commit their end, and its successor would wait a minute for them.
//
// The zero value is empty, and a nil Unsent stays so. It is safe for concurrent use.
type Unsent struct {
	mu     sync.Mutex
	orders map[OrderKey]bool
	flying map[OrderKey]chan struct{} // orders whose requests are in flight; closed at the request's end
}

// Has reports whether the order is unsent. That is final once another trader has the book.
func (u *Unsent) Has(o OrderKey) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.orders[o]
}

// Await is like Has, but first waits briefly for a request that is in flight. When a stall ends, the order's refusal and the
// response to the next trader's query arrive together, and that trader's next query can be seconds away.
func (u *Unsent) Await(ctx context.Context, o OrderKey) bool {
	u.mu.Lock()
	ended, flying := u.flying[o]
	u.mu.Unlock()
	if flying {
		select {
		case <-ended:
		case <-time.After(unsentTimeout / 2):
		case <-ctx.Done():
		}
	}
	return u.Has(o)
}

// add adds orders, and forgets those for which nobody waits any more.
func (u *Unsent) add(now exchange.Micros, orders ...OrderKey) {
	if u == nil || len(orders) == 0 {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.orders == nil {
		u.orders = make(map[OrderKey]bool)
	}
	maps.DeleteFunc(u.orders, func(o OrderKey, _ bool) bool { return now > o.SendBy+strategy.GiveUpAfter })
	for _, o := range orders {
		u.orders[o] = true
	}
}

// send removes the orders of a request that begins. The request must call end, after it has added them again if they were refused.
func (u *Unsent) send(orders ...OrderKey) (end func()) {
	if u == nil {
		return func() {}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.flying == nil {
		u.flying = make(map[OrderKey]chan struct{})
	}
	ended := make(chan struct{})
	for _, o := range orders {
		delete(u.orders, o)
		u.flying[o] = ended
	}
	return func() {
		u.mu.Lock()
		defer u.mu.Unlock()
		for _, o := range orders {
			delete(u.flying, o)
		}
		close(ended)
	}
}

// newOrders returns the orders that may be sent once a step is committed.
func newOrders(s *strategy.Step) (orders []OrderKey) {
	for _, p := range s.Positions {
		for i := range p.Orders {
			if o := &p.Orders[i]; slices.Contains(s.Orders, o.ClientID) {
				orders = append(orders, OrderKey{o.ClientID, o.SendBy})
			}
		}
	}
	return orders
}

// NeverSent implements Host. A node that does not answer knows nothing.
func (h bookHost) NeverSent(ctx context.Context, o OrderKey) bool {
	if h.books.Unsent.Has(o) {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, unsentTimeout)
	defer cancel()
	var asking sync.WaitGroup
	var unsent atomic.Bool
	m := h.books.node.Member
	for _, p := range m.Peers() {
		if p.Name == m.Name() {
			continue
		}
		asking.Go(func() {
			var answer bool
			if m.Query(ctx, p.Name, UnsentPath, o, &answer) == nil && answer {
				unsent.Store(true)
				cancel()
			}
		})
	}
	asking.Wait()
	return unsent.Load()
}
