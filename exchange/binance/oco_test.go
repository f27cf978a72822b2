package binance_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

const ocoPath = "/api/v3/orderList/oco"

// sellOCO returns an OCO with a target at 0.6 and a stop at 0.4.
func sellOCO(clientID string) exchange.OCORequest {
	leg := func(suffix string, kind exchange.OrderType) exchange.OrderRequest {
		return exchange.OrderRequest{Symbol: symbol, ClientID: clientID + suffix, Side: exchange.Sell, Type: kind, Quantity: decimal.NewFromInt(25)}
	}
	o := exchange.OCORequest{ClientID: clientID, Above: leg("-target", exchange.LimitMaker), Below: leg("-stop", exchange.StopLoss)}
	o.Above.Price, o.Below.StopPrice = decimal.RequireFromString("0.6"), decimal.RequireFromString("0.4")
	return o
}

// Binance may refuse a list with the client id of one of its orders.
func TestOrderListNeverHasTheIDOfOneOfItsOrders(t *testing.T) {
	legal := regexp.MustCompile(`^[a-zA-Z0-9_-]{1,36}$`)
	withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
		used := make(map[string]bool)
		for _, name := range []string{"first", "second", "list"} {
			o := sellOCO(name)
			switch name {
			case "first":
				o.ClientID = o.Above.ClientID
			case "second":
				o.ClientID = o.Below.ClientID
			}
			if _, _, err := s.client.PlaceOCO(ctx, o); err != nil {
				t.Fatal(err)
			}
			orders := s.orders()
			id := orders[len(orders)-1].ListClientID
			if id == o.Above.ClientID || id == o.Below.ClientID || !legal.MatchString(id) || used[id] {
				t.Errorf("list id %q for the orders %q and %q", id, o.Above.ClientID, o.Below.ClientID)
			}
			used[id] = true
		}
		if !used["list"] {
			t.Errorf("list ids %v, want the requested one if no order has it", used)
		}
	})
}

func TestPlacingAnOCOWithAFailedResponse(t *testing.T) {
	for _, c := range []struct {
		name   string
		fault  fault
		placed int   // number of orders that exist in the end
		err    error // nil: the orders are returned
	}{
		{"503 after executing", executedThen(status(503, "")), 2, nil},
		{"code -1007 after executing", executedThen(status(408, `{"code":-1007,"msg":"Timeout waiting for response from backend server."}`)), 2, nil},
		{"connection dropped before executing", notExecuted(dropConnection), 0, exchange.ErrUnknownOutcome},
		{"response without orders", executedThen(status(200, `{"orderListId":0,"orderReports":[]}`)), 2, nil},
		{"executed after the client's timeout", executedAfter(4 * time.Second), 2, exchange.ErrUnknownOutcome},
	} {
		t.Run(c.name, func(t *testing.T) {
			configure := func(with *setup) { with.client.RequestTimeout, with.client.OrderTimeout = time.Second, time.Second }
			withSimulated(t, configure, func(ctx context.Context, t *testing.T, s *simulated) {
				s.inject(http.MethodPost, ocoPath, c.fault)
				above, below, err := s.client.PlaceOCO(ctx, sellOCO("once"))
				if !errors.Is(err, c.err) {
					t.Errorf("error %v, want %v", err, c.err)
				}
				time.Sleep(time.Minute) // until delayed requests have arrived
				if n := len(s.orders()); n != c.placed {
					t.Errorf("the exchange has %d orders, want %d", n, c.placed)
				}
				if sent := s.requests(http.MethodPost, ocoPath); sent != 1 {
					t.Errorf("the OCO was sent %d times", sent)
				}
				if c.err == nil && (above.ClientID != "once-target" || below.ClientID != "once-stop" || above.ListID != below.ListID) {
					t.Errorf("returned %+v and %+v", above, below)
				}
			})
		})
	}
}

func TestOCOFoundAfterAFailedResponseHasItsFills(t *testing.T) {
	withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
		s.inject(http.MethodPost, ocoPath, func(w http.ResponseWriter, r *http.Request, front http.Handler) {
			front.ServeHTTP(httptest.NewRecorder(), r)
			s.trade(t, "0.39")
			dropConnection(w)
		})
		above, below, err := s.client.PlaceOCO(ctx, sellOCO("triggered"))
		if err != nil {
			t.Fatal(err)
		}
		if above.Status != exchange.Expired || below.Status != exchange.Filled || len(below.Fills) != 1 {
			t.Errorf("target %+v, stop %+v", above, below)
		}
	})
}

func TestOCOIsNotGivenUpWhenOnlyOneOfItsOrdersIsFound(t *testing.T) {
	withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
		var hideTarget fault
		hideTarget = func(w http.ResponseWriter, r *http.Request, front http.Handler) {
			s.inject(http.MethodGet, ordersPath, hideTarget)
			if r.URL.Query().Get("origClientOrderId") == "half-target" {
				status(400, `{"code":-2013,"msg":"Order does not exist."}`)(w)
				return
			}
			front.ServeHTTP(w, r)
		}
		s.inject(http.MethodPost, ocoPath, func(w http.ResponseWriter, r *http.Request, front http.Handler) {
			front.ServeHTTP(httptest.NewRecorder(), r)
			s.inject(http.MethodGet, ordersPath, hideTarget)
			dropConnection(w)
		})
		if _, _, err := s.client.PlaceOCO(ctx, sellOCO("half")); !errors.Is(err, exchange.ErrUnknownOutcome) {
			t.Errorf("error %v, want ErrUnknownOutcome", err)
		}
	})
}
