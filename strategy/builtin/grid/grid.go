// Package grid buys at evenly spaced prices and sells each purchase one level higher.
package grid

import (
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Definition defines the strategy.
var Definition = strategy.Definition{
	Name:    "grid",
	Summary: "Buys at evenly spaced prices below the current one, and sells each purchase one level higher",
	Params: []strategy.Param{
		{Name: "lower", Unit: strategy.Price, High: decimal.New(1, 9),
			Help: "lowest price to buy at; 0: chosen with width"},
		{Name: "upper", Unit: strategy.Price, High: decimal.New(1, 9),
			Help: "highest price to sell at; 0: chosen with width"},
		{Name: "width", Unit: strategy.Fraction, Default: decimal.New(1, -1), Low: decimal.New(1, -3), High: decimal.New(9, -1),
			Help: "without lower and upper: how far the grid extends from the price in each direction"},
		{Name: "levels", Unit: strategy.Count, Default: decimal.New(10, 0), Low: decimal.New(2, 0), High: decimal.New(maxLevels, 0),
			Help: "number of prices to buy at; each gets an equal part of the budget"},
	},
	New:            newGrid,
	OwnSale:        ownSale,
	DecodeMemory:   strategy.DecodeMemory[decimal.Decimal],
	FixedBuyPrices: true,
}

// grid is the strategy. Its memory is the price in the middle of a range that was not given.
type grid struct {
	market              strategy.Market
	lower, upper, width decimal.Decimal
	levels              int
	spend               decimal.Decimal // by a position, in the quote asset
}

func newGrid(m strategy.Market, p strategy.Params) (strategy.Strategy, error) {
	g := &grid{market: m, lower: p["lower"], upper: p["upper"], width: p["width"], levels: p.Int("levels")}
	g.SetBudget(m.Budget)
	if !g.lower.LessThan(g.upper) && !g.follows() || g.lower.IsZero() != g.upper.IsZero() {
		return nil, fmt.Errorf("lower %s, upper %s: want two prices, the lower one first, or 0 for both", g.lower, g.upper)
	}
	if m.Price.IsZero() {
		return g, nil
	}
	if err := m.CheckBudget(p["levels"]); err != nil {
		return nil, fmt.Errorf("%w, or fewer levels", err)
	}
	lower, step, _ := g.prices(m.Price)
	if err := g.check(lower, step); err != nil {
		return nil, err
	}
	if highest := lower.Add(step.Mul(p["levels"])); highest.LessThan(m.MinSellPrice(highest.Sub(step))) {
		return nil, g.tooClose(step)
	}
	return g, nil
}

// ownSale implements strategy.Definition.OwnSale. The lowest level needs the largest rise, and the highest level the smallest.
func ownSale(p strategy.Params, _ decimal.Decimal) strategy.OwnSale {
	one := decimal.New(1, 0)
	lower, upper := p["lower"], p["upper"]
	if lower.IsZero() || !lower.LessThan(upper) {
		lower, upper = one.Sub(p["width"]), one.Add(p["width"])
	}
	span := upper.Sub(lower)
	levelsFor := func(rise decimal.Decimal) decimal.Decimal {
		return span.Mul(one.Add(rise)).Div(upper.Mul(rise)).Truncate(0)
	}
	return strategy.OwnSale{Rise: span.Div(lower.Mul(p["levels"])), Param: "levels", ValueFor: levelsFor}
}

// check returns an error if rounding leaves no levels. This can happen at any time, since prices and ticks change.
func (g *grid) check(lower, step decimal.Decimal) error {
	switch {
	case lower.Sign() <= 0:
		return fmt.Errorf("the lowest level would be at a price of 0 %s: want a higher lower or a smaller width", g.market.Symbol.QuoteAsset)
	case step.Sign() <= 0:
		return g.tooClose(step)
	default:
		return nil
	}
}

func (g *grid) tooClose(step decimal.Decimal) error {
	return fmt.Errorf("levels %d: the distance between them, %s %s, does not cover the fees: want fewer levels or a wider range",
		g.levels, step, g.market.Symbol.QuoteAsset)
}

// follows reports whether the range is chosen by the strategy.
func (g *grid) follows() bool { return g.lower.IsZero() && g.upper.IsZero() }

// prices returns the lowest price to buy at, the distance between the levels, and the upper end of the
// range, which rounding can keep the levels from reaching. middle is the middle of a range that was not given.
func (g *grid) prices(middle decimal.Decimal) (lower, step, upper decimal.Decimal) {
	lower, upper = g.lower, g.upper
	if g.follows() {
		margin := middle.Mul(g.width)
		lower, upper = middle.Sub(margin), middle.Add(margin)
	}
	symbol := &g.market.Symbol
	return symbol.FloorPrice(lower), symbol.FloorPrice(upper.Sub(lower).Div(decimal.NewFromInt(int64(g.levels)))), upper
}

// SetBudget implements strategy.Resizer.
func (g *grid) SetBudget(budget decimal.Decimal) {
	g.spend, _ = budget.QuoRem(decimal.NewFromInt(int64(g.levels)), 16)
}

// Decide implements strategy.Strategy.
func (g *grid) Decide(in *strategy.Input) (strategy.Plan, error) {
	middle, _ := in.Memory.(decimal.Decimal)
	plan := strategy.Plan{Orders: make([]strategy.TargetOrder, 0, g.levels), Memory: in.Memory}
	if g.follows() && middle.IsZero() { // also with positions, if the range was given before
		middle = in.Price
		plan.Memory = middle
	}
	lower, step, upper := g.prices(middle)
	if g.follows() && !slices.ContainsFunc(in.Positions, func(p *strategy.Position) bool { return p.Bought.Sign() > 0 }) {
		awaitsFill := func(p *strategy.Position) bool { // the price can pass an order before its fill is reported
			buy := p.Last(exchange.Buy, 0)
			return buy.Live() && buy.Price.GreaterThan(in.Price)
		}
		if in.Price.LessThan(lower) && !slices.ContainsFunc(in.Positions, awaitsFill) || in.Price.GreaterThan(upper) {
			lower, step, upper = g.prices(in.Price)
			plan.Memory = in.Price
		}
		plan.Wake = strategy.Wake{Below: lower, Above: upper}
	}
	for _, p := range in.Positions {
		if g.sells(p) {
			price := decimal.Max(p.BuyPrice().Add(step), g.market.MinSellPrice(p.BuyPrice()))
			price = g.market.SellablePrice(p, in.Remainder, price)
			plan.Orders = append(plan.Orders, strategy.TargetOrder{Lot: p.Lot, Side: exchange.Sell, Price: price})
		}
	}
	if err := g.check(lower, step); err != nil {
		if len(in.Positions) > 0 {
			err = nil // they are sold, and their buy orders cancelled
		}
		return plan, err
	}
	g.planPurchases(in, &plan, lower, step)
	return plan, nil
}

// sells reports whether a position should have a sell order. A partly filled purchase gets one as soon as it is large enough.
func (g *grid) sells(p *strategy.Position) bool {
	if p.Bought.IsZero() {
		return false
	}
	return hasBought(p) || p.Sold.Sign() > 0 || g.market.Symbol.Sellable(p.Held, p.BuyPrice())
}

// hasBought reports whether a position has bought all that it will. p may be nil.
func hasBought(p *strategy.Position) bool {
	return p != nil && p.Bought.Sign() > 0 && !p.Last(exchange.Buy, 0).Live()
}

// Explain implements strategy.Explainer.
func (g *grid) Explain(_ *strategy.Input, plan strategy.Plan) strategy.Explanation {
	middle, _ := plan.Memory.(decimal.Decimal)
	lower, step, upper := g.prices(middle)
	e := strategy.Explanation{
		Entry:  []strategy.Term{strategy.AmountTerm("lower", lower), strategy.AmountTerm("upper", upper)},
		Common: []strategy.Term{strategy.AmountTerm("level distance", step)},
	}
	if above := plan.Wake.Above; above.Equal(upper) {
		e.Waiting = fmt.Sprintf("a price above %s to move the grid", g.market.Symbol.FloorPrice(above))
	} else if above.Sign() > 0 {
		e.Waiting = fmt.Sprintf("a price above %s to place a buy order at that level", above)
	}
	return e
}
