package backtest_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/strategy"
)

// deciding is a strategy that is a function.
type deciding func(in *strategy.Input) (strategy.Plan, error)

func (f deciding) Decide(in *strategy.Input) (strategy.Plan, error) { return f(in) }

// configOf returns a backtest of XRPUSDT with a budget of 1000, whose strategy needs the series.
func configOf(tb failer, decide deciding, series ...strategy.Series) backtest.Config {
	return backtest.DefaultConfig(mustSymbol(tb, "XRPUSDT"), &strategy.Definition{
		Name: "test", Series: func(strategy.Params) []strategy.Series { return series },
		New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return decide, nil },
	})
}

func idle(*strategy.Input) (strategy.Plan, error) { return strategy.Plan{}, nil }

func lastClose(in *strategy.Input) float64 { return in.Candles[0].Close[len(in.Candles[0].Close)-1] }

var everyMinute = strategy.Series{Minutes: 1, Count: 1}

// checkFlaw fails unless there is one flaw with the kind and the text, or none if the text is empty.
func checkFlaw(t *testing.T, flaws []backtest.Flaw, kind backtest.FlawKind, text string) {
	t.Helper()
	if text == "" && len(flaws) > 0 || text != "" && (len(flaws) != 1 || flaws[0].Kind != kind || !strings.Contains(flaws[0].Message, text)) {
		t.Errorf("flaws %q, want %s with %q", flaws, kind, text)
	}
}

func TestCandlesLongerThanAnyOwnSeriesAreAFlaw(t *testing.T) {
	for want, second := range map[string]strategy.Series{
		"candles of 5 minutes, but there are only candles of 60 minutes": {Minutes: 5, Count: 1},
		"": {Minutes: 240, Count: 1},
	} {
		c := configOf(t, idle, strategy.Series{Minutes: 60, Count: 1}, second)
		c.CandleMinutes = 60
		checkFlaw(t, mustRun(t, c, backtest.Memory(tradesOf(t, "1", "1"))).Flaws, backtest.LongCandles, want)
	}
}

// A strategy that does nothing skips all trades, in a search without looking at them.
func TestJumpAfterAPauseIsAFlaw(t *testing.T) {
	for _, tt := range []struct {
		name, before, after string
		pause               exchange.Micros
		candles             int
		want                string
	}{
		{"up", "0.002", "2", exchange.Hour, 0, "factor of 1000 at 2001-09-09 02:48 UTC, from 0.002 to 2"},
		{"down, and the market has moved", "90", "1", exchange.Hour, 0, "factor of 90"},
		{"small", "1", "10", exchange.Hour, 0, ""},
		{"a crash", "100", "1", 0, 0, ""},
		{"a crash within a candle", "100", "1", exchange.Hour, 1440, ""},
		{"between candles", "100", "1", exchange.Hour, 60, "factor of 100"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			trades := tradesOf(t, slices.Concat(slices.Repeat([]string{tt.before}, 100), slices.Repeat([]string{tt.after}, 100))...)
			for i := range trades[100:] {
				trades[100+i].Time += tt.pause
			}
			c := configOf(t, idle)
			c.CandleMinutes = tt.candles
			checkFlaw(t, mustRun(t, c, backtest.Memory(trades)).Flaws, backtest.PriceJump, tt.want)
			c.NoCurve = true
			task := backtest.NewPeriod([][]exchange.Trade{trades}, nil, 0).Task(c)
			checkFlaw(t, mustRun(t, task.Config, task.Trades).Flaws, backtest.PriceJump, tt.want)
		})
	}
}

func TestFailedDecisionsWereCountedAsRefusedOrders(t *testing.T) {
	c := configOf(t, func(in *strategy.Input) (strategy.Plan, error) {
		if lastClose(in) == 2 {
			return strategy.Plan{}, errors.New("division by zero")
		}
		return strategy.Plan{}, nil
	}, everyMinute)
	got := mustRun(t, c, backtest.Memory(minuteTrades(t, "1", "1", "2", "1", "2", "2", "1", "1")))
	checkFlaw(t, got.Flaws, backtest.StrategyError, "3 decisions failed, first at 2001-09-09 01:49 UTC: strategy test: division by zero")
	if got.Refused != 0 || got.LastRefusal != "" {
		t.Errorf("%d refused orders (%s), want none", got.Refused, got.LastRefusal)
	}
}

func TestRefusedSaleIsAFlaw(t *testing.T) {
	for _, tt := range []struct {
		name, want string
		refused    bool
		change     func(*exchange.Filters)
	}{
		{"too large", "could not sell at 2001-09-09 01:46 UTC", true, func(f *exchange.Filters) { f.MaxPrice = d("1.5") }},
		{"too far from the price to fill", "", false, func(f *exchange.Filters) { f.AskMultiplierUp = d("1.5") }},
		{"the purchase is refused", "", true, func(f *exchange.Filters) { f.MinNotional = d("2000") }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), &holding)
			c.Settings.TakeProfit = d("0.8")
			tt.change(&c.Symbol.Filters)
			got := mustRun(t, c, backtest.Memory(minuteTrades(t, "1", "1", "1")))
			checkFlaw(t, got.Flaws, backtest.RefusedSale, tt.want)
			if got.Refused > 0 != tt.refused {
				t.Errorf("%d orders were refused, want any: %t", got.Refused, tt.refused)
			}
		})
	}
}

// once buys at the close of each candle, and sells at once if the candle has closed at 2, or else with the next one.
func once(in *strategy.Input) (strategy.Plan, error) {
	closed := in.Event.Kind == strategy.CandleClosed
	return signalPlan(in, d("100"), closed && len(in.Positions) == 0, len(in.Positions) > 0 && (closed || lastClose(in) == 2)), nil
}

func TestPositionsThatLastNoTimeAreAFlaw(t *testing.T) {
	for _, latency := range []time.Duration{0, time.Second} {
		for want, prices := range map[string][]string{
			"5 of 5 positions were sold as soon as they were bought": slices.Repeat([]string{"2"}, 6),
			"": slices.Concat(slices.Repeat([]string{"2"}, 2), slices.Repeat([]string{"1.99"}, 4)), // chance
		} {
			c := configOf(t, once, everyMinute)
			c.Latency = latency
			checkFlaw(t, mustRun(t, c, backtest.Memory(minuteTrades(t, prices...))).Flaws, backtest.InstantPositions, want)
		}
	}
}

func TestSomePositionsThatLastNoTimeAreAWarning(t *testing.T) {
	prices := slices.Concat(slices.Repeat([]string{"2"}, 3), slices.Repeat([]string{"1.99"}, 80))
	c := configOf(t, once, everyMinute)
	c.Commission = d("0") // with fees, so many round trips would engage the brake
	got := mustRun(t, c, backtest.Memory(minuteTrades(t, prices...)))
	if len(got.Flaws) > 0 || !strings.HasPrefix(got.WarningText(), "3 of 42 positions were sold as soon as") {
		t.Errorf("flaws %q and the warning %q, want only the warning", got.Flaws, got.WarningText())
	}
}

func TestBasketNamesTheMembersWithAFlaw(t *testing.T) {
	p, _ := runBasket(t, 1, [][]string{{"AUSDT", "BUSDT", "CUSDT"}}, nil, func(symbol string, n int) exchange.Units {
		if symbol != "BUSDT" && n > 2 {
			return 1000e8
		}
		return 1e8
	})
	checkFlaw(t, p.Flaws, backtest.PriceJump, "Likewise CUSDT")
	if len(p.Flaws) != 1 || !strings.HasPrefix(p.Flaws[0].Message, "AUSDT") || len(p.Results[1].Flaws) != 0 {
		t.Errorf("flaws %q, and of the second member %q", p.Flaws, p.Results[1].Flaws)
	}
}

// hourly returns the trades of 40 hourly candles at a price of 100, and of 40 at another after a pause. The first of these opens
// at open.
func hourly(pause int, open, after exchange.Units) []exchange.Trade {
	var candles []exchange.UnitCandle
	for i := range 80 {
		hour, first, last := i, exchange.Units(100e8), exchange.Units(100e8)
		if i >= 40 {
			hour, first, last = i+pause, after, after
		}
		if i == 40 {
			first = open
		}
		candles = append(candles, exchange.UnitCandle{StartTime: 19_700*exchange.Day + exchange.Micros(hour)*exchange.Hour,
			Open: first, Low: min(first, last), High: max(first, last), Close: last, Volume: 1e12})
	}
	return backtest.AppendCandles(nil, 1, 60, candles)
}

func TestJumpWasMissedIfTheCandleOpenedAtTheOldPrice(t *testing.T) {
	for _, tt := range []struct {
		name, want string
		trades     []exchange.Trade
	}{
		{"up", "factor of 100", hourly(3, 100e8, 10_000e8)},
		{"down", "factor of 100", hourly(1, 100e8, 1e8)},
		{"in the first candle", "factor of 100", hourly(3, 100e8, 10_000e8)[160:]},
		{"a crash", "", hourly(0, 100e8, 1e8)},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for _, c := range []backtest.Config{configOf(t, idle), config(t, "XRPUSDT", "1000")} {
				c.CandleMinutes, c.Symbol.Filters.MaxPrice = 60, d("100000")
				for _, size := range []int{3, 1000} {
					task := backtest.NewPeriod(slices.Collect(slices.Chunk(tt.trades, size)), nil, 0).Task(c)
					flaws := slices.DeleteFunc(mustRun(t, task.Config, task.Trades).Flaws, func(f backtest.Flaw) bool { return f.Kind != backtest.PriceJump })
					checkFlaw(t, flaws, backtest.PriceJump, tt.want)
				}
			}
		})
	}
}

func TestHistoryBeforeAJumpFedTheIndicators(t *testing.T) {
	for _, tt := range []struct {
		open  exchange.Units
		start int // candle
	}{{10_000e8, 40}, {10_000e8, 41}, {10_000e8, 60}, {100e8, 41}, {100e8, 60}} {
		all := hourly(2, tt.open, 10_000e8)
		history := func(until int) backtest.History {
			return func(int, exchange.Micros, exchange.Micros) backtest.Trades { return backtest.Memory(all[:4*until]) }
		}
		var lows []float64
		c := configOf(t, func(in *strategy.Input) (strategy.Plan, error) {
			if lows == nil {
				lows = slices.Clone(in.Candles[0].Low)
			}
			return strategy.Plan{}, nil
		}, strategy.Series{Minutes: 240, Count: 2})
		c.CandleMinutes, c.History = 60, history(tt.start)
		mustRun(t, c, backtest.Memory(all[4*tt.start:]))
		alone := lows
		lows = nil
		candles := backtest.NewCandles(history(10), slices.Collect(slices.Chunk(all[40:], 20)))
		task := backtest.NewPeriod([][]exchange.Trade{all[4*tt.start:]}, candles, 0).Task(c)
		mustRun(t, task.Config, task.Trades)
		if len(alone) < 2 || slices.Min(alone) != 10_000 || !slices.Equal(lows, alone) {
			t.Errorf("%+v: the first decision has the lows %v, and %v in a search", tt, alone, lows)
		}
	}
}

func TestTimesWithinACandleWentWithoutAWord(t *testing.T) {
	const hour = strategy.Day / 24
	for _, tt := range []struct {
		age, timeout  strategy.Duration
		flaw, warning string
	}{
		{age: hour / 2, flaw: "the max age is 30m"},
		{timeout: hour / 2, flaw: "the buy timeout is 30m"},
		{age: 3 * hour / 2, warning: "ends within a candle"},
		{age: hour, timeout: hour},
	} {
		c := configOf(t, idle)
		c.CandleMinutes, c.Settings.MaxAge, c.Settings.BuyTimeout = 60, tt.age, tt.timeout
		got := mustRun(t, c, backtest.Memory(hourly(0, 100e8, 100e8)))
		checkFlaw(t, got.Flaws, backtest.LongCandles, tt.flaw)
		if !strings.Contains(got.WarningText(), tt.warning) || tt.warning == "" && got.WarningText() != "" {
			t.Errorf("warning %q, want %q", got.WarningText(), tt.warning)
		}
	}
}

func TestTakeProfitStepsWithinACandleCauseAWarning(t *testing.T) {
	for table, want := range map[string]string{"0m=5%,20m=2%,40m=1%": "step at 20m begins within a candle", "0m=5%,2h=1%": ""} {
		c := configOf(t, idle)
		c.CandleMinutes, c.Settings.TakeProfitTable = 60, profitTable(t, table)
		if got := mustRun(t, c, backtest.Memory(hourly(0, 100e8, 100e8))).WarningText(); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: warning %q, want %q", table, got, want)
		}
	}
}

// Stop orders leave dust. The trader values it at the last price, and the exchange at its average price.
func TestRefusedSaleOfDustIsNoFlaw(t *testing.T) {
	trail := localScript(t, "trail", "timeframe = '15m'\nentry = close > ta.max(high, 10).shift(1)\nexit = False\ntrail = close * 0.99")
	c := backtest.DefaultConfig(mustSymbol(t, "ETHUSDT"), trail)
	c.Settings.Budget, c.Settings.StopLoss = d("5000"), d("0.03")
	c.Symbol.Filters.StepSize = d("0.0001")
	c.Symbol.Filters.MinNotional = d("5")
	c.Symbol.Filters.AvgPriceMinutes = 60
	refused := false
	for seed := range uint64(10) {
		w := weighted{budget: "1"}
		got := mustRun(t, c, w.add(t, "ETHUSDT", 5*exchange.Minute, randomWalk(seed, 3000, 0.003, 20000)...).Trades)
		checkFlaw(t, got.Flaws, backtest.RefusedSale, "")
		refused = refused || strings.Contains(got.LastRefusal, "NOTIONAL")
	}
	if !refused {
		t.Error("no sale of dust was refused")
	}
}
