package simulation_test

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
)

// The oracle sees the user's commands with their answers, the true prices, the exchange's journal and the delivered alerts.
// It shares no code with the nodes, not even their arithmetic: the rows stay far enough from each threshold for floats.

const (
	actBound      = 30 * time.Second
	alertBound    = 60 * time.Second
	outcomeWait   = time.Minute            // after a restore, or a sale without an answer
	deadlineError = 10 * time.Second       // between an order's deadline and the end of its request
	clockError    = 100 * time.Millisecond // of a node's estimate of the exchange's time
)

// buyOrder is a buy order's limit price, and the amount of the quote asset that it spends.
type buyOrder struct{ price, value float64 }

// facts is what the oracle knows about a row. Times count from the start of the run, which is at midnight.
type facts struct {
	now, traded, opened time.Duration // traded is the time of the last trade

	price, close       float64 // of the last trade, and of the last closed candle
	high, highestClose float64 // since the position was opened
	held, average      float64 // the coins, and what each has cost
	cash               float64 // sales minus purchases
	highestProfit      float64

	open                 map[int64]sim.JournalEntry // orders by id
	attempts, accepted   []time.Duration            // of the user's buy orders, and of all orders at the exchange
	commanded, confirmed bool                       // the row's command was sent, and has succeeded
	stopped              bool                       // the user has stopped the strategy
}

// holds reports whether more is held than the smallest order could sell.
func (f *facts) holds() bool     { return math.Abs(f.held)*f.price >= 5 }
func (f *facts) profit() float64 { return f.cash + f.held*f.price }

// buying returns the value of the open buy orders.
func (f *facts) buying() (value float64) {
	for _, o := range f.open {
		if o.Side == exchange.Buy {
			value += o.Price.Mul(o.Quantity).InexactFloat64()
		}
	}
	return value
}

// committed returns the cost of the coins and the buy orders.
func (f *facts) committed() float64 { return f.held*f.average + f.buying() }

// hasExitOrders reports whether the open orders would sell all coins.
func (f *facts) hasExitOrders() bool {
	var quantity float64
	for _, o := range f.open {
		if o.Side == exchange.Sell {
			quantity += o.Quantity.InexactFloat64()
		}
	}
	return quantity >= 0.99*f.held
}

func (f *facts) inThisMinute(times []time.Duration) int {
	first, _ := slices.BinarySearch(times, f.now.Truncate(time.Minute))
	return len(times) - first
}

func (f *facts) fill(e sim.JournalEntry) {
	quantity, price := e.Quantity.InexactFloat64(), e.Price.InexactFloat64()
	if !f.holds() {
		f.opened, f.high, f.highestClose = f.now, price, f.close
	}
	if e.Side == exchange.Buy {
		f.average = (f.held*f.average + quantity*price) / (f.held + quantity)
	} else {
		quantity = -quantity
	}
	f.held += quantity
	f.cash -= quantity * price
	if strings.HasPrefix(e.Symbol, e.CommissionAsset) {
		f.held -= e.Commission.InexactFloat64()
	}
}

// oracle judges one cell.
type oracle struct {
	*protection
	symbol  string
	excuses []*excuse // of the run's faults
	quiet   bool      // all of them are quiet
	clock   func() time.Duration
	logf    func(string, ...any)

	mu sync.Mutex // guards the following fields
	facts
	armed          bool          // the faults have begun
	hadExitOrders  bool          // at that time
	dueAt, actedAt time.Duration // 0 until then
	lineGood       time.Duration // the end of a stall or slow period; 0: none
	catchUp        time.Duration // the time for sales after that; 0 beside another fault
	lostAt         time.Duration // when a sale was lost that cannot be repeated; 0: none
	waitShown      bool          // the user has seen its position as unprotected, with the end of the wait
	onlyCritical   bool          // the leader has no internet, and the other nodes send no warnings
	breachedAt     time.Duration // when the exchange last accepted a forbidden order
	answer         string        // to the user's last order
	refused        bool          // the limit has refused an order
	warnings       []string      // in the answers to commands
	wrong          string        // a violation that needs no deadline
}

// observe applies an event, and notes whether the protection has become due or has acted.
func (o *oracle) observe(event func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	now := o.clock()
	if now/time.Minute > o.now/time.Minute {
		o.close, o.highestClose = o.price, max(o.highestClose, o.price)
	}
	o.now = now
	o.update() // time alone can make it due
	event()
	o.update()
}

func (o *oracle) update() {
	o.high, o.highestProfit = max(o.high, o.price), max(o.highestProfit, o.profit())
	if o.armed && o.dueAt == 0 && o.holds() && o.isDue() {
		o.dueAt = o.now
		o.logf("oracle: %s is due: %.4f %s at %.2f, price %.2f", o.title(), o.held, o.symbol, o.average, o.price)
		if o.rests && !o.hasExitOrders() {
			o.wrong = "rests: the exchange had no order for the coins when the price got there"
		}
	}
	if o.dueAt > 0 && o.keeps != nil && o.held < o.keeps(&o.facts)-0.1 {
		o.wrong = fmt.Sprintf("acts: %.4f coins are left, want %v", o.held, o.keeps(&o.facts))
	}
	if !o.hasActed() {
		o.actedAt = 0
	} else if o.actedAt == 0 {
		o.actedAt = o.now
	}
}

func (o *oracle) isDue() bool {
	if o.due != nil {
		return o.due(&o.facts)
	}
	return len(o.attempts) > 0 && o.forbids(&o.facts, probe)
}

func (o *oracle) hasActed() bool {
	if o.keeps != nil {
		return o.dueAt > 0 && o.held < o.keeps(&o.facts)+0.1
	}
	if o.forbids == nil {
		isClosed := !o.holds() || o.reopens && o.actedAt > 0
		return o.dueAt > 0 && isClosed && (!o.ends || o.buying() == 0)
	}
	return o.dueAt > 0 && (!o.cancels || o.buying() == 0)
}

// arm is called when the faults have begun.
func (o *oracle) arm() {
	o.observe(func() {
		if o.armed = true; !o.holds() || o.isDue() {
			o.wrong = "triggered: the protection was due before the faults"
		}
	})
}

// record applies an entry of the exchange's journal.
func (o *oracle) record(e sim.JournalEntry) {
	o.observe(func() {
		buys := e.Side == exchange.Buy && (e.Event == sim.JournalOrder || e.Event == sim.JournalFill)
		if o.ends && o.dueAt > 0 && buys {
			o.wrong = fmt.Sprintf("ends: it has ended at %.1f, and buys at %.1f", o.dueAt.Seconds(), o.now.Seconds())
		}
		if e.Event == sim.JournalOrder {
			order := buyOrder{e.Price.InexactFloat64(), e.Price.Mul(e.Quantity).InexactFloat64()}
			if o.armed && e.Side == exchange.Buy && o.forbids != nil && o.forbids(&o.facts, order) {
				o.breachedAt, o.refused = o.now, false
			}
			o.open[e.OrderID], o.accepted = e, append(o.accepted, o.now)
		}
		if e.Event == sim.JournalFill {
			o.fill(e)
		}
		if e.Status.Done() {
			delete(o.open, e.OrderID)
		}
	})
}

// noteLost is called with an order that has got no answer and has not reached the exchange. A position may wait for it only if a
// second sale could sell other coins: the user's, or those that the cluster holds or is buying.
func (o *oracle) noteLost(order sentOrder, usersCoins bool) {
	quantity, _ := strconv.ParseFloat(order.Sz, 64) // a sale has one
	o.observe(func() {
		others := usersCoins || (o.held-quantity)*o.price >= 5 || o.buying() > 0 || o.keeps != nil
		canOversell := o.direction == "" || o.keeps != nil // a grid keeps its other lots, and other exits only close a perpetual
		if order.sells() && !order.replaces && canOversell && others && o.lostAt == 0 {
			o.lostAt = o.now
		}
	})
}

// waits reports whether a position may be waiting for a lost sale.
func (o *oracle) waits() bool { return o.lostAt > 0 && o.now < o.lostAt+outcomeWait }

// hidesWait returns the violation if the user was not told of the wait for a lost sale, or "".
func (o *oracle) hidesWait(alerts []line) string {
	warns := func(l line) bool {
		if o.onlyCritical && l.at <= o.lostAt+alertBound && o.matches("^critical.*SYMBOL.* has no answer", l.text) {
			return true
		}
		return l.at <= o.lostAt+actBound && o.matches("SYMBOL.* is unprotected until", l.text)
	}
	switch {
	case o.direction != "": // its stop rests meanwhile, by stopStays
	case !o.waitShown:
		return fmt.Sprintf("shown: the position waits for a sale that was lost at %.1f, but is not shown as unprotected", o.lostAt.Seconds())
	case !slices.ContainsFunc(alerts, warns):
		return fmt.Sprintf("alerts: want a warning that the position waits for a sale that was lost at %.1f", o.lostAt.Seconds())
	}
	return ""
}

// verdict returns the violation, as "rule: text", or "" if the cell passes. It is final when waiting cannot change it. No
// deadline counts from before ready.
func (o *oracle) verdict(ready time.Duration, alerts []line) (violation string, final bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	from := max(o.dueAt, ready, o.lineGood)
	deadline := from + actBound
	hidden := ""
	if end := o.lostAt + outcomeWait; o.lostAt > 0 && end > from && o.forbids == nil && (o.actedAt == 0 || o.actedAt > deadline) {
		deadline, hidden = end+actBound, o.hidesWait(alerts)
	}
	noOrders := slices.ContainsFunc(o.excuses, func(e *excuse) bool { return e.noOrders })
	alarm := slices.IndexFunc(alerts, func(l line) bool { return o.matches("^critical.*SYMBOL", l.text) })
	switch {
	case o.wrong != "":
		return o.wrong, true
	case o.dueAt == 0:
		return fmt.Sprintf("triggered: the protection never became due; %.4f coins are held", o.held), !o.holds()
	case o.isBehind():
		return fmt.Sprintf("%s: the line has been good since %.1f, and the sale due since %.1f", catchesUp, o.lineGood.Seconds(), o.dueAt.Seconds()), true
	case o.quiet && alarm >= 0 && o.actedAt > 0:
		return "no-false-alarm: " + alerts[alarm].text, true
	case o.breachedAt > deadline, o.breachedAt > 0 && !o.lags:
		return fmt.Sprintf("acts: the exchange accepted a forbidden buy order at %.1f", o.breachedAt.Seconds()), true
	case o.forbids != nil && !o.refused && (!noOrders || o.now < deadline):
		return "triggered: the limit refused no order; the last answer was: " + o.answer, o.now > deadline+3*probeEvery
	case o.actedAt > 0 && o.actedAt <= deadline && hidden != "":
		return hidden, true
	case o.actedAt > 0 && o.actedAt <= deadline:
		if o.announced != "" && !noOrders && !o.wasTold(&excuse{alert: o.announced}, alerts, from+alertBound) {
			return fmt.Sprintf("alerts: it has acted, but no alert matches %q", o.announced), o.now >= from+alertBound
		}
		return "", !o.ends || o.now > deadline // a strategy that has not ended would buy again by then
	}
	state := fmt.Sprintf("due at %.1f; at %.1f, %.4f %s are held and %.0f are in buy orders", o.dueAt.Seconds(), o.now.Seconds(), o.held, o.symbol, o.buying())
	excuses := slices.DeleteFunc(slices.Clone(o.excuses), func(e *excuse) bool { return !e.covers(o.protection) })
	if len(excuses) == 0 {
		return fmt.Sprintf("acts: not by %.1f: %s", deadline.Seconds(), state), o.now > deadline
	}
	final = o.now >= from+alertBound
	switch {
	case !slices.ContainsFunc(excuses, func(e *excuse) bool { return o.wasTold(e, alerts, from+alertBound) }):
		return fmt.Sprintf("alerts: want %s: %s", excuses[0].told, state), final
	case o.hadExitOrders && o.holds() && !o.hasExitOrders() && !slices.ContainsFunc(excuses, func(e *excuse) bool { return e.losesStop }):
		return "rests: the stop order is gone: " + state, final
	}
	return "", final
}

// isBehind reports whether a sale that was due when the line recovered has taken too long since.
func (o *oracle) isBehind() bool {
	return o.catchUp > 0 && o.forbids == nil && o.dueAt <= o.lineGood && cmp.Or(o.actedAt, o.now) > o.lineGood+o.catchUp
}

// wasTold reports whether the user got the excuse's message in time, and has not been told since that it is solved.
func (o *oracle) wasTold(e *excuse, alerts []line, deadline time.Duration) (told bool) {
	for _, l := range alerts {
		if what, solved := strings.CutPrefix(l.text, "Solved: "); solved {
			told = told && !o.matches(e.solved, what)
		} else if l.at <= deadline && o.matches(e.alert, l.text) {
			told = true
		}
	}
	return told || o.matches(e.answer, strings.Join(o.warnings, "\n"))
}

// patterns caches compiled regular expressions.
var patterns sync.Map

// matches reports whether a text matches a pattern of the tables. An empty one matches nothing.
func (o *oracle) matches(pattern, text string) bool {
	compiled, ok := patterns.Load(pattern)
	if !ok {
		compiled = regexp.MustCompile("(?i)" + strings.ReplaceAll(pattern, "SYMBOL", "\x00"))
		patterns.Store(pattern, compiled)
	}
	return pattern != "" && compiled.(*regexp.Regexp).MatchString(strings.ReplaceAll(text, o.symbol, "\x00"))
}
