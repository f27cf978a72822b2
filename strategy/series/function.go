package series

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"sort"
	"strconv"
	"strings"
	"sync"

	"hedgehog/strategy/ta"
)

// Function is an indicator. Its methods are safe for concurrent use.
type Function struct {
	Name       string   // such as "ema"
	Signature  string   // its parameters with their defaults, separated by spaces
	Help       string   // one sentence
	Params     []string // first those that are columns, then the numbers
	Columns    int      // number of parameters that are columns
	Defaults   Numbers
	Results    int
	Price      bool // its results are prices if its arguments are
	Positions  bool // its results are positions in its argument
	Oscillator bool // its arguments need ta.Enlarge

	f          reflect.Value
	memoryless bool

	mu       sync.RWMutex
	variants map[[MaxNumbers]uint64]Variant // by the bits of the numbers, because integers hash faster than floats
}

// Limits of the parameters of a function.
const (
	MaxColumns = 5
	MaxNumbers = 8
	MaxPeriod  = 1000
)

// Numbers are the arguments of a function that are not columns.
type Numbers [MaxNumbers]float64

// Functions returns all functions by their names.
var Functions = sync.OnceValue(func() map[string]*Function {
	all := make(map[string]*Function, len(functions))
	for name, row := range functions {
		f := &Function{Name: name, Signature: row.params, Help: row.help, f: reflect.ValueOf(row.f), Price: slices.Contains(priceFunctions, name),
			Oscillator: slices.Contains(oscillators, name), Positions: strings.HasSuffix(name, "index"), variants: make(map[[MaxNumbers]uint64]Variant)}
		f.Results = f.f.Type().NumOut()
		f.memoryless = slices.Contains(memoryless, name)
		for at, param := range strings.Fields(row.params) {
			param, value, _ := strings.Cut(param, "=")
			if f.Params = append(f.Params, param); f.f.Type().In(at).Kind() == reflect.Slice {
				f.Columns++
			} else {
				f.Defaults[at-f.Columns], _ = strconv.ParseFloat(value, 64)
			}
		}
		all[name] = f
	}
	return all
})

// Check returns an error if a number does not fit the parameter with an index.
func (f *Function) Check(param int, number float64) error {
	if f.f.Type().In(param).Kind() == reflect.Float64 {
		return nil
	}
	low, high := 1, MaxPeriod
	if strings.HasSuffix(f.Params[param], "matype") {
		low, high = 0, 8
	}
	if number != math.Trunc(number) || number < float64(low) || number > float64(high) {
		return fmt.Errorf("%v: want a whole number from %d to %d", number, low, high)
	}
	return nil
}

// Variant holds the values that depend only on the numbers of a call.
type Variant struct {
	Lookback int    // number of values that the function needs before its first result
	Fails    int    // the most values for which it has no result: Lookback, or more if it fails with so few
	Title    string // for charts
}

// maxVariants is the number of variants that a function keeps. A search for fractions has no end of them.
const maxVariants = 4096

// Variant returns the variant of a call.
func (f *Function) Variant(numbers Numbers) Variant {
	var key [MaxNumbers]uint64
	for at, number := range numbers {
		key[at] = math.Float64bits(number)
	}
	f.mu.RLock()
	v, known := f.variants[key]
	f.mu.RUnlock()
	if known {
		return v
	}
	v.Title = f.Name
	v.Lookback, v.Fails = f.measure(numbers)
	for _, number := range numbers[:len(f.Params)-f.Columns] {
		v.Title += " " + strconv.FormatFloat(number, 'g', 6, 64)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.variants) == maxVariants {
		clear(f.variants)
	}
	f.variants[key] = v
	return v
}

// Compute returns each result for each value. Results are 0 before the first that is defined.
func (f *Function) Compute(real [][]float64, numbers Numbers) (results [][]float64, err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("ta.%s cannot compute %d values with these periods: raise warmup (%v)", f.Name, len(real[0]), reason)
		}
	}()
	if f.Oscillator {
		real = ta.Enlarge(real...)
	}
	if simple, ok := f.f.Interface().(func([]float64, int) []float64); ok { // without the cost of reflection
		return [][]float64{simple(real[0], int(numbers[0]))}, nil
	}
	args := make([]reflect.Value, len(f.Params))
	for at := range args {
		if at < f.Columns {
			args[at] = reflect.ValueOf(real[at])
		} else {
			args[at] = reflect.ValueOf(numbers[at-f.Columns]).Convert(f.f.Type().In(at))
		}
	}
	for _, r := range f.f.Call(args) {
		results = append(results, r.Interface().([]float64))
	}
	return results, nil
}

// ComputeNumbered is Compute for arguments that are computed from BarIndex. Their squares have more digits than a float, so a
// function that squares gets their distances from the first values. Other arguments keep the library's bits, and scripts their orders.
func (f *Function) ComputeNumbered(real [][]float64, numbers Numbers) ([][]float64, error) {
	if !slices.Contains(squaring, f.Name) {
		return f.Compute(real, numbers)
	}
	distances := make([][]float64, len(real))
	for at, values := range real {
		distances[at] = make([]float64, len(values))
		for i, v := range values {
			distances[at][i] = v - values[0]
		}
	}
	results, err := f.Compute(distances, numbers)
	if f.Price {
		for _, values := range results {
			for i := range values {
				values[i] += real[0][0]
			}
		}
	}
	return results, err
}

// measure returns Variant.Lookback and Variant.Fails. It computes the function for a long curve, since the library does not tell.
func (f *Function) measure(numbers Numbers) (first, fails int) {
	length := 200
	for _, n := range numbers {
		length += 8 * int(min(max(n, 0), MaxPeriod)) // numbers that are no periods can have any size
	}
	var real [][]float64
	for at, name := range f.Params[:f.Columns] {
		values := make([]float64, length)
		for x := range values {
			values[x] = 100 + 10*math.Sin(float64(x)*0.7) + 3*math.Sin(float64(x)*float64(2+at))
			switch name {
			case "high":
				values[x] += 20
			case "low":
				values[x] -= 20
			case "periods":
				values[x] = MaxPeriod
			}
		}
		real = append(real, values)
	}
	results, err := f.Compute(real, numbers)
	if err != nil {
		return 0, 0 // the call itself will fail
	}
	for _, values := range results {
		first = max(first, slices.IndexFunc(values, func(v float64) bool { return v != 0 }))
	}
	works := func(more int) bool {
		var part [][]float64
		for _, values := range real {
			part = append(part, values[:first+1+more])
		}
		_, err := f.Compute(part, numbers)
		return err == nil
	}
	if works(0) {
		return first, first
	}
	return first, first + sort.Search(length-first, works) // such as a macd of equal periods, whose results are all 0
}
