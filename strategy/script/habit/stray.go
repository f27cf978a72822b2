package habit

import (
	"strings"
	"unicode/utf8"
)

var (
	// prose matches a string, a comment, or a stray byte outside of them.
	prose = lazily(`(?s)` + longString + `|` + shortString + `|` + lineComment + `|\x{fffd}`)
	// beforeDocstring matches the code before the docstring of a script or a function.
	beforeDocstring = lazily(`(?:\A|\bdef \w+\((?:[^()]|\([^()]*\))*\) *:)(?:\s|` + lineComment + `\n)*r?\z`)
)

// StrayLine returns the first line with a stray byte outside of comments and docstrings, or 0; see human.CheckText.
func StrayLine(source string) int {
	for _, at := range prose().FindAllStringIndex(source, -1) {
		token := source[at[0]:at[1]]
		stray := strings.IndexRune(token, utf8.RuneError)
		if stray < 0 || token[0] == '#' {
			continue
		}
		if isDocstring := stray > 0 && beforeDocstring().MatchString(source[:at[0]]); !isDocstring {
			return 1 + strings.Count(source[:at[0]+stray], "\n")
		}
	}
	return 0
}
