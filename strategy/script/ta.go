package script

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"go.starlark.net/starlark"

	"hedgehog/exchange"
	"hedgehog/strategy/series"
)

// indicators is the module ta.
type indicators struct {
	opaque
	all starlark.StringDict
}

// taModule returns the module ta, which all scripts share.
var taModule = sync.OnceValue(newIndicators)

func newIndicators() indicators {
	module := indicators{all: make(starlark.StringDict)}
	for name, f := range series.Functions() {
		i := &indicator{Function: f, name: "ta." + name}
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
	*series.Function
	name string
}

// call implements the function: first come columns, then numbers.
func (i *indicator) call(thread *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	if len(args) > len(i.Params) {
		return nil, fmt.Errorf("%s: %d arguments: want %s", i.name, len(args), strings.Join(i.Params, ", "))
	}
	var given [series.MaxColumns + series.MaxNumbers]starlark.Value
	copy(given[:], args)
	var sample starlark.Value = starlark.False
	for _, pair := range kwargs {
		if pair[0] == starlark.String("sample") && hasSample(i.Name) {
			sample = pair[1]
			continue
		}
		at := slices.Index(i.Params, string(pair[0].(starlark.String)))
		if at < 0 || given[at] != nil {
			return nil, fmt.Errorf("%s: unexpected %s: want %s", i.name, pair[0], strings.Join(i.Params, ", "))
		}
		given[at] = pair[1]
	}
	numbers, err := i.numbers(given[:])
	if err == nil && sample != starlark.False {
		numbers, err = i.ofSample(numbers, sample)
	}
	if err != nil {
		return nil, err
	}
	if last := i.Columns - 1; i.Params[last] == "session" && (given[last] == nil || given[last] == starlark.None) {
		if given[last], err = days(given[last-1]); err != nil {
			return nil, err
		}
	}
	if b := builderOf(given[:i.Columns]...); b != nil {
		return b.indicator(i, given[:i.Columns], numbers)
	}
	real, windows := make([][]float64, 0, series.MaxColumns), make([]*column, 0, series.MaxColumns)
	numbered := false
	for at, name := range i.Params[:i.Columns] {
		given[at] = withoutGaps(given[at])
		if c, ok := given[at].(*column); ok && c.source.numbered {
			numbered = true
		}
		values, err := valuesOf(given[at])
		real = append(real, values)
		if c, ok := given[at].(*column); ok && c.window != nil && (len(windows) == 0 || len(c.window) == len(windows[0].window)) {
			windows = append(windows, c)
		}
		if err == nil && len(values) != len(real[0]) {
			err = fmt.Errorf("%d numbers, but %s has %d: want the same length", len(values), i.Params[0], len(real[0]))
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %s: %w", i.name, name, err)
		}
	}
	variant := i.Variant(numbers)
	lookback := variant.Lookback
	if len(real[0]) <= lookback {
		return nil, i.tooFew(len(real[0]), lookback+1)
	}
	length := len(real[0])
	widened := len(windows) == len(real) && !i.Positions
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
	} else if results, err = i.results(slices.Clone(real), numbers, lookback, numbered); err != nil {
		return nil, err
	}
	var from source
	if c, ok := given[0].(*column); ok {
		from = c.source
	}
	from.price, from.numbered = from.price && i.Price, numbered
	tuple := make(starlark.Tuple, len(results))
	for r, values := range results {
		c := &column{values: latest(values, length), source: from, computed: strings.HasPrefix(i.Name, "pivot")}
		if widened {
			c.window = values
		}
		if shared != nil {
			c.origin = origin{series: shared.arguments[0].series, call: shared, index: r}
		}
		tuple[r] = c
	}
	if caller != nil {
		caller.note(variant.Title, from, results)
	}
	if len(tuple) == 1 {
		return tuple[0], nil
	}
	return tuple, nil
}

// days returns a number for each candle of a column that changes with the first candle of each day.
func days(volume starlark.Value) (starlark.Value, error) {
	var s *candles
	switch v := volume.(type) {
	case *formula:
		if !v.builder.owner.ready {
			return v.builder.value(v.builder.Day(v.node))
		}
		s = v.builder.owner.series[v.builder.Nodes[v.node].Source]
	case *column:
		s = v.origin.series
	}
	switch {
	case s == nil:
		return nil, errors.New("ta.vwap: want high, low, close and the volume of all candles, which tells their days")
	case s.Minutes == 1:
		return nil, series.ErrLongDay
	}
	window := make([]float64, len(s.window(closing)))
	for at := range window {
		if window[at] = float64((s.time - exchange.Minutes((len(window)-at)*s.Minutes)) / exchange.Day); at == 0 {
			window[at] = math.NaN() // as in a graph
		}
	}
	return &column{values: latest(window, s.Count), window: window}, nil
}

// results computes the function. It is not defined before the first number of an argument, such as the result of
// another function, and then for as many more values as lookback.
func (i *indicator) results(real [][]float64, numbers series.Numbers, lookback int, numbered bool) ([][]float64, error) {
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
	compute := i.Compute
	if numbered {
		compute = i.ComputeNumbered
	}
	results, err := compute(real, numbers)
	for r, values := range results {
		for at := range lookback {
			values[at] = math.NaN() // the library has zeros, which look like results
		}
		if i.Positions {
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

// numbers returns the arguments that follow the columns.
func (i *indicator) numbers(given []starlark.Value) (_ series.Numbers, err error) {
	numbers := i.Defaults
	for at := i.Columns; at < len(i.Params); at++ {
		if given[at] == nil {
			continue
		}
		if numbers[at-i.Columns], err = number(given[at]); err == nil {
			err = i.Check(at, numbers[at-i.Columns])
		}
		if err != nil {
			return numbers, fmt.Errorf("%s: %s: %w", i.name, i.Params[at], err)
		}
	}
	return numbers, nil
}

// hasSample reports whether a function of ta takes the named argument sample.
func hasSample(name string) bool { return name == "bbands" || name == "stddev" }

// ofSample returns the numbers of a call with sample = True. The sample deviation is a multiple of the population's.
func (i *indicator) ofSample(numbers series.Numbers, sample starlark.Value) (series.Numbers, error) {
	period := numbers[0]
	switch {
	case sample != starlark.True:
		return numbers, fmt.Errorf("%s: sample: got %s: want True or False", i.name, sample.Type())
	case period < 2:
		return numbers, fmt.Errorf("%s: timeperiod: 1: want 2 or more with sample = True", i.name)
	}
	for at, name := range i.Params[i.Columns:] {
		if strings.HasPrefix(name, "nbdev") {
			numbers[at] *= math.Sqrt(period / (period - 1))
		}
	}
	return numbers, nil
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
