package script

import (
	"errors"
	"fmt"
	"math"
	"strconv"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"
)

// round implements round(number, ndigits=None) as Python has it: halves go to the even neighbour.
func round(_ *starlark.Thread, b *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	var v starlark.Value
	const unset, most = math.MinInt, 30
	digits := unset
	if err := starlark.UnpackArgs(b.Name(), args, kwargs, "number", &v, "ndigits??", &digits); err != nil {
		return nil, err
	}
	f, ok := starlark.AsFloat(v)
	_, whole := v.(starlark.Int)
	switch {
	case !ok:
		return nil, fmt.Errorf("round: got %s: want a single number; for a series, write ta.floor(x + 0.5)", v.Type())
	case whole && (digits == unset || digits >= 0):
		return v, nil
	case digits == unset:
		return starlark.NumberToInt(starlark.Float(math.RoundToEven(f)))
	case digits < -most || digits > most:
		return nil, fmt.Errorf("round: %d digits: want %d to %d", digits, -most, most)
	case digits >= 0: // a multiplication would round too
		f, _ = strconv.ParseFloat(strconv.FormatFloat(f, 'f', digits, 64), 64)
		return starlark.Float(f), nil
	}
	rounded := starlark.Float(math.RoundToEven(f/math.Pow10(-digits)) * math.Pow10(-digits))
	if whole {
		return starlark.NumberToInt(rounded)
	}
	return rounded, nil
}

// sum implements sum(list). True counts as 1, and each element as a step.
func sum(thread *starlark.Thread, b *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (total starlark.Value, err error) {
	var list starlark.Iterable
	if err := starlark.UnpackPositionalArgs(b.Name(), args, kwargs, 1, &list); err != nil {
		return nil, fmt.Errorf("%w: want sum(list), or ta.sum(close, 20) for the latest 20 candles", err)
	}
	if starlark.Len(list) > maxSteps {
		return nil, errors.New("sum: the list is too long")
	}
	total = starlark.MakeInt(0)
	for e := range starlark.Elements(list) {
		thread.Steps++
		switch e {
		case starlark.False:
			continue
		case starlark.True:
			e = starlark.MakeInt(1)
		}
		if total, err = starlark.Binary(syntax.PLUS, total, e); err != nil {
			return nil, fmt.Errorf("sum: %w", err)
		}
	}
	return total, nil
}
