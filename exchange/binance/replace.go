package binance

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/link"
)

// ReplaceOrder implements exchange.Replacer. cancel must have the exchange's id.
func (c *Client) ReplaceOrder(ctx context.Context, cancel exchange.OrderRef, o exchange.OrderRequest) (exchange.OrderUpdate, error) {
	if err := o.Validate(); err != nil {
		return exchange.OrderUpdate{}, fmt.Errorf("replace %s: %w: %w", cancel, exchange.ErrOrderRejected, err)
	}
	p := c.placementOf(o)
	p.request.path, p.decode = "/api/v3/order/cancelReplace", decodeReplaced
	p.request.params.Set("cancelOrderId", strconv.FormatInt(cancel.ID, 10))
	p.request.params.Set("cancelRestrictions", "ONLY_NEW")
	p.request.params.Set("cancelReplaceMode", "STOP_ON_FAILURE")
	update, err := place(ctx, c, p)
	if err != nil {
		return exchange.OrderUpdate{}, fmt.Errorf("replace %s by %q %s: %w", cancel, o.ClientID, link.Terms(o), err)
	}
	return update, nil
}

func decodeReplaced(body []byte) (exchange.OrderUpdate, error) {
	var parts struct {
		Placed json.RawMessage `json:"newOrderResponse"`
	}
	if err := json.Unmarshal(body, &parts); err != nil {
		return exchange.OrderUpdate{}, err
	}
	return decodePlaced(parts.Placed)
}

// openPart returns the error of a failed cancelReplace's new order if that leaves its outcome open, such as a timeout. Otherwise
// it returns nil.
func openPart(code wire.Code, body []byte) *wire.Error {
	var failure struct {
		Data struct {
			Placed *wire.Error `json:"newOrderResponse"`
		} `json:"data"`
	}
	if code != wire.CodeReplacePartly && code != wire.CodeReplaceFailed || json.Unmarshal(body, &failure) != nil {
		return nil
	}
	if part := failure.Data.Placed; part != nil && leavesOutcomeOpen(part) {
		return part
	}
	return nil
}
