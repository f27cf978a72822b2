package link

import (
	"context"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Defaults has the methods of exchange.Client that only some exchanges need. A client embeds it, and overrides those that it has.
type Defaults struct{}

// ReplaceOrder returns exchange.ErrNotSupported.
func (Defaults) ReplaceOrder(context.Context, exchange.OrderRef, exchange.OrderRequest) (exchange.OrderUpdate, error) {
	return exchange.OrderUpdate{}, exchange.ErrNotSupported
}

// OpenStops returns exchange.ErrNotSupported.
func (Defaults) OpenStops(context.Context, string) ([]exchange.Order, error) {
	return nil, exchange.ErrNotSupported
}

// EndedOrders returns none.
func (Defaults) EndedOrders(context.Context, []exchange.Order) ([]exchange.OrderUpdate, error) {
	return nil, nil
}

// Bills returns exchange.ErrNotSupported.
func (Defaults) Bills(context.Context, string, exchange.BillCursor) ([]exchange.Bill, exchange.Micros, error) {
	return nil, 0, exchange.ErrNotSupported
}

// Positions returns exchange.ErrNotSupported.
func (Defaults) Positions(context.Context) ([]exchange.Position, error) {
	return nil, exchange.ErrNotSupported
}

// Incomes returns exchange.ErrNotSupported.
func (Defaults) Incomes(context.Context, exchange.Micros) ([]exchange.Income, error) {
	return nil, exchange.ErrNotSupported
}

// FundingRates returns exchange.ErrNotSupported.
func (Defaults) FundingRates(context.Context, string, exchange.Micros) ([]exchange.FundingRate, error) {
	return nil, exchange.ErrNotSupported
}

// KeyRights returns exchange.ErrNotSupported.
func (Defaults) KeyRights(context.Context) (exchange.KeyRights, error) {
	return exchange.KeyRights{}, exchange.ErrNotSupported
}

// LowestSale returns 0: sell orders are executed at any price.
func (Defaults) LowestSale(context.Context, string) (decimal.Decimal, error) {
	return decimal.Zero, nil
}

// OrderDelay returns 0.
func (Defaults) OrderDelay() time.Duration { return 0 }

// AdmitEntry returns true.
func (Defaults) AdmitEntry() bool { return true }

// DelaysPurchase returns false.
func (Defaults) DelaysPurchase(string, int, int) bool { return false }

// AdmitPoll returns true.
func (Defaults) AdmitPoll() bool { return true }
