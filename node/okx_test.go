package node_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

func TestRealMoneyAtOKXNeedsThePermissionForUnverifiedExchanges(t *testing.T) {
	symbol, err := sim.SymbolFor("XRPUSDT")
	if err != nil {
		t.Fatal(err)
	}
	engine, err := sim.New(sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{symbol})))
	if err != nil {
		t.Fatal(err)
	}
	okx, err := okxserver.New(okxserver.DefaultConfig(), engine, discardLog())
	if err != nil {
		t.Fatal(err)
	}
	web := httptest.NewServer(okx.Handler(http.NotFoundHandler()))
	t.Cleanup(func() {
		okx.Close()
		web.Close()
		_ = engine.Close()
	})
	socket := "ws" + strings.TrimPrefix(web.URL, "http")
	n := startNode(t, func(c *node.Config) {
		c.Exchange, c.RESTURL, c.StreamURL, c.APIURL = "okx-eea", web.URL, socket, socket+"/ws/v5/private"
		c.APIKey, c.APISecret, c.APIPassphrase = okxserver.DefaultAPIKey, okxserver.DefaultAPISecret, okxserver.DefaultPassphrase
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
	if account, err = n.Account(t.Context()); err != nil || account.RealMoneyAllowed {
		t.Errorf("after the refusal: account %+v, %v", account, err)
	}
	if account, err = n.AllowUnverifiedRealMoney(t.Context()); err != nil || !account.RealMoneyAllowed {
		t.Errorf("with unverified: account %+v, %v", account, err)
	}
}

func TestKeyOfOKXNeedsAPassphrase(t *testing.T) {
	c := node.DefaultConfig()
	c.Exchange, c.APIKey, c.APISecret = "okx", "key", "secret"
	if err := c.Validate(); err == nil || !strings.Contains(err.Error(), "HEDGEHOG_API_PASSPHRASE") {
		t.Errorf("error %v", err)
	}
}
