package script

import (
	"regexp"
	"strconv"
	"strings"

	"hedgehog/strategy/script/output"
)

// position matches the position with which an error of a script begins, after that of its wrappers.
var position = regexp.MustCompile(`(?m)^(?:[\w @-]+: )*?[\w-]+\.star(?::(\d+):(\d+))?: `)

// Findings returns the findings in an error of a script. Only its text crosses the boundary of a process, so they are
// read from that.
func Findings(err error) []output.Finding {
	text := err.Error()
	positions := position.FindAllStringSubmatchIndex(text, maxErrors)
	if len(positions) == 0 {
		return []output.Finding{{Severity: output.Error, Message: text}}
	}
	all := make([]output.Finding, len(positions))
	for i, at := range positions {
		end := len(text)
		if i+1 < len(positions) {
			end = positions[i+1][0]
		}
		all[i] = output.Finding{Severity: output.Error, Message: strings.TrimSpace(text[at[1]:end])}
		if at[2] >= 0 {
			all[i].Line, _ = strconv.Atoi(text[at[2]:at[3]])
			all[i].Column, _ = strconv.Atoi(text[at[4]:at[5]])
		}
	}
	return all
}
