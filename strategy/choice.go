package strategy

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"hedgehog/exchange/decimal"
)

// maxChoices is the maximum length of Param.Choices.
const maxChoices = 20

var choiceName = regexp.MustCompile(`^[0-9]{0,8}[A-Za-z][\w-]{0,23}$`)

// IsChoice reports whether a text can be the name of a choice, such as ema or 4h. No number can.
func IsChoice(text string) bool {
	_, err := decimal.NewFromString(text)
	return err != nil && text != "default" && choiceName.MatchString(text)
}

// validateChoices returns an error unless the choices have distinct names and fit the range.
func (p Param) validateChoices() error {
	if len(p.Choices) == 0 {
		return nil
	}
	if len(p.Choices) > maxChoices || p.Unit != Count || !p.Low.IsZero() || !p.High.Equal(decimal.NewFromInt(int64(len(p.Choices)-1))) {
		return fmt.Errorf("%d choices: want at most %d, numbered from 0", len(p.Choices), maxChoices)
	}
	for at, name := range p.Choices {
		if !IsChoice(name) || p.choiceIndex(name) != at {
			return fmt.Errorf(`choice %.50q: want different short words such as "ema" or "4h", and not "default"`, name)
		}
	}
	return nil
}

func (p Param) choiceIndex(name string) int {
	return slices.IndexFunc(p.Choices, func(choice string) bool { return strings.EqualFold(choice, name) })
}

// Choose returns the value of the choice with a name, in capitals or not.
func (p Param) Choose(name string) (decimal.Decimal, error) {
	at := p.choiceIndex(name)
	if at < 0 {
		return decimal.Decimal{}, fmt.Errorf("%s %.50q: want %s", p.Name, name, p.Range())
	}
	return decimal.NewFromInt(int64(at)), nil
}

// Text returns a value as --set takes it: the name of a choice, or the number.
func (p Param) Text(v decimal.Decimal) string {
	if at := v.IntPart(); v.IsInteger() && at >= 0 && at < int64(len(p.Choices)) {
		return p.Choices[at]
	}
	return v.String()
}

// Format formats a value for people.
func (p Param) Format(v decimal.Decimal) string {
	if len(p.Choices) > 0 {
		return p.Text(v)
	}
	return p.Unit.Format(v)
}

// Range describes the valid values for people.
func (p Param) Range() string {
	if len(p.Choices) > 0 {
		return strings.Join(p.Choices, " or ")
	}
	return p.Format(p.Low) + " to " + p.Format(p.High)
}

// Chosen has the names of choices by the names of their parameters.
type Chosen map[string]string

// CutChosen returns a change for Settings.Merge without the parameters whose values are names, or true or false. Only the
// strategy knows their numbers. A change that is not valid stays as it is.
func CutChosen(change json.RawMessage) (json.RawMessage, Chosen) {
	var chosen Chosen
	rest := withParams(change, func(params map[string]json.RawMessage) {
		for name, value := range params {
			if text := strings.Trim(string(value), `"`); string(value) != "null" && IsChoice(text) {
				if chosen == nil {
					chosen = make(Chosen)
				}
				chosen[name] = text
				delete(params, name)
			}
		}
	})
	if chosen == nil {
		return change, nil
	}
	return rest, chosen
}

// AddTo returns the rest of CutChosen with the numbers of the choices.
func (c Chosen) AddTo(rest json.RawMessage, of []Param) (json.RawMessage, error) {
	values, err := c.Values(of)
	return withParams(rest, func(params map[string]json.RawMessage) {
		for name, v := range values {
			params[name] = json.RawMessage(`"` + v.String() + `"`)
		}
	}), err
}

// Values returns the numbers of the choices.
func (c Chosen) Values(of []Param) (_ Params, err error) {
	values := make(Params)
	for _, name := range slices.Sorted(maps.Keys(c)) {
		at := slices.IndexFunc(of, func(p Param) bool { return p.Name == name })
		if at < 0 {
			return nil, fmt.Errorf("the strategy has no parameter %.50q", name)
		}
		if values[name], err = of[at].Choose(c[name]); err != nil {
			return nil, err
		}
	}
	return values, nil
}

// withParams returns a change after edit has modified its parameters, if it has any.
func withParams(change json.RawMessage, edit func(params map[string]json.RawMessage)) json.RawMessage {
	var fields, params map[string]json.RawMessage
	if json.Unmarshal(change, &fields) != nil || json.Unmarshal(fields["params"], &params) != nil || params == nil {
		return change
	}
	edit(params)
	fields["params"], _ = json.Marshal(params) // all values are valid JSON
	change, _ = json.Marshal(fields)
	return change
}

// Chosen returns the names of the values of the parameters that are choices, or nil if there are none. It leaves out an optional
// one that has its default.
func (d *Definition) Chosen(values Params) (all Chosen) {
	for _, p := range d.Params {
		isUnused := p.Optional && values[p.Name].Equal(p.Default)
		if len(p.Choices) == 0 || isUnused {
			continue
		}
		if all == nil {
			all = make(Chosen)
		}
		all[p.Name] = p.Text(values[p.Name])
	}
	return all
}

// Choices returns the Param.Choices by the names of the parameters that have any, or nil if none has.
func (d *Definition) Choices() (all map[string][]string) {
	for _, p := range d.Params {
		if len(p.Choices) > 0 {
			if all == nil {
				all = make(map[string][]string)
			}
			all[p.Name] = p.Choices
		}
	}
	return all
}
