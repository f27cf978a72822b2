package exchange

import (
	"context"
	"errors"
	"slices"
)

// OpenOrdersOf returns the open orders of some symbols, with a request for each. If symbols is nil, it returns those of all
// symbols, with one request. A delisted symbol has no orders, and causes no error.
func OpenOrdersOf(ctx context.Context, ex Exchange, symbols []string) ([]Order, error) {
	if symbols == nil {
		symbols = []string{""}
	}
	lists, errs := Parallel(symbols, func(symbol string) ([]Order, error) { return ex.OpenOrders(ctx, symbol) })
	for _, err := range errs {
		if err != nil && !errors.Is(err, ErrUnknownSymbol) {
			return nil, err
		}
	}
	return slices.Concat(lists...), nil
}
