package human

import (
	"strings"
	"unicode"
)

// Printable replaces control characters, line ends and invisible characters with spaces. Text from a script or an exchange could
// otherwise control a terminal, or pass for another line of a message.
func Printable(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, text)
}
