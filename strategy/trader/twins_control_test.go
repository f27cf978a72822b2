package trader_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// These books open one position in a perpetual, and leave it to the exits and the user.
const (
	longBook  = "long"
	shortBook = "short"
)

func (s story) isPerpetual() bool { return s.book == longBook || s.book == shortBook }

func entersOnce(book string) *strategy.Definition {
	decide := func(in *strategy.Input) (plan strategy.Plan, _ error) {
		if in.Cash.IsZero() {
			plan.Orders = []strategy.TargetOrder{{Side: exchange.Buy, Short: book == shortBook, Spend: d("400")}}
		}
		return plan, nil
	}
	return &strategy.Definition{
		Name: book, Perpetuals: true, New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return planner(decide), nil },
	}
}

// control is a user's change of the first position that holds coins: a part, or else own prices.
type control struct {
	share        float64
	stop, target *decimal.Decimal
}

func (c control) String() string {
	if c.share > 0 {
		return fmt.Sprint("sell a share of ", c.share)
	}
	return fmt.Sprintf("own stop %v, own target %v", c.stop, c.target)
}

// withControls turns some changes of settings into controls, and gives manual purchases own prices. It leaves every fourth story as it is.
func (s story) withControls() story {
	r := rand.New(rand.NewPCG(s.seed, 87))
	if r.IntN(4) == 0 {
		return s
	}
	if storyParams[s.book] != nil && r.IntN(4) == 0 {
		s.book = oneOf(r, longBook, shortBook)
	}
	price := startPrice
	away := func(distances ...float64) *decimal.Decimal { // a distance of 0 removes the price
		distance := oneOf(r, distances...)
		if s.book == shortBook {
			distance = -distance
		}
		if distance == 0 {
			return new(decimal.Zero)
		}
		return new(decimal.NewFromFloat(cents(price * (1 + distance))))
	}
	for n := range s.minutes {
		switch next := &s.minutes[n].step; {
		case next.kind == moveStep:
			price = next.price
		case next.kind == orderStep && next.request.Side == exchange.Buy:
			next.request.Stop, next.request.Target = *away(0, -0.105, -0.16), *away(0, 0.052, 0.19)
		case next.kind != changeStep || r.IntN(3) == 0:
		case isStrategy(s) && r.IntN(8) == 0:
			*next = step{kind: stopStep}
		default:
			stop, target := away(0, -0.018, -0.052, -0.16), away(0, 0.018, 0.052, 0.19)
			*next = step{kind: controlStep, control: oneOf(r, control{share: 0.3}, control{share: 0.5}, control{share: 0.77},
				control{stop: stop}, control{target: target}, control{stop: stop, target: target})}
		}
	}
	return s
}

// asked is what the user has asked of a position.
type asked struct {
	parts        float64         // their total quantity
	reduced      exchange.Micros // when the first one was requested
	stop, target float64
}

// takeControl sends the user's request. Like a client, it repeats the request if the owner has changed before it was committed.
func (r *storyRun) takeControl(c control) {
	r.withOwner(func(b *Book) {
		open := r.shownPositions()
		if len(open) == 0 {
			return
		}
		number, held := open[0].Number, open[0].Held
		send := func(b *Book) error { return b.SetOwnExits(r.now, number, c.stop, c.target) }
		if keep := held.Sub(held.Mul(decimal.NewFromFloat(c.share))); c.share > 0 {
			send = func(b *Book) error { return b.ReducePosition(r.now, number, keep) }
		}
		r.reasons++
		if err := send(b); err != nil {
			r.show(err.Error(), 0) // both runs must refuse the request
			return
		}
		r.noteAsked(number, c, held.InexactFloat64())
		r.repeatControl = func() {
			r.withOwner(func(b *Book) { _ = send(b) }) // the position may have ended
		}
		revision := r.state.Revision
		r.after(second, func() {
			if r.owner != b && r.state.Revision == revision {
				r.repeatControl()
			}
		})
	})
}

func (r *storyRun) noteAsked(number int64, c control, held float64) {
	w := r.asked[number]
	w.parts += c.share * held
	if c.share > 0 && w.reduced == 0 {
		w.reduced = r.now
	}
	if c.stop != nil {
		w.stop = c.stop.InexactFloat64()
	}
	if c.target != nil {
		w.target = c.target.InexactFloat64()
	}
	r.asked[number] = w
}

// repeatRequest sends the minute's control again, while it is carried out or afterwards.
func (m runMinute) repeatRequest() {
	m.at(0, func() { m.repeatControl = func() {} })
	m.at([]float64{9.01, 9.3, 22}[m.variant%3], func() { m.repeatControl() })
}

func hasControl(s story) bool {
	return slices.ContainsFunc(s.minutes, func(m minute) bool { return m.step.isControl() })
}

// unmetRequest compares the user's requests with the exchange's journal and orders. It returns the first fault, or "". A request may wait
// while the user sees an excuse.
func (r *storyRun) unmetRequest(excused difference) string {
	for number, w := range r.asked {
		var parts, stopped, offered float64
		held := r.ownedBy(number)
		for _, e := range r.filled {
			switch id, _ := trader.ParseOrderID(e.ClientOrderID); {
			case id.Number != number:
			case id.Side == exchange.Buy && w.reduced != 0 && e.Time > w.reduced+10*second:
				return "a position buys after a part"
			case id.Side == exchange.Buy:
				held += e.Quantity.InexactFloat64()
			case id.Leg == strategy.PartLeg:
				held, parts = held-e.Quantity.InexactFloat64(), parts+e.Quantity.InexactFloat64()
			default:
				held -= e.Quantity.InexactFloat64()
			}
		}
		for _, o := range r.openOrders() {
			rest, beyond := o.OriginalQuantity.Sub(o.ExecutedQuantity).InexactFloat64(), o.StopPrice.InexactFloat64()/w.stop-1
			switch id, _ := trader.ParseOrderID(o.ClientID); {
			case id.Number != number || id.Side == exchange.Buy:
			case o.StopPrice.IsZero():
				if o.Price.InexactFloat64() <= w.target*(1+priceTolerance) {
					offered += rest
				}
			case math.Abs(beyond) <= priceTolerance || beyond > 0 == (o.Side == exchange.Sell):
				stopped += rest
			}
		}
		account := r.readExchange()
		least := held - smallQuantity
		stopCanRest := account.stops() < r.symbol.Filters.MaxNumAlgoOrders && account.quantityAt(limitSale, r.level) == 0
		targetCanRest := r.story.book != scriptBook && !r.story.isPerpetual() // a script can replace the target
		lacksStop, lacksTarget := w.stop > 0 && stopped < least, w.target > 0 && offered < least
		switch {
		case parts > w.parts+1e-9:
			return "parts exceed the requests"
		case least <= 0:
		case parts < w.parts-smallQuantity && !excused.has(otherSales):
			return "a part is not sold"
		case lacksStop && stopCanRest && !excused.has(missingStop):
			return "the user's stop does not rest"
		case lacksTarget && targetCanRest && !excused.has(otherSellOrders):
			return "the user's target does not rest"
		}
	}
	return ""
}
