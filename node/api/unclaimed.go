package api

import (
	"context"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// ClaimRequest selects the coins that a restore has left without a book: POST /positions/adopt and /positions/release.
type ClaimRequest struct {
	Symbol string `json:"symbol" value:"symbol"`
}

// Claim is what has become of coins that a restore had left without a book.
type Claim struct {
	Symbol     string `json:"symbol"`
	BaseAsset  string `json:"base_asset"`
	QuoteAsset string `json:"quote_asset"`
	// Quantity that was adopted or released, in the base asset. cost is what it was bought for, in the quote asset.
	Quantity decimal.Decimal `json:"quantity"`
	Cost     decimal.Decimal `json:"cost"`
	Missing  decimal.Decimal `json:"missing"`         // quantity that was bought too, but is not on the account
	Canceled int             `json:"canceled_orders"` // number of open orders without a book that were cancelled
	// Whether coins were released that you had given to a strategy after the backup. quantity lacks them.
	Own bool `json:"own,omitempty"`
	// The position in the book "manual". Missing if the coins were released, or if there were none.
	Position *strategy.Position `json:"position,omitempty"`
	// Whether the position is being sold, because trading is halted at the level that sells everything.
	Selling bool `json:"selling,omitempty"`
}

// Unclaimed is what a restore has left without a book, after its buy orders were cancelled: POST /halt/unclaimed.
type Unclaimed struct {
	// Whether the cluster has just been restored, and may not know all its orders yet.
	Searching bool              `json:"searching,omitempty"`
	Symbols   []UnclaimedSymbol `json:"symbols,omitempty"`
	// The strategies that have not caught up on their orders since the restore, as SYMBOL/BOOK. They can hold coins that no list shows.
	Behind []string `json:"behind,omitempty"`
	// The positions in perpetuals that have a stop order of the cluster, but no book. A halt does not close them.
	Positions []UnclaimedPosition `json:"positions,omitempty"`
}

// UnclaimedPosition is a position in a perpetual that a restore has left without a book.
type UnclaimedPosition struct {
	Symbol string          `json:"symbol"`
	Size   decimal.Decimal `json:"size"` // in the base asset; negative if it is short
}

// UnclaimedSymbol is what a restore has left without a book in one symbol.
type UnclaimedSymbol struct {
	Symbol    string          `json:"symbol"`
	BaseAsset string          `json:"base_asset"`
	Quantity  decimal.Decimal `json:"quantity"`        // of the coins on the account that no book holds
	Canceled  int             `json:"canceled_orders"` // number of buy orders that were cancelled during the request
	// The buy orders that may still be filled, as far as they are known.
	Open []exchange.Order `json:"open_orders,omitempty"`
	// Why buy orders may still be open. Missing if none is.
	Error string `json:"error,omitempty"`
}

// HaltUnclaimed cancels the buy orders that a restore has left without a book. Trading must be halted.
func (c *Client) HaltUnclaimed(ctx context.Context) (Unclaimed, error) {
	return post[Unclaimed](ctx, c, "/halt/unclaimed", struct{}{})
}

// AdoptCoins moves the coins that a restore has left without a book to the symbol's book "manual".
func (c *Client) AdoptCoins(ctx context.Context, symbol string) (Claim, error) {
	return post[Claim](ctx, c, "/positions/adopt", ClaimRequest{symbol})
}

// ReleaseCoins leaves them to the user.
func (c *Client) ReleaseCoins(ctx context.Context, symbol string) (Claim, error) {
	return post[Claim](ctx, c, "/positions/release", ClaimRequest{symbol})
}
