package binance

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/link"
)

// PlaceOrder places an order.
//
// If the request fails and may have been executed, PlaceOrder queries the order by its
// client order id. If that does not find the order, it returns exchange.ErrUnknownOutcome.
//
// If an open order already has the same client order id and terms, PlaceOrder returns that
// order.
func (c *Client) PlaceOrder(ctx context.Context, o exchange.OrderRequest) (exchange.OrderUpdate, error) {
	if err := o.Validate(); err != nil {
		return exchange.OrderUpdate{}, fmt.Errorf("place order %q: %w: %w", o.ClientID, exchange.ErrOrderRejected, err)
	}
	update, err := place(ctx, c.core, c.placementOf(o))
	if err != nil {
		return exchange.OrderUpdate{}, fmt.Errorf("place order %q %s %s: %w", o.ClientID, o.Symbol, link.Terms(o), err)
	}
	return update, nil
}

// placementOf returns the request that places an order.
func (c *Client) placementOf(o exchange.OrderRequest) placement[exchange.OrderUpdate] {
	return placement[exchange.OrderUpdate]{
		request: request{
			method:   http.MethodPost,
			path:     "/api/v3/order",
			params:   orderParams(o),
			cost:     cost{weight: 1, orders: 1, buys: o.Side == exchange.Buy, highPriority: true},
			signed:   true,
			guarded:  o.Symbol,
			deadline: o.Deadline,
			fills:    o.Type == exchange.Market,
		},
		clientID: o.ClientID,
		decode:   decodePlaced,
		same:     func(u exchange.OrderUpdate) bool { return link.SameTerms(u.Order, o) },
		find: func(ctx context.Context) (exchange.OrderUpdate, error) {
			return c.orderWithFills(ctx, exchange.OrderRef{Symbol: o.Symbol, ClientID: o.ClientID})
		},
	}
}

// TestOrder has the exchange check an order without placing it.
func (c *Client) TestOrder(ctx context.Context, o exchange.OrderRequest) error {
	if err := o.Validate(); err != nil {
		return fmt.Errorf("test order %q: %w: %w", o.ClientID, exchange.ErrOrderRejected, err)
	}
	_, err := c.read(ctx, request{
		method: http.MethodPost,
		path:   "/api/v3/order/test",
		params: orderParams(o),
		cost:   cost{weight: 1},
		signed: true,
	})
	if err != nil {
		return fmt.Errorf("test order %q %s %s: %w", o.ClientID, o.Symbol, link.Terms(o), filterError(o.Symbol, err))
	}
	return nil
}

func orderParams(o exchange.OrderRequest) url.Values {
	params := url.Values{
		"symbol":           {o.Symbol},
		"side":             {string(o.Side)},
		"newClientOrderId": {o.ClientID},
		"newOrderRespType": {"FULL"},
	}
	if o.QuoteAmount.IsZero() {
		params.Set("quantity", o.Quantity.String())
	} else {
		params.Set("quoteOrderQty", o.QuoteAmount.String())
	}
	setType(params, o, "")
	return params
}

// setType sets the parameters that depend on the type of the order. leg is that of
// wire.LegParameter.
func setType(params url.Values, o exchange.OrderRequest, leg string) {
	set := func(name, value string) { params.Set(wire.LegParameter(leg, name), value) }
	set("type", string(o.Type))
	if o.Type.HasPrice() {
		set("price", o.Price.String())
	}
	if o.Type.HasStopPrice() {
		set("stopPrice", o.StopPrice.String())
	}
	if o.Type.HasPrice() && o.Type != exchange.LimitMaker {
		set("timeInForce", "GTC")
	}
}

// placement is a request that places orders. T is what the caller gets.
type placement[T any] struct {
	request  request
	clientID string // for the log
	decode   func(body []byte) (T, error)
	same     func(T) bool // reports whether these are the requested orders
	// find queries the orders by their client order ids. It returns
	// exchange.ErrUnknownOrder if they do not exist.
	find func(context.Context) (T, error)
}

// place sends p and finds out what became of it; see PlaceOrder.
func place[T any](ctx context.Context, c *core, p placement[T]) (T, error) {
	placed, err := link.Place(ctx, c.link, link.Placement[T]{
		Symbol: p.request.guarded, ClientID: p.clientID, Same: p.same, Find: p.find,
		Send: func(ctx context.Context) (placed T, err error) {
			resp, err := c.send(ctx, p.request)
			if err != nil {
				return placed, err
			}
			if placed, err = p.decode(resp.Body); err != nil {
				err = link.Unanswered(fmt.Errorf("invalid response: %w", err))
			}
			return placed, err
		},
	})
	return placed, filterError(p.request.guarded, err)
}

// filterError converts the error for an order that violates a filter to an
// *exchange.FilterError, and returns all others.
func filterError(symbol string, err error) error {
	var rejected *wire.Error
	if errors.As(err, &rejected) {
		if filter, ok := rejected.Filter(); ok {
			return &exchange.FilterError{Symbol: symbol, Filter: filter}
		}
	}
	return err
}
