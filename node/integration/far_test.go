package integration_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
	"hedgehog/exchange/sim/line"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage/storagetest"
)

// farRoundTrip is the greatest distance that counts as normal.
const farRoundTrip = 350 * time.Millisecond

// farRun is a node with the default profile, and a line to its exchange. The price of all symbols is 100.
type farRun struct {
	*testNode
	t        *testing.T
	line     *line.Line
	exchange *testExchange
	listed   []string // the engine's names of the symbols
	symbols  []string // the node's
	price    atomic.Int64
	env      node.Environment
	config   func(*node.Config)

	mu     sync.Mutex
	orders map[string]sim.JournalEntry // by client order id: the entry that has accepted it, with the latest status
	follow func(sim.JournalEntry)      // gets each entry; may be nil
}

// newFarRun starts the exchange, whose protocol is binance, okx, futures, futures-okx or paper-okx. Each symbol has that many trades
// a second.
// Only OKX has its real rate limits. Those of Binance last a minute, and would hide chains of requests.
// The protocol binance-weight has the real limit of the request weight, and binance-limits and futures-limits have all real limits.
func newFarRun(t *testing.T, protocol string, symbols, perSecond int) *farRun {
	return newFarRunAt(t, protocol, symbols, perSecond, 100)
}

// newFarRunAt takes the price of the first trades, which happen at once.
func newFarRunAt(t *testing.T, protocol string, symbols, perSecond int, price int64) *farRun {
	r := &farRun{t: t, line: line.New(line.Config{RoundTrip: farRoundTrip}), env: environment(t), orders: make(map[string]sim.JournalEntry)}
	t.Cleanup(r.line.Close)
	r.env.Exchange = func(c *exchange.Config) { c.Dial = r.line.Dial(networkOf(t).Dial) }
	futures := strings.HasPrefix(protocol, "futures")
	for i := range symbols {
		coin := fmt.Sprintf("C%c%cX", 'A'+i/26, 'A'+i%26)
		listed, name := coin+"USDT", coin+"USDT"
		if strings.HasSuffix(protocol, "okx") {
			name = coin + "-USDT"
		}
		if futures {
			listed += exchange.PerpetualSuffix
			name += exchange.PerpetualSuffix
		}
		r.listed, r.symbols = append(r.listed, listed), append(r.symbols, name)
	}
	config := sim.DefaultConfig(exchangetest.RealMarket(t, r.listed...))
	config.Netting, config.OnJournalEntry = futures, r.record
	front := binanceserver.DefaultConfig()
	for _, limits := range [][]exchange.RateLimit{config.Info.RateLimits, front.FuturesLimits} {
		for i := range limits {
			isReal := strings.HasSuffix(protocol, "-limits") || protocol == "binance-weight" && limits[i].Type == "REQUEST_WEIGHT"
			if !isReal {
				limits[i].Limit *= 100
			}
		}
	}
	r.exchange = serveExchangeWith(t, front, config)
	url, dir := r.exchange.url, storagetest.Dir(t)
	if strings.HasSuffix(protocol, "okx") {
		url = servePerpetuals(t, r.exchange.engine)
	}
	r.config = func(c *node.Config) {
		schemes := map[string]string{"okx": "okx+", "futures": "binance-futures+", "futures-okx": "okx-futures+"}
		c.Exchange = schemes[strings.TrimSuffix(protocol, "-limits")] + url
		c.DataDir, c.Profile = dir, "lan"
		if protocol == "paper-okx" {
			onPaperOKX(c)
		}
	}
	r.price.Store(price)
	var trading sync.WaitGroup
	t.Cleanup(trading.Wait)
	trading.Go(func() {
		for id := int64(1); t.Context().Err() == nil; _ = exchange.Sleep(t.Context(), time.Second) {
			for range perSecond {
				for _, symbol := range r.listed {
					_ = r.exchange.engine.Trade(exchange.TradeEvent{ // a test would time out
						Symbol: symbol, ID: id, Price: exchange.Units(r.price.Load() * 1e8), Quantity: 1000e8, TradeTime: exchange.MicrosOf(time.Now()),
					})
				}
				id++
			}
		}
	})
	return r
}

func (r *farRun) start() *farRun {
	r.testNode = startNodeIn(r.t, r.env, r.config)
	return r
}

func (r *farRun) record(e sim.JournalEntry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	o, known := r.orders[e.ClientOrderID]
	if !known {
		o = e
	}
	o.Status = e.Status
	r.orders[e.ClientOrderID] = o
	if r.follow != nil {
		r.follow(e)
	}
}

// orderKind selects orders at the exchange.
type orderKind func(sim.JournalEntry) bool

func isOpen(o sim.JournalEntry) bool    { return o.Status == exchange.New }
func isOpenBuy(o sim.JournalEntry) bool { return isOpen(o) && o.Side == exchange.Buy }
func isBought(o sim.JournalEntry) bool  { return o.Status == exchange.Filled && o.Side == exchange.Buy }

func isStopAt(price int64) orderKind {
	return func(o sim.JournalEntry) bool { return isOpen(o) && o.StopPrice.Round(0).Equal(decimal.New(price, 0)) }
}

// symbolsWith returns the number of symbols with such an order.
func (r *farRun) symbolsWith(kind orderKind) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	symbols := make(map[string]bool)
	for _, o := range r.orders {
		if kind(o) {
			symbols[o.Symbol] = true
		}
	}
	return len(symbols)
}

// until waits for up to ten minutes, which the lowest rate limits need.
func (r *farRun) until(done func() bool) {
	r.t.Helper()
	for began := time.Now(); !done(); time.Sleep(max(farRoundTrip/10, time.Since(began)/50)) {
		if time.Since(began) > 10*time.Minute {
			r.t.Fatal("timed out")
		}
	}
}

func (r *farRun) untilAll(kind orderKind) {
	r.t.Helper()
	r.until(func() bool { return r.symbolsWith(kind) == len(r.symbols) })
}

func (r *farRun) untilNone(kind orderKind) {
	r.t.Helper()
	r.until(func() bool { return r.symbolsWith(kind) == 0 })
}

// call sends a request such as "POST /halt". In the body, ALL stands for the list of symbols, and FIRST for the first one.
func (r *farRun) call(route, body string) (status int, answer []byte) {
	r.t.Helper()
	method, path, _ := strings.Cut(route, " ")
	body = strings.NewReplacer("ALL", `["`+strings.Join(r.symbols, `","`)+`"]`, "FIRST", `"`+r.symbols[0]+`"`).Replace(body)
	request, err := http.NewRequestWithContext(r.t.Context(), method, fmt.Sprint("http://", r.node.Address(), "/api/v1", path), strings.NewReader(body))
	if err != nil {
		r.t.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := httpClient(r.t).Do(request)
	if err != nil {
		r.t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	answer, _ = io.ReadAll(response.Body)
	return response.StatusCode, answer
}

// send is call for a request that must succeed. It returns the warnings in the answer.
func (r *farRun) send(route, body string) (warnings []string) {
	r.t.Helper()
	status, text := r.call(route, body)
	var answer struct {
		Warnings []string
		Effects  api.Effects
		Settings []api.Settings
		Failed   map[string]string
	}
	_ = json.Unmarshal(text, &answer) // other answers have no warnings
	if status != http.StatusOK || len(answer.Failed) > 0 {
		r.t.Fatalf("%s: status %d: %.500s", route, status, text)
	}
	for _, s := range answer.Settings {
		answer.Warnings = append(answer.Warnings, s.Warnings...)
	}
	for _, e := range answer.Effects.Books {
		if len(e.Concerns) > 0 {
			answer.Warnings = append(answer.Warnings, e.Text)
		}
	}
	return answer.Warnings
}

// startPortfolio starts the portfolio p of all symbols, with a stop-loss of 5 %.
func (r *farRun) startPortfolio() {
	r.t.Helper()
	r.send("POST /baskets/p/start", `{"symbols":ALL,"trading":{"budget":"20000","stop_loss":"0.05"}}`)
}

// signalAll has the portfolio buy all symbols.
func (r *farRun) signalAll() {
	r.t.Helper()
	r.send("POST /baskets/p/signals", `{"request_id":"1","weights":{"`+strings.Join(r.symbols, `":"0.009","`)+`":"0.009"}}`)
}

// priceRange is a transport for an exchange that sells no symbol below 90.
type priceRange struct {
	http.RoundTripper
	stalled *atomic.Bool
}

func (p priceRange) RoundTrip(r *http.Request) (*http.Response, error) {
	body := map[string]string{
		"/api/v3/executionRules": `{"symbolRules":[{"rules":[{"ruleType":"PRICE_RANGE","askLimitMultDown":"0.9"}]}]}`,
		"/api/v3/referencePrice": `{"referencePrice":"100"}`,
	}[r.URL.Path]
	if body == "" {
		return p.RoundTripper.RoundTrip(r)
	}
	delay := farRoundTrip
	if p.stalled.Load() {
		delay = time.Hour
	}
	if err := exchange.Sleep(r.Context(), delay); err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(body)), Request: r}, nil
}

func TestEachSymbolGetsItsWarningOrANote(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r, stalled := newFarRun(t, "binance", 100, 1), new(atomic.Bool)
		transport := &http.Transport{DialContext: r.line.Dial(networkOf(t).Dial)}
		defer transport.CloseIdleConnections()
		r.env.Exchange = func(c *exchange.Config) { c.Dial, c.Transport = transport.DialContext, priceRange{transport, stalled} }
		r.start()
		for _, want := range []string{
			"%s: if the price falls to the stop-loss of trend within minutes, the exchange does not sell",
			"Not checked: whether the exchange would execute a stop-loss of %s. The exchange has not answered in time",
		} {
			warnings := r.send("POST /symbols/start", `{"symbols":ALL,"trading":{"strategy":"trend","budget":"300","stop_loss":"0.15"}}`)
			for _, symbol := range r.symbols {
				if !slices.ContainsFunc(warnings, func(w string) bool { return strings.HasPrefix(w, fmt.Sprintf(want, symbol)) }) {
					t.Fatalf("%d warnings, but not %q", len(warnings), fmt.Sprintf(want, symbol))
				}
			}
			stalled.Store(true)
		}
	})
}

func TestCommandsNameTheChecksThatHadNoAnswer(t *testing.T) {
	const price, fees, money, open = "fit the current price", "fit the account's fees", "has enough USDT", "symbols the account may trade"
	for _, c := range []struct {
		name, route, body string
		want              []string
	}{
		{"start", "POST /symbols/start", `{"symbols":ALL,"trading":{"budget":"100"}}`, []string{price, fees, money, open}},
		{"dry run", "POST /symbols/start", `{"symbols":ALL,"trading":{"budget":"100"},"dry_run":true}`, []string{price, fees, money, open}},
		{"basket", "POST /baskets/b/start", `{"symbols":ALL,"trading":{"strategy":"trend","budget":"900"}}`, []string{price, fees, money, open}},
		{"portfolio", "POST /baskets/p/start", `{"symbols":ALL,"trading":{"budget":"900"}}`, []string{money, open}},
	} {
		t.Run(c.name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				r := newFarRun(t, "binance", 5, 1).start()
				r.line.Stall(time.Minute, line.Down)
				began := time.Now()
				warnings := strings.Join(r.send(c.route, c.body), "\n")
				if took := time.Since(began); took > 6*time.Second {
					t.Errorf("the command took %s", took)
				}
				for _, what := range c.want {
					if !strings.Contains(warnings, what+". The exchange has not answered in time") {
						t.Errorf("no note on %q in:\n%s", what, warnings)
					}
				}
			})
		})
	}
}

// protectedFarFromOKX returns a run with a manual position of 10 coins, a stop-loss of 5 %, and a limit order for 2 coins at each price.
func protectedFarFromOKX(t *testing.T, prices ...int) *farRun {
	r := newFarRun(t, "okx", 1, 1).start()
	r.send("POST /orders", `{"symbol":FIRST,"side":"BUY","spend":"1000"}`)
	r.setManualExits(`"stop_loss":"0.05"`)
	for _, price := range prices {
		r.send("POST /orders", fmt.Sprintf(`{"symbol":FIRST,"side":"SELL","quantity":"2","price":"%d"}`, price))
	}
	time.Sleep(10 * time.Second)
	return r
}

func (r *farRun) setManualExits(fields string) {
	r.t.Helper()
	r.send("PATCH /symbols/"+r.symbols[0], `{"book":"manual","trading":{`+fields+`}}`)
}

// shutDown stops the node, and returns the lines of its log that mention stop orders.
func (r *farRun) shutDown() []string {
	r.t.Helper()
	if err := r.stop(); err != nil {
		r.t.Fatal(err)
	}
	return regexp.MustCompile(".*stop order.*").FindAllString(r.log.String(), -1)
}

func TestShutdownFarFromOKXWaitsUntilAllStopsHaveMoved(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := protectedFarFromOKX(t, 120, 130, 140, 150)
		r.line.Slow(100*time.Millisecond, line.Up, line.Down)
		r.setManualExits(`"stop_loss":"0.09","take_profit":"0.1"`)
		time.Sleep(farRoundTrip / 2)
		if warnings := r.shutDown(); len(warnings) > 0 {
			t.Errorf("the shutdown has warned: %q", warnings)
		}
	})
}

func TestShutdownReportedAnUnconfirmedStopAsMissing(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := protectedFarFromOKX(t)
		r.setManualExits(`"stop_loss":"0"`)
		r.untilNone(isOpen)
		time.Sleep(5 * time.Second)
		r.line.Stall(20*time.Second, line.Down)
		r.setManualExits(`"stop_loss":"0.04"`)
		r.untilAll(isStopAt(96))
		if warnings := strings.Join(r.shutDown(), "\n"); strings.Contains(warnings, "lacks") || !strings.Contains(warnings, "not confirmed") {
			t.Errorf("without an answer, the shutdown has warned: %q", warnings)
		}
		time.Sleep(20 * time.Second)
		if warnings := r.start().shutDown(); len(warnings) > 0 {
			t.Errorf("right after a start, the shutdown has warned: %q", warnings)
		}
	})
}

// The market passes a trailing stop near the end of an outage of a minute, at 200 trades a second.
func TestPaperTradingCatchesUpFarFromOKX(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := newFarRun(t, "paper-okx", 1, 200).start()
		r.send("POST /baskets/p/start", `{"weights":{FIRST:"0.9"},"trading":{"budget":"900","trailing_stop":"0.05","stop_loss":"0.2"}}`)
		holds := func() bool {
			open, err := r.Positions(t.Context(), "", false)
			return err != nil || slices.ContainsFunc(open, func(p *api.Position) bool { return p.Held.Sign() > 0 })
		}
		r.until(holds)
		time.Sleep(5 * time.Second)
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(55 * time.Second)
		r.price.Store(94)
		time.Sleep(5 * time.Second)
		began := time.Now()
		r.start().until(func() bool { return !holds() })
		if took := time.Since(began); took > 30*time.Second {
			t.Errorf("sold %s after the restart, want at most 30 s", took)
		}
	})
}
