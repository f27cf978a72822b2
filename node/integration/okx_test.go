package integration_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// serveOKX serves a simulated exchange in OKX's protocol, and returns its URL.
func serveOKX(t *testing.T, front okxserver.Config, back sim.Config) string {
	t.Helper()
	engine, err := sim.New(back)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = engine.Close() })
	return serveAsOKX(t, front, engine)
}

func TestAccountAtOKXStartsOnlyWhatItMayTrade(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		front, back := okxserver.DefaultConfig(), sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT", "XRPEUR"))
		front.QuoteAssets, back.Balances = []string{"EUR"}, map[string]decimal.Decimal{"EUR": decimal.NewFromInt(5000)}
		address := serveOKX(t, front, back)
		n := startNode(t, func(c *node.Config) { c.Exchange = "okx+" + address })
		_, err := n.Change(t.Context(), "XRP-USDT", api.Change{Book: "naive", Trading: []byte(`{"status":"on"}`)})
		if err == nil || !strings.Contains(err.Error(), "does not let this account trade XRP-USDT: choose another symbol, such as XRP-EUR") {
			t.Errorf("start of a strategy: error %v", err)
		}
		_, err = n.PlaceOrder(t.Context(), api.ManualOrder{Symbol: "XRP-USDT", Side: exchange.Buy, Spend: decimal.New(50, 0)})
		if err == nil || !strings.Contains(err.Error(), "such as XRP-EUR") {
			t.Errorf("order by hand: error %v", err)
		}
		change := api.BasketChange{Quote: new("USDT"), Trading: []byte(`{"budget":"1000"}`)}
		if _, err := n.StartBasket(t.Context(), "trend", change); err == nil || !strings.Contains(err.Error(), "for your account: choose one of EUR") {
			t.Errorf("start of a basket in USDT: error %v", err)
		}
		change.Quote = nil
		if b, err := n.StartBasket(t.Context(), "trend", change); err != nil || b.Quote != "EUR" {
			t.Errorf("start of a basket: quote asset %q, %v", b.Quote, err)
		}
	})
}

func TestRealMoneyAtOKXNeedsThePermissionForUnverifiedExchanges(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		address := serveOKX(t, okxserver.DefaultConfig(), sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT")))
		socket := "ws" + strings.TrimPrefix(address, "http")
		n := startNode(t, func(c *node.Config) {
			c.Exchange, c.RESTURL = "okx-eea", address
			c.StreamURL, c.APIURL = socket, socket+"/ws/v5/private"
			c.APIKey, c.APISecret, c.APIPassphrase = okxserver.DefaultAPIKey, okxserver.DefaultAPISecret, okxserver.DefaultPassphrase
			sendAlerts(c)
		})
		account := waitFor(t, "the account", func() (api.Account, bool) {
			a, err := n.Account(t.Context())
			return a, err == nil && a.ID != ""
		})
		if account.Money != strategy.RealMoney || !account.Unverified || account.RealMoneyAllowed {
			t.Fatalf("account %+v", account)
		}
		if _, err := n.AllowRealMoney(t.Context()); err == nil || !strings.Contains(err.Error(), "--unverified") {
			t.Errorf("without unverified: error %v", err)
		}
		account, err := n.Account(t.Context())
		if err != nil || account.RealMoneyAllowed {
			t.Errorf("after the refusal: account %+v, %v", account, err)
		}
		if account = allowRealMoney(t, n.Client); !account.RealMoneyAllowed {
			t.Errorf("with unverified: account %+v", account)
		}
	})
}

func TestKeyOfOKXNeedsAPassphrase(t *testing.T) {
	c := node.DefaultConfig()
	c.Exchange, c.APIKey, c.APISecret = "okx", "key", "secret"
	if err := c.Validate(); err == nil || !strings.Contains(err.Error(), "HEDGEHOG_API_PASSPHRASE") {
		t.Errorf("error %v", err)
	}
}

func TestOCOsOfThePreviousReleaseAreBookedAndStoredOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const symbol = "XRP-USDT"
		ctx, m, dir := t.Context(), newExchange(t), t.TempDir()
		must := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		okx, err := okxserver.New(okxserver.DefaultConfig(), m.engine, discardLog())
		must(okx, err)
		listener, err := networkOf(t).Listen(ctx, "127.0.0.1:0")
		must(listener, err)
		web := &http.Server{Handler: okx.Handler(http.NotFoundHandler())}
		go func() { _ = web.Serve(listener) }()
		t.Cleanup(func() {
			okx.Close()
			_ = web.Close()
		})
		start := func(env node.Environment) *testNode {
			return startNodeIn(t, env, func(c *node.Config) { c.Exchange, c.DataDir = "okx+http://"+listener.Addr().String(), dir })
		}
		// await waits until the stored take-profits, newest first, have these offsets from their OCOs' ids and these statuses.
		await := func(n *testNode, price, want string) {
			t.Helper()
			waitFor(t, want, func() (string, bool) {
				m.trade(t, nextTradeID(m), price)
				orders, _ := n.Orders(ctx, symbol, false, 100)
				var got []string
				for _, o := range orders {
					if o.Type == exchange.LimitMaker {
						got = append(got, fmt.Sprintf("%+d %s", o.ID-o.ListID, o.Status))
					}
				}
				return strings.Join(got, ", "), strings.Join(got, ", ") == want
			})
		}
		exits := func(n *testNode, stop string) {
			must(n.Change(ctx, symbol, api.Change{Book: "manual", Trading: []byte(`{"take_profit":"0.1","stop_loss":"` + stop + `"}`)}))
		}

		old := environment(t)
		old.Exchange = func(c *exchange.Config) { c.Dial, c.FormerOCOIDs = networkOf(t).Dial, true }
		n := start(old)
		buy := api.ManualOrder{Symbol: symbol, Side: exchange.Buy, Spend: decimal.New(50, 0)}
		exits(n, "0.3")
		waitFor(t, "the purchase", func() (any, bool) {
			m.trade(t, nextTradeID(m), "0.5")
			_, err := n.PlaceOrder(ctx, buy)
			return err, err == nil
		})
		await(n, "0.5", "+1 NEW")
		m.trade(t, nextTradeID(m), "0.54")
		must(n.PlaceOrder(ctx, buy))
		await(n, "0.54", "+1 NEW, +1 NEW")
		must(nil, n.stop())
		m.trade(t, nextTradeID(m), "0.56") // triggers the first take-profit
		m.trade(t, nextTradeID(m), "0.56")

		n = start(environment(t))
		await(n, "0.56", "+1 NEW, +1 FILLED")
		m.tradeUntil(t, n, "0.56", "the sale to be booked", func(api.SymbolStatus) bool {
			balances, _ := n.Balances(ctx)
			return slices.ContainsFunc(balances, func(b api.Balance) bool {
				return b.Asset == "XRP" && b.Books.IsPositive() && b.Books.LessThan(decimal.New(100, 0))
			})
		})
		exits(n, "0.2")
		await(n, "0.56", "+2048 NEW, +1 CANCELED, +1 FILLED")
	})
}
