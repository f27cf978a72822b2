package simulation_test

import (
	"fmt"
	"hash/fnv"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

// exchangeFault changes the behavior of the exchange for the duration d.
func (f *faultInjector) exchangeFault(d time.Duration, what string, begin, end func(*venue)) {
	w := f.w
	w.logf("the exchange %s, for %v", what, d)
	w.changeVenue(begin)
	f.after(d, func() { w.changeVenue(end) })
}

func (w *world) changeVenue(change func(*venue)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change(w.venue)
}

func (f *faultInjector) slowExchange() {
	slow := f.randomDuration(10*time.Millisecond, 700*time.Millisecond)
	f.exchangeFault(f.randomDuration(500*time.Millisecond, 4*time.Second), "is slow, up to "+slow.String(),
		func(v *venue) { v.slow = slow }, func(v *venue) { v.slow = 0 })
}

func (f *faultInjector) failingExchange() {
	share := 10 + f.random.IntN(70)
	f.exchangeFault(f.randomDuration(500*time.Millisecond, 4*time.Second), "answers requests with errors",
		func(v *venue) { v.errorPercent = share }, func(v *venue) { v.errorPercent = 0 })
}

func (f *faultInjector) reorderUpdates() {
	f.exchangeFault(f.randomDuration(time.Second, 6*time.Second), "sends order updates twice and out of order",
		func(v *venue) { v.reorder = true }, func(v *venue) { v.reorder = false })
}

// serverFault changes the faults of the exchange's server for the duration d.
func (f *faultInjector) serverFault(d time.Duration, what string, begin, end func(*binanceserver.Faults)) {
	f.w.logf("the exchange %s, for %v", what, d)
	f.w.venue.changeFaults(begin)
	f.after(d, func() { f.w.venue.changeFaults(end) })
}

func (f *faultInjector) refuseOrders() {
	d := f.randomDuration(500*time.Millisecond, 4*time.Second)
	until := f.w.venue.now().Add(d)
	f.serverFault(d, "refuses new orders with code -1015",
		func(v *binanceserver.Faults) { v.OrdersRefusedUntil = until }, func(v *binanceserver.Faults) { v.OrdersRefusedUntil = time.Time{} })
}

func (f *faultInjector) expireOrders() {
	w, percent := f.w, 10+f.random.IntN(50)
	status := []exchange.Status{exchange.Expired, exchange.ExpiredInMatch}[f.random.IntN(2)]
	f.serverFault(f.randomDuration(500*time.Millisecond, 3*time.Second), fmt.Sprintf("ends %d %% of the new orders at once as %s", percent, status),
		func(v *binanceserver.Faults) {
			v.Expire = func(clientID string) exchange.Status {
				if w.randomInt("expires "+clientID, 100) >= percent {
					return ""
				}
				return status
			}
		},
		func(v *binanceserver.Faults) { v.Expire = nil })
}

// These are the bounds for an order whose outcome the exchange could not tell: how much later it accepts
// the order, usually and at most, and for how long queries deny that the order exists.
const (
	usualLateness = 30 * time.Second
	maxLateness   = 90 * time.Second // after the trader has given the order up
	maxHidden     = 15 * time.Second
)

func (f *faultInjector) acceptLate() {
	percent, most := 10+f.random.IntN(50), usualLateness
	if f.oneIn(4) {
		most = maxLateness
	}
	f.acceptLateFor(f.randomDuration(500*time.Millisecond, 4*time.Second), percent, most)
}

// acceptLateFor has the exchange accept a percentage of the orders up to most late, for the duration d.
func (f *faultInjector) acceptLateFor(d time.Duration, percent int, most time.Duration) {
	w := f.w
	f.serverFault(d, fmt.Sprintf("accepts %d %% of the orders late", percent),
		func(v *binanceserver.Faults) {
			v.AcceptLate = func(clientID string) time.Duration {
				clientID = clientIDOf(clientID)
				if w.randomInt("late "+clientID, 100) >= percent {
					return 0
				}
				lateness := w.randomDuration("how late "+clientID, 500*time.Millisecond, most)
				w.logf("exchange: accepts %s in %v", clientID, lateness)
				w.recorder.checker.ExpectLate(clientID)
				if onFutures() {
					w.venue.futures.acceptsLate(clientID)
				}
				w.recorder.disturbUntil("", w.now()+lateness)
				w.mu.Lock()
				defer w.mu.Unlock()
				w.venue.lateUntil = max(w.venue.lateUntil, w.now()+lateness)
				for _, symbol := range w.symbols { // a sale that was given up sells the same coins again
					if lateness > time.Minute && bookOf(&exchange.Order{Symbol: symbol, ClientID: clientID}) != "" {
						w.venue.shortOf[symbol] = true
					}
				}
				return lateness
			}
		},
		func(v *binanceserver.Faults) { v.AcceptLate = nil })
}

// hideOrders has queries deny that new orders exist, as far as their responses come from a
// database that lags behind.
func (f *faultInjector) hideOrders() {
	percent := 10 + f.random.IntN(70)
	f.serverFault(f.randomDuration(time.Second, 6*time.Second), fmt.Sprintf("denies for a while that %d %% of the orders exist", percent),
		func(v *binanceserver.Faults) {
			v.Hide = func(clientID string) time.Duration {
				h := fnv.New64a()
				_, _ = h.Write([]byte(clientID)) // it must not depend on the time of the query
				if int(h.Sum64()%100) >= percent {
					return 0
				}
				return time.Duration(h.Sum64() >> 8 % uint64(maxHidden))
			}
		},
		func(v *binanceserver.Faults) { v.Hide = nil })
}

func (f *faultInjector) lagQueries() {
	lag := f.randomDuration(10*time.Millisecond, time.Second)
	f.serverFault(f.randomDuration(time.Second, 6*time.Second), "answers queries of all orders and fills "+lag.String()+" late",
		func(v *binanceserver.Faults) { v.QueryLag = lag }, func(v *binanceserver.Faults) { v.QueryLag = 0 })
}

func (f *faultInjector) randomSymbol() string { return f.w.symbols[f.random.IntN(len(f.w.symbols))] }

// sellByHand has somebody else cancel a sell order at the exchange, and sell some of the free coins.
func (f *faultInjector) sellByHand() {
	w, symbol, percent := f.w, f.randomSymbol(), 1+f.random.Int64N(100)
	engine := w.venue.engine
	rules, err := engine.Symbol(symbol)
	if err != nil {
		w.recorder.addViolation("exchange", "%v", err)
		return
	}
	w.logf("somebody sells %d %% of the free %s", percent, rules.BaseAsset)
	for _, o := range engine.OpenOrders(account, symbol) {
		if o.Side == exchange.Sell { // like the sale, this fails while the symbol is halted
			_, _ = engine.Cancel(sim.CancelRequest{Account: account, Ref: exchange.OrderRef{Symbol: symbol, ID: o.ID}, UserAgent: "browser"})
			break
		}
	}
	for _, b := range engine.Account(account).Balances {
		if b.Asset != rules.BaseAsset {
			continue
		}
		o := exchange.OrderRequest{Symbol: symbol, ClientID: fmt.Sprint("by-hand-", w.faults), Side: exchange.Sell, Type: exchange.Market,
			Quantity: rules.FloorQuantity(b.Free.Mul(decimal.New(percent, -2)))}
		w.recorder.checker.ExpectForeign(o.ClientID)
		if atOKX() {
			o.ClientID = strings.ReplaceAll(o.ClientID, "-", "Z")
		}
		if _, err := engine.Place(sim.PlaceRequest{Account: account, Order: o, UserAgent: "browser"}); err == nil {
			w.mu.Lock()
			w.venue.shortOf[symbol] = true
			w.mu.Unlock()
		}
	}
}

func (f *faultInjector) haltSymbol() {
	status := []string{"HALT", "BREAK", "CANCEL_ONLY"}[f.random.IntN(3)]
	f.changeSymbol(f.randomSymbol(), "gets the status "+status, func(s *exchange.Symbol) { s.Status = status }, func(s *exchange.Symbol) { s.Status = "TRADING" })
}

func (f *faultInjector) coarsenFilters() {
	name, tick, step := f.randomSymbol(), int32(f.random.IntN(2)), int32(f.random.IntN(2))
	if f.stepIsValuable(name) {
		step = 0
	}
	f.changeSymbol(name, fmt.Sprintf("gets coarser filters, tick by %d places and step by %d", tick, step),
		func(s *exchange.Symbol) {
			s.Filters.TickSize, s.Filters.StepSize = s.Filters.TickSize.Shift(tick), s.Filters.StepSize.Shift(step)
		},
		func(s *exchange.Symbol) {
			s.Filters.TickSize, s.Filters.StepSize = s.Filters.TickSize.Shift(-tick), s.Filters.StepSize.Shift(-step)
		})
}

// stepIsValuable reports whether ten steps are worth about as much as the smallest order. If
// steps became ten times larger, a position could be left with a rest that it cannot sell until
// they are small again. The trader then treats it as finished, and the checker does not.
func (f *faultInjector) stepIsValuable(name string) bool {
	engine := f.w.venue.engine
	s, err := engine.Symbol(name)
	if err != nil {
		return true
	}
	_, price, _, err := engine.AveragePrice(name)
	return err != nil || s.Filters.StepSize.Shift(1).Mul(price).GreaterThan(s.Filters.MinNotional.Div(decimal.NewFromInt(2)))
}

// changeSymbol changes the rules of a symbol for a while.
func (f *faultInjector) changeSymbol(name, what string, begin, end func(*exchange.Symbol)) {
	d := f.randomDuration(500*time.Millisecond, 4*time.Second)
	f.w.logf("%s %s, for %v", name, what, d)
	change := func(how func(*exchange.Symbol)) {
		s, err := f.w.venue.engine.Symbol(name)
		if how(&s); err == nil {
			err = f.w.venue.engine.SetSymbol(s)
		}
		if err != nil {
			f.w.recorder.addViolation("exchange", "%v", err)
		}
	}
	change(begin)
	f.after(d, func() { change(end) })
}

func (f *faultInjector) dropStreams() {
	m := f.pickVictim()
	f.w.logf("the exchange drops the streams of %s", m.name)
	f.w.venue.dropStreams(m.name)
}
