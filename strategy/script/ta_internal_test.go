package script

import (
	"math"
	"slices"
	"strings"
	"testing"

	"go.starlark.net/starlark"

	"hedgehog/strategy/series"
)

// All functions of ta compute as many values as there are candles, or say how many they need.
func TestFunctionsOfTA(t *testing.T) {
	ta := newIndicators()
	for _, length := range []int{0, 1, 2, 10, 50, 600} {
		arguments := make(map[string]*column)
		for at, name := range []string{"real", "real0", "real1", "open", "high", "low", "close", "volume", "periods", "session"} {
			c := new(column)
			for i := range length {
				v := 100 + 10*math.Sin(float64(i)/5+float64(at)/10)
				c.values = append(c.values, v+map[string]float64{"high": 20, "low": -20}[name])
			}
			arguments[name] = c
		}
		for _, name := range ta.AttrNames() {
			var args starlark.Tuple
			for _, param := range series.Functions()[name].Params {
				if c := arguments[param]; c != nil {
					args = append(args, c)
				}
			}
			result, err := starlark.Call(new(starlark.Thread), ta.all[name], args, nil)
			if err != nil {
				if length == 600 || !strings.Contains(err.Error(), "set warmup to") && !strings.Contains(err.Error(), "raise warmup") {
					t.Errorf("%s of %d: %v", name, length, err)
				}
				continue
			}
			results, several := result.(starlark.Tuple)
			if !several {
				results = starlark.Tuple{result}
			}
			for _, r := range results {
				values := r.(*column).values
				undefined := slices.Contains([]string{"acos", "asin", "pivothigh", "pivotlow"}, name)
				if len(values) != length || math.IsNaN(values[length-1]) && !undefined && (name != "vwap" || length > 1) {
					t.Errorf("%s of %d: %d values, %v", name, length, len(values), r)
				}
			}
		}
	}
}

func TestFunctionsOfResultsSkipUndefinedValues(t *testing.T) {
	ta := newIndicators()
	call := func(name string, of starlark.Value) *column {
		result, err := starlark.Call(new(starlark.Thread), ta.all[name], starlark.Tuple{of, starlark.MakeInt(10)}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return result.(*column)
	}
	prices := new(column)
	for i := range 60 {
		prices.values = append(prices.values, 100+10*math.Sin(float64(i)/5))
	}
	rsi := call("rsi", prices)
	average := call("sma", rsi)
	if got := slices.IndexFunc(average.values, func(v float64) bool { return !math.IsNaN(v) }); got != 19 {
		t.Errorf("the first result is number %d, want 19", got)
	}
	sum := 0.0
	for _, v := range rsi.values[50:] {
		sum += v
	}
	if got := average.values[59]; math.Abs(got-sum/10) > 1e-9 {
		t.Errorf("the latest average is %v, want %v", got, sum/10)
	}
}

func TestFirstValuesAreNaNAsInPython(t *testing.T) {
	ta := newIndicators()
	prices := new(column)
	for i := range 200 {
		prices.values = append(prices.values, 100+10*math.Sin(float64(i)/5))
	}
	for name, want := range map[string]int{"ema": 29, "sma": 29, "rsi": 14, "macd": 33, "bbands": 4, "ln": 0, "roc": 10, "trix": 88} {
		result, err := starlark.Call(new(starlark.Thread), ta.all[name], starlark.Tuple{prices}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if several, ok := result.(starlark.Tuple); ok {
			result = several[0]
		}
		if got := slices.IndexFunc(result.(*column).values, func(v float64) bool { return !math.IsNaN(v) }); got != want {
			t.Errorf("the first result of %s is number %d, want %d", name, got, want)
		}
	}
}

// firstResult calls a function of ta that has one result.
func firstResult(t *testing.T, name string, args ...starlark.Value) []float64 {
	t.Helper()
	result, err := starlark.Call(new(starlark.Thread), newIndicators().all[name], args, nil)
	if err != nil {
		t.Fatal(err)
	}
	return result.(*column).values
}

func TestPositionsCountUndefinedValues(t *testing.T) {
	nan := math.NaN()
	if got := firstResult(t, "maxindex", &column{values: []float64{nan, nan, 1, 5, 2, 3}}, starlark.Float(3)); got[5] != 3 {
		t.Errorf("positions %v, want 3 as the last", got)
	}
}

func TestStartOfSarextCanBeAnyPrice(t *testing.T) {
	high, low := &column{values: []float64{1.01e9, 1.02e9, 1.03e9}}, &column{values: []float64{0.99e9, 1e9, 1.01e9}}
	for _, start := range []float64{-2e9, 0.5e9} {
		if got := firstResult(t, "sarext", high, low, starlark.Float(start)); got[1] != start {
			t.Errorf("it begins with %v, want %v", got[:2], start)
		}
	}
}
