package binance_test

import (
	"context"
	"errors"
	"testing"

	"hedgehog/exchange"
)

// The exchange accepts a client order id again when its order has ended, and the testnet order ids after a reset.
func TestCancelMeansTheOrderWithBothIDs(t *testing.T) {
	withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
		first, err := s.client.PlaceOrder(ctx, limitOrder("first"))
		if err != nil {
			t.Fatal(err)
		}
		other := exchange.OrderRef{Symbol: symbol, ID: first.ID, ClientID: "other"}
		if _, err := s.client.CancelOrder(ctx, other); !errors.Is(err, exchange.ErrUnknownOrder) {
			t.Errorf("cancel with the client id of another order: %v, want ErrUnknownOrder", err)
		}
		if _, err := s.client.Order(ctx, other); !errors.Is(err, exchange.ErrUnknownOrder) {
			t.Errorf("query with the client id of another order: %v, want ErrUnknownOrder", err)
		}
		other.ClientID = "first"
		if o, err := s.client.CancelOrder(ctx, other); err != nil || o.Status != exchange.Canceled {
			t.Errorf("cancel with both ids: %+v, %v", o, err)
		}
	})
}

// The order has the client order id "random" at the exchange, and its caller knows it as "former".
func TestRenamedOrderIsFoundOnlyByTheTimeOfItsAcceptance(t *testing.T) {
	withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
		placed, err := s.client.PlaceOrder(ctx, limitOrder("random"))
		if err != nil {
			t.Fatal(err)
		}
		ref := exchange.OrderRef{Symbol: symbol, ID: placed.ID, ClientID: "former"}
		queryWeight := func(accepted exchange.Micros) int {
			before := s.own("REQUEST_WEIGHT")
			ref.Accepted = accepted
			if _, err := s.client.Order(ctx, ref); !errors.Is(err, exchange.ErrUnknownOrder) {
				t.Errorf("query of an order from before a reset: %v, want ErrUnknownOrder", err)
			}
			return s.own("REQUEST_WEIGHT") - before
		}
		if without, with := queryWeight(0), queryWeight(placed.Time-exchange.Minute); with != 2*without {
			t.Errorf("weight %d without the time, and %d with it; want a second request only with it", without, with)
		}

		ref.Accepted = placed.Time
		if o, err := s.client.Order(ctx, ref); err != nil || o.ClientID != "former" || o.Status != exchange.New {
			t.Errorf("query: %+v, %v", o, err)
		}
		if o, err := s.client.CancelOrder(ctx, ref); err != nil || o.ClientID != "former" || o.Status != exchange.Canceled {
			t.Errorf("cancel: %+v, %v", o, err)
		}
	})
}
