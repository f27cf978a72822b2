package binance

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/link"
)

// ReplaceOrder implements exchange.Client. cancel must have the exchange's id.
func (c *Client) ReplaceOrder(ctx context.Context, cancel exchange.OrderRef, o exchange.OrderRequest) (exchange.OrderUpdate, error) {
	if err := o.Validate(); err != nil {
		return exchange.OrderUpdate{}, fmt.Errorf("replace %s: %w: %w", cancel, exchange.ErrOrderRejected, err)
	}
	p := c.placementOf(o)
	p.request.path, p.decode = "/api/v3/order/cancelReplace", decodeReplaced
	p.request.params.Set("cancelOrderId", strconv.FormatInt(cancel.ID, 10))
	p.request.params.Set("cancelRestrictions", "ONLY_NEW")
	p.request.params.Set("cancelReplaceMode", "STOP_ON_FAILURE")
	update, err := place(ctx, c.core, p)
	if err != nil {
		return exchange.OrderUpdate{}, fmt.Errorf("replace %s by %q %s: %w", cancel, o.ClientID, link.Terms(o), err)
	}
	return update, nil
}

// OrderDelay implements exchange.Client.
func (c *Client) OrderDelay() time.Duration {
	return c.limits.delay(cost{weight: 1, orders: 2, highPriority: true})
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

// withParts completes the error of a failed cancelReplace with the reason. If the new order's error leaves its outcome open, such as a
// timeout, it returns that one instead.
func withParts(e wire.Error, body []byte) wire.Error {
	var failure struct {
		Data struct {
			Canceled wire.Error `json:"cancelResponse"`
			Placed   wire.Error `json:"newOrderResponse"`
		} `json:"data"`
	}
	if e.Code != wire.CodeReplacePartly && e.Code != wire.CodeReplaceFailed || json.Unmarshal(body, &failure) != nil {
		return e
	}
	if placed := failure.Data.Placed; placed.Code != 0 && leavesOutcomeOpen(&placed) {
		return placed
	}
	e.Message += " " + cmp.Or(failure.Data.Placed.Message, failure.Data.Canceled.Message)
	return e
}
