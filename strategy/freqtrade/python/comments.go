package python

import (
	"strings"
	"unicode"
)

// Comments returns the comment of each line of code in a source that Parse accepts: those right above it, and the one at its end.
// A line that ends with an opening bracket passes its comment on to the next.
func Comments(source []byte) map[int]string {
	s := scan(source)
	last := make(map[int]string) // the kind of each line's last token
	for _, t := range s.tokens {
		last[t.line] = t.kind
	}
	const longest = 300 // bytes
	all, above := make(map[int]string), ""
	for line := range s.line {
		text := prose(s.comments[line])
		switch {
		case last[line] == "" && text == "":
			above = ""
		case last[line] == "", last[line] == "(", last[line] == "[":
			above = strings.TrimSpace(above + " " + text)
			above = strings.ToValidUTF8(above[:min(len(above), longest)], "")
		case above+text != "":
			all[line], above = strings.TrimSpace(above+"\n"+text), ""
		}
	}
	return all
}

// prose returns a comment without decoration and control characters, and "" if it is a disabled condition.
func prose(comment string) string {
	if strings.Contains(comment, "['") || strings.Contains(comment, `["`) {
		return ""
	}
	words := strings.FieldsFunc(comment, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	return strings.Trim(strings.Join(words, " "), "# ")
}
