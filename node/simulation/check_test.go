package simulation_test

import (
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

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
		if !strings.HasPrefix(r.URL.Query().Get("symbol"), "BNB") { // for the fees
			c.count["price of "+scope]++
		}
	}
	c.mu.Unlock()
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
	defer func(was bool) { *okx = was }(*okx)
	*okx = false
	dir := t.TempDir()
	power := storagetest.NewDisk(t, dir)
	synctest.Test(t, func(t *testing.T) {
		m := newStopMarket(t, dir, power, symbols)
		defer m.end()
		c := &readings{next: m.venue.handler, count: make(map[string]int), byNode: make(map[string]int)}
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
