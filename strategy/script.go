package strategy

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"hedgehog/exchange"
)

// Script is a version of a strategy that a user has written in Starlark. The replicated state has it,
// so that every node can run it; hedgehog/strategy/script does.
type Script struct {
	Name    string          `json:"name"`
	Version int             `json:"version"` // 1 or more; 0 for a script that is not stored
	Summary string          `json:"summary"`
	Params  []Param         `json:"params"`
	Source  string          `json:"source"`
	Added   exchange.Micros `json:"added"`
}

// MaxSource is the maximum size of Script.Source in bytes.
const MaxSource = 64 << 10

// ID returns what Settings.Strategy has for this version, such as "cross@3".
func (s *Script) ID() string {
	if s.Version == 0 {
		return s.Name
	}
	return s.Name + "@" + strconv.Itoa(s.Version)
}

// strategyID matches Settings.Strategy: the name of a strategy, and the version of a script.
var strategyID = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,31}(@[1-9][0-9]{0,5})?$`)

// SplitID splits Settings.Strategy into the name and the version, which is 0 if there is none.
func SplitID(id string) (name string, version int) {
	name, digits, _ := strings.Cut(id, "@")
	version, _ = strconv.Atoi(digits)
	return name, version
}

// SameStrategy reports whether two values of Settings.Strategy differ in the version at most.
func SameStrategy(a, b string) bool {
	name, _ := SplitID(a)
	other, _ := SplitID(b)
	return name == other
}

// Validate returns an error that names the first invalid field.
func (s *Script) Validate() error {
	switch {
	case !bookName.MatchString(s.Name):
		return fmt.Errorf("strategy %.50q: want 1 to 32 of a-z, 0-9, '-' and '_', the first a letter", s.Name)
	case len(s.Source) > MaxSource:
		return fmt.Errorf("source of %d bytes: want at most %d", len(s.Source), MaxSource)
	case len(s.Summary) > maxSummary:
		return fmt.Errorf("summary of %d bytes: want at most %d", len(s.Summary), maxSummary)
	case len(s.Params) > maxParams:
		return fmt.Errorf("%d parameters: want at most %d", len(s.Params), maxParams)
	}
	for _, p := range s.Params {
		if !bookName.MatchString(p.Name) {
			return fmt.Errorf("parameter %.50q: want 1 to 32 of a-z, 0-9, '-' and '_', the first a letter", p.Name)
		}
		if len(p.Help) > maxSummary {
			return fmt.Errorf("help of %s has %d bytes: want at most %d", p.Name, len(p.Help), maxSummary)
		}
		err := cmp.Or(exchange.CheckAmount("low", p.Low), exchange.CheckAmount("high", p.High))
		if err == nil {
			err = cmp.Or(p.validateChoices(), p.Check(p.Default))
		}
		if err != nil {
			return fmt.Errorf("parameter %s: %w", p.Name, err)
		}
	}
	return nil
}

// maxSummary is the maximum size of a summary, and of the help of a parameter, in bytes.
const maxSummary = 500
