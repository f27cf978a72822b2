package integration_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/cluster/peer"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/link"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/line"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage/storagetest"
)

var (
	fullCrash   = flag.Bool("full-crash", false, "run TestCrashDuringATakeover with 100 deals and 30 grids, and with a tenth of that")
	crashSecond = flag.Int("crash-second", 5, "the second of the minute at which its prices fall")
)

// crashLoad is what is traded when the prices fall from 100 to 55.
type crashLoad struct {
	name    string
	symbols int
	buys    int // resting buy orders of each symbol
	sales   int // market sales that each symbol needs
	trading string
}

func crashDeals(symbols int) crashLoad {
	return crashLoad{fmt.Sprint(symbols, " deals"), symbols, 30, 1, `{"strategy":"dca","budget":"950","stop_loss":"0.2","pause":"1h",` +
		`"params":{"safety_orders":"30","deviation":"0.005","step_scale":"1","volume_scale":"1"}}`}
}

func crashGrids(symbols int) crashLoad {
	return crashLoad{fmt.Sprint(symbols, " grids"), symbols, 100, 100, `{"strategy":"grid","budget":"3100","stop_price":"60",` +
		`"params":{"lower":"75","upper":"100","levels":"100"}}`}
}

// crashPerpetuals has no resting entries. The exchange's stops close the positions, and the node must cancel their take-profits.
func crashPerpetuals(symbols int) crashLoad {
	return crashLoad{fmt.Sprint(symbols, " deals"), symbols, 0, 0, `{"strategy":"dca","budget":"950","leverage":1,"stop_loss":"0.2",` +
		`"pause":"1h","params":{"safety_orders":"30","deviation":"0.005","step_scale":"1","volume_scale":"1"}}`}
}

// crashRun is a farRun with the exchange's real limits, 250 ms away, whose last node can lose its line.
type crashRun struct {
	*farRun
	load    crashLoad
	cluster *testCluster
	// buyPause is the time that the exchange's limit needs for a buy order.
	buyPause time.Duration
	cut      atomic.Bool
	conns    sync.Map // its keys are the net.Conn of the last node

	// Guarded by farRun.mu.
	held     map[string]decimal.Decimal // by symbol
	sales    []sim.JournalEntry         // accepted market sales
	requests map[string]int             // by method and path
	refused  int                        // requests over a limit
}

func newCrashRun(t *testing.T, protocol string, load crashLoad) *crashRun {
	r := &crashRun{farRun: newFarRun(t, protocol, load.symbols, 1), load: load,
		held: map[string]decimal.Decimal{}, requests: map[string]int{}}
	r.line = line.New(line.Config{RoundTrip: 250 * time.Millisecond})
	t.Cleanup(r.line.Close)
	if protocol == "binance-limits" {
		r.buyPause = 210 * time.Millisecond
	}
	r.mu.Lock()
	r.follow = r.book
	r.mu.Unlock()
	secret, err := peer.NewSecret()
	if err != nil {
		t.Fatal(err)
	}
	r.cluster = &testCluster{t: t, exchange: r.exchange, secret: secret, env: environment(t),
		dirs: map[string]string{}, nodes: map[string]*testNode{}, change: func(c *node.Config) {
			dir := c.DataDir
			r.config(c)
			c.DataDir = dir
		}}
	return r
}

func (r *crashRun) book(e sim.JournalEntry) {
	switch {
	case e.Event == sim.JournalFill && e.Side == exchange.Buy:
		r.held[e.Symbol] = r.held[e.Symbol].Add(e.Quantity)
		if !exchange.IsPerpetual(e.Symbol) {
			r.held[e.Symbol] = r.held[e.Symbol].Sub(e.Commission)
		}
	case e.Event == sim.JournalFill:
		r.held[e.Symbol] = r.held[e.Symbol].Sub(e.Quantity)
	case e.Event == sim.JournalOrder && e.Side == exchange.Sell && e.Type == exchange.Market:
		r.sales = append(r.sales, e)
	}
}

// countingTransport counts the requests of a crashRun.
type countingTransport struct {
	*http.Transport
	run *crashRun
}

func (c countingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := c.Transport.RoundTrip(request)
	c.run.mu.Lock()
	defer c.run.mu.Unlock()
	c.run.requests[request.Method+" "+request.URL.Path]++
	if err == nil && (response.StatusCode == http.StatusTooManyRequests || response.StatusCode == http.StatusTeapot) {
		c.run.refused++
	}
	return response, err
}

// startNode starts a node. Only a mortal one loses its line.
func (r *crashRun) startNode(name string, mortal bool) {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if mortal && r.cut.Load() {
			return nil, errOffline
		}
		conn, err := r.line.Dial(networkOf(r.t).Dial)(ctx, network, address)
		if err == nil && mortal {
			r.conns.Store(conn, nil)
		}
		return conn, err
	}
	transport := &http.Transport{DialContext: dial, MaxIdleConnsPerHost: exchange.MaxParallel}
	r.t.Cleanup(transport.CloseIdleConnections)
	c := r.cluster
	c.env.Exchange = func(config *exchange.Config) { config.Dial, config.Transport = dial, countingTransport{transport, r} }
	if c.dirs[name] == "" {
		c.dirs[name] = storagetest.Dir(r.t)
	}
	c.start(name)
}

// open starts the nodes and the strategies, and waits for all their orders.
func (r *crashRun) open(names []string) {
	for i, name := range names {
		r.startNode(name, i == len(names)-1)
	}
	r.t.Cleanup(r.cluster.stopAll)
	r.cluster.waitForNodes(len(names))
	time.Sleep(15 * time.Second) // until all have announced their accounts
	r.testNode = r.cluster.nodes[names[0]]
	for _, symbol := range r.symbols {
		r.send("POST /symbols/start", fmt.Sprintf(`{"symbols":[%q],"trading":%s}`, symbol, r.load.trading))
		time.Sleep(time.Duration(r.load.buys) * r.buyPause)
	}
	isExit := func(o sim.JournalEntry) bool { return isOpen(o) && o.StopPrice.IsPositive() }
	for began := time.Now(); ; time.Sleep(5 * time.Second) {
		isProtected := r.load.sales > 1 || r.symbolsWith(isExit) == r.load.symbols
		if isProtected && r.count(isOpenBuy) >= r.load.symbols*r.load.buys {
			break
		}
		if time.Since(began) > 30*time.Minute {
			r.t.Fatalf("only %d buy orders are open, and %d symbols have a stop", r.count(isOpenBuy), r.symbolsWith(isExit))
		}
	}
	time.Sleep(time.Minute)
}

func (r *crashRun) count(kind orderKind) (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, o := range r.orders {
		if kind(o) {
			n++
		}
	}
	return n
}

// crash lets all prices fall while a node is gone. It returns the engine's names of that node's symbols, and when they have an owner again.
func (r *crashRun) crash(name string) (orphans []string, takeover time.Time) {
	c := r.cluster
	owners := c.owners()
	for i, symbol := range r.symbols {
		if owners[symbol] == name {
			orphans = append(orphans, r.listed[i])
		}
	}
	untilNextMinute(time.Duration(*crashSecond))
	r.cut.Store(true)
	time.Sleep(time.Second) // for connections that are being opened
	for conn := range r.conns.Range {
		_ = conn.(net.Conn).Close()
	}
	r.price.Store(55)
	time.Sleep(2 * time.Second)
	c.stop(name)
	r.mu.Lock()
	clear(r.requests)
	r.mu.Unlock()
	takeover = time.Now()
	if len(c.nodes) == 0 {
		r.startNode(name, false)
		r.testNode = c.nodes[name]
	}
	return orphans, takeover
}

// unsold returns the number of symbols with more than dust, or with an open order.
func (r *crashRun) unsold() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	left := map[string]bool{}
	for symbol, held := range r.held {
		if held.GreaterThan(decimal.New(1, -1)) {
			left[symbol] = true
		}
	}
	for _, o := range r.orders {
		if isOpen(o) {
			left[o.Symbol] = true
		}
	}
	return len(left)
}

// alarms returns the texts of the problems that are more than notices.
func (r *crashRun) alarms() (texts []string) {
	var overview api.Overview
	_, answer := r.call("GET /overview", "")
	if err := json.Unmarshal(answer, &overview); err != nil {
		r.t.Fatal(err)
	}
	for _, issue := range overview.Issues {
		if issue.Severity != api.Notice {
			texts = append(texts, issue.Text)
		}
	}
	return texts
}

// judge waits for the sales, which must end within a limit. If they take more than 30 seconds, an alert must name the limit on orders.
func (r *crashRun) judge(orphans []string, takeover time.Time, limit time.Duration) {
	t := r.t
	var alarms []string
	for tick := 0; r.unsold() > 0 && time.Since(takeover) < limit+2*time.Minute; tick++ {
		time.Sleep(250 * time.Millisecond)
		if since := time.Since(takeover); since > 20*time.Second && since <= 30*time.Second && tick%8 == 0 {
			alarms = append(alarms, r.alarms()...)
		}
	}
	took, unsold := time.Since(takeover), r.unsold()
	r.mu.Lock()
	defer r.mu.Unlock()
	first := took
	if i := slices.IndexFunc(r.sales, func(e sim.JournalEntry) bool { return slices.Contains(orphans, e.Symbol) }); i >= 0 {
		first = r.sales[i].Time.Time().Sub(takeover)
	}
	t.Logf("%d symbols taken over, the first sale after %.1f s, all %d after %.1f s", len(orphans), first.Seconds(), len(r.sales),
		took.Seconds())
	t.Log("since second", takeover.Second(), "with a weight of", r.exchange.server.Weight("127.0.0.1"), r.requests)
	if r.load.sales > 0 && first > 10*time.Second {
		t.Errorf("the first sale after %s, want at most 10 s", first)
	}
	if took > limit {
		t.Errorf("%d symbols are unsold after %s, want none after %s", unsold, took, limit)
	}
	if r.refused > 0 {
		t.Errorf("%d requests have exceeded a limit", r.refused)
	}
	namesLimit := func(text string) bool { return strings.Contains(text, link.OrderLimitUsedUp) }
	if took > 30*time.Second && !slices.ContainsFunc(alarms, namesLimit) {
		t.Errorf("none of %d problems names the limit on orders: %q", len(alarms), alarms[:min(len(alarms), 5)])
	}
}

// All prices pass all safety orders, levels and stops while the owner of the symbols is gone.
func TestCrashDuringATakeover(t *testing.T) {
	spot, futures := []crashLoad{crashDeals(25)}, []crashLoad{crashPerpetuals(10)}
	if *fullCrash {
		spot = []crashLoad{crashDeals(10), crashDeals(100), crashGrids(3), crashGrids(30)}
		futures = append(futures, crashPerpetuals(100))
	}
	protocols := map[string][]crashLoad{"binance-limits": spot, "okx": spot, "futures-limits": futures, "futures-okx": futures}
	for protocol, loads := range protocols {
		for _, load := range loads {
			for _, names := range [][]string{{"n1"}, {"n1", "n2", "n3"}} {
				t.Run(fmt.Sprintf("%s/%s/%d nodes", protocol, load.name, len(names)), func(t *testing.T) {
					inVirtualTime(t, func(t *testing.T) {
						r := newCrashRun(t, protocol, load)
						r.open(names)
						orphans, takeover := r.crash(names[len(names)-1])
						limit := 30 * time.Second
						if protocol == "binance-limits" && load.symbols*load.sales > 1000 && len(names) > 1 {
							limit = 45 * time.Second // the dead node keeps its third of the limit on orders for a while
						}
						r.judge(orphans, takeover, limit)
					})
				})
			}
		}
	}
}
