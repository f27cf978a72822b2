package okx_test

import (
	"context"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/okx"
)

// limitedClient returns a client with the real rate limits.
func (x *canned) limitedClient(tb testing.TB) *okx.Client {
	cfg := okx.At("http://okx.test")
	cfg.APIKey, cfg.Secret, cfg.Passphrase, cfg.Transport = "the-key", "secret", "words", x
	c, err := okx.New(cfg, quiet)
	must(tb, err)
	return c
}

func TestOrdersTakeTheLimitInTheOrderOfTheirSequenceAndSellsGoFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := &canned{answers: map[string]string{"POST trade/order": `[{"ordId":"8192","sCode":"0"}]`}}
		c := x.limitedClient(t)
		c.ShareLimits(500, 1) // two new orders in each interval
		_, err := c.ExchangeInfo(t.Context())
		must(t, err)
		orders := slices.Repeat([]exchange.OrderRequest{buy}, 6)
		orders[5].Side = exchange.Sell
		took, errs := exchangetest.PlaceInSequence(t.Context(), c, orders)
		want(t, []any{took, errs}, nil, "[[0s 0s 2.2s 4.4s 4.4s 2.2s] [<nil> <nil> <nil> <nil> <nil> <nil>]]")
	})
}

func TestEachPriorityLeavesRequestsToTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := new(canned).limitedClient(t)
		var passed []int
		for _, ctx := range []context.Context{exchange.WithLowPriority(t.Context()), exchange.WithRegular(t.Context()), t.Context()} {
			ctx, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
			n := 0
			for _, err := c.Prices(ctx); err == nil; _, err = c.Prices(ctx) {
				n++
			}
			cancel()
			passed = append(passed, n)
		}
		want(t, passed, nil, "[14 2 4]")
	})
}

// expiring answers the first order after a delay, with the error for an expired request.
type expiring struct {
	*canned
	delay   time.Duration
	expired bool
	samples int // of the clock, since then
}

func (x *expiring) RoundTrip(r *http.Request) (*http.Response, error) {
	if x.expired && r.URL.Path == "/api/v5/public/time" {
		x.samples++
	}
	if r.Method != http.MethodPost || x.expired {
		return x.canned.RoundTrip(r)
	}
	x.expired = true
	time.Sleep(x.delay)
	return (&canned{answers: map[string]string{"POST trade/order": `401 {"code":"50102","msg":"Expired.","data":[]}`}}).RoundTrip(r)
}

// Measuring the clock took so long in a cluster of five that every delayed order missed its deadline.
func TestDelayedOrderIsSentAgainWithoutMeasuringTheClock(t *testing.T) {
	for delay, samples := range map[time.Duration]string{500 * time.Millisecond: "0", 300 * time.Millisecond: "3"} {
		synctest.Test(t, func(t *testing.T) {
			x := &expiring{canned: &canned{answers: map[string]string{"POST trade/order": `[{"ordId":"8192","sCode":"0"}]`}}, delay: delay}
			c := x.client(t, func(c *exchange.Config) { c.Transport, c.RecvWindow = x, 400*time.Millisecond })
			_, err := c.PlaceOrder(t.Context(), buy)
			want(t, x.samples, err, samples)
		})
	}
}

// distant answers after a second.
type distant struct{ *canned }

func (x distant) RoundTrip(r *http.Request) (*http.Response, error) {
	time.Sleep(time.Second)
	return x.canned.RoundTrip(r)
}

// Seven requests in a row delayed the exits after a restore.
func TestOrderHistoryTakesFourRoundTrips(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		x := new(canned)
		c := x.client(t, func(c *exchange.Config) { c.Transport = distant{x} })
		var took time.Duration
		for range 2 { // the first call also reads the clock and the instruments
			began := time.Now()
			_, err := c.AllOrders(t.Context(), "SOL-EUR", 0, 100)
			must(t, err)
			took = time.Since(began)
		}
		want(t, took, nil, "4s")
	})
}
