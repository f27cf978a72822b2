package freqtrade_test

import (
	"errors"
	"flag"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/freqtrade"
	"hedgehog/strategy/script"
	"hedgehog/strategy/strategytest"
)

var update = flag.Bool("update", false, "write the scripts in testdata")

var examples = []string{"Pullback", "BothWays", "Draft"}

func read(tb testing.TB, name string) string {
	tb.Helper()
	b, err := os.ReadFile("testdata/" + name)
	if err != nil {
		tb.Fatal(err)
	}
	return string(b)
}

// strategyWith returns a strategy that enters by the variable x of some code, which begins in line 6, and that has more members.
func strategyWith(code, members string) string {
	return `import numpy as np, pandas as pd, talib.abstract as ta, technical.qtpylib as q, private
from freqtrade.strategy import *
class S(IStrategy):
 timeframe, stoploss, minimal_roi, memory = "5m", -0.1, {}, {"n": 0}
 def populate_entry_trend(self, d, metadata):
  ` + strings.ReplaceAll(code, "\n", "\n  ") + "\n  d.loc[x, 'enter_long'] = 1\n  return d\n " + strings.ReplaceAll(members, "\n", "\n ")
}

func load(t *testing.T, source string) (*strategy.Definition, error) {
	return script.Local(t.Context(), strategy.Script{Name: "converted", Source: source}, nil)
}

// convert also checks that a whole script loads, and a draft only without its marked line.
func convert(t *testing.T, source string, opts freqtrade.Options) *freqtrade.Result {
	t.Helper()
	r, err := freqtrade.Convert([]byte(source), opts)
	if err != nil {
		t.Fatalf("%v in\n%s", err, source)
	}
	if _, err := load(t, r.Script); err == nil && !r.Whole() {
		t.Errorf("a draft loads:\n%s", r.Script)
	}
	if _, err := load(t, regexp.MustCompile(`.*REMOVE THIS LINE`).ReplaceAllString(r.Script, "")); err != nil {
		t.Errorf("%v in\n%s", err, r.Script)
	}
	if r.Whole() && !r.Signals {
		t.Errorf("a whole script lacks signals:\n%s", r.Script)
	}
	return r
}

func TestExamples(t *testing.T) {
	for _, name := range examples {
		source := read(t, name+".py")
		got := convert(t, source, freqtrade.Options{}).Script
		if *update {
			_ = os.WriteFile("testdata/"+name+".star", []byte(got), 0o644) // a failure shows below
		}
		if got != read(t, name+".star") {
			t.Errorf("%s differs; check it, and run the test with -update:\n%s", name, got)
		}
		if !freqtrade.Recognize([]byte(source)) || freqtrade.Recognize([]byte(got)) {
			t.Errorf("%s: want the strategy to be recognized, and not its script", name)
		}
	}
}

// The latest closes are 10, 10, 12 and 11.
func TestScriptsBuyWherePandasWould(t *testing.T) {
	for code, want := range map[string]bool{
		"x = d.close.where(d.close > 11) > 0":                              false,
		"x = ~(d.close.where(d.close > 11) > 0)":                           true,
		"x = d.close.where(d.close > 11) != 5":                             true,
		"x = d.close.where(d.close > 11).ffill() == 12":                    true,
		"x = d.close.where(d.close > 11).apply(lambda v: max(3, v)) == 3":  true,
		"x = d.close.rolling(3).std().between(0.999, 1.001)":               true,
		"x = (d.close - 0.5).round() == 10":                                true,
		"x = (-d.close / 2).astype(int) == -5":                             true,
		"x = (d.close > 1) + (d.close > 2) == 1":                           true,
		"x = -(d.close > 1)":                                               false,
		"x = d.close.shift(int(1 / 3 * 3)) == 12":                          true,
		"e = d\ne['close'] += 1\nx = d.close == 12":                        true,
		"e = d.copy()\ne['close'] += 1\nx = d.close == 12":                 false,
		"d['a'] = 1\nd.a[d.close > 10] = 2\nx = d.a.rolling(3).sum() == 5": true,
		"x = d.close > 1\nd['exit_long'] = d.close > 2":                    false,
		"x = d.close > 1\nd['enter_short'] = d.close > 2":                  false,
		"x = d.date.dt.hour == 23":                                         true,
	} {
		d, err := load(t, convert(t, strategyWith(code, ""), freqtrade.Options{}).Script)
		if err != nil {
			t.Fatalf("%s: %v", code, err)
		}
		closes, midnight := append(slices.Repeat([]float64{10}, 300), 12, 11), exchange.Minutes(20000*24*60)
		plan := strategytest.Decide(t, strategytest.New(t, d, strategytest.Market("11")),
			strategy.Input{Time: midnight, Price: strategytest.D("11"), Candles: []strategy.Candles{{Close: closes, Time: midnight}}})
		if buys := len(plan.Orders) > 0; buys != want {
			t.Errorf("%s: buys is %v", code, buys)
		}
	}
}

const rises = "x = d.close > d.open"

var translations = []struct{ code, members, want string }{
	{"x = q.wma(d.close, 9) > 1", "", "ta.ema(close, 9)"},
	{"x = ta.SMA(d, length=5) > 1", "", "ta.sma(close, 30)"},
	{"x = ta.STOCHF(d, 7, 3, 0, 3, 0).fastd > 1", "", "_, fastd = ta.stochf(high, low, close, 7, 3, 0)"},
	{"d['stop'] = d.low * 2\nx = d.stop > 1", "", "stop_2 = low * 2"},
	{"x = d.close - (d.high - d.low) > 1 / (d.open * 2)", "", "close - (high - low) > 1 / (open * 2)"},
	{"d['a'] = 0\nfor i in range(len(d)): d['a'].iat[i] = i\n" + rises, "", "close > open"},
	{"d['a5'] = d.low\nx = d[f'a{self.p.value}'] > self.p.value", "p = IntParameter(1, 9, default=5)", "p = 5  #"},
	{"x = d.low > self.buy_p.value", "buy_params = {'buy_p': 2}\nbuy_p = IntParameter(1, 9, default=5, load=False)", `"buy_p", 5,`},
	{"h = self.dp.get_pair_dataframe(metadata['pair'], '1h')\nh['a'] = h.low.shift()\nd = merge_informative_pair(d, h, '5m', '1h')\n" +
		"x = d.a_1h < d.low_1h.shift()", "", "a_1h < per_candle(candles_1h.low).shift(1)"},
	{"d.loc[d.low > 1, 'enter_tag'] += 'a '\nd.loc[d.low > 2, 'enter_tag'] += 'b '\nx = (d.low > 1) | (d.low > 2)", "", `{"a": low > 1, "b": low > 2}`},
	{rises, "use_sell_signal = False\ndef custom_sell(self, **k): return True", "exit = False"},
	{rises, "def custom_exit(self, **k): self.memory['n'] += 1", "exit = False"},
	{rises, "def custom_stake_amount(self, proposed_stake, **k): return proposed_stake", "close > open"},
	{rises, "minimal_roi = {0: 0.1}\ndef confirm_trade_exit(self, trade, exit_reason, **k): return exit_reason != 'roi' or trade.min_rate < 5",
		"take_profit_unless = not (position.low < 5)"},
	{rises, "order_types = {'entry': 'limit'}", "Note (line 9): order_types"},
	{rises + "\nd['enter_short'] = d.low > 9", "can_short, stoploss = True, -0.6", "the margin stop"},
	{"x = ta.EMA(d, 400) > 1", "", "Note (line 6): This average"},
	{"d['open'] = q.heikinashi(d).open\n" + rises, "", "overwrites open, so"},
	{rises, "minimal_roi = {0: 0.1, 12: 0.05}", "Note (line 9): minimal_roi has steps"},
	{rises, "def custom_roi(self, **k): return None\nuse_custom_roi = True", "close > open"},
	{rises, "def custom_exit(self, current_rate, **k):\n try:\n  print(f'at {current_rate:.2f}')\n  return current_rate > 5\n except: pass", "close > 5"},
	{"# A dip\nx = (\n (d.low > 1) &  # cheap\n # (d['low'] > 2) &\n # and busy\n (d.volume > 3))", "",
		"(\n    # A dip\n    # cheap\n    low > 1 and\n    # and busy\n    volume > 3\n)"},
}

func TestTranslations(t *testing.T) {
	for _, c := range translations {
		if r := convert(t, strategyWith(c.code, c.members), freqtrade.Options{}); !r.Whole() || !strings.Contains(r.Script, c.want) {
			t.Errorf("want a whole script with %s, got\n%s", c.want, r.Script)
		}
	}
}

var refusals = []struct {
	code, members string
	line          int
	want          string
}{
	{"x = d.close > d.close.mean()", "", 6, "looks ahead"},
	{"x = d.close > d.close.iloc[-1]", "", 6, "looks ahead"},
	{"x = d.close > d.close.rolling(5, center=True).max()", "", 6, "looks ahead"},
	{"d.bfill(inplace=True)\n" + rises, "", 6, "looks ahead"},
	{"x = d.close > self.dp.get_pair_dataframe(metadata['pair'], '1h').close", "", 6, "looks ahead"},
	{"x = d.close.rolling(5, win_type='triang').mean() > 1", "", 6, "these arguments"},
	{"x = ta.SMA(d, 500).shift(500) > 1", "", 6, "1000 candles"},
	{"x = ta.MACD(d, 12, 26, 1).macdsignal > 0", "", 6, "signalperiod of 1"},
	{"u = private.score()\nx = u > 1\nd.loc[u < 0, 'exit_long'] = 1", "", 6, "private.score"},
	{"_ = private.adjust(d)\n" + rises, "", 6, "private.adjust"},
	{"a = d.close.values\nfor i in range(len(d)): a[i] = 0\n" + rises, "", 7, "scan"},
	{"a = d.close.values[5:]\na[0] = 0\n" + rises, "", 6, "selection"},
	{"c = [d.low > 1]\nif private.on: c.append(d.low > 2)\nx = c[-1]", "", 7, "private.on"},
	{"n = 1\ntry:\n d['absent']\n n = 2\nexcept KeyError: pass\nx = d.low > n", "", 7, "try block"},
	{"x = d.low > {'ETH/USDT': 2}.get(metadata['pair'], 1)", "", 6, "pair's name"},
	{"x = d.low > self.config.get('level', 1)", "", 6, "self.config"},
	{"x = d.low > self.memory['n']", "def custom_exit(self, **k): self.memory['n'] = 1", 9, "one call to the next"},
	{rises, "def bot_loop_start(self, **k): self.stoploss = -0.2", 9, "one call to the next"},
	{rises, "def custom_exit(self, pair, **k): self.lock_pair(pair, 1)", 9, "lock_pair"},
	{rises, "def confirm_trade_exit(self, exit_reason, **k): return exit_reason != 'stop_loss'", 9, "refuse a stop"},
	{rises, "def custom_stake_amount(self, proposed_stake, **k): return proposed_stake * 2", 9, "size"},
	{rises, "def custom_roi(self, **k): return 0.1\nuse_custom_roi = True", 9, "target"},
	{rises, "protections = [{'method': 'CooldownPeriod', 'stop_duration_candles': 300}]", 9, "a day"},
	{"x = d.close > d.low.tail(5).min()", "", 6, "selection"},
	{"x = (d.close / d.volume).replace(np.inf, 0) > 1", "", 6, "infinity"},
	{"x = d.close > d.resample('1h', on='date').agg({'close': 'last'}).close", "", 6, "looks ahead"},
	{"x = d.resample('1h', on='date').agg({'close': 'mean'}).close > 1", "", 6, "resampling"},
	{"h = self.dp.get_pair_dataframe(metadata['pair'], '1h')\na = pd.Series(0, h.index)\na += h.low\nx = d.low > a", "", 9, "looks ahead"},
	{rises, "def min_roi_reached(self, *a): return False", 9, "freqtrade itself"},
	{rises, "def adjust_trade_position(self, **k): return 5\nposition_adjustment_enable = True", 9, "decide"},
	{rises, "def custom_exit(self, pair, **k): return self.dp.get_pair_dataframe(pair).resample('1h', on='date').agg({'low': 'min'}).low.iloc[-1] > 1",
		9, "unfinished"},
	{rises, "timeframe = None", 9, "no timeframe"},
}

func TestRefusalsHaveLineAndAdvice(t *testing.T) {
	for _, c := range refusals {
		r := convert(t, strategyWith(c.code, c.members), freqtrade.Options{})
		if !slices.ContainsFunc(r.Findings, func(f freqtrade.Finding) bool {
			return f.Blocks && f.Line == c.line && f.Advice != "" && strings.Contains(f.Text+f.Advice, c.want)
		}) {
			t.Errorf("%s %s: got %v, want %q in line %d", c.code, c.members, r.Findings, c.want, c.line)
		}
	}
}

func TestOptionsOverrideTheClass(t *testing.T) {
	source := strings.ReplaceAll(read(t, "Pullback.py"), "usdt", "eur") + "class Wider(Pullback):\n    stoploss = -0.2\n"
	if _, err := freqtrade.Convert([]byte(source), freqtrade.Options{}); !errors.Is(err, freqtrade.ErrSeveralClasses) {
		t.Errorf("without a class: got %v", err)
	}
	r := convert(t, source, freqtrade.Options{File: "Wider.py", Params: map[string]map[string]any{"buy": {"buy_rsi": 22.0}},
		Settings: map[string]any{"timeframe": "1h", "stake_currency": "EUR", "minimal_roi": map[string]any{"0": 0.5}}})
	for _, want := range []string{`timeframe = "1h"`, `"buy_rsi", 22,`, `"BTCEUR"`, "stop_loss = 0.2", `{"0m": with_fees(0.5)}`} {
		if !strings.Contains(r.Script, want) {
			t.Errorf("want %s in\n%s", want, r.Script)
		}
	}
}

func TestEndlessCodeEnds(t *testing.T) {
	for _, code := range []string{
		"while True:\n while True: x = 1",
		"def f(): return f() + f()\nx = f()",
		"x = 'a'\nfor i in range(99): x += x",
		"x = [0] * 10 ** 12",
		"d['a'] = np.where(d.low > 1, 1, np.nan)\nfor i in range(60):\n" +
			" d['a'] = np.where(d.low > i, d.a, np.where(d.high > i, d.a, 1))\nx = d.a.fillna(1) > 0",
		"x = d.low\nfor i in range(5000):\n for j in range(5000): x = x * x",
	} {
		if r, err := freqtrade.Convert([]byte(strategyWith(code, "")), freqtrade.Options{}); err == nil && r.Whole() {
			t.Errorf("%s: got a whole script", code)
		}
	}
}

func FuzzConvert(f *testing.F) {
	for _, name := range examples {
		f.Add(read(f, name+".py"))
	}
	for _, c := range translations {
		f.Add(strategyWith(c.code, c.members))
	}
	for _, c := range refusals {
		f.Add(strategyWith(c.code, c.members))
	}
	f.Fuzz(func(t *testing.T, source string) {
		r, err := freqtrade.Convert([]byte(source), freqtrade.Options{})
		if err != nil || r.Whole() {
			return
		}
		if _, err := load(t, r.Script); err == nil {
			t.Fatalf("a draft loads:\n%s", r.Script)
		}
	})
}
