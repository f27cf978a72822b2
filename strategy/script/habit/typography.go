package habit

import (
	"strings"
	"unicode"
)

const (
	doubleQuotes = `"“”„″«»`
	singleQuotes = `'‘’‚′`
)

// The patterns of valid strings and comments.
const (
	longString  = `"""(?:[^\\]|\\.)*?"""|'{3}(?:[^\\]|\\.)*?'{3}`
	shortString = `"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'`
	lineComment = `#[^\n]*`
)

// typeset matches a valid string or a comment (its group), a string with typographic quotes, or a character that is not ASCII.
var typeset = lazily(strings.NewReplacer("DOUBLE", doubleQuotes, "SINGLE", singleQuotes).Replace(
	`(?s)(` + longString + `|` + shortString + `|` + lineComment + `)` +
		`|[DOUBLE]{3}.*?[DOUBLE]{3}|[DOUBLE][^DOUBLE\n]*[DOUBLE]|[SINGLE](?:\pL’\pL|[^SINGLE\n])*[SINGLE]|[^\x00-\x7f]`))

var plainOperators = strings.NewReplacer("−", "-", "×", "*", "≤", "<=", "≥", ">=", "≠", "!=")

// Typography returns advice, by line number, for the lines with the quotes, dashes and spaces that web pages and word processors
// put in place of plain ones. Within strings and comments they are valid, and stay.
func Typography(source string) map[int]string {
	var plain strings.Builder
	end := 0
	for _, at := range typeset().FindAllStringSubmatchIndex(source, -1) {
		if at[2] < 0 {
			plain.WriteString(source[end:at[0]] + plainToken([]rune(source[at[0]:at[1]])))
			end = at[1]
		}
	}
	advice, lines := make(map[int]string), strings.Split(source, "\n")
	for i, line := range strings.Split(plain.String()+source[end:], "\n") {
		if line == lines[i] {
			continue
		}
		advice[i+1] = "code needs plain quotes, minus signs and spaces, but copied text often has curly quotes, dashes and no-break spaces"
		if line = strings.TrimSpace(line); line != "" && len(line) <= maxLine {
			advice[i+1] += write + line
		}
	}
	return advice
}

// plainToken returns a string with plain quotes, or the plain form of a character.
func plainToken(token []rune) string {
	switch first, n := token[0], len(token); {
	case n >= 6 && strings.Trim(string(token[:3]), doubleQuotes) == "":
		return `"""` + string(token[3:n-3]) + `"""`
	case n > 1 && strings.ContainsRune(doubleQuotes, first):
		return `"` + string(token[1:n-1]) + `"`
	case n > 1:
		return `'` + string(token[1:n-1]) + `'`
	case unicode.Is(unicode.Pd, first):
		return "-"
	case unicode.Is(unicode.Zs, first):
		return " "
	case unicode.Is(unicode.Cf, first): // invisible, such as a zero-width space
		return ""
	default:
		return plainOperators.Replace(string(token))
	}
}
