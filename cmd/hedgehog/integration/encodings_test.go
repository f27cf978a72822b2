package integration_test

import (
	"os"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

const crossScript = "timeframe = '1h'\nentry = close > ta.sma(close, 9)\nexit = not entry\n"

// textFiles have characters that are not ASCII. The other files that a command reads are always UTF-8.
var textFiles = []struct {
	name, text, command string
	want                string // in the output
	strayAt             string // the place that the error names in Windows-1252; empty: the bytes are harmless
}{
	{"a.yaml", "# für Zürich\nname: alpha # größer\n", "config show --config a.yaml", "alpha", ""},
	{"a.yaml", "name: alpha\ndata-dir: /srv/müller\n", "config show --config a.yaml", "/srv/müller", "a.yaml:2: data-dir: "},
	{"a.yaml", "name: alpha\napi-secret: 'SECRET #ä'\n", "config show --config a.yaml", "alpha", "a.yaml:2: api-secret: "},
	{"a.yaml", "# ü\nname:\u00a0alpha\nzone: a\n", "config show --config a.yaml", "alpha", "a.yaml:2: "},
	{"a.star", "# © Müller's\n'Kreuzung für 1h'\ndef f(x = (1)):\n  'größer'\n" + crossScript,
		"strategy check a.star", "has no errors", ""},
	{"a.star", crossScript + "n = param('n', 9, low = 2, high = 50, help = '# Länge')\n",
		"strategy check a.star", "# Länge", "a.star:4: "},
	{"Dip.py", "'''Müller'''\n# größer\n" + dipStrategy, "strategy convert Dip.py", "dip.star", ""},
	{"Dip.py", "author = 'Müller'\n" + dipStrategy, "strategy convert Dip.py", "dip.star", "Dip.py: line 1: "},
	{"Dip.py", "# größer\n" + dipStrategy, "strategy convert Slow.py", "slow.star", ""},
	{"a.json", `{"bot_name": "Müller", /* ä */ ` + dipConfig[1:], "strategy convert Dip.py a.json", "BTCUSDT,ETHUSDT", ""},
	{"a.json", `{"add_config_files": ["müller.json"]}`, "strategy convert Dip.py a.json", "BTCUSDT,ETHUSDT", "a.json: "},
}

func TestTextFilesInEachEncoding(t *testing.T) {
	const unmarked, stray = "UTF-16 without a byte order mark: save it as UTF-8", "the text is not UTF-8: save it as UTF-8"
	for name, saved := range map[string]struct {
		encoding.Encoding
		refusal string
	}{
		"UTF-8":              {unicode.UTF8, ""},
		"UTF-8 with a mark":  {unicode.UTF8BOM, ""},
		"UTF-16LE":           {unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), ""},
		"UTF-16BE":           {unicode.UTF16(unicode.BigEndian, unicode.UseBOM), ""},
		"UTF-16LE, unmarked": {unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), unmarked},
		"UTF-16BE, unmarked": {unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), unmarked},
		"Windows-1252":       {charmap.Windows1252, stray},
	} {
		for _, f := range textFiles {
			t.Run(name+" "+f.name, func(t *testing.T) {
				inDirectoryWith(t, map[string]string{
					"Dip.py": dipStrategy, "Slow.py": "from Dip import Dip\nclass Slow(Dip): timeframe = '4h'", "müller.json": dipConfig,
				})
				content, err := saved.NewEncoder().Bytes([]byte(f.text))
				if err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(f.name, content, 0o600); err != nil {
					t.Fatal(err)
				}
				want, refused := f.want, true
				switch {
				case saved.refusal == unmarked:
					want = unmarked
				case saved.refusal == stray && f.strayAt != "":
					want = f.strayAt + stray
				default:
					refused = false
				}
				r := programtest.Run(t.Context(), strings.Fields(f.command)...)
				output := r.Stdout + r.Stderr
				if refused != (r.Code != program.ExitOK) || !strings.Contains(output, want) || strings.Contains(output, "SECRET") {
					t.Errorf("%q: got %+v, want %q", f.text, r, want)
				}
			})
		}
	}
}
