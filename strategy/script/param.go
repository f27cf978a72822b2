package script

import (
	"errors"
	"fmt"
	"slices"

	"go.starlark.net/starlark"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// param implements param(name, default, low, high, help="", choices=None).
func (i *instance) param(_ *starlark.Thread, b *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	p := strategy.Param{Unit: strategy.Count}
	var standard, low, high starlark.Value
	var choices starlark.Iterable
	err := starlark.UnpackArgs(b.Name(), args, kwargs, "name", &p.Name, "default", &standard, "low?", &low, "high?", &high, "help?", &p.Help, "choices??", &choices)
	if err != nil {
		return nil, fmt.Errorf("%w: want %s", err, paramExample)
	}
	if i.ready {
		return nil, errors.New("param: call it at the top of the script, not in decide")
	}
	_, isSwitch := standard.(starlark.Bool)
	_, isText := standard.(starlark.String)
	switch {
	case (isSwitch || choices != nil) && (low != nil || high != nil):
		err = fmt.Errorf("param %s: a choice has no low and high: leave them out", p.Name)
	case isSwitch:
		p.Choices = []string{"false", "true"}
		err = setChoice(&p, standard.String())
	case choices != nil || isText && low == nil:
		err = setChoices(&p, standard, choices)
	default:
		err = setRange(&p, standard, low, high)
	}
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(i.params, func(other strategy.Param) bool { return other.Name == p.Name }) {
		return nil, fmt.Errorf("param %s: another parameter has the same name", p.Name)
	}
	if err := (&strategy.Script{Name: "any", Params: []strategy.Param{p}}).Validate(); err != nil {
		return nil, err
	}
	i.params = append(i.params, p)
	switch value, given := i.given[p.Name]; {
	case !given:
		return standard, nil
	case isSwitch:
		return starlark.Bool(value != 0), nil
	case isText:
		return starlark.String(p.Text(amount(value))), nil
	case p.Unit == strategy.Count:
		return starlark.MakeInt(int(value)), nil
	default:
		return starlark.Float(value), nil
	}
}

const paramExample = `param("fast", 9, low = 2, high = 50)`

// setRange makes p a number.
func setRange(p *strategy.Param, standard, low, high starlark.Value) error {
	for _, v := range []struct {
		name string
		from starlark.Value
		to   *decimal.Decimal
	}{{"default", standard, &p.Default}, {"low", low, &p.Low}, {"high", high, &p.High}} {
		if v.from == nil {
			return fmt.Errorf("param: missing argument for %s: want %s", v.name, paramExample)
		}
		if _, whole := v.from.(starlark.Int); !whole {
			p.Unit = strategy.Number
		}
		f, err := number(v.from)
		if err != nil {
			return fmt.Errorf("param %s: %w", p.Name, err)
		}
		*v.to = amount(f)
	}
	return nil
}

// setChoices makes p one of some texts.
func setChoices(p *strategy.Param, standard starlark.Value, choices starlark.Iterable) error {
	wrong := fmt.Errorf(`param %s: want its default among texts, as in param("average", "ema", choices = ["sma", "ema"]); a number has low and high`, p.Name)
	if choices == nil {
		return wrong
	}
	for e := range starlark.Elements(choices) {
		text, ok := starlark.AsString(e)
		if !ok {
			return wrong
		}
		p.Choices = append(p.Choices, text)
	}
	if text, ok := starlark.AsString(standard); ok && slices.Contains(p.Choices, text) {
		return setChoice(p, text)
	}
	return wrong
}

// setChoice sets the default and the range of a parameter with choices.
func setChoice(p *strategy.Param, standard string) (err error) {
	p.Low, p.High = decimal.NewFromInt(0), decimal.NewFromInt(int64(len(p.Choices)-1))
	p.Default, err = p.Choose(standard)
	return err
}
