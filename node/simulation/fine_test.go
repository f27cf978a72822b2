package simulation_test

import (
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

func TestGridTradesACoinWithTwelvePlacesThroughAFailover(t *testing.T) {
	if testing.Short() {
		t.Skip("takes seconds")
	}
	useProtocol(t, okxSpot)
	defer func(all []string, b decimal.Decimal) { allSymbols, budget = all, b }(allSymbols, budget)
	allSymbols, budget = []string{"BABYDOGEUSDT", "XRPUSDT"}, decimal.NewFromInt(8800)
	dir := t.TempDir()
	power := storagetest.NewDisk(t, dir)
	synctest.Test(t, func(t *testing.T) {
		w, err := newWorld(t, 1, dir, power, timelineWriter())
		if err == nil {
			err = w.populate()
		}
		if err != nil {
			t.Fatal(err)
		}
		defer w.end()
		w.venue.stopTrades()
		m, symbol, lastID := &stopMarket{world: w}, w.symbols[0], int64(0)
		// trade makes trades at a price, in units of 10^-12, until a condition holds.
		trade := func(ticks uint64, what string, done func() bool) {
			t.Helper()
			price, _ := exchange.NewUnits(ticks, 12)
			for began := m.now(); ; {
				last, err := w.venue.engine.Trades(symbol, 0, 1)
				m.must(err)
				if lastID = 1; len(last) > 0 {
					lastID += last[0].ID
				}
				one := exchange.Trade{ID: lastID, Time: exchange.MicrosOf(w.venue.now()), Price: price, Quantity: exchange.MustParseUnits("500000000000")}
				m.must(w.venue.engine.Trade(one.Event(symbol)))
				if time.Sleep(500 * time.Millisecond); done() {
					return
				}
				if m.now()-began > time.Minute {
					t.Fatalf("at %s: want %s; there are %d positions and %d stops", price, what, m.held(), m.stops())
				}
			}
		}
		for _, name := range w.names {
			w.machines[name].start()
			time.Sleep(400 * time.Millisecond)
		}
		s := strategy.DefaultSettings("grid")
		s.Status, s.Budget, s.StopLoss = strategy.On, budget, decimal.New(1, -1)
		s.Params = strategy.Params{"lower": decimal.New(4121, -12), "upper": decimal.New(4521, -12), "levels": decimal.NewFromInt(4)}
		first, on := w.machines[w.names[0]], new(true)
		for _, c := range []api.Change{{Streaming: on, Aggregating: on, CollectTrades: on, CollectOrders: on, CollectOHLC: on}, bookChange("grid", s)} {
			m.must(w.retryAPI(first, http.MethodPatch, "/symbols/"+symbol, c))
		}
		m.must(w.retryAPI(first, http.MethodPost, "/cluster/assign", map[string]any{"symbols": []string{symbol}}))
		buyAt := func(ticks int64) func() bool {
			return func() bool {
				for _, o := range w.venue.openOrders(symbol) {
					if o.Side == exchange.Buy && o.Price.Equal(decimal.New(ticks, -12)) && o.OriginalQuantity.GreaterThan(decimal.New(5, 11)) {
						return true
					}
				}
				return false
			}
		}
		holds := func(n int) func() bool { return func() bool { return m.held() == n && m.stops() == n } }

		trade(4400, "a buy order for 500 billion at 0.000000004321", buyAt(4321))
		trade(4320, "a position with a stop-loss", holds(1))
		owner := w.recorder.ownerOf(symbol)
		w.machines[owner].crash(killed)
		trade(4220, "another position of the next owner", holds(2))
		if now := w.recorder.ownerOf(symbol); now == owner || !slices.Contains(w.names, now) {
			t.Fatalf("the owner after %s is %q", owner, now)
		}
		w.machines[owner].start()
		trade(4330, "a sale, and its level bought again", func() bool { return holds(1)() && buyAt(4221)() })
		trade(3000, "all sold by stop-losses", holds(0))

		w.rest()
		for _, name := range w.names {
			w.machines[name].crash(killed)
			w.turns.awaitIdle()
		}
		m.must(w.recorder.checkFinalState(map[string]int64{symbol: lastID}))
		if violations := w.recorder.violations(); len(violations) > 0 {
			t.Error(violations)
		}
	})
}
