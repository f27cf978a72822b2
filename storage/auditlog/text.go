package auditlog

import (
	"cmp"
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"
	"unicode"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
)

var channelNames = map[Channel]string{CLI: "CLI", Web: "web UI", API: "API", Telegram: "Telegram"}

// By describes the author: "alice (CLI)".
func (e *Entry) By() string {
	if e.Channel == Webhook {
		return "webhook"
	}
	return fmt.Sprintf("%s (%s)", cmp.Or(quoted(e.User), "local user on "+e.Node), channelNames[e.Channel])
}

// Lines describes each change in a line: "LTCUSDT grid: stop_loss 5% → 0%".
func (e *Entry) Lines() []string {
	return e.lines(func(_ Change, f Field) string { return strings.TrimSuffix(f.Name, "_us") + " " + f.values(f.format) })
}

func (e *Entry) lines(describe func(Change, Field) string) []string {
	lines := []string{}
	for _, c := range e.Changes {
		lines = append(lines, c.line(describe))
	}
	if e.Omitted > 0 {
		lines = append(lines, "and "+human.Count(e.Omitted, "more change"))
	}
	if e.Outcome != "" {
		lines = append(lines, "outcome: "+string(e.Outcome))
	}
	return lines
}

// shownSymbols is the maximum number of symbols in a line.
const shownSymbols = 5

func (c Change) line(describe func(Change, Field) string) string {
	subject := strings.Join(c.Symbols[:min(len(c.Symbols), shownSymbols)], ", ")
	if more := len(c.Symbols) - shownSymbols; more > 0 {
		subject += fmt.Sprintf(" (+%d more)", more)
	}
	subject = strings.TrimSpace(subject + " " + quoted(c.Name))
	fields := make([]string, len(c.Fields))
	for i, f := range c.Fields {
		fields[i] = describe(c, f)
	}
	if subject != "" && len(fields) > 0 {
		subject += ": "
	}
	return subject + strings.Join(fields, ", ")
}

// fractions has the names of the fields that are shown in percent.
var fractions = func() map[string]bool {
	names := map[string]bool{"drift": true}
	for _, t := range []reflect.Type{reflect.TypeFor[strategy.Settings](), reflect.TypeFor[strategy.Limits]()} {
		for _, f := range reflect.VisibleFields(t) {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			names[name] = f.Tag.Get("value") == "fraction"
		}
	}
	return names
}()

// values returns the field's new value, after the old one if it had any.
func (f Field) values(format func(string) string) string {
	if f.Old == "" {
		return format(f.New)
	}
	return format(f.Old) + " → " + format(f.New)
}

// format formats the field's old or new value.
func (f Field) format(value string) string {
	if fractions[strings.TrimPrefix(f.Name, "script_exits.")] || strings.HasPrefix(f.Name, "weights.") {
		if d, err := decimal.NewFromString(value); err == nil {
			return d.Shift(2).String() + "%"
		}
	}
	if strings.HasSuffix(f.Name, "_us") {
		if n, err := strconv.ParseInt(value, 10, 64); err == nil {
			return exchange.Micros(n).Time().UTC().Format(time.RFC3339)
		}
	}
	return cmp.Or(quoted(value), "none")
}

// quoted quotes text that could be mistaken for several fields or lines.
func quoted(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return r == ' ' || r == '"' || !unicode.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}
