package trader_test

import (
	"math"
	"slices"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

const (
	fee    = 0.001
	noSale = math.MaxFloat64
)

// page is what a strategy's page in docs/strategies says about its default parameters. It uses none of the strategy's code.
type page interface {
	// checkPurchase checks a buy order when the exchange accepts it.
	checkPurchase(r *pageRun, h *holding, o *journalOrder)
	// checkPlan checks that no purchase or market sale is missing.
	checkPlan(r *pageRun)
	// salePrice returns the price of the limit sale, or noSale.
	salePrice(r *pageRun, h *holding) float64
	// lastShare returns the last purchase's share of the budget.
	lastShare() float64
}

func newPages() map[string]page {
	rises := func(closes []float64) bool { return ema(closes, 12) > ema(closes, 26) }
	return map[string]page{
		"dca": &dcaPage{added: make(map[*holding][]plannedOrder)}, "naive": naivePage{}, "grid": &gridPage{sales: make(map[*holding]float64)},
		"trend": &signalPage{buys: rises, sells: func(closes []float64) bool { return !rises(closes) }},
		"reversion": &signalPage{
			buys:  func(closes []float64) bool { return rsi(closes, 14) < 30 },
			sells: func(closes []float64) bool { return rsi(closes, 14) > 70 },
		},
	}
}

type dcaPage struct {
	added   map[*holding][]plannedOrder
	last    *holding // the deal that was open when the user let the strategy finish, or nil
	doubled bool     // the budget
}

// dcaOrders is the page's table, with amounts as multiples of the first purchase.
var dcaOrders = []struct{ below, parts float64 }{{0, 1}, {0.01, 1}, {0.025, 1.5}, {0.0475, 2.25}, {0.08125, 3.375}, {0.131875, 5.0625}}

const dcaParts = 14.1875

// command sometimes changes the budget, adds funds or lets the strategy finish. It starts a strategy that has finished.
func (p *dcaPage) command(r *pageRun) {
	open, choice := r.open(), r.draw.IntN(20)
	switch {
	case p.last != nil && p.last.ended:
		p.last = nil
		r.configure(func(s *strategy.Settings) { s.SetStatus(strategy.Newest, strategy.On, "") })
	case len(open) != 1 || choice > 2:
		return
	case choice == 0:
		p.last = open[0]
		r.configure(func(s *strategy.Settings) { s.SetStatus(strategy.Newest, strategy.Shutdown, "") })
	case choice == 1:
		factor := map[bool]string{false: "2", true: "0.5"}[p.doubled]
		p.doubled, r.formerBudget = !p.doubled, decimal.Max(r.formerBudget, r.settings.Budget)
		r.configure(func(s *strategy.Settings) { s.Budget = s.Budget.Mul(d(factor)) })
		r.budget = r.settings.Budget.InexactFloat64()
	default:
		p.addFunds(r, open[0])
	}
	r.settle()
}

func (p *dcaPage) addFunds(r *pageRun, h *holding) {
	funds := plannedOrder{r.floor(0.99 * r.level), math.Ceil(r.budget / 4)}
	err := dealChange{spend: funds.spend, price: funds.price}.apply(r.owner, r.now, h.number, "")
	if err != nil {
		if funds.price > r.stopLoss(h)+r.tick && r.settings.TrailingStop.IsZero() {
			r.fail("position %d gets no funds at %v: %v", h.number, funds.price, err)
		}
		return
	}
	r.note("user: adds %v", funds)
	r.reasons++
	r.formerBudget = decimal.Max(r.formerBudget, r.settings.Budget).Add(decimal.NewFromFloat(funds.spend))
	p.added[h] = append(p.added[h], funds)
	r.perform()
}

// orders returns the purchases of a deal by leg.
func (p *dcaPage) orders(h *holding) map[int]plannedOrder {
	all := make(map[int]plannedOrder)
	for leg, row := range dcaOrders {
		all[leg] = plannedOrder{h.entry * (1 - row.below), h.budget * row.parts / dcaParts}
	}
	for n, funds := range p.added[h] {
		all[strategy.FirstAddedLeg+n] = funds
	}
	return all
}

func (p *dcaPage) checkPurchase(r *pageRun, h *holding, o *journalOrder) {
	if p.last != nil && h != p.last {
		r.fail("position %d begins while the strategy finishes", h.number)
	}
	if want := p.orders(h)[o.leg].price; !r.near(o.price, want, 0) {
		r.fail("safety order %d is a %v, want the price %.8g", o.leg, o, want)
	}
}

func (p *dcaPage) checkPlan(r *pageRun) {
	open := r.open()
	if len(open) == 0 && p.last != nil {
		return
	}
	if len(open) != 1 {
		r.fail("%d positions are open, want one", len(open))
		return
	}
	h := open[0]
	for leg, planned := range p.orders(h) {
		got, want, price := h.spent[leg], planned.spend, planned.price
		for _, o := range h.resting(limitPurchase) {
			if o.leg == leg {
				got += o.price * o.quantity
			}
		}
		if restTooSmall := got > 0 && got < want && !r.canSell((want-got)/price, price); !restTooSmall {
			r.checkAmount(h, got, want)
		}
	}
}

func (*dcaPage) salePrice(_ *pageRun, h *holding) float64 {
	return h.average * 1.01 / (1 - fee) / (1 - fee)
}

func (*dcaPage) lastShare() float64 { return dcaOrders[5].parts / dcaParts }

type naivePage struct{}

func (naivePage) checkPurchase(r *pageRun, h *holding, o *journalOrder) {
	if !slices.ContainsFunc(r.recent, func(price float64) bool { return r.near(o.price, price*0.9999, 0) }) {
		r.fail("position %d has a %v, want a price 0.01 %% below the market", h.number, o)
	}
	r.checkAmount(h, o.price*o.quantity, r.budget/5)
}

func (naivePage) checkPlan(r *pageRun) {
	var entries []float64
	for _, h := range r.open() {
		entries = append(entries, h.entry)
	}
	slices.Sort(entries)
	spent := len(entries) == 5 || r.dustTakesBudget(5-len(entries))
	if n := len(entries); n == 0 || n > 5 {
		r.fail("%d positions are open, want 1 to 5", n)
	} else if !spent && r.level < entries[0]*0.999-r.tick {
		r.fail("positions at %v, want another one at %v", entries, r.level)
	}
	for i := 1; i < len(entries); i++ {
		if entries[i]/entries[i-1] < 1.001-1e-9 {
			r.fail("positions at %v, want them 0.1 %% apart", entries)
		}
	}
}

func (naivePage) salePrice(_ *pageRun, h *holding) float64 {
	return h.entry * 1.002 * (1 + fee) * (1 + fee)
}

func (naivePage) lastShare() float64 { return 0.2 }

type gridPage struct {
	middle float64
	sales  map[*holding]float64
}

func gridLevel(r *pageRun, middle float64, n int) float64 {
	return r.floor(middle*0.9) + float64(n)*r.floor(middle*0.02)
}

func (g *gridPage) isOutside(price float64) bool { return math.Abs(price-g.middle) > 0.1*g.middle }

func (g *gridPage) checkPurchase(r *pageRun, h *holding, o *journalOrder) {
	fits := func(middle float64) bool { return math.Abs(o.price-gridLevel(r, middle, h.lot%10)) < r.tick/2 }
	if !fits(g.middle) {
		at := slices.IndexFunc(r.recent, func(price float64) bool { return g.isOutside(price) && fits(price) })
		if at < 0 || slices.ContainsFunc(r.open(), r.hasCoins) {
			r.fail("position %d has a %v, want a level of the grid around %v", h.number, o, g.middle)
			return
		}
		g.middle = r.recent[at]
	}
	g.sales[h] = gridLevel(r, g.middle, h.lot%10+1)
	r.checkAmount(h, o.price*o.quantity, r.budget/10)
}

func (g *gridPage) checkPlan(r *pageRun) {
	open := r.open()
	if g.isOutside(r.level) && !slices.ContainsFunc(open, func(h *holding) bool { return h.bought > 0 }) {
		r.fail("the grid around %v has not followed the price to %v", g.middle, r.level)
	}
	if len(open) < 10 && r.dustTakesBudget(10-len(open)) {
		return
	}
	for n := 0; n < 10 && gridLevel(r, g.middle, n) < r.level-r.tick/2; n++ {
		if !slices.ContainsFunc(open, func(h *holding) bool { return h.lot%10 == n }) {
			r.fail("level %d has neither a buy order nor coins", n)
		}
	}
}

func (g *gridPage) salePrice(_ *pageRun, h *holding) float64 { return g.sales[h] }

func (*gridPage) lastShare() float64 { return 0.1 }

// signalPage buys once in the candle after buys has become true, and sells while sells is true.
type signalPage struct {
	buys, sells func(closes []float64) bool
}

func (s *signalPage) isDue(r *pageRun) bool {
	closes := r.closed()
	return r.heldIn < len(closes) && s.buys(closes) && !s.buys(closes[:len(closes)-1])
}

func (s *signalPage) checkPurchase(r *pageRun, h *holding, o *journalOrder) {
	if !s.isDue(r) || o.price != 0 {
		r.fail("position %d has a %v, want only one market order after a crossing", h.number, o)
	}
}

func (s *signalPage) checkPlan(r *pageRun) {
	for _, h := range r.open() {
		r.heldIn = len(r.closed())
		r.checkAmount(h, h.spent[0], r.budget)
		if r.hasCoins(h) && s.sells(r.closed()) {
			r.fail("position %d is not sold at its signal", h.number)
		}
	}
	if s.isDue(r) && !r.dustTakesBudget(1) {
		r.fail("nothing is bought after a crossing")
	}
}

func (*signalPage) salePrice(*pageRun, *holding) float64 { return noSale }

func (*signalPage) lastShare() float64 { return 1 }

func ema(closes []float64, period float64) float64 {
	average := closes[0]
	for _, price := range closes {
		average += (price - average) * (2 / (period + 1))
	}
	return average
}

func rsi(closes []float64, period float64) float64 {
	var up, down float64
	for i, price := range closes[1:] {
		up += (max(price-closes[i], 0) - up) / period
		down += (max(closes[i]-price, 0) - down) / period
	}
	return 100 * up / (up + down)
}
