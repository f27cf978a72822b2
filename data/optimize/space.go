package optimize

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
)

// MaxValues is the maximum number of values of a parameter.
const MaxValues = 10_000

// Parameter is a setting to vary. Grid tries its values in the given order.
type Parameter struct {
	Name   string // a parameter of the strategy, or a field of the JSON of strategy.Settings
	Values []decimal.Decimal
}

// ParseParameter parses a setting with the values to try: NAME=LOW:HIGH:STEPS for evenly spaced values,
// NAME=VALUE,VALUE for a list, or NAME for up to 20 values from the setting's whole range. It does not check
// whether the values are valid for the setting: Config.Validate does.
func ParseParameter(d *strategy.Definition, text string) (Parameter, error) {
	name, values, given := strings.Cut(text, "=")
	param, err := find(d, name)
	if err != nil {
		return Parameter{}, err
	}
	p := Parameter{Name: name}
	switch {
	case !given:
		p.Values, err = wholeRange(param)
	case strings.Contains(values, ":"):
		p.Values, err = parseRange(param, values)
	default:
		p.Values, err = parseList(param, values)
	}
	if err != nil {
		return Parameter{}, fmt.Errorf("%.50q: %w", text, err)
	}
	seen := make(map[string]bool)
	for _, v := range p.Values {
		if param.Unit == strategy.Count && !v.IsInteger() {
			return Parameter{}, fmt.Errorf("%.50q: %s %s: want whole numbers", text, name, v)
		}
		if seen[v.String()] {
			return Parameter{}, fmt.Errorf("%.50q: the value %s is given twice", text, v)
		}
		seen[v.String()] = true
	}
	return p, nil
}

// parseRange parses LOW:HIGH:STEPS.
func parseRange(p strategy.Param, text string) ([]decimal.Decimal, error) {
	fields := strings.Split(text, ":")
	if len(fields) != 3 {
		return nil, errors.New("want LOW:HIGH:STEPS")
	}
	low, err := parseValue(p, fields[0])
	if err != nil {
		return nil, err
	}
	high, err := parseValue(p, fields[1])
	if err != nil {
		return nil, err
	}
	if !low.LessThan(high) {
		return nil, fmt.Errorf("%s:%s: want a high end above the low one", fields[0], fields[1])
	}
	steps, err := human.ParseInt(fields[2])
	if err != nil || steps < 2 || steps > MaxValues {
		return nil, fmt.Errorf("%q steps: want 2 to %d", fields[2], MaxValues)
	}
	return spaced(low, high, int(steps)), nil
}

// spaced returns evenly spaced values from low to high, rounded like prices.
func spaced(low, high decimal.Decimal, steps int) []decimal.Decimal {
	values := make([]decimal.Decimal, steps)
	for i := range values {
		offset := high.Sub(low).Mul(decimal.NewFromInt(int64(i)))
		values[i] = low.Add(offset.DivRound(decimal.NewFromInt(int64(steps-1)), exchange.PricePlaces(high)))
	}
	return values
}

// parseList parses VALUE,VALUE….
func parseList(p strategy.Param, text string) ([]decimal.Decimal, error) {
	fields := human.SplitList(text)
	if len(fields) == 0 {
		return nil, errors.New("want values after the =")
	}
	if len(fields) > MaxValues {
		return nil, fmt.Errorf("%d values: want at most %d", len(fields), MaxValues)
	}
	var values []decimal.Decimal
	for _, field := range fields {
		v, err := parseValue(p, field)
		if err != nil {
			return nil, err
		}
		values = append(values, v)
	}
	return values, nil
}

// wholeRange returns up to 20 values from the range of a setting. They are spaced evenly, or logarithmically
// if the ends of the range differ by more than a factor of 100.
func wholeRange(p strategy.Param) ([]decimal.Decimal, error) {
	const steps, far = 20, 100
	switch p.Unit {
	case strategy.Price:
		return nil, errors.New("want NAME=LOW:HIGH:STEPS for a price")
	case strategy.Minutes:
		var lengths []decimal.Decimal
		for _, minutes := range exchange.CandleMinutes {
			if v := decimal.NewFromInt(int64(minutes)); p.Check(v) == nil {
				lengths = append(lengths, v)
			}
		}
		return lengths, nil
	}
	if p.SearchHigh.Sign() > 0 {
		p.Low, p.High = p.SearchLow, p.SearchHigh
	}
	values := spaced(p.Low, p.High, steps)
	low, high := p.Low.InexactFloat64(), p.High.InexactFloat64()
	if low*far < high {
		if low == 0 {
			low = high / 1000
		}
		for i := range values[1 : steps-1] {
			v := decimal.NewFromFloat(low * math.Pow(high/low, float64(i+1)/(steps-1)))
			values[i+1] = v.Round(2 - int32(v.NumDigits()) - v.Exponent()) // two digits
		}
	}
	if p.Unit == strategy.Count {
		for i := range values {
			values[i] = values[i].Round(0)
		}
	}
	return slices.CompactFunc(values, decimal.Decimal.Equal), nil
}

// space is the search space: all combinations of the parameters' values. Combinations are numbered from 0.
// The value of the last parameter changes with every number, that of the first parameter least often.
type space []Parameter

// maxSize is the maximum number of combinations in a space.
const maxSize = 1 << 40

// size returns the number of combinations. It returns false if there are more than maxSize.
func (s space) size() (int, bool) {
	size := 1
	for _, p := range s {
		if size *= len(p.Values); size > maxSize {
			return 0, false
		}
	}
	return size, true
}

// indices returns the index of each parameter's value in the combination.
func (s space) indices(combination int) []int {
	indices := make([]int, len(s))
	for i, p := range slices.Backward(s) {
		indices[i] = combination % len(p.Values)
		combination /= len(p.Values)
	}
	return indices
}

// combination returns the combination with the given indices. It is the inverse of indices.
func (s space) combination(indices []int) int {
	combination := 0
	for i, p := range s {
		combination = combination*len(p.Values) + indices[i]
	}
	return combination
}

// settings returns the base settings with the values of the combination.
func (s space) settings(base strategy.Settings, combination int) strategy.Settings {
	base.Params = maps.Clone(base.Params)
	for i, at := range s.indices(combination) {
		set(&base, s[i].Name, s[i].Values[at])
	}
	return base
}

// validate returns an error that names the first invalid value of each parameter.
func (s space) validate(d *strategy.Definition, base strategy.Settings) error {
	if len(s) == 0 {
		return errors.New("no parameter to vary")
	}
	var errs []error
	for i, p := range s {
		if slices.ContainsFunc(s[:i], func(q Parameter) bool { return q.Name == p.Name }) {
			errs = append(errs, fmt.Errorf("parameter %s is given twice", p.Name))
		}
		if len(p.Values) == 0 {
			errs = append(errs, fmt.Errorf("parameter %s has no values", p.Name))
		}
		for _, v := range p.Values {
			settings := complete(d, base)
			set(&settings, p.Name, v)
			_, err := d.Complete(settings.Params)
			if err = errors.Join(settings.Validate(), err); err != nil {
				errs = append(errs, fmt.Errorf("parameter %w", err))
				break
			}
		}
	}
	return errors.Join(errs...)
}
