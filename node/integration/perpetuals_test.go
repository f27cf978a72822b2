package integration_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/okx"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

const perpetual = "XRP-USDT.P"

// servePerpetuals serves an engine with OKX's protocol, and returns its URL.
func servePerpetuals(t *testing.T, engine *sim.Engine) string {
	return serveAsOKX(t, okxserver.DefaultConfig(), engine)
}

func serveAsOKX(t *testing.T, config okxserver.Config, engine *sim.Engine) string {
	_, url := startOKX(t, config, engine)
	return url
}

func startOKX(t *testing.T, config okxserver.Config, engine *sim.Engine) (_ *okxserver.Server, url string) {
	front, err := okxserver.New(config, engine, discardLog())
	if err != nil {
		t.Fatal(err)
	}
	l, err := networkOf(t).Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: front.Handler(http.NotFoundHandler())}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(l) })
	t.Cleanup(func() {
		front.Close()
		_ = server.Close()
		serving.Wait()
	})
	return front, "http://" + l.Addr().String()
}

// onPaperOKX has the node paper trade at the simulated exchange, with 1,000 USDT.
func onPaperOKX(c *node.Config) {
	at := okx.At(c.Exchange)
	c.Exchange, c.RESTURL, c.StreamURL, c.APIURL = "paper-okx", at.RESTURL, at.StreamURL, at.APIURL
	c.Wallet, c.Slippage = map[string]decimal.Decimal{"USDT": decimal.New(1000, 0)}, decimal.Zero
}

// userOpens opens a position of 1,000 XRP at 0.5 with leverage 5. Its margin is 100 USDT, and its entry fee 0.25.
func userOpens(short bool, exit string) step {
	return steps{userStarts(short, exit), func(r *problemRun) { r.awaitPerpetual("be protected", isProtected) }}.run
}

// noStopLoss leaves a position of userOpens only its margin stop.
const noStopLoss = `"stop_loss":"0"`

// perpetual returns the exchange's name of the perpetual.
func (r *problemRun) perpetual() string {
	if r.contracts != nil {
		return r.spelled(future)
	}
	return perpetual
}

// userStarts starts the strategy of userOpens, which enters whenever a candle closes at 0.5.
func userStarts(short bool, exit string) step {
	source := "timeframe, warmup = '1m', 1\nentry, exit = close == 0.5, False"
	if short {
		source = "timeframe, warmup = '1m', 1\nentry, exit = False, False\nsell_short(entry = close == 0.5, exit = False)"
	}
	return func(r *problemRun) {
		steps{
			userSends("POST /strategies", fmt.Sprintf(`{"name":"own","source":%q}`, source)),
			userSends("POST /symbols/start", `{"symbols":["`+r.perpetual()+`"],"trading":{"strategy":"own","budget":"100.25","leverage":5,`+exit+`}}`),
		}.run(r)
	}
}

func isProtected(p *api.Position) bool {
	return p.Protection != nil && (p.Protection.State == strategy.ProtectedByExchange || strings.Contains(p.Protection.Reason, "the stop order is at"))
}

func isBilled(p *api.Position) bool { return p.End != 0 && !p.Unbilled }

// awaitPerpetual waits until the perpetual's only position meets a condition.
func (r *problemRun) awaitPerpetual(goal string, reached func(*api.Position) bool) *api.Position {
	r.t.Helper()
	for deadline := time.Now().Add(5 * time.Minute); ; time.Sleep(2 * time.Second) {
		all, err := r.nodes["n1"].Positions(r.t.Context(), r.perpetual(), true)
		if len(all) == 1 && reached(all[0]) {
			return all[0]
		}
		if time.Now().After(deadline) {
			r.t.Fatalf("timed out waiting for the position to %s: %s, %v", goal, storagetest.JSON(r.t, all), err)
		}
	}
}

// wantFigures compares values with a list that is separated by spaces.
func (r *problemRun) wantFigures(name, want string, values ...any) {
	r.t.Helper()
	if got := strings.TrimSpace(fmt.Sprintln(values...)); got != want {
		r.t.Errorf("%s: %s, want %s", name, got, want)
	}
}

// wantMoney checks the realized and unrealized profit wherever n1 shows it, and the free balance with the margin.
func (r *problemRun) wantMoney(profit, funding, balance string) {
	r.t.Helper()
	n, ctx := r.nodes["n1"], r.t.Context()
	books, err := n.Profit(ctx, "")
	r.must(err)
	r.wantFigures("profit", profit+" "+funding, books[0].Realized, books[0].Unrealized, books[0].Funding)
	report, err := n.ProfitReport(ctx, api.ReportQuery{})
	r.must(err)
	total := report.Whole.Totals[0]
	r.wantFigures("report", profit+" "+funding, total.Realized, total.Unrealized, total.Funding)
	overview, err := n.Overview(ctx)
	r.must(err)
	r.wantFigures("overview", profit, overview.Assets[0].Realized, overview.Assets[0].Unrealized)
	balances, err := n.Balances(ctx)
	r.must(err)
	r.wantFigures("assets, free and margin", "1 "+balance, len(balances), balances[0].Free, balances[0].Margin)
}

func TestShortPositionSurvivesAFailoverAndARestart(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		funding := time.Now().Add(8 * time.Hour)
		time.Sleep(time.Until(funding) - 160*time.Second)
		r := startProblemRun(t, problemCase{nodes: 3, perpetuals: true})
		steps{userSends("POST /cluster/assign", `{"symbols":["XRP-USDT.P"],"node":"n2"}`), userOpens(true, noStopLoss)}.run(r)
		r.nodes["n1"].storeBook(t, "own", `"stop_loss":"0.2"`, perpetual) // the margin stop is nearer
		for _, at := range [][2]string{{"0.51", "-10.25"}, {"0.49", "9.75"}, {"0.48", "19.75"}} {
			r.price.Store(at[0])
			time.Sleep(time.Until(time.Now().Truncate(time.Second).Add(1010 * time.Millisecond))) // just after the next trade
			open, err := r.nodes["n1"].Positions(t.Context(), "", false)
			r.must(err)
			p := open[0]
			r.wantFigures("position", "short 5× 1000 0.55 0.6 "+at[1], p.Label(), p.Held, p.StopPrice, p.ReplacedStop, p.Unrealized)
		}
		r.wantMoney("0 19.75", "0", "899.75 100")

		time.Sleep(time.Until(funding) - 2*time.Second)
		r.faults["n2"].stalled.Store(true) // its lease expires
		waitFor(t, "a new owner", func() (string, bool) { o := r.owners()[perpetual]; return o, o == "n1" || o == "n3" })
		r.awaitPerpetual("receive funding", func(p *api.Position) bool { return !p.Funding.IsZero() && isProtected(p) })
		r.wantMoney("0.048 19.75", "0.048", "899.75 100.048")
		funded := r.awaitPerpetual("stay open", isProtected)
		r.wantFigures("value and margin", "480 100.048", funded.PositionValue, funded.OpenMargin)

		r.faults["n2"].stalled.Store(false)
		restartWithoutN3(r)
		r.awaitWhy(perpetual, `^[^\[].*holding`)
		userSends("POST /halt", `{"level":"sell"}`)(r)
		p := r.awaitPerpetual("be closed", isBilled)
		r.wantFigures("exit", "halt 0.5 0.48", p.Exit, p.BoughtAt, p.SoldAt)
		r.wantMoney("19.558 0", "0.048", "1019.558 0") // 20 + 0.048 - 0.25 - 0.24
		due := exchange.MicrosOf(funding)
		report, err := r.nodes["n1"].ProfitReport(t.Context(), api.ReportQuery{FromUS: due, ToUS: due + exchange.Second})
		r.must(err)
		r.wantFigures("the funding's second", "0.048 0.048", report.Whole.Totals[0].Funding, report.Whole.Totals[0].Realized)
		fills, err := r.nodes["n1"].PositionFills(t.Context(), perpetual, 10)
		r.must(err)
		r.wantFigures("fills", "BUY true SELL false", fills[0].Side, fills[0].Profit != nil, fills[1].Side, fills[1].Profit != nil)
		if r.received("CRITICAL: not sold") || r.received("WARNING: rolled back") {
			t.Error("false alert")
		}
	})
}

func TestLongContractsAreNotCoins(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{perpetuals: true})
		n := r.nodes["n1"]
		steps{userOpens(false, `"stop_loss":"0.08"`), userSends("PUT /limits", `{"assets":{"USDT":{"daily_loss":"15"}}}`), priceMoves("0.48")}.run(r)
		r.wantMoney("0 -20.25", "0", "899.75 100")
		r.await("CRITICAL: limit USDT", time.Now().Add(time.Minute))

		p := r.awaitPerpetual("stay open", isProtected)
		r.wantFigures("stops", "0.46 0", p.StopPrice, p.ReplacedStop)
		_, err := n.ClosePosition(t.Context(), api.PositionRequest{Symbol: perpetual, Book: p.Book, Number: p.Number})
		r.must(err)
		userSends("PATCH /symbols/"+perpetual, `{"trading":{"status":"stopping"}}`)(r)
		r.awaitPerpetual("be settled in its stopped book", isBilled)
		r.wantMoney("-20.49 0", "0", "979.51 0")
		userSends("PATCH /symbols/"+perpetual, `{"book":"own","remove_book":true}`)(r)

		var file strings.Builder
		notes, err := n.Export(t.Context(), api.ExportQuery{Kind: "fills", Format: "koinly"}, &file)
		const loss = ",20,USDT,,,,,,,realized gain,PLAY MONEY"
		if err != nil || strings.Contains(file.String(), ",XRP,") || !strings.Contains(file.String(), loss) {
			t.Errorf("tax export %q, %+v, %v; want no coins, and the loss", &file, notes, err)
		}
	})
}

func TestShortPositionAfterAnOutage(t *testing.T) {
	for name, tt := range map[string]struct{ missed, then, exit string }{
		"liquidation": {"0.7", "0.49", "liquidation -100.25"},
		"margin stop": {"0.56", "0.49", "stop_loss -60.53"},
		"new low":     {"0.4", "0.49", "trailing_stop 9.505"},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{perpetuals: true})
				aMinutePasses := func(*problemRun) { time.Sleep(time.Minute) }
				steps{userOpens(true, `"trailing_stop":"0.2"`), nodeStops("n1"), aMinutePasses, priceMoves(tt.missed), priceMoves(tt.then), aMinutePasses, nodeStarts("n1")}.run(r)
				p := r.awaitPerpetual("be closed", func(p *api.Position) bool { return p.End != 0 })
				r.wantFigures("exit and profit", tt.exit, p.Exit, p.Profit())
			})
		})
	}
}

// The exchange must spare the position one tick before the price that the node shows, and liquidate it there.
func TestExchangeLiquidatesAtTheShownPrice(t *testing.T) {
	for name, tt := range map[string]struct {
		short        bool
		shown, price string
		exit         strategy.ExitReason
	}{
		"long before":  {false, "0.4081", "0.4082", strategy.ExitStopLoss}, // 100 + 1000 × (price - 0.5) = 2 % × 1000 × price
		"long at":      {false, "0.4081", "0.4081", strategy.ExitLiquidation},
		"short before": {true, "0.5883", "0.5882", strategy.ExitStopLoss},
		"short at":     {true, "0.5883", "0.5883", strategy.ExitLiquidation},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := startProblemRun(t, problemCase{perpetuals: true})
				userOpens(tt.short, noStopLoss)(r)
				r.wantFigures("at risk", "value 500.00, margin 100.00, liquidation at "+tt.shown, r.awaitPerpetual("stay open", isProtected).AtRisk())
				priceMoves(tt.price)(r)
				p := r.awaitPerpetual("be closed", func(p *api.Position) bool { return p.End != 0 })
				r.wantFigures("exit, and nothing at risk", string(tt.exit), p.Exit, p.AtRisk())
			})
		})
	}
}

func TestLiquidationIsAmongTheFillsAndInTheExport(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{perpetuals: true})
		steps{userOpens(true, noStopLoss), priceMoves("0.7")}.run(r)
		r.awaitPerpetual("be liquidated", isBilled)
		steps{nodeStops("n1"), nodeStarts("n1")}.run(r)
		for kind, want := range map[string]string{
			"fills":  `^.*\n.*SELL,0.5,1000,0.25,.*\n.*BUY,0.6,1000,0,.*\n$`,
			"orders": `BUY,MARKET,FILLED`,
			"equity": `,short,leverage,quantity,entry_price,exit_price,funding\n.*liquidation,-100.25,-100.25,true,5,1000,0.5,0.6,0\n$`,
		} {
			var file strings.Builder
			notes, err := r.nodes["n1"].Export(t.Context(), api.ExportQuery{Kind: kind, Format: "csv"}, &file)
			if err != nil || len(notes.Warnings) > 0 || !regexp.MustCompile(want).MatchString(file.String()) {
				t.Errorf("%s: %+v, %v\n%swant %s", kind, notes, err, &file, want)
			}
		}
	})
}

func TestOpenPerpetualExplainsItsStopsAndHowToSwitch(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{perpetuals: true})
		userOpens(true, `"trailing_stop":"0.03"`)(r)
		p := r.awaitPerpetual("stay open", isProtected)
		r.awaitWhy(perpetual, `short 5×, value 500.00, margin 100.00, liquidation at 0.5883`)
		r.wantFigures("stops", "the node watches the trailing stop at 0.515; the stop order is at 0.55", p.Protection.Reason)
		for _, book := range []string{"own", "trend"} {
			_, err := r.nodes["n1"].Change(t.Context(), perpetual, api.Change{Book: book, Trading: []byte(`{"strategy":"trend"}`)})
			if want := "'hedgehog trade stop XRP-USDT.P --sell', then 'hedgehog trade remove XRP-USDT.P --book own'"; !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("book %s: error %v, want %s", book, err, want)
			}
		}
	})
}

func TestUnsuitableRequestsForPerpetualsAreRefused(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		url := servePerpetuals(t, serveExchange(t, sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT", "XRPUSDT.P"))).engine)
		n := startNodeIn(t, environment(t), func(c *node.Config) { c.Exchange = url; onPaperOKX(c) })
		change := func(symbol, book, settings string) error {
			_, err := n.Change(t.Context(), symbol, api.Change{Book: book, Trading: []byte(settings)})
			return err
		}
		refused := func(err error, want string) {
			t.Helper()
			if err == nil || statusOf(t, err)/100 != 4 || !strings.Contains(err.Error(), want) {
				t.Errorf("error %v, want %q", err, want)
			}
		}
		n.mustChange(t, "XRP-USDT", api.Change{Book: "trend", Trading: []byte(`{"leverage":0}`)}) // as a form sends it
		refused(change(perpetual, "grid", `{}`), "grid cannot trade a perpetual")
		n.mustChange(t, perpetual, api.Change{Book: "trend", Trading: []byte(`{"leverage":2}`)})
		refused(change(perpetual, "reversion", `{}`), "only one strategy")
		refused(change(perpetual, "trend", `{"exits_off":true}`), "margin stop is mandatory")
		refused(change("XRP-USDT", "trend", `{"leverage":2}`), "use the perpetual XRP-USDT.P")
		_, err := n.PlaceOrder(t.Context(), api.ManualOrder{Symbol: perpetual, Side: exchange.Sell})
		refused(err, "no manual orders")

		n = startNodeIn(t, environment(t), func(c *node.Config) { c.Exchange = "okx+" + url })
		refused(change(perpetual, "trend", `{}`), "--exchange sim or paper-okx")
	})
}
