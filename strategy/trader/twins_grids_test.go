package trader_test

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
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

// TestTwinsAgreeOnChangedGrids changes the levels of a grid that holds lots. judgeGridSales checks each run.
func TestTwinsAgreeOnChangedGrids(t *testing.T) {
	compareTwins(t, (*stories+9)/10, drawChangedGridStory)
}

func drawChangedGridStory(seed uint64) story {
	r := rand.New(rand.NewPCG(seed, 148))
	s := story{seed: seed, book: "grid", grid: drawGrid(r)}
	s.grid["levels"] = d("3") // with odd numbers, no sale is halfway between two new lines, where rounding decides on its level
	price := cents(startPrice * 0.91)
	s.minutes = []minute{startWith(settingValues{"stop_loss": oneOf(r, "0", "0.15")}), moveTo(price)}
	for len(s.minutes)+2 <= storyMinutes {
		change := oneOf(r, settingValues{"levels": "5"}, settingValues{"levels": "3"}, settingValues{"buy_above": "0"})
		price = cents(price * oneOf(r, 0.93, 0.97, 1.03, 1.07))
		s.minutes = append(s.minutes, changeTo(change), moveTo(price))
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

// trailsFurther reports whether a symbol's tick lets a price of the story pass more lines of an arithmetic grid with trail_up.
func (s story) trailsFurther(symbol *exchange.Symbol) bool {
	if !s.grid["trail_up"].IsPositive() || s.grid["spacing"].IsPositive() {
		return false
	}
	distance := s.grid["upper"].Sub(s.grid["lower"]).Div(s.grid["levels"])
	return slices.ContainsFunc(s.minutes, func(m minute) bool {
		rise := m.step.price - s.grid["lower"].InexactFloat64()
		passed := math.Ceil(rise / distance.InexactFloat64())
		return m.step.price > s.grid["upper"].InexactFloat64() && math.Ceil(rise/symbol.FloorPrice(distance).InexactFloat64()) > passed
	})
}

// noteGridRange is called before a stop, and returns the function to call before the next start. That checks that a grid has
// forgotten its range exactly if it has no lots. It then gives the range back, so that the twin must still agree with its story.
func (r *storyRun) noteGridRange() (restore func()) {
	if r.story.book != "grid" {
		return func() {}
	}
	before := r.owner.Memory()
	return func() {
		want := before
		if len(r.owner.Positions()) == 0 {
			want = nil
		}
		if r.owner.Memory() != want {
			r.faults = append(r.faults, "a stopped grid remembers the wrong range")
		}
		r.owner.SetMemory(before)
	}
}

// judgeGridSales checks at the end of a minute that each lot of a grid has the sale that it had before. A take-profit can lower it.
func (r *storyRun) judgeGridSales() {
	hasTakeProfit := r.given.number("take_profit") > 0 || r.given["take_profit_table"] != ""
	if r.story.book != "grid" || hasTakeProfit || hasControl(r.story) {
		return
	}
	for _, o := range r.openOrders() {
		id, err := trader.ParseOrderID(o.ClientID)
		r.must(err)
		isSmall := o.OriginalQuantity.InexactFloat64() < smallQuantity // its price is that of the minimum order
		if o.Side == exchange.Buy || id.Leg != 0 || isSmall {
			continue
		}
		price := o.Price.InexactFloat64()
		first := cmp.Or(r.gridSales[id.Number], price)
		r.gridSales[id.Number] = first
		if math.Abs(price-first) > priceTolerance*first {
			r.faults = append(r.faults, "the sale of a lot has moved")
		}
	}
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
