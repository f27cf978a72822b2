// Package habit recognizes what people write in a script because they know Python, pandas, Pine or freqtrade, and says how
// it has to be written. It looks only at text, and changes nothing that runs.
//
// Advice must not change what a line means. It includes a rewritten line only if every argument is accounted for (see
// keepsArguments) and nothing foreign is left in it (see explanations). Otherwise it explains in words.
package habit

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"hedgehog/strategy/series"
)

// Error is an error of a script.
type Error struct {
	Message string
	Source  string // the whole script
	Line    string // of the source
	Column  int    // in characters, from 1
	Decide  bool   // the line is in decide, or in a function that it calls, so that series are lists

	pointed bool // Column is in the match that is being rewritten
}

// habit is a way to write something that scripts do not have.
type habit struct {
	// message matches the errors that it causes. Empty: it is always wrong, so it is corrected in any line with an error.
	message string
	pattern string // see placeholders
	fix     fix    // nil: why is the whole advice
	why     string
}

// fix returns what takes the place of a match. groups has the match and its groups.
type fix func(e *Error, groups []string) string

// to returns a fix that fills $1 to $9 of a template.
func to(template string) fix { return either(template, template) }

// either is to with one template for series, and one for decide.
func either(series, decide string) fix {
	return func(e *Error, groups []string) string {
		var pairs []string
		for at, group := range groups {
			pairs = append(pairs, "$"+string(rune('0'+at)), group)
		}
		if e.Decide {
			return strings.NewReplacer(pairs...).Replace(decide)
		}
		return strings.NewReplacer(pairs...).Replace(series)
	}
}

// Parts of patterns. Brackets can be nested three deep.
const (
	bracketed = `[(\[](?:[^()\[\]]|[(\[](?:[^()\[\]]|[(\[][^()\[\]]*[)\]])*[)\]])*[)\]]`
	operand   = `(?:\w+|` + bracketed + `)(?:` + bracketed + `|\.\w+)*`
)

// placeholders replaces the words that patterns have for parts of code.
var placeholders = strings.NewReplacer(
	"OPERAND", operand,
	"TERM", `-?`+operand+`(?: *[-+*/] *-?`+operand+`)*`,
	"ARGUMENTS", `(?:[^()\[\]]|`+bracketed+`)*`,
	"ARGUMENT", `(?:[^,()\[\]]|`+bracketed+`)+`,
	"BANDS", `\[?(\w+) *, *(\w+) *, *(\w+)\]?`,
	"FRAME", `\b(?:dataframe|df|data)`,
	"TEXT", `(?:"[^"]*"|'[^']*')`,
)

// lazily returns a pattern that is compiled when it is needed, so that a process starts fast.
func lazily(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(placeholders.Replace(pattern)) })
}

type compiled struct {
	habit
	messages, code *regexp.Regexp
}

var all = sync.OnceValue(func() []compiled { return compile(slices.Concat(habits, explanations)) })

func compile(habits []habit) (all []compiled) {
	for _, h := range habits {
		all = append(all, compiled{h, regexp.MustCompile(h.message), regexp.MustCompile(placeholders.Replace(h.pattern))})
	}
	return all
}

// maxLine is the size in bytes of the longest line that is corrected, before and after.
const maxLine = 300

// Advice returns the reason for an error and, if possible, the rewritten line. It returns "" if it knows no habit that causes it.
func Advice(e Error) string {
	if len(e.Line) > maxLine {
		return ""
	}
	if name, _, found := strings.Cut(e.Line, "="); found && strings.HasPrefix(e.Message+" ", "undefined: "+strings.TrimRight(name, " ")+" ") {
		return recursive
	}
	why, line := "", withoutComment(e.Line)
	if pineOrder().MatchString(line) && goesShort().MatchString(e.Source) { // one line does not tell which position it closes
		return pineReversal
	}
	if fixed := latestValues(&e, line); fixed != line {
		why, line = "there is a value for each candle, and [-1] is the latest", fixed
	}
	for _, h := range all() {
		if h.message != "" && (why != "" || !h.messages.MatchString(e.Message)) {
			continue
		}
		for range 5 { // for matches within a match
			fixed, ok := h.apply(&e, line)
			if !ok {
				return h.why
			}
			if fixed == line || len(fixed) > maxLine {
				break
			}
			if line, why = fixed, cmp.Or(why, h.why); h.message != "" {
				break
			}
		}
	}
	if why == "" {
		return ""
	}
	for _, g := range indicatorCall().FindAllStringSubmatch(withoutComment(line), -1) {
		if series.Functions()[strings.ToLower(g[1])] == nil {
			return why + ", and ta has no " + g[1]
		}
	}
	return why + write + strings.TrimSpace(line)
}

// write precedes the corrected line, with which advice ends.
const write = "; write: "

// apply rewrites the matches that begin outside strings and comments. It reports false if one needs an explanation instead.
func (h compiled) apply(e *Error, line string) (_ string, ok bool) {
	var fixed strings.Builder
	end := 0
	for _, at := range h.code.FindAllStringSubmatchIndex(withoutComment(line), -1) {
		if inString(line[:at[0]]) {
			continue
		}
		if h.fix == nil {
			return "", false
		}
		groups := make([]string, len(at)/2)
		for g := range groups {
			if at[2*g] >= 0 {
				groups[g] = line[at[2*g]:at[2*g+1]]
			}
		}
		e.pointed = utf8.RuneCountInString(line[:at[0]]) < e.Column && e.Column <= utf8.RuneCountInString(line[:at[1]])
		replacement := h.fix(e, groups)
		if !keepsArguments(groups[0], replacement) {
			return "", false
		}
		fixed.WriteString(line[end:at[0]] + replacement)
		end = at[1]
	}
	return fixed.String() + line[end:], true
}

var (
	indicatorCall = lazily(`\bta\.(\w+)\(`)
	pineOrder     = lazily(`\bstrategy\.(?:entry|order|close|close_all|short)\b`)
	goesShort     = lazily(`(?i)\bsell_short\(|\bstrategy\.(?:short\b|entry\(TEXT, *(?:long *= *)?false\b|close\( *["'][^"']*(?:short|sell))`)
	token         = lazily(`TEXT|\d*\.\d+|\w+|[()]`)
	keyword       = lazily(`([(,]) *\w+ *=([^=])`)
	// dispensable matches the only arguments that a rewrite may omit. Its groups are the text around them.
	dispensable = lazily(
		`\b(?:color|linewidth|style|overlay|shorttitle|comment|group|inline|tooltip|step|space|optimize) *=ARGUMENT` + // no effect on orders
			`|\b(?:dataframe|df|hlc3|strategy\.long|adjust *= *False)\b` + // implied by the new spelling
			`|^(strategy\.\w+\() *TEXT` + // an order's label
			`|^(ta\.(?:valuewhen|linreg)\(.*), *0\)$`) // no offset
)

// keepsArguments reports whether each name, number and string within the parentheses of code occurs at least as often in its
// replacement, unless it is dispensable. Every rewrite passes this check, so a pattern that matches too much cannot drop an argument.
func keepsArguments(code, replacement string) bool {
	available := make(map[string]int)
	for _, t := range tokens(replacement) {
		available[t]++
	}
	depth := 0
	for _, t := range tokens(dispensable().ReplaceAllString(code, "$1$2")) {
		switch {
		case t == "(":
			depth++
		case t == ")":
			depth--
		case depth > 0:
			if available[t]--; available[t] < 0 {
				return code == replacement
			}
		}
	}
	return true
}

// tokens returns the parentheses and values in code, without argument names. 2 equals 2.0, and true equals True.
func tokens(code string) []string {
	all := token().FindAllString(strings.ToLower(keyword().ReplaceAllString(code, "$1$2")), -1)
	for i, t := range all {
		if f, err := strconv.ParseFloat(t, 64); err == nil {
			all[i] = strconv.FormatFloat(f, 'g', -1, 64)
		}
	}
	return all
}

// inString reports whether code ends within a string.
func inString(code string) bool {
	var quote byte
	for at := 0; at < len(code); at++ {
		switch c := code[at]; {
		case c == '\\':
			at++
		case c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		}
	}
	return quote != 0
}

func withoutComment(line string) string {
	for at := range line {
		if line[at] == '#' && !inString(line[:at]) {
			line = line[:at]
			break
		}
	}
	return strings.TrimRight(line, " \t\r")
}

// split splits a list at the commas that are neither in brackets nor in strings.
func split(list string) (elements []string) {
	depth, first := 0, 0
	for at, c := range list + "," {
		switch {
		case inString(list[:at]):
		case c == '(' || c == '[':
			depth++
		case c == ')' || c == ']':
			depth--
		case c == ',' && depth == 0:
			if e := strings.TrimSpace(list[first:at]); e != "" {
				elements = append(elements, e)
			}
			first = at + 1
		}
	}
	return elements
}
