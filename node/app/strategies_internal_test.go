package app

import (
	"errors"
	"strings"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

// Release 0.9 runs exactly the scripts without a feature. A script's size can depend on its parameters.
func TestScriptsStartOnlyIfAllNodesCanRunThem(t *testing.T) {
	const top = "timeframe, entry, exit, n = 60, True, False, param('n', 0, low = 0, high = 50)\n"
	for source, feature := range map[string]string{
		"x = [ta.sma(close, 2 + i) for i in range(n)]":           "",
		"x = [ta.sma(close, 2 + i) for i in range(n + 1)]":       "more than 50 indicators",
		"x = [scan(lambda p: p, start = 0) for i in range(n)]":   "",
		"x = [scan(lambda p: p, start = 0) for i in range(n+1)]": "more than 50 calls of scan",
		"x = close\nfor i in range(441 + n):\n  x += x":          "",
		"x = close\nfor i in range(442 + n):\n  x += x":          "more than 500 series",
		"bar_index = 3\nx = dict(bar_index = bar_index)":         "",
		"def never(): return bar_index":                          "bar_index",
		"def decide(m): print(m.bar_index)":                      "bar_index",
		"x = scan(lambda a, b: (b, a), start = (0, 1))":          "a scan with several values",
		"all = dict(a = True)\nentry = all":                      "named entries or exits",
		"sell_short(close > 1, {'a': True})":                     "named entries or exits",
		"def decide(m): return sell(name = 'a')":                 "named entries or exits",
		"def decide(m): print(m.entry_name)":                     "named entries or exits",
		"entry = {'a': True}\ndef decide(m): pass":               "",
		"trail = position.high":                                  "position.high",
		"position = candles('1h')\nexit = position.high > high":  "",
		"timeframe = '3h'":                                       "the timeframe 3h",
		"x = candles('8h')\ndef decide(m): pass":                 "the timeframe 8h",
	} {
		d, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: top + source}, nil)
		if err != nil {
			t.Fatal(err)
		}
		params := strategy.Params{"n": decimal.New(50, 0)}
		err = checkAllCanRun(strategy.V07, d, params)
		if refused := errors.Is(err, replicated.ErrOlderPeer); refused != (feature != "") || err != nil && !strings.Contains(err.Error(), "uses "+feature+":") {
			t.Errorf("%s:\n%v, want %q", source, err, feature)
		}
		if err := checkAllCanRun(strategy.V10, d, params); err != nil {
			t.Errorf("%s:\n%v after the upgrade", source, err)
		}
	}
}
