package simulation_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// readings counts the requests that the check sends to Binance.
type readings struct {
	next http.Handler
	mu   sync.Mutex
	// count has the requests for orders and prices by what they ask for, and byNode those for orders by their sender.
	count, byNode map[string]int
	// polled is when each node has last polled the price of one of its own symbols. Those requests are not the check's.
	polled map[string]time.Time
	// fails reports whether a request gets an error. It may be nil.
	fails func(*http.Request) bool
}

func (c *readings) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	scope := map[bool]string{true: "one", false: "all"}[r.URL.Query().Has("symbol")]
	sender, _ := checkertest.ParseUserAgent(r.UserAgent())
	c.mu.Lock()
	switch r.URL.Path {
	case "/api/v3/openOrders":
		c.count["orders of "+scope]++
		c.byNode[sender]++
	case "/api/v3/klines", "/api/v3/ticker/price":
		switch {
		case scope == "one" && r.URL.Query().Get("limit") != "1":
			c.polled[sender] = time.Now()
		case scope == "all" && time.Since(c.polled[sender]) < 20*time.Millisecond: // the end of that poll
			delete(c.polled, sender)
		case !strings.HasPrefix(r.URL.Query().Get("symbol"), "BNB"): // for the fees
			c.count["price of "+scope]++
		}
	}
	fails := c.fails != nil && c.fails(r)
	c.mu.Unlock()
	if fails {
		http.Error(w, "try again later", http.StatusServiceUnavailable)
		return
	}
	c.next.ServeHTTP(w, r)
}

// duringTwoMinutes returns the counts of the next two minutes, in which each trader also lists its orders once.
func (c *readings) duringTwoMinutes() (count, byNode map[string]int) {
	c.mu.Lock()
	clear(c.count)
	clear(c.byNode)
	c.mu.Unlock()
	time.Sleep(2 * time.Minute)
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.count), maps.Clone(c.byNode)
}

// withQuietPositions runs a test on a cluster that has a position with a stop-loss in each of some symbols without trades.
func withQuietPositions(t *testing.T, symbols int, test func(m *stopMarket, c *readings)) {
	if testing.Short() {
		t.Skip("takes a quarter of a minute with the race detector")
	}
	useProtocol(t, binanceSpot)
	dir := t.TempDir()
	power := storagetest.NewDisk(t, dir)
	synctest.Test(t, func(t *testing.T) {
		m := newStopMarket(t, dir, power, symbols)
		defer m.end()
		c := &readings{next: m.venue.handler, count: make(map[string]int), byNode: make(map[string]int), polled: make(map[string]time.Time)}
		m.venue.handler = c
		m.buy(symbols)
		time.Sleep(time.Minute) // until the first daily reconciliation is over
		test(m, c)
	})
}

// wantProtection checks that all nodes show all positions in one state.
func (m *stopMarket) wantProtection(want strategy.ProtectionState) {
	m.tb.Helper()
	for _, name := range m.names {
		var o api.Overview
		m.must(m.callAPI(m.tb.Context(), m.machines[name], http.MethodGet, "/overview", nil, &o))
		if o.Protection[want] != len(m.symbols) {
			m.tb.Errorf("%s shows %v, want all positions as %s", name, o.Protection, want)
		}
	}
}

func TestOneReadingServesTheCluster(t *testing.T) {
	for symbols, want := range map[int]map[string]int{
		2:  {"orders of one": 2*22 + 2, "orders of all": 2, "price of one": 2 * 24},
		10: {"orders of one": 10, "orders of all": 24, "price of all": 24},
	} {
		t.Run(fmt.Sprint(symbols, " symbols"), func(t *testing.T) {
			withQuietPositions(t, symbols, func(m *stopMarket, c *readings) {
				if count, byNode := c.duringTwoMinutes(); !maps.Equal(count, want) || len(byNode) != len(m.names) {
					t.Errorf("requests in two minutes: %v from %v, want %v from all %d nodes", count, byNode, want, len(m.names))
				}
				m.wantProtection(strategy.ProtectedByExchange)
			})
		})
	}
}

func TestEvidenceLastsWhileAnyNodeReadsTheExchange(t *testing.T) {
	withQuietPositions(t, 2, func(m *stopMarket, c *readings) {
		cut := func(names []string, cut bool) {
			m.setLinks(func(links map[link]linkConditions) {
				for _, name := range names {
					links[link{name, venueName}] = linkConditions{cut: cut}
				}
			})
		}
		last := len(m.names) - 1
		cut(m.names[:last], true)
		for range 12 {
			time.Sleep(5 * time.Second)
			m.wantProtection(strategy.ProtectedByExchange)
		}
		cut(m.names[last:], true)
		time.Sleep(30 * time.Second)
		m.wantProtection(strategy.Unprotected)
		cut(m.names, false)
		time.Sleep(30 * time.Second)
		m.wantProtection(strategy.ProtectedByExchange)
	})
}

func TestPriceThatCannotBeReadConcernsOnlyItsSymbol(t *testing.T) {
	withQuietPositions(t, 2, func(m *stopMarket, c *readings) {
		fail := func(fails func(*http.Request) bool) {
			c.mu.Lock()
			c.fails = fails
			c.mu.Unlock()
			time.Sleep(40 * time.Second)
		}
		single := func(r *http.Request) bool {
			return r.URL.Path == "/api/v3/klines" && r.URL.Query().Get("symbol") == m.symbols[0]
		}
		fail(single)
		m.wantProtection(strategy.ProtectedByExchange)
		fail(func(r *http.Request) bool { return single(r) || r.URL.Path == "/api/v3/ticker/price" })
		var positions []*api.Position
		m.must(m.callAPI(m.tb.Context(), m.machines[m.names[0]], http.MethodGet, "/positions", nil, &positions))
		for _, p := range positions {
			if got := p.Protection.State == strategy.Unprotected; got != (p.Symbol == m.symbols[0]) {
				t.Errorf("%s is %+v, want only %s unprotected", p.Symbol, p.Protection, m.symbols[0])
			}
		}
	})
}

// reconcile returns the differences of /reconcile, each as "problem" or "note", the sign of its amount, and its text.
func (m *stopMarket) reconcile() (texts []string) {
	m.tb.Helper()
	var differences []api.Difference
	m.must(m.callAPI(m.tb.Context(), m.machines[m.names[0]], http.MethodPost, "/reconcile", struct{}{}, &differences))
	for _, d := range differences {
		texts = append(texts, fmt.Sprint(map[bool]string{true: "problem", false: "note"}[d.Problem], " ", d.Amount.Sign(), " ", d.Text))
	}
	return texts
}

func TestReconcileExplainsWhatTheUserHasDone(t *testing.T) {
	withQuietPositions(t, 1, func(m *stopMarket, _ *readings) {
		if got := m.reconcile(); len(got) > 0 {
			t.Errorf("differences %q, want none", got)
		}
		engine, symbol := m.venue.engine, m.symbols[0]
		place := func(o exchange.OrderRequest) {
			o.Symbol = symbol
			m.recorder.checker.ExpectForeign(o.ClientID)
			_, err := engine.Place(sim.PlaceRequest{Account: account, Order: o, UserAgent: "browser"})
			m.must(err)
		}
		place(exchange.OrderRequest{ClientID: "web1", Side: exchange.Buy, Type: exchange.Market, Quantity: decimal.New(20, 0)})
		place(exchange.OrderRequest{ClientID: "web2", Side: exchange.Sell, Type: exchange.Limit, Price: decimal.New(15, -1), Quantity: decimal.New(10, 0)})
		want := []string{"note 1 Order web2 of S0USDT was not placed", "note -1 0.000005 BNB were withdrawn", "note 1 20 S0 were deposited", "note -1 19.992 USDT were withdrawn"}
		if got := m.reconcile(); !slices.EqualFunc(got, want, strings.HasPrefix) {
			t.Errorf("differences %q, want %q", got, want)
		}

		_, err := engine.CancelAll(sim.CancelRequest{Account: account, Ref: exchange.OrderRef{Symbol: symbol}, UserAgent: "browser"})
		m.must(err)
		rules, err := engine.Symbol(symbol)
		m.must(err)
		place(exchange.OrderRequest{ClientID: "web3", Side: exchange.Sell, Type: exchange.Limit, Price: decimal.New(15, -1),
			Quantity: rules.FloorQuantity(engine.Free(account, rules.BaseAsset))})
		time.Sleep(15 * time.Second) // the simulation's calls do not wait for a finding to last
		if got := m.reconcile(); len(got) != 2 || !strings.HasPrefix(got[0], "problem 0 S0USDT: other orders need the S0") {
			t.Errorf("differences %q, want the locked coins and then the order that locks them", got)
		}
	})
}

// Nodes can learn of a halt minutes later. They would cancel a stop, and the exchange would refuse the next one.
func TestNewStopLossInAHaltedSymbolLeavesTheOldOne(t *testing.T) {
	withQuietPositions(t, 1, func(m *stopMarket, _ *readings) {
		rules, err := m.venue.engine.Symbol(m.symbols[0])
		m.must(err)
		rules.Status = exchange.StatusHalt
		m.must(m.venue.engine.SetSymbol(rules))
		m.must(m.retryAPI(m.machines[m.names[1]], http.MethodPatch, "/symbols/"+rules.Name, bookChange("naive", map[string]string{"stop_loss": "0.1"})))
		time.Sleep(10 * time.Second)
		if m.stops() != 1 {
			t.Errorf("%d stops are at the exchange, want the old one", m.stops())
		}
		m.wantProtection(strategy.Unprotected)
	})
}

// A node that has never seen the symbol has no rules for it.
func TestBookOfADelistedSymbolIsStoppedByANewNode(t *testing.T) {
	withQuietPositions(t, 2, func(m *stopMarket, _ *readings) {
		symbol, owner := m.symbols[0], m.machines[m.names[0]]
		m.must(m.venue.engine.Delist(symbol))
		owner.shutdown()
		time.Sleep(5 * time.Second)
		owner.disk += ".new"
		owner.start()
		time.Sleep(10 * time.Second)
		m.must(m.retryAPI(owner, http.MethodPatch, "/symbols/"+symbol, bookChange("naive", map[string]string{"status": "stopping"})))
		time.Sleep(10 * time.Second)
		var s api.Settings
		m.must(m.callAPI(m.tb.Context(), owner, http.MethodGet, "/symbols/"+symbol, nil, &s))
		if by := m.recorder.ownerOf(symbol); s.Books[0].Status != strategy.Off || by != owner.name {
			t.Errorf("the book is %s at %s, want it off at %s", s.Books[0].Status, by, owner.name)
		}
	})
}

func TestLossLimitNeedsAllPricesButThoseOfDelistedSymbols(t *testing.T) {
	withQuietPositions(t, 2, func(m *stopMarket, c *readings) {
		node, other := m.machines[m.names[0]], m.symbols[0]
		buy := func() error {
			defer background(func(ctx context.Context) { // a manual book waits for its first trade
				for exchange.Sleep(ctx, 301*time.Millisecond) == nil {
					m.trade(m.symbols[1], m.price)
				}
			})()
			return m.callAPI(m.tb.Context(), node, http.MethodPost, "/orders", fields{"symbol": m.symbols[1], "side": "BUY", "spend": "20"}, nil)
		}
		m.must(m.retryAPI(node, http.MethodPut, "/limits", fields{"assets": fields{"USDT": fields{"daily_loss": "1000"}}}))
		c.mu.Lock()
		c.fails = func(r *http.Request) bool {
			return r.URL.Path == "/api/v3/ticker/price" || r.URL.Path == "/api/v3/klines" && r.URL.Query().Get("symbol") == other
		}
		c.mu.Unlock()
		time.Sleep(50 * time.Second)
		if err := buy(); err == nil || !strings.Contains(err.Error(), "lack a current price of "+other) {
			t.Errorf("purchase without a price of %s: %v", other, err)
		}
		c.mu.Lock()
		c.fails = nil
		c.mu.Unlock()
		m.must(m.venue.engine.Delist(other))
		m.machines[m.recorder.ownerOf(other)].shutdown() // the next owner has never had a price
		node = m.runningMachines()[0]
		time.Sleep(time.Minute)
		if err := buy(); err != nil {
			t.Errorf("purchase after %s was delisted: %v", other, err)
		}
	})
}
