package output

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
