package api

import (
	"fmt"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
)

// DealRisk is what a new position of dca or dca-short risks in a perpetual, if the price moves steadily against it from the present one.
// Amounts are in the quote asset. They include fees, but neither funding nor slippage.
type DealRisk struct {
	Symbol string `json:"symbol"`
	Book   string `json:"book"`
	Quote  string `json:"quote"` // the symbol's quote asset
	strategy.Terms
	// The first entry and all safety orders, also those beyond the stop.
	Orders []dca.Purchase `json:"orders"`
	// The number of safety orders that fill before the stop.
	Reached int `json:"reached"`
	// The price at which a stop closes the position after those orders.
	Stop decimal.Decimal `json:"stop"`
	// The liquidation price after those orders. Missing if no price liquidates the position.
	Liquidation decimal.Decimal `json:"liquidation,omitzero"`
	// The margin of the position then, which a liquidation takes.
	Margin decimal.Decimal `json:"margin"`
	// What the stop loses.
	Loss decimal.Decimal `json:"loss"`
	// What a position without a safety order earns at its target. It is negative if that does not cover the fees.
	Win decimal.Decimal `json:"win"`
	// loss divided by win, rounded. Missing if that is 0, or unless win is positive.
	WinsPerStop int64 `json:"wins_per_stop,omitempty"`
	// Sentences that say which orders and exits need a running node.
	NeedsNode string `json:"needs_node"`
}

// Cost says what one stop costs, without a subject or final punctuation.
func (r *DealRisk) Cost() string {
	cost := fmt.Sprintf("one stop costs about %s %s", human.Money(r.Loss), r.Quote)
	if r.Win.Sign() <= 0 {
		return cost + ", and a position without a safety order earns nothing after fees"
	}
	wins := "as much as " + human.Count(r.WinsPerStop, "win")
	if r.WinsPerStop == 0 {
		wins = "less than 1 win"
	}
	return fmt.Sprintf("%s, %s of %s %s without a safety order", cost, wins, human.Money(r.Win), r.Quote)
}

// WatchedOrder is a safety order in a perpetual. It is no open order: a node sends a market order once a trade has passed its price.
type WatchedOrder struct {
	Number int             `json:"number"` // of the safety order, from 1; from 51 for added funds
	Price  decimal.Decimal `json:"price"`
}
