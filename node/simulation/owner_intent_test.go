package simulation_test

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"
)

// intent is what the owner means for one book. It follows from the actions alone, never from a node's settings.
type intent struct {
	status        bookStatus
	selling       bool      // its basket was stopped and sold, or it has ended
	flags         exitFlags // never changed in place
	script        ownScript
	budget        float64
	highestBudget float64
	leverage      int     // of a perpetual
	pauses        bool    // it buys nothing after an exit or a deal, for longer than any history
	weight        float64 // of a portfolio's symbol; negative for a short position
	sold          float64 // the share of that weight that was sold as parts
	drifts        bool    // the portfolio rebalances by itself
	halt          string  // the level, as in the API
	// params are those of dca's next deal; nil for other strategies.
	params    dealParams
	keepsDeal bool // it is finishing, and an open deal of dca still buys
	// middle is the middle of a grid's given range, or 0.
	middle    float64
	buysAbove bool // its grid buys the coins for the levels above the price
	// The strategy's realized profit beyond from changes the budget. Only with reinvests does it raise it.
	reinvests  bool
	from       float64
	lossPauses bool // it buys nothing after a loss, for longer than any history
	// budgetLimit is the risk limit for all books together, or 0.
	budgetLimit float64
	limited     bool // there is a risk limit, which can cancel buy orders
}

// take applies a change. Another weight ends the effect of parts, but a lower one buys none of a perpetual back.
func (i *intent) take(mean func(*intent)) {
	before, rest := i.weight, i.weight*(1-i.sold)
	mean(i)
	i.keepsDeal = i.keepsDeal && i.status == finishing && !i.selling
	if i.weight != before {
		i.sold = 0
	}
	if lowers := i.weight*before > 0 && math.Abs(i.weight) < math.Abs(before); lowers && (onFutures() || onPaper()) {
		i.sold = max(0, 1-rest/i.weight)
	}
}

type bookStatus int

const (
	stopped   bookStatus = iota // only its exits sell
	finishing                   // its strategy still sells
	running
)

// exitFlags are exits by their names in the API. The maximum age is in seconds.
type exitFlags map[string]float64

// with returns the flags after others were given. 0 takes a flag back.
func (f exitFlags) with(given exitFlags) exitFlags {
	all := exitFlags{}
	maps.Copy(all, f)
	maps.Copy(all, given)
	return all
}

// fields returns the flags as settings of a book.
func (f exitFlags) fields() fields {
	all := fields{}
	for name, value := range f {
		if all[name] = fmt.Sprint(value); name == "max_age" {
			all[name] = fmt.Sprint(value, "s")
		}
	}
	return all
}

// exit returns the value of an exit. A flag lasts until the owner changes it; without one, the script's value counts.
func (i *intent) exit(name string) float64 { return cmp.Or(i.flags[name], i.script.exits[name]) }

// ownScript is a version of the owner's script. It buys whenever it holds nothing.
type ownScript struct {
	sells   string    // see scriptRules
	decides bool      // it has a function decide instead of series
	short   bool      // it sells short, with the rules mirrored at 100
	stop    float64   // the price of its own stop, or 0
	target  bool      // its first purchase has the target scriptTarget
	legs    bool      // while it holds coins, it bids for more and offers a part; needs decides
	trail   float64   // the distance at which its stop follows position.price, or 0
	waits   bool      // it has take_profit_unless
	exits   exitFlags // that it declares
}

// These are the terms of the orders of scripts. Both orders of ownScript.legs have leg 1.
const (
	scriptTarget              = 115
	bidPrice, bidTarget       = 93, 112
	offerPrice, offerQuantity = 107, 2
)

// scriptRules has the condition on which a script sells, as series and for decide.
var scriptRules = map[string][2]string{
	"never":    {"False", "False"},
	"below":    {"close < 97", "m.close[-1] < 97"},
	"crossing": {"crossed_below(close, 97)", "m.close[-2] >= 97 and m.close[-1] < 97"},
	"fails":    {"", `m.memory["missing"]`},
	"loops":    {"", "len([i for i in range(1000000000) if i < 0])"},
}

func (s ownScript) source() string {
	text, stop, target, legs := scriptHeader, "", "", "None"
	if s.stop > 0 {
		stop = fmt.Sprint(", stop = ", s.stop)
	}
	if s.stop > 0 && !s.decides {
		stop += " + 0 * close" // it has to be a series
	}
	if s.target {
		target = fmt.Sprint(", target = ", scriptTarget)
	}
	if s.target && !s.decides {
		target += " + 0 * close"
	}
	if s.legs {
		legs = fmt.Sprintf("[buy(spend = m.budget / 4, price = %d, target = %d, leg = 1), sell(quantity = %d, price = %d, leg = 1)]",
			bidPrice, bidTarget, offerQuantity, offerPrice)
	}
	switch rule := scriptRules[s.sells]; {
	case s.decides:
		text += fmt.Sprintf("def decide(m):\n    if m.held:\n        return sell() if %s else %s\n    return buy(spend = m.budget / 2%s) if m.close[-1] > 97 else None\n",
			rule[1], legs, stop+target)
	case s.short:
		text += fmt.Sprintf("sell_short(entry = close > 1, exit = %s%s)\n",
			strings.NewReplacer("< 97", "> 103", "below(close, 97", "above(close, 103").Replace(rule[0]), s.trailSource(", "))
	default:
		text += fmt.Sprintf("entry = close > 1\nexit = %s%s\n", rule[0], strings.ReplaceAll(stop+target, ", ", "\n")+s.trailSource("\n"))
	}
	var declared []string
	for _, name := range slices.Sorted(maps.Keys(s.exits)) {
		declared = append(declared, fmt.Sprint(name, " = ", s.exits[name]))
	}
	if s.waits {
		declared = append(declared, s.unlessSource())
	}
	if len(declared) > 0 {
		text += "exits(" + strings.Join(declared, ", ") + ")\n"
	}
	return text
}

// sellsAt reports whether the script sells after two closes.
func (s ownScript) sellsAt(previous, last float64) bool {
	if s.short {
		previous, last = 200-previous, 200-last
	}
	return last < 97 && (s.sells == "below" || s.sells == "crossing" && previous >= 97)
}

func (s ownScript) isBroken() bool { return s.sells == "fails" || s.sells == "loops" }

// intents are the meanings that may be in force for a book. There are several while a command is on its way to the book's trader,
// and after one whose outcome the owner never learned. A rule demands only what all of them demand, and allows what any allows.
type intents struct {
	settled []intent
	passing []*passingIntent
	changed time.Duration // when the last passing one ends
}

type passingIntent struct {
	intent
	until time.Duration
}

const forever = time.Duration(math.MaxInt64)

// inForce returns the meanings that may be in force.
func (s *intents) inForce(now time.Duration) []intent {
	s.passing = slices.DeleteFunc(s.passing, func(p *passingIntent) bool { return p.until <= now })
	all := slices.Clip(s.settled)
	for _, p := range s.passing {
		all = append(all, p.intent)
	}
	return all
}

// begin adds the results of a change while its command is on the way. Call settle with the answer, and with the time by which the
// trader knows the outcome.
func (s *intents) begin(mean func(*intent)) (settle func(accepted, repeated bool, known time.Duration)) {
	var sent []*passingIntent
	for _, i := range s.settled {
		i.take(mean)
		sent = append(sent, &passingIntent{i, forever})
	}
	s.passing, s.changed = append(s.passing, sent...), forever
	return func(accepted, repeated bool, known time.Duration) {
		for _, p := range sent {
			p.until = 0
		}
		if s.changed = known; accepted || repeated {
			s.change(mean, accepted, known)
		}
	}
}

// change applies a change that has certainly happened, or one that may have.
func (s *intents) change(mean func(*intent), certain bool, known time.Duration) {
	before := s.settled
	s.settled = nil
	add := func(i intent) {
		if !slices.ContainsFunc(s.settled, func(k intent) bool { return reflect.DeepEqual(i, k) }) {
			s.settled = append(s.settled, i)
		}
	}
	for _, i := range before {
		if certain {
			s.passing = append(s.passing, &passingIntent{i, known})
		} else {
			add(i)
		}
		i.take(mean)
		add(i)
	}
}

func anyIntent(all []intent, is func(*intent) bool) bool {
	return slices.ContainsFunc(all, func(i intent) bool { return is(&i) })
}

func everyIntent(all []intent, is func(*intent) bool) bool {
	return !anyIntent(all, func(i *intent) bool { return !is(i) })
}

func (i *intent) sellsAll() bool { return i.halt == "sell" || i.selling }
