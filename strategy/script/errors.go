package script

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.starlark.net/resolve"
	"go.starlark.net/starlark"
	"go.starlark.net/syntax"

	"hedgehog/strategy"
	"hedgehog/strategy/script/habit"
)

// tooManySteps is the reason why a decision is cancelled.
const tooManySteps = "it runs too long: a decision can have 20 million steps, so look for a loop that does not end"

// maxErrors is the maximum number of errors that are reported at once. The same error is reported only at its first place.
const maxErrors = 10

const severalResults = "some indicators have several results: name them, as in k, d = ta.stoch(high, low, close)"

// advice says how to fix errors whose text contains a phrase. A newline stands for the end of the text.
var advice = [...]struct{ phrase, text string }{
	{"got import", "there is no import; ta has the indicators, math has the mathematical functions"},
	{"got from", "there is no import; ta has the indicators, math has the mathematical functions"},
	{"got class", "there are no classes: set entry and exit at the top of the file; hedgehog strategy new writes an example"},
	{"undefined: m\n", "m is the argument of decide; at the top of the file, write close for m.close"},
	{"got indent", "only a block is indented: put parentheses around an expression of several lines"},
	{"got tuple: want a number", severalResults},
	{"has a series: want numbers", severalResults},
	{"has a numbers: want numbers", severalResults},
	{"got try", "there are no exceptions: test a value before you use it"},
	{"got with", "there are no files"},
	{"got is", "use == or != instead of is"},
	{"load not implemented", "a script is a single file; ta has the indicators, math has the mathematical functions"},
	{"frozen", "values at the top of the script cannot change later: keep what changes in m.memory"},
	{"referenced before assignment", "a function cannot change a global variable: keep what changes in m.memory"},
	{"called recursively", "use a loop instead"},
	{"empty numbers", "if it is a column of candles(…), read it in decide: btc.close[-1]"},
	{"out of range", "raise warmup, or the count of candles(…), if the candles do not reach back far enough"},
	{"no list of values", "write close for the latest candle, and close.shift(1) for the one before"},
	{"division by zero", "test the divisor first"},
	{"cannot encode", "it can have numbers, strings, True, False, None, lists and dictionaries"},
}

// The errors for a comparison of lists, and of all results of an indicator.
var (
	comparedLists = regexp.MustCompile(`(numbers|series) [<>=!]=? \w+ not impl|[<>=] (numbers|series) not impl`)
	comparedTuple = regexp.MustCompile(`tuple [<>]=? \w+ not impl|[<>=] tuple not impl`)
)

// explain returns err with its position in the script and what to change.
func (p *program) explain(err error) error {
	var list resolve.ErrorList
	var syntactic syntax.Error
	var failed *starlark.EvalError
	switch {
	case errors.As(err, &list):
		var all []error
		seen := make(map[string]bool)
		for _, e := range list {
			if !seen[e.Msg] && len(all) < maxErrors {
				seen[e.Msg], all = true, append(all, p.teach(e.Pos, e.Msg))
			}
		}
		return errors.Join(all...)
	case errors.As(err, &syntactic):
		if err := p.explainTypography(syntactic); err != nil {
			return err
		}
		pos := syntactic.Pos
		if strings.HasPrefix(syntactic.Msg, "got newline") && pos.Line > 1 && pos.Col == 1 { // the line before ends too early
			pos.Line--
			pos.Col = int32(len(strings.Split(p.source, "\n")[pos.Line-1])) + 1
		}
		return p.teach(pos, syntactic.Msg)
	case errors.As(err, &failed):
		pos := syntax.MakePosition(&p.file, 0, 0)
		for i := range failed.CallStack {
			if at := failed.CallStack.At(i).Pos; at.Filename() == p.file {
				pos = at
				break
			}
		}
		if reason, looped := strings.CutPrefix(failed.Msg, "Starlark computation cancelled: "); looped {
			return fmt.Errorf("%s: %s: %w", pos, reason, strategy.ErrFault)
		}
		return p.teach(pos, failed.Msg)
	default:
		return advise(err)
	}
}

// explainTypography returns an error for each line with typographic characters, or nil unless the syntax error is in such a line.
func (p *program) explainTypography(e syntax.Error) error {
	byLine, first := habit.Typography(p.source), int(e.Pos.Line)
	if byLine[first] == "" {
		return nil
	}
	all := []error{fmt.Errorf("%s: %.*s; %s", e.Pos, maxLine, e.Msg, byLine[first])}
	for _, line := range slices.Sorted(maps.Keys(byLine)) {
		if line > first && len(all) < maxErrors {
			all = append(all, fmt.Errorf("%s:%d:1: %s", p.file, line, byLine[line]))
		}
	}
	return errors.Join(all...)
}

// teach returns the error at a position, with the line as it has to be written if a habit has caused it.
func (p *program) teach(pos syntax.Position, message string) error {
	err := fmt.Errorf("%s: %.*s", pos, maxLine, message)
	lines := strings.Split(p.source, "\n")
	if pos.Line < 1 || int(pos.Line) > len(lines) {
		return advise(err)
	}
	line := lines[pos.Line-1]
	indented := strings.TrimLeft(line, " \t") != line
	e := habit.Error{Message: message, Source: p.source, Line: line, Column: int(pos.Col), Decide: indented && strings.Contains(p.source, "def decide(")}
	known := p.lesson.Load()
	if known == nil || known.Error != e {
		known = &lesson{e, habit.Advice(e)}
		p.lesson.Store(known)
	}
	if known.advice == "" {
		return advise(err)
	}
	return fmt.Errorf("%w; %s", err, known.advice)
}

// lesson is the advice for an error. A backtest can have the same error at each candle.
type lesson struct {
	habit.Error
	advice string
}

// advise adds to an error how to fix it.
func advise(err error) error {
	for _, a := range advice {
		if strings.Contains(err.Error()+"\n", a.phrase) {
			return fmt.Errorf("%w; %s", err, a.text)
		}
	}
	if comparedTuple.MatchString(err.Error()) {
		return fmt.Errorf("%w; %s", err, severalResults)
	}
	if comparedLists.MatchString(err.Error()) {
		return fmt.Errorf("%w; there is a number for each candle, so compare the latest: a[-1] > b[-1]", err)
	}
	return err
}
