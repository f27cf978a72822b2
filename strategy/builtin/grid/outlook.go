package grid

import (
	"errors"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Outlook is what a grid on a perpetual buys, earns and loses if the price moves steadily to its stop, with the position that it holds.
// Quantities are in the base asset. Amounts are in the quote asset, and include the taker's fee, but neither funding nor slippage.
type Outlook struct {
	strategy.Terms
	// The price at the start.
	Price decimal.Decimal `json:"price"`
	// The prices of the levels and the far end of the range, lowest first.
	Lines []decimal.Decimal `json:"lines"`
	// The quantity of a level.
	Lot decimal.Decimal `json:"lot"`
	// What the grid holds already. Missing if it holds nothing.
	Held decimal.Decimal `json:"held,omitzero"`
	// Whether the grid first closes that position, because it has another leverage or direction.
	Reopens bool `json:"reopens,omitempty"`
	// The first entry, which is for the levels that the price has passed. It has no lots if there are none, or the grid holds something.
	First HeldLots `json:"first"`
	// The position at the stop: after the last level, or what a stopped or finishing grid holds.
	Full HeldLots `json:"full"`
	// The stop price, or the nearer stop of the position that a stopped or finishing grid holds.
	Stop decimal.Decimal `json:"stop"`
	// What the stop loses, counted from the average price of the position.
	Loss decimal.Decimal `json:"loss"`
	// The liquidation price after the last level. Missing if no price liquidates the position.
	Liquidation decimal.Decimal `json:"liquidation,omitzero"`
	// The smallest profit of a level's round trip.
	LeastProfit decimal.Decimal `json:"least_profit"`
	// The largest such profit.
	MostProfit decimal.Decimal `json:"most_profit"`
}

// HeldLots is the position of a grid on a perpetual at one time.
type HeldLots struct {
	Lots     int             `json:"lots"`
	Quantity decimal.Decimal `json:"quantity"` // in the base asset
	Margin   decimal.Decimal `json:"margin"`   // in the quote asset
}

// OutlookOf returns the outlook of Long or Short with some settings, or the error that a start would get. The market's Budget is
// the present one. stored is the memory of a running grid, which keeps its lot unless the settings resize it, and may be empty.
// held is its position, or nil.
func OutlookOf(d *strategy.Definition, m strategy.Market, s *strategy.Settings, stored []byte, held *strategy.Position) (Outlook, error) {
	if m.Price.Sign() <= 0 {
		return Outlook{}, errors.New("the symbol has no price")
	}
	params, err := d.Complete(s.Params)
	if err != nil {
		return Outlook{}, err
	}
	m.GivenBudget, m.Leverage = s.Budget, s.Leverage
	g, err := newContracts(m, params, d.Direction())
	if err != nil {
		return Outlook{}, err
	}
	if err := d.CheckMarket(&m.Symbol, s); err != nil {
		return Outlook{}, err
	}
	if err := s.CheckEnd(g.Terms, m.Price); err != nil {
		return Outlook{}, err
	}
	memory, _ := d.DecodeMemory(stored) // another strategy's counts as none
	if held == nil {
		held = new(strategy.Position)
	}
	kept, _ := g.recall(memory, held, s.Status == strategy.On)
	g.lot = kept.Lot
	return g.outlook(m, s, *held), nil
}

// outlook follows a position from the market's price to its stop. p holds nothing before a start.
func (g *contracts) outlook(m strategy.Market, s *strategy.Settings, p strategy.Position) Outlook {
	o := Outlook{Price: m.Price, Lot: g.lot, Held: p.Held, Stop: s.StopPrice}
	o.Lines = slices.SortedFunc(slices.Values(g.lines), decimal.Decimal.Cmp)
	soldPart := slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.Role() == strategy.RolePart }) // it gets no more lots
	buys := s.Status == strategy.On && !soldPart || p.Held.IsZero()
	terms := strategy.Terms{Short: g.Short, Leverage: s.EntryLeverage()}
	if !buys { // a grid that buys would go on after its margin stop
		o.Stop = p.HighestStop(&s.Exits)
	}
	o.Reopens = buys && p.Held.Sign() > 0 && p.Terms != terms
	switch {
	case o.Reopens:
		o.Loss = sell(&p, p.Held, m.Price, m.Fee)
	case p.Held.Sign() > 0 && (s.Status == strategy.On || s.Status == strategy.Shutdown):
		sale, left := g.sale(&strategy.Position{Held: p.Held}, m.Price, decimal.Zero)
		if sale.Price.IsZero() || !g.Better(sale.Price, m.Price) {
			o.Loss = sell(&p, p.Held.Sub(left), m.Price, m.Fee)
		}
	}
	if buys {
		p.Terms = terms
	}
	o.Terms, o.Stop = p.Terms, p.RoundStop(&m.Symbol, o.Stop)

	var profits []decimal.Decimal
	for i, line := range g.lines[1:] {
		profits = append(profits, g.profit(line.Mul(g.lot), g.lines[i].Mul(g.lot), m.Fee))
		quantity := g.size(i + 1).Sub(p.Held)
		if !buys || quantity.Sign() <= 0 {
			continue
		}
		passed := g.Better(line, m.Price)
		entry := line
		if passed {
			entry = m.Price
		}
		p.Held = p.Held.Add(quantity)
		p.Notional = p.Notional.Add(entry.Mul(quantity))
		if passed && o.Held.IsZero() {
			o.First = g.heldLots(&p)
		}
	}
	o.Full = g.heldLots(&p)
	if p.Held.Sign() > 0 {
		o.Liquidation = p.Liquidation(&m.Symbol)
		o.Loss = o.Loss.Add(sell(&p, p.Held, o.Stop, m.Fee))
	}
	o.LeastProfit = slices.MinFunc(profits, decimal.Decimal.Cmp)
	o.MostProfit = slices.MaxFunc(profits, decimal.Decimal.Cmp)
	return o
}

func (g *contracts) heldLots(p *strategy.Position) HeldLots {
	return HeldLots{Lots: g.wholeLots(p.Held), Quantity: p.Held, Margin: p.Margin()}
}

// sell removes a quantity from a position, and returns its loss at a price.
func sell(p *strategy.Position, quantity, price, fee decimal.Decimal) decimal.Decimal {
	entry := p.Notional.Mul(quantity).Div(p.Held)
	p.Held, p.Notional = p.Held.Sub(quantity), p.Notional.Sub(entry)
	return (&contracts{Terms: p.Terms}).profit(entry, price.Mul(quantity), fee).Neg()
}

// profit returns what contracts earn between their values at the entry and at the exit, after the fee of both.
func (g *contracts) profit(entry, exit, fee decimal.Decimal) decimal.Decimal {
	return g.Signed(exit.Sub(entry)).Sub(entry.Add(exit).Mul(fee)).Round(exchange.UnitPlaces)
}

// earnsFees reports whether the round trip of each level earns something. With geometric spacing, rounding can make any the narrowest.
func (g *contracts) earnsFees(fee decimal.Decimal) bool {
	for i, line := range g.lines[1:] {
		if !line.Sub(g.lines[i]).Abs().GreaterThan(line.Add(g.lines[i]).Mul(fee)) {
			return false
		}
	}
	return true
}
