package api

import (
	"fmt"

	"hedgehog/exchange/human"
	"hedgehog/strategy/builtin/grid"
)

// GridRisk is what grid-long or grid-short buys at the present price, what a level earns, and what the grid loses if the price moves
// steadily from there to its stop price. Amounts are in the quote asset. They include the taker's fee, but neither funding nor slippage.
type GridRisk struct {
	Symbol string `json:"symbol"`
	Book   string `json:"book"`
	Base   string `json:"base"`  // the symbol's base asset
	Quote  string `json:"quote"` // the symbol's quote asset
	grid.Outlook
}

// Cost says what the stop costs, without a subject or final punctuation.
func (r *GridRisk) Cost() string {
	from := "from the present price"
	if r.Held.Sign() > 0 {
		from = "with the position that it holds"
	}
	return fmt.Sprintf("%s, one stop costs about %s %s, at a price of %s", from, human.Money(r.Loss), r.Quote, r.Stop)
}
