package link

import (
	"context"
	"errors"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Placement is a request that places orders. T is what the caller gets.
type Placement[T any] struct {
	Symbol, ClientID string // for the log
	// Send sends the request and returns the orders of the response.
	Send func(context.Context) (T, error)
	// Same reports whether these are the requested orders.
	Same func(T) bool
	// Find queries the orders by their client order ids. It returns exchange.ErrUnknownOrder if they do not exist.
	Find func(context.Context) (T, error)
}

// Place sends p and finds out what became of it, with the errors of exchange.Exchange.PlaceOrder. If open orders already
// have the same client order ids and terms, it returns those.
func Place[T any](ctx context.Context, l *Link, p Placement[T]) (T, error) {
	placed, err := p.Send(ctx)
	if err == nil {
		if p.Same(placed) {
			return placed, nil
		}
		err = Unanswered(errors.New("the response is for another order"))
	}
	if MayHaveExecuted(err, l.protocol.MayHaveExecuted) || errors.Is(err, exchange.ErrDuplicateOrder) {
		return findPlaced(ctx, l, p, err)
	}
	var none T
	return none, err
}

// findPlaced returns the orders of p after the request has failed with cause: it may have
// been executed, or an open order has the same client order id, as after a request that the
// network has delivered twice. If a query does not find the orders, the exchange may still
// accept them.
func findPlaced[T any](ctx context.Context, l *Link, p Placement[T], cause error) (T, error) {
	l.log.Warn("unknown whether an order was placed, querying it", "symbol", p.Symbol, "client_order_id", p.ClientID, "error", cause)
	ctx, cancel := context.WithTimeout(ctx, l.ResponseTimeout())
	defer cancel()
	var none T
	found, err := p.Find(ctx)
	switch {
	case err == nil && p.Same(found):
		return found, nil
	case err == nil && errors.Is(cause, exchange.ErrDuplicateOrder):
		return none, cause
	case err == nil:
		err = errors.New("another order has the client order id")
	}
	return none, UnknownOutcome(cause, err)
}

// UnknownOutcome returns the error for a request that has failed with cause and may have been
// executed, if a query cannot tell. It wraps neither cause nor query, whose sentinels would
// say that the request was not executed.
func UnknownOutcome(cause, query error) error {
	return fmt.Errorf("%w: %v; query: %v", exchange.ErrUnknownOutcome, cause, query)
}

// Terms describes an order for errors, for example "SELL STOP_LOSS 25 stop 0.4".
func Terms(o exchange.OrderRequest) string {
	text := fmt.Sprintf("%s %s", o.Side, o.Type)
	for _, part := range []struct {
		name  string
		value decimal.Decimal
	}{{" ", o.Quantity}, {" for ", o.QuoteAmount}, {" at ", o.Price}, {" stop ", o.StopPrice}} {
		if !part.value.IsZero() {
			text += part.name + part.value.String()
		}
	}
	return text
}

// SameTerms reports whether the order have has the terms of the request want. The exchange can cut a reduce-only order down
// to the position.
func SameTerms(have exchange.Order, want exchange.OrderRequest) bool {
	cutDown := want.ReduceOnly && have.OriginalQuantity.LessThan(want.Quantity)
	return have.Symbol == want.Symbol && have.ClientID == want.ClientID && have.Side == want.Side && have.Type == want.Type &&
		have.Price.Equal(want.Price) && have.StopPrice.Equal(want.StopPrice) &&
		(have.OriginalQuantity.Equal(want.Quantity) || cutDown || !want.QuoteAmount.IsZero())
}
