package integration_test

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/data/collector"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/storage/storagetest"
)

var threeSymbols = []string{"BTCUSDT", "ETHUSDT", "XRPUSDT"}

// faultyCluster is a cluster of three nodes with the profile lan, each of which can have faults of its own. Only the test
// makes trades, and only of XRPUSDT.
type faultyCluster struct {
	*testCluster
	faults map[string]*nodeFaults
}

type nodeFaults struct {
	clockAhead atomic.Int64 // as the client of the exchange sees it

	route       *exchangeRoute
	previous    bool        // it announces the previous release
	writesFail  atomic.Bool // those of trades
	stalled     atomic.Bool // its renewals are lost
	callsFail   atomic.Bool // all of its calls to other nodes, but not Raft
	diskIsShort atomic.Bool
	outputs     outputFaults
	commitTime  atomic.Int64 // the time that the node needs for each command while it leads
	tradersHang atomic.Bool
	raftHangs   atomic.Bool             // as far as its probe can tell
	entriesLost atomic.Bool             // those with commands; heartbeats arrive
	crash       context.CancelCauseFunc // ends its Raft with an error
}

// startFaultyCluster returns a cluster that has streamed and stored the symbols for a while. n1 leads.
func startFaultyCluster(t *testing.T, symbols ...string) *faultyCluster {
	t.Helper()
	config := sim.DefaultConfig(exchangetest.RealMarket(t, threeSymbols...))
	config.Journal = filepath.Join(t.TempDir(), "journal")
	c := &faultyCluster{startClusterWith(t, serveExchange(t, config), func(c *node.Config) { c.Profile = "lan" }), make(map[string]*nodeFaults)}
	for _, name := range []string{"n1", "n2", "n3"} {
		c.dirs[name], c.faults[name] = storagetest.Dir(t), &nodeFaults{route: newExchangeRoute(networkOf(t))}
		c.start(name)
	}
	c.waitForNodes(3)
	c.collect(symbols...)
	return c
}

func (c *faultyCluster) collect(symbols ...string) {
	for _, symbol := range symbols {
		c.nodes["n1"].mustChange(c.t, symbol, api.Change{Streaming: ptr(true), CollectTrades: ptr(true)})
	}
	time.Sleep(5 * time.Second)
}

func (c *faultyCluster) start(name string) {
	f, env := c.faults[name], environment(c.t)
	useRoute := f.route.use(name)
	env.Exchange = func(c *exchange.Config) {
		useRoute(c)
		c.Now = func() time.Time { return time.Now().Add(time.Duration(f.clockAhead.Load())) }
	}
	f.outputs.install(c.t, &env)
	env.Store = func(s collector.Store) collector.Store { return failingStore{s, &f.writesFail} }
	env.DiskSpace = func(string) (free, total int64, err error) {
		if f.diskIsShort.Load() {
			return 1 << 20, 20 << 30, nil
		}
		return 10 << 30, 20 << 30, nil
	}
	open := env.OpenCalls
	env.OpenCalls = func(p member.Port, address func(string) (string, error)) member.Calls {
		return faultyCalls{open(p, address), f}
	}
	env.Now = f.now
	var crashed context.Context
	crashed, f.crash = context.WithCancelCause(context.Background())
	openConsensus := env.OpenConsensus
	env.OpenConsensus = func(c consensus.Config, m consensus.StateMachine, l net.Listener, d consensus.Dial, log *slog.Logger) (member.Consensus, error) {
		raft, err := openConsensus(c, m, entryLoser{l, &f.entriesLost}, d, log)
		return limitedLog{faultyRaft{raft, f, crashed}, &f.commitTime, make(chan struct{}, 1)}, err
	}
	if f.previous {
		env.OpenGossip = asPreviousRelease(env.OpenGossip)
	}
	c.env = env
	c.testCluster.start(name)
}

type failingStore struct {
	collector.Store
	fails *atomic.Bool
}

func (s failingStore) Write(ctx context.Context, b collector.Batch) error {
	if s.fails.Load() && len(b.Trades) > 0 {
		return syscall.EIO
	}
	return s.Store.Write(ctx, b)
}

type faultyCalls struct {
	member.Calls
	*nodeFaults
}

func (c faultyCalls) RoundTrip(r *http.Request) (*http.Response, error) {
	if c.callsFail.Load() || c.stalled.Load() && r.URL.Path == member.RenewPath {
		return nil, errors.New("lost")
	}
	return c.Calls.RoundTrip(r)
}

// tradeFor makes a trade of XRPUSDT every half second.
func (c *faultyCluster) tradeFor(d time.Duration, price string) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(500 * time.Millisecond) {
		c.exchange.trade(c.t, nextTradeID(c.exchange), price)
	}
}

// placement returns the owner and the epoch of each symbol.
func (c *faultyCluster) placement() map[string]string {
	c.t.Helper()
	symbols, err := c.nodes["n1"].ClusterSymbols(c.t.Context(), false)
	if err != nil {
		c.t.Fatal(err)
	}
	placement := make(map[string]string)
	for _, s := range symbols {
		placement[s.Symbol] = fmt.Sprintf("%s/%d", s.Node, s.Epoch)
	}
	return placement
}

func (c *faultyCluster) wantPlacement(want map[string]string) {
	c.t.Helper()
	if got := c.placement(); !maps.Equal(got, want) {
		c.t.Errorf("owners and epochs %v, want %v as before", got, want)
	}
}

func (c *faultyCluster) ownsAny(name string) bool {
	return slices.Contains(slices.Collect(maps.Values(c.owners())), name)
}

// issuesOf returns the kinds of the problems that name a node.
func (c *faultyCluster) issuesOf(name string) (kinds []string) {
	c.t.Helper()
	o, err := c.nodes["n1"].Overview(c.t.Context())
	if err != nil {
		c.t.Fatal(err)
	}
	for _, i := range o.Issues {
		if i.Node == name && i.Severity != api.Notice {
			kinds = append(kinds, i.Kind)
		}
	}
	return kinds
}

// wantFault fails unless the problems, the readiness and the metrics of a node have the fault.
func (c *faultyCluster) wantFault(name, fault, issue string) {
	c.t.Helper()
	if got := c.issuesOf(name); !slices.Equal(got, []string{issue}) {
		c.t.Errorf("problems of %s: %q, want %q", name, got, issue)
	}
	if status, body := c.nodes[name].fetch(c.t, "/readyz", ""); status != http.StatusServiceUnavailable {
		c.t.Errorf("readiness of %s: %d %s", name, status, body)
	}
	if _, body := c.nodes[name].fetch(c.t, "/metrics", ""); !strings.Contains(body, fmt.Sprintf("hedgehog_fault{kind=%q} 1", fault)) {
		c.t.Errorf("the metrics of %s lack the fault %s", name, fault)
	}
}

func (c *faultyCluster) wantHealthy(name string) {
	c.t.Helper()
	if status, body := c.nodes[name].fetch(c.t, "/readyz", ""); status != http.StatusOK || len(c.issuesOf(name)) > 0 {
		c.t.Errorf("%s has the readiness %q and the problems %q", name, body, c.issuesOf(name))
	}
}

// accepted returns the orders of one side that the exchange has accepted.
func (c *testCluster) accepted(side exchange.Side) (orders []sim.JournalEntry) {
	c.t.Helper()
	journal, err := os.ReadFile(c.exchange.journal)
	if err != nil {
		c.t.Fatal(err)
	}
	for line := range strings.Lines(string(journal)) {
		var e sim.JournalEntry
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			c.t.Fatal(err)
		}
		if e.Event == sim.JournalOrder && e.Side == side {
			orders = append(orders, e)
		}
	}
	return orders
}

// buyWithTrailingStop buys XRPUSDT at 0.5, with a stop of 5 % that only its owner watches.
func (c *faultyCluster) buyWithTrailingStop() {
	t := c.t
	c.tradeFor(time.Second, "0.5")
	c.exchange.takeStopSlots(t, "XRPUSDT", 2)
	c.nodes["n1"].mustChange(t, "XRPUSDT", api.Change{Book: "manual", Trading: []byte(`{"trailing_stop":"0.05"}`)})
	var trading sync.WaitGroup
	trading.Go(func() { c.tradeFor(20*time.Second, "0.5") })
	if _, err := c.nodes["n1"].PlaceOrder(t.Context(), api.ManualOrder{Symbol: "XRPUSDT", Side: exchange.Buy, Spend: decimal.New(100, 0)}); err != nil {
		t.Error(err)
	}
	trading.Wait()
}

func TestStopIsSoldWithin15SecondsWhenItsOwnerLosesTheExchange(t *testing.T) {
	parallelIfThreads(t)
	for mode, want := range map[routeMode][2]string{
		routeRefused: {"exchange", "exchange"}, routeSilent: {"exchange", "exchange"}, routeBanned: {"exchange", "exchange"},
		routeRejected: {"key", "api key"}, routeNoStreams: {"stream", "stream"},
	} {
		t.Run(string(mode), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := startFaultyCluster(t, threeSymbols...)
				c.buyWithTrailingStop()
				owner := c.owners()["XRPUSDT"]
				route := c.faults[owner].route
				route.set(mode)
				cut := time.Now()
				c.tradeFor(15*time.Second, "0.41")
				sales := c.accepted(exchange.Sell)
				if len(sales) != 1 || sales[0].UserAgent == owner && mode != routeNoStreams || c.ownsAny(owner) {
					t.Fatalf("sales %+v and owners %v, want one sale and nothing left at %s", sales, c.owners(), owner)
				}
				t.Logf("sold after %s", sales[0].Time.Time().Sub(cut))

				moved := c.placement()
				time.Sleep(90 * time.Second) // without symbols, only the probes know of the fault
				c.wantFault(owner, want[0], want[1])
				c.wantPlacement(moved)
				if _, body := c.nodes[owner].fetch(t, "/readyz", ""); strings.Contains(body, "banned") != (mode == routeBanned) {
					t.Errorf("readiness %q, want it to mention a ban only if there is one", body)
				}
				if got := route.banned.Load(); got > 1 {
					t.Errorf("%d requests during the ban, want only the one that learns of it", got)
				}
				route.set(routeOpen)
				waitFor(t, "the node to get its share again", func() (map[string]string, bool) { return c.owners(), c.ownsAny(owner) })
				c.wantHealthy(owner)
			})
		})
	}
}

// loseSale has the owner of XRPUSDT send a sale that never arrives. It returns that node.
func (c *faultyCluster) loseSale() (owner string, cut time.Time) {
	owner = c.owners()["XRPUSDT"]
	c.faults[owner].route.set(routeSilent)
	cut = time.Now()
	_, _ = c.nodes[owner].PlaceOrder(c.t.Context(), api.ManualOrder{Symbol: "XRPUSDT", Side: exchange.Sell}) // its outcome is unknown
	return owner, cut
}

func TestSuccessorWaitsAMinuteForASaleWithAnUnknownOutcome(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startFaultyCluster(t, threeSymbols...)
		c.buyWithTrailingStop()
		own := exchange.OrderRequest{Symbol: "XRPUSDT", ClientID: "own", Side: exchange.Buy, Type: exchange.Market, Quantity: decimal.New(500, 0)}
		if _, err := c.exchange.engine.Place(sim.PlaceRequest{Account: "hedgehog", Order: own}); err != nil {
			t.Fatal(err)
		}
		owner, cut := c.loseSale()
		c.tradeFor(time.Minute-time.Since(cut), "0.41")
		if !strings.Contains(c.nodes[owner].log.String(), "unknown whether an order was placed") {
			t.Fatalf("%s has sent no sale", owner)
		}
		if sales := c.accepted(exchange.Sell); len(sales) > 0 || c.ownsAny(owner) {
			t.Errorf("sales %+v and owners %v, want no sale yet and nothing left at %s", sales, c.owners(), owner)
		}
		c.tradeFor(20*time.Second, "0.41")
		if sales := c.accepted(exchange.Sell); len(sales) != 1 {
			t.Errorf("sales %+v, want one", sales)
		}
	})
}

func TestSuccessorSellsAtOnceIfTheAccountHasNoOtherCoins(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startFaultyCluster(t, threeSymbols...)
		c.buyWithTrailingStop()
		_, cut := c.loseSale()
		c.tradeFor(20*time.Second-time.Since(cut), "0.41")
		if sales := c.accepted(exchange.Sell); len(sales) != 1 {
			t.Errorf("sales %+v, want one", sales)
		}
	})
}

func TestOutageForAllNodesMovesNothing(t *testing.T) {
	parallelIfThreads(t)
	for _, tt := range []struct {
		mode   routeMode
		length time.Duration
	}{
		{routeRefused, 7 * time.Second}, {routeRefused, time.Minute}, {routeSilent, 80 * time.Second},
		{routeBanned, time.Minute}, {routeRejected, 30 * time.Second}, {routeNoStreams, time.Minute},
	} {
		t.Run(fmt.Sprint(tt.mode, " for ", tt.length), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := startFaultyCluster(t, "BTCUSDT", "XRPUSDT") // one node has none
				time.Sleep(30 * time.Second)
				before := c.placement()
				names := slices.Sorted(maps.Keys(c.nodes))
				for _, name := range names {
					c.faults[name].route.set(tt.mode)
					time.Sleep(time.Second)
				}
				time.Sleep(tt.length)
				if len(c.issuesOf("n1")) == 0 {
					t.Error("no problem names n1")
				}
				for _, name := range slices.Backward(names) {
					c.faults[name].route.set(routeOpen)
					time.Sleep(2 * time.Second)
				}
				time.Sleep(75 * time.Second)
				c.wantPlacement(before)
				for _, name := range names {
					c.wantHealthy(name)
				}
			})
		})
	}
}

func TestHalfAnHourWithoutFaultsOrTradesMovesNothing(t *testing.T) {
	minutes := 30
	if os.Getenv("GORACE") != "" { // make race: each minute runs the same code, and takes the detector a quarter of a real one
		minutes = 3
	}
	inVirtualTime(t, func(t *testing.T) {
		c := startFaultyCluster(t, "BTCUSDT", "XRPUSDT")
		before := c.placement()
		for range minutes {
			c.tradeFor(time.Second, "0.5") // BTCUSDT has none
			time.Sleep(time.Minute)
		}
		c.wantPlacement(before)
		for name, n := range c.nodes {
			if strings.Contains(n.log.String(), "unhealthy") {
				t.Errorf("%s has had a fault:\n%s", name, n.log)
			}
		}
	})
}

func TestUnhealthyNodeWithoutSymbolsGetsNone(t *testing.T) {
	parallelIfThreads(t)
	for _, mode := range []routeMode{routeSilent, routeNoStreams} {
		t.Run(string(mode), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := startFaultyCluster(t)
				c.faults["n3"].route.set(mode)
				time.Sleep(10 * time.Second)
				c.collect(threeSymbols...)
				if _, err := c.nodes["n2"].Assign(t.Context(), api.AssignRequest{Symbols: []string{"XRPUSDT"}, Node: "n3"}); !hasStatus(err, http.StatusConflict) {
					t.Errorf("assign to the unhealthy node: %v, want a refusal", err)
				}
				pin := api.PinRequest{Symbols: []string{"XRPUSDT"}, Node: "n3"}
				if plan, err := c.nodes["n2"].Pin(t.Context(), pin); err != nil || len(plan.Moves) > 0 {
					t.Errorf("pin to the unhealthy node: %+v, %v; want no moves", plan, err)
				}
				time.Sleep(20 * time.Second)
				for symbol, at := range c.placement() {
					if at != "n1/1" && at != "n2/1" {
						t.Errorf("%s is at %s, want its first owner, n1 or n2", symbol, at)
					}
				}
				c.faults["n3"].route.set(routeOpen)
				waitFor(t, "the pin to take effect", func() (map[string]string, bool) { return c.owners(), c.owners()["XRPUSDT"] == "n3" })
			})
		})
	}
}

// wantLatestTradeStored fails unless the latest trade of XRPUSDT is stored.
func (c *faultyCluster) wantLatestTradeStored() {
	c.t.Helper()
	stored, err := c.nodes[c.owners()["XRPUSDT"]].Trades(c.t.Context(), "XRPUSDT", 1)
	if want := nextTradeID(c.exchange) - 1; err != nil || len(stored) != 1 || stored[0].ID != want {
		c.t.Errorf("latest stored trade %+v, %v; want %d", stored, err, want)
	}
}

func TestNodeThatCannotStoreTradesGivesUpItsSymbols(t *testing.T) {
	parallelIfThreads(t)
	for kind, fault := range map[string]func(*nodeFaults) *atomic.Bool{
		"database": func(f *nodeFaults) *atomic.Bool { return &f.writesFail },
		"disk":     func(f *nodeFaults) *atomic.Bool { return &f.diskIsShort },
	} {
		t.Run(kind, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := startFaultyCluster(t, threeSymbols...)
				c.tradeFor(30*time.Second, "0.5")
				owner := c.owners()["XRPUSDT"]
				fault(c.faults[owner]).Store(true)
				c.tradeFor(20*time.Second, "0.5")
				c.wantLatestTradeStored()
				moved := c.placement()
				time.Sleep(time.Minute) // other writes succeed
				c.wantFault(owner, kind, kind)
				c.wantPlacement(moved)
				fault(c.faults[owner]).Store(false)
				waitFor(t, "the node to get its share again", func() (map[string]string, bool) { return c.owners(), c.ownsAny(owner) })
			})
		})
	}
}

func TestNodeWithADamagedTableGetsNoSymbols(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startFaultyCluster(t, threeSymbols...)
		if _, err := c.nodes["n1"].Pin(t.Context(), api.PinRequest{Symbols: []string{"XRPUSDT"}, Node: "n3"}); err != nil {
			t.Fatal(err)
		}
		c.tradeFor(30*time.Second, "0.5")
		c.stop("n3")
		eraseRootPage(t, filepath.Join(c.dirs["n3"], "hedgehog.db"), "trades")
		c.start("n3")
		c.tradeFor(20*time.Second, "0.5")
		if c.ownsAny("n3") {
			t.Errorf("owners %v, want none to be n3", c.owners())
		}
		c.wantLatestTradeStored()
		c.wantFault("n3", "database", "database")
	})
}

func eraseRootPage(t *testing.T, path, table string) {
	t.Helper()
	db, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	var page, size int64
	err = db.QueryRow("SELECT rootpage, page_size FROM sqlite_master, pragma_page_size WHERE name = ?", table).Scan(&page, &size)
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = file.WriteAt(make([]byte, size), (page-1)*size)
	if err := errors.Join(err, file.Close()); err != nil {
		t.Fatal(err)
	}
}

func TestNodeThatKeepsStallingIsHeldBackAndReported(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startFaultyCluster(t, threeSymbols...)
		var returns []bool
		for range 4 {
			c.faults["n3"].stalled.Store(true)
			time.Sleep(4 * time.Second)
			c.faults["n3"].stalled.Store(false)
			time.Sleep(3 * time.Second)
			returns = append(returns, c.ownsAny("n3"))
		}
		if !slices.Equal(returns, []bool{true, false, false, false}) {
			t.Errorf("n3 has symbols after its stalls: %v, want only after the first", returns)
		}
		c.wantFault("n3", "unstable", "unstable node")
		c.stop("n3")
		c.start("n3")
		time.Sleep(3 * time.Second)
		if !c.ownsAny("n3") {
			t.Errorf("owners %v after the restart, want n3 among them", c.owners())
		}
		c.wantHealthy("n3")
	})
}

func TestAssignmentToAnUnstableNodeEndsItsHold(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startFaultyCluster(t, "XRPUSDT")
		for range 3 {
			c.faults["n3"].stalled.Store(true)
			time.Sleep(4 * time.Second)
			c.faults["n3"].stalled.Store(false)
			time.Sleep(3 * time.Second)
		}
		c.wantFault("n3", "unstable", "unstable node")
		if _, err := c.nodes["n2"].Assign(t.Context(), api.AssignRequest{Symbols: []string{"XRPUSDT"}, Node: "n3"}); err != nil {
			t.Fatal(err)
		}
		c.tradeFor(5*time.Second, "0.5")
		if !c.ownsAny("n3") {
			t.Errorf("owners %v, want n3", c.owners())
		}
		c.wantHealthy("n3")
	})
}
