package integration_test

import (
	"flag"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/strategy/portfolio"
	"hedgehog/strategy/portfolio/portfoliotest"
)

var allRuns = flag.Bool("all-runs", false, "send all runs of a chart's orders to a cluster, not only 20 of them")

// chartCluster is three nodes with a portfolio for each symbol. Each plays one run of a chart at a time, at a price of 10.
type chartCluster struct {
	*testCluster
	symbols []string
	sent    int

	mu   sync.Mutex
	held map[string]decimal.Decimal // by the exchange's journal
}

const chartSymbols = 20

var chartNodes = []string{"n1", "n2", "n3"}

// startChartCluster starts a basket for each symbol, with the other fields of change.
func startChartCluster(t *testing.T, suffix string, change api.BasketChange) *chartCluster {
	c := &chartCluster{held: make(map[string]decimal.Decimal)}
	for i := range chartSymbols {
		c.symbols = append(c.symbols, fmt.Sprintf("S%cUSDT%s", 'A'+i, suffix))
	}
	config := sim.DefaultConfig(exchangetest.RealMarket(t, c.symbols...))
	config.Netting, config.OnJournalEntry = suffix != "", c.note
	config.Balances = map[string]decimal.Decimal{"USDT": decimal.New(10_000, 0)}
	m := serveExchange(t, config)
	if config.Netting {
		m.url = "binance-futures+" + m.url
	}
	var trading sync.WaitGroup
	t.Cleanup(trading.Wait)
	trading.Go(func() {
		for id := int64(1); exchange.Sleep(t.Context(), 2*time.Second) == nil; id++ {
			for _, symbol := range c.symbols {
				trade := exchange.TradeEvent{Symbol: symbol, ID: id, Price: 10e8, Quantity: 1000e8, TradeTime: exchange.MicrosOf(time.Now())}
				if err := m.engine.Trade(trade); err != nil {
					t.Error(err)
				}
			}
		}
	})
	c.testCluster = startClusterWith(t, m, func(c *node.Config) { c.Profile = "wan" }, chartNodes...)
	for _, symbol := range c.symbols {
		change.Symbols = []string{symbol}
		c.must(c.any().StartBasket(t.Context(), portfolioOf(symbol), change))
	}
	return c
}

func portfolioOf(symbol string) string { return strings.ToLower(symbol[:2]) }

func (c *chartCluster) must(_ any, err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *chartCluster) note(e sim.JournalEntry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e.Event == sim.JournalFill && e.Side == exchange.Buy {
		c.held[e.Symbol] = c.held[e.Symbol].Add(e.Quantity)
	} else if e.Event == sim.JournalFill {
		c.held[e.Symbol] = c.held[e.Symbol].Sub(e.Quantity)
	}
}

// direction returns the sign of a symbol's position. A full one has 10 coins, and commissions leave less than 1 on spot.
func (c *chartCluster) direction(symbol string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.held[symbol].Div(decimal.New(10, 0)).Round(0).Sign()
}

// send sends an alert to the next node.
func (c *chartCluster) send(symbol string, sent time.Time, o portfoliotest.Order) {
	c.t.Helper()
	c.sent++
	url := "http://" + c.nodes[chartNodes[c.sent%3]].node.Address().String() + "/api/v1/baskets/" + portfolioOf(symbol) + "/signals"
	body := fmt.Sprintf(`{"time":%q,"symbol":%q,%s}`, sent.UTC().Format(time.RFC3339), symbol, o.Fields())
	answer, err := httpClient(c.t).Post(url, "application/json", strings.NewReader(body))
	if err != nil || answer.Body.Close() != nil || answer.StatusCode != http.StatusOK {
		c.t.Fatalf("%s: %+v, %v", body, answer, err)
	}
}

// settle waits until all signals are done, and none of the next can be taken for their copy.
func (c *chartCluster) settle() (signals []portfolio.Record) {
	c.t.Helper()
	for range 30 {
		time.Sleep(6 * time.Second)
		signals = nil
		for _, symbol := range c.symbols {
			latest, err := c.any().Signals(c.t.Context(), portfolioOf(symbol), 5)
			c.must(nil, err)
			signals = append(signals, latest...)
		}
		if !slices.ContainsFunc(signals, func(r portfolio.Record) bool { return r.Fate == portfolio.Accepted }) {
			return signals
		}
	}
	c.t.Fatalf("signals stay open: %+v", slices.DeleteFunc(signals, func(r portfolio.Record) bool { return r.Fate != portfolio.Accepted }))
	return nil
}

// play plays a run in each symbol. All symbols move to owner after their first alert. isRight judges the direction of a symbol.
func (c *chartCluster) play(runs []portfoliotest.Run, owner string, isRight chartOracle) {
	ctx, symbols := c.t.Context(), c.symbols[:len(runs)]
	for i, run := range runs {
		c.send(symbols[i], time.Now(), portfoliotest.Order{From: (run.Before+2)%3 - 1, To: run.Before})
	}
	c.settle()
	open, err := c.any().Positions(ctx, "", false)
	c.must(nil, err)
	for _, p := range open {
		if i := slices.Index(symbols, p.Symbol); i >= 0 && runs[i].Stopped {
			c.must(c.any().ClosePosition(ctx, api.PositionRequest{Symbol: p.Symbol, Book: p.Book, Number: p.Number}))
		}
	}
	c.settle()
	sent := time.Now()
	for arrival := range 3 {
		for i, run := range runs {
			if arrival < len(run.Arrivals) {
				c.send(symbols[i], sent, run.Arrivals[arrival])
			}
		}
		if arrival == 0 {
			c.must(c.any().Pin(ctx, api.PinRequest{Symbols: c.symbols, Node: owner}))
			waitFor(c.t, "the move", func() (map[string]string, bool) {
				owners := c.owners()
				return owners, !slices.ContainsFunc(symbols, func(symbol string) bool { return owners[symbol] != owner })
			})
		}
	}
	for _, r := range c.settle() {
		if r.Missed() {
			c.t.Errorf("%+v raises an alert", r)
		}
	}
	for i, run := range runs {
		if got := c.direction(symbols[i]); !isRight(run, symbols[i], got) {
			c.t.Errorf("%s has the direction %d after %+v", symbols[i], got, run)
		}
	}
}

type chartOracle func(run portfoliotest.Run, symbol string, direction int) bool

func TestLinksReachDifferentNodesWhileTheOwnerChanges(t *testing.T) {
	playRuns(t, api.BasketChange{Trading: []byte(`{"budget":"100"}`)}, func(run portfoliotest.Run, symbol string, got int) bool {
		return got == run.Want || !exchange.IsPerpetual(symbol) && got == max(run.Want, 0)
	})
}

func TestLinksReachDifferentNodesOfBasketsThatWaitForSignals(t *testing.T) {
	const buys100 = `{"strategy":"dca","budget":"200","params":{"safety_orders":"1"}}`
	change := api.BasketChange{OnSignal: new(true), Trading: []byte(buys100)}
	playRuns(t, change, func(run portfoliotest.Run, _ string, got int) bool {
		// The manual's rules, for signals with one time: an exit that follows no entry outdates the entry, and one during a deal is lost.
		hasDeal, entered, outdated := run.Before == 1 && !run.Stopped, run.Before == 1, false
		for _, o := range run.Arrivals {
			switch isShortExit := o.From == -1 && o.To == 0; {
			case o.From == o.To, isShortExit:
			case o.To == 1:
				hasDeal, entered = hasDeal || !outdated, !outdated
			default:
				outdated = outdated || !entered
				hasDeal, entered = false, false
			}
		}
		return (got == 1) == hasDeal && got >= 0 && got <= max(run.Want, 0)
	})
}

// playRuns plays the runs of a chart with baskets that a change starts.
func playRuns(t *testing.T, change api.BasketChange, isRight chartOracle) {
	var runs []portfoliotest.Run
	for i, run := range slices.Concat(portfoliotest.Runs(1), portfoliotest.Runs(2), portfoliotest.Runs(3)) {
		isKnown := slices.ContainsFunc(runs, func(other portfoliotest.Run) bool { return reflect.DeepEqual(run, other) })
		if !isKnown && (*allRuns || i%61 == 0) { // runs with different lots can have the same alerts
			runs = append(runs, run)
		}
	}
	t.Log(len(runs), "runs")
	for market, suffix := range map[string]string{"spot": "", "perpetuals": exchange.PerpetualSuffix} {
		for some := range slices.Chunk(runs, 6*chartSymbols) { // more round trips would trigger the brake
			t.Run(market, func(t *testing.T) {
				inVirtualTime(t, func(t *testing.T) {
					c := startChartCluster(t, suffix, change)
					for i, round := range slices.Collect(slices.Chunk(some, chartSymbols)) {
						c.play(round, chartNodes[i%3], isRight)
					}
				})
			})
		}
	}
}

// chartSends returns a function for the steps in which a chart sends fields to the portfolio hedge, with the time of a second ago.
func (r *problemRun) chartSends() func(status int, fields ...string) step {
	made, err := r.nodes["n1"].NewSecret(r.t.Context(), "hedge")
	r.must(err)
	return func(status int, messages ...string) step {
		return func(r *problemRun) {
			sent := time.Now().UTC().Format(time.RFC3339)
			for _, fields := range messages {
				url := fmt.Sprint("http://127.0.0.1:", made.Port, "/signals/hedge/", made.Secret)
				answer, err := httpClient(r.t).Post(url, "text/plain", strings.NewReader(fmt.Sprintf(`{"time":%q,"symbol":"XRP",%s}`, sent, fields)))
				if err != nil || answer.Body.Close() != nil || answer.StatusCode != status {
					r.t.Fatalf("%s: %+v, %v; want %d", fields, answer, err, status)
				}
			}
		}
	}
}

func withSignalPort(_ *problemRun, c *node.Config) { c.SignalHTTP = "127.0.0.1:0" }

func TestRealLeverageTakesOnlyEntriesThatCannotBePartialExits(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{futures: true, configure: func(r *problemRun, c *node.Config) {
			atFutures("binance-futures")(r, c)
			withSignalPort(r, c)
		}})
		steps{timePasses(5 * time.Second), userBounds("USDT"), userSends("POST "+r.allowing("passed"), ""), startsHedge}.run(r)
		sends, enters := r.chartSends(), (*problemRun).awaitEntry
		closes := steps{sends(http.StatusOK, `"position":"flat"`), exchangeHas("0", 0)}.run
		steps{
			sends(http.StatusConflict, `"position":"long"`, `"marketPosition":"short","prevMarketPosition":"{{placeholder}}"`),
			alertArrives("WARNING: signal refused: Portfolio hedge has refused signal 1: with real money"), (*problemRun).wantNoOrders,
			sends(http.StatusOK, `"position":"long","prev_market_position":"flat"`), enters,
			sends(http.StatusOK, `"position":"long","own_stop":0.49`), closes,
			sends(http.StatusOK, `"marketPosition":"short","prevMarketPosition":"flat"`), enters, closes,
			sends(http.StatusOK, `"strategy_info":{"market_position":"long","prev_market_position":"flat"}`), enters, closes,
			sends(http.StatusOK, `"action":"enter_short"`), enters, closes,
			userSends("POST /baskets/hedge/signals", `{"request_id":"by-hand","symbol":"XRP","position":"long"}`), enters,
		}.run(r)
	})
}

func TestDoubtfulSignalsRaiseTheirAlerts(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{configure: withSignalPort})
		userSends("POST /baskets/hedge/start", `{"symbols":["XRP"],"trading":{"budget":"100"}}`)(r)
		sends := r.chartSends()
		steps{
			sends(http.StatusOK, `"position":"long","own_stop":0.45`),
			userSends("POST /positions/exits", `{"symbol":"XRPUSDT","book":"hedge","number":0,"own_stop":"0.48"}`),
			sends(http.StatusOK, `"position":"long","own_stop":0.45`),
			sends(http.StatusOK, `"own_stop":0.46`),
			alertArrives("NOTICE: stop loosened: Portfolio hedge has taken signal 3 for XRPUSDT: it loosens the stop from 0.48 to 0.46."),
			sends(http.StatusOK, `"position":"long","prev_market_position":"long"`),
			alertArrives("WARNING: signal fields: Portfolio hedge does not follow the chart's partial exits and additions, such as signal 4"),
			sends(http.StatusOK, `"position":"long"`, `"position":"flat"`),
			alertArrives("WARNING: signal expired: Signal 6 for portfolio hedge and another one have the same time and different directions, " +
				`so their order is unknown. Check the position in XRPUSDT, and add "prev_market_position": ` +
				`"{{strategy.prev_market_position}}" to a strategy's message. An indicator should send exit_long or exit_short`),
		}.run(r)
	})
}

func TestPositionAfterASwappedRoundTripRaisesANotice(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{configure: withSignalPort})
		userSends("POST /baskets/hedge/start", `{"symbols":["XRP"],"trading":{"budget":"100"}}`)(r)
		steps{
			r.chartSends()(http.StatusOK, `"position":"flat","prev_market_position":"long"`, `"position":"long","prev_market_position":"flat"`),
			alertArrives("NOTICE: signal expired: Signal 2 for portfolio hedge and another one have the same time and undo each other, " +
				"so their order of arrival has decided that the position in XRPUSDT stays open."),
		}.run(r)
	})
}
