package simulation_test

import (
	"fmt"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// At OKX all nodes together may query ten stop orders a second. Here one node has all positions, and only its share of that.
func TestStopsThatTriggerTogetherAtOKXAreBookedInTime(t *testing.T) {
	if testing.Short() {
		t.Skip("takes a minute with the race detector")
	}
	const positions, bound = 50, 10 * time.Second
	useProtocol(t, okxSpot)
	for _, tt := range []struct {
		name    string
		symbols int
		missed  bool // the order updates of the crash are lost
	}{
		{"one symbol", 1, false},
		{"50 symbols", positions, false},
		{"one symbol without updates", 1, true},
		{"50 symbols without updates", positions, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := t.TempDir()
			power := storagetest.NewDisk(t, dir)
			synctest.Test(t, func(t *testing.T) {
				m := newStopMarket(t, dir, power, tt.symbols)
				defer m.end()
				m.buy(positions)
				began := m.now()
				fromExchange := link{venueName, m.names[0]}
				m.setLinks(func(links map[link]linkConditions) { links[fromExchange] = linkConditions{cut: tt.missed} })
				for _, symbol := range m.symbols {
					m.trade(symbol, m.price/2)
					time.Sleep(time.Second / positions)
				}
				if tt.missed {
					m.venue.dropStreams(m.names[0])
					time.Sleep(10 * time.Millisecond) // until the node has noticed
				}
				m.setLinks(func(links map[link]linkConditions) { delete(links, fromExchange) })
				if left := m.stops(); left > 0 {
					t.Fatalf("%d stops were not triggered", left)
				}
				for m.held() > 0 && m.now()-began < 6*bound {
					time.Sleep(100 * time.Millisecond)
				}
				took := m.now() - began
				t.Logf("%d nodes, booked after %v", len(m.names), took)
				if took > bound {
					t.Errorf("booked after %v, with %d positions left; want all within %v", took, m.held(), bound)
				}
				if violations := m.recorder.violations(); len(violations) > 0 {
					t.Error(violations)
				}
			})
		})
	}
}

// stopMarket is a world whose trades the test makes.
type stopMarket struct {
	*world
	price exchange.Units
}

func newStopMarket(t *testing.T, dir string, power *storagetest.Disk, symbols int) *stopMarket {
	return newStopMarketOf(t, 1, dir, power, symbols)
}

// newStopMarketOf is newStopMarket with a seed, which chooses the number of nodes.
func newStopMarketOf(t *testing.T, seed uint64, dir string, power *storagetest.Disk, symbols int) *stopMarket {
	w, err := newWorld(t, seed, dir, power, timelineWriter())
	if err != nil {
		t.Fatal(err)
	}
	m := &stopMarket{world: w, price: exchange.MustParseUnits("1")}
	m.must(w.populate())
	w.venue.close()
	w.symbols = nil
	rules := make([]exchange.Symbol, symbols)
	for i := range rules {
		rules[i], err = rulesOf(fmt.Sprintf("S%dUSDT", i))
		m.must(err)
		w.symbols = append(w.symbols, rules[i].Name)
	}
	w.recorder, err = newRecorder(w, rules)
	m.must(err)
	w.raft.committed = w.recorder.committed
	w.venue, err = openVenue(w, rules)
	m.must(err)
	w.venue.stopTrades()
	return m
}

func (m *stopMarket) must(err error) {
	m.tb.Helper()
	if err != nil {
		m.tb.Fatal(err)
	}
}

func (m *stopMarket) trade(symbol string, price exchange.Units) {
	last, err := m.venue.engine.Trades(symbol, 0, 1)
	m.must(err)
	t := exchange.Trade{ID: 1, Time: exchange.MicrosOf(m.venue.now()), Price: price, Quantity: exchange.MustParseUnits("100000")}
	if len(last) > 0 {
		t.ID += last[0].ID
	}
	m.must(m.venue.engine.Trade(t.Event(symbol)))
}

// buy starts the cluster, and lowers the price until the first node has the positions and the exchange their stops.
func (m *stopMarket) buy(positions int) {
	for _, name := range m.names {
		m.machines[name].start()
		time.Sleep(400 * time.Millisecond)
	}
	first := m.machines[m.names[0]]
	s := strategy.DefaultSettings("naive")
	s.Status, s.Budget, s.StopLoss = strategy.On, budget, decimal.New(2, -1)
	s.Params = strategy.Params{
		"chunks": decimal.NewFromInt(int64(positions / len(m.symbols))), "profit_target": decimal.New(1, -1),
		"buy_down_interval": decimal.New(1, -4), "rebuy_interval": decimal.New(3, -4),
	}
	change := bookChange("naive", s)
	change.Streaming = new(true)
	for _, symbol := range m.symbols {
		m.must(m.retryAPI(first, http.MethodPatch, "/symbols/"+symbol, change))
	}
	m.must(m.retryAPI(first, http.MethodPost, "/cluster/pin", map[string]any{"symbols": m.symbols, "node": first.name}))
	time.Sleep(10 * time.Second) // for the symbols to move
	for began := m.now(); m.stops() < positions || m.held() < positions; m.price -= exchange.MustParseUnits("0.0004") {
		if m.now()-began > 2*time.Minute {
			m.tb.Fatalf("%d positions with %d stops, want %d", m.held(), m.stops(), positions)
		}
		for _, symbol := range m.symbols {
			m.trade(symbol, m.price)
		}
		time.Sleep(300 * time.Millisecond)
	}
	time.Sleep(time.Second) // for the last updates
	for _, symbol := range m.symbols {
		if owner := m.recorder.ownerOf(symbol); owner != first.name {
			m.tb.Fatalf("%s has the owner %q", symbol, owner)
		}
	}
}

// stops returns the number of stop-losses that wait at the exchange.
func (m *stopMarket) stops() (n int) {
	for _, o := range m.venue.engine.OpenOrders(account, "") {
		if o.Type == exchange.StopLoss {
			n++
		}
	}
	return n
}

// held returns the number of open positions in the log that have bought something.
func (m *stopMarket) held() (n int) {
	m.recorder.mu.Lock()
	defer m.recorder.mu.Unlock()
	for _, positions := range m.recorder.positions {
		for _, p := range positions {
			if p.Held.IsPositive() {
				n++
			}
		}
	}
	return n
}
