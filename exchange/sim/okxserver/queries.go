package okxserver

import (
	"cmp"
	"math"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim"
)

// all is the limit of a query for all rows that the Engine keeps.
const all = math.MaxInt

// keepCanceled is how long OKX keeps a cancelled order without fills.
const keepCanceled = 2 * time.Hour

// entry is an order with the view of its symbol. It is small, since each page of a list sorts thousands.
type entry struct {
	*sim.Order
	view *view
}

// visible reports whether queries find a placed order.
func (s *Server) visible(o sim.Order) bool {
	forgotten := o.Status.Done() && o.ExecutedQuantity.IsZero() && s.older(o.UpdateTime, cmp.Or(s.faults.Current().ForgetCanceled, keepCanceled))
	return placed(o) && !forgotten && !s.faults.Hidden(o)
}

func (s *Server) older(t exchange.Micros, age time.Duration) bool {
	return s.engine.Now().Sub(t.Time()) > age
}

// entries returns the orders of each symbol that r selects, but for hidden ones.
func (s *Server) entries(r *request, orders func(symbol string) []sim.Order) []entry {
	var entries []entry
	for _, symbol := range s.symbols(r) {
		v, listed := s.view(r.account, symbol), orders(symbol.Name)
		for i := range listed {
			if o := &listed[i]; !s.faults.Hidden(*o) {
				entries = append(entries, entry{o, &v})
			}
		}
	}
	return entries
}

func (s *Server) openOrders(r *request) []entry {
	return s.entries(r, func(symbol string) []sim.Order { return s.engine.OpenOrders(r.account, symbol) })
}

func (s *Server) allOrders(r *request) []entry {
	return s.entries(r, func(symbol string) []sim.Order {
		return s.faults.LaggingOrders(r.account, s.engine.AllOrders(r.account, symbol, sim.OrderQuery{Limit: all}))
	})
}

// orders returns the page of normal orders that r selects.
func (s *Server) orders(r *request, p paging, entries []entry) []wire.Order {
	entries = slices.DeleteFunc(entries, func(e entry) bool {
		return !s.visible(*e.Order) || !r.selects("ordType", ordType(*e.Order)) || !r.selects("state", state(*e.Order))
	})
	entries = page(r, p, entries, 100, func(e entry) int64 { return ordID(*e.Order) })
	return convert(entries, func(e entry) wire.Order { return e.view.order(*e.Order) })
}

func (s *Server) order(r *request) (any, error) {
	v := s.view(r.account, s.requiredSymbol(r))
	o, found := r.findOrder(v)
	if !found || !s.visible(o) {
		return nil, unknownOrder()
	}
	return []wire.Order{v.order(o)}, nil
}

func (s *Server) pendingOrders(r *request) (any, error) {
	return s.orders(r, r.pagingByID(), s.openOrders(r)), nil
}

// closedOrders returns the handler for the orders that have ended within a period. unfilled includes those without fills.
func closedOrders(period time.Duration, unfilled bool) func(*Server, *request) (any, error) {
	return func(s *Server, r *request) (any, error) {
		r.require("instType")
		return s.orders(r, r.pagingByTime(), slices.DeleteFunc(s.allOrders(r), func(e entry) bool {
			inPeriod := !s.older(e.UpdateTime, period) && r.during(e.WorkingTime)
			kept := unfilled || !e.ExecutedQuantity.IsZero()
			return !e.Status.Done() || !inPeriod || !kept
		})), nil
	}
}
