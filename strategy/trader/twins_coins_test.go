package trader_test

import (
	"encoding/json"
	"math/rand/v2"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// TestTwinsAgreeOnOwnCoins lets stories of manual orders, dca and grids begin with the user's coins.
func TestTwinsAgreeOnOwnCoins(t *testing.T) { compareTwins(t, (*stories+3)/4, drawOwnStory) }

// savings are the coins that the user has before a story.
type savings struct {
	given strategy.Coins // none if the story begins with cash
	kept  float64        // no book may sell these
}

func (s savings) total() decimal.Decimal { return s.given.Quantity.Add(decimal.NewFromFloat(s.kept)) }

func drawOwnStory(seed uint64) story {
	r := rand.New(rand.NewPCG(seed, 154))
	s := drawStory(r.Uint64())
	for book := oneOf(r, "manual", "dca", "grid"); s.book != book; {
		s = drawStory(r.Uint64())
	}
	s.seed, s.closesHolder = seed, true
	switch {
	case s.book == "dca" && r.IntN(2) == 0:
		s = drawDealStory(seed)
	case s.book == "grid" && r.IntN(2) == 0:
		s.grid = drawGrid(r)
	}
	s.savings.kept = oneOf(r, 0.0, 5)
	s.savings.given = strategy.Coins{Quantity: d(oneOf(r, "1.5", "3", "4.5")), Price: d(oneOf(r, "0", "91.3", "98.7", "102.3", "126.1"))}
	if s.book == "grid" && s.grid["upper"].LessThan(d("110")) { // only one level is above the price
		s.savings.given.Quantity = d("1.5")
	}
	var parts int
	for n := range s.minutes {
		step := &s.minutes[n].step
		if step.control.share > 0 {
			parts++
		}
		// A small trade could sell what parts leave of a lot. Whether the grid then bids at its level, which is above the price, would
		// depend on whether the fill or the next trade comes first.
		if s.book == "grid" && parts > 0 && step.kind == touchStep && step.price > startPrice {
			step.kind = ""
		}
	}
	return s
}

// handOver does what the log does for a start with coins. The next owner finds their positions there.
func (r *storyRun) handOver(start step) {
	settings := r.settings // some twins give the exits later
	text, err := json.Marshal(start.settings)
	r.must(err)
	r.must(json.Unmarshal(text, &settings))
	market, coins := r.owner.Market(), r.story.savings.given
	market.Price, market.Budget = decimal.NewFromFloat(startPrice), settings.Budget
	adoption, err := r.definition.Adopt(&settings, market, coins, r.now)
	if err != nil { // an exit would sell at once, so the user leaves out the price
		coins.Price = decimal.Zero
		adoption, err = r.definition.Adopt(&settings, market, coins, r.now)
	}
	r.must(err)

	before := r.state.Totals
	r.state.Symbol, r.state.Book = r.symbol.Name, settings.Book
	r.state.Revision++
	r.owned = r.state.Adopt(&adoption, r.symbol.QuoteAsset, false)
	for _, p := range r.owned {
		r.positions[p.Number] = roundTrip(p)
	}
	r.must(r.rules.Adopt(r.now, market.Price, &before, &r.state.Totals, &r.bySymbol, map[string]*risk.Asset{"USDT": &r.byAsset}))
	r.paid = coins.Price.InexactFloat64()
	if r.paid == 0 {
		r.paid = startPrice
	}
	r.deal.take(coins.Quantity.InexactFloat64(), r.paid)
	r.setStatus(strategy.On)
	r.startOwner()
}

// ownedBy returns the quantity that the user has given to a position.
func (r *storyRun) ownedBy(number int64) float64 {
	at := slices.IndexFunc(r.owned, func(p *strategy.Position) bool { return p.Number == number })
	if at < 0 {
		return 0
	}
	return r.owned[at].Held.InexactFloat64()
}

// judgeSavings checks at the end of a minute that the user's other coins are there, and that the handover has caused no fill.
func (r *storyRun) judgeSavings(o outcome) {
	if r.owned == nil {
		return
	}
	if o.held < -1e-9 {
		r.faults = append(r.faults, "coins are sold that the book was not given")
	}
	for _, e := range r.filled {
		buysLevel := e.Side == exchange.Buy && r.story.grid["buy_above"].IsPositive()
		if len(r.outcomes) == 0 && !buysLevel {
			r.faults = append(r.faults, "the handover causes a fill")
		}
	}
}

// take begins a deal with the user's coins. Its safety orders share the rest of the budget.
func (m *dealModel) take(quantity, paid float64) {
	if m == nil {
		return
	}
	m.begin(startPrice)
	m.held, m.cost = quantity, quantity*paid
	share := (m.value("budget") - m.cost) / (m.value("budget") - m.firstPurchase())
	for leg, o := range m.orders {
		m.orders[leg] = plannedOrder{o.price, o.spend * share}
	}
}

// No trade follows within the first second.
func TestOwnCoinsBeyondTheTargetTrailAtOnce(t *testing.T) {
	s := story{book: "dca", minutes: []minute{startWith(settingValues{"stop_loss": "0.05"})}}
	s.deal = settingValues{"profit_target": "0.05", "trail": "0.04"}
	s.savings.given = strategy.Coins{Quantity: d("3"), Price: d("80")}
	var first outcome
	look := func(m runMinute) {
		m.at(10.1, func() { m.owner.SetPrice(m.now, m.now, 100e8) })
		m.at(11.5, func() { first = m.readExchange() })
	}
	tell(t, s, twin{minutes: 1, detour: detour{take: look}})
	if want := []openOrder{{stopOrder, 96, 3}}; !slices.Equal(first.orders, want) {
		t.Errorf("orders %v, want %v", first.orders, want)
	}
}
