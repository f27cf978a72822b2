package binance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

// CancelOrder cancels an open order and returns its final state. Time is 0 if the
// exchange does not include it in the response.
//
// If the request fails and may have been executed, CancelOrder queries the order. It returns
// exchange.ErrUnknownOrder if the order has ended in another way, such as by being filled,
// and exchange.ErrUnknownOutcome if it is open or not found.
func (c *Client) CancelOrder(ctx context.Context, ref exchange.OrderRef) (exchange.Order, error) {
	cancel := c.cancel
	if c.renamed.has(ref) {
		cancel = c.cancelRenamed
	}
	order, err := cancel(ctx, ref)
	if err != nil {
		return exchange.Order{}, fmt.Errorf("cancel %s: %w", ref, err)
	}
	return order, nil
}

func (c *Client) cancel(ctx context.Context, ref exchange.OrderRef) (exchange.Order, error) {
	params, err := refParams(ref)
	if err != nil {
		return exchange.Order{}, err
	}
	return c.sendCancel(ctx, ref, "/api/v3/order", params, decodeCancelled, c.Order)
}

// orderQuery is exchange.Exchange.Order.
type orderQuery func(context.Context, exchange.OrderRef) (exchange.Order, error)

// sendCancel sends the request that cancels an order, and finds out what became of it; see Client.CancelOrder.
func (c *core) sendCancel(ctx context.Context, ref exchange.OrderRef, path string, params url.Values,
	decode func([]byte, exchange.OrderRef) (exchange.Order, error), query orderQuery) (exchange.Order, error) {
	if err := c.link.CheckCancel(ref); err != nil {
		return exchange.Order{}, err
	}
	resp, err := c.send(ctx, request{
		method:  http.MethodDelete,
		path:    path,
		params:  params,
		cost:    cost{weight: 1, highPriority: true, protects: true},
		signed:  true,
		guarded: ref.Symbol,
	})
	if err == nil {
		var order exchange.Order
		if order, err = decode(resp.Body, ref); err == nil {
			return order, nil
		}
		err = link.Unanswered(fmt.Errorf("response: %w", err))
	}
	if !mayHaveExecuted(err) {
		return exchange.Order{}, err
	}
	return c.findCancelled(ctx, ref, query, err)
}

// decodeCancelled decodes the response to cancelling an order. If the order was part of an
// OCO, the response has both orders.
func decodeCancelled(body []byte, ref exchange.OrderRef) (exchange.Order, error) {
	var list struct {
		Reports []json.RawMessage `json:"orderReports"`
	}
	if err := json.Unmarshal(body, &list); err != nil {
		return exchange.Order{}, err
	}
	if len(list.Reports) == 0 {
		return decodeOrder(body)
	}
	for _, report := range list.Reports {
		o, err := decodeOrder(report)
		if err != nil || o.ID == ref.ID || ref.ID == 0 && o.ClientID == ref.ClientID {
			return o, err
		}
	}
	return exchange.Order{}, fmt.Errorf("%s is not among the %d cancelled orders", ref, len(list.Reports))
}

// findCancelled finds out whether an order was cancelled, after the request has failed
// with cause.
func (c *core) findCancelled(ctx context.Context, ref exchange.OrderRef, query orderQuery, cause error) (exchange.Order, error) {
	c.log.Warn("unknown whether an order was cancelled, querying it", "symbol", ref.Symbol, "order_id", ref.ID,
		"client_order_id", ref.ClientID, "error", cause)
	ctx, cancel := context.WithTimeout(ctx, c.link.ResponseTimeout())
	defer cancel()
	found, err := query(ctx, ref)
	switch {
	case err != nil:
		return exchange.Order{}, link.UnknownOutcome(cause, err)
	case !found.Status.Done():
		return exchange.Order{}, link.UnknownOutcome(cause, errors.New("the order is still open"))
	case found.Status != exchange.Canceled:
		return exchange.Order{}, fmt.Errorf("%w: its status is %s", exchange.ErrUnknownOrder, found.Status)
	default:
		return found, nil
	}
}

// refParams returns the request parameters that identify an order.
func refParams(ref exchange.OrderRef) (url.Values, error) {
	params := url.Values{"symbol": {ref.Symbol}}
	switch {
	case !exchange.ValidSymbolName(ref.Symbol):
		return nil, fmt.Errorf("%w: %q", exchange.ErrUnknownSymbol, ref.Symbol)
	case ref.ID > 0:
		params.Set("orderId", strconv.FormatInt(ref.ID, 10))
		if exchange.ValidClientID(ref.ClientID) {
			params.Set("origClientOrderId", ref.ClientID)
		}
	case ref.ID == 0 && exchange.ValidClientID(ref.ClientID):
		params.Set("origClientOrderId", ref.ClientID)
	default:
		return nil, fmt.Errorf("%w: neither an order id nor a client order id", exchange.ErrUnknownOrder)
	}
	return params, nil
}
