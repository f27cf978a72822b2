package freqtrade_test

import (
	"runtime"
	"strings"
	"testing"

	"hedgehog/strategy/freqtrade"
)

func wantDraft(t *testing.T, code, members string) {
	t.Helper()
	if r := convert(t, "import functools, math, operator, talib, technical\n"+strategyWith(code, members), freqtrade.Options{}); r.Whole() {
		t.Errorf("%q %q: want a draft, got\n%s", code, members, r.Script)
	}
}

func TestHiddenChangesOfAColumnAreRefused(t *testing.T) {
	for _, change := range []string{
		"_ = np.multiply(d.low, 2, out=d.close.values)",
		"np.negative(d.low.values, d.close.values)",
		"_ = np.nan_to_num(d.close.values, copy=False)",
		"pd.Series.clip(d.close, lower=1, inplace=True)",
		"operator.setitem(d, 'close', 1)",
		"np.asarray(d.close)[d.low > 1] = 0",
		"d.close.to_numpy(dtype=float)[d.low > 1] = 0",
		"d.copy(deep=False).loc[d.low > 1, 'close'] = 0",
		"v = d.close.values[5:]\nv *= 2",
		"d.iloc[:, 4] = d.high",
		"pd.DataFrame(d).loc[d.low > 1, 'close'] = 0",
		"pd.DataFrame(data=d.close).loc[d.low > 1, 'close'] = 0",
		"pd.options.mode.copy_on_write = True\nd['close'][d.low > 1] = 0",
		"pd.set_option('display.width', 80, 'mode.copy_on_write', True)\nd['close'][d.low > 1] = 0",
		"d['top'] = np.maximum(d.low, d.high, d.close)",
		"_ = np.sqrt(d.low, d.close)",
		"_ = operator.setitem(d, 'close', 1)",
		"_ = pd.Series.clip(d.close, lower=1, inplace=True)",
		"d['signal'] = d.low\n_ = technical.indicators.vwmacd(d)\nd['close'] = d.signal",
		"d['SMA_10'] = d.low\n_ = d.ta.sma(append=True)\nd['close'] = d.SMA_10",
		"_ = private.adjust({'frames': [d]})",
		"def f(e): e['close'] = e.low\nfunctools.partial(f, d)()",
		"@functools.cache\ndef f(): d['close'] = d.low\nf()",
		"def f(row):\n row['low'] *= 2\n return row['low']\nd['close'] = d.apply(f, axis=1)",
	} {
		wantDraft(t, change+"\n"+rises, "")
	}
}

func TestUncertainValuesAreRefused(t *testing.T) {
	for _, code := range []string{
		"c = [1, 2, 3]\ndel c[0]\nn = c[1]",
		"c = [1]\nfor n in c:\n if n < 3: c.append(n + 1)",
		"n = 1\n[n := k for k in (2,)]",
		"try:\n import absent\n n = 1\nexcept ImportError: n = 2",
		"u = np.arange(3)\ntry:\n u[7]\n n = 1\nexcept IndexError: n = 2",
		"try:\n 1 / 0\n n = 1\nexcept ZeroDivisionError: n = 2",
		"if private.on: d['a'] = 1\nn = 1 if 'a' in d.copy().columns else 2",
		"class Empty:\n def __len__(self): return 0\nn = 1 if Empty() else 2",
		"g = (k for k in (1, 2))\nn = sum(g) + sum(g)",
		"g = map(abs, (1, 2))\nn = sum(g) + sum(g)",
		"n = np.where(d.low > 1, 1, 0)\nn[d.low > 2] = 0.5",
		"n = (d.low[d.low > 1] > 2) | (d.high > 3)",
		"global n\ndef f():\n global n\n n = 2\nn = 1\nf()",
		"n = math.isclose(1, 1.000001)",
		"n = talib.stream.SMA(d.close, 5)",
		"h = self.dp.get_pair_dataframe(metadata['pair'], '1h')\nh['a'] = q.crossed_above(h.close, h.open.where(h.low > 1))\n" +
			"n = merge_informative_pair(d, h, '5m', '1h').a_1h",
	} {
		wantDraft(t, code+"\nx = d.low > n", "")
	}
}

func TestHiddenEffectsOnOrdersAreRefused(t *testing.T) {
	for _, members := range []string{
		"seen = {}\ndef confirm_trade_entry(self, pair, **k):\n self.seen[pair] = 1\n return len(self.seen) < 3",
		"last = 0\ndef confirm_trade_entry(self, rate, **k):\n ok, type(self).last = rate > self.last, rate\n return ok",
		"def bot_loop_start(self, **k):\n for t in private.trades(): t.adjust_stop_loss(1, 0.1)",
		"def bot_loop_start(self, **k):\n for t in private.trades(): t.stop_loss = 1",
		"def order_filled(self, trade, **k): return trade.adjust_stop_loss(1, 0.1)",
		"@private.timed\ndef bot_start(self, **k): self.stoploss = -0.2",
		"bot_loop_start = private.loop",
		"def __init__(self, config): self.confirm_trade_exit = private.veto",
		"def bot_start(self, **k): self.timeframe = '1h'",
		"def custom_exit(self, current_profit, **k):\n print(self.memory['absent'])\n return current_profit > 0",
		"minimal_roi = {'0': None, '60': 0.01}",
	} {
		wantDraft(t, rises, members)
	}
}

func TestMeaningsOfPythonAndFreqtrade(t *testing.T) {
	const leaves = rises + "\nd['exit_long'] = d.low > 9"
	long := strings.Repeat("a", 60)
	for _, c := range []struct{ code, members, want string }{
		{"for n in {2, 1}: x = d.low > n", "", "Note (line 6): A set"},
		{"x = d.low > 1 // 0.1", "", "low > 9"},
		{"pd.Series(d.close)[d.low > 1] = 0\n" + rises, "", "where(low > 1, 0, close)"},
		{"x = (d.close[d.low > 1] + d.open).fillna(7) > 2", "", "fill(where(low > 1, close, undefined) + open, 7)"},
		{"i, j = (d.low > 1) * 1, (d.low > 2) * 1\nx = (i & j) + (i | j) == 2", "", "== 2"},
		{"d['a'] = None\nd.loc[d.low > 1, 'a'] = 'up'\nx = d.a.astype(bool)", "", "= low > 1\n"},
		{"x = np.log(d.volume).rolling(5).mean() > 1", "", "Note (line 6): A root or a logarithm"},
		{"x = d.low > self.buy_n.value", "buy_params = {'buy_n': 7}\ndef bot_start(self): self.buy_n = IntParameter(1, 9, default=2)", `"buy_n", 7,`},
		{"x = d.low > self.f()", "n = 1\ndef bot_start(self): self.n = 2\n@classmethod\ndef f(cls): return cls.n", "low > 1"},
		{"x = d.low > self.minimal_roi.get(0, 5)", "minimal_roi = {'0': 0.3}", "low > 0.3"},
		{"x = d.low > [*self.minimal_roi.values()][0]", "minimal_roi = {'9': 0.1, '0': 0.3}", "low > 0.3"},
		{rises, "def bot_start(self): self.__class__.stoploss = -0.2", "stop_loss = 0.1"},
		{"x = d.low > self.n", "n = 1\ndef bot_start(self): self.__class__.n = 2", "low > 2"},
		{rises, "def bot_start(self): self.__dict__['stoploss'] = -0.2", "stop_loss = 0.2"},
		{rises, "def __init__(self, config): config['stoploss'] = -0.2", "stop_loss = 0.2"},
		{rises, "@property\ndef trailing_stop(self): return True", "trailing_stop = 0.1"},
		{leaves, "use_exit_signal = None", "exit = False"},
		{leaves, "exit_profit_only = True", "Note (line 10): exit_profit_only"},
		{leaves, "def confirm_trade_exit(self, exit_reason, rate, **k): return exit_reason != 'exit_signal' or rate > 5", "Note (line 10)"},
		{rises + "\nd['enter_short'] = d.low > 9", "can_short = True", "funding"},
		{rises + "\nd['enter_tag'] = np.where(d.low > 1, '" + long + "x', '" + long + "y')",
			"def custom_exit(self, trade, **k): return trade.enter_tag.endswith('x')", `a 2":`},
	} {
		r := convert(t, strategyWith(c.code, c.members), freqtrade.Options{Settings: map[string]any{"trailing_stop": false}})
		if !r.Whole() || !strings.Contains(r.Script, c.want) {
			t.Errorf("%q %q: want a whole script with %q, got\n%s", c.code, c.members, c.want, r.Script)
		}
	}
}

func TestSmallFilesTakeLittleMemory(t *testing.T) {
	for name, code := range map[string]string{
		"findings": "u = private.f(" + strings.Repeat("private.g(),\n", 30) + ")\nfor i in range(300):\n for j in range(300): u()",
		"elements": "a = [0] * 5000\nb = [" + strings.Repeat("*a, ", 1000) + "]",
		"columns":  "for i in range(2000): d[f'c{i}'] = 1\nb = [d.copy() for i in range(1000)]",
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, _ = freqtrade.Convert([]byte(strategyWith(code+"\n"+rises, "")), freqtrade.Options{}) // it may be too complex
		runtime.ReadMemStats(&after)
		if megabytes := (after.TotalAlloc - before.TotalAlloc) >> 20; megabytes > 400 {
			t.Errorf("many %s: allocated %d MB", name, megabytes)
		}
	}
}

func TestCallbacksShareTheAnalyzedDataframe(t *testing.T) {
	const begin = "(self, pair, **k):\n d, _ = self.dp.get_analyzed_dataframe(pair, '5m')\n "
	for write, read := range map[string]string{
		"d['low'] = d.high":            "d.low.iloc[-1] > 1",
		"d.loc[d.high > 2, 'low'] = 0": "d.low.iloc[-1] > 1",
		"d['seen'] = 1":                "d.iloc[-1].get('seen', 0) == 0",
		"d['enter_long'] = 0":          "True",
	} {
		wantDraft(t, rises, "def custom_exit"+begin+write+"\ndef confirm_trade_entry"+begin+"return "+read)
	}
	own := "def custom_exit" + begin + "d['a'] = d.low * 2\n return d.a.iloc[-1] > 1"
	if r := convert(t, strategyWith("pd.options.mode.chained_assignment = None\n"+rises, own), freqtrade.Options{}); !r.Whole() {
		t.Errorf("a callback cannot read its own column:\n%s", r.Script)
	}
}
