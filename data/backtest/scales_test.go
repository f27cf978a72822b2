package backtest_test

import (
	"fmt"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/portfolio"
	"hedgehog/strategy/script"
)

// scaledScripts have series, and stops and targets of their own.
var scaledScripts = map[string]string{
	"stop and size": `
distance = 2 * ta.atr(high, low, close, 5)
entry = close > ta.ema(close, 5)
exit = ta.rsi(close, 5) > 80
stop = close - distance
size = 0.002 * close / distance`,
	"limit, trail and target": `
upper, middle, lower = ta.bbands(close, 10)
entry = volume > ta.sma(volume, 3) / 2
entry_price = (close + lower) / 2
trail = lower - ta.atr(high, low, close, 5)
exit = False
target = upper + ta.stddev(close, 10)`,
	"decide": `
def decide(m):
    distance = 1.9 * ta.atr(m.high, m.low, m.close, 5)[-1]
    if not m.held:
        return buy(spend = m.budget, stop = m.price - distance, target = m.price + distance)
    return sell(stop = m.peak - distance)`,
}

// A coin that is worth a millionth, of which a million times as much is traded, leads to the same result.
func TestResultsDoNotDependOnTheScale(t *testing.T) {
	definitions := make(map[string]*strategy.Definition)
	var err error
	for _, name := range []string{"naive", "grid", "dca", "trend", "reversion"} {
		if definitions[name], err = builtin.Find(name); err != nil {
			t.Fatal(err)
		}
	}
	for name, source := range scaledScripts {
		if definitions[name], err = script.Local(t.Context(), strategy.Script{Name: "x", Source: "timeframe = \"1m\"\nwarmup = 20" + source}, nil); err != nil {
			t.Fatal(err)
		}
	}
	for name, definition := range definitions {
		c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), definition)
		c.Commission = decimal.Zero // it is rounded to 8 places at any scale
		if name == "trend" || name == "reversion" {
			c.Settings.Params = strategy.Params{"minutes": d("1")}
		}
		exits, candles := c, c
		exits.Settings.StopLoss, exits.Settings.TakeProfit, exits.PartialFills = d("0.01"), d("0.01"), true
		candles.Settings.StopLoss, candles.Settings.TrailingStop, candles.CandleMinutes = d("0.02"), d("0.01"), 1
		for variant, c := range []backtest.Config{c, exits, candles} {
			t.Run(fmt.Sprint(name, "/", variant), func(t *testing.T) {
				sameAtAllScales(t, func(places int32) []string {
					c, trades := atScale(c, signalTrades(150), places)
					task := backtest.Task{Config: c, Trades: backtest.Memory(trades)}
					if variant == 1 && places != 0 {
						task = backtest.NewPeriod([][]exchange.Trade{trades}, nil, 20_000).Task(c)
					}
					r := mustRun(t, task.Config, task.Trades)
					if scaledScripts[name] != "" && r.Cycles < 3 {
						t.Fatalf("%d cycles, want some to compare; %s", r.Cycles, r.LastRefusal)
					}
					return describeAtScale(&r.Result, r.orders, places)
				})
			})
		}
	}
	t.Run("weights", func(t *testing.T) {
		sameAtAllScales(t, func(places int32) []string { return weightsAtScale(t, places) })
	})
}

// The assumed tick of such a price is the last place that a price can have.
func TestNaiveBuysWithinACandleAtTheFinestTick(t *testing.T) {
	naive, err := builtin.Find("naive")
	if err != nil {
		t.Fatal(err)
	}
	sameAtAllScales(t, func(places int32) []string {
		c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), naive)
		c.Commission, c.CandleMinutes, c.Symbol.Filters.TickSize = decimal.Zero, 60, d("0.00000001")
		c.Settings.Params = strategy.Params{"min_distance": d("1")}
		var trades []exchange.Trade
		for i := range exchange.Units(40) { // each rises past the purchases of the one before
			open := 43_210_000 - 31_000*i
			trades = backtest.AppendCandles(trades, int64(len(trades)+1), 60, []exchange.UnitCandle{{
				StartTime: firstDay + exchange.Micros(i)*exchange.Hour, Open: open, High: open + 400_000, Low: open - 500_000, Close: open - 31_000, Volume: 1e14,
			}})
		}
		c, trades = atScale(c, trades, places)
		r := mustRun(t, c, backtest.Memory(trades))
		return describeAtScale(&r.Result, r.orders, places)
	})
}

// weightsAtScale runs a basket with weights and stops, of whose two symbols one has another scale.
func weightsAtScale(t *testing.T, places int32) []string {
	w := weighted{budget: "100000"}
	w.Change = portfolio.Change{Weights: map[string]decimal.Decimal{"XRPUSDT": d("0.6"), "ETHUSDT": d("0.4")}, Drift: new(d("0.003"))}
	w.add(t, "ETHUSDT", exchange.Hour, randomWalk(1, 2000, 0.01, 150)...).Config.Commission = decimal.Zero
	w.signal(50*exchange.Hour, "XRPUSDT", "0")
	w.signal(60*exchange.Hour, "XRPUSDT", "0.5")
	task, trades := w.add(t, "XRPUSDT", exchange.Hour), signalTrades(150)
	for i := range trades {
		trades[i].Time = firstDay + exchange.Micros(i)*exchange.Hour/4
	}
	var orders []exchange.Order
	task.Config.Commission, task.Config.Settings.StopLoss = decimal.Zero, d("0.02")
	task.Config.Order = func(o exchange.Order) error {
		orders = append(orders, o)
		return nil
	}
	task.Config, trades = atScale(task.Config, trades, places)
	task.Trades = backtest.Memory(trades)
	p, fates := w.run(t)
	if len(orders) < 20 {
		t.Fatalf("%d orders, want more to compare", len(orders))
	}
	return append(describeAtScale(&p.Results[1], orders, places), fmt.Sprint(p.Profit, p.BuyAndHold, p.MaxDrawdown, fates))
}

// sameAtAllScales compares the descriptions of runs. Some prices are plain at 5 places, and hardly any at 8. At -8,
// quantities have 10 places.
func sameAtAllScales(t *testing.T, run func(places int32) []string) {
	want := run(0)
	for _, places := range []int32{5, 8, -8} {
		got := run(places)
		for i := range want {
			if i >= len(got) || got[i] != want[i] {
				t.Errorf("%d places: got %q, want %q", places, got[min(i, len(got)-1)], want[i])
				break
			}
		}
	}
}

// atScale divides the prices of a symbol and its trades by 10^places, and multiplies the quantities by that.
func atScale(c backtest.Config, trades []exchange.Trade, places int32) (backtest.Config, []exchange.Trade) {
	f := c.Symbol.Filters
	c.KeepPositions = 100
	c.Symbol.Filters = exchange.Filters{
		TickSize: f.TickSize.Shift(-places), StepSize: f.StepSize.Shift(places), MinQuantity: f.MinQuantity.Shift(places),
		NotionalFilter: f.NotionalFilter, MinNotional: f.MinNotional, ApplyMinToMarket: true, AvgPriceMinutes: f.AvgPriceMinutes,
	}
	for _, amount := range []*decimal.Decimal{&c.Symbol.Filters.TickSize, &c.Symbol.Filters.StepSize, &c.Symbol.Filters.MinQuantity} {
		*amount = d(amount.String()) // without an exponent
	}
	for i := range trades {
		t := &trades[i]
		t.Price, _ = exchange.UnitsOf(t.Price.Decimal().Shift(-places))
		t.Quantity, _ = exchange.UnitsOf(t.Quantity.Decimal().Shift(places))
	}
	return c, trades
}

// describeAtScale describes a result in the original scale.
func describeAtScale(r *backtest.Result, orders []exchange.Order, places int32) (lines []string) {
	for _, o := range orders {
		lines = append(lines, fmt.Sprintln(o.Time, o.Side, o.Price.Shift(places), o.StopPrice.Shift(places), o.ExecutedQuantity.Shift(-places), o.QuoteQuantity, o.Status))
	}
	for _, p := range r.Positions {
		lines = append(lines, fmt.Sprintln(p.EntryPrice.Shift(places).Round(2), p.ExitPrice.Shift(places).Round(2), p.Reason, p.Profit.Round(4)))
	}
	for i := 0; i < len(r.Curve); i += 10 {
		p := r.Curve[i]
		lines = append(lines, fmt.Sprint(p.Low.Decimal().Shift(places), p.High.Decimal().Shift(places), p.Equity))
	}
	return append(lines, fmt.Sprint(r.Profit, r.MaxDrawdown, r.TimeInMarket, r.Exposure, r.Flaws))
}
