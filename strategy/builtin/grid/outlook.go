package grid

import (
	"errors"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Outlook is what a grid on a perpetual buys, earns and loses if it starts at a price, and that price then moves steadily to its stop.
// Quantities are in the base asset. Amounts are in the quote asset, and include the taker's fee, but neither funding nor slippage.
type Outlook struct {
	strategy.Terms
	// The price at the start.
	Price decimal.Decimal `json:"price"`
	// The prices of the levels and the far end of the range, lowest first.
	Lines []decimal.Decimal `json:"lines"`
	// The quantity of a level.
	Lot decimal.Decimal `json:"lot"`
	// The first entry, which is for the levels that the price has passed. It has no lots if there are none.
	First HeldLots `json:"first"`
	// The position after the last level.
	Full HeldLots `json:"full"`
	// The stop price.
	Stop decimal.Decimal `json:"stop"`
	// What the stop loses.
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
func OutlookOf(d *strategy.Definition, m strategy.Market, s *strategy.Settings, stored []byte) (Outlook, error) {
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
	kept, _ := g.recall(memory, new(strategy.Position))
	g.lot = kept.Lot
	return g.outlook(m, s), nil
}

func (g *contracts) outlook(m strategy.Market, s *strategy.Settings) Outlook {
	terms := strategy.Terms{Short: g.Short, Leverage: s.EntryLeverage()}
	o := Outlook{Terms: terms, Price: m.Price, Lot: g.lot}
	o.Lines = slices.SortedFunc(slices.Values(g.lines), decimal.Decimal.Cmp)
	o.Stop = g.RoundStop(&m.Symbol, s.StopPrice)

	p := strategy.Position{Terms: terms}
	var profits []decimal.Decimal
	for i, line := range g.lines[1:] {
		passed := g.Better(line, m.Price)
		entry := line
		if passed {
			entry = m.Price
		}
		p.Held = p.Held.Add(g.lot)
		p.Notional = p.Notional.Add(entry.Mul(g.lot))
		o.Full = HeldLots{Lots: i + 1, Quantity: p.Held, Margin: p.Margin()}
		if passed {
			o.First = o.Full
		}
		profits = append(profits, g.profit(line.Mul(g.lot), g.lines[i].Mul(g.lot), m.Fee))
	}
	o.Loss = g.profit(p.Notional, o.Stop.Mul(p.Held), m.Fee).Neg()
	o.Liquidation = p.Liquidation(&m.Symbol)
	o.LeastProfit = slices.MinFunc(profits, decimal.Decimal.Cmp)
	o.MostProfit = slices.MaxFunc(profits, decimal.Decimal.Cmp)
	return o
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
