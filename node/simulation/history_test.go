package simulation_test

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node/checkertest"
	"hedgehog/storage/storagetest"
)

// At OKX all nodes together may read five pages of past fills a second, and ten of past stop orders.
func TestNodesThatWereDownGetTheOrdersOfOKXFromEachOther(t *testing.T) {
	if testing.Short() {
		t.Skip("five nodes store 600 orders")
	}
	useProtocol(t, okxSpot)
	dir := t.TempDir()
	power := storagetest.NewDisk(t, dir)
	synctest.Test(t, func(t *testing.T) {
		m := newOrderMarket(t, dir, power)
		defer m.end()
		m.buy(1)
		first, owner, next, other := m.names[0], m.names[1], m.names[3], m.names[4]
		unseen, early := m.place(exchange.Limit, "0.5"), m.place(exchange.Limit, "0.5")
		time.Sleep(time.Second)

		m.machines[owner].crash(killed)
		m.machines[other].crash(killed)
		m.cancel(early)
		for range 300 {
			m.place(exchange.Market, "0")
			m.cancel(m.place(exchange.StopLoss, "0.5"))
			time.Sleep(10 * time.Millisecond)
		}
		time.Sleep(time.Second)
		m.machines[owner].start()
		m.machines[first].crash(killed)
		m.must(m.retryAPI(m.machines[next], http.MethodPost, "/cluster/pin", map[string]any{"symbols": m.symbols, "node": owner}))

		m.awaitOrders(owner, 10*time.Second)
		if got := m.requests(owner, "fills"); got > 0 {
			t.Errorf("%s has asked the exchange for fills %d times, which the other nodes have", owner, got)
		}
		m.machines[other].start()
		m.awaitOrders(other, 45*time.Second)
		if got := m.requests(other, "history") + m.requests(other, "fills"); got > 0 {
			t.Errorf("%s does not own the symbol, and has asked the exchange for past orders %d times", other, got)
		}

		// No node learns of these changes, and the owner reads the rest from the exchange.
		time.Sleep(time.Minute)
		m.withoutStreams(func() {
			m.cancel(unseen)
			for range 120 {
				m.cancel(m.place(exchange.Limit, "0.5"))
			}
		})
		m.awaitOrders(owner, 40*time.Second)

		// The next owner goes on where this one has listed the orders.
		time.Sleep(30 * time.Second)
		m.must(m.retryAPI(m.machines[next], http.MethodPost, "/cluster/pin", map[string]any{"symbols": m.symbols, "node": next}))
		m.awaitOrders(next, 5*time.Second)
		time.Sleep(time.Minute)
		if got := m.requests(next, "algo-history?after"); got > 1 {
			t.Errorf("%s has read %d older pages of stop orders", next, got)
		}
	})
}

// orderMarket is a stopMarket with five nodes and one symbol, in which the test also places orders of the account.
type orderMarket struct {
	*stopMarket
	placed int

	counting sync.Mutex
	sent     []string // the sender and the URL of each request; guarded by counting
}

func newOrderMarket(t *testing.T, dir string, power *storagetest.Disk) *orderMarket {
	seed := uint64(1)
	for (&world{seed: seed, began: time.Now()}).randomInt("nodes", 8) != 5 {
		seed++
	}
	m := &orderMarket{stopMarket: newStopMarketOf(t, seed, dir, power, 1)}
	if len(m.names) != 5 {
		t.Fatalf("%d nodes", len(m.names))
	}
	serve := m.venue.handler
	m.venue.handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sender, _ := checkertest.ParseUserAgent(r.UserAgent())
		m.counting.Lock()
		m.sent = append(m.sent, sender+" "+r.URL.String())
		m.counting.Unlock()
		serve.ServeHTTP(w, r)
	})
	return m
}

// requests returns the number of a node's requests whose URL has the text.
func (m *orderMarket) requests(node, text string) (n int) {
	m.counting.Lock()
	defer m.counting.Unlock()
	for _, request := range m.sent {
		if strings.HasPrefix(request, node+" ") && strings.Contains(request, text) {
			n++
		}
	}
	return n
}

// place places an order that buys, or a stop-loss that sells.
func (m *orderMarket) place(kind exchange.OrderType, price string) int64 {
	m.placed++
	o := exchange.OrderRequest{Symbol: m.symbols[0], ClientID: fmt.Sprint("user", m.placed), Side: exchange.Buy, Type: kind, Quantity: decimal.NewFromInt(1)}
	if kind == exchange.StopLoss {
		o.Side, o.StopPrice = exchange.Sell, decimal.RequireFromString(price)
	} else {
		o.Price = decimal.RequireFromString(price)
	}
	u, err := m.venue.engine.Place(sim.PlaceRequest{Account: account, Order: o, Filters: new(exchange.Filters)})
	m.must(err)
	time.Sleep(time.Millisecond)
	return u.ID
}

func (m *orderMarket) cancel(id int64) {
	_, err := m.venue.engine.Cancel(sim.CancelRequest{Account: account, Ref: exchange.OrderRef{Symbol: m.symbols[0], ID: id}})
	m.must(err)
}

// withoutStreams calls do while all order updates are lost.
func (m *orderMarket) withoutStreams(do func()) {
	cut := func(cut bool) {
		m.setLinks(func(links map[link]linkConditions) {
			for _, name := range m.names {
				links[link{venueName, name}] = linkConditions{cut: cut}
			}
		})
	}
	cut(true)
	do()
	for _, name := range m.names {
		m.venue.dropStreams(name)
	}
	time.Sleep(10 * time.Millisecond) // until the nodes have noticed
	cut(false)
}

// awaitOrders waits until a node has stored the orders of the test as the exchange has them.
func (m *orderMarket) awaitOrders(node string, bound time.Duration) {
	m.tb.Helper()
	for began := m.now(); ; time.Sleep(2 * time.Second) {
		m.turns.awaitIdle()
		db, err := checkertest.ReadDatabase(context.Background(), node, filepath.Join(m.machines[node].disk, "hedgehog.db"))
		m.must(err)
		status, filled := map[int64]exchange.Status{}, map[int64]bool{}
		for _, o := range db.Orders {
			status[o.ID] = o.Status
		}
		for _, f := range db.Fills {
			filled[f.OrderID] = true
		}
		missing := 0
		for _, o := range m.venue.engine.AllOrders(account, m.symbols[0], sim.OrderQuery{Limit: math.MaxInt}) {
			if id := okxserver.ID(o.ID); strings.HasPrefix(o.ClientID, "user") && (status[id] != o.Status || filled[id] != (o.Status == exchange.Filled)) {
				missing++
			}
		}
		if missing == 0 {
			m.tb.Logf("%s has all orders after %v", node, m.now()-began)
			return
		}
		if m.now()-began >= bound {
			m.tb.Fatalf("%s lacks %d orders after %v", node, missing, bound)
		}
	}
}
