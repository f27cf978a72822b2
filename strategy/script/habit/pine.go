package habit

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"hedgehog/strategy/script/output"
)

const (
	maxPineLines = 500 // that are reported
	maxPineNames = 5   // unknown ones in a statement; advice on each takes a millisecond
)

var (
	docstring    = lazily(`(?s)""".*?"""|'{3}.*?'{3}`)
	pineHeading  = lazily(`(?m)^(?:// ?@version *=|(?:strategy|indicator|study) *\( *(?:["']|title))`)
	pineCode     = lazily(`^(?:TEXT|[^/]|/[^/])*`) // up to a comment
	pineDeclared = lazily(`(?m)^\s*(?:\w+ +)*(?:(\w+) *:?=|\[([\w, ]+)\] *=|(\w+\(.*\)) *=>)`)
	pineHistory  = lazily(`TEXT|[\w)]\[[^\[\]]+\]`)
	pineName     = lazily(`TEXT|\.?\w[\w.]*`)
	pineFour     = lazily(`^(?:cross(?:over|under)?|highest|lowest|barssince|valuewhen|stdev|change|rising|falling|linreg|rma|vwma|atr|stoch)$`)
	pineColor    = lazily(`(color *= *)#\w+`)
	word         = lazily(`\w+`)
)

// pineStatements explains the statements that have no equivalent on one line.
var pineStatements = []struct {
	pattern func() *regexp.Regexp
	why     string
}{
	{lazily(`^(?:if|else|switch)\b|= *(?:if|switch)\b`), "a block cannot depend on a series: use the condition in entry, exit or where(condition, a, b)"},
	{lazily(`^(?:(?:entry|exit)(?:_price)?|stop|target|trail|size) *=[^=]`), "a variable with this name affects orders here: rename it"},
	{lazily(`^(?:for|while)\b`), "use ta.sum, ta.max or ta.min for a window of candles, or loop in decide"},
	{lazily(`^\w+\(.*\) *=>`), "a function begins with def name(arguments): and ends with return"},
	{lazily(`^(?:plot\w+|hline|fill|bgcolor|barcolor|alert\w*|(?:label|line|box|table)\.\w+)\(`), "this only draws or alerts: remove it"},
}

// WithoutDocstrings returns source without its strings in triple quotes, where a port may quote its original.
func WithoutDocstrings(source string) string { return docstring().ReplaceAllString(source, "") }

// IsPine reports whether source has the heading of a Pine script.
func IsPine(source string) bool { return pineHeading().MatchString(WithoutDocstrings(source)) }

// Pine returns advice for each statement of a Pine script that has to change. names are those that scripts can use.
func Pine(source string, names []string) (all []output.Finding) {
	known := make(map[string]bool)
	for _, name := range slices.Concat(names, []string{"and", "or", "not", "True", "False"}) {
		known[name] = true
	}
	for _, g := range pineDeclared().FindAllStringSubmatch(source, -1) {
		for _, name := range word().FindAllString(g[1]+g[2]+g[3], -1) {
			known[name] = true
		}
	}
	short := goesShort().FindString(source) // all that Advice needs of the source
	lines := strings.Split(source, "\n")
	for i := 0; i < len(lines) && len(all) < maxPineLines; i++ {
		first, code := i+1, strings.TrimSpace(pineCode().FindString(lines[i]))
		for code != "" && i+1 < len(lines) && continues(lines[i+1]) {
			i++
			if len(code) <= maxLine {
				code += " " + strings.TrimSpace(pineCode().FindString(lines[i]))
			}
		}
		if advice := pineAdvice(code, short, known); advice != "" {
			all = append(all, output.Finding{Line: first, Severity: output.Error, Message: advice})
		}
	}
	return all
}

// continues reports whether a line belongs to the statement before it: Pine then indents it by other than a multiple of four spaces.
func continues(line string) bool { return (len(line)-len(strings.TrimLeft(line, " ")))%4 != 0 }

// pineAdvice returns the advice for one statement. The interpreter would stop at the script's first error, so this asks Advice
// about the errors that the statement is bound to cause.
func pineAdvice(code, source string, known map[string]bool) string {
	for _, s := range pineStatements {
		if s.pattern().MatchString(code) {
			return s.why
		}
	}
	if len(code) > maxLine {
		return "this statement is too long for advice: split it"
	}
	why := ""
	code = pineColor().ReplaceAllString(code, "${1}color.rgb") // Advice would take # for a comment
	code = pineHistory().ReplaceAllStringFunc(code, func(match string) string {
		if !strings.HasSuffix(match, "]") {
			return match
		}
		why = "a series stands for the latest candle, and shift goes back"
		return strings.TrimSuffix(match[:1]+".shift("+match[2:len(match)-1]+")", ".shift(0)")
	})
	code = pineName().ReplaceAllStringFunc(code, func(name string) string {
		if known[name] || !pineFour().MatchString(name) {
			return name
		}
		why = "the indicators are in ta" // as in Pine since version 5
		return "ta." + name
	})
	messages := []string{"", "plot: ", "ta.x: high: is a int"}
	for _, name := range unknownNames(code, known) {
		messages = append(messages, "undefined: "+name)
	}
	for _, message := range messages {
		if name, ok := strings.CutPrefix(message, "undefined: "); code == "" || ok && !slices.Contains(unknownNames(code, known), name) {
			continue
		}
		advice := Advice(Error{Message: message, Source: source, Line: code})
		if reason, fixed, ok := strings.Cut(advice, write); ok {
			why, code = cmp.Or(why, reason), fixed
		} else if advice != "" {
			return advice
		}
	}
	switch unknown := unknownNames(code, known); {
	case unknown != nil:
		return "scripts have no " + strings.Join(unknown, ", ")
	case why == "":
		return ""
	default:
		return why + write + code
	}
}

// unknownNames returns the names that code reads, and that are not known.
func unknownNames(code string, known map[string]bool) (unknown []string) {
	for _, name := range pineName().FindAllString(keyword().ReplaceAllString(code, "$1$2"), -1) {
		name = strings.TrimSuffix(name, ".shift")
		if unicode.IsLetter(rune(name[0])) && !known[name] && !slices.Contains(unknown, name) && len(unknown) < maxPineNames {
			unknown = append(unknown, name)
		}
	}
	return unknown
}
