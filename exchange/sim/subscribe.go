package sim

import (
	"context"
	"slices"

	"hedgehog/exchange"
)

// TradeListener receives the trades of a symbol.
type TradeListener interface {
	// Trade is called for each trade, in order, with the Engine locked: it must not block
	// or call the Engine. The event is shared and must not be changed.
	Trade(t *exchange.TradeEvent)
	// Await blocks until the listener's client has received all trades so far, the
	// client is gone, or ctx ends.
	Await(ctx context.Context) error
}

// The values of Report.Execution.
const (
	ExecutionNew       = "NEW"
	ExecutionTrade     = "TRADE"
	ExecutionAmended   = "REPLACED"
	ExecutionCanceled  = "CANCELED"
	ExecutionExpired   = "EXPIRED"
	ExecutionPrevented = "TRADE_PREVENTION" // expired by self-trade prevention
)

// Report describes a change of an order, with all that the user data stream reports. Its
// slices are shared and must not be changed.
type Report struct {
	Account string
	// Execution is the kind of the change. An order with a stop price has a second
	// ExecutionNew when it is triggered.
	Execution   string
	ExecutionID int64 // increases by one with each report of the Engine
	Time        exchange.Micros
	// Update is the order, with its own client id. In a report of a trade it has one fill.
	Update Update
	// CancelID is the client id of the cancel request, in a report of a cancel. In the
	// exchange's protocol it takes the place of the order's client id ("c"), which moves
	// to the original client id ("C").
	CancelID string
	// FormerClientID is set in the report of an amendment that has changed the order's client id.
	FormerClientID string
	// List has the orders of an order list that starts, is amended or ends with this change.
	List []Order
	// Balances are the account's balances of the symbol's two assets, and of BNB if it pays
	// commissions. If several orders of the account change at once, only the last report has
	// them.
	Balances []exchange.Balance
}

// Counts are the numbers of events that an Engine has published since New. Tests use them to
// know how many events to wait for.
type Counts struct {
	Trades  int64 // trades
	Reports int64 // reports, including those without subscriber
}

// listeners are the trade listeners of one symbol.
type listeners struct {
	all     []*listener
	present chan struct{} // closed while there are listeners
}

// listener gives each subscription its own identity.
type listener struct{ TradeListener }

type reporter struct{ fn func(Report) }

func newListeners() *listeners { return &listeners{present: make(chan struct{})} }

func (ls *listeners) publish(t exchange.TradeEvent) {
	if len(ls.all) == 0 {
		return
	}
	shared := new(t)
	for _, l := range ls.all {
		l.Trade(shared)
	}
}

// SubscribeTrades calls l for the trades of symbol from now on, until cancel is called. After
// cancel has returned, l is not called again. cancel may be called more than once.
func (e *Engine) SubscribeTrades(symbol string, l TradeListener) (cancel func(), err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if _, err := e.market(symbol); err != nil {
		return nil, err
	}
	ls, added := e.listeners[symbol], &listener{l}
	ls.all = append(ls.all, added)
	if len(ls.all) == 1 {
		close(ls.present)
	}
	return func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		at := slices.Index(ls.all, added)
		if at < 0 {
			return
		}
		ls.all = slices.Delete(ls.all, at, at+1)
		if len(ls.all) == 0 {
			ls.present = make(chan struct{})
		}
	}, nil
}

// SubscribeReports calls fn for each report of the account's orders from now on, in order,
// until cancel is called. fn is called with the Engine locked: it must not block or call the
// Engine. cancel may be called more than once.
func (e *Engine) SubscribeReports(account string, fn func(Report)) (cancel func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	added := &reporter{fn}
	e.reporters[account] = append(e.reporters[account], added)
	return func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.reporters[account] = slices.DeleteFunc(e.reporters[account], func(r *reporter) bool { return r == added })
	}
}

// Counts returns the numbers of events published since New.
func (e *Engine) Counts() Counts {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.counts
}

// publish delivers the reports of the changes that were committed last.
func (e *Engine) publish(changes []change, cancelID string, now exchange.Micros) {
	first := e.state.lastExecutionID - int64(len(changes)) + 1
	e.counts.Reports += int64(len(changes))
	for i := range changes {
		c := &changes[i]
		if e.cfg.Lean && i+1 < len(changes) && c.Fill == nil && changes[i+1].Order.ID == c.Order.ID {
			continue // the next report supersedes it
		}
		o := e.state.stored(&c.Order)
		r := Report{
			Account:     o.account.name,
			Execution:   c.Execution,
			ExecutionID: first + int64(i),
			Time:        now,
			Update:      Update{Order: c.Order},
			CancelID:    cancelID,

			FormerClientID: c.FormerClientID,
		}
		if c.Fill != nil {
			r.Update.Fills = []exchange.Fill{*c.Fill}
		}
		rest := changes[i+1:]
		if !e.cfg.Lean && !slices.ContainsFunc(rest, func(c change) bool { return e.state.stored(&c.Order).account == o.account }) {
			rules := &o.market.rules
			assets := []string{rules.BaseAsset, rules.QuoteAsset}
			if e.payInBNB && !slices.Contains(assets, bnb) {
				assets = append(assets, bnb)
			}
			r.Balances = o.account.balancesOf(assets...)
		}
		if !e.cfg.Lean && o.other != nil && !slices.ContainsFunc(rest, func(c change) bool { return c.Order.ListID == o.ListID }) {
			r.List = listIfChanged(o, c.Execution)
		}
		for _, to := range e.reporters[o.account.name] {
			to.fn(r)
		}
	}
}

// listIfChanged returns the orders of o's list if the execution of o, the last one of a
// change, has started, amended or ended the list.
func listIfChanged(o *order, execution string) []Order {
	started := execution == ExecutionNew && !o.other.Status.Done() // a triggered order has ended the other one
	ended := o.Status.Done() && o.other.Status.Done()
	if started || ended || execution == ExecutionAmended {
		return states(o.list())
	}
	return nil
}

// tradeWhenListening is Trade, but blocks while the symbol has no listener.
func (e *Engine) tradeWhenListening(ctx context.Context, t exchange.TradeEvent) error {
	for {
		e.mu.Lock()
		ls := e.listeners[t.Symbol]
		if ls == nil || len(ls.all) > 0 {
			defer e.mu.Unlock()
			return e.trade(t)
		}
		present := ls.present
		e.mu.Unlock()
		select {
		case <-present:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// awaitFirstListener blocks until the symbol has a listener or ctx ends.
func (e *Engine) awaitFirstListener(ctx context.Context, symbol string) error {
	e.mu.Lock()
	present := e.listeners[symbol].present
	e.mu.Unlock()
	select {
	case <-present:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// awaitListeners blocks until every listener of symbol has received all trades so far, or
// ctx ends.
func (e *Engine) awaitListeners(ctx context.Context, symbol string) error {
	e.mu.Lock()
	listeners := slices.Clone(e.listeners[symbol].all)
	e.mu.Unlock()
	for _, l := range listeners {
		// An error without an ended ctx means that the listener is gone.
		if err := l.Await(ctx); err != nil && ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	return nil
}
