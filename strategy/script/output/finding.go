package output

import "fmt"

// Finding is an error in a script, or a warning about it.
type Finding struct {
	Line     int      `json:"line"`   // from 1; 0 if it is about the whole script
	Column   int      `json:"column"` // in characters, from 1; 0 if it is about the whole line
	Severity Severity `json:"severity"`
	Message  string   `json:"message"` // what is wrong, and how to fix it
}

// String returns the message, after its line if it has one.
func (f Finding) String() string {
	if f.Line == 0 {
		return f.Message
	}
	return fmt.Sprintf("line %d: %s", f.Line, f.Message)
}

// Severity classifies a finding.
type Severity string

// The severities.
const (
	Error   Severity = "error"   // the script cannot run, or a decision has failed
	Warning Severity = "warning" // it runs, but probably not as intended
)
