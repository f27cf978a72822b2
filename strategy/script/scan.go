package script

import (
	"errors"
	"fmt"
	"math"

	"go.starlark.net/starlark"

	"hedgehog/strategy/series"
)

// scan implements scan(function, *series, start). It calls the function once, with series, so no Starlark runs for a candle.
func (b *builder) scan(t *starlark.Thread, f *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	if b.owner.ready {
		return nil, errors.New("scan: make the series at the top of the script, not in decide")
	}
	var step starlark.Callable
	var first starlark.Value
	if err := starlark.UnpackArgs(f.Name(), args[:min(len(args), 1)], kwargs, "function", &step, "start", &first); err != nil {
		return nil, fmt.Errorf("%w: want scan(lambda previous, x: 0.9 * previous + 0.1 * x, close, start = close)", err)
	}
	over := args[min(len(args), 1):]
	var refs []series.Ref
	for _, v := range append(starlark.Tuple{first}, over...) {
		node, err := b.operand(v, isCondition(v))
		if err != nil {
			return nil, fmt.Errorf("scan: %w", err)
		}
		refs = append(refs, node)
	}
	previous := b.Previous(refs[0], refs[1:]...)
	result, err := starlark.Call(t, step, append(starlark.Tuple{&formula{builder: b, node: previous}}, over...), nil)
	if err != nil {
		return nil, err
	}
	if isCondition(result) != isCondition(first) {
		return nil, fmt.Errorf("scan: its function returns a %s, but start is %s: start a condition with True or False, and a series with a number", result.Type(), first)
	}
	node, err := b.operand(result, isCondition(first))
	if err != nil {
		return nil, fmt.Errorf("scan: the result of its function: %w", err)
	}
	return b.value(b.Scan(previous, refs[0], node))
}

// defined implements defined(x) for a series, a condition or a single number.
func (b *builder) defined(args starlark.Tuple) (starlark.Value, error) {
	if len(args) == 1 {
		if x, single := starlark.AsFloat(args[0]); single {
			return starlark.Bool(!math.IsNaN(x)), nil
		}
	}
	return b.apply(series.Defined, args...)
}

// fill implements fill(x, value) for the same.
func (b *builder) fill(args starlark.Tuple) (starlark.Value, error) {
	if len(args) == 2 {
		if x, single := starlark.AsFloat(args[0]); math.IsNaN(x) {
			return args[1], nil
		} else if single {
			return args[0], nil
		}
	}
	return b.apply(series.Fill, args...)
}

func isCondition(v starlark.Value) bool { return v.Type() == "condition" || v.Type() == "bool" }
