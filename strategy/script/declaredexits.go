package script

import (
	"errors"
	"fmt"
	"strings"

	"go.starlark.net/starlark"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

const exitsExample = `exits(take_profit = {"0m": 0.07, "90m": 0.02}, stop_loss = 0.1, trailing_stop = 0.02, trailing_from = 0.06, max_age = "3d")`

// declaredExits returns strategy.Definition.Exits. It is nil for most scripts, which saves running them.
func (h *Host) declaredExits() func(strategy.Params) (*strategy.ScriptExits, error) {
	if !strings.Contains(h.script.Source, "exits") {
		return nil
	}
	return func(p strategy.Params) (*strategy.ScriptExits, error) {
		r, _, err := h.own().load(floats(p))
		if err != nil {
			return nil, err
		}
		return r.Exits, nil
	}
}

// declareExits implements exits(…).
func (i *instance) declareExits(_ *starlark.Thread, b *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	switch {
	case i.ready:
		return nil, errors.New("exits: call it at the top of the script, not in decide")
	case i.exits != nil:
		return nil, errors.New("exits: call it once, with all exits")
	case len(args) > 0:
		return nil, errors.New("exits: name each argument, as in " + exitsExample)
	}
	e := new(strategy.ScriptExits)
	err := starlark.UnpackArgs(b.Name(), nil, kwargs, "take_profit??", takeProfitArg{e}, "stop_loss??", fractionArg{&e.StopLoss},
		"trailing_stop??", fractionArg{&e.TrailingStop}, "trailing_from??", fractionArg{&e.TrailingFrom}, "max_age??", ageArg{&e.MaxAge})
	if err != nil {
		return nil, err
	}
	if err := strategy.DefaultSettings("any").WithScriptExits(e).Validate(); err != nil {
		return nil, fmt.Errorf("exits: %w", err)
	}
	i.exits = e
	return starlark.None, nil
}

// fractionArg unpacks a fraction of a price.
type fractionArg struct{ to *decimal.Decimal }

func (a fractionArg) Unpack(v starlark.Value) error {
	if hasFormula(v) {
		return errors.New("got a series, want a number or a param; for prices from a series, set stop, trail or target")
	}
	f, err := number(v)
	if err != nil {
		return fmt.Errorf("got %.50s, want a fraction such as 0.05 (5 %%)", v.String())
	}
	*a.to = series.Amount(f).Round(8) // without the noise of float arithmetic
	return nil
}

// ageArg unpacks a position's age.
type ageArg struct{ to *strategy.Duration }

func (a ageArg) Unpack(v starlark.Value) error {
	text, _ := starlark.AsString(v)
	d, err := human.ParseDuration(text)
	if err != nil {
		return fmt.Errorf(`age %.50s: want a text with a unit, such as "90m" or "%%dm" %% minutes`, v.String())
	}
	*a.to = strategy.Duration(d)
	return nil
}

// takeProfitArg unpacks a fraction, or a dictionary of fractions by age.
type takeProfitArg struct{ to *strategy.ScriptExits }

func (a takeProfitArg) Unpack(v starlark.Value) (err error) {
	table, ok := v.(*starlark.Dict)
	if !ok {
		return fractionArg{&a.to.TakeProfit}.Unpack(v)
	}
	var steps []strategy.ProfitStep
	for age, profit := range table.Entries() {
		var s strategy.ProfitStep
		if err := (ageArg{&s.Age}).Unpack(age); err != nil {
			return err
		}
		if err := (fractionArg{&s.Profit}).Unpack(profit); err != nil {
			return err
		}
		steps = append(steps, s)
	}
	a.to.TakeProfitTable, err = strategy.NewProfitTable(steps)
	return err
}
