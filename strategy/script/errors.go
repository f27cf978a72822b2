package script

import (
	"errors"
	"fmt"
	"strings"

	"go.starlark.net/resolve"
	"go.starlark.net/starlark"
	"go.starlark.net/syntax"

	"hedgehog/strategy"
)

// tooManySteps is the reason why a decision is cancelled.
const tooManySteps = "it runs too long: a decision can have 20 million steps, so look for a loop that does not end"

// maxErrors is the maximum number of errors that are reported at once. The same error is reported only at its first place.
const maxErrors = 10

// advice says how to fix errors whose text contains a phrase.
var advice = [...]struct{ phrase, text string }{
	{"got import", "there is no import; ta has the indicators, math has the mathematical functions"},
	{"got class", "there are no classes: use functions, and keep values in m.memory"},
	{"got try", "there are no exceptions: test a value before you use it"},
	{"got with", "there are no files"},
	{"got is", "use == or != instead of is"},
	{"load not implemented", "a script is a single file; ta has the indicators, math has the mathematical functions"},
	{"unknown directive", "write f-strings as \"%s\" % value"},
	{"frozen", "values at the top of the script cannot change later: keep what changes in m.memory"},
	{"referenced before assignment", "a function cannot change a global variable: keep what changes in m.memory"},
	{"called recursively", "use a loop instead"},
	{"undefined: sum", "use ta.sum, or a loop"},
	{"out of range", "raise warmup, or the count of candles(…), if the candles do not reach back far enough"},
	{"numbers <", compareLatest},
	{"numbers >", compareLatest},
	{"< numbers", compareLatest},
	{"> numbers", compareLatest},
	{"= numbers", compareLatest},
	{"division by zero", "test the divisor first"},
	{"cannot encode", "it can have numbers, strings, True, False, None, lists and dictionaries"},
}

// compareLatest is the advice for a comparison of columns.
const compareLatest = "there is a number for each candle, so compare the latest: a[-1] > b[-1]"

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
				seen[e.Msg], all = true, append(all, advise(fmt.Errorf("%s: %.*s", e.Pos, maxLine, e.Msg)))
			}
		}
		return errors.Join(all...)
	case errors.As(err, &syntactic):
		pos := syntactic.Pos
		if strings.HasPrefix(syntactic.Msg, "got newline") && pos.Line > 1 && pos.Col == 1 { // the line before ends too early
			pos.Line--
			pos.Col = int32(len(strings.Split(p.source, "\n")[pos.Line-1])) + 1
		}
		return advise(fmt.Errorf("%s: %s", pos, syntactic.Msg))
	case errors.As(err, &failed):
		text := fmt.Sprintf("%s: %.*s", p.file, maxLine, failed.Msg)
		for i := range failed.CallStack {
			if pos := failed.CallStack.At(i).Pos; pos.Filename() == p.file {
				text = fmt.Sprintf("%s: %.*s", pos, maxLine, failed.Msg)
				break
			}
		}
		if _, looped := strings.CutPrefix(failed.Msg, "Starlark computation cancelled: "); looped {
			return fmt.Errorf("%s: %w", strings.Replace(text, "Starlark computation cancelled: ", "", 1), strategy.ErrFault)
		}
		return advise(errors.New(text))
	default:
		return advise(err)
	}
}

// advise adds to an error how to fix it.
func advise(err error) error {
	for _, a := range advice {
		if strings.Contains(err.Error(), a.phrase) {
			return fmt.Errorf("%w; %s", err, a.text)
		}
	}
	return err
}
