package script

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"go.starlark.net/starlark"

	"hedgehog/strategy/ta"
)

// indicators is the module ta.
type indicators struct {
	opaque
	all starlark.StringDict
}

func newIndicators() indicators {
	module := indicators{all: make(starlark.StringDict, len(functions))}
	for name, f := range functions {
		i := &indicator{name: "ta." + name, f: reflect.ValueOf(f.f), price: slices.Contains(priceFunctions, name),
			oscillator: slices.Contains(oscillators, name), positions: strings.HasSuffix(name, "index"), variants: make(map[[maxPeriods]uint64]variant)}
		for _, param := range strings.Fields(f.params) {
			param, value, _ := strings.Cut(param, "=")
			number, _ := strconv.ParseFloat(value, 64)
			i.params, i.defaults = append(i.params, param), append(i.defaults, number)
		}
		module.all[name] = starlark.NewBuiltin(i.name, i.call)
	}
	return module
}

func (indicators) String() string        { return "ta" }
func (indicators) Type() string          { return "module" }
func (m indicators) AttrNames() []string { return m.all.Keys() }

// Attr implements starlark.HasAttrs. TA-Lib's names in capitals are known too.
func (m indicators) Attr(name string) (starlark.Value, error) {
	if f, ok := m.all[strings.ToLower(name)]; ok {
		return f, nil
	}
	return nil, nil
}

// indicator is a function of ta.
type indicator struct {
	name       string
	f          reflect.Value
	params     []string
	defaults   []float64
	price      bool // it is one of priceFunctions
	oscillator bool // it is one of oscillators
	positions  bool // its results are positions in its argument
	// variants is keyed by the bits of the numbers, because integers hash faster than floats.
	variants map[[maxPeriods]uint64]variant
}

// variant holds the values that depend only on the numeric arguments of an indicator.
type variant struct {
	lookback int    // number of values that the function needs before its first result
	title    string // for charts
}

const (
	maxPeriods = 8 // number of a function's parameters that are numbers
	maxPeriod  = 1000
)

// call implements the function: first come columns, then numbers.
func (i *indicator) call(thread *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	if len(args) > len(i.params) {
		return nil, fmt.Errorf("%s: %d arguments: want %s", i.name, len(args), strings.Join(i.params, ", "))
	}
	var given [10]starlark.Value
	copy(given[:], args)
	for _, pair := range kwargs {
		at := slices.Index(i.params, string(pair[0].(starlark.String)))
		if at < 0 || given[at] != nil {
			return nil, fmt.Errorf("%s: unexpected %s: want %s", i.name, pair[0], strings.Join(i.params, ", "))
		}
		given[at] = pair[1]
	}
	real, windows := make([][]float64, 0, maxColumns), make([]*column, 0, maxColumns)
	var numbers [maxPeriods]float64
	n := 0
	for at, name := range i.params {
		var err error
		if i.f.Type().In(at).Kind() == reflect.Slice {
			var values []float64
			values, err = valuesOf(given[at])
			real = append(real, values)
			if c, ok := given[at].(*column); ok && c.window != nil && (len(windows) == 0 || len(c.window) == len(windows[0].window)) {
				windows = append(windows, c)
			}
			if err == nil && len(values) != len(real[0]) {
				err = fmt.Errorf("%d numbers, but %s has %d: want the same length", len(values), i.params[0], len(real[0]))
			}
		} else {
			numbers[n], err = i.number(at, given[at])
			n++
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %s: %w", i.name, name, err)
		}
	}
	variant := i.variant(numbers, n)
	lookback := variant.lookback
	if len(real[0]) <= lookback {
		return nil, i.tooFew(len(real[0]), lookback+1)
	}
	length := len(real[0])
	widened := len(windows) == len(real) && !i.positions
	caller, _ := thread.Local(instanceKey).(*instance)
	var shared *call
	if widened {
		for at, c := range windows {
			real[at] = c.window
		}
		if caller != nil {
			shared = caller.ahead(i, windows, numbers, lookback)
		}
	}
	var results [][]float64
	if shared != nil {
		for _, values := range shared.results {
			results = append(results, values[:len(real[0])])
		}
	} else {
		var err error
		if results, err = i.results(slices.Clone(real), numbers, lookback); err != nil {
			return nil, err
		}
	}
	var from source
	if c, ok := given[0].(*column); ok {
		from = c.source
	}
	from.price = from.price && i.price
	tuple := make(starlark.Tuple, len(results))
	for r, values := range results {
		c := &column{values: latest(values, length), source: from}
		if widened {
			c.window = values
		}
		if shared != nil {
			c.origin = origin{series: shared.arguments[0].series, call: shared, index: r}
		}
		tuple[r] = c
	}
	if caller != nil {
		caller.note(variant.title, from, results)
	}
	if len(tuple) == 1 {
		return tuple[0], nil
	}
	return tuple, nil
}

// results computes the function. It is not defined before the first number of an argument, such as the result of
// another function, and then for as many more values as lookback.
func (i *indicator) results(real [][]float64, numbers [maxPeriods]float64, lookback int) ([][]float64, error) {
	undefined := undefinedOf(real)
	if len(real[0])-undefined <= lookback {
		return nil, i.tooFew(len(real[0]), undefined+lookback+1)
	}
	if undefined > 0 {
		real = slices.Clone(real)
		for at := range real {
			real[at] = real[at][undefined:]
		}
	}
	results, err := i.compute(real, numbers)
	for r, values := range results {
		for at := range lookback {
			values[at] = math.NaN() // the library has zeros, which look like results
		}
		if i.positions {
			for at := range values {
				values[at] += float64(undefined)
			}
		}
		if undefined > 0 {
			results[r] = append(slices.Repeat([]float64{math.NaN()}, undefined), values...)
		}
	}
	return results, err
}

// undefinedOf returns how many values come before the first at which all arguments are numbers.
func undefinedOf(real [][]float64) (undefined int) {
	for _, values := range real {
		for undefined < len(values) && math.IsNaN(values[undefined]) {
			undefined++
		}
		if undefined == len(values) {
			undefined = 0 // there is no number at all
		}
	}
	return undefined
}

func (i *indicator) tooFew(values, needed int) error {
	return fmt.Errorf("%s: %d values, but it needs %d: set warmup to %[3]d or more, or shorten its period", i.name, values, needed)
}

// variant returns the variant of a call with n numbers.
func (i *indicator) variant(numbers [maxPeriods]float64, n int) variant {
	var key [maxPeriods]uint64
	for at, number := range numbers {
		key[at] = math.Float64bits(number)
	}
	v, known := i.variants[key]
	if !known {
		v = variant{i.measure(numbers), strings.TrimPrefix(i.name, "ta.")}
		for _, number := range numbers[:n] {
			v.title += " " + strconv.FormatFloat(number, 'g', 6, 64)
		}
		i.variants[key] = v
	}
	return v
}

// number returns the argument for a parameter that is a number.
func (i *indicator) number(at int, v starlark.Value) (float64, error) {
	if v == nil {
		return i.defaults[at], nil
	}
	f, err := number(v)
	if err != nil || i.f.Type().In(at).Kind() == reflect.Float64 {
		return f, err
	}
	low, high := 1, maxPeriod
	if strings.HasSuffix(i.params[at], "matype") {
		low, high = 0, 8
	}
	if f != math.Trunc(f) || f < float64(low) || f > float64(high) {
		return 0, fmt.Errorf("%v: want a whole number from %d to %d", v, low, high)
	}
	return f, nil
}

// valuesOf returns the numbers of a column or a list.
func valuesOf(v starlark.Value) ([]float64, error) {
	switch v := v.(type) {
	case nil:
		return nil, errors.New("is missing: want numbers such as m.close")
	case *column:
		return v.values, nil
	case starlark.Iterable:
		return elementsOf(v)
	default:
		return nil, fmt.Errorf("is a %s: want numbers such as m.close", v.Type())
	}
}

// elementsOf returns the numbers of a list. It is separate from valuesOf because its loop allocates on function entry.
func elementsOf(list starlark.Iterable) (values []float64, _ error) {
	for e := range starlark.Elements(list) {
		f, ok := starlark.AsFloat(e)
		if !ok {
			return nil, fmt.Errorf("has a %s: want numbers", e.Type())
		}
		values = append(values, f)
	}
	return values, nil
}

// compute calls the function of the library.
func (i *indicator) compute(real [][]float64, numbers [maxPeriods]float64) (results [][]float64, err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("%s cannot compute %d values with these periods: raise warmup (%v)", i.name, len(real[0]), reason)
		}
	}()
	if i.oscillator {
		real = ta.Enlarge(real...)
	}
	if f, ok := i.f.Interface().(func([]float64, int) []float64); ok { // without the cost of reflection
		return [][]float64{f(real[0], int(numbers[0]))}, nil
	}
	args := make([]reflect.Value, len(i.params))
	for at, n := 0, 0; at < len(args); at++ {
		if at < len(real) {
			args[at] = reflect.ValueOf(real[at])
			continue
		}
		args[at] = reflect.ValueOf(numbers[n]).Convert(i.f.Type().In(at))
		n++
	}
	for _, r := range i.f.Call(args) {
		results = append(results, r.Interface().([]float64))
	}
	return results, nil
}

// measure returns the number of values that the function needs before its first result. It computes it
// for a long curve, since the library does not tell.
func (i *indicator) measure(numbers [maxPeriods]float64) int {
	length := 200
	for _, n := range numbers {
		length += 8 * int(min(max(n, 0), maxPeriod)) // numbers that are no periods can have any size
	}
	var real [][]float64
	for at, name := range i.params {
		if i.f.Type().In(at).Kind() != reflect.Slice {
			break
		}
		values := make([]float64, length)
		for x := range values {
			values[x] = 100 + 10*math.Sin(float64(x)*0.7) + 3*math.Sin(float64(x)*float64(2+at))
			switch name {
			case "high":
				values[x] += 20
			case "low":
				values[x] -= 20
			case "periods":
				values[x] = maxPeriod
			}
		}
		real = append(real, values)
	}
	results, err := i.compute(real, numbers)
	if err != nil {
		return 0 // the call itself will fail
	}
	first := 0
	for _, values := range results {
		first = max(first, slices.IndexFunc(values, func(v float64) bool { return v != 0 }))
	}
	return first
}
