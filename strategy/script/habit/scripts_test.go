package habit_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/script/habit"
	"hedgehog/strategy/strategytest"
)

// run loads a script and decides once. Advice depends on the interpreter's messages, so these tests use the real one.
func run(t *testing.T, source string) error {
	d, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: source}, func(string) {})
	if err != nil {
		return err
	}
	s, err := d.Instance(strategy.Settings{Budget: decimal.New(1000, 0)}, strategytest.Market("0.52"))
	if err != nil {
		return err
	}
	prices := strategytest.Closes(0.5, 202, 0.51, 0.52)[2:]
	in := strategy.Input{Time: exchange.Minutes(6000), Price: strategytest.D("0.52")}
	for range d.Series(nil) {
		in.Candles = append(in.Candles, strategy.Candles{Open: prices, High: prices, Low: prices, Close: prices, Volume: prices, Time: in.Time})
	}
	_, err = s.Decide(&in)
	return err
}

// checkHabits checks that following the errors of each line leads to a line that works. A script has the line in place of %s.
func checkHabits(t *testing.T, script string, lines [][2]string) {
	for _, tt := range lines {
		line := tt[0]
		checkExtraArguments(t, script, line)
		err := run(t, fmt.Sprintf(script, line))
		for range 3 {
			if err == nil {
				break
			}
			message, _, _ := strings.Cut(err.Error(), "\n")
			_, fixed, found := strings.Cut(message, "; write: ")
			if !found {
				break
			}
			line = fixed
			err = run(t, fmt.Sprintf(script, line))
		}
		if err != nil || line != tt[1] {
			t.Errorf("%s\n becomes %s\n    want %s\n%v", tt[0], line, tt[1], err)
		}
	}
}

// checkExtraArguments adds an argument to each call in a line. A rewritten line must not lose it.
func checkExtraArguments(t *testing.T, script, line string) {
	for at, c := range line {
		if c != ')' {
			continue
		}
		for _, extra := range []string{", 4711", ", extra = 4711"} {
			longer := strings.Replace(line[:at]+extra+line[at:], "(, ", "(", 1)
			for message := range strings.Lines(fmt.Sprint(run(t, fmt.Sprintf(script, longer)))) {
				if _, fixed, found := strings.Cut(message, "; write: "); found && !strings.Contains(fixed, "4711") {
					t.Errorf("%s\n loses an argument in %s", longer, fixed)
				}
			}
		}
	}
}

const seriesScript = "timeframe = \"1h\"\nentry, exit, n, up = False, False, 9, close > open\n%s\n"

func TestLinesWithoutAnEquivalentAreExplained(t *testing.T) {
	for _, tt := range [][2]string{
		{`strategy.entry("Down", strategy.short, when = up)`, "the opposite exit"},
		{`dataframe.loc[up, "enter_short"] = 1`, "sell_short("},
		{`dataframe.loc[up, "exit_short"] = 1`, "sell_short("},
		{`short(entry = up, exit = not up)`, "sell_short("},
		{`x = funding_rate > 0`, "cannot read funding rates"},
		{`strategy.close("Short", when = up)`, "sell_short("},
		{`sell_short(up, False); strategy.close_all(when = up)`, "sell_short("},
		{"strategy.close('A', when = up)\nstrategy.entry('A', strategy.short)", "sell_short("},
		{"strategy.entry('Up', strategy.long, when = up)\nsell_short(not up, False)", "the opposite exit"},
		{`strategy.entry("Down", false, when = up)`, "the opposite exit"},
		{`x = dataframe["date"].dt.dayofweek == 0`, "weekday.shift(1)"},
		{`x = fixnan(ta.pivotlow(low, 3, 3))`, "value_when(defined(x), x)"},
		{`strategy.entry("Up", strategy.long, limit = close, when = close > open)`, "entry_price"},
		{`strategy.close("Up", when = up, qty_percent = 50)`, "set entry and exit"},
		{`strategy.exit("out", stop = close * 0.96, limit = close * 1.07)`, "target = PRICE"},
		{`strategy("Mine", default_qty_value = 10)`, "order size"},
		{`x = strategy.position_avg_price * 0.97`, "position.entry"},
		{`x = qtpylib.bollinger_bands(close, window = 18, stds = 2)["lower"]`, "sample = True"},
		{`x = pta.ema(close)`, "defaults"},
		{`x = talib.IMI(open, close)`, "ta has no IMI"},
		{`x = ta.EMA(dataframe, 5, price="high")`, "ta.ema(high, PERIOD)"},
		{`p, q, x = ta.dmi(14, 14)`, "plus_di"},
		{`x = ta.cdlhammer(open, high, low, close)`, "no candlestick patterns"},
		{`x = where(up, low, x.shift(1))`, "scan("},
		{`var float x = close`, "scan("},
		{`n := n + 1`, "scan("},
		{`x = resample_to_interval(dataframe, 240)`, "candles("},
		{`x = request.security(syminfo.tickerid, "D", close - ta.atr(14))`, "candles("},
		{`x = 2 * (up ? high : low)`, "where("},
		{`x = up ? 1 : n > 2 ? 3 : 4`, "where("},
		{`x = abs(high if up else low)`, "where("},
		{`x = 2 ** 3 ** 2`, "math.pow"},
		{`x = up ^ (close > 1)`, "no power"},
		{`dataframe["stop"] = low`, "rename the column"},
		{`x = dayofweek == dayofweek.monday and hour == 9`, "the same holds for hour"},
		{`x = close.mean()`, "ta.sma"},
		{`x = close.rolling(n, center=True).max()`, "ta.max"},
		{`x = ta.donchian(close, 20)`, "high and low"},
		{`x = ta.stdev(close, 9, false)`, "sample = True"},
		{`x = ta.valuewhen(up, low, 1)`, "the one before"},
		{`x = ta.sar(0.01, 0.02, 0.2)`, "ta.sarext"},
		{`[m, u, l] = ta.kc(close, 20, 1.5)`, "ta.keltner"},
		{`x = CategoricalParameter([5, 50], default=5)`, "param("},
		{`x = input(close, "Source")`, "param("},
		{`plot(close, offset = 5)`, "a series and a name"},
		{`print(f"{n:.2f}")`, "round("},
		{`print("%8.3f" % n)`, "round("},
		{`print("{0:.1%}".format(n))`, "round("},
	} {
		if got := fmt.Sprint(run(t, fmt.Sprintf(seriesScript, tt[0]))); !strings.Contains(got, tt[1]) || strings.Contains(got, "; write: ") {
			t.Errorf("%s: %s\nwant an explanation with %q", tt[0], got, tt[1])
		}
	}
}

func TestErrorsShowTheLineForSeries(t *testing.T) {
	checkHabits(t, seriesScript, [][2]string{
		{`entry = 30 < ta.rsi(close) < 70  # calm`, `entry = 30 < ta.rsi(close) and ta.rsi(close) < 70`},
		{`x = (high - low) ** 2`, `x = ((high - low) * (high - low))`},
		{`x = math.sqrt(close)`, `x = ta.sqrt(close)`},
		{`x = high if up else low`, `x = where(up, high, low)`},
		{`entry = close[-1] > close[-2]`, `entry = close > close.shift(1)`},

		{`df["x"] = df["close"].rolling(20).mean()`, `x = ta.sma(close, 20)`},
		{`x = 2 * (high - low).rolling(window=n).std()`, `x = 2 * ta.stddev((high - low), n, sample = True)`},
		{`x = close.ewm(span=9, adjust=False).mean()`, `x = ta.ema(close, 9)`},
		{`x = close.pct_change() + close.diff(3).abs()`, `x = ta.rocp(close, 1) + abs(ta.mom(close, 3))`},
		{`x = np.where(up, np.maximum(open, close), 0)`, `x = where(up, max(open, close), 0)`},
		{`entry = close.between(1, 2)`, `entry = (close >= 1 and close <= 2)`},
		{`entry = close > open & volume > 0`, `entry = close > open and volume > 0`},
		{`entry = up & ta.rsi(close) < 70`, `entry = up and ta.rsi(close) < 70`},
		{`entry = close > open | volume > 0`, `entry = close > open or volume > 0`},
		{`x = np.log(close)`, `x = ta.ln(close)`},
		{`x = ta.rsi(close, length=7)`, `x = ta.rsi(close, timeperiod = 7)`},

		{`dataframe["atr"] = ta.ATR(dataframe, timeperiod=self.n.value)`, `atr = ta.atr(high, low, close, timeperiod=n)`},
		{`dataframe.loc[(dataframe["close"] > 1) & up, "enter_long"] = 1`, `entry = (close > 1) & up`},
		{`entry = qtpylib.crossed_above(close, talib.EMA(close))`, `entry = crossed_above(close, ta.EMA(close))`},
		{`fast = IntParameter(2, 50, default=9, space="buy")`, `fast = param("fast", 9, low = 2, high = 50)`},
		{`kind = CategoricalParameter(["sma", "ema"], default="ema")`, `kind = param("kind", "ema", choices = ["sma", "ema"])`},
		{`x = ta.rsi(close) < n.value`, `x = ta.rsi(close) < n`},
		{`x = ta.macd(close)["macdsignal"]`, `x = ta.macd(close)[1]`},
		{`use = BooleanParameter(default=True)`, `use = param("use", True)`},

		{`//@version=5`, `#@version=5`},
		{`strategy("Two averages", overlay=true)`, `"""Two averages"""`},
		{`entry = close[0] > close[1]`, `entry = close > close.shift(1)`},
		{`entry = close > high[n]`, `entry = close > high.shift(n)`},
		{`entry = ta.crossover(close, ta.highest(20)) && !up`, `entry = crossed_above(close, ta.max(high, 20)) and not up`},
		{`float x = up ? high : low`, `x = where(up, high, low)`},
		{`exit = false`, `exit = False`},
		{`x = hl2 - 3 * ta.atr(14)`, `x = ta.medprice(high, low) - 3 * ta.atr(high, low, close, 14)`},
		{`x = ta.valuewhen(up, ta.change(close), 0) + ta.tr`, `x = value_when(up, ta.mom(close, 1)) + ta.trange(high, low, close)`},
		{`x = sma(close, 9) - ta.vwap(hlc3)`, `x = ta.sma(close, 9) - ta.vwap(high, low, close, volume)`},
		{`[line, direction] = ta.supertrend(3, 10)`, `line = ta.supertrend(high, low, close, 10, 3); direction = where(close > line, -1, 1)`},
		{`[line, _] = ta.supertrend(3, 10)`, `line = ta.supertrend(high, low, close, 10, 3)`},
		{`[middle, upper, lower] = ta.bb(close, 20, 2)`, `upper, middle, lower = ta.bbands(close, 20, 2, 2)`},
		{`entry = ta.stoch(close, high, low, 14) < 20`, `entry = ta.stochf(high, low, close, 14)[0] < 20`},
		{`x = ta.cci(close, 20) + ta.mfi(hlc3, n)`, `x = ta.cci(close, close, close, 20) + ta.mfi(high, low, close, volume, n)`},
		{`x = ta.vwap(close) - ta.vwap`, `x = ta.vwap(close, close, close, volume) - ta.vwap(high, low, close, volume)`},
		{`x = ta.rma(close, n) - ta.vwma(close, 9)`, `x = ta.ema(close, 2 * n - 1) - (ta.sum(close * volume, 9) / ta.sum(volume, 9))`},
		{`x = ta.cross(close, open)`, `x = (crossed_above(close, open) or crossed_below(close, open))`},
		{`x = ta.rising(close, 3) or ta.falling(low, 2)`, `x = (ta.min(ta.mom(close, 1), 3) > 0) or (ta.max(ta.mom(low, 1), 2) < 0)`},
		{`x = ta.rsi(7)`, `x = ta.rsi(close, 7)`},
		{`x = dayofweek != dayofweek.sunday`, `x = weekday.shift(1) != 6`},
		{`x = close > open // green`, `x = close > open  # green`},
		{`x = n // 2 // the half of it`, `x = n // 2  # the half of it`},
		{`rsiLength = input.int(14, "Length", minval=1)`, `rsiLength = param("rsilength", 14, low = 1, high = 28, help = "Length")`},
		{`width = input.float(2, "Width")`, `width = param("width", 2.0, low = 1, high = 4, help = "Width")`},
		{`width = DecimalParameter(0, 3, default=1)`, `width = param("width", 1.0, low = 0, high = 3)`},
		{`x = ta.macd(close)[0] > close[1] and up[2]`, `x = ta.macd(close)[0] > close.shift(1) and up.shift(2)`},
		{`x = qtpylib.typical_price(dataframe)`, `x = ta.typprice(high, low, close)`},
		{`x = numpy.exp(close)`, `x = ta.exp(close)`},
		{`x = nz(close)`, `x = fill(close, 0)`},
		{`x = na(close)`, `x = (not defined(close))`},
		{`x = ta.stdev(close, 9) + ta.linreg(close, 9, 0)`, `x = ta.stddev(close, 9) + ta.linearreg(close, 9)`},
		{`strategy.close("Long", when = up, comment = "done")`, `exit = up`},
		{`strategy.entry("Long", strategy.long, when = up)`, `entry = up`},
		{`plot(close, color=color.red, title="a && b")`, `plot(close, "a && b")`},
		{`plot(close)`, `plot(close, "close")`},
	})
}

func TestErrorsShowTheLineForDecide(t *testing.T) {
	checkHabits(t, "timeframe = \"1h\"\nup = close > open\ndef decide(m):\n    %s\n", [][2]string{
		{`if close > ta.sma(close, 9) * 1.01: pass`, `if close[-1] > (ta.sma(close, 9) * 1.01)[-1]: pass`},
		{`if up and not m.held: pass`, `if up[-1] and not m.held: pass`},
		{`if hour in [9, 10]: pass`, `if hour[-1] in [9, 10]: pass`},
		{`x = ta.crossover(close, 30)`, `x = (close[-1] > 30 and close[-2] <= 30)`},
		{`x = ta.crossunder(close, 30)`, `x = (close[-1] < 30 and close[-2] >= 30)`},
	})
	checkHabits(t, "timeframe = \"1h\"\ndef decide(m):\n    %s\n", [][2]string{
		{`print(max(h - l for h, l in zip(m.high, m.low)))`, `print(max([h - l for h, l in zip(m.high, m.low)]))`},
		{`if 30 < ta.rsi(m.close)[-1] < 70: pass`, `if 30 < ta.rsi(m.close)[-1] and ta.rsi(m.close)[-1] < 70: pass`},
		{`y = round(sum(m.volume[-20:]) / 20, 2) ** 2`, `y = math.pow(round(sum(m.volume[-20:]) / 20, 2), 2)`},
		{`if ta.ema(m.close, 9) > ta.ema(m.close, 21) and not m.held: pass`, `if ta.ema(m.close, 9)[-1] > ta.ema(m.close, 21)[-1] and not m.held: pass`},
		{`x = 30 >= ta.rsi(m.close)`, `x = 30 >= ta.rsi(m.close)[-1]`},
		{`x = m.entry is not None`, `x = m.entry != None`},
		{`x = m.entry is None`, `x = m.entry == None`},
		{`x = m.close.iloc[-1]`, `x = m.close[-1]`},
		{`x = m.close[-20:].mean()`, `x = (sum(m.close[-20:]) / len(m.close[-20:]))`},
		{`x = ta.atr(m.close, 14)`, `x = ta.atr(m.high, m.low, m.close, 14)`},
		{`x = m.held ? 1 : 2`, `x = 1 if m.held else 2`},
		{`x = np.sqrt(m.price)`, `x = math.sqrt(m.price)`},
		{`x = ta.mfi(hlc3, 14)`, `x = ta.mfi(m.high, m.low, m.close, m.volume, 14)`},
	})
}

func TestWarnings(t *testing.T) {
	const decide, series = "\ndef decide(m):\n    return buy(spend = m.entry, stop = 1)", "\nentry = close > open\nexit = False"
	for source, want := range map[string]string{
		"stoploss = -0.01" + decide: "1: stoploss has no effect: put all exits into one call; write: exits(stop_loss = 0.01)",
		`minimal_roi = {"90": 0.02, "0": 0.07}` + series: "1: minimal_roi has no effect: put all exits into one call; a take-profit is before fees, so add them to match freqtrade; " +
			`write: exits(take_profit = {"90m": 0.02, "0m": 0.07})`,
		series + "\n\x00exits(stop_loss = 0.02)":            "4: the script ends at a NUL character in this line, so the rest has no effect: remove the character",
		series + "\n\x00\x00\n":                             "",
		"startup_candle_count = 30" + series:                "1: startup_candle_count has no effect; write: warmup = 30",
		"exit_prize = high" + series:                        "1: exit_prize has no effect: nothing reads it, so use it or remove it",
		"entry = close > open" + decide:                     "1: entry has no effect: in a script with decide, only the orders that it returns count",
		"stoploss = 0.1\nprint(stoploss)" + decide:          "",
		"a, b, c = ta.bbands(close, 20, 2.0)" + series:      "",
		"stop = close * 0.99" + decide:                      "1: stop has no effect: use exits(stop_loss = FRACTION), or return buy(…, stop = PRICE)",
		"tp = param('tp', 0.1, 0, 1)" + series:              "1: tp has no effect: use exits(take_profit = FRACTION), or target = PRICE",
		"basis, upper, lower = ta.bbands(close)" + series:   "1: the results are the upper, the middle and the lower line, in this order; write: upper, basis, lower = ta.bbands(close)",
		"lower, _, upper = ta.donchian(high, low)" + series: "1: the results are the upper, the middle and the lower line, in this order; write: upper, _, lower = ta.donchian(high, low)",
		"a, b, c = ta.bbands(close, 20, 3)" + series:        "1: the third argument is only for the upper band, and the lower one stays at 2; write: a, b, c = ta.bbands(close, 20, 3, 3)",
		"print(ta.stoch(close, high, low, 14)[0])" + series: "1: the arguments are high, low and close, in this order, and Pine's ta.stoch is the first result of ta.stochf; " +
			"write: print(ta.stochf(high, low, close, 14)[0])",
		"print(ta.vwap(high, low, close, volume, session = weekday))" + series: "1: hour and weekday are those of the close, so the session begins a candle early; " +
			"write: print(ta.vwap(high, low, close, volume, session = weekday.shift(1)))",
		"n = param('n', 500, 2, 900)\nprint(ta.ema(close, 300), ta.sma(close, n))\nprint(ta.ema(close, timeperiod = n))" + series: "3: with a period above 300, ta.ema depends on " +
			`where its 900 to 999 candles begin, so it differs from that of a chart and jumps every 100 candles: use a shorter period with longer candles, such as those of candles("4h")`,
		"def decide(m):\n    if m.held:\n        peak = max(m.memory.get(\"peak\", 0), m.high[-1])": "3: decide also runs right after a purchase, " +
			"when m.high[-1] is from before it, so a stop from this peak can sell at once: use m.peak",
	} {
		got := ""
		for _, w := range script.Warnings(strategy.Script{Name: "x", Source: source}) {
			got += fmt.Sprintf("%d: %s", w.Line, w.Message)
		}
		if got != want {
			t.Errorf("%s:\n got %s\nwant %s", source, got, want)
		}
	}
}

func TestRewrittenExitsWorkInOneCall(t *testing.T) {
	_, stop, _ := strings.Cut(habit.Unused("stoploss", "-0.1", false), "; write: ")
	_, table, _ := strings.Cut(habit.Unused("minimal_roi", `{'60': 0, '0': 0.05}`, false), "; write: ")
	for _, script := range []string{seriesScript, "timeframe = \"1h\"\n%s\ndef decide(m): pass"} {
		if err := run(t, fmt.Sprintf(script, strings.Replace(stop+table, ")exits(", ", ", 1))); err != nil || stop == "" || table == "" {
			t.Errorf("%q and %q: %v", stop, table, err)
		}
	}
}

func FuzzHabits(f *testing.F) {
	for _, line := range []string{`x = f"{a:.2f} {" ** 2`, `a = input(,)`, `é > "%.2f" % (`, "plot()", `x = ta.highest() # "`,
		`a // request.security("", "D", close) // ta.valuewhen(a, b, 3)`} {
		f.Add(line, "numbers > numbers; plot: unknown conversion", 3, true)
	}
	f.Add("\xe9 = a", "int > int", 5, false) // not UTF-8
	f.Fuzz(func(t *testing.T, line, message string, column int, decide bool) {
		if advice := habit.Advice(habit.Error{Message: message, Line: line, Column: column, Decide: decide}); len(advice) > 1000 {
			t.Errorf("advice of %d bytes", len(advice))
		}
		script.Warnings(strategy.Script{Name: "x", Source: line})
		habit.OldestCandles(line)
	})
}
