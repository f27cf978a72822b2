package api

import (
	"context"
	"encoding/json"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
)

// StopPreviewRequest asks what the stops of a built-in strategy would lose: POST /previews/stop. In a perpetual, the strategy
// must be dca, dca-short, grid-long or grid-short.
type StopPreviewRequest struct {
	Symbol string `json:"symbol" value:"symbol"`
	// The fields of a Book that differ from the defaults, such as {"strategy":"dca","budget":"500","stop_loss":"5%"}.
	Trading json.RawMessage `json:"trading" value:"book"`
	// Coins of the user with which manual, dca or grid begins. invested includes their cost, and the loss counts from it.
	Own *strategy.Coins `json:"own,omitempty"`
}

// StopPreview is the result of a steady fall from the present price, in which nothing is bought after the first stop. A strategy that
// waits for a signal has spent its budget when the fall begins. Amounts are in the quote asset.
type StopPreview struct {
	// What the strategy buys until the first stop sells.
	Invested decimal.Decimal `json:"invested"`
	// What it has lost when the stops have sold everything, with fees and without slippage.
	Loss decimal.Decimal `json:"loss"`
	// The first purchase and all safety orders, also those below a stop. Only dca has them.
	Purchases []dca.Purchase `json:"purchases,omitempty"`
	// The levels and the first purchase of a grid. Missing for other strategies.
	Grid *GridPreview `json:"grid,omitempty"`
	// The orders of dca or dca-short in a perpetual, and their outcome. invested is the margin then, and purchases is missing.
	Risk *DealRisk `json:"risk,omitempty"`
	// The first entry of grid-long or grid-short, and the outcome. invested is the margin after the last level then.
	GridRisk *GridRisk `json:"grid_risk,omitempty"`
}

// PreviewStop returns what a strategy's stops would lose.
func (c *Client) PreviewStop(ctx context.Context, r StopPreviewRequest) (StopPreview, error) {
	return post[StopPreview](ctx, c, "/previews/stop", r)
}
