package integration_test

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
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
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node"
	"hedgehog/node/alerts/telegramtest"
	"hedgehog/node/api"
	"hedgehog/storage/storagetest"
)

// problemRun is a cluster that streams XRPUSDT, and a user who reads its alerts in Telegram.
type problemRun struct {
	*faultyCluster
	backups   string       // the directory
	journal   string       // the exchange's file
	price     atomic.Value // of the trades, as a string
	telegram  *telegramtest.Server
	inbox     []string          // the lines of all messages
	contracts *contracts        // only with futures
	okx       *okxserver.Server // only with OKX's futures

	withoutToken bool   // otherwise the cluster has a token during each request for real money
	seen         string // the api.SeenHeader of requests
}

func startProblemRun(t *testing.T, p problemCase) *problemRun {
	const token = "1:token"
	r := &problemRun{backups: filepath.Join(t.TempDir(), "backups"), telegram: telegramtest.New(token)}
	symbols := append([]string{"XRPUSDT"}, p.others...)
	if p.perpetuals || p.futures {
		symbols = append(symbols, "XRPUSDT.P")
	}
	config := sim.DefaultConfig(exchangetest.RealMarket(t, symbols...))
	config.Journal = filepath.Join(t.TempDir(), "journal")
	r.journal = config.Journal
	if p.commission != "" {
		config.Commission = decimal.RequireFromString(p.commission)
	}
	if p.futures {
		r.contracts = followContracts(t, &config)
		r.contracts.adds = p.adds
	}
	market := serveExchange(t, config)
	switch {
	case p.futures && p.okx:
		r.contracts.attached = true
		r.okx, market.url = startOKX(t, okxserver.DefaultConfig(), market.engine)
		market.url = "okx-futures+" + market.url
	case p.futures:
		market.url = "binance-futures+" + market.url
	case p.okx:
		market.url = "okx+" + servePerpetuals(t, market.engine)
	case p.perpetuals:
		market.url = servePerpetuals(t, market.engine)
	}
	r.price.Store("0.5")
	trade := func(at time.Time) {
		id := nextTradeID(market)
		for _, symbol := range symbols {
			_ = market.engine.Trade(exchange.TradeEvent{ // fails while the symbol is halted
				Symbol: symbol, ID: id, Price: exchange.MustParseUnits(r.price.Load().(string)), Quantity: 1000e8,
				TradeTime: exchange.MicrosOf(at),
			})
		}
	}
	for ago := p.history; ago > 0; ago -= time.Minute {
		trade(time.Now().Add(-ago))
	}
	var trading sync.WaitGroup
	t.Cleanup(trading.Wait)
	trading.Go(func() {
		for exchange.Sleep(t.Context(), time.Second) == nil {
			trade(time.Now())
		}
	})
	toExchange := networkAt(t, p.distance)
	r.faultyCluster = &faultyCluster{faults: make(map[string]*nodeFaults), testCluster: startClusterWith(t, market, func(c *node.Config) {
		c.Profile, c.Bind = "wan", bindOf(c.Name) // the fewest heartbeats to simulate
		c.Alerts.Node, c.Alerts.TelegramToken, c.Alerts.TelegramChats = c.Name, token, []int64{1}
		c.Alerts.TelegramURL, c.Alerts.Transport = "https://telegram.invalid", handlerTransport{r.telegram}
		if p.perpetuals {
			onPaperOKX(c)
		}
		if p.configure != nil {
			p.configure(r, c)
		}
	})}
	for i := range cmp.Or(p.nodes, 1) {
		name := fmt.Sprint("n", i+1)
		r.dirs[name], r.faults[name] = storagetest.Dir(t), &nodeFaults{route: newExchangeRoute(toExchange), previous: name == p.previous}
		r.start(name)
	}
	t.Cleanup(r.stopAll)
	r.waitForNodes(len(r.nodes))
	if p.nodes == 3 {
		r.waitForVoters("n1", "n2", "n3")
	}
	if p.perpetuals || p.futures || p.okx {
		return r
	}
	userSends("PATCH /symbols/XRPUSDT", `{"streaming":true}`)(r)
	waitForStream(t, r.nodes["n1"])
	time.Sleep(2 * time.Second) // for a price
	return r
}

// handlerTransport passes requests to a handler, without a network.
type handlerTransport struct{ http.Handler }

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	answer := httptest.NewRecorder()
	h.ServeHTTP(answer, r)
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	return answer.Result(), nil
}

// received reports whether a line of a message has begun with the words.
func (r *problemRun) received(words string) bool {
	for len(r.telegram.Sent) > 0 {
		text := (<-r.telegram.Sent).Text
		r.t.Logf("alert at %s: %q", time.Now().UTC().Format(time.TimeOnly), text)
		r.inbox = append(r.inbox, strings.Split(text, "\n")...)
	}
	return slices.ContainsFunc(r.inbox, func(line string) bool { return strings.HasPrefix(line, r.spelled(words)) })
}

func (r *problemRun) await(words string, deadline time.Time) {
	r.t.Helper()
	for ; !r.received(words); time.Sleep(time.Second) {
		if time.Now().After(deadline) {
			r.t.Fatalf("no message %q by %s", words, deadline.UTC().Format(time.TimeOnly))
		}
	}
}

func (r *problemRun) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// request sends a request such as "POST /halt" to n1, and checks the status of the response.
func (r *problemRun) request(route, body string, want int) []byte {
	r.t.Helper()
	method, path, _ := strings.Cut(r.spelled(route), " ")
	body = r.spelled(body)
	request, err := http.NewRequestWithContext(r.t.Context(), method, fmt.Sprint("http://", r.nodes["n1"].node.Address(), "/api/v1", path), strings.NewReader(body))
	r.must(err)
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set(api.SeenHeader, r.seen)
	if strings.Contains(path, "/allow-real-money") && !r.withoutToken {
		secret, revoke := lendToken(r.t, r.nodes["n1"].Client)
		defer revoke()
		request.Header.Set("Authorization", "Bearer "+secret)
	}
	response, err := httpClient(r.t).Do(request)
	r.must(err)
	defer func() { _ = response.Body.Close() }()
	answer, _ := io.ReadAll(response.Body)
	if response.StatusCode != want {
		r.t.Fatalf("%s %s: %s %s", route, body, response.Status, answer)
	}
	return answer
}

// step is something that the user, the exchange or a machine does.
type step func(*problemRun)

type steps []step

// run leaves two seconds after each step for orders to be placed and filled.
func (s steps) run(r *problemRun) {
	for _, do := range s {
		do(r)
		time.Sleep(2 * time.Second)
	}
}

func userSends(route, body string) step {
	return func(r *problemRun) { r.request(route, body, http.StatusOK) }
}

func userSets(book, settings string) step {
	return userSends("PATCH /symbols/XRPUSDT", fmt.Sprintf(`{"book":%q,"trading":{%s}}`, book, settings))
}

func priceMoves(to string) step     { return func(r *problemRun) { r.price.Store(to) } }
func routeBecomes(m routeMode) step { return func(r *problemRun) { r.faults["n1"].route.set(m) } }
func nodeStops(name string) step    { return func(r *problemRun) { r.stop(name) } }
func nodeStarts(name string) step   { return func(r *problemRun) { r.start(name) } }

func marketBecomes(status string) step {
	return func(r *problemRun) { r.exchange.changeRules(r.t, func(s *exchange.Symbol) { s.Status = status }) }
}

// foreignOrder places a limit order for 100 XRP that bypasses the cluster.
func foreignOrder(id string, side exchange.Side, price string) step {
	return func(r *problemRun) {
		_, err := r.exchange.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: exchange.OrderRequest{
			Symbol: "XRPUSDT", ClientID: id, Side: side, Type: exchange.Limit, Price: decimal.RequireFromString(price), Quantity: decimal.New(100, 0),
		}})
		r.must(err)
	}
}

func foreignCancel(id string) step {
	return func(r *problemRun) {
		_, err := r.exchange.engine.Cancel(sim.CancelRequest{Account: "hedgehog", Ref: exchange.OrderRef{Symbol: "XRPUSDT", ClientID: id}})
		r.must(err)
	}
}

// anHourPasses ends the problems that report an event. The node is off meanwhile, which saves simulating it.
func anHourPasses(r *problemRun) {
	r.stop("n1")
	time.Sleep(time.Hour)
	r.start("n1")
}
