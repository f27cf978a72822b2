package freqtrade_test

import (
	"errors"
	"strings"
	"testing"

	"hedgehog/strategy/freqtrade"
)

var beside = freqtrade.Options{Folder: func(name string) []byte {
	return map[string][]byte{
		"Base.py":           []byte(strategyWith("x = d.low > self.level  # a dip", "level = 3")),
		"tools/__init__.py": []byte("from .levels import level\nfrom . import levels"),
		"tools/levels.py":   []byte("import tools\nn = 7\ndef level(d): return d.high * n\ndef ahead(d): return d.high.shift(-1)"),
		"counter.py":        []byte("seen = []\ndef level(d):\n seen.append(1)\n return len(seen)"),
		"broken.py":         []byte("key = 1 SECRET"),
		"numpy.py":          []byte("pi = 4"),
	}[name]
}}

func TestParentClassComesFromTheFolder(t *testing.T) {
	const child = "from Base import S\nclass Slow(S):\n timeframe, level = '4h', 5"
	r := convert(t, child, beside)
	if r.Class != "Slow" || r.Timeframe != "4h" || !strings.Contains(r.Script, "# a dip\nenter_long = low > 5") {
		t.Errorf("got\n%s", r.Script)
	}
	_, err := freqtrade.Convert([]byte(child), freqtrade.Options{})
	if !errors.Is(err, freqtrade.ErrMissingParent) || !strings.Contains(err.Error(), "Base.S") {
		t.Errorf("without the folder: got %v", err)
	}
}

func TestImportsComeFromTheFolder(t *testing.T) {
	const translated = "enter_long = low > high * 7\n"
	for code, want := range map[string]string{
		"from tools.levels import level\nn = 1":               translated,
		"from tools import *":                                 translated,
		"import tools as t\nlevel = t.levels.level":           translated,
		"from user_data.strategies.tools import level":        translated,
		"try: from .tools import level\nexcept: level = None": translated,
		"level = lambda d: np.pi":                             "low > 3.14",
		"from tools.levels import ahead as level":             "TODO: In tools/levels.py, line 4: A shift by -1",
		"from counter import level":                           "TODO: In counter.py, line 3: This keeps a value",
		"from ..tools import level":                           "does not know ..tools.level",
		"from broken import level":                            "broken.py is left out",
	} {
		r := convert(t, strategyWith(code+"\nx = d.low > level(d)", ""), beside)
		if !strings.Contains(r.Script, want) || strings.Contains(r.Script, "SECRET") {
			t.Errorf("%s: want %s in\n%s", code, want, r.Script)
		}
	}
}
