package e2e_test

import (
	"context"
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/sim/line"
)

// serveTLS puts TLS, HTTP/2 and a line before the exchange. It returns the address, and a file with the certificate.
func (c *cluster) serveTLS(way *line.Line) (address, certificate string) {
	target, err := url.Parse(c.market.url)
	if err != nil {
		c.t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	front := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Upgrade") == "" {
			if r.ProtoMajor != 2 {
				c.t.Errorf("%s %s has come with %s", r.Method, r.URL.Path, r.Proto)
			}
			r = r.WithContext(context.WithoutCancel(r.Context())) // the exchange gets an order even if its sender no longer waits
		}
		proxy.ServeHTTP(w, r)
	}))
	front.Listener, front.EnableHTTP2 = way.Listen(front.Listener), true
	front.StartTLS()
	c.t.Cleanup(front.Close)
	c.t.Cleanup(way.Close)
	certificate = filepath.Join(c.dir, "exchange.pem")
	if err := os.WriteFile(certificate, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw}), 0o600); err != nil {
		c.t.Fatal(err)
	}
	return front.Listener.Addr().String(), certificate
}

// The sale leaves during the stall, and is refused as late. The account has other coins, so the node may repeat it only when it knows that.
func TestNodeSellsAfterAStallOfAFarExchangeWithTLS(t *testing.T) {
	t.Parallel()
	const stall, soon = 4 * time.Second, 10 * time.Second // a busy machine needs more than the promised five seconds
	c := openRandomMarket(t, []string{"BTCUSDT"}, "--balance", "USDT=10000", "--balance", "BTC=1")
	way := line.New(line.Config{RoundTrip: 250 * time.Millisecond, Handshakes: 1})
	address, certificate := c.serveTLS(way)
	at := environment{env: []string{"SSL_CERT_FILE=" + certificate,
		"HEDGEHOG_API_KEY=" + binanceserver.DefaultAPIKey, "HEDGEHOG_API_SECRET=" + binanceserver.DefaultAPISecret}}
	d := launchAt(t, at, "node", "--name", "far", "--data-dir", filepath.Join(c.dir, "far"), "--http", "127.0.0.1:0",
		"--bind", commandtest.NodeAddress(t), "--exchange", "binance-demo",
		"--rest-url", "https://"+address, "--stream-url", "wss://"+address, "--ws-api-url", "wss://"+address+"/ws-api/v3")
	node := d.await("node started")["http"].(string)
	must(t, "status", "--wait", "20s", "--node", node)
	// dca buys at the market price. The random walk can move away from a limit order and never return.
	const once = "trade start BTCUSDT --strategy dca --budget 100 --set safety_orders=1 --set deviation=0.2 " +
		"--set profit_target=0.2 --max-age 1s --pause 1h"
	mustWithNote(t, `warning: .* now, by its maximum age\n`, append(strings.Fields(once), "--node", node)...)

	awaitFill := func(side exchange.Side, limit time.Duration) sim.JournalEntry {
		var fills []sim.JournalEntry
		eventuallyWithin(t, limit, 20*time.Millisecond, "a fill of the side "+string(side), func() bool {
			fills = slices.DeleteFunc(c.entries(), func(e sim.JournalEntry) bool { return e.Event != sim.JournalFill || e.Side != side })
			return len(fills) > 0
		})
		return fills[0]
	}
	bought := awaitFill(exchange.Buy, timeout)
	way.Stall(stall, line.Up)
	sold := awaitFill(exchange.Sell, stall+soon)
	if sold.Quantity.GreaterThan(bought.Quantity) {
		t.Errorf("sold %s after buying %s", sold.Quantity, bought.Quantity)
	}
}
