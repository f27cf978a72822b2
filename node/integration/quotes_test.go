package integration_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node"
	"hedgehog/node/api"
)

// startAtXPerps starts a node whose account at OKX's futures may trade only in USDC, as in the EEA.
func startAtXPerps(t *testing.T) *testNode {
	t.Helper()
	front := okxserver.DefaultConfig()
	front.QuoteAssets = []string{"USDC"}
	back := sim.DefaultConfig(exchangetest.RealMarket(t, "BTCUSDT.P", "BTCUSDC.P", "ETHUSDC.P"))
	back.Balances = map[string]decimal.Decimal{"USDC": decimal.NewFromInt(5000)}
	address := serveOKX(t, front, back)
	return startNode(t, func(c *node.Config) { c.Exchange = "okx-futures+" + address })
}

func TestPortfolioOfXPerpsNeedsNoQuoteAndKnowsTheChartsName(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := startAtXPerps(t)
		change := api.BasketChange{Symbols: []string{"BTC-USDC.P", "ETHUSD.UMJ2031"}, Trading: []byte(`{"budget":"100","leverage":2}`)}
		if b, err := n.StartBasket(t.Context(), "model", change); err != nil || b.Quote != "USDC" {
			t.Fatalf("quote asset %q, %v", b.Quote, err)
		}
		a, err := n.Signal(t.Context(), "model", api.Signal{Time: time.Now(), Symbol: "OKX:BTCUSD.UMJ2031", Position: api.Long})
		if err != nil || len(a.Weights) != 1 || !a.Weights["BTC-USDC.P"].IsPositive() {
			t.Errorf("the stored signal has the weights %v, %v", a.Weights, err)
		}
		if o, err := n.Overview(t.Context()); err != nil || o.DefaultQuote != "USDC" {
			t.Errorf("the web UI's forms begin with %q, %v", o.DefaultQuote, err)
		}
	})
}

func TestRankedBasketAtXPerpsAdvisesAList(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		n := startAtXPerps(t)
		change := api.BasketChange{Top: new(2), Trading: []byte(`{"budget":"100","strategy":"trend"}`)}
		_, err := n.StartBasket(t.Context(), "top", change)
		_, list, _ := strings.Cut(fmt.Sprint(err), "such as --symbols ")
		if list == "" {
			t.Fatalf("got %v, want the advice to name symbols", err)
		}
		change.Top, change.Symbols = nil, strings.Split(list, ",")
		orFail(n.StartBasket(t.Context(), "top", change))(t)
	})
}

func TestAdvisedPerpetualsStartAtXPerps(t *testing.T) {
	advice := regexp.MustCompile(`such as (?:--symbols )?(\S+)(?: --quote (\w+))?$`)
	const leveraged = `{"budget":"100","leverage":2}`
	inVirtualTime(t, func(t *testing.T) {
		n := startAtXPerps(t)
		for name, tt := range map[string]struct {
			symbols, trading string
			quote            *string
			want             string
		}{
			"coins":      {"BTC,eth", leveraged, nil, "BTC-USDC.P,ETH-USDC.P"},
			"plain":      {"ETH", `{"budget":"100"}`, nil, "ETH-USDC.P"},
			"pairs":      {"ETH", `{"budget":"100","strategy":"trend","leverage":2}`, nil, "ETH-USDC.P"},
			"restricted": {"BTCUSDT.P", leveraged, nil, "BTC-USDC.P"},
			"unlisted":   {"ETHUSDT.P", leveraged, nil, "ETH-USDC.P"},
			"usdt":       {"BTC", leveraged, new("USDT"), "BTC-USDC.P"},
			"unknown":    {"NOPE", leveraged, nil, "BTC.P,ETH.P"},
		} {
			change := api.BasketChange{Symbols: strings.Split(tt.symbols, ","), Quote: tt.quote, Trading: []byte(tt.trading)}
			_, err := n.StartBasket(t.Context(), name, change)
			if err == nil {
				t.Fatalf("%s has started", name)
			}
			advised := advice.FindStringSubmatch(err.Error())
			if advised == nil || advised[1] != tt.want {
				t.Errorf("%s: %v; want the advice %s", name, err, tt.want)
				continue
			}
			change.Symbols = strings.Split(advised[1], ",")
			if advised[2] != "" {
				change.Quote = &advised[2]
			}
			if _, err := n.StartBasket(t.Context(), name, change); err != nil {
				t.Errorf("%s after the advice %q: %v", name, advised[0], err)
				continue
			}
			// The next case needs the same perpetuals.
			orFail(n.StopBasket(t.Context(), name))(t)
			waitFor(t, "the removal of "+name, func() (string, bool) {
				err := n.RemoveBasket(t.Context(), name)
				return fmt.Sprint(err), err == nil
			})
		}
	})
}
