package integration_test

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// earnRoute shows all XRP in Simple Earn while subscribed is set. While losing is set, orders get no answer and never arrive.
type earnRoute struct {
	http.RoundTripper
	subscribed, losing atomic.Bool
}

func (e *earnRoute) RoundTrip(r *http.Request) (*http.Response, error) {
	if e.losing.Load() && r.Method == http.MethodPost {
		const timeout = `{"code":-1007,"msg":"Timeout waiting for response from backend server."}`
		return &http.Response{StatusCode: http.StatusGatewayTimeout, Body: io.NopCloser(strings.NewReader(timeout))}, nil
	}
	if e.subscribed.Load() && r.Method == http.MethodPost {
		const refusal = `{"code":-2010,"msg":"Account has insufficient balance for requested action."}`
		return &http.Response{StatusCode: http.StatusBadRequest, Body: io.NopCloser(strings.NewReader(refusal))}, nil
	}
	resp, err := e.RoundTripper.RoundTrip(r)
	if err != nil || !e.subscribed.Load() || r.URL.Path != "/api/v3/account" {
		return resp, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, err
	}
	resp.Body = io.NopCloser(bytes.NewReader(bytes.ReplaceAll(body, []byte(`"XRP"`), []byte(`"LDXRP"`))))
	return resp, nil
}

// coinsTest is a node whose account starts with nothing but USDT. BNB costs 500.
type coinsTest struct {
	t      *testing.T
	node   *testNode
	engine *sim.Engine
	route  earnRoute
	trades int64
}

func startCoinsTest(t *testing.T) *coinsTest {
	config := sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT", "BNBUSDT"))
	config.Balances = map[string]decimal.Decimal{"USDT": decimal.New(100_000, 0)}
	m, env, route := serveExchange(t, config), environment(t), newExchangeRoute(networkOf(t))
	c := &coinsTest{t: t, engine: m.engine, route: earnRoute{RoundTripper: route}}
	t.Cleanup(route.CloseIdleConnections)
	env.Exchange = func(x *exchange.Config) { x.Transport, x.Dial = &c.route, route.dialer(true) }
	c.node = startNodeIn(t, env, func(n *node.Config) { n.Exchange = m.url })
	return c
}

// trade makes a trade of both symbols every second.
func (c *coinsTest) trade(seconds int, xrp exchange.Units) {
	for range seconds {
		c.trades++
		for symbol, price := range map[string]exchange.Units{"XRPUSDT": xrp, "BNBUSDT": 500e8} {
			if err := c.engine.Trade(exchange.TradeEvent{Symbol: symbol, ID: c.trades, Price: price, Quantity: 1e13, TradeTime: exchange.MicrosOf(c.engine.Now())}); err != nil {
				c.t.Error(err)
			}
		}
		time.Sleep(time.Second)
	}
}

// order places a manual market order. A sale sells everything.
func (c *coinsTest) order(side exchange.Side, symbol string, spend int64) {
	var trading sync.WaitGroup
	defer trading.Wait()
	trading.Go(func() { c.trade(4, 0.5e8) })
	if _, err := c.node.PlaceOrder(c.t.Context(), api.ManualOrder{Symbol: symbol, Side: side, Spend: decimal.New(spend, 0)}); err != nil {
		c.t.Fatal(err)
	}
}

// problem returns the text of the problem "coins differ", or "".
func (c *coinsTest) problem() string {
	o, err := c.node.Overview(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	for _, i := range o.Issues {
		if i.Kind == "coins differ" || i.Kind == "sold elsewhere" {
			return i.Text
		}
	}
	return ""
}

func (c *coinsTest) free(asset string) decimal.Decimal {
	return c.engine.Free("hedgehog", asset)
}

func TestCoinsInEarnAreSoldOnceTheyAreRedeemed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCoinsTest(t)
		c.order(exchange.Buy, "XRPUSDT", 100)
		c.node.mustChange(t, "XRPUSDT", api.Change{Book: "manual", Trading: []byte(`{"trailing_stop":"0.05"}`)})
		c.route.subscribed.Store(true)
		c.trade(35, 0.4e8)
		if text := c.problem(); !strings.Contains(text, "Earn") || c.free("XRP").LessThan(decimal.New(199, 0)) {
			t.Errorf("problem %q with %s XRP, want one that names Earn, and all coins", text, c.free("XRP"))
		}
		c.route.subscribed.Store(false)
		c.trade(35, 0.4e8)
		if text := c.problem(); text != "" || c.free("XRP").GreaterThan(decimal.New(1, 0)) {
			t.Errorf("problem %q with %s XRP after the redemption, want neither", text, c.free("XRP"))
		}
	})
}

func TestOnlyFeesSinceThePurchaseExplainMissingBNB(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCoinsTest(t)
		c.engine.PayCommissionsInBNB(true)
		c.order(exchange.Buy, "BNBUSDT", 1000)
		for range 2 { // each costs 0.03 BNB
			before := c.free("BNB")
			c.order(exchange.Buy, "XRPUSDT", 10_000)
			c.order(exchange.Sell, "XRPUSDT", 0)
			c.trade(15, 0.5e8)
			if text := c.problem(); text != "" || !c.free("BNB").LessThan(before) {
				t.Fatalf("problem %q with %s of %s BNB, want fees and no problem", text, c.free("BNB"), before)
			}
		}
		c.node.mustChange(t, "BNBUSDT", api.Change{Book: "manual", Trading: []byte(`{"max_age":"1s"}`)})
		c.trade(20, 0.5e8)
		if left := c.free("BNB"); left.GreaterThan(decimal.New(1, -2)) {
			t.Fatalf("the exit has left %s BNB", left)
		}

		c.node.mustChange(t, "BNBUSDT", api.Change{Book: "manual", Trading: []byte(`{"max_age":"1h"}`)})
		c.order(exchange.Buy, "BNBUSDT", 1000)
		sale := exchange.OrderRequest{Symbol: "BNBUSDT", ClientID: "user", Side: exchange.Sell, Type: exchange.Market, Quantity: decimal.New(4, -2)}
		if _, err := c.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: sale}); err != nil {
			t.Fatal(err)
		}
		if c.trade(35, 0.5e8); !strings.Contains(c.problem(), strategy.SoldElsewhere) {
			t.Errorf("problem %q: earlier fees hide the sale of 0.04 BNB", c.problem())
		}
	})
}

func TestSaleElsewhereIsBookedOnlyOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCoinsTest(t)
		c.order(exchange.Buy, "XRPUSDT", 1000)
		c.order(exchange.Buy, "XRPUSDT", 1000)
		c.trade(2, 0.6e8)
		sale := exchange.OrderRequest{Symbol: "XRPUSDT", ClientID: "user", Side: exchange.Sell, Type: exchange.Market, Quantity: decimal.New(1000, 0)}
		if _, err := c.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: sale}); err != nil {
			t.Fatal(err)
		}
		for number := range int64(2) {
			if _, err := c.node.ClosePosition(t.Context(), api.PositionRequest{Symbol: "XRPUSDT", Book: "manual", Number: number, Release: true}); err != nil {
				t.Fatal(err)
			}
			c.trade(3, 0.6e8)
		}
		o, err := c.node.Overview(t.Context())
		if err != nil || len(o.Assets) != 1 || o.Assets[0].Realized.Round(0).String() != "99" || !o.Assets[0].Invested.IsZero() {
			t.Errorf("assets %+v, error %v; want nothing held, and 1000 × 0.1 less 1.10 of fees as the profit", o.Assets, err)
		}
	})
}

func TestSaleElsewhereBesideAnUnansweredOrderCountsAtItsPrice(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCoinsTest(t)
		c.order(exchange.Buy, "XRPUSDT", 1000)
		c.route.losing.Store(true)
		if _, err := c.node.ClosePosition(t.Context(), api.PositionRequest{Symbol: "XRPUSDT", Book: "manual"}); err != nil {
			t.Fatal(err)
		}
		c.trade(15, 0.6e8)
		c.route.losing.Store(false)
		sale := exchange.OrderRequest{Symbol: "XRPUSDT", ClientID: "user", Side: exchange.Sell, Type: exchange.Market, Quantity: c.free("XRP")}
		if _, err := c.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: sale}); err != nil {
			t.Fatal(err)
		}
		c.trade(240, 0.6e8)
		o, err := c.node.Overview(t.Context())
		want := c.free("USDT").Sub(decimal.New(100_000, 0)).Round(0)
		if err != nil || len(o.Assets) != 1 || !o.Assets[0].Realized.Round(0).Equal(want) {
			t.Errorf("assets %+v, error %v; want a profit of %s", o.Assets, err, want)
		}
	})
}
