package trader_test

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
)

// TestTwinsAgreeOnGridsAndEnds gives the usual stories a grid with buy_above, spacing and trail_up, or another strategy, and mostly a
// stop price or a take-profit price. Both twins could buy after the end alike, so each run is also judged by its storyEnd.
func TestTwinsAgreeOnGridsAndEnds(t *testing.T) { compareTwins(t, (*stories+3)/4, drawGridStory) }

func drawGridStory(seed uint64) story {
	r := rand.New(rand.NewPCG(seed, 140))
	book := oneOf(r, "grid", "grid", "grid", "grid", "dca", "naive", scriptBook)
	s := drawStory(4 * seed) // a story that TestTwinsAgree has without these settings, or a later one
	for s.book != book {
		s = drawStory(s.seed + 1)
	}
	s.seed, s.closesHolder = seed, true
	if book == "grid" {
		s.grid = drawGrid(r)
	}
	price := startPrice
	for n := range s.minutes {
		step := &s.minutes[n].step
		if step.kind == moveStep {
			price = step.price
		}
		if n == 0 || step.kind == changeStep && r.IntN(3) == 0 {
			step.settings = maps.Clone(step.settings)
			step.settings["stop_price"] = fmt.Sprint(cents(price * oneOf(r, 0, 0.825, 0.895, 0.945)))
			step.settings["take_profit_price"] = fmt.Sprint(cents(price * oneOf(r, 0, 0, 1.125, 1.205)))
		}
	}
	return s
}

func drawGrid(r *rand.Rand) strategy.Params {
	params := strategy.Params{"levels": d("4"), "buy_above": d(oneOf(r, "0", "1", "1")), "spacing": d(oneOf(r, "0", "1"))}
	if r.IntN(4) == 0 {
		params["width"], params["levels"] = d("0.19"), d("3") // so that no level is at the very price
		return params
	}
	params["lower"], params["upper"] = d("85"), d(oneOf(r, "106", "118"))
	params["trail_up"] = d(oneOf(r, "0", "1"))
	return params
}

// storyEnd follows the end of a book by the user's prices, the market's trades and the exchange's journal.
type storyEnd struct {
	reached bool
	heard   exchange.Micros // when a trade that reached a price came to an owner; 0: none has
	sent    map[string]int  // the orders that had left by then
}

// noteTrade returns the function to call when the trade comes to an owner.
func (r *storyRun) noteTrade(price float64) (arrived func()) {
	stop, target := r.given.number("stop_price"), r.given.number("take_profit_price")
	reaches := price <= stop || target > 0 && price >= target
	r.end.reached = r.end.reached || reaches
	return func() {
		if reaches && r.end.heard == 0 {
			r.end.heard, r.end.sent = r.now, maps.Clone(r.sent)
		}
	}
}

// endsAboveLimitSale reports whether a price passes a limit sale and reaches the take-profit price. If that sale filled only in part,
// the rest would be sold at the higher price of the market.
func (r *storyRun) endsAboveLimitSale(price float64) bool {
	target := r.given.number("take_profit_price")
	return target > 0 && price >= target && r.readExchange().quantityUpTo(limitSale, price) > 0
}

// judgeLatePurchase allows only the buy orders that had left when the owner heard of the end, and their fills until a cancellation
// can arrive. That may have to await the order's answer.
func (r *storyRun) judgeLatePurchase(e sim.JournalEntry) {
	if r.end.heard == 0 || e.Side != exchange.Buy {
		return
	}
	const jitter = second / 4
	switch {
	case e.Event == sim.JournalOrder && r.end.sent[e.ClientOrderID] == 0:
		r.faults = append(r.faults, "a buy order is sent after the end")
	case e.Event == sim.JournalFill && r.now > r.end.heard+3*r.oneWay+jitter:
		r.faults = append(r.faults, "a buy order fills after the end")
	}
}

// judgeEnd checks that a book that has ended has neither coins nor buy orders at the end of a minute.
func (r *storyRun) judgeEnd(o outcome) {
	switch {
	case !r.end.reached:
	case o.quantityUpTo(limitPurchase, math.Inf(1)) > 0:
		r.faults = append(r.faults, "a buy order rests after the end")
	case o.held > smallQuantity:
		r.faults = append(r.faults, "coins are held after the end")
	}
}
