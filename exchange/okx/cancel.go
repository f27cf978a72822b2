package okx

import (
	"context"
	"errors"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

// CancelOrder implements exchange.Exchange. The exchange only confirms that it has received the request, so CancelOrder
// queries the order until it has ended. It returns exchange.ErrUnknownOrder if the order has ended in another way, such as by
// being filled, and exchange.ErrUnknownOutcome if it stays open.
func (c *Client) CancelOrder(ctx context.Context, ref exchange.OrderRef) (exchange.Order, error) {
	order, err := c.cancel(ctx, ref)
	if err != nil {
		return exchange.Order{}, fmt.Errorf("cancel %s: %w", ref, err)
	}
	return order, nil
}

func (c *Client) cancel(ctx context.Context, ref exchange.OrderRef) (exchange.Order, error) {
	if err := c.link.CheckCancel(ref); err != nil {
		return exchange.Order{}, err
	}
	if v, ok := c.assumeOpen(ref); ok {
		return c.cancelView(ctx, v)
	}
	v, err := c.find(ctx, ref)
	switch id, invalid := encodeID(ref.ClientID); {
	case err == nil:
		return c.cancelView(ctx, v)
	case errors.Is(err, exchange.ErrUnknownOrder) && ref.ID == 0 && invalid == nil:
		// Queries can lag behind the matching engine.
		return c.sendCancel(ctx, ref, v, request{endpoint: postCancel, symbol: ref.Symbol, body: map[string]string{"instId": ref.Symbol, "clOrdId": id}})
	default:
		return exchange.Order{}, err
	}
}

// assumeOpen returns enough of an order to cancel it without a query, if that is known. The order may have changed since.
func (c *Client) assumeOpen(ref exchange.OrderRef) (view, bool) {
	if ref.ID <= 0 || checkSymbol(ref.Symbol) != nil {
		return view{}, false
	}
	if ref.Type == exchange.Limit {
		return order{Order: exchange.Order{Symbol: ref.Symbol, ID: ref.ID, ClientID: ref.ClientID, Type: ref.Type, Status: exchange.New}}.view(), true
	}
	if a, ok := c.knownOwner(ref); ok {
		for _, v := range a.views(nil) {
			if v.is(ref) && v.waiting != 0 {
				return v, true
			}
		}
	}
	return view{}, false
}

// cancelView cancels what stands for an order at the exchange.
func (c *Client) cancelView(ctx context.Context, v view) (exchange.Order, error) {
	if v.Status.Done() {
		return exchange.Order{}, ended(v)
	}
	r, ok := cancelRequest(v)
	if !ok {
		return exchange.Order{}, fmt.Errorf("%w: it was triggered, and its order is not known yet", exchange.ErrUnavailable)
	}
	return c.sendCancel(ctx, exchange.OrderRef{Symbol: v.Symbol, ID: v.ID, ClientID: v.ClientID, Type: v.Type}, v, r)
}

// sendCancel sends the cancellation of an order whose last known state is v, and finds out its result.
func (c *Client) sendCancel(ctx context.Context, ref exchange.OrderRef, v view, r request) (exchange.Order, error) {
	_, err := c.send(ctx, r)
	switch {
	case err == nil:
		return c.awaitCancelled(ctx, ref, v, errors.New("the exchange has received the cancellation"))
	case mayHaveExecuted(err):
		c.log.Warn("unknown whether an order was cancelled, querying it", "symbol", ref.Symbol, "order_id", ref.ID, "client_order_id", ref.ClientID, "error", err)
		return c.awaitCancelled(ctx, ref, v, err)
	case v.waiting != 0 && (errors.Is(err, exchange.ErrUnknownOrder) || errors.Is(err, exchange.ErrOrderRejected)):
		if now, queryErr := c.find(ctx, ref); queryErr == nil && now.waiting == 0 {
			return c.cancelView(ctx, now) // it was triggered or has ended meanwhile
		}
	}
	return exchange.Order{}, err
}

// cancelRequest returns the request that cancels an open order. ok is false if nothing stands for it at the moment.
func cancelRequest(v view) (r request, ok bool) {
	if v.waiting != 0 {
		return request{endpoint: postCancelAlgo, symbol: v.Symbol, body: []map[string]string{{"instId": v.Symbol, "algoId": formatID(v.waiting)}}}, true
	}
	for _, part := range v.parts {
		if !part.Status.Done() {
			return request{endpoint: postCancel, symbol: v.Symbol, body: map[string]string{"instId": v.Symbol, "ordId": formatID(part.ID)}}, true
		}
	}
	return request{}, false
}

// awaitCancelled waits for the end of an order whose cancellation may be executed. before is its state before the request,
// and cause what is known about that.
func (c *Client) awaitCancelled(ctx context.Context, ref exchange.OrderRef, before view, cause error) (exchange.Order, error) {
	ctx, cancel := context.WithTimeout(ctx, c.link.ResponseTimeout())
	defer cancel()
	var v view
	err := poll(ctx, func() (done bool, err error) {
		switch v, err = c.find(ctx, ref); {
		case errors.Is(err, exchange.ErrUnknownOrder):
			return false, nil
		case err == nil && before.waiting != 0 && v.waiting == 0 && !v.Status.Done():
			return false, errors.New("the order was triggered meanwhile")
		default:
			return v.Status.Done(), err
		}
	})
	switch {
	case err != nil:
		return exchange.Order{}, link.UnknownOutcome(cause, err)
	case v.Status != exchange.Canceled:
		return exchange.Order{}, ended(v)
	default:
		return v.Order, nil
	}
}

// ended returns the error for an order that cannot be cancelled any more.
func ended(v view) error {
	return fmt.Errorf("%w: its status is %s", exchange.ErrUnknownOrder, v.Status)
}
