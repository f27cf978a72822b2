package api

import (
	"context"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
)

// DealRequest changes the plan of one position of dca: POST /positions/deal. It has either spend or params.
type DealRequest struct {
	Symbol string `json:"symbol" value:"symbol"`
	Book   string `json:"book"`
	Number int64  `json:"number"`
	// Amount of the quote asset for one more order, on top of the budget; margin for a perpetual. 0 withdraws the added orders.
	Spend *decimal.Decimal `json:"spend,omitempty" value:"number"`
	// Price of that order. Missing: it buys at once, and pays at most 0.5 % more than the latest price.
	Price decimal.Decimal `json:"price,omitzero" value:"number"`
	// New values of profit_target, trail or safety_orders.
	Params strategy.Params `json:"params,omitempty" value:"fraction"`
	// A request with the id of one that has added funds to this position adds nothing, on any node.
	RequestID string `json:"request_id,omitempty"`
}

// Adds reports whether the request adds funds.
func (r *DealRequest) Adds() bool { return r.Spend != nil && r.Spend.IsPositive() }

// ChangedDeal is a position of dca after a DealRequest.
type ChangedDeal struct {
	Position
	// The orders that have filled, and those that its plan has yet to fill, in that order. Missing once the position has closed.
	Purchases []dca.Purchase `json:"purchases,omitempty"`
}

// ChangeDeal changes the plan of a position.
func (c *Client) ChangeDeal(ctx context.Context, r DealRequest) (ChangedDeal, error) {
	return post[ChangedDeal](ctx, c, "/positions/deal", r)
}

// PreviewDeal returns the answer of ChangeDeal, but changes nothing.
func (c *Client) PreviewDeal(ctx context.Context, r DealRequest) (ChangedDeal, error) {
	return post[ChangedDeal](ctx, c, "/previews/deal", r)
}
