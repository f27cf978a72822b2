package strategy

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// GridProfit divides the profit of a grid on a perpetual. Its parts and the funding add up to the total. The exchange counts each sale
// from the position's average price instead, so its realized profit can be negative although each round trip has earned.
type GridProfit struct {
	// What the sold lots have made, each against its own purchase, after fees. It includes the cost of reopenings and the loss of a stop.
	Profit decimal.Decimal `json:"profit"`
	// The profit of the held lots at the last price, after the fees of their purchase.
	Unrealized decimal.Decimal `json:"unrealized"`
}

// SplitProfit divides a book's total profit without funding at a price. It returns nil unless the strategy is a Scaler.
func (d *Definition) SplitProfit(total decimal.Decimal, open []*Position, memory any, price decimal.Decimal) *GridProfit {
	scaler, ok := d.Prototype.(Scaler)
	if !ok {
		return nil
	}
	var unrealized decimal.Decimal
	for _, p := range open {
		unrealized = unrealized.Add(scaler.Unrealized(p, memory, price).Round(exchange.UnitPlaces))
	}
	return &GridProfit{Profit: total.Sub(unrealized), Unrealized: unrealized}
}
