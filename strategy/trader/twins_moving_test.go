package trader_test

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// TestTwinsAgreeOnMovingExits has stories of scripts with position.price and take_profit_unless. Both twins could ignore those alike,
// so each run is also compared with a model that knows only the story.
func TestTwinsAgreeOnMovingExits(t *testing.T) { compareTwins(t, (*stories+4)/5, drawMovingStory) }

// movingExits is a script that opens a position in every third minute, unless it has one.
type movingExits struct {
	sign         float64 // -1 for short positions
	from         float64 // the gain beyond which its trail applies
	tight, waits []int   // the minutes with tightTrail, and those without a take-profit
}

const tightTrail, wideTrail = 0.045, 0.095

func drawMovingStory(seed uint64) story {
	r := rand.New(rand.NewPCG(seed, 88))
	m := &movingExits{sign: 1, from: oneOf(r, -1, 0.02, 0.02, 0.05, 9), tight: []int{0}, waits: []int{0}}
	s := story{seed: seed, book: oneOf(r, scriptBook, scriptBook, longBook, shortBook), moving: m}
	if s.book == shortBook {
		m.sign = -1
	}
	exits := func() settingValues {
		return settingValues{"stop_loss": oneOf(r, "0", "0.15"), "take_profit": oneOf(r, "0", "0.055", "0.055", "0.125"), "pause": "0s"}
	}
	s.minutes = []minute{{step: step{kind: startStep, settings: exits()}}}
	for n, price := 1, startPrice; n < storyMinutes; n++ {
		if r.IntN(3) == 0 {
			m.tight = append(m.tight, n)
		}
		if r.IntN(3) > 0 {
			m.waits = append(m.waits, n)
		}
		gaining := func(gains ...float64) float64 { return cents(price * (1 + m.sign*oneOf(r, gains...))) }
		stop, target := decimal.NewFromFloat(gaining(-0.018, -0.2)), decimal.NewFromFloat(gaining(0.052, 0.19))
		move := step{kind: moveStep, price: gaining(-0.07, -0.03, 0.004, 0.03, 0.03, 0.07)}
		touch := step{kind: touchStep, price: gaining(0.035, 0.08)}
		own := step{kind: controlStep, control: oneOf(r, control{stop: &stop}, control{target: &target})}
		rare := step{kind: oneOf(r, stopStep, haltStep, closeStep)}
		next := oneOf(r, move, move, move, move, move, touch, touch, own, step{kind: changeStep, settings: exits()}, rare)
		if next.kind == moveStep {
			price = next.price
		}
		s.minutes = append(s.minutes, minute{step: next})
	}
	return s
}

func (m *movingExits) source() string {
	list := func(minutes []int) string { return strings.ReplaceAll(fmt.Sprint(minutes), " ", ", ") }
	rules := "entry, exit, trail = n % 3 == 1, False, level"
	if m.sign < 0 {
		rules = "sell_short(n % 3 == 1, False, trail = level)"
	}
	return fmt.Sprintf(`timeframe, warmup, sign, n = 1, 2, %v, bar_index + 1 - %d
distance = where(n in %s, %v, %v)
level = where(sign * (position.price / position.entry - 1) > %v, position.price * (1 - sign * distance), 0)
exits(take_profit_unless = n in %s)
%s
`, m.sign, storyStart/exchange.Minute, list(m.tight), tightTrail, wideTrail, m.from, list(m.waits), rules)
}

// exitModel follows a story with movingExits. Its prices are negative for short positions, so higher is always better.
type exitModel struct {
	*movingExits
	minute             int
	settings           settingValues
	stopped, halted    bool
	price              float64
	entry              float64 // 0: it has no position
	ownStop, ownTarget float64 // infinite: none
	doubtful           bool    // a price was so near an exit that rounding decides
}

// model returns the state at the end of a minute.
func (s story) model(last int) *exitModel {
	m := &exitModel{movingExits: s.moving, settings: settingValues{}, price: s.moving.sign * startPrice}
	for n, next := range s.minutes[:last+1] {
		m.minute = n
		if m.entry == 0 && n%3 == 1 && !m.stopped && !m.halted {
			m.entry, m.ownStop, m.ownTarget = m.price, math.Inf(-1), math.Inf(1)
		}
		m.trade(m.price, true)
		m.take(next.step, s.isPerpetual())
		m.trade(m.price, true)
	}
	return m
}

func (m *exitModel) take(s step, perpetual bool) {
	switch s.kind {
	case startStep, changeStep:
		maps.Copy(m.settings, s.settings)
	case moveStep:
		m.price = m.sign * s.price
	case touchStep:
		m.trade(m.sign*s.price, perpetual) // it fills only a part of a limit order
	case controlStep:
		if s.control.stop != nil {
			m.ownStop = m.sign * s.control.stop.InexactFloat64()
		} else {
			m.ownTarget = m.sign * s.control.target.InexactFloat64()
		}
	case stopStep:
		m.stopped = true
	case haltStep:
		m.halted = true
	case dealStep, finishStep: // only stories of dca have these
	case closeStep:
		m.entry = 0
	case orderStep, cancelStep:
	}
}

// better moves a price in the position's favor by a fraction.
func better(price, fraction float64) float64 { return price + math.Abs(price)*fraction }

func (m *exitModel) trade(price float64, takesProfit bool) {
	if m.entry == 0 {
		return
	}
	distance := wideTrail
	if slices.Contains(m.tight, m.minute) {
		distance = tightTrail
	}
	if !m.stopped && price > better(m.entry, m.from) {
		m.ownStop = max(m.ownStop, better(price, -distance))
	}
	stop, target := m.exits()
	m.doubtful = m.doubtful || min(math.Abs(price-stop), math.Abs(price-target)) < 0.11
	if price <= stop || takesProfit && price >= target {
		m.entry = 0
	}
}

func (m *exitModel) withdraws() bool { return !m.stopped && slices.Contains(m.waits, m.minute) }

func (m *exitModel) exits() (stop, target float64) {
	distance := func(name string) float64 {
		fraction, _ := strconv.ParseFloat(m.settings[name], 64) // 0 if it is not set
		return cmp.Or(fraction, math.Inf(1))
	}
	stop = max(m.ownStop, better(m.entry, -distance("stop_loss")))
	if m.withdraws() {
		return stop, m.ownTarget
	}
	return stop, min(m.ownTarget, better(m.entry, distance("take_profit")))
}

// differsFromModel returns how the outcome of the current minute differs from the model's, or "".
func (r *storyRun) differsFromModel(o outcome) string {
	if r.story.moving == nil {
		return ""
	}
	m := r.story.model(len(r.outcomes))
	stop, target := m.exits()
	if r.story.isPerpetual() { // it has a margin stop, and no take-profit order
		stop, target = max(stop, better(m.entry, -0.5)), math.Inf(1)
	}
	rests := func(kind orderKind, price float64) bool {
		if math.IsInf(price, 0) {
			return o.quantityUpTo(kind, math.Inf(1)) == 0
		}
		return o.quantityAt(kind, m.sign*price) >= o.held-smallQuantity
	}
	switch holds := o.held > smallQuantity; {
	case m.doubtful:
		return ""
	case holds != (m.entry != 0):
		return fmt.Sprint("the model has a position: ", !holds)
	case holds && !rests(stopOrder, stop):
		return "the model has another stop"
	case holds && !rests(limitSale, target):
		return "the model has another take-profit"
	default:
		return ""
	}
}

func hasMovingExits(s story) bool { return s.moving != nil }

// withdraws reports whether the story's script has withdrawn the take-profit at the end of the minute.
func (m runMinute) withdraws() bool {
	return m.story.moving != nil && m.story.model(int(m.offset/exchange.Minute)).withdraws()
}

// missHigh leaves a brief high without an owner, unless it reaches a take-profit that only a node watches.
func (m runMinute) missHigh() {
	if m.step.kind == touchStep && (!m.story.isPerpetual() || m.withdraws() && !hasControl(m.story)) {
		m.at(9, m.kill)
	}
}
