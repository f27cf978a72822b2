package binance_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/decimal"
)

// distant is the transport of a client far from the exchange. It counts the orders, and the
// requests that exceed a limit.
type distant struct {
	http.RoundTripper
	random           *rand.Rand
	mu               sync.Mutex // guards random
	orders, exceeded atomic.Int32
}

func (d *distant) delay() {
	d.mu.Lock()
	delay := 20*time.Millisecond + time.Duration(d.random.Int64N(int64(100*time.Millisecond)))
	d.mu.Unlock()
	time.Sleep(delay)
}

func (d *distant) RoundTrip(r *http.Request) (*http.Response, error) {
	d.delay()
	resp, err := d.RoundTripper.RoundTrip(r)
	d.delay()
	switch {
	case err != nil:
	case resp.StatusCode == http.StatusTooManyRequests || resp.StatusCode == http.StatusTeapot:
		d.exceeded.Add(1)
	case r.Method == http.MethodPost:
		d.orders.Add(1)
	}
	return resp, err
}

// useAll places and cancels orders, and reads trades, as fast as the limits allow, until
// ctx ends.
func useAll(ctx context.Context, t *testing.T, client *binance.Client, name string) {
	var running sync.WaitGroup
	defer running.Wait()
	repeat := func(request func(i int) error) {
		running.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				err := request(i)
				switch {
				case errors.Is(err, exchange.ErrRateLimited): // for longer than ctx lasts, or by the exchange
					time.Sleep(time.Second)
				case err != nil && ctx.Err() == nil:
					t.Error(err)
				}
			}
		})
	}
	for worker := range 3 {
		repeat(func(i int) error {
			order := sellOrder(fmt.Sprintf("%s-%d-%d", name, worker, i))
			order.Quantity = decimal.RequireFromString("12.5")
			if _, err := client.PlaceOrder(ctx, order); err != nil {
				return err
			}
			_, err := client.CancelOrder(ctx, exchange.OrderRef{Symbol: symbol, ClientID: order.ClientID})
			if errors.Is(err, exchange.ErrUnknownOrder) { // it has been filled
				return nil
			}
			return err
		})
		repeat(func(int) error {
			_, err := client.TradesFrom(ctx, symbol, 0, 10)
			return err
		})
	}
}

// Three clients use as much as they can for 130 s. One of them fails after 65 s.
func TestClientsThatShareLimitsDoNotExceedThem(t *testing.T) {
	weight := exchange.RateLimit{Type: "REQUEST_WEIGHT", Interval: "MINUTE", IntervalNum: 1, Limit: 3600}
	orders := exchange.RateLimit{Type: "ORDERS", Interval: "SECOND", IntervalNum: 10, Limit: 30}
	const intervals = 13 // of orders
	use := func(t *testing.T, share func(c *binance.Client, account, address int)) (placed, exceeded int) {
		var cfg exchange.Config
		configure := func(with *setup) {
			limited(weight, orders)(with)
			cfg = with.client
		}
		withSimulated(t, configure, func(ctx context.Context, t *testing.T, s *simulated) {
			atMinute()
			all, cancel := context.WithTimeout(ctx, intervals*10*time.Second)
			defer cancel()
			first, cancel := context.WithTimeout(all, 65*time.Second)
			defer cancel()
			var running sync.WaitGroup
			var transports []*distant
			for i, ctx := range []context.Context{all, all, first} {
				d := &distant{RoundTripper: &http.Transport{DialContext: cfg.Dial}, random: rand.New(rand.NewPCG(1, uint64(i)))}
				transports = append(transports, d)
				cfg.Transport = d
				client := newClient(t, cfg)
				defer client.Close()
				share(client, 3, 3)
				if _, err := client.ExchangeInfo(ctx); err != nil {
					t.Fatal(err)
				}
				running.Go(func() { useAll(ctx, t, client, fmt.Sprint(i)) })
				if ctx == all {
					context.AfterFunc(first, func() { share(client, 2, 2) })
				}
			}
			for range intervals - 1 { // orders that fill give their count back
				time.Sleep(300 * time.Millisecond)
				s.trade(t, "0.61")
				s.trade(t, "0.6")
				time.Sleep(9700 * time.Millisecond)
			}
			running.Wait()
			for _, d := range transports {
				placed += int(d.orders.Load())
				exceeded += int(d.exceeded.Load())
			}
		})
		return placed, exceeded
	}
	placed, exceeded := use(t, (*binance.Client).ShareLimits)
	if exceeded > 0 || placed < intervals*orders.Limit*9/10 {
		t.Errorf("%d requests exceeded a limit and %d orders were placed, want 0 and almost %d", exceeded, placed, intervals*orders.Limit)
	}
	if _, exceeded := use(t, func(*binance.Client, int, int) {}); exceeded == 0 {
		t.Error("no request exceeds a limit even if the clients do not share them")
	}
}

func TestPurchaseIsDelayedWhileHalfOfAnUndividedLimitIsUsed(t *testing.T) {
	orders := exchange.RateLimit{Type: "ORDERS", Interval: "SECOND", IntervalNum: 10, Limit: 100}
	withSimulated(t, limited(orders), func(ctx context.Context, t *testing.T, s *simulated) {
		atMinute()
		time.Sleep(time.Second)
		if _, err := s.client.PlaceOrder(ctx, sellOrder("sale")); err != nil {
			t.Fatal(err)
		}
		if s.client.DelaysPurchase("", 8, 40) || !s.client.DelaysPurchase("", 9, 40) {
			t.Error("early in the interval, want the 51st order delayed, and not the 50th")
		}
		time.Sleep(8 * time.Second)
		if s.client.DelaysPurchase("", 48, 0) || !s.client.DelaysPurchase("", 49, 0) {
			t.Error("in the last second of the interval, want the 51st order delayed, and not the 50th")
		}
	})
}

func TestPurchasesAreNotAdmittedWhileTheShareIsUsedUp(t *testing.T) {
	orders := exchange.RateLimit{Type: "ORDERS", Interval: "SECOND", IntervalNum: 10, Limit: 100}
	withSimulated(t, limited(orders), func(ctx context.Context, t *testing.T, s *simulated) {
		s.client.ShareLimits(15, 15)
		atMinute()
		time.Sleep(time.Second)
		for i := range 5 {
			if got := !s.client.DelaysPurchase("", 0, 0); got != (i < 3) {
				t.Errorf("after %d of 6 orders: admitted is %t", i, got)
			}
			if _, err := s.client.PlaceOrder(ctx, sellOrder(fmt.Sprint("sale-", i))); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(10 * time.Second)
		if s.client.DelaysPurchase("", 0, 0) {
			t.Error("not admitted in the next interval")
		}
	})
}
