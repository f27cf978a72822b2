package binance_test

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

const replacePath = "/api/v3/order/cancelReplace"

// withOCO runs a test with the limit order of an open OCO, and a function that returns a market sale of its coins.
func withOCO(t *testing.T, test func(ctx context.Context, s *simulated, resting exchange.OrderRef, sale func(id string) exchange.OrderRequest)) {
	configure := func(with *setup) { with.client.RequestTimeout, with.client.OrderTimeout = time.Second, time.Second }
	withSimulated(t, configure, func(ctx context.Context, t *testing.T, s *simulated) {
		s.trade(t, "0.5")
		limit, _, err := s.client.PlaceOCO(ctx, sellOCO("old"))
		if err != nil {
			t.Fatal(err)
		}
		test(ctx, s, exchange.OrderRef{Symbol: symbol, ID: limit.ID, ClientID: limit.ClientID}, func(id string) exchange.OrderRequest {
			return exchange.OrderRequest{Symbol: symbol, ClientID: id, Side: exchange.Sell, Type: exchange.Market, Quantity: decimal.NewFromInt(25)}
		})
	})
}

func (s *simulated) statuses() (all []exchange.Status) {
	for _, o := range s.orders() {
		all = append(all, o.Status)
	}
	return all
}

func TestOnlyOneOfTwoReplacementsSells(t *testing.T) {
	for name, c := range map[string]struct {
		fault         fault
		first, second error
	}{
		"answered":      {nil, nil, exchange.ErrOrderRejected},
		"answer lost":   {executedThen(status(503, "")), nil, exchange.ErrOrderRejected},
		"request lost":  {notExecuted(dropConnection), exchange.ErrUnknownOutcome, nil},
		"executed late": {executedAfter(4 * time.Second), exchange.ErrUnknownOutcome, nil},
		"the new order has timed out": {notExecuted(status(409, `{"code":-2021,"msg":"Order cancel-replace partially failed.",
			"data":{"cancelResult":"SUCCESS","newOrderResult":"FAILURE","newOrderResponse":{"code":-1007,"msg":"Timeout."}}}`)), exchange.ErrUnknownOutcome, nil},
	} {
		t.Run(name, func(t *testing.T) {
			withOCO(t, func(ctx context.Context, s *simulated, resting exchange.OrderRef, sale func(string) exchange.OrderRequest) {
				if c.fault != nil {
					s.inject(http.MethodPost, replacePath, c.fault)
				}
				for i, want := range []error{c.first, c.second} {
					id := []string{"first", "second"}[i]
					u, err := s.client.ReplaceOrder(ctx, resting, sale(id))
					if !errors.Is(err, want) || err == nil && (u.ClientID != id || len(u.Fills) != 1) {
						t.Errorf("the %s request returns %+v and %v, want %v", id, u, err, want)
					}
				}
				time.Sleep(time.Minute) // until delayed requests have arrived
				if got := s.statuses(); !slices.Equal(got, []exchange.Status{exchange.Canceled, exchange.Canceled, exchange.Filled}) {
					t.Errorf("the exchange has the orders %v, want the cancelled OCO and one sale", got)
				}
			})
		})
	}
}

func TestOrderThatHasSoldIsNotReplaced(t *testing.T) {
	withOCO(t, func(ctx context.Context, s *simulated, resting exchange.OrderRef, sale func(string) exchange.OrderRequest) {
		s.trade(t, "0.39")
		if _, err := s.client.ReplaceOrder(ctx, resting, sale("late")); !errors.Is(err, exchange.ErrOrderRejected) || !strings.Contains(err.Error(), "Unknown order") || len(s.orders()) != 2 {
			t.Errorf("error %v with the orders %v, want a rejection and no new order", err, s.statuses())
		}
	})
}
