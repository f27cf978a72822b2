package previews

import (
	"fmt"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/grid"
	"hedgehog/strategy/strategytest"
)

// steadyMove returns trades a tick of 0.01 apart, from one price in cents to a little beyond another. They end before any funding.
func steadyMove(from, to int64) backtest.Trades {
	step := int64(1)
	if to < from {
		step = -1
	}
	var trades []exchange.Trade
	for cents, id := from, int64(1); cents != to+10*step; cents, id = cents+step, id+1 {
		at := exchange.Hour + exchange.Micros(id)*exchange.Second
		trades = append(trades, exchange.Trade{ID: id, Time: at, Price: exchange.Units(cents * 1e6), Quantity: 1000e8})
	}
	return backtest.Memory(trades)
}

func TestTheRiskOfAPerpetualsGridIsWhatItsBacktestLoses(t *testing.T) {
	for _, tt := range []struct {
		definition  *strategy.Definition
		price, stop int64 // in cents
		spacing     int
	}{
		{&grid.Long, 9900, 8600, 0}, {&grid.Long, 11500, 8600, 1}, {&grid.Long, 8800, 8600, 0},
		{&grid.Short, 9900, 11400, 0}, {&grid.Short, 8500, 11400, 1}, {&grid.Short, 11200, 11400, 0},
	} {
		t.Run(fmt.Sprint(tt.definition.Name, " at ", tt.price), func(t *testing.T) {
			d := strategytest.D
			symbol := strategytest.Market("1").Symbol
			symbol.Name = "XRPUSDT.P"
			symbol.Filters.TickSize, symbol.Filters.StepSize = d("0.01"), d("0.001")
			c := backtest.DefaultConfig(symbol, tt.definition)
			c.Commission = d("0.0005")
			const text = `{"budget":"1000","leverage":3,"stop_price":"%s","params":{"lower":"90","upper":"110","spacing":"%d"}}`
			var err error
			c.Settings, err = c.Settings.Merge(fmt.Appendf(nil, text, decimal.New(tt.stop, -2), tt.spacing))
			if err != nil {
				t.Fatal(err)
			}
			preview, err := previewContracts(&c, decimal.New(tt.price, -2))
			if err != nil {
				t.Fatal(err)
			}
			var fills []exchange.Fill
			c.Fill = func(f exchange.Fill) error {
				fills = append(fills, f)
				return nil
			}
			result, err := backtest.Run(t.Context(), c, steadyMove(tt.price, tt.stop))
			if err != nil {
				t.Fatal(err)
			}
			risk := preview.GridRisk
			first := decimal.Max(risk.First.Quantity, risk.Lot)
			if len(fills) < 2 || !fills[0].Quantity.Equal(first) || !fills[len(fills)-1].Quantity.Equal(risk.Full.Quantity) {
				t.Fatalf("the fills are %+v, want first %s and last %s", fills, first, risk.Full.Quantity)
			}
			wantNear(t, "the loss", preview.Loss, -result.Profit.InexactFloat64(), 0.75) // each of 25 coins can slip by three ticks
		})
	}
}

func TestThePreviewOfAShortGridCountsALevelsProfitFromItsSale(t *testing.T) {
	c := backtest.DefaultConfig(exchange.Symbol{Name: "SOLUSDT.P"}, &grid.Short)
	c.Symbol.Filters.TickSize, c.Symbol.Filters.StepSize = decimal.New(1, -2), decimal.New(1, -3)
	c.Commission = decimal.New(5, -4)
	var err error
	c.Settings, err = c.Settings.Merge([]byte(`{"stop_price":"114","params":{"lower":"90","upper":"110","levels":"2"}}`))
	if err != nil {
		t.Fatal(err)
	}
	got, err := previewContracts(&c, decimal.New(99, 0))
	if err != nil {
		t.Fatal(err)
	}
	wantNear(t, "the least profit", got.Grid.LeastProfit, (10-0.0005*210)/110, 1e-7)
	wantNear(t, "the most profit", got.Grid.MostProfit, (10-0.0005*190)/100, 1e-7)
}
