package compare_test

import (
	"testing"

	"github.com/shopspring/decimal"

	"hedgehog/data/backtest"
	"hedgehog/data/backtest/compare"
	"hedgehog/data/backtest/compare/comparetest"
	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
	"hedgehog/strategy/naive"
	"hedgehog/strategy/trend"
)

func d(s string) decimal.Decimal { return decimal.RequireFromString(s) }

func config(t *testing.T, definition *strategy.Definition, params strategy.Params) backtest.Config {
	t.Helper()
	symbol, err := sim.SymbolFor("XRPETH")
	if err != nil {
		t.Fatal(err)
	}
	c := backtest.DefaultConfig(symbol, definition)
	c.Settings.Budget, c.Settings.Params = d("10"), params
	return c
}

func run(t *testing.T, c backtest.Config, positions []*strategy.Position, trades []exchange.Trade) compare.Result {
	t.Helper()
	r, err := compare.Run(t.Context(), c, positions, backtest.Memory(trades))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// The trades begin before the book was traded.
func TestSameDecisions(t *testing.T) {
	trades := exchangetest.Trades(exchangetest.FirstDay)
	for name, c := range map[string]backtest.Config{
		"naive": config(t, &naive.Definition, strategy.Params{"profit_target": d("0.001")}),
		"trend": config(t, &trend.Definition, strategy.Params{"minutes": d("1"), "fast": d("3"), "slow": d("8")}),
	} {
		t.Run(name, func(t *testing.T) {
			positions := comparetest.Trade(t, c, trades[1000:])
			if r := run(t, c, positions, trades); r.Live != nil || r.Backtest != nil || r.Same < 20 {
				t.Errorf("%d decisions are the same, then live %+v and backtest %+v; want at least 20 and no difference", r.Same, r.Live, r.Backtest)
			}
		})
	}
}

func TestFirstDecisionThatDiffers(t *testing.T) {
	trades := exchangetest.Trades(exchangetest.FirstDay)
	c := config(t, &naive.Definition, strategy.Params{"profit_target": d("0.001")})
	positions := comparetest.Trade(t, c, trades)
	changed := c
	changed.Settings.Params = strategy.Params{"profit_target": d("0.002")}
	r := run(t, changed, positions, trades)
	if r.Live == nil || r.Backtest == nil || r.Live.Side != exchange.Sell || r.Live.Position != r.Backtest.Position || !r.Live.Price.LessThan(r.Backtest.Price) {
		t.Errorf("live %+v, backtest %+v; want a sale that is more expensive in the backtest", r.Live, r.Backtest)
	}
	positions[3].Orders = nil // the node was down
	if r := run(t, c, positions, trades); r.Live != nil || r.Backtest == nil || r.Backtest.Position != 4 || r.Same < 3 {
		t.Errorf("after %d decisions live %+v, backtest %+v; want the purchase of position 4 in the backtest only", r.Same, r.Live, r.Backtest)
	}
}
