package exchange

import (
	"fmt"
	"io"
	"log/slog"
	"regexp"
)

// Secret is a key that must not appear in output. Formatting, logging and marshalling it
// gives "[redacted]". Convert it to a string to get the value.
type Secret string

const redacted = "[redacted]"

// Format implements fmt.Formatter. It writes "[redacted]" for every verb.
func (s Secret) Format(f fmt.State, _ rune) {
	if s != "" {
		_, _ = io.WriteString(f, redacted)
	}
}

// MarshalText implements encoding.TextMarshaler.
func (s Secret) MarshalText() ([]byte, error) { return fmt.Append(nil, s), nil }

// LogValue implements slog.LogValuer.
func (s Secret) LogValue() slog.Value { return slog.StringValue(fmt.Sprint(s)) }

// userinfo matches the begin of a URL up to the user and the password.
var userinfo = regexp.MustCompile(`(?s)^([A-Za-z][A-Za-z0-9+.-]*://)?.*@`)

// RedactURL returns a URL, which may be invalid, without the user and the password.
func RedactURL(url string) string { return userinfo.ReplaceAllString(url, "$1") }

var (
	// word matches a quoted text or a word.
	word = regexp.MustCompile(`"(?:[^"\\\n]|\\.)*"|[^\s"]+`)
	// password matches a word up to the user and the password of an address: with a scheme, and else without one.
	password = regexp.MustCompile(`^([^@]*?://)[^:/@]*:.*@|^("?)[^\s:/@]*:[^\s/].*@`)
)

// RedactPasswords returns a text, such as that of an error, without the users and passwords of the URLs in it.
func RedactPasswords(text string) string {
	return word.ReplaceAllStringFunc(text, func(w string) string { return password.ReplaceAllString(w, "$1$2") })
}
