package script

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"go.starlark.net/starlark"

	"hedgehog/exchange/human"
	"hedgehog/strategy/series"
)

// scan implements scan(function, *series, start). It calls the function once, with series, so no Starlark runs for a candle.
// If start has several values, the function takes and returns as many, and so does scan.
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
	firsts, several := variablesOf(first)
	var refs []series.Ref
	for _, v := range slices.Concat(firsts, over) {
		node, err := b.operand(v, isCondition(v))
		if err != nil {
			return nil, fmt.Errorf("scan: %w", err)
		}
		refs = append(refs, node)
	}
	starts := refs[:len(firsts)]
	previous := b.Previous(starts, refs[len(firsts):]...)
	var given starlark.Tuple
	for _, node := range previous {
		given = append(given, &formula{builder: b, node: node})
	}
	result, err := starlark.Call(t, step, append(given, over...), nil)
	if err != nil {
		return nil, err
	}
	steps, err := b.steps(result, firsts)
	if err != nil {
		return nil, err
	}
	var all starlark.Tuple
	for _, node := range b.Scan(previous, starts, steps) {
		v, _ := b.value(node) // its error is that of the builder
		all = append(all, v)
	}
	if several {
		return all, b.Err()
	}
	return all[0], b.Err()
}

// variablesOf returns the elements of a tuple or a list that has some, and otherwise the value alone.
func variablesOf(v starlark.Value) (_ starlark.Tuple, several bool) {
	if kind := v.Type(); (kind == "tuple" || kind == "list") && starlark.Len(v) > 0 {
		return slices.Collect(starlark.Elements(v.(starlark.Iterable))), true
	}
	return starlark.Tuple{v}, false
}

// steps returns the nodes for the result of a scan's function, which has to be like its start.
func (b *builder) steps(result starlark.Value, start starlark.Tuple) (nodes []series.Ref, _ error) {
	all, _ := variablesOf(result)
	if len(all) != len(start) {
		return nil, fmt.Errorf("scan: its function returns %s, but start has %d: want one for each, as in scan(lambda a, b: (b, a + b), start = (0, 1))",
			human.Count(len(all), "value"), len(start))
	}
	for at, v := range all {
		if isCondition(v) != isCondition(start[at]) {
			return nil, fmt.Errorf("scan: its function returns a %s, but start is %s: start a condition with True or False, and a series with a number", v.Type(), start[at])
		}
		node, err := b.operand(v, isCondition(v))
		if err != nil {
			return nil, fmt.Errorf("scan: the result of its function: %w", err)
		}
		nodes = append(nodes, node)
	}
	return nodes, nil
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
