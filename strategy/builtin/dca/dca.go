// Package dca buys at the market price and, while the price falls, further amounts below it. It sells
// everything above the average price.
package dca

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Definition defines the strategy.
var Definition = strategy.Definition{
	Name:    "dca",
	Summary: "Buys more while the price falls, and sells everything above the average price",
	Params: []strategy.Param{
		{Name: "safety_orders", Unit: strategy.Count, Default: decimal.New(5, 0), Low: decimal.New(1, 0), High: decimal.New(20, 0),
			Help: "number of orders below the first purchase"},
		{Name: "deviation", Unit: strategy.Fraction, Default: decimal.New(1, -2), Low: decimal.New(1, -3), High: decimal.New(5, -1),
			Help: "distance of the first safety order from the price of the first purchase"},
		{Name: "step_scale", Unit: strategy.Number, Default: decimal.New(15, -1), Low: decimal.New(5, -1), High: decimal.New(5, 0),
			Help: "factor from each distance between two safety orders to the next"},
		{Name: "volume_scale", Unit: strategy.Number, Default: decimal.New(15, -1), Low: decimal.New(1, 0), High: decimal.New(5, 0),
			Help: "factor from the amount of each safety order to the next"},
		{Name: "profit_target", Unit: strategy.Fraction, Default: decimal.New(1, -2), Low: decimal.New(1, -3), High: decimal.New(1, 0),
			Help: "profit after fees, from the average price"},
	},
	New:            newDCA,
	OwnSale:        strategy.SaleAtProfitTarget,
	SafetyOrders:   true,
	FixedBuyPrices: true,
}

// safetyOrder is a purchase below the first one.
type safetyOrder struct {
	price decimal.Decimal // as a fraction of the price of the first purchase
	part  decimal.Decimal // as a multiple of the first purchase
	spend decimal.Decimal // in the quote asset
}

type dca struct {
	parts        decimal.Decimal // the budget as a multiple of the first purchase
	market       strategy.Market
	first        decimal.Decimal // amount of the first purchase, in the quote asset
	safetyOrders []safetyOrder
	target       decimal.Decimal // average price × target is to be received after fees
}

func newDCA(m strategy.Market, p strategy.Params) (strategy.Strategy, error) {
	one := decimal.New(1, 0)
	s := &dca{market: m, target: one.Add(p["profit_target"])}
	// The first purchase has the same amount as the first safety order.
	price, distance := one, p["deviation"]
	parts, part := one, one // of the budget, in units of the first purchase
	for range p.Int("safety_orders") {
		price = price.Sub(distance)
		s.safetyOrders = append(s.safetyOrders, safetyOrder{price: price, part: part})
		distance = distance.Mul(p["step_scale"]).Round(places)
		parts, part = parts.Add(part), part.Mul(p["volume_scale"]).Round(places)
	}
	if price.Sign() <= 0 {
		return nil, fmt.Errorf("deviation %s: the last safety order would be %s %% below the first purchase: want a lower deviation or step_scale, or fewer safety_orders",
			p["deviation"], one.Sub(price).Shift(2).Round(0))
	}
	if err := m.CheckBudget(parts); err != nil {
		return nil, fmt.Errorf("%w, a lower volume_scale or fewer safety_orders", err)
	}
	s.parts = parts
	s.SetBudget(m.Budget)
	return s, nil
}

// places is the number of decimal places of amounts and fractions.
const places = 16

// SetBudget implements strategy.Resizer.
func (s *dca) SetBudget(budget decimal.Decimal) {
	s.first, _ = budget.QuoRem(s.parts, places)
	for i := range s.safetyOrders {
		s.safetyOrders[i].spend = s.safetyOrders[i].part.Mul(s.first)
	}
}

// Decide implements strategy.Strategy.
func (s *dca) Decide(in *strategy.Input) (strategy.Plan, error) {
	p := in.Position(0)
	first := p.Last(exchange.Buy, 0)
	if p == nil || p.Bought.IsZero() || first.Live() {
		return strategy.Plan{Orders: []strategy.TargetOrder{{Side: exchange.Buy, Spend: s.first}}}, nil
	}
	if p.Sold.Sign() > 0 && !s.market.Symbol.Sellable(p.Held, decimal.Max(in.Price, p.AveragePrice())) {
		// Only dust is left. This plan cancels all orders, so that the next position can start. An empty plan would keep the sale.
		return strategy.Plan{Orders: []strategy.TargetOrder{{Side: exchange.Buy, Keep: true}}}, nil
	}
	orders := make([]strategy.TargetOrder, 0, 1+len(s.safetyOrders))
	orders = append(orders, strategy.TargetOrder{Side: exchange.Sell, Price: s.market.MinSellPrice(p.HeldPrice().Mul(s.target))})
	if p.Reduced() {
		return strategy.Plan{Orders: orders}, nil // a position of which the user has sold a part buys nothing more
	}
	start := p.HeldPrice()
	if first != nil && first.ExecutedQuantity.Sign() > 0 {
		start = first.QuoteQuantity.DivRound(first.ExecutedQuantity, places)
	}
	for i, o := range s.safetyOrders {
		orders = append(orders, strategy.TargetOrder{Side: exchange.Buy, Leg: 1 + i, Price: start.Mul(o.price), Spend: o.spend})
	}
	return strategy.Plan{Orders: orders}, nil
}

// Explain implements strategy.Explainer.
func (s *dca) Explain(in *strategy.Input, _ strategy.Plan) strategy.Explanation {
	p := in.Position(0)
	if p == nil || p.Bought.IsZero() {
		first := strategy.AmountTerm("first purchase in "+s.market.Symbol.QuoteAsset, s.first)
		first.Detail = "a position starts whenever nothing is held"
		return strategy.Explanation{Entry: []strategy.Term{first}}
	}
	target := p.HeldPrice().Mul(s.target)
	return strategy.Explanation{Exit: []strategy.Term{
		strategy.AmountTerm("average price", p.HeldPrice()), strategy.AmountTerm("with profit_target", target),
		strategy.AmountTerm("with fees", s.market.MinSellPrice(target)),
	}}
}
