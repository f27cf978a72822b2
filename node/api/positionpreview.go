package api

import (
	"context"
	"net/url"
	"strconv"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy/builtin/dca"
)

// PositionPreviewQuery selects a position that holds something: GET /positions/preview.
type PositionPreviewQuery struct {
	// The position's symbol.
	Symbol string `query:"symbol" needed:"true" value:"symbol"`
	// Name of its book.
	Book string `query:"book" needed:"true"`
	// Its number within the book.
	Number int64 `query:"number" needed:"true" minimum:"0" maximum:"4611686018427387904"`
	// Amount of the quote asset to add to a position of dca whose safety orders have all filled, such as 200. See added.
	Add string `query:"add"`
}

// PositionPreview is what the strategy and its settings will do with a position.
type PositionPreview struct {
	// Price of the nearest stop other than own_stop. An own_stop beyond it has no effect. Missing if there is none.
	Stop decimal.Decimal `json:"stop,omitzero"`
	// Price of the take-profit, or of a built-in strategy's sale. An own_target beyond it has no effect. Missing if there is none.
	Target decimal.Decimal `json:"target,omitzero"`
	// The filled and the open buy orders, or in a perpetual the filled and the watched entries. Only dca and dca-short have them.
	Purchases []dca.Purchase `json:"purchases,omitempty"`
	// What the amount in add would do. Missing without one.
	Added *AddedFunds `json:"added,omitempty"`
}

// AddedFunds is what a higher budget and one more safety order would do to a position of dca. To add the funds, change the book's
// budget to this one, and its safety_orders to the number of the order.
type AddedFunds struct {
	// The present budget plus the amount.
	Budget decimal.Decimal `json:"budget"`
	// The new safety order, with the state of the position after its fill.
	Order dca.Purchase `json:"order"`
	// Whether the market has reached its price. It then fills at once, and order has the market's price.
	AtOnce bool `json:"at_once,omitempty"`
}

// PreviewPosition returns what will happen to a position.
func (c *Client) PreviewPosition(ctx context.Context, q PositionPreviewQuery) (PositionPreview, error) {
	query := url.Values{"symbol": {q.Symbol}, "book": {q.Book}, "number": {strconv.FormatInt(q.Number, 10)}}
	if q.Add != "" {
		query.Set("add", q.Add)
	}
	return get[PositionPreview](ctx, c, "/positions/preview", query)
}
