package optimize

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

// common are the settings that a study can vary besides the parameters of the strategy. Low and High are
// the range that is searched if the user gives none.
var common = []struct {
	strategy.Param
	field func(*strategy.Settings) any // *decimal.Decimal or *strategy.Duration
}{
	{strategy.Param{Name: "budget", Unit: strategy.Number, Low: decimal.New(10, 0), High: decimal.New(10_000, 0)}, func(s *strategy.Settings) any { return &s.Budget }},
	{fraction("stop_loss"), func(s *strategy.Settings) any { return &s.StopLoss }},
	{fraction("trailing_stop"), func(s *strategy.Settings) any { return &s.TrailingStop }},
	{fraction(trailingFrom), func(s *strategy.Settings) any { return &s.TrailingFrom }},
	{fraction("take_profit"), func(s *strategy.Settings) any { return &s.TakeProfit }},
	{duration("max_age", 30*strategy.Day), func(s *strategy.Settings) any { return &s.MaxAge }},
	{duration("pause", strategy.Day), func(s *strategy.Settings) any { return &s.Pause }},
	{duration("buy_timeout", strategy.Day), func(s *strategy.Settings) any { return &s.BuyTimeout }},
}

const trailingFrom = "trailing_from"

// isParam reports whether a name means the script's parameter even if a common setting has it, too. A script that declares exits
// passes such a parameter on. trailing_from was a free name until release 0.6.
func isParam(s *strategy.Settings, name string) bool {
	_, exists := s.Params[name]
	return exists && (s.ScriptExits != nil || name == trailingFrom)
}

func fraction(name string) strategy.Param {
	return strategy.Param{Name: name, Unit: strategy.Fraction, Low: decimal.New(5, -3), High: decimal.New(5, -1)}
}

// durationUnit is the unit of settings of type strategy.Duration.
const durationUnit strategy.Unit = "duration"

func duration(name string, high strategy.Duration) strategy.Param {
	return strategy.Param{Name: name, Unit: durationUnit, Low: decimal.NewFromInt(int64(strategy.Minute)), High: decimal.NewFromInt(int64(high))}
}

// find returns the setting with the given name, or an error that lists all settings.
func find(d *strategy.Definition, name string) (strategy.Param, error) {
	defaults := complete(d, strategy.Settings{})
	for _, c := range common {
		if c.Name == name && !isParam(&defaults, name) {
			return c.Param, nil
		}
	}
	for _, p := range d.Params {
		if p.Name == name {
			return p, nil
		}
	}
	if name == "leverage" {
		return strategy.Param{}, errors.New("the leverage cannot be varied: run one optimization for each leverage")
	}
	_, err := d.Complete(strategy.Params{name: decimal.Zero}) // the error lists the strategy's parameters
	for _, c := range common {
		err = fmt.Errorf("%w\n  %s", err, c.Name)
	}
	return strategy.Param{}, err
}

// Names is allNames for output: trailing_from is left out unless it is set or varied.
func Names(s *strategy.Settings, varied ...string) []string {
	return slices.DeleteFunc(allNames(s), func(name string) bool {
		return name == trailingFrom && s.TrailingFrom.IsZero() && !isParam(s, name) && !slices.Contains(varied, name)
	})
}

// allNames returns the names of the settings that a study can vary. s.Params must be complete.
func allNames(s *strategy.Settings) []string {
	names := []string{common[0].Name}
	names = append(names, slices.Sorted(maps.Keys(s.Params))...)
	for _, c := range common[1:] {
		if !isParam(s, c.Name) {
			names = append(names, c.Name)
		}
	}
	return names
}

// value returns the value of a setting. Durations are in nanoseconds.
func value(s *strategy.Settings, name string) decimal.Decimal {
	for _, c := range common {
		if c.Name != name || isParam(s, name) {
			continue
		}
		switch field := c.field(s).(type) {
		case *strategy.Duration:
			return decimal.NewFromInt(int64(*field))
		case *decimal.Decimal:
			return *field
		}
	}
	return s.Params[name]
}

// Text returns the value of a setting as text.
func Text(s *strategy.Settings, name string) string {
	switch {
	case isParam(s, name):
		return s.Params[name].String()
	case isTable(s, name):
		return s.TakeProfitTable.Percent()
	default:
		return textOf(name, value(s, name))
	}
}

func isTable(s *strategy.Settings, name string) bool {
	return name == "take_profit" && len(s.TakeProfitTable) > 0
}

// Texts returns the values of the parameter as Text does.
func (p Parameter) Texts() []string {
	texts := make([]string, len(p.Values))
	for i, v := range p.Values {
		texts[i] = textOf(p.Name, v)
	}
	return texts
}

func textOf(name string, v decimal.Decimal) string {
	for _, c := range common {
		if c.Name == name && c.Unit == durationUnit {
			return strategy.Duration(v.IntPart()).String()
		}
	}
	return v.String()
}

// Format is Text for people: it has percentages and units.
func Format(s *strategy.Settings, name string) string {
	unit := builtin.Unit(s.Strategy, name)
	for _, c := range common {
		if c.Name == name && !isParam(s, name) {
			unit = c.Unit
		}
	}
	if unit == durationUnit || isTable(s, name) {
		return Text(s, name)
	}
	return unit.Format(value(s, name))
}

// set changes a setting. It modifies the map s.Params, which must not be shared.
func set(s *strategy.Settings, name string, v decimal.Decimal) {
	for _, c := range common {
		if c.Name != name || isParam(s, name) {
			continue
		}
		switch field := c.field(s).(type) {
		case *strategy.Duration:
			*field = strategy.Duration(v.IntPart())
		case *decimal.Decimal:
			if *field = v; field == &s.TakeProfit {
				s.TakeProfitTable = nil
			}
		}
		return
	}
	s.Params[name] = v
}

// complete returns s with the defaults of missing parameters and the script's exits. It resets the book and the status, which do not
// affect a backtest.
func complete(d *strategy.Definition, s strategy.Settings) strategy.Settings {
	s.Params, _ = d.Complete(s.Params) // no error: Config.Validate has checked them
	s, _ = d.WithExits(s)              // and has run the script
	s.Book, s.Status = s.Strategy, strategy.Off
	return s
}

// compareSettings compares settings by their values, so that the order does not depend on the search space.
func compareSettings(a, b *strategy.Settings) int {
	for _, name := range allNames(a) {
		if order := value(a, name).Cmp(value(b, name)); order != 0 {
			return order
		}
	}
	return strings.Compare(fmt.Sprint(a.Exits), fmt.Sprint(b.Exits)) // see keyOf
}

// parseValue parses the value of a setting. Durations are converted to nanoseconds.
func parseValue(p strategy.Param, text string) (v decimal.Decimal, err error) {
	switch {
	case len(p.Choices) > 0 && strategy.IsChoice(text):
		return p.Choose(text)
	case p.Unit == durationUnit:
		var d time.Duration
		d, err = human.ParseDuration(text)
		v = decimal.NewFromInt(int64(d))
	case p.Unit == strategy.Fraction, p.Unit == strategy.Number && p.Name != "budget": // scripts have no other unit for fractions
		v, err = human.ParseFraction(text)
	default:
		v, err = human.ParseNumber(text)
	}
	if err != nil {
		return v, fmt.Errorf("%.50q: %w", text, err)
	}
	return v, nil
}
