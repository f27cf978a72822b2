package script_test

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

const newYear = exchange.Micros(1_704_067_200_000_000)

// hourly returns a trade at the start of each hour of 2024 from first to before end.
func hourly(first, end int, price func(hour int) int) (trades []exchange.Trade) {
	for hour := first; hour < end; hour++ {
		trades = append(trades, exchange.Trade{ID: int64(hour + 1), Time: newYear + exchange.Minutes(60*hour), Price: exchange.Units(price(hour)), Quantity: 1e14})
	}
	return trades
}

// checkFirstPurchase checks the hour of 2024 in which a script with hourly candles first buys; -1 stands for never.
func checkFirstPurchase(t *testing.T, source string, trades []exchange.Trade, want int) {
	t.Helper()
	got := -1
	if orders := ordersEverywhere(t, "timeframe, warmup, exit = '1h', 2, False\n"+source, trades); len(orders) > 0 {
		got = int((orders[0].Time - newYear) / exchange.Hour)
	}
	if got != want {
		t.Errorf("%s:\nfirst purchase in hour %d, want %d", source, got, want)
	}
}

func TestEqualCallsOfCandlesAreOneSeries(t *testing.T) {
	trades := hourly(0, 80, func(hour int) int { return 100_000 + map[int]int{61: 20_000}[hour] }) // the average range peaks at 0.00005
	for _, second := range []string{"'4h', 10", "240, count = 10", "'4h', 5", "'4h'"} {
		average := "warmup = 10\nentry = ta.sma(candles('4h', 10).high - candles(" + second + ").low, 4)"
		checkFirstPurchase(t, average+" > 0.00006", trades, -1)
		checkFirstPurchase(t, average+" > 0.00004", trades, 64)
	}
}

func TestExplicitWarmupWaitsOnlyForNeededCandles(t *testing.T) {
	trades := hourly(0, 40, func(hour int) int { return 100_000 + hour })
	checkFirstPurchase(t, "entry = close > candles('4h').close", trades, 5)
	checkFirstPurchase(t, "entry = close > ta.sma(candles('4h').close, 3)", trades, 12)
	checkFirstPurchase(t, "entry = close > candles('4h', 6).close", trades, 25)
}

func TestPartialFirstCandleDoesNotCount(t *testing.T) {
	for first, want := range map[int]int{0: 48, 1: 72, 22: 72} {
		trades := hourly(first, 100, func(int) int { return 100_000 })
		checkFirstPurchase(t, "day = candles('1d', 2)\nentry = day.volume > day.volume.shift(1)", trades, -1)
		checkFirstPurchase(t, "day = candles('1d', 2)\nentry = day.volume > 0", trades, want)
		checkFirstPurchase(t, "timeframe, entry = '1d', True", trades, want)
		checkFirstPurchase(t, "timeframe, entry = '1w', True", trades, -1)
	}
}

func TestRoundingNoiseIsNoSignal(t *testing.T) {
	for _, flat := range []int{110_000, 110_000_000, 654_321_000} {
		trades := hourly(0, 100, func(hour int) int {
			if hour < 40 {
				return flat + flat/1000*(hour*hour%37)
			}
			return flat
		})
		for _, source := range []string{
			"a = ta.sma(close, 10)\nentry = close > a or close < a or close != a or not close == a",
			"upper, _, lower = ta.bbands(close, 20)\nentry = close > upper or close < lower or upper > lower",
			"a = ta.hma(close, 9)\nentry = close - a != 0 or not (a >= close and a <= close) or ta.linearreg(close) != a",
			"entry = ta.sma(abs(ta.roc(close, 1)), 10) != 0 or ta.cci(high, low, close) != 0 or ta.linearreg_slope(close) != 0",
			"entry = ta.rsi(close) != ta.rsi(close).shift(1)",
			"def decide(m): return buy(spend = m.budget) if m.close[-1] != ta.sma(m.close, 10)[-1] else None",
		} {
			checkFirstPurchase(t, "warmup = 70\n"+source, trades, -1)
		}
		checkFirstPurchase(t, "warmup = 70\nentry = close * (1 + 2e-12) > close", trades, 70)
	}
}

func TestValuesThatDependOnTheWindowGetAWarning(t *testing.T) {
	const top = "o, c = ta.obv(close, volume), candles('1h', symbol = 'BTCUSDT')\n"
	for source, want := range map[string]string{
		"entry = o < 0":                                  "ta.obv adds up",
		"entry = not o > 1.1 * o.shift(1)":               "ta.obv adds up",
		"entry = crossed_above(ta.sma(o, 9), 0)":         "ta.obv adds up",
		"entry = ta.roc(ta.AD(high, low, close, v)) > 1": "ta.ad adds up",
		"def decide(m):\n  if o[-1] > 0: pass":           "ta.obv adds up",
		"entry = o > ta.ema(o, 20) and ta.rsi(o) > 50":   "",
		"entry = o - o.shift(5) > 100":                   "",

		"entry = ta.ema(c.close, 200) > 195":                           "",
		"entry = ta.ema(candles(60, 200, 'BTCUSDT').close, 200) > 195": "a count of 999",
		"entry = ta.rsi(candles(60, 20, 'BTCUSDT').close, 14) > 5":     "a count of 70",
		"entry = ta.ema(c.close, 50) > ta.sma(c.close, 200)":           "",
		"entry = ta.ema(candles(60, 800, 'BTCUSDT').close, 200) > 195": "",
		"entry = ta.ema(candles('4h').close, 200) > 195":               "",

		"scan(lambda p, x: where(x > 1, x + p, p), close, start = 0)": "never resets",
		"scan(max, close, start = 0)":                                 "never resets",
		"def f(p): return p + 1\nscan(f, start = 0)":                  "never resets",
		"scan(lambda p, x: where(x > 1, p + 1, 0), close, start = 0)": "",
		"scan(lambda p, x: p + (x - p) / 9, close, start = 0)":        "",
		"scan(lambda a, b, x: (x, b + a), close, start = (0, 0))":     "never resets",
		"scan(lambda a, b, x: (x + b, a), close, start = (0, 0))":     "",
		"scan(max, position.profit, start = 0)":                       "",
	} {
		got := script.Warnings(strategy.Script{Source: top + source})
		if len(got) != min(len(want), 1) || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%s: warnings %v, want %q", source, got, want)
		}
	}
}

func TestSampleDeviation(t *testing.T) {
	deviation := math.Sqrt((4 + 1 + 9) / 2.0) // of 1, 2 and 6
	for call, want := range map[string]float64{
		"stddev(x, 3, sample = True)":          deviation,
		"stddev(x, 3, sample = False)":         math.Sqrt((4 + 1 + 9) / 3.0),
		"bbands(x, 3, sample = True)[0]":       3 + 2*deviation,
		"bbands(x, 3, 2, 1, sample = True)[2]": 3 - deviation,
	} {
		printed, err := firstDecision(t, "timeframe, x = 1, [9, 1, 2, 6]\ndef decide(m): print(ta."+call+"[-1])", nil)
		if got, _ := strconv.ParseFloat(printed, 64); err != nil || !(math.Abs(got-want) < 1e-12) {
			t.Errorf("%s is %s, %v; want %v", call, printed, err, want)
		}
	}
}
