package integration_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/okx"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/line"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage/storagetest"
)

// tightCoins are the base assets of a tightRun's symbols.
var tightCoins = []string{"ETH", "SOL", "BNB", "LTC"}

// setup is the exchange and the cluster of a tightRun.
type setup struct {
	okx, paper  bool
	nodes       int
	distance    time.Duration // the round trip to the exchange
	crashes     bool          // the test can crash nodes
	pastCandles int           // how many the market has at the start, if more than three
	ownCoins    int64         // how many of each coin the account has at the start
}

func (v setup) String() string {
	name := "binance"
	if v.okx {
		name = "okx"
	}
	if v.paper {
		name = "paper-" + name
	}
	return fmt.Sprintf("%s,nodes=%d,%s", name, v.nodes, v.distance)
}

// tightRun is a cluster whose books share an account with little money. Each coin has two trades a second, at a price that the test sets.
type tightRun struct {
	*testCluster
	setup
	began time.Time         // the start of a candle
	crash func(node string) // nil without setup.crashes

	mu         sync.Mutex
	prices     map[string]string    // by coin
	quietUntil map[string]time.Time // by coin: it has no trades until then
}

// startTightRun returns at second 30 of its first candle. The prices, by coin, have been the same for three candles.
func startTightRun(t *testing.T, v setup, money int64, prices map[string]string) *tightRun {
	r := &tightRun{setup: v, began: time.Now().Truncate(time.Minute), prices: prices, quietUntil: make(map[string]time.Time)}
	wallet := map[string]decimal.Decimal{"USDT": decimal.New(money, 0)}
	var symbols []string
	for _, coin := range tightCoins {
		symbols = append(symbols, coin+"USDT")
		if v.ownCoins > 0 {
			wallet[coin] = decimal.New(v.ownCoins, 0)
		}
	}
	config := sim.DefaultConfig(exchangetest.RealMarket(t, symbols...))
	config.Balances = wallet
	market := serveExchange(t, config)
	if v.okx {
		market.url = servePerpetuals(t, market.engine)
	}
	r.makeTrades(t, market.engine)
	r.testCluster = startClusterWith(t, market, func(c *node.Config) {
		c.Profile, c.Bind = "lan", bindOf(c.Name)
		switch {
		case v.paper && v.okx:
			at := okx.At(c.Exchange)
			c.Exchange, c.APIURL = "paper-okx", at.APIURL
			c.RESTURL, c.StreamURL = at.RESTURL, at.StreamURL
		case v.paper:
			at := binance.At(c.Exchange)
			c.Exchange, c.APIURL = "paper", at.APIURL
			c.RESTURL, c.StreamURL = at.RESTURL, at.StreamURL
		case v.okx:
			c.Exchange = "okx+" + c.Exchange
		}
		if v.paper {
			c.Wallet, c.Slippage = wallet, decimal.Zero
		}
	})
	if v.distance > 0 {
		far := line.New(line.Config{RoundTrip: v.distance})
		t.Cleanup(far.Close)
		r.env.Exchange = func(c *exchange.Config) { c.Dial = far.Dial(networkOf(t).Dial) }
	}
	if v.crashes {
		r.crash = r.withCrashes()
	}
	for _, name := range r.names() {
		r.dirs[name] = storagetest.Dir(t)
		r.start(name)
	}
	t.Cleanup(r.stopAll)
	r.waitForVoters(r.names()...)
	r.sleepUntil(0, 30)
	return r
}

func (r *tightRun) names() []string { return []string{"n1", "n2", "n3"}[:r.setup.nodes] }

func (r *tightRun) makeTrades(t *testing.T, engine *sim.Engine) {
	ids := make(map[string]int64)
	trade := func(at time.Time) {
		r.mu.Lock()
		defer r.mu.Unlock()
		for coin, price := range r.prices {
			if at.Before(r.quietUntil[coin]) {
				continue
			}
			ids[coin]++
			err := engine.Trade(exchange.TradeEvent{
				Symbol: coin + "USDT", ID: ids[coin], Price: exchange.MustParseUnits(price), Quantity: 1000e8, TradeTime: exchange.MicrosOf(at),
			})
			if err != nil {
				t.Error(err)
			}
		}
	}
	for candle := -max(3, r.pastCandles); candle < 0; candle++ {
		trade(r.at(candle, 0))
	}
	var trading sync.WaitGroup
	t.Cleanup(trading.Wait)
	trading.Go(func() {
		// No trade coincides with a step of the test, which is at a whole second.
		for pause := 100 * time.Millisecond; exchange.Sleep(t.Context(), pause) == nil; pause = 500 * time.Millisecond {
			trade(time.Now())
		}
	})
}

// at returns the time of a second of a candle. The first candle has the number 0.
func (r *tightRun) at(candle, second int) time.Time {
	return r.began.Add(time.Duration(candle)*time.Minute + time.Duration(second)*time.Second)
}

func (r *tightRun) sleepUntil(candle, second int) {
	r.t.Helper()
	left := time.Until(r.at(candle, second))
	if left < 0 {
		r.t.Fatalf("second %d of candle %d has passed %s ago", second, candle, -left)
	}
	time.Sleep(left)
}

func (r *tightRun) setPrice(coin, price string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.prices[coin] = price
}

// silence stops a coin's trades until a time, so that its books see the close of a candle only then.
func (r *tightRun) silence(coin string, until time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.quietUntil[coin] = until
}

func (r *tightRun) shutDown() {
	r.stopAll()
	clear(r.testCluster.nodes)
}

// restart starts all nodes after shutDown, and waits only until they listen.
func (r *tightRun) restart() {
	for i, name := range r.names() {
		r.open(name, r.names()[:i]...)
	}
}

// symbol returns the nodes' name of a coin's symbol.
func (r *tightRun) symbol(coin string) string {
	if r.okx {
		return coin + "-USDT"
	}
	return coin + "USDT"
}

func (r *tightRun) first() *testNode { return r.testCluster.nodes["n1"] }

// send sends a request such as "POST /halt", which must succeed.
func (r *tightRun) send(route, format string, args ...any) {
	r.t.Helper()
	(&problemRun{faultyCluster: &faultyCluster{testCluster: r.testCluster}}).request(route, fmt.Sprintf(format, args...), http.StatusOK)
}

// trade starts a strategy, with further settings as the fields of a JSON object.
func (r *tightRun) trade(coin, strategy, settings string) {
	r.t.Helper()
	trading := fmt.Appendf(nil, `{"strategy":%q,%s}`, strategy, settings)
	started, err := r.first().Start(r.t.Context(), api.StartRequest{Symbols: []string{r.symbol(coin)}, Trading: trading})
	if err != nil || len(started.Settings) != 1 {
		r.t.Fatalf("start %s in %s: %+v, %v", strategy, coin, started, err)
	}
}

func (r *tightRun) addScript(name, source string) {
	r.t.Helper()
	r.first().mustAddScript(r.t, api.NewScript{Name: name, Source: "timeframe, warmup = '1m', 2\n" + source})
}

func (r *tightRun) account() *sim.Client { return sim.NewClient(r.exchange.engine, "hedgehog", "") }

// fills returns a coin's fills at the exchange, oldest first. The exchange for paper trading is in the nodes, so only they can tell.
func (r *tightRun) fills(coin string) []exchange.Fill {
	r.t.Helper()
	fills, err := r.account().RecentFills(r.t.Context(), coin+"USDT", 1000)
	if r.paper {
		fills, err = r.first().Fills(r.t.Context(), r.symbol(coin), 1000)
	}
	if err != nil {
		r.t.Fatal(err)
	}
	slices.SortStableFunc(fills, func(a, b exchange.Fill) int { return a.Time.Time().Compare(b.Time.Time()) })
	return fills
}

// bids returns the number of a coin's open buy orders.
func (r *tightRun) bids(coin string) int {
	r.t.Helper()
	orders, err := r.account().OpenOrders(r.t.Context(), coin+"USDT")
	if r.paper {
		orders, err = r.first().Orders(r.t.Context(), r.symbol(coin), true, 1000)
	}
	if err != nil {
		r.t.Fatal(err)
	}
	return len(slices.DeleteFunc(orders, func(o exchange.Order) bool { return o.Side != exchange.Buy }))
}

// traded returns the value of a coin's fills of one side since a time, in USDT.
func (r *tightRun) traded(coin string, side exchange.Side, since time.Time) (value float64) {
	r.t.Helper()
	for _, f := range r.fills(coin) {
		if f.Side == side && !f.Time.Time().Before(since) {
			value += valueOfFill(f)
		}
	}
	return value
}

func valueOfFill(f exchange.Fill) float64 { return f.Price.Mul(f.Quantity).InexactFloat64() }

// history describes all fills and problems, for the message of a failure.
func (r *tightRun) history() string {
	var lines []string
	for _, coin := range tightCoins {
		if _, listed := r.prices[coin]; !listed {
			continue
		}
		for _, f := range r.fills(coin) {
			lines = append(lines, fmt.Sprintf("%s %s %s for %.0f", f.Time.Time().UTC().Format("04:05.0"), f.Side, coin, valueOfFill(f)))
		}
	}
	slices.Sort(lines)
	overview, _ := r.first().Overview(r.t.Context())
	for _, issue := range overview.Issues {
		lines = append(lines, issue.Kind+": "+issue.Text)
	}
	return strings.Join(lines, "\n")
}
