package script_test

import (
	"os"
	"slices"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/trend"
	"hedgehog/strategy/script"
	"hedgehog/strategy/strategytest"
)

// host returns a Host for a script that the test ends.
func host(tb testing.TB, name, source string) *script.Host {
	tb.Helper()
	h, err := script.Open(tb.Context(), strategy.Script{Name: name, Source: source}, func(text string) { tb.Log(text) })
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(h.Close)
	return h
}

func read(tb testing.TB, path string) string {
	tb.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		tb.Fatal(err)
	}
	return string(text)
}

// backtestOf returns the configuration of a backtest of candles of a minute.
func backtestOf(tb testing.TB, d *strategy.Definition) backtest.Config {
	tb.Helper()
	symbol, err := sim.SymbolFor("XRPETH")
	if err != nil {
		tb.Fatal(err)
	}
	c := backtest.DefaultConfig(symbol, d)
	c.Settings.Budget = strategytest.D("10")
	c.Settings.Params = strategy.Params{"minutes": strategytest.D("1"), "fast": strategytest.D("5"), "slow": strategytest.D("13")}
	return c
}

func run(tb testing.TB, c backtest.Config, trades []exchange.Trade) backtest.Result {
	tb.Helper()
	result, err := backtest.Run(tb.Context(), c, func(yield func([]exchange.Trade, error) bool) {
		for batch := range slices.Chunk(trades, 4096) {
			if !yield(batch, nil) {
				return
			}
		}
	})
	if err != nil {
		tb.Fatal(err)
	}
	return result
}

func TestScriptAndGoTwinGiveTheSameOrders(t *testing.T) {
	trades := exchangetest.Trades(exchangetest.FirstDay, exchangetest.SecondDay)
	ordersOf := func(d *strategy.Definition) []exchange.Order {
		var orders []exchange.Order
		c := backtestOf(t, d)
		c.Settings.StopLoss = strategytest.D("0.002")
		c.Order = func(o exchange.Order) error {
			o.ClientID = "" // it has the name of the book
			orders = append(orders, o)
			return nil
		}
		run(t, c, trades)
		return orders
	}
	want := ordersOf(&trend.Definition)
	if len(want) < 20 {
		t.Errorf("%d orders, want at least 20 for a comparison", len(want))
	}
	for name, d := range twins(t) {
		got := ordersOf(d)
		for i := range max(len(want), len(got)) {
			if i >= len(got) || i >= len(want) || !sameOrder(want[i], got[i]) {
				t.Fatalf("%s: %d and %d orders; order %d differs:\n%+v\n%+v", name, len(want), len(got), i, at(want, i), at(got, i))
			}
		}
	}
}

// twins returns the strategy trend as a script in a child process and in this one.
func twins(tb testing.TB) map[string]*strategy.Definition {
	tb.Helper()
	source := read(tb, "testdata/trend.star")
	local, err := script.Local(tb.Context(), strategy.Script{Name: "cross", Source: source}, nil)
	if err != nil {
		tb.Fatal(err)
	}
	return map[string]*strategy.Definition{"child": host(tb, "cross", source).Definition(), "local": local,
		"series": host(tb, "cross", read(tb, "testdata/trend_series.star")).Definition()}
}

func at(orders []exchange.Order, i int) exchange.Order {
	if i < len(orders) {
		return orders[i]
	}
	return exchange.Order{}
}

func sameOrder(a, b exchange.Order) bool {
	return a.ID == b.ID && a.Side == b.Side && a.Type == b.Type && a.Status == b.Status && a.Time == b.Time && a.UpdateTime == b.UpdateTime &&
		a.Price.Equal(b.Price) && a.OriginalQuantity.Equal(b.OriginalQuantity) && a.QuoteQuantity.Equal(b.QuoteQuantity)
}

func BenchmarkBacktest(b *testing.B) {
	trades := exchangetest.Trades(exchangetest.FirstDay, exchangetest.SecondDay)
	definitions := twins(b)
	definitions["go"] = &trend.Definition
	for name, d := range definitions {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				c := backtestOf(b, d)
				c.Settings.Params = strategy.Params{"minutes": strategytest.D("1")}
				run(b, c, trades)
			}
		})
	}
}
