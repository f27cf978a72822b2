package script

import (
	"errors"
	"fmt"

	"go.starlark.net/starlark"

	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

// nameOf returns a value as the name of an entry or an exit.
func nameOf(v starlark.Value) (string, error) {
	name, ok := v.(starlark.String)
	if !ok {
		return "", fmt.Errorf(`name: got %s: want a text such as "dip"`, v.Type())
	}
	return string(name), strategy.CheckName(string(name))
}

// named returns the condition that one of a dictionary's conditions holds, and these with their names.
func (b *builder) named(conditions *starlark.Dict) (anyOf series.Ref, names []series.Name, _ error) {
	if n := conditions.Len(); n == 0 || n > strategy.MaxNames {
		return 0, nil, fmt.Errorf(`%d names: want 1 to %d, as in {"dip": close < lower, "breakout": close > upper}`, n, strategy.MaxNames)
	}
	for key, v := range conditions.Entries() {
		name, err := nameOf(key)
		if err != nil {
			return 0, nil, err
		}
		node, err := b.operand(v, true)
		if err != nil {
			return 0, nil, fmt.Errorf("%q: %w", name, err)
		}
		anyOf, names = b.either(anyOf, node), append(names, series.Name{Text: name, Condition: node})
	}
	return anyOf, names, b.Err()
}

// either returns the condition that x or y holds. x may be none.
func (b *builder) either(x, y series.Ref) series.Ref {
	if x == 0 {
		return y
	}
	return b.Apply(series.Or, x, y)
}

// entered implements position.entered(*names).
func (b *builder) entered(_ *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	if len(args) == 0 || len(args) > strategy.MaxNames || len(kwargs) > 0 {
		return nil, errors.New(`position.entered: want names of entries, as in position.entered("dip", "breakout")`)
	}
	var anyOf series.Ref
	for _, arg := range args {
		name, err := nameOf(arg)
		if err != nil {
			return nil, fmt.Errorf("position.entered: %w", err)
		}
		anyOf = b.either(anyOf, b.Entered(name))
	}
	return b.value(anyOf)
}
