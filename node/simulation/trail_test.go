package simulation_test

import (
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/data/backtest/compare"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

const trailing = `
timeframe = "1m"
warmup = 3
entry = close > ta.sma(close, 2)
exit = False
trail = ta.min(low, 2) * 0.99
size = 0.5
`

// The price rises, so that the stop moves with each candle. Its node is killed, the price rises on, and then falls to the stop.
func TestTrailStaysAtTheExchangeThroughAFailover(t *testing.T) {
	if testing.Short() {
		t.Skip("takes some seconds")
	}
	dir := t.TempDir()
	power := storagetest.NewDisk(t, dir)
	synctest.Test(t, func(t *testing.T) {
		m := &trailMarket{stopMarket: newStopMarketOf(t, 35, dir, power, 1)}
		defer m.end()
		if len(m.names) != 3 {
			t.Fatalf("%d nodes, want 3", len(m.names))
		}
		symbol := m.symbols[0]
		m.drift(4*time.Minute-5*time.Second, "0")
		for _, name := range m.names {
			m.machines[name].start()
			time.Sleep(400 * time.Millisecond)
		}
		first := m.machines[m.names[0]]
		m.must(m.retryAPI(first, http.MethodPost, "/strategies", api.NewScript{Name: "trail", Source: trailing}))
		settings := strategy.DefaultSettings("trail")
		settings.Status, settings.Budget = strategy.On, budget
		change := bookChange("trail", settings)
		change.Streaming = new(true)
		m.must(m.retryAPI(first, http.MethodPatch, "/symbols/"+symbol, change))

		m.drift(170*time.Second, "0.0002")
		m.machines[m.recorder.ownerOf(symbol)].crash(killed)
		m.drift(2*time.Minute, "0.0002")
		var positions []*api.Position
		read := func() {
			m.must(m.callAPI(t.Context(), m.runningMachines()[0], http.MethodGet, "/positions?all=true", nil, &positions))
		}
		if read(); len(positions) != 1 || positions[0].Protection.State != strategy.ProtectedByExchange || !positions[0].StopPrice.Equal(positions[0].Stop) {
			t.Fatalf("positions %+v, want one whose own stop is at the exchange", positions)
		}
		m.drift(time.Minute, "-0.002")
		if read(); len(positions) != 1 || positions[0].End == 0 || positions[0].Exit != strategy.ExitStopLoss {
			t.Fatalf("positions %+v, want one that its stop has sold", positions)
		}
		live := m.journaledStops()
		if violations := m.recorder.violations(); len(violations) > 0 {
			t.Error(violations)
		}

		definition, err := script.Local(t.Context(), strategy.Script{Name: "trail", Source: trailing}, nil)
		m.must(err)
		rules, err := rulesOf(symbol)
		m.must(err)
		config := backtest.DefaultConfig(rules, definition)
		config.Settings, config.Commission = settings, commission
		r, err := compare.Run(t.Context(), config, []*strategy.Position{&positions[0].Position}, backtest.Memory(m.trades))
		if err != nil || r.Same != 2 || r.Live != nil || r.Backtest != nil || r.OtherFills > 0 {
			t.Errorf("%d decisions are the same, %d with other fills; then live %+v and in the backtest %+v, %v", r.Same, r.OtherFills, r.Live, r.Backtest, err)
		}
		var tested []decimal.Decimal // the comparison looks only at the last stop
		config.Order = func(o exchange.Order) error {
			if o.Type.HasStopPrice() {
				tested = append(tested, o.StopPrice)
			}
			return nil
		}
		_, err = backtest.Run(t.Context(), config, backtest.Memory(m.trades))
		if err != nil || !slices.EqualFunc(live, tested, decimal.Decimal.Equal) {
			t.Errorf("stops at %v live and at %v in the backtest, %v", live, tested, err)
		}
	})
}

// trailMarket is a stopMarket of one symbol that remembers its trades.
type trailMarket struct {
	*stopMarket
	trades []exchange.Trade
}

// drift makes a trade every two seconds, each at a price that differs by step from the one before.
func (m *trailMarket) drift(d time.Duration, step string) {
	for end := m.now() + d; m.now() < end; time.Sleep(2 * time.Second) {
		m.price += exchange.Units(decimal.RequireFromString(step).Shift(exchange.UnitPlaces).IntPart())
		m.trade(m.symbols[0], m.price)
		last, err := m.venue.engine.Trades(m.symbols[0], 0, 1)
		m.must(err)
		m.trades = append(m.trades, last[0].Trade())
	}
}

// journaledStops returns the prices of the stops in the exchange's journal. It checks that each was higher than the one before,
// and followed it or the purchase at once, and that two nodes have placed them.
func (m *trailMarket) journaledStops() (prices []decimal.Decimal) {
	const gap = 100 * time.Millisecond // for a response, a commit and a request
	m.recorder.mu.Lock()
	defer m.recorder.mu.Unlock()
	var exposed exchange.Micros // since when the coins have no stop
	nodes := make(map[string]bool)
	for _, e := range m.recorder.journal {
		switch {
		case e.Event == sim.JournalFill && e.Side == exchange.Buy, e.Event == sim.JournalCancel:
			exposed = e.Time
		case e.Event == sim.JournalOrder && e.Side == exchange.Sell:
			if without := e.Time.Time().Sub(exposed.Time()); without > gap || len(prices) > 0 && !e.StopPrice.GreaterThan(prices[len(prices)-1]) {
				m.tb.Errorf("%s at %s follows %v after %v without a stop", e.Type, e.StopPrice, prices, without)
			}
			prices, nodes[e.UserAgent], exposed = append(prices, e.StopPrice), true, 0
		}
	}
	if exposed != 0 || len(prices) < 4 || len(nodes) != 2 {
		m.tb.Errorf("stops at %v from %v, none since %d; want at least four from two nodes, to the end", prices, nodes, exposed)
	}
	return prices
}
