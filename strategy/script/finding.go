package script

import (
	"regexp"
	"strconv"
	"strings"
)

// Finding is an error in a script, or a warning about it.
type Finding struct {
	Line     int      `json:"line"`   // from 1; 0 if it is about the whole script
	Column   int      `json:"column"` // in characters, from 1; 0 if it is about the whole line
	Severity Severity `json:"severity"`
	Message  string   `json:"message"` // what is wrong, and how to fix it
}

// Severity classifies a finding.
type Severity string

// The severities.
const (
	Error   Severity = "error"   // the script cannot run, or a decision has failed
	Warning Severity = "warning" // it runs, but probably not as intended
)

// position matches the position with which an error of a script begins, after that of its wrappers.
var position = regexp.MustCompile(`(?m)^(?:[\w @-]+: )*?[\w-]+\.star(?::(\d+):(\d+))?: `)

// Findings returns the findings in an error of a script. Only its text crosses the boundary of a process, so they are
// read from that.
func Findings(err error) []Finding {
	text := err.Error()
	positions := position.FindAllStringSubmatchIndex(text, maxErrors)
	if len(positions) == 0 {
		return []Finding{{Severity: Error, Message: text}}
	}
	all := make([]Finding, len(positions))
	for i, at := range positions {
		end := len(text)
		if i+1 < len(positions) {
			end = positions[i+1][0]
		}
		all[i] = Finding{Severity: Error, Message: strings.TrimSpace(text[at[1]:end])}
		if at[2] >= 0 {
			all[i].Line, _ = strconv.Atoi(text[at[2]:at[3]])
			all[i].Column, _ = strconv.Atoi(text[at[4]:at[5]])
		}
	}
	return all
}
