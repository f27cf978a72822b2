package script

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy/series"
)

// An indicator begins with the same candle for 100 decisions (strategy.Series.Window), and a request of a backtest has the
// candles of several decisions. So an indicator is computed once for all of them, and each sees the results up to its own
// candle.

// origin says which numbers the window of a column has: a column of a series, or a result of a call with such columns.
type origin struct {
	series *candles // nil: other numbers
	call   *call    // nil: the candles themselves
	index  int      // of the column or the result
}

// call is a call of an indicator with its results, which can go beyond the latest candle.
type call struct {
	callKey
	results   [][]float64
	undefined int // number of first results that are not defined
}

// callKey is equal for calls whose results begin with the same numbers.
type callKey struct {
	indicator *indicator
	numbers   series.Numbers
	arguments [series.MaxColumns]origin
	first     int // number of the first candle since 1970
}

// maxCalls is the number of latest calls that an instance keeps.
const maxCalls = 64

// ahead returns a call with results for the window of the columns, or nil if the indicator has to be computed for this
// decision alone.
func (i *instance) ahead(f *indicator, columns []*column, numbers series.Numbers, lookback int) *call {
	s, length := columns[0].origin.series, len(columns[0].window)
	if s == nil {
		return nil
	}
	key := callKey{indicator: f, numbers: numbers, first: int(s.time/exchange.Minute)/s.Minutes - length}
	for at, c := range columns {
		if key.arguments[at] = c.origin; c.origin.series != s {
			return nil
		}
	}
	at := slices.IndexFunc(i.calls, func(c *call) bool { return c.callKey == key && len(c.results[0]) >= length })
	if at < 0 {
		c := i.compute(key, columns, lookback)
		if c == nil {
			return nil
		}
		i.calls = slices.DeleteFunc(i.calls, func(old *call) bool {
			return old.indicator == f && old.numbers == numbers && old.arguments == key.arguments
		})
		i.calls = append(i.calls[max(len(i.calls)+1-maxCalls, 0):], c)
		at = len(i.calls) - 1
	}
	if c := i.calls[at]; c.undefined < length {
		return c
	}
	return nil
}

// compute makes a call with as many candles as are known. It returns nil after an error.
func (i *instance) compute(key callKey, columns []*column, lookback int) *call {
	real := make([][]float64, len(columns))
	for at, c := range columns {
		if o := c.origin; o.call != nil {
			real[at] = o.call.results[o.index]
		} else {
			real[at] = i.withLater(c.window, o)
		}
	}
	known := len(slices.MinFunc(real, func(a, b []float64) int { return len(a) - len(b) }))
	for at := range real {
		real[at] = real[at][:known]
	}
	results, err := key.indicator.results(real, key.numbers, lookback, false)
	if err != nil {
		return nil
	}
	return &call{callKey: key, results: results, undefined: undefinedOf(real) + lookback}
}

// withLater returns the window of a column of a series, followed by its values in the later inputs of the request.
func (i *instance) withLater(window []float64, o origin) []float64 {
	values := slices.Grow(slices.Clip(window), len(i.later)/(4+columns)) // an input with a candle has that many numbers
	for in := i.later; len(in) > 0; {
		in = in[1:] // the price
		for _, s := range i.series {
			var u update
			if u, in = nextUpdate(in); s != o.series {
				continue
			}
			if u.replaces {
				return values
			}
			for at := o.index; at < len(u.candles); at += columns {
				values = append(values, u.candles[at])
			}
		}
	}
	return values
}
