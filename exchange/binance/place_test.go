package binance_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim/binanceserver"
)

const (
	ordersPath = "/api/v3/order"
	recvWindow = 5 * time.Second
)

// fault handles a request in place of the exchange, whose handler is front.
type fault = func(w http.ResponseWriter, r *http.Request, front http.Handler)

// executedThen executes the request but replaces the response.
func executedThen(answer func(w http.ResponseWriter)) fault {
	return func(w http.ResponseWriter, r *http.Request, front http.Handler) {
		front.ServeHTTP(httptest.NewRecorder(), r)
		answer(w)
	}
}

// notExecuted responds without executing the request.
func notExecuted(answer func(w http.ResponseWriter)) fault {
	return func(w http.ResponseWriter, _ *http.Request, _ http.Handler) { answer(w) }
}

// executedAfter executes the request after delay, even if the client has given up.
func executedAfter(delay time.Duration) fault {
	return func(w http.ResponseWriter, r *http.Request, front http.Handler) {
		time.Sleep(delay) // virtual time
		front.ServeHTTP(httptest.NewRecorder(), r.WithContext(context.WithoutCancel(r.Context())))
	}
}

func status(code int, body string) func(http.ResponseWriter) {
	return func(w http.ResponseWriter) {
		w.WriteHeader(code)
		_, _ = w.Write([]byte(body))
	}
}

func dropConnection(http.ResponseWriter) { panic(http.ErrAbortHandler) }

func TestPlacingAnOrderWithAFailedResponse(t *testing.T) {
	for _, c := range []struct {
		name   string
		fault  fault
		placed int   // number of orders that exist in the end
		err    error // nil: the order is returned
	}{
		{"503 after executing", executedThen(status(503, "")), 1, nil},
		{"503 without executing", notExecuted(status(503, "")), 0, exchange.ErrUnknownOutcome},
		{"502 of a proxy after executing", executedThen(status(502, "<html>")), 1, nil},
		{"code -1007 after executing", executedThen(status(408, `{"code":-1007,"msg":"Timeout waiting for response from backend server."}`)), 1, nil},
		{"code -1006 after executing", executedThen(status(400, `{"code":-1006,"msg":"An unexpected response was received."}`)), 1, nil},
		{"connection dropped after executing", executedThen(dropConnection), 1, nil},
		{"connection dropped before executing", notExecuted(dropConnection), 0, exchange.ErrUnknownOutcome},
		{"invalid JSON after executing", executedThen(status(200, "<html>")), 1, nil},
		{"response for another order", executedThen(status(200, `{"symbol":"XRPUSDT","orderId":99,"clientOrderId":"other","side":"BUY","type":"LIMIT","status":"NEW","price":"0.4","origQty":"25","executedQty":"0","cummulativeQuoteQty":"0","transactTime":1}`)), 1, nil},
		{"redirect", notExecuted(func(w http.ResponseWriter) {
			w.Header().Set("Location", "http://127.0.0.1:1/api/v3/order")
			w.WriteHeader(http.StatusTemporaryRedirect)
		}), 0, exchange.ErrUnknownOutcome},
		{"executed after the client's timeout", executedAfter(4 * time.Second), 1, exchange.ErrUnknownOutcome},
		{"delayed beyond the receive window", executedAfter(6 * time.Second), 0, exchange.ErrUnknownOutcome},
	} {
		t.Run(c.name, func(t *testing.T) {
			configure := func(with *setup) { with.client.RequestTimeout, with.client.OrderTimeout = time.Second, time.Second }
			withSimulated(t, configure, func(ctx context.Context, t *testing.T, s *simulated) {
				s.inject(http.MethodPost, ordersPath, c.fault)
				start := time.Now()
				update, err := s.client.PlaceOrder(ctx, limitOrder("once"))
				if took := time.Since(start); took > time.Second {
					t.Errorf("returned after %s, want at most the request's timeout", took)
				}
				if !errors.Is(err, c.err) || errors.Is(err, exchange.ErrUnavailable) {
					t.Errorf("error %v, want only %v", err, c.err)
				}
				time.Sleep(time.Minute) // until delayed requests have arrived
				have := s.orders()
				if len(have) != c.placed {
					t.Fatalf("the exchange has %d orders, want %d", len(have), c.placed)
				}
				if sent := s.requests(http.MethodPost, ordersPath); sent != 1 {
					t.Errorf("the order was sent %d times", sent)
				}
				if c.err == nil && (update.ID != have[0].ID || update.ClientID != "once") {
					t.Errorf("returned %+v, the exchange has %+v", update.Order, have[0])
				}
			})
		})
	}
}

// The meaning of the codes and statuses is that of the exchange's documentation.
func TestErrorsSayWhetherAnOrderMayHaveBeenAccepted(t *testing.T) {
	for _, c := range []struct {
		status int
		code   int // 0: the body is not from the exchange
		err    error
	}{
		{500, -1000, exchange.ErrUnknownOutcome},
		{400, -1000, exchange.ErrUnknownOutcome},
		{400, -1001, exchange.ErrUnknownOutcome},
		{400, -1006, exchange.ErrUnknownOutcome},
		{400, -1007, exchange.ErrUnknownOutcome},
		{503, -1008, exchange.ErrUnknownOutcome},
		{503, -2010, exchange.ErrUnknownOutcome},
		{404, 0, exchange.ErrUnknownOutcome},
		{504, 0, exchange.ErrUnknownOutcome},
		{400, -1008, exchange.ErrUnavailable},
		{400, -1013, exchange.ErrOrderRejected},
		{400, -2010, exchange.ErrOrderRejected},
		{401, -2015, exchange.ErrUnauthorized},
		{403, 0, exchange.ErrRateLimited},
		{418, -1003, exchange.ErrRateLimited},
		{429, -1003, exchange.ErrRateLimited},
		{429, -1015, exchange.ErrRateLimited},
		{429, 0, exchange.ErrRateLimited},
	} {
		t.Run(fmt.Sprint(c.status, c.code), func(t *testing.T) {
			withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
				body := "<html>"
				if c.code != 0 {
					body = fmt.Sprintf(`{"code":%d,"msg":"Message."}`, c.code)
				}
				s.inject(http.MethodPost, ordersPath, notExecuted(status(c.status, body)))
				_, err := s.client.PlaceOrder(ctx, limitOrder("failed"))
				unknown := c.err == exchange.ErrUnknownOutcome
				if !errors.Is(err, c.err) || errors.Is(err, exchange.ErrUnknownOutcome) != unknown {
					t.Errorf("error %v, want %v", err, c.err)
				}
				if queried := s.requests(http.MethodGet, ordersPath) > 0; queried != unknown {
					t.Errorf("the order was queried: %t, want %t", queried, unknown)
				}
			})
		})
	}
}

func TestOrderThatQueriesDenyHasAnUnknownOutcome(t *testing.T) {
	withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
		const hidden = 15 * time.Second
		s.front.ChangeFaults(func(f *binanceserver.Faults) { f.Hide = func(string) time.Duration { return hidden } })
		s.inject(http.MethodPost, ordersPath, executedThen(dropConnection))
		if _, err := s.client.PlaceOrder(ctx, limitOrder("hidden")); !errors.Is(err, exchange.ErrUnknownOutcome) {
			t.Errorf("place: error %v, want ErrUnknownOutcome", err)
		}
		// An open order has the client order id, but the query does not find it.
		if _, err := s.client.PlaceOrder(ctx, limitOrder("hidden")); !errors.Is(err, exchange.ErrUnknownOutcome) {
			t.Errorf("place again: error %v, want ErrUnknownOutcome", err)
		}
		ref := exchange.OrderRef{Symbol: symbol, ClientID: "hidden"}
		s.inject(http.MethodDelete, ordersPath, notExecuted(dropConnection))
		if _, err := s.client.CancelOrder(ctx, ref); !errors.Is(err, exchange.ErrUnknownOutcome) {
			t.Errorf("cancel: error %v, want ErrUnknownOutcome", err)
		}
		time.Sleep(hidden)
		if o, err := s.client.Order(ctx, ref); err != nil || o.Status != exchange.New {
			t.Errorf("order %+v, %v; want it open", o, err)
		}
	})
}

func TestOrderFoundAfterAFailedResponseHasItsFills(t *testing.T) {
	withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
		s.inject(http.MethodPost, ordersPath, func(w http.ResponseWriter, r *http.Request, front http.Handler) {
			front.ServeHTTP(httptest.NewRecorder(), r)
			s.trade(t, "0.39")
			dropConnection(w)
		})
		update, err := s.client.PlaceOrder(ctx, limitOrder("filled"))
		if err != nil {
			t.Fatal(err)
		}
		if update.Status != exchange.Filled || len(update.Fills) != 1 || !update.Fills[0].Quantity.Equal(decimal.NewFromInt(25)) {
			t.Errorf("update %+v", update)
		}
	})
}

func TestDuplicateClientOrderIDWithOtherTermsIsAnError(t *testing.T) {
	withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
		if _, err := s.client.PlaceOrder(ctx, limitOrder("mine")); err != nil {
			t.Fatal(err)
		}
		other := limitOrder("mine")
		other.Price = decimal.RequireFromString("0.3")
		if _, err := s.client.PlaceOrder(ctx, other); !errors.Is(err, exchange.ErrDuplicateOrder) {
			t.Errorf("error %v, want ErrDuplicateOrder", err)
		}
	})
}

func TestInvalidOrdersAreRejectedWithoutARequest(t *testing.T) {
	withSimulated(t, nil, func(ctx context.Context, t *testing.T, s *simulated) {
		for name, change := range map[string]func(*exchange.OrderRequest){
			"no client order id":       func(o *exchange.OrderRequest) { o.ClientID = "" },
			"a long client order id":   func(o *exchange.OrderRequest) { o.ClientID = "1234567890123456789012345678901234567" },
			"a client order id with &": func(o *exchange.OrderRequest) { o.ClientID = "a&b" },
			"no side":                  func(o *exchange.OrderRequest) { o.Side = "" },
			"a symbol with a slash":    func(o *exchange.OrderRequest) { o.Symbol = "XRP/USDT" },
		} {
			o := limitOrder("fine")
			change(&o)
			if _, err := s.client.PlaceOrder(ctx, o); !errors.Is(err, exchange.ErrOrderRejected) {
				t.Errorf("%s: error %v, want ErrOrderRejected", name, err)
			}
		}
		if n := s.requests(http.MethodPost, ordersPath); n != 0 {
			t.Errorf("%d orders were sent", n)
		}
	})
}

func TestCancellingAnOrderWithAFailedResponse(t *testing.T) {
	for _, c := range []struct {
		name  string
		fault func(s *simulated, t *testing.T) fault
		err   error
	}{
		{"dropped after executing", func(*simulated, *testing.T) fault { return executedThen(dropConnection) }, nil},
		{"503 after executing", func(*simulated, *testing.T) fault { return executedThen(status(503, "")) }, nil},
		{"503 without executing", func(*simulated, *testing.T) fault { return notExecuted(status(503, "")) }, exchange.ErrUnknownOutcome},
		{"executed after the client's timeout", func(*simulated, *testing.T) fault { return executedAfter(4 * time.Second) }, exchange.ErrUnknownOutcome},
		{"the order was filled instead", func(s *simulated, t *testing.T) fault {
			return func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
				s.trade(t, "0.39")
				dropConnection(w)
			}
		}, exchange.ErrUnknownOrder},
	} {
		t.Run(c.name, func(t *testing.T) {
			configure := func(with *setup) { with.client.RequestTimeout, with.client.OrderTimeout = time.Second, time.Second }
			withSimulated(t, configure, func(ctx context.Context, t *testing.T, s *simulated) {
				placed, err := s.client.PlaceOrder(ctx, limitOrder("gone"))
				if err != nil {
					t.Fatal(err)
				}
				s.inject(http.MethodDelete, ordersPath, c.fault(s, t))
				order, err := s.client.CancelOrder(ctx, exchange.OrderRef{Symbol: symbol, ID: placed.ID})
				time.Sleep(time.Minute) // until a delayed request has arrived
				if !errors.Is(err, c.err) {
					t.Fatalf("error %v, want %v", err, c.err)
				}
				if c.err == nil && (order.ID != placed.ID || order.Status != exchange.Canceled) {
					t.Errorf("returned %+v", order)
				}
			})
		})
	}
}
