package exchange_test

import (
	"cmp"
	"testing"

	"hedgehog/exchange"
)

func TestPasswordsInURLsAreHidden(t *testing.T) {
	for url, want := range map[string]string{
		"https://example.com/a?b=c":     "https://example.com/a?b=c",
		"https://ada:pass@example.com":  "https://example.com",
		"wss://ada:p@ss/w@rd@host:1/a":  "wss://host:1/a",
		"ada:pass@example.com":          "example.com",
		"HTTP://ada:pass\n@example.com": "HTTP://example.com",
		"ht tp://ada:pass@example.com":  "example.com",
	} {
		if got := exchange.RedactURL(url); got != want {
			t.Errorf("%q is shown as %q, want %q", url, got, want)
		}
	}
}

func TestPasswordsInTextsAreHidden(t *testing.T) {
	for text, want := range map[string]string{
		`exchange http://ada:pass@host:1: refused`:        `exchange http://host:1: refused`,
		`--a "wss://ada:p@ s/\"w@host" or (ws://:/p@b)`:   `--a "wss://host" or (ws://b)`,
		`join ada:pass@host:1, "ada:p w@host"`:            `join host:1, "host"`,
		`want discord://TOKEN@ID at http://host:1/`:       "",
		`strategy "mine@2": mine@2:3:5: write to ada@a.b`: "",
	} {
		if got := exchange.RedactPasswords(text); got != cmp.Or(want, text) {
			t.Errorf("%s is shown as %s", text, got)
		}
	}
}
