package binance_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

// placeElsewhere places an order of the same account, but not with the client.
func (s *simulated) placeElsewhere(tb testing.TB, clientID string) {
	tb.Helper()
	account := binanceserver.DefaultConfig().Keys[0].Account
	if _, err := s.engine.Place(sim.PlaceRequest{Account: account, Order: limitOrder(clientID)}); err != nil {
		tb.Fatalf("place order %s: %v", clientID, err)
	}
}

func (s *simulated) mustPlace(ctx context.Context, tb testing.TB, clientID string) {
	tb.Helper()
	if _, err := s.client.PlaceOrder(ctx, sellOrder(clientID)); err != nil {
		tb.Fatal(err)
	}
}

func TestTooManyOrdersPauseOnlyNewOrders(t *testing.T) {
	rejected := func(message, retryAfter string) fault {
		return func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			if retryAfter != "" {
				w.Header().Set("Retry-After", retryAfter)
			}
			status(http.StatusTooManyRequests, `{"code":-1015,"msg":"`+message+`"}`)(w)
		}
	}
	const message = "Too many new orders; current limit is 5 orders per 10 SECOND."
	for _, c := range []struct {
		name  string
		fault fault // nil: the simulated exchange rejects the order
		want  time.Duration
	}{
		{"response of the simulated exchange", nil, 9 * time.Second},
		{"no Retry-After", rejected(message, ""), 9 * time.Second},
		{"Retry-After before the end of the interval", rejected(message, "1"), 9 * time.Second},
		{"Retry-After after the end of the interval", rejected(message, "20"), 20 * time.Second},
		{"no details", rejected("Too many new orders.", ""), time.Minute},
	} {
		t.Run(c.name, func(t *testing.T) {
			withSimulated(t, limited(weightLimit, orderLimit), func(ctx context.Context, t *testing.T, s *simulated) {
				if _, err := s.client.ExchangeInfo(ctx); err != nil {
					t.Fatal(err)
				}
				atMinute()
				for i := range orderLimit.Limit {
					s.placeElsewhere(t, fmt.Sprint("other-", i))
				}
				if c.fault != nil {
					s.inject(http.MethodPost, ordersPath, c.fault)
				}
				start := time.Now()
				if _, err := s.client.PlaceOrder(ctx, limitOrder("rejected")); !errors.Is(err, exchange.ErrRateLimited) {
					t.Fatalf("error %v, want ErrRateLimited", err)
				}
				_, read := s.client.TradesFrom(ctx, symbol, 0, 10)
				_, queried := s.client.OpenOrders(ctx, symbol)
				_, cancelled := s.client.CancelOrder(ctx, exchange.OrderRef{Symbol: symbol, ClientID: "other-0"})
				if err := errors.Join(read, queried, cancelled); err != nil {
					t.Error(err)
				}
				if took := time.Since(start); took > time.Second {
					t.Errorf("other requests waited %s", took)
				}
				s.mustPlace(ctx, t, "next")
				if took := time.Since(start); took < c.want || took > c.want+time.Second {
					t.Errorf("the next order was placed after %s, want %s", took, c.want)
				}
				if n := s.requests(http.MethodPost, ordersPath); n != 2 {
					t.Errorf("%d orders were sent, want 2", n)
				}
			})
		})
	}
}

func TestOrderLimitCountsUnfilledOrders(t *testing.T) {
	for _, c := range []struct {
		name   string
		before func(ctx context.Context, t *testing.T, s *simulated)
		left   int // number of orders that can still be placed, of 5
	}{
		{"4 filled orders", func(ctx context.Context, t *testing.T, s *simulated) {
			for i := range 4 {
				s.mustPlace(ctx, t, fmt.Sprint("filled-", i))
			}
			s.trade(t, "0.61")
			s.trade(t, "0.6")
		}, 5},
		{"4 cancelled orders", func(ctx context.Context, t *testing.T, s *simulated) {
			for i := range 4 {
				id := fmt.Sprint("cancelled-", i)
				s.mustPlace(ctx, t, id)
				if _, err := s.client.CancelOrder(ctx, exchange.OrderRef{Symbol: symbol, ClientID: id}); err != nil {
					t.Fatal(err)
				}
			}
		}, 1},
		{"5 rejected orders", func(ctx context.Context, t *testing.T, s *simulated) {
			for i := range 5 {
				order := sellOrder(fmt.Sprint("rejected-", i))
				order.Quantity = decimal.New(1, 9)
				if _, err := s.client.PlaceOrder(ctx, order); !errors.Is(err, exchange.ErrOrderRejected) {
					t.Fatalf("error %v, want ErrOrderRejected", err)
				}
			}
		}, 5},
	} {
		t.Run(c.name, func(t *testing.T) {
			withSimulated(t, limited(weightLimit, orderLimit), func(ctx context.Context, t *testing.T, s *simulated) {
				if _, err := s.client.ExchangeInfo(ctx); err != nil {
					t.Fatal(err)
				}
				atMinute()
				start := time.Now()
				c.before(ctx, t, s)
				placed := 0
				for ; ; placed++ {
					s.mustPlace(ctx, t, fmt.Sprint(placed))
					if time.Since(start) > time.Second {
						break // this order has waited
					}
				}
				if placed != c.left {
					t.Errorf("%d orders were placed at once, want %d", placed, c.left)
				}
			})
		})
	}
}

func TestOrderDelayIsTheWaitOfTwoOrders(t *testing.T) {
	withSimulated(t, limited(weightLimit, orderLimit), func(ctx context.Context, t *testing.T, s *simulated) {
		if _, err := s.client.ExchangeInfo(ctx); err != nil {
			t.Fatal(err)
		}
		atMinute()
		for placed := range orderLimit.Limit {
			if delay, fits := s.client.OrderDelay(), placed+2 <= orderLimit.Limit; fits != (delay == 0) {
				t.Errorf("a delay of %s after %d of %d orders", delay, placed, orderLimit.Limit)
			}
			s.mustPlace(ctx, t, fmt.Sprint(placed))
		}
	})
}

// The client cannot know the count after orders have filled. It must not stop placing
// orders for a whole day because of an old count.
func TestOrdersOfADayAreLimitedByTheExchange(t *testing.T) {
	day := exchange.RateLimit{Type: "ORDERS", Interval: "DAY", IntervalNum: 1, Limit: 3}
	place3 := func(ctx context.Context, t *testing.T, s *simulated) {
		if _, err := s.client.ExchangeInfo(ctx); err != nil {
			t.Fatal(err)
		}
		atMinute()
		for i := range day.Limit {
			s.mustPlace(ctx, t, fmt.Sprint(i))
		}
	}
	withSimulated(t, limited(weightLimit, day), func(ctx context.Context, t *testing.T, s *simulated) {
		place3(ctx, t, s)
		s.trade(t, "0.61")
		s.trade(t, "0.6")
		s.mustPlace(ctx, t, "after-fills")
	})
	withSimulated(t, limited(weightLimit, day), func(ctx context.Context, t *testing.T, s *simulated) {
		place3(ctx, t, s)
		midnight := time.Now().Truncate(24 * time.Hour).Add(24 * time.Hour)
		if _, err := s.client.PlaceOrder(ctx, sellOrder("rejected")); !errors.Is(err, exchange.ErrRateLimited) {
			t.Errorf("error %v, want ErrRateLimited", err)
		}
		time.Sleep(time.Minute)
		want := "rate limited until " + midnight.UTC().Format(time.RFC3339) + ": the exchange's limit on new orders is used up"
		if _, err := s.client.PlaceOrder(ctx, sellOrder("not-sent")); err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
		if n := s.requests(http.MethodPost, ordersPath); n != day.Limit+1 {
			t.Errorf("%d orders were sent, want %d", n, day.Limit+1)
		}
		time.Sleep(time.Until(midnight) + time.Second)
		s.mustPlace(t.Context(), t, "next-day")
	})
}

// A strategy that bought as fast as it could kept others from selling.
func TestBuyOrdersLeaveHalfOfTheLimitToSellOrders(t *testing.T) {
	for _, limit := range []exchange.RateLimit{
		{Type: "ORDERS", Interval: "SECOND", IntervalNum: 10, Limit: 10},
		{Type: "ORDERS", Interval: "DAY", IntervalNum: 1, Limit: 10},
	} {
		t.Run(limit.Interval, func(t *testing.T) {
			withSimulated(t, limited(weightLimit, limit), func(ctx context.Context, t *testing.T, s *simulated) {
				if _, err := s.client.ExchangeInfo(ctx); err != nil {
					t.Fatal(err)
				}
				atMinute()
				bought := 0
				for ; bought < limit.Limit; bought++ {
					if _, err := s.client.PlaceOrder(ctx, orderUntil(fmt.Sprint("buy-", bought), time.Now().Add(time.Second))); err != nil {
						if !errors.Is(err, exchange.ErrRateLimited) || !strings.HasSuffix(err.Error(), "sell orders go first") {
							t.Errorf("error %v, want ErrRateLimited", err)
						}
						break
					}
				}
				if bought != limit.Limit/2 {
					t.Errorf("%d buy orders were placed, want %d", bought, limit.Limit/2)
				}
				start := time.Now()
				for i := range limit.Limit - bought {
					s.mustPlace(ctx, t, fmt.Sprint("sell-", i))
				}
				if took := time.Since(start); took > time.Second {
					t.Errorf("the sell orders took %s", took)
				}
			})
		})
	}
}

// In a crash, thousands of sales can miss their deadlines while they wait for the limit on orders.
func TestOrderThatIsNotSentUsesNoWeight(t *testing.T) {
	refused := errors.New("lease ends too soon")
	configure := func(with *setup) {
		with.client.Guard = func(context.Context, string, time.Time, time.Duration) error { return refused }
	}
	withSimulated(t, configure, func(ctx context.Context, t *testing.T, s *simulated) {
		place := func() []exchange.LimitUsage {
			if _, err := s.client.PlaceOrder(ctx, limitOrder("unsent")); !errors.Is(err, refused) {
				t.Fatal(err)
			}
			return s.client.Stats().Limits
		}
		atMinute()
		if first, second := place(), place(); len(first) == 0 || !slices.Equal(first, second) { // the first one reads the clock
			t.Errorf("the usage has changed from %+v to %+v", first, second)
		}
	})
}
