package backtest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/strategy"
)

// ohlc is the open, high, low and close of a candle.
type ohlc [4]exchange.Units

// fiveMinutes runs a script without fees on a flat candle at 100, and then on the given ones.
func fiveMinutes(t *testing.T, source string, exits strategy.Exits, latency time.Duration, prices ...ohlc) outcome {
	t.Helper()
	var candles []exchange.UnitCandle
	for i, p := range slices.Concat([]ohlc{{100, 100, 100, 100}}, prices) {
		candles = append(candles, exchange.UnitCandle{StartTime: walkEpoch + exchange.Minutes(5*(i-1)),
			Open: p[0] * 1e8, High: p[1] * 1e8, Low: p[2] * 1e8, Close: p[3] * 1e8, Volume: 1e11})
	}
	c := newFairCase(t, localScript(t, "five", "timeframe = \"5m\"\nwarmup = 1\n"+source)).Config
	c.Settings.Exits, c.Latency = exits, latency
	return mustRun(t, c, backtest.Memory(backtest.AppendCandles(nil, 1, 5, candles)))
}

const alwaysBuy = "entry = close > 0\nexit = False\n"

func TestThePathInsideACandleTimesNothing(t *testing.T) {
	const minute = strategy.Duration(time.Minute)
	flat, trailing := ohlc{100, 100, 100, 100}, strategy.Exits{TrailingStop: d("0.03"), StopLoss: d("0.05"), Pause: 60 * minute}
	const again = "def decide(m):\n    if not m.held:\n        return buy(spend = m.budget)"
	for _, tt := range []struct {
		name, source string
		exits        strategy.Exits
		candles      []ohlc
		want         string // fills, with the index of their candle
	}{
		{"the low meets the stop of the open", alwaysBuy, trailing, []ohlc{flat, {100, 110, 90, 99}, flat}, "0 BUY 100, 1 SELL 97"},
		{"a close below the raised stop sells at the open", alwaysBuy, trailing, []ohlc{{100, 110, 99, 105}, {108, 109, 108, 109}}, "0 BUY 100, 1 SELL 108"},
		{"a close above it does not", alwaysBuy, trailing, []ohlc{{100, 102, 98, 99}, flat, {100, 100, 90, 90}}, "0 BUY 100, 2 SELL 98.94"},
		{"the open raises the stop at once", alwaysBuy, trailing, []ohlc{flat, {110, 112, 100, 101}}, "0 BUY 100, 1 SELL 106.7"},
		{"a pause ends at an open", alwaysBuy, strategy.Exits{StopLoss: d("0.03"), Pause: 10 * minute},
			[]ohlc{flat, {100, 100, 90, 100}, flat, {100, 101, 92, 100}, flat}, "0 BUY 100, 1 SELL 97, 4 BUY 100"},
		{"a purchase after a stop waits for the open", again, strategy.Exits{StopLoss: d("0.03")}, []ohlc{{100, 100, 90, 100}, flat}, "0 BUY 100, 0 SELL 97, 1 BUY 100"},
		{"the max age ends at an open", alwaysBuy, strategy.Exits{MaxAge: 6 * minute}, []ohlc{flat, {100, 110, 98, 99}, {99, 99, 99, 99}}, "0 BUY 100, 2 SELL 99"},
		{"a table's step begins at an open", alwaysBuy, strategy.Exits{TakeProfitTable: profitTable(t, "0m=20%,6m=1%")},
			[]ohlc{flat, {100, 110, 98, 99}, {99, 105, 99, 105}}, "0 BUY 100, 2 SELL 101"},
		{"a trailing stop starts at a close", alwaysBuy, strategy.Exits{TrailingStop: d("0.01"), TrailingFrom: d("0.05")},
			[]ohlc{{100, 110, 90, 95}, {96, 96, 96, 96}}, "0 BUY 100, 1 SELL 96, 1 BUY 96"},
		{"a sale at the open for the previous close leaves the entry", again, strategy.Exits{TrailingStop: d("0.03")},
			[]ohlc{{100, 110, 99, 105}, {105, 105, 105, 105}}, "0 BUY 100, 1 SELL 105, 1 BUY 105"},
		{"a stop that only the open reaches blocks the entry", alwaysBuy, strategy.Exits{TrailingStop: d("0.03")},
			[]ohlc{{100, 110, 99, 109}, {105, 105, 105, 105}, flat}, "0 BUY 100, 1 SELL 105, 2 BUY 100"},
		{"a stop after a sale begins at an open", breakEven, strategy.Exits{Pause: 60 * minute},
			[]ohlc{{100, 102, 98, 99}, {99, 99, 99, 99}}, "0 BUY 100, 0 SELL 100.25, 1 SELL 99"},
		{"the buy timeout ends at an open", alwaysBuy + "entry_price = close - 5", strategy.Exits{BuyTimeout: minute}, []ohlc{{100, 101, 90, 91}}, "0 BUY 95"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			result := fiveMinutes(t, tt.source, tt.exits, 0, tt.candles...)
			var fills []string
			for _, f := range result.fills {
				fills = append(fills, fmt.Sprintf("%d %s %s", (f.Time-walkEpoch)/exchange.Minutes(5), f.Side, f.Price))
			}
			if got := strings.Join(fills, ", "); got != tt.want || tt.exits.BuyTimeout > 0 && result.Orders != 1 {
				t.Errorf("fills %q of %d orders, want %q", got, result.Orders, tt.want)
			}
		})
	}
}

func TestLatencyMovesNoOrderToACandlesLow(t *testing.T) {
	got := fiveMinutes(t, alwaysBuy, strategy.Exits{TrailingStop: d("0.03")}, time.Second, append(slices.Repeat([]ohlc{{100, 100, 100, 100}}, 5), ohlc{100, 100, 90, 100})...)
	if !got.Profit.Equal(d("-30")) || !strings.Contains(got.WarningText(), "latency") {
		t.Errorf("profit %s with the warning %q, want -30 and one about the latency", got.Profit, got.WarningText())
	}
}

func TestAPurchaseThatOnlyThePathAvoidsCausesAWarning(t *testing.T) {
	const either = "def decide(m):\n    if m.held:\n        return [sell(price = 101), buy(spend = 500, price = 95, leg = 1)]\n" +
		"    if m.price == 100:\n        return buy(spend = 100)"
	for low, want := range map[exchange.Units]bool{94: true, 96: false} {
		got := fiveMinutes(t, either, strategy.Exits{}, 0, ohlc{100, 102, low, 97}).WarningText()
		if strings.Contains(got, "1 buy order") != want {
			t.Errorf("low %d: warning %q", low, got)
		}
	}
}

func TestTightExitsCauseAWarning(t *testing.T) {
	candles := append(slices.Repeat([]ohlc{{99, 100, 98, 99}}, 600), ohlc{50, 50, 49, 50})
	for want, exits := range map[string]strategy.Exits{
		"the trailing stop of 0.3 % is tight for candles of 5 minutes, which span 2 % on average": {TrailingStop: d("0.003")},
		"the take-profit of 1 % is tight":   {TakeProfit: d("0.01"), StopLoss: d("0.1")},
		"the stop-loss of 1.9 % is tight":   {StopLoss: d("0.019")},
		"the stop price's average distance": {StopPrice: d("97.5")},
		"":                                  {TrailingStop: d("0.021")},
	} {
		if got := fiveMinutes(t, alwaysBuy, exits, 0, candles...).WarningText(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("warning %q, want %q", got, want)
		}
	}
}

func TestAScriptsTightStopOrTargetCausesAWarning(t *testing.T) {
	candles := append(slices.Repeat([]ohlc{{100, 101, 99, 100}}, 600), ohlc{100, 100, 49, 50})
	for source, want := range map[string]string{
		"stop = close * 0.995":                            "the strategy's average stop of 0.5 % is tight",
		"stop = close * 0.9\ntarget = close * 1.008":      "the strategy's average target of 0.8 % is tight",
		"entry_price = close * 0.8\nstop = close * 0.792": "the strategy's average stop of 1 % is tight",
		"stop = close * 0.9":                              "",
	} {
		got := fiveMinutes(t, alwaysBuy+source, strategy.Exits{}, 0, candles...).WarningText()
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: warning %q, want %q", source, got, want)
		}
	}
}

// With a latency, the trader gets the report of a sale before the trade that begins the sale's candle.
func TestASaleCountsForTheCandleOfItsFill(t *testing.T) {
	var trades []exchange.Trade
	for i, second := range []exchange.Micros{0, 60, 70, 119, 120, 130, 180, 190} {
		trades = append(trades, exchange.Trade{ID: int64(i + 1), Time: walkEpoch + second*exchange.Second, Price: 100e8, Quantity: 1e11})
	}
	for _, source := range []string{alwaysBuy, "def decide(m):\n    if not m.held:\n        return buy(spend = m.budget)"} {
		c := newFairCase(t, localScript(t, "late", "timeframe = \"1m\"\nwarmup = 1\n"+source)).Config
		c.CandleMinutes, c.Latency = 0, 2*time.Second
		c.Settings.Exits = strategy.Exits{MaxAge: strategy.Duration(50 * time.Second)}
		var seconds []exchange.Micros
		for _, f := range mustRun(t, c, backtest.Memory(trades)).fills {
			seconds = append(seconds, (f.Time-walkEpoch)/exchange.Second)
		}
		if want := []exchange.Micros{62, 121, 182}; !slices.Equal(seconds, want) {
			t.Errorf("%s: fills at the seconds %d, want %d", source, seconds, want)
		}
	}
}

func TestAScriptEndsAtEitherPrice(t *testing.T) {
	calm := slices.Repeat([]ohlc{{100, 101, 99, 100}}, 10)
	for name, c := range map[string]struct {
		exits strategy.Exits
		move  ohlc
	}{
		"stop price":        {strategy.Exits{StopPrice: d("90")}, ohlc{100, 100, 88, 100}},
		"take-profit price": {strategy.Exits{TakeProfitPrice: d("110")}, ohlc{100, 112, 100, 100}},
	} {
		got := fiveMinutes(t, alwaysBuy, c.exits, 0, slices.Concat(calm, []ohlc{c.move}, calm)...)
		if len(got.fills) != 2 || got.fills[1].Side != exchange.Sell {
			t.Errorf("%s: fills %+v, want one purchase and its sale", name, got.fills)
		}
	}
}
