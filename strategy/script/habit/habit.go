// Package habit recognizes what people write in a script because they know Python, pandas, Pine or freqtrade, and says how
// it has to be written. It looks only at text, and changes nothing that runs.
package habit

import (
	"regexp"
	"strings"
	"sync"
)

// Error is an error of a script.
type Error struct {
	Message string
	Line    string // of the source
	Column  int    // in characters, from 1
	Decide  bool   // the line is in decide, or in a function that it calls, so that series are lists
}

// habit is a way to write something that scripts do not have.
type habit struct {
	// message matches the errors that it causes. Empty: it is always wrong, so it is corrected in any line with an error.
	message string
	pattern string // see placeholders
	fix     fix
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

var all = sync.OnceValue(func() []compiled { return compile(habits) })

func compile(habits []habit) (all []compiled) {
	for _, h := range habits {
		all = append(all, compiled{h, regexp.MustCompile(h.message), regexp.MustCompile(placeholders.Replace(h.pattern))})
	}
	return all
}

// maxLine is the size in bytes of the longest line that is corrected, before and after.
const maxLine = 300

// Advice returns the reason for an error and the line as it has to be written, or "" if it knows no habit that causes it.
func Advice(e Error) string {
	if len(e.Line) > maxLine {
		return ""
	}
	why, line := "", withoutComment(e.Line)
	if fixed := latestValues(&e, line); fixed != line {
		why, line = "there is a value for each candle, and [-1] is the latest", fixed
	}
	for _, h := range all() {
		if h.message != "" && (why != "" || !h.messages.MatchString(e.Message)) {
			continue
		}
		for range 5 { // for matches within a match
			fixed := h.apply(&e, line)
			if fixed == line || len(fixed) > maxLine {
				break
			}
			if line = fixed; why == "" {
				why = h.why
			}
			if h.message != "" {
				break
			}
		}
	}
	if why == "" {
		return ""
	}
	return why + write + strings.TrimSpace(line)
}

// write precedes the corrected line, with which advice ends.
const write = "; write: "

// apply corrects the matches that do not begin within a string.
func (h compiled) apply(e *Error, line string) string {
	var fixed strings.Builder
	end := 0
	for _, at := range h.code.FindAllStringSubmatchIndex(line, -1) {
		if inString(line[:at[0]]) {
			continue
		}
		groups := make([]string, len(at)/2)
		for g := range groups {
			if at[2*g] >= 0 {
				groups[g] = line[at[2*g]:at[2*g+1]]
			}
		}
		fixed.WriteString(line[end:at[0]] + h.fix(e, groups))
		end = at[1]
	}
	return fixed.String() + line[end:]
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
