package okx_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/keycheck"
	"hedgehog/exchange/okx"
	"hedgehog/exchange/okx/wire"
	"hedgehog/exchange/sim/fault"
	"hedgehog/exchange/sim/okxserver"
)

// changes are the calls that place or cancel orders, for a canned exchange whose orders stay open.
var changes = map[string]func(context.Context, *okx.Client) error{
	"order": func(ctx context.Context, c *okx.Client) error {
		_, err := c.PlaceOrder(ctx, buy)
		return err
	},
	"stop-loss": func(ctx context.Context, c *okx.Client) error {
		_, err := c.PlaceOrder(ctx, oco("SOL-EUR", "110", "130").Below)
		return err
	},
	"OCO": func(ctx context.Context, c *okx.Client) error {
		_, _, err := c.PlaceOCO(ctx, oco("SOL-EUR", "110", "130"))
		return err
	},
	"cancellation": func(ctx context.Context, c *okx.Client) error {
		_, err := c.CancelOrder(ctx, exchange.OrderRef{Symbol: "SOL-EUR", ClientID: "a-1"})
		return err
	},
	"cancellation of a stop-loss": func(ctx context.Context, c *okx.Client) error {
		_, err := c.CancelOrder(ctx, exchange.OrderRef{Symbol: "SOL-EUR", ClientID: "a-s2"})
		return err
	},
}

func withOpenOrders() *canned {
	return &canned{answers: map[string]string{"trade/order": "[" + limitOrder + "]", "trade/order-algo": "[" + stopOrder + "]"}}
}

func oco(symbol, stop, profit string) exchange.OCORequest {
	return exchange.OCORequest{
		ClientID: "a-s0",
		Above:    exchange.OrderRequest{Symbol: symbol, ClientID: "a-s0", Side: exchange.Sell, Type: exchange.LimitMaker, Quantity: dec("20"), Price: dec(profit)},
		Below:    exchange.OrderRequest{Symbol: symbol, ClientID: "a-s2", Side: exchange.Sell, Type: exchange.StopLoss, Quantity: dec("20"), StopPrice: dec(stop)},
	}
}

func TestEveryChangeExpiresWithinTheWindowThatTheGuardAllowed(t *testing.T) {
	for name, change := range changes {
		synctest.Test(t, func(t *testing.T) {
			x, allowed := withOpenOrders(), time.Time{}
			_ = change(t.Context(), x.client(t, func(c *exchange.Config) {
				c.RecvWindow = 700 * time.Millisecond
				c.Guard = func(_ context.Context, _ string, at time.Time, window time.Duration) error {
					allowed = at.Add(window)
					return nil
				}
			}))
			if len(x.requests) != 1 {
				t.Fatalf("%s: %d requests", name, len(x.requests))
			}
			timestamp, err := time.Parse(wire.TimeFormat, x.requests[0].Header.Get(wire.HeaderTimestamp))
			must(t, err)
			end := timestamp.Add(30 * time.Second)
			if spare := allowed.Sub(end); spare < 0 || spare > 5*time.Millisecond {
				t.Errorf("%s: it expires %s before the end of the window", name, spare)
			}
			if deadline := x.requests[0].Header.Get(wire.HeaderDeadline); name == "order" && deadline != fmt.Sprint(end.UnixMilli()) {
				t.Errorf("expTime %q, want %d", deadline, end.UnixMilli())
			}
		})
	}
}

func TestCancellationThatIsOnlyReceivedHasAnUnknownOutcome(t *testing.T) {
	for _, name := range []string{"cancellation", "cancellation of a stop-loss"} {
		synctest.Test(t, func(t *testing.T) {
			if err := changes[name](t.Context(), withOpenOrders().client(t)); !errors.Is(err, exchange.ErrUnknownOutcome) {
				t.Errorf("%s: error %v", name, err)
			}
		})
	}
}

func TestCancelOrderWaitsForALateCancellation(t *testing.T) {
	m := serve(t)
	c := newClient(t, m.config)
	m.trade("0.5", "1000")
	m.server.ChangeFaults(func(f *fault.Set) { f.CancelLate = func(string) time.Duration { return 50 * time.Millisecond } })
	placed, err := c.PlaceOrder(t.Context(), oco(m.symbol.Name, "0.4", "0.6").Above)
	must(t, err)
	o, err := c.CancelOrder(t.Context(), exchange.OrderRef{Symbol: placed.Symbol, ID: placed.ID})
	want(t, o.Status, err, "CANCELED")
}

func TestAnotherNodeFindsAndCancelsATriggeredOCOByClientIDs(t *testing.T) {
	m := serve(t)
	m.trade("0.5", "1000")
	above, _, err := newClient(t, m.config).PlaceOCO(t.Context(), oco(m.symbol.Name, "0.4", "0.6"))
	must(t, err)
	m.trade("0.6", "1000")
	stop, err := newClient(t, m.config).Order(t.Context(), exchange.OrderRef{Symbol: m.symbol.Name, ClientID: "a-s2"})
	want(t, stop.Status, err, "EXPIRED")
	open, err := newClient(t, m.config).OpenOrders(t.Context(), "")
	if err != nil || len(open) != 1 || describe(open[0]) != describe(above.Order) {
		t.Errorf("open orders %+v, %v, want %+v", open, err, above.Order)
	}
	o, err := newClient(t, m.config).CancelOrder(t.Context(), exchange.OrderRef{Symbol: m.symbol.Name, ClientID: "a-s0"})
	want(t, []any{o.ID == above.ID, o.Status}, err, "[true CANCELED]")
}

// busy makes a trade before each request.
type busy struct{ *market }

func (b busy) RoundTrip(r *http.Request) (*http.Response, error) {
	b.trade("0.5", "1")
	return http.DefaultTransport.RoundTrip(r)
}

func TestTradesFromDoesNotChaseABusyMarket(t *testing.T) {
	m := serve(t)
	m.config.Transport = busy{m}
	trades, err := newClient(t, m.config).TradesFrom(t.Context(), m.symbol.Name, 1, 1000)
	if err != nil || len(trades) == 0 || len(trades) > 10 {
		t.Errorf("%d trades, %v, want the first few", len(trades), err)
	}
}

// tradePages counts the requests for trades.
type tradePages struct{ atomic.Int32 }

func (p *tradePages) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, "/history-trades") {
		p.Add(1)
	}
	return http.DefaultTransport.RoundTrip(r)
}

func TestSmallShareOfTheLimitIsNotSpentOnPagesBeyondTheNewestTrade(t *testing.T) {
	for nodes, requests := range map[int]string{1: "5", 5: "3"} { // the last request finds nothing new
		m, pages := serve(t), new(tradePages)
		m.config.Transport = pages
		c, err := okx.New(m.config, quiet) // with the real limits
		must(t, err)
		t.Cleanup(c.Close)
		c.ShareLimits(nodes, nodes)
		for range 150 {
			m.trade("0.5", "1")
		}
		trades, err := c.TradesFrom(t.Context(), m.symbol.Name, 1, 1000)
		want(t, []any{len(trades), pages.Load()}, err, "[150 "+requests+"]")
	}
}

func TestListsAreReadInPages(t *testing.T) {
	m := serve(t)
	c := newClient(t, m.config)
	for range 250 {
		m.trade("0.5", "1")
	}
	for from, text := range map[int64]string{-1: "220 1 220", 0: "220 31 250", 140: "111 140 250"} {
		trades, err := c.TradesFrom(t.Context(), m.symbol.Name, from, 220)
		must(t, err)
		want(t, fmt.Sprint(len(trades), trades[0].ID, trades[len(trades)-1].ID), nil, text)
	}
	for i := range 120 {
		o := exchange.OrderRequest{Symbol: m.symbol.Name, ClientID: fmt.Sprint("o", i), Side: exchange.Buy, Type: exchange.Limit, Price: dec("0.1"), Quantity: dec("50")}
		_, err := c.PlaceOrder(t.Context(), o)
		must(t, err)
	}
	open, err := c.OpenOrders(t.Context(), m.symbol.Name)
	want(t, len(open), err, "120")
	all, err := c.AllOrders(t.Context(), m.symbol.Name, open[5].ID, 2)
	must(t, err)
	want(t, all[0].ClientID+all[1].ClientID, nil, "o5o6")
}

func TestRequestsStayWithinTheShareOfTheirLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := okx.At("http://okx.test")
		cfg.Transport = new(canned)
		c, err := okx.New(cfg, quiet)
		must(t, err)
		c.ShareLimits(1, 2)
		start := time.Now()
		for range 11 { // 5 of the 10 in each interval
			_, err := c.ServerTime(t.Context())
			must(t, err)
		}
		want(t, time.Since(start), nil, "4.4s")
	})
}

func TestKeyCheckNamesWhatIsWrong(t *testing.T) {
	for text, change := range map[string]func(*exchange.Config, *okxserver.Config){
		"HEDGEHOG_API_PASSPHRASE does not": func(c *exchange.Config, _ *okxserver.Config) { c.Passphrase = "other" },
		"HEDGEHOG_API_SECRET does not":     func(c *exchange.Config, _ *okxserver.Config) { c.Secret = "other" },
		"the region and the mode":          func(_ *exchange.Config, s *okxserver.Config) { s.Demo = true },
		"account mode Spot":                func(_ *exchange.Config, s *okxserver.Config) { s.AccountMode = 3 },
		"may withdraw":                     func(_ *exchange.Config, s *okxserver.Config) { s.KeyRights.Withdraw = true },
		"not been used for 14 days":        func(_ *exchange.Config, s *okxserver.Config) { s.KeyRights.IPRestricted = false },
	} {
		m := serve(t, func(s *okxserver.Config) { change(new(exchange.Config), s) })
		change(&m.config, new(okxserver.Config))
		report, err := keycheck.Check(t.Context(), newClient(t, m.config), keycheck.Options{})
		if err != nil || len(report.Findings) == 0 || !strings.Contains(report.Findings[0].Text, text) {
			t.Errorf("findings %+v, %v, want one with %q", report.Findings, err, text)
		}
	}
}

func TestRequestsPauseAfterTheExchangeHasRejectedOneForItsLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := (&canned{answers: map[string]string{"POST trade/order": `200 {"code":"50011","msg":"Too many.","data":[]}`}}).client(t)
		start := time.Now()
		for range 2 {
			if _, err := c.PlaceOrder(t.Context(), buy); !errors.Is(err, exchange.ErrRateLimited) {
				t.Errorf("error %v", err)
			}
		}
		hurried := buy
		hurried.Deadline = exchange.MicrosOf(time.Now().Add(time.Second))
		if _, err := c.PlaceOrder(t.Context(), hurried); !errors.Is(err, exchange.ErrRateLimited) {
			t.Errorf("with a deadline within the pause: error %v", err)
		}
		want(t, time.Since(start), nil, "2.2s")
	})
}

func TestWaitingRequestsPassInTheOrderOfTheirArrival(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := okx.At("http://okx.test")
		cfg.Transport = new(canned)
		c, err := okx.New(cfg, quiet)
		must(t, err)
		c.ShareLimits(1, 20) // one in each interval
		passed := make(chan int)
		for i := range 8 {
			go func() {
				_, _ = c.TradesFrom(t.Context(), "SOL-EUR", 0, 1)
				passed <- i
			}()
			synctest.Wait()
		}
		var order []int
		for range 8 {
			order = append(order, <-passed)
		}
		want(t, order, nil, "[0 1 2 3 4 5 6 7]")
	})
}

// paths records the requests for orders.
type paths struct{ seen *[]string }

func (p paths) RoundTrip(r *http.Request) (*http.Response, error) {
	if path, ok := strings.CutPrefix(r.URL.Path, "/api/v5/trade/"); ok {
		*p.seen = append(*p.seen, path)
	}
	return http.DefaultTransport.RoundTrip(r)
}

func TestKnownOrderIsCancelledWithoutAQueryBefore(t *testing.T) {
	for name, test := range map[string]struct {
		kind        exchange.OrderType
		price, want string // of a trade that the client does not know of
	}{
		"limit":          {exchange.Limit, "0.5", "CANCELED false [cancel-order order]"},
		"filled limit":   {exchange.Limit, "0.2", " true [cancel-order]"},
		"stop-loss":      {exchange.StopLoss, "0.5", "CANCELED false [cancel-algos order-algo]"},
		"OCO":            {exchange.LimitMaker, "0.5", "CANCELED false [cancel-algos order-algo]"},
		"triggered OCO":  {exchange.LimitMaker, "0.6", "CANCELED false [cancel-algos order-algo order cancel-order order]"},
		"stop that sold": {exchange.StopLoss, "0.39", " true [cancel-algos order-algo order]"},
	} {
		t.Run(name, func(t *testing.T) {
			var seen []string
			m := serve(t)
			m.config.Transport = paths{&seen}
			c := newClient(t, m.config)
			m.trade("0.5", "1000")
			_, _, err := c.PlaceOCO(t.Context(), oco(m.symbol.Name, "0.4", "0.6"))
			must(t, err)
			_, err = c.PlaceOrder(t.Context(), exchange.OrderRequest{Symbol: m.symbol.Name, ClientID: "b", Side: exchange.Buy, Type: exchange.Limit, Price: dec("0.3"), Quantity: dec("50")})
			must(t, err)
			open, err := c.OpenOrders(t.Context(), m.symbol.Name)
			must(t, err)
			o := open[slices.IndexFunc(open, func(o exchange.Order) bool { return o.Type == test.kind })]
			m.trade(test.price, "1000")
			seen = nil
			o, err = c.CancelOrder(t.Context(), exchange.OrderRef{Symbol: o.Symbol, ID: o.ID, ClientID: o.ClientID, Type: o.Type})
			want(t, fmt.Sprintf("%s %t %s", o.Status, errors.Is(err, exchange.ErrUnknownOrder), seen), nil, test.want)
		})
	}
}

func TestCancellationThatMayStillBeExecutedHasAnUnknownOutcome(t *testing.T) {
	for _, code := range []string{wire.CodeCanceling, wire.CodeCancelTimeout} {
		synctest.Test(t, func(t *testing.T) {
			x := withOpenOrders()
			x.answers["POST trade/cancel-order"] = `200 {"code":"1","data":[{"sCode":"` + code + `"}]}`
			if err := changes["cancellation"](t.Context(), x.client(t)); !errors.Is(err, exchange.ErrUnknownOutcome) {
				t.Errorf("%s: error %v", code, err)
			}
		})
	}
}

func TestQuoteAssetThatTheAccountMayNotUseIsExplained(t *testing.T) {
	x := &canned{answers: map[string]string{"POST trade/order": `400 {"code":"51000","msg":"Parameter tradeQuoteCcy error","data":[]}`}}
	if _, err := x.client(t).PlaceOrder(t.Context(), buy); !errors.Is(err, exchange.ErrOrderRejected) || !strings.Contains(err.Error(), "choose a symbol") {
		t.Errorf("error %v", err)
	}
}
