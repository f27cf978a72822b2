package integration_test

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange/binance"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage/storagetest"
)

// atFutures has a node reach an exchange with the name at the simulated futures exchange.
func atFutures(name string) func(*problemRun, *node.Config) {
	return func(_ *problemRun, c *node.Config) {
		at := binance.FuturesAt(strings.TrimPrefix(c.Exchange, "binance-futures+"))
		c.Exchange, c.RESTURL, c.StreamURL, c.APIURL = name, at.RESTURL, at.StreamURL, at.APIURL
		c.APIKey, c.APISecret = binanceserver.DefaultAPIKey, binanceserver.DefaultAPISecret
		c.Wallet, c.Slippage = map[string]decimal.Decimal{"USDT": decimal.New(1000, 0)}, decimal.Zero
	}
}

func (r *problemRun) wantNoOrders() {
	r.t.Helper()
	if orders := r.contracts.of(sim.JournalOrder); len(orders) > 0 {
		r.t.Errorf("the exchange got the orders %+v", orders)
	}
}

func TestPaperTradingAtFuturesPaysAndRecordsTheRates(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		funding := time.Now().Add(8 * time.Hour)
		time.Sleep(time.Until(funding) - 160*time.Second)
		r := startProblemRun(t, problemCase{nodes: 3, futures: true, configure: atFutures("paper-binance-futures")})
		steps{
			exchangeFails(func(f *binanceserver.Faults) { f.FundingRate = decimal.New(3, -4) }),
			userSends("POST /cluster/assign", `{"symbols":["XRPUSDT.P"],"node":"n2"}`), userOpens(true, `"stop_loss":"0.05"`), priceMoves("0.49"),
		}.run(r)
		r.awaitPerpetual("receive funding", func(p *api.Position) bool { return !p.Funding.IsZero() })
		r.wantMoney("0.147 9.75", "0.147", "899.75 100.147") // 0.03 % of 490
		time.Sleep(time.Until(funding) + 130*time.Second)
		r.stop("n2")
		for name, n := range r.nodes {
			var rates strings.Builder
			_, err := n.Export(t.Context(), api.ExportQuery{Kind: "funding", Symbol: future}, &rates)
			if err != nil || !strings.HasSuffix(rates.String(), ",0.0003\n") {
				t.Errorf("%s has the rates %q, %v", name, rates.String(), err)
			}
		}
		steps{timePasses(20 * time.Second), priceMoves("0.53")}.run(r)
		p := r.awaitPerpetual("be stopped", func(p *api.Position) bool { return p.End != 0 })
		r.wantFigures("exit", "stop_loss 0.53", p.Exit, p.SoldAt)
		r.wantNoOrders()
	})
}

func TestAggregateTradesAreNotRecordedAfterImportedSingleOnes(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{futures: true, configure: atFutures("paper-binance-futures")})
		r.stop("n1")
		storagetest.Exec(t, filepath.Join(r.dirs["n1"], "hedgehog.db"), `INSERT INTO imported_dumps (sha256, name, symbol, kind, minutes, first_time, end_id)
			VALUES (zeroblob(32), 'XRPUSDT.P-trades-1999-12.zip', 'XRPUSDT.P', 'trades', 0, 1, 2)`)
		r.start("n1")
		steps{userSends("PATCH /symbols/"+future, `{"streaming":true,"collect_trade_events":true}`), timePasses(15 * time.Second)}.run(r)
		h, err := r.nodes["n1"].History(t.Context(), future)
		if len(h.Stored) > 0 || err != nil || !strings.Contains(r.nodes["n1"].log.String(), "imported single trades of XRPUSDT.P") {
			t.Errorf("history %+v, %v; want none, and the reason in the log", h, err)
		}
	})
}

// These addresses are only validated. Nothing connects to them.
func TestNoAddressLeadsPlayMoneyToRealFutures(t *testing.T) {
	for _, c := range []struct {
		exchange, restURL string
		valid             bool
	}{
		{"binance-futures-demo", "", true},
		{"binance-futures-demo", "http://127.0.0.1:9090", true},
		{"binance-futures+http://simulator.example:9090", "", true},
		{"paper-binance-futures", "https://proxy.example", true},
		{"binance-futures-demo", "https://fapi.binance.com", false},
		{"binance-futures-demo", "https://proxy.example", false},
		{"okx-futures+http://simulator.example:9090", "", true},
		{"okx-futures+http://eea.OKX.example", "", false},
		{"okx-futures+http://127.0.0.1:9090", "https://proxy.example", false},
		{"binance-futures+https://proxy.example", "", false},
		{"binance-futures+http://FAPI.Binance.com.", "", false},
		{"binance-futures+http://127.0.0.1:9090", "https://192.0.2.1", false},
	} {
		config := node.DefaultConfig()
		config.Exchange, config.RESTURL = c.exchange, c.restURL
		company, _, _ := strings.Cut(c.exchange, "-")
		if err := config.Validate(); (err == nil) != c.valid || err != nil && !strings.Contains(err.Error(), company+"-futures-demo") {
			t.Errorf("%s at %q: error %v", c.exchange, c.restURL, err)
		}
	}
}
