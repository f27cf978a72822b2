package exchange

import (
	"context"
	"errors"
)

// OpenOrdersOf returns the open orders of some symbols, with a request for each. If symbols is nil, it returns those of all
// symbols, with one request. A delisted symbol has no orders, and causes no error.
func OpenOrdersOf(ctx context.Context, ex Exchange, symbols []string) ([]Order, error) {
	if symbols == nil {
		symbols = []string{""}
	}
	var all []Order
	for _, symbol := range symbols {
		open, err := ex.OpenOrders(ctx, symbol)
		if err != nil && !errors.Is(err, ErrUnknownSymbol) {
			return nil, err
		}
		all = append(all, open...)
	}
	return all, nil
}
