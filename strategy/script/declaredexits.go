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

// takeProfitUnless is the only argument of exits(…) that is a series, and no setting.
const takeProfitUnless = "take_profit_unless"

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
	var pairs []any
	for _, x := range exitArguments() {
		pairs = append(pairs, x.Name+"??", exitArg{x, e})
	}
	var unless starlark.Value
	pairs = append(pairs, takeProfitUnless+"??", &unless)
	if err := starlark.UnpackArgs(b.Name(), nil, kwargs, pairs...); err != nil {
		return nil, err
	}
	if err := strategy.DefaultSettings("any").WithScriptExits(e).Validate(); err != nil {
		return nil, fmt.Errorf("exits: %w", err)
	}
	if unless != nil {
		if i.program.decides {
			return nil, errors.New("exits: take_profit_unless is for scripts with entry and exit: in decide, take the profit with sell(price = …)")
		}
		i.builder.unless = unless
	}
	i.exits = e
	return starlark.None, nil
}

// readUnless gives take_profit_unless to each direction that has rules. Like an entry, it can be a dictionary of conditions.
func (b *builder) readUnless() (err error) {
	var node series.Ref
	switch v := b.unless.(type) {
	case nil:
		return nil
	case *starlark.Dict:
		node, _, err = b.named(v)
	default:
		node, err = b.operand(v, true)
	}
	if err != nil {
		return fmt.Errorf("exits: %s: %w", takeProfitUnless, err)
	}
	for _, short := range []bool{false, true} {
		if r := b.Direction(short); r.Exit != 0 {
			r.TakeProfitUnless = node
			b.label(takeProfitUnless, node, b.unless, true, short)
		}
	}
	return nil
}

// exitArguments returns the settings that exits(…) takes, with the take-profit first.
func exitArguments() []*strategy.ExitSetting {
	arguments := []*strategy.ExitSetting{strategy.FindExitSetting("take_profit")}
	for _, x := range strategy.ExitSettings {
		if x.Declarable() && x != arguments[0] {
			arguments = append(arguments, x)
		}
	}
	return arguments
}

// exitsSignature returns the signature of exits(…) for the reference.
func exitsSignature() string {
	var arguments []string
	for _, x := range exitArguments() {
		arguments = append(arguments, x.Name+"=None")
	}
	return "exits(" + strings.Join(arguments, ", ") + ", " + takeProfitUnless + "=None)"
}

// exitArg unpacks an argument of exits(…).
type exitArg struct {
	setting *strategy.ExitSetting
	to      *strategy.ScriptExits
}

func (a exitArg) Unpack(v starlark.Value) (err error) {
	var value strategy.ExitValue
	switch table, isTable := v.(*starlark.Dict); {
	case isTable && a.setting.TableName() != "":
		value.Table, err = unpackProfitTable(table)
	case a.setting.Unit == strategy.Nanoseconds:
		var age strategy.Duration
		age, err = unpackAge(v)
		value.Number = age.Number()
	case a.setting.Unit == strategy.Count:
		if value.Number, err = unpackFraction(v); err != nil {
			err = fmt.Errorf("got %.50s, want a whole number or a param", v.Type())
		}
	default:
		value.Number, err = unpackFraction(v)
	}
	a.setting.Declare(a.to, value)
	return err
}

// unpackFraction unpacks a fraction of a price.
func unpackFraction(v starlark.Value) (decimal.Decimal, error) {
	if hasFormula(v) {
		return decimal.Zero, errors.New("got a series, want a number or a param; for prices from a series, set stop, trail or target")
	}
	f, err := number(v)
	if err != nil {
		return decimal.Zero, fmt.Errorf("got %.50s, want a fraction such as 0.05 (5 %%)", v.String())
	}
	return series.Amount(f).Round(8), nil // without the noise of float arithmetic
}

// unpackAge unpacks a position's age.
func unpackAge(v starlark.Value) (strategy.Duration, error) {
	text, _ := starlark.AsString(v)
	d, err := human.ParseDuration(text)
	if err != nil {
		return 0, fmt.Errorf(`age %.50s: want a text with a unit, such as "90m" or "%%dm" %% minutes`, v.String())
	}
	return strategy.Duration(d), nil
}

// unpackProfitTable unpacks a dictionary of fractions by age.
func unpackProfitTable(table *starlark.Dict) (_ strategy.ProfitTable, err error) {
	var steps []strategy.ProfitStep
	for age, profit := range table.Entries() {
		var s strategy.ProfitStep
		if s.Age, err = unpackAge(age); err != nil {
			return nil, err
		}
		if s.Profit, err = unpackFraction(profit); err != nil {
			return nil, err
		}
		steps = append(steps, s)
	}
	return strategy.NewProfitTable(steps)
}
