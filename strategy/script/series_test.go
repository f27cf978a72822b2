package script_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/script/examples"
	"hedgehog/strategy/strategytest"
)

func local(t *testing.T, source string) *strategy.Definition {
	t.Helper()
	d, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: source}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// walk returns three trades a minute at random prices.
func walk(minutes int) []exchange.Trade {
	r, price := rand.New(rand.NewPCG(2, 2)), 140_000.0
	trades := make([]exchange.Trade, 3*minutes)
	for i := range trades {
		price *= 1 + 0.002*r.NormFloat64()
		trades[i] = exchange.Trade{ID: int64(i + 1), Time: exchange.Minutes(28_000_037) + exchange.Micros(i)*20*exchange.Second,
			Price: exchange.Units(math.Round(price)), Quantity: 1e14}
	}
	return trades
}

// Each script gives the same orders in a backtest, in a search, and with the decide that it is short for.
func TestSeriesAndDecideGiveTheSameOrders(t *testing.T) {
	const market = `
def decide(m):
    if m.held:
        return sell() if exit[-1] else None
    if entry[-1] and not exit[-1]:
        return buy(spend = m.budget)`
	const bands = "upper, middle, lower = ta.bbands(close, 20)\nentry = close < lower and ta.rsi(close) < 45\nexit = close > middle\n"
	trades := walk(1300)
	period := backtest.NewPeriod([][]exchange.Trade{trades}, nil, 1<<20)
	for name, tt := range map[string]struct{ series, decide string }{
		"bands": {bands, market},
		"columns": {"mid = ta.ema((high + low) / 2, 9)\nentry = crossed_above(close, mid)\nexit = close < mid\nwarmup = 50\n", `
def decide(m):
    gap = m.close - ta.ema((m.high + m.low) / 2, 9)
    if m.held:
        return sell() if (-gap)[-1] > 0 else None
    if gap[-1] > 0 and (close - mid)[-2] <= 0:
        return buy(spend = m.budget)`},
		"longer candles": {"long = candles(5, 30)\nentry = ta.ema(long.close, 5) > ta.sma(long.close, 9) and close < open and hour != 3\n" +
			"exit = ta.rsi(long.close, 3) < 40 or bars_since(close < open) > 2\n", market},
		"several values": {`up, line = scan(lambda up, line, x: (x > line, where(up, max(line, x * 0.998), x * 1.001)),
  close, start = (False, close))
entry, exit = up and ta.correl(close, bar_index, 9) > 0, not up or bar_index % 7 == 0
`, market},
		"own exits": {"entry = ta.rsi(close) < 45\nexit = ta.rsi(close) > 70\nstop = close * 0.996\ntarget = close * 1.01\ntrail = ta.min(low, 9) * 0.998\nsize = 0.5\n", `
def decide(m):
    if m.held:
        return sell() if exit[-1] else sell(stop = trail[-1])
    if entry[-1] and not exit[-1]:
        return buy(spend = m.budget * size, stop = max(stop[-1], trail[-1]), target = target[-1])`},
		"refused entries": {"entry = close > open\nexit = bars_since(close > open) > 1\nstop = ta.sma(close, 9)\n", `
def decide(m):
    if m.held:
        return sell() if exit[-1] else None
    if entry[-1]:
        return buy(spend = m.budget, stop = stop[-1])`},
		"limit prices": {"entry = ta.rsi(close) < 60\nexit = True\nentry_price = ta.min(low, 9)\nexit_price = ta.max(high, 5) * 1.001\n", `
def decide(m):
    if m.held:
        m.memory["held"] = m.time
        return sell(price = exit_price[-1])
    if entry[-1] and m.time > m.memory.get("held", 0):
        return buy(spend = m.budget, price = entry_price[-1])`},
	} {
		t.Run(name, func(t *testing.T) {
			ordersOf := func(source string, search bool) (orders []string) {
				c := backtestOf(t, local(t, "timeframe = 1\n"+source))
				c.Settings.Params, c.Settings.StopLoss, c.Settings.Pause = nil, strategytest.D("0.01"), 0
				c.Order = func(o exchange.Order) error {
					orders = append(orders, fmt.Sprint(o.Time, o.Side, o.Type, o.Status, o.Price, o.StopPrice, o.QuoteQuantity))
					return nil
				}
				task := backtest.Task{Config: c, Trades: backtest.Memory(trades)}
				if search {
					task = period.Task(c)
				}
				if _, err := backtest.Run(t.Context(), task.Config, task.Trades); err != nil {
					t.Fatal(err)
				}
				return orders
			}
			want := ordersOf(tt.series+tt.decide, false)
			for _, search := range []bool{false, true} {
				if got := ordersOf(tt.series, search); len(want) < 20 || !slices.Equal(got, want) {
					t.Errorf("search %t: %d orders, and %d with decide:\n%.600s\n%.600s", search, len(got), len(want), strings.Join(got, "\n"), strings.Join(want, "\n"))
				}
			}
		})
	}
}

func TestVariablesMayHaveTheNamesOfSeries(t *testing.T) {
	d := local(t, `
timeframe, warmup = 1, 40
entry, exit, stop, close = 0.515, "never", 0.02, 3
other = candles(5, 10)
unknown = len(other.close)
def where(x): return x
def bar_index(x): return x
def decide(m):
    high = m.high[-close:]
    if high[-1] > where(bar_index(entry)) and m.close != m.close:
        return buy(spend = 100 * stop + unknown)`)
	in := input(40, 1000*minute)
	in.Candles = append(in.Candles, in.Candles[0])
	if got := strategytest.Format(strategytest.Decide(t, strategytest.New(t, d, strategytest.Market("0.52")), in)); got != "0.0 buy market for 2" {
		t.Errorf("plan %q", got)
	}
}

func TestMistakesWithSeriesInDecide(t *testing.T) {
	for body, want := range map[string]string{
		"if ta.ema(m.close, 9) > ta.ema(m.close, 21): pass": "write: if ta.ema(m.close, 9)[-1] > ta.ema(m.close, 21)[-1]: pass",
		"if 30 <= ta.rsi(m.close): pass":                    "write: if 30 <= ta.rsi(m.close)[-1]: pass",
		"if close > 1: pass":                                "write: if close[-1] > 1: pass",
		"if crossed_above(m.close, m.open): pass":           "make the series at the top of the script",
		"if close: pass":                                    "if cannot test it: test the latest",
		"return m.close[1:] - m.close":                      "39 and 40 numbers: want the same length",
	} {
		if _, err := decide(t, body, time.Minute); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", body, err, want)
		}
	}
}

func TestDecideHasPlots(t *testing.T) {
	d := local(t, "timeframe, warmup = 1, 40\nplot(close.shift(), 'before')\ndef decide(m):\n  plot(m.close * 100, 'cents')\n  plot(0.5, 'level')")
	plan := strategytest.Decide(t, strategytest.New(t, d, strategytest.Market("0.52")), input(40, 1000*minute))
	if got, want := fmt.Sprint(plan.Indicators), "[{before true [0.51]} {cents false [52]} {level true [0.5]}]"; got != want {
		t.Errorf("indicators %s, want %s", got, want)
	}
}

// After a failover the memory is JSON, which another version of the script may get.
func TestMemoryOfSeriesOutlastsAFailover(t *testing.T) {
	planOf := func(source string, in strategy.Input) strategy.Plan {
		return strategytest.Decide(t, strategytest.New(t, local(t, "timeframe, warmup = 1, 40\n"+source), strategytest.Market("0.52")), in)
	}
	const always = "entry, exit = True, False"
	in := input(40, 1000*minute)
	in.Positions = []*strategy.Position{strategytest.Position(0, strategytest.Order(exchange.Buy, 0, strategy.Closed, "0.5", "2000", "2000"))}
	stored, err := json.Marshal(planOf(always, in).Memory)
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		source string
		at     exchange.Micros
		orders int
	}{{always, 1000, 0}, {always, 1001, 1}, {"def decide(m): return buy(spend = m.memory.get('spend', 10))", 1000, 1}} {
		in := input(40, tt.at*minute)
		in.Memory = json.RawMessage(stored)
		if plan := planOf(tt.source, in); len(plan.Orders) != tt.orders {
			t.Errorf("%s at minute %d: orders %v, want %d", tt.source, tt.at, plan.Orders, tt.orders)
		}
	}
}

// A backtest asks only at signals, and has the lines of the candles between them all the same.
func TestSkippedCandlesHaveTheirLines(t *testing.T) {
	const source = "timeframe, warmup = '3m', 30\nentry = ta.rsi(close) < 30\nexit = close > ta.ema(close)\n"
	linesOf := func(source string) (lines map[exchange.Micros]string, decisions int) {
		lines = make(map[exchange.Micros]string)
		c := backtestOf(t, local(t, source))
		c.Settings.Params = nil
		c.Skipped = func(closed exchange.Micros, all []strategy.Indicator) { lines[closed] = fmt.Sprint(all) }
		c.Decided = func(in *strategy.Input, all []strategy.Indicator, _ error) {
			decisions++
			lines[in.Candles[0].Time] = fmt.Sprint(all)
		}
		run(t, c, walk(1500))
		return lines, decisions
	}
	want, _ := linesOf(source + "def decide(m): pass")
	if got, decisions := linesOf(source); len(want) < 400 || !maps.Equal(got, want) || decisions > len(want)/4 {
		t.Errorf("%d decisions and lines for %d candles, want few and the same %d as with decide", decisions, len(got), len(want))
	}
}

func TestWeeksCountFromTheirClose(t *testing.T) {
	const monday = exchange.Micros(1_704_067_200_000_000)
	var trades []exchange.Trade
	for day := range 40 {
		trades = append(trades, exchange.Trade{ID: int64(day + 1), Time: monday + exchange.Minutes(1440*day+1), Price: exchange.Units(100_000 + 1000*day), Quantity: 1e14})
	}
	c := backtestOf(t, local(t, `
timeframe, warmup = "1d", 1
own, other = candles("1w", 2), candles("1w", 2, symbol = "BTCUSDT")
entry = own.high > 0.001195 and own.low.shift() < 0.001075 and other.volume == 7 and other.open.shift() == 7
exit = weekday == 3`))
	c.Settings.Params = nil
	c.Candles = func(_ context.Context, s strategy.Series, before exchange.Micros) (weeks []exchange.Candle, _ error) {
		for at := before - exchange.Minutes(s.Count*s.Minutes); at < before; at += exchange.Minutes(s.Minutes) {
			price := decimal.New(int64((at-monday)/exchange.Minutes(1440)), 0)
			weeks = append(weeks, exchange.Candle{Minutes: s.Minutes, StartTime: at,
				Open: price, High: price, Low: price, Close: price, Volume: decimal.New(7, 0)})
		}
		return weeks, nil
	}
	var days []exchange.Micros
	c.Order = func(o exchange.Order) error {
		days = append(days, (o.Time-monday)/exchange.Minutes(1440))
		return nil
	}
	for _, task := range []backtest.Task{{Config: c, Trades: backtest.Memory(trades)}, backtest.NewPeriod([][]exchange.Trade{trades}, nil, 1<<20).Task(c)} {
		days = nil
		if _, err := backtest.Run(t.Context(), task.Config, task.Trades); err != nil || fmt.Sprint(days) != "[21 24 25 31]" {
			t.Errorf("orders on the days %v, %v; want purchases only in the fourth week, and sales on Thursdays", days, err)
		}
	}
}

func TestDecideReadsArithmeticOnOtherCandlesAtTheTop(t *testing.T) {
	got, err := firstDecision(t, "timeframe = 1\nother = candles(1, 9)\ntwice = 2 * other.close\ndef decide(m): print(twice[-1] / m.close[-1])", nil)
	if got != "2.0" || err != nil {
		t.Errorf("printed %q, %v; want 2.0", got, err)
	}
}

// Each example buys and sells within two weeks of random prices, of which some days are quiet. None holds all the time.
func TestExamplesTrade(t *testing.T) {
	const start = exchange.Micros(1_704_067_200_000_000)
	r, price := rand.New(rand.NewPCG(3, 3)), 140_000.0
	trades := make([]exchange.Trade, 3*1500)
	for i := range trades {
		price *= 1 + 0.002*r.NormFloat64()*(1.2+math.Sin(float64(i)/40))
		trades[i] = exchange.Trade{ID: int64(i + 1), Time: start + exchange.Minutes(5*i), Price: exchange.Units(math.Round(price)), Quantity: exchange.Units(1e13 * (1 + r.IntN(9)))}
	}
	for _, s := range examples.All() {
		c := backtestOf(t, local(t, s.Source))
		c.Settings.Params, c.LargeAccount = nil, true
		if script.SellsShort(s.Source) {
			c.Symbol = perpetual(c.Symbol)
		}
		c.Candles = func(_ context.Context, s strategy.Series, before exchange.Micros) (all []exchange.Candle, _ error) {
			for n := s.Count; n > 0; n-- {
				at := exchange.CandleStart(before, s.Minutes) - exchange.Minutes(n*s.Minutes)
				price := decimal.New(int64(1000+20*math.Sin(float64(at/exchange.Hour)/20)), 0)
				all = append(all, exchange.Candle{Minutes: s.Minutes, StartTime: at, Open: price, High: price, Low: price, Close: price, Volume: price})
			}
			return all, nil
		}
		got := run(t, c, trades)
		// The walk has no history to warm up on.
		troubled := got.Refused > 0 || got.Flaws != nil || got.WarningText() != got.WarningOf(backtest.WarnLateStart)
		idle := got.Cycles < 3 || got.Won == 0
		if troubled || idle || got.TimeInMarket.GreaterThan(strategytest.D("0.6")) {
			t.Errorf("%s: %d positions, %d won, held %s of the time; refused %q, flaws %v, warning %q",
				s.Name, got.Cycles, got.Won, got.TimeInMarket, got.LastRefusal, got.Flaws, got.WarningText())
		}
	}
}
