package script

import (
	"fmt"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"go.starlark.net/starlark"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

// loadSource runs the top level of a script with candles of a minute.
func loadSource(t *testing.T, source string) *response {
	t.Helper()
	return newInterpreter(t.Context()).respond(&request{Name: "x", Source: "timeframe = 1\n" + source, Load: true})
}

// pastStart is the number since 1970 of the first candle of randomPast: that of Saturday, 1971-11-27 11:00.
const pastStart = 1_001_460

// randomPast returns candles for some minutes, of which some are flat, and the longer candles that they make.
func randomPast(minutes int) *strategy.Past {
	return strategy.NewPast(func(length int) strategy.Candles {
		r, price, all := rand.New(rand.NewPCG(1, 1)), 100.0, strategy.Candles{}
		for n := range minutes - minutes%length {
			open, width := price, 1.0
			if n < 3 || n%50 == 0 {
				width = 0
			}
			price *= 1 + 0.01*r.NormFloat64()*width
			if n%length == 0 {
				all.Open, all.High, all.Low = append(all.Open, open), append(all.High, open), append(all.Low, open)
				all.Close, all.Volume = append(all.Close, 0), append(all.Volume, 0)
			}
			at := n / length
			all.High[at], all.Low[at] = max(all.High[at], price+r.Float64()*width), min(all.Low[at], price-r.Float64()*width)
			all.Close[at], all.Volume[at], all.Time = price, all.Volume[at]+10*r.Float64()*width, exchange.Minutes(pastStart+n+1)
		}
		return all
	}, 1<<30)
}

// inputsAt returns the input after some minutes of a past as a search has it, and as a node does.
func inputsAt(past *strategy.Past, g *series.Graph, minutes int) (search, live *strategy.Input) {
	search, live = new(strategy.Input), new(strategy.Input)
	for _, s := range g.Series {
		c := past.Series(s.Minutes).Until(exchange.CandleStart(exchange.Minutes(pastStart+minutes), s.Minutes), strategy.Series{Minutes: s.Minutes})
		search.Candles = append(search.Candles, c)
		live.Candles = append(live.Candles, strategy.Candles{Open: c.Open, High: c.High, Low: c.Low, Close: c.Close, Volume: c.Volume, Time: c.Time})
	}
	return search, live
}

// checkBlocks compares the values of a graph's lines after some minutes: those of a node, which has the closed candles and computes
// all of their values, and those of a backtest, which has the rest of each block and computes only the latest.
func checkBlocks(t *testing.T, past *strategy.Past, g *series.Graph, minutes []int) {
	t.Helper()
	whole := *g
	whole.Entry = 0
	node, backtest := series.NewEvaluator(&whole), series.NewEvaluator(g)
	for _, n := range minutes {
		_, in := inputsAt(past, g, n)
		for at := range in.Candles {
			c := &in.Candles[at]
			if node.Load(at, c); len(c.Close) == 0 {
				backtest.Load(at, c)
			} else if !backtest.Covers(at, c) {
				block := past.Series(g.Series[at].Minutes).Block(c.Time)
				backtest.Load(at, &block)
			}
		}
		now := in.Candles[0].Time
		same := func(a, b float64) bool {
			return math.Float64bits(a) == math.Float64bits(b) || math.IsNaN(a) && math.IsNaN(b)
		}
		for at, want := range node.Lines(now) {
			if got := backtest.Lines(now)[at]; !slices.EqualFunc(got.Values, want.Values, same) {
				t.Fatalf("%s after %d minutes: %v in a node, %v in a backtest", want.Name, n, want.Values, got.Values)
			}
		}
	}
}

var formulas = []string{
	"ta.sma(ta.rsi(close), 5)", "ta.correl(ta.ema(close), volume)", "ta.ema((close - low) / (high - low))", "ta.max(high, 20).shift(1)",
	"(ta.ema(close).shift(3) - close.shift(200)).shift(7)", "ta.sum(where(crossed_above(close, ta.ema(close, 5)), 1, 0), 40)",
	"max(abs(-close), 100, open)", "where(not close > open or volume == 0, high, low)", "bars_since(close > ta.max(high, 30).shift())",
	"value_when(hour in [12, 20], close).shift(2) + weekday", "ta.ema(ta.ln(volume))",
	"scan(lambda p, x: p + x, ta.mom(close), start = 0).shift(3)", "scan(lambda p, x: (p + p.shift(1) + x) / 3, long.close, start = long.open) - close",
	"ta.sma(scan(lambda p, a, b: where(a > b, p + 1, 0), close, long.close, start = 0), 5)", "fill(ta.pivotlow(low), close)",
	"value_when(defined(ta.pivothigh(high, 3, 2)), high.shift(2))", "ta.bbands(close, 20, sample = True)",
	"ta.vwap(long.high, long.low, long.close, long.volume)", "ta.ema(long.close).shift(1) - close", "ta.ema(close - ta.rsi(long.close)).shift(9)", "(close > ta.sma(long.low, 3)).shift(40)",
	"bar_index.shift(150)", "ta.correl(close, bar_index, 20)", "ta.correl(long.close, long.bar_index, 9) + close", "ta.bbands(bar_index + close, 20)",
	"bar_index - value_when(close > open, bar_index)",
	"scan(lambda a, b, x: (a + b + (x - a) / 2, 0.9 * b + (x - a) / 9), close, start = (close, 0))",
	"ta.sma(scan(lambda up, n, x: (x > x.shift(1), where(up, n + 1, 0)), long.close, start = (False, 0))[1], 3).shift(2) + close",
}

const plotted = "long = candles(5)\nentry = False\nexit = False\nplot(%s, 'line')"

func TestLaterCandlesChangeNoSeries(t *testing.T) {
	all := slices.Clone(formulas)
	for name, f := range series.Functions() {
		if !f.Positions {
			columns := strings.NewReplacer("session", "hour", "periods", "volume", "real1", "open", "real0", "close", "real", "close").Replace(strings.Join(f.Params[:f.Columns], ", "))
			all = append(all, fmt.Sprintf("ta.%s(%s)", name, columns))
		}
	}
	var minutes []int
	for n := range 100 { // while indicators begin
		minutes = append(minutes, n+1)
	}
	minutes = append(minutes, 939, 940, 941, 1039, 1040, 1041, 1042, 1090, 5039, 5040, 5041, 5044, 5045, 5046, 5100) // around the ends of blocks
	past := randomPast(5200)
	for _, formula := range all {
		t.Run(formula, func(t *testing.T) {
			r := loadSource(t, fmt.Sprintf(plotted, formula))
			if r.Error != "" {
				t.Fatal(r.Error)
			}
			checkBlocks(t, past, r.Rules, minutes)
		})
	}
}

// The other symbols have the candles of the traded one, so each formula must equal its twin that reads only those.
func TestSymbolsOfOneTimeframeKeepIt(t *testing.T) {
	const symbols = "x, y = candles(5, 999, 'AAAUSDT'), candles(5, 999, 'BBBUSDT')\nown = candles(5)\nentry, exit = False, False\na, b = %s\nplot(%s, 'line')"
	past, minutes := randomPast(5200), []int{200, 201, 204, 205, 1039, 1040, 1041, 5039, 5040, 5044, 5045, 5100}
	values := func(pair, formula string) (all []float64) {
		r := loadSource(t, fmt.Sprintf(symbols, pair, formula))
		if r.Error != "" {
			t.Fatalf("%s of %s: %s", formula, pair, r.Error)
		}
		checkBlocks(t, past, r.Rules, minutes)
		for _, n := range minutes {
			_, in := inputsAt(past, r.Rules, n)
			plan, _ := series.NewRules(r.Rules, strategy.Market{}).Decide(in)
			all = append(all, plan.Indicators[0].Values[0])
		}
		return all
	}
	for _, formula := range []string{
		"ta.sma(a.close / b.open, 10)", "(a.close - b.open).shift(2) + close", "ta.correl(a.close, b.high, 9)", "bars_since(crossed_above(a.close, b.open))",
		"scan(lambda p, u, v: p + u - v, a.close, b.open, start = 0)", "ta.ema(ta.rsi(a.close) - ta.rsi(b.low) + own.volume, 5)",
	} {
		want := values("own, own", formula)
		for _, pair := range []string{"own, x", "x, own", "x, y", "y, x"} {
			if got := values(pair, formula); !slices.Equal(got, want) {
				t.Errorf("%s of %s is\n%v, want\n%v", formula, pair, got, want)
			}
		}
	}
}

func TestValuesOfSeries(t *testing.T) {
	nan := math.NaN()
	closes := []float64{4, 2, 2, 6, 1, 3, 8}
	past := strategy.NewPast(func(minutes int) strategy.Candles {
		if minutes == 5 {
			return strategy.Candles{Open: closes[:1], High: closes[3:4], Low: closes[4:5], Close: closes[4:5], Volume: closes[:1], Time: exchange.Minutes(pastStart + 5)}
		}
		return strategy.Candles{Open: closes, High: closes, Low: closes, Close: closes, Volume: closes, Time: exchange.Minutes(pastStart + len(closes))}
	}, 0)
	for formula, want := range map[string][]float64{
		"10 - close * 2":                      {2, 6, 6, -2, 8, 4, -6},
		"6 / (close - 2)":                     {3, nan, nan, 1.5, -6, 6, 1},
		"ta.sum(6 / (close - 2), 2)":          {nan, 6, 6, 4.5, -4.5, 0, 7},
		"(close - 3) % 4":                     {1, 3, 3, 3, 2, 0, 1},
		"7 % (close - 2)":                     {1, nan, nan, 3, 0, 0, 1},
		"close.shift(2)":                      {nan, nan, 4, 2, 2, 6, 1},
		"min(close, 3) + abs(-close)":         {7, 4, 4, 9, 2, 6, 11},
		"not close <= close.shift()":          {nan, 0, 0, 1, 0, 1, 1},
		"close > 3 or close.shift(2) != 2":    {1, nan, 1, 1, 0, 1, 1},
		"(close >= 4) & (close.shift(2) < 4)": {nan, 0, 0, 1, 0, 0, 1},
		"crossed_above(close, 2)":             {nan, 0, 0, 1, 0, 1, 0},
		"crossed_below(close, 3)":             {0, 1, 0, 0, 1, 0, 0},
		"close not in (2, 3)":                 {1, 0, 0, 1, 1, 0, 1},
		"bars_since(close == 2)":              {nan, 0, 0, 1, 2, 3, 4},
		"value_when(close < 3, close * 2)":    {nan, 4, 4, 4, 2, 2, 2},
		"hour * 10 + weekday":                 {115, 115, 115, 115, 115, 115, 115},
		"bar_index - 1001460":                 {0, 1, 2, 3, 4, 5, 6},
		"long.bar_index * 5 - bar_index":      {nan, nan, nan, nan, -4, -5, -6},
		"long.high + close":                   {nan, nan, nan, nan, 7, 9, 14},

		"defined(6 / (close - 2))":               {1, 0, 0, 1, 1, 1, 1},
		"fill(6 / (close - 2), -close)":          {3, -2, -2, 1.5, -6, 6, 1},
		"not fill(close > close.shift(), False)": {1, 1, 1, 0, 1, 0, 0},
		"ta.pivothigh(close, 2, 2)":              {nan, nan, nan, nan, nan, 6, nan},
		"ta.pivotlow(close, 1, 1)":               {nan, nan, nan, 2, nan, 1, nan},

		"scan(lambda p, x: p + x, close, start = 10)":                                      {14, 16, 18, 24, 25, 28, 36},
		"scan(lambda p, x: p + 6 / (x - 2), close, start = 0)":                             {3, nan, nan, 4.5, -1.5, 4.5, 5.5},
		"scan(min, close, start = close)":                                                  {4, 2, 2, 2, 1, 1, 1},
		"scan(lambda p: p + p.shift(), start = 1)":                                         {nan, 2, 3, 5, 8, 13, 21},
		"scan(lambda p: close > 3 or p and close > 1, start = False)":                      {1, 1, 1, 1, 0, 0, 1},
		"scan(lambda p: p + scan(lambda q: q + 1, start = 0), start = 0)":                  {1, 3, 6, 10, 15, 21, 28},
		"scan(lambda a, b: (b, a + b), start = (0, 1))[0]":                                 {1, 1, 2, 3, 5, 8, 13},
		"scan(lambda a, b: [b, a], start = [1, 2])[1]":                                     {1, 2, 1, 2, 1, 2, 1},
		"scan(lambda a, b, c, x: (x, a, b), close, start = (0, 9, 8))[2]":                  {9, 0, 4, 2, 2, 6, 1},
		"scan(lambda a, b, x: (6 / (x - 2), a), close, start = (0, 0))[1]":                 {0, 3, 3, 3, 1.5, -6, 6},
		"scan(lambda up, n, x: (x > 2, where(up, n + 1, 0)), close, start = (True, 5))[1]": {6, 7, 0, 0, 1, 0, 1},
		"not scan(lambda n, up: (7, not up), start = (0, True))[1]":                        {1, 0, 1, 0, 1, 0, 1},
		"scan(lambda a, b, x: (long.high, a + x), close, start = (0, 0))[1]":               {4, 2, 2, 6, 1, 9, 14},
		"scan(lambda a: (a + 1,), start = (0,))[0]":                                        {1, 2, 3, 4, 5, 6, 7},
		"scan(lambda p, x: p + x, long.high, start = 0) + close":                           {nan, nan, nan, nan, 7, 9, 14},
	} {
		r := loadSource(t, fmt.Sprintf(plotted, formula))
		if r.Error != "" {
			t.Fatalf("%s: %s", formula, r.Error)
		}
		var got []float64
		for n := range closes {
			_, in := inputsAt(past, r.Rules, n+1)
			plan, _ := series.NewRules(r.Rules, strategy.Market{}).Decide(in)
			got = append(got, plan.Indicators[0].Values[0])
		}
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s = %v, want %v", formula, got, want)
		}
	}
}

func TestWarmupIsWhatSeriesNeed(t *testing.T) {
	for source, want := range map[string]string{
		"entry = close > ta.sma(close, 50)":                                       "[{ 1 200}]",
		"entry = crossed_above(close, ta.sma(ta.sma(close, 300), 100))":           "[{ 1 400}]",
		"entry = close > open\nplot(ta.sma(close, 500), 'a')":                     "[{ 1 200}]",
		"entry = close > open\nwarmup = 999":                                      "[{ 1 900}]",
		"b = candles(5, symbol = 'BTCUSDT')\nentry = b.low > ta.sma(b.high, 300)": "[{ 1 200} {BTCUSDT 5 300}]",
		"b = candles(5)\nentry = ta.sma(close - b.low.shift(250), 11) > 0":        "[{ 1 200} { 5 253}]",
		"b = candles(5)\na = ta.sma(b.close, 300)\ndef decide(m): pass":           "[{ 1 200} { 5 300}]",

		"warmup = 2\nentry = ta.sma(candles(5, symbol = 'BTCUSDT').low / candles(5).low, 9) > 1":           "[{ 1 2} {BTCUSDT 5 9} { 5 9}]",
		"entry = ta.sma(candles(1, symbol = 'BTCUSDT').low / candles(1, symbol = 'ETHUSDT').low, 300) > 1": "[{ 1 300} {BTCUSDT 1 300} {ETHUSDT 1 300}]",

		"warmup = 2\nentry = ta.sma(candles(5, symbol = 'BTCUSDT').low, 9) > 1": "[{ 1 2} {BTCUSDT 5 9}]",
		"warmup = 2\nentry = ta.ema(candles(5, symbol = 'BTCUSDT').low, 9) > 1": "[{ 1 2} {BTCUSDT 5 9}]",
		"entry = ta.sma(candles(5, 20, 'BTCUSDT').low, 9) > 1":                  "[{ 1 200} {BTCUSDT 5 20}]",
		"entry = ta.ema(candles(5, 20, 'BTCUSDT').low, 9) > 1":                  "[{ 1 200} {BTCUSDT 5 20 limited}]",
		"warmup = 2\nentry = ta.sma(close, 9) > 1":                              "[{ 1 9}]",
		"warmup = 2\nsell_short(ta.sma(close, 50) > 1, False)":                  "[{ 1 50}]",
		"warmup = 2\na = candles(5).low - candles(5).high\ndef decide(m): pass": "[{ 1 2} { 5 200}]",
	} {
		r := loadSource(t, source+"\nexit = False")
		if strings.NewReplacer(" false", "", "true", "limited").Replace(fmt.Sprint(r.Series)) != want {
			t.Errorf("%s:\n%v %s, want %s", source, r.Series, r.Error, want)
		}
	}
}

func TestLinesOfSeries(t *testing.T) {
	for source, want := range map[string]string{
		"a = ta.bbands((high + low) / 2, 20), ta.rsi(close), ta.sma(volume, 5), ta.sma(close, 5), ta.sma(low, 5)": "bbands 20 2 2 0 true 3, rsi 14 false 1, sma 5 of volume false 1, sma 5 true 1, sma 5 (2) true 1, ",
		"plot(close - 2 * ta.atr(high, low, close), 'stop')\nplot(high - low, 'range')\nplot(close > 1, 'up')":    "stop true 1, range false 1, up false 1, ",
	} {
		r, got := loadSource(t, source+"\nentry = True\nexit = False"), ""
		for _, l := range r.Rules.Lines {
			got += fmt.Sprintf("%s %t %d, ", l.Name, l.Price, len(l.Nodes))
		}
		if got != want {
			t.Errorf("%s:\n%q, want %q", source, got, want)
		}
	}
}

func TestMistakesWithSeries(t *testing.T) {
	for source, want := range map[string]string{
		"entry = close > close.shift(-1)":                                          "x.star:3:28: shift -1: want 0 to 899 earlier candles",
		"entry = close[-1] > 1":                                                    "x.star:3:14: outside of decide, a series has no list of values",
		"if close > open:\n  entry = True":                                         "x.star:3:10: a series has a value for each candle, so if cannot test it",
		"entry = all([close > open, close > 1])":                                   "if cannot test it",
		"entry = crossed_above(close, open) & ta.rsi(close) < 70":                  "bind tighter",
		"entry = close":                                                            "x.star: entry: got series: want a condition",
		"entry = close > ta.sma(ta.sma(close, 500), 500)":                          "needs 999 candles",
		"entry = close > ta.sma(close, 50)\nwarmup = 0":                            "1 to 999",
		"entry = ta.atr(close, 14) > 1":                                            "ta.atr: low: got int: want a series; the arguments are high low close timeperiod=14",
		"entry = close > ta.max(high, 1)":                                          "want 2 or more",
		"entry = close > ta.bbands(close)":                                         "several results",
		"entry = ta.stoch(high, low, close) < 20":                                  "several results",
		"entry = ta.sma(ta.macd(close), 3) < 20":                                   "several results",
		"entry = close > open\n  and volume > 0":                                   "put parentheses around",
		"entry, exit = True, None":                                                 "exit = False if only",
		"entry = ta.sum(bar_index * bar_index) > 1":                                "use ta.var",
		"bar_index = 3\nentry = close > bar_index * bar_index":                     "",
		"x = scan(lambda a, b: a + b, start = (0, 1))":                             "returns 1 value, but start has 2",
		"x = scan(lambda a, b: (a, b > 1), start = (0, 1))":                        "returns a condition, but start is 1",
		"x = scan(lambda: (), start = ())":                                         "got tuple",
		"x = scan(lambda a, b: (a, ta.sma(a)), start = (0, 1))":                    "cannot take the previous value",
		"x = scan(lambda a, b, x: (a + x, close), candles(5).low, start = (0, 1))": "series of other candles",
		"entry = ta.maxindex(close) > 1":                                           "only for decide",
		"entry = max(close) > 1":                                                   "ta.max(close, 20)",
		"entry = ta.sma(candles(5, 20).close, 30) > 1":                             "count 20, but its series need 30",
		"timeframe = 5\nentry = candles(1).close > close":                          "make the shortest candles the timeframe",
		"x = close\nfor i in range(9999):\n  x = x + x":                            "too many series",
		"x = [ta.sma(close, n) for n in range(1, 999)]":                            "too many indicators",
		"entry = (None and 1 // 0 or 1 < 2) and close > max(1, 2)":                 "",
		"def up(x):\n  return x > x.shift()\nentry = not up(close)":                "",
		"entry = True\nentry_price = None\nx = 1 if close != None else 2":          "",
	} {
		if got := loadSource(t, "exit = False\n"+source).Error; !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s:\n%q, want %q", source, got, want)
		}
	}
	if got := loadSource(t, "entry = close > open").Error; !strings.Contains(got, "it has no exit") {
		t.Errorf("error %q without exit", got)
	}
}

// expand returns a random expression of a grammar, whose rules are single capital letters. Each byte chooses an alternative. When
// they are used up, it takes the first.
func expand(grammar map[rune][]string, text string, choices *[]byte) string {
	var all strings.Builder
	for _, r := range text {
		alternatives, choice := grammar[r], 0
		if alternatives == nil {
			all.WriteRune(r)
			continue
		}
		if len(*choices) > 0 {
			choice, *choices = int((*choices)[0]), (*choices)[1:]
		}
		all.WriteString(expand(grammar, alternatives[choice%len(alternatives)], choices))
	}
	return all.String()
}

// tooDeep is the error of the parser for an expression with too many levels.
const tooDeep = "excessive nesting"

func addChoices(f *testing.F, n int) {
	r := rand.NewChaCha8([32]byte{})
	for range n {
		choices := make([]byte, 30)
		_, _ = r.Read(choices)
		f.Add(choices)
	}
}

// Whatever graph a script builds, later candles change no value, and a search makes the orders that a node does.
func FuzzGraph(f *testing.F) {
	grammar := map[rune][]string{
		'S': {"close", "high", "volume", "hour", "bar_index", "long.close", "long.volume", "(S + S)", "(S - N)", "(S * S)", "(N / S)", "(S / S)", "(S % N)", "abs(S)", "min(S, S)",
			"S.shift(P)", "where(C, S, N)", "bars_since(C)", "value_when(C, S)", "ta.ema(S, P)", "ta.sma(S, P)", "ta.rsi(S, P)", "ta.ln(S)",
			"ta.bbands(S, P)[2]", "ta.atr(S, S, S, P)", "ta.correl(S, S, P)", "ta.sar(S, S)", "ta.macd(S, P, P, P)[1]", "ta.kama(S, P)",
			"scan(lambda a, b, x, y: (min(b, x), (a + y) / 2), S + close, S, start = (1, 0))[1]"},
		'C': {"(close > open)", "(S > S)", "(S <= N)", "(S == S)", "(C and C)", "(C or C)", "(not C)", "C.shift(P)", "crossed_below(S, S)"},
		'N': {"0", "1", "100.5", "1e15", "S"},
		'P': {"2", "1", "3", "5", "17", "99", "101", "300"},
	}
	addChoices(f, 20)
	past := randomPast(5200)
	f.Fuzz(func(t *testing.T, choices []byte) {
		choices = choices[:min(len(choices), 200)]
		n := 5 + int(crc32.ChecksumIEEE(choices)%5000)
		source := expand(grammar, "long = candles(5)\nx = S\nplot(x, 'x')\nentry = x > S or C\nplot(entry, 'entry')\nexit = C", &choices)
		r := loadSource(t, source)
		if r.Error != "" {
			if !strings.Contains(r.Error, "want at most") && !strings.Contains(r.Error, "want 2 or more") && !strings.Contains(r.Error, tooDeep) &&
				!strings.Contains(r.Error, "use ta.var") {
				t.Fatalf("%s\n%s", source, r.Error)
			}
			return
		}
		t.Log(source)
		checkBlocks(t, past, r.Rules, []int{n, n + 1, n + 5, n + 60, n + 101})
		search, live := inputsAt(past, r.Rules, n)
		a, _ := series.NewRules(r.Rules, strategy.Market{Budget: decimal.New(1, 0)}).Decide(search)
		b, _ := series.NewRules(r.Rules, strategy.Market{Budget: decimal.New(1, 0)}).Decide(live)
		if len(a.Orders) != len(b.Orders) {
			t.Fatalf("orders %v in a search, %v in a node", a.Orders, b.Orders)
		}
	})
}

// Without series, a rewritten script prints the same, and fails with the same error.
func FuzzRewrite(f *testing.F) {
	grammar := map[rune][]string{
		'X': {"1", "0", "2.5", "()", "'a'", "print(X)", "(X and X)", "(X or X)", "(X and X or X)", "(not X)", "(X O X)", "(X O X)", "(X in L)", "(not X not in L)",
			"(X if X else X)", "(lambda a = X: a or X)()", "dict(a = X)", "max(X, X)", "abs(X)", "(X and 1 // 0)", "L"},
		'L': {"[1]", "[X, X]", "{X: X}", "[x or X for x in L if X]", "X"},
		'O': {"==", "!=", "<", "<=", ">", ">="},
	}
	addChoices(f, 100)
	f.Fuzz(func(t *testing.T, choices []byte) {
		choices = choices[:min(len(choices), 200)]
		source := expand(grammar, "timeframe = 1\ndef decide(m): pass\nprint(X)\nif X: print(X)", &choices)
		p, err := compile("x", source)
		if err != nil && strings.Contains(err.Error(), tooDeep) {
			return
		}
		if err != nil {
			t.Fatalf("%s\n%v", source, err)
		}
		rewritten, err := p.rewritten()
		if err != nil {
			t.Fatalf("%s\n%v", source, err)
		}
		outcome := func(i *instance, compiled *starlark.Program) string {
			err := i.load(t.Context(), compiled)
			return fmt.Sprint(i.log, err)
		}
		with := &instance{program: p}
		with.builder = newBuilder(with)
		if want, got := outcome(&instance{program: p}, p.plain), outcome(with, rewritten); got != want {
			t.Errorf("%s\n%s, and rewritten\n%s", source, want, got)
		}
	})
}

func TestVWAPBeginsAtMidnight(t *testing.T) {
	const source = "timeframe = 5\nv = ta.vwap(high, low, close, volume)\ndef decide(m):\n" +
		"  print([x for x in v if str(x) != 'nan'], v[-1] == ta.vwap(m.high, m.low, m.close, m.volume)[-1], v[-1] == ta.vwap(high, low, close, volume)[-1])"
	c := newInterpreter(t.Context())
	if r := c.respond(&request{Name: "x", Source: source, Load: true}); r.Error != "" {
		t.Fatal(r.Error)
	}
	in := []float64{1, float64(700*exchange.Day + 15*exchange.Minute), 1, 6}
	for _, candle := range [][2]float64{{9, 1}, {9, 1}, {9, 1}, {2, 0}, {4, 1}, {8, 3}} { // the last three open from midnight on
		in = append(in, candle[0], candle[0], candle[0], candle[0], candle[1])
	}
	if a := c.respond(&request{Inputs: in}).Answers[0]; fmt.Sprint(a.Log) != "[[2.0, 4.0, 7.0] True True]" {
		t.Errorf("%v %s", a.Log, a.Error)
	}
	if got := loadSource(t, "exit = False\nentry = close > ta.vwap(high, low, close, volume)").Error; !strings.Contains(got, "candles of a minute") {
		t.Errorf("error %q for candles of a minute", got)
	}
}
