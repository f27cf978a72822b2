package backtest_test

import (
	"fmt"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

// A coin that is worth a millionth, of which a million times as much is traded, leads to the same result.
func TestResultsDoNotDependOnTheScale(t *testing.T) {
	for _, name := range []string{"naive", "grid", "dca", "trend", "reversion"} {
		definition, err := builtin.Find(name)
		if err != nil {
			t.Fatal(err)
		}
		c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), definition)
		c.Commission = decimal.Zero // it is rounded to 8 places at any scale
		if definition.Series != nil {
			c.Settings.Params = strategy.Params{"minutes": d("1")}
		}
		exits, candles := c, c
		exits.Settings.StopLoss, exits.Settings.TakeProfit, exits.PartialFills = d("0.01"), d("0.01"), true
		candles.Settings.StopLoss, candles.Settings.TrailingStop, candles.CandleMinutes = d("0.02"), d("0.01"), 1
		for variant, c := range []backtest.Config{c, exits, candles} {
			want := runAtScale(t, c, 0, false)
			// Some prices are plain at 5 places, and hardly any at 8. At -8, quantities have 9 places.
			for _, places := range []int32{5, 8, -8} {
				got := runAtScale(t, c, places, variant == 1)
				for i := range want {
					if i >= len(got) || got[i] != want[i] {
						t.Errorf("%s, variant %d, %d places: got %q, want %q", name, variant, places, got[min(i, len(got)-1)], want[i])
						break
					}
				}
			}
		}
	}
}

// runAtScale runs a backtest whose prices are divided by 10^places, and whose quantities are multiplied by that. It
// describes the result in the original scale.
func runAtScale(tb failer, c backtest.Config, places int32, search bool) (lines []string) {
	f := c.Symbol.Filters
	c.Symbol.Filters = exchange.Filters{
		TickSize: f.TickSize.Shift(-places), StepSize: f.StepSize.Shift(places), MinQuantity: f.MinQuantity.Shift(places),
		NotionalFilter: f.NotionalFilter, MinNotional: f.MinNotional, ApplyMinToMarket: true, AvgPriceMinutes: f.AvgPriceMinutes,
	}
	for _, amount := range []*decimal.Decimal{&c.Symbol.Filters.TickSize, &c.Symbol.Filters.StepSize, &c.Symbol.Filters.MinQuantity} {
		*amount = d(amount.String()) // without an exponent
	}
	trades := signalTrades(150)
	for i := range trades {
		t := &trades[i]
		t.Price, _ = exchange.UnitsOf(t.Price.Decimal().Shift(-places))
		t.Quantity, _ = exchange.UnitsOf(t.Quantity.Decimal().Shift(places))
	}
	task := backtest.Task{Config: c, Trades: backtest.Memory(trades)}
	if search {
		task = backtest.NewPeriod([][]exchange.Trade{trades}, nil, 20_000).Task(c)
	}
	r := mustRun(tb, task.Config, task.Trades)
	for _, o := range r.orders {
		lines = append(lines, fmt.Sprintln(o.Time, o.Side, o.Price.Shift(places), o.StopPrice.Shift(places), o.ExecutedQuantity.Shift(-places), o.QuoteQuantity, o.Status))
	}
	for i := 0; i < len(r.Curve); i += 10 {
		p := r.Curve[i]
		lines = append(lines, fmt.Sprint(p.Low.Decimal().Shift(places), p.High.Decimal().Shift(places), p.Equity))
	}
	return append(lines, fmt.Sprint(r.Profit, r.MaxDrawdown, r.TimeInMarket, r.Exposure, r.Flaws))
}
