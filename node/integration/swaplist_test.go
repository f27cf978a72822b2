package integration_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
)

// proxyWithoutSwaps returns the URL of a proxy for OKX's REST API that refuses to list swaps while failing is set.
func proxyWithoutSwaps(t *testing.T, target string, failing *atomic.Bool) string {
	proxy := proxyTo(t, target)
	return serveHTTP(t, http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if failing.Load() && request.URL.Query().Get("instType") == "SWAP" {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		proxy.ServeHTTP(w, request)
	}))
}

func TestRestartWithoutTheSwapListTradesSpotAndKeepsThePerpetual(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var failing atomic.Bool
		var proxy string
		r := startProblemRun(t, problemCase{perpetuals: true, configure: func(_ *problemRun, c *node.Config) {
			if proxy == "" {
				proxy = proxyWithoutSwaps(t, c.RESTURL, &failing)
			}
			c.RESTURL = proxy
		}})
		steps{userOpens(true, `"stop_loss":"0.05"`), nodeStops("n1")}.run(r)
		failing.Store(true)
		nodeStarts("n1")(r)
		time.Sleep(10 * time.Second)
		n := r.nodes["n1"]
		userSends("POST /orders", `{"symbol":"XRP-USDT","side":"BUY","quantity":"100"}`)(r)
		_, err := n.StartDownload(t.Context(), api.DownloadRequest{Symbol: perpetual, FromUS: exchange.MicrosOf(time.Now()) - exchange.Minute})
		if err == nil || !strings.Contains(err.Error(), "has not been read yet: list perpetuals") {
			t.Errorf("download: %v, want the cause", err)
		}

		priceMoves("0.53")(r)
		failing.Store(false)
		recovered := time.Now()
		p := r.awaitPerpetual("be stopped", func(p *api.Position) bool { return p.End != 0 })
		r.wantFigures("exit", "stop_loss 0.53", p.Exit, p.SoldAt)
		if took := time.Since(recovered); took > 90*time.Second {
			t.Errorf("the exit took %s", took)
		}
	})
}

func TestBinanceAccountRefusesAListedPerpetual(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		market := serveExchange(t, sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT", "XRPUSDT.P")))
		n := startNodeIn(t, environment(t), func(c *node.Config) { c.Exchange = market.url })
		_, err := n.Change(t.Context(), "XRPUSDT.P", api.Change{Trading: []byte(`{"strategy":"trend","budget":"100"}`)})
		if err == nil || !strings.Contains(err.Error(), "--exchange sim or paper-okx") {
			t.Errorf("error %v, want the alternatives", err)
		}
	})
}
