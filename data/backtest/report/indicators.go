package report

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

const (
	// maxSamples is the maximum number of samples of an indicator.
	maxSamples = 1000
	// maxIndicators is the maximum number of indicators in a report.
	maxIndicators = 8
)

// Indicators collects the indicators of a run for charts. When an indicator has more than 1000 samples, it
// drops every second one. The zero value is empty and ready to use.
type Indicators struct{ all []*indicator }

type indicator struct {
	name    string
	price   bool
	seen    int // number of decisions
	every   int // one of every so many decisions is sampled
	samples []sample
}

type sample struct {
	time   exchange.Micros
	values []float64
}

// Add adds the indicators of a decision. Calls must be in the order of time. Only the first eight indicators
// are kept.
func (a *Indicators) Add(at exchange.Micros, indicators []strategy.Indicator) {
	for _, in := range indicators {
		i := slices.IndexFunc(a.all, func(known *indicator) bool { return known.name == in.Name })
		if i < 0 {
			if len(a.all) == maxIndicators {
				continue
			}
			i = len(a.all)
			a.all = append(a.all, &indicator{name: in.Name, price: in.Price, every: 1})
		}
		a.all[i].add(sample{at, in.Values})
	}
}

func (i *indicator) add(m sample) {
	if n := len(i.samples); n > 0 && i.samples[n-1].time == m.time {
		return // decided again at the same time, because an order has changed
	}
	if i.seen++; i.seen%i.every != 0 {
		return
	}
	i.samples = append(i.samples, sample{m.time, slices.Clone(m.values)})
	if len(i.samples) > maxSamples {
		kept := i.samples[:0]
		for n := 1; n < len(i.samples); n += 2 {
			kept = append(kept, i.samples[n])
		}
		i.samples, i.every = kept, 2*i.every
	}
}

// values returns the finite values of all samples.
func (i *indicator) values() []float64 {
	var all []float64
	for _, m := range i.samples {
		for _, v := range m.values {
			if !math.IsNaN(v) && !math.IsInf(v, 0) {
				all = append(all, v)
			}
		}
	}
	return all
}

// series returns a line for each of the indicator's values, in the colour number n.
func (i *indicator) series(f frame, n int) []series {
	var lines []series
	for v := range i.samples[0].values {
		var spots []spot
		for _, m := range i.samples {
			if v < len(m.values) && !math.IsNaN(m.values[v]) && !math.IsInf(m.values[v], 0) {
				spots = append(spots, spot{f.x(m.time), f.y(m.values[v])})
			}
		}
		name := indicatorName(i.name)
		if v > 0 {
			name = "" // one entry in the legend is enough
		}
		lines = append(lines, series{fmt.Sprintf("line c%d", n%colours), name, line(spots, false)})
	}
	return lines
}

// charts returns a chart for each indicator that is not a price.
func (a *Indicators) charts(from, to exchange.Micros) []chart {
	var charts []chart
	for n, i := range a.all {
		values := i.values()
		if i.price || len(values) == 0 {
			continue
		}
		f := frameOf(from, to, values...)
		charts = append(charts, chart{Title: indicatorName(i.name), Low: true, Values: f.valueLabels(""), Times: f.timeLabels(), Series: i.series(f, n)})
	}
	return charts
}

// usualNames has the functions whose usual name is not theirs in capitals.
var usualNames = map[string]string{
	"aroon": "Aroon", "aroonosc": "Aroon oscillator", "bbands": "Bollinger bands", "correl": "Correlation", "linearreg": "Linear regression",
	"max": "Highest", "min": "Lowest", "minus_di": "−DI", "mom": "Momentum", "plus_di": "+DI", "stddev": "Standard deviation",
	"stoch": "Stochastic", "stochf": "Fast stochastic", "stochrsi": "Stochastic RSI", "sum": "Sum", "trange": "True range",
	"ultosc": "Ultimate oscillator", "var": "Variance", "willr": "Williams %R",
}

// scriptIndicator matches the name of a script's indicator: its function, its arguments, and another symbol.
var scriptIndicator = regexp.MustCompile(`^(\w+)((?: -?\d\S*)*)( of \S+)?$`)

// indicatorName returns a name as traders write it: EMA 20 for "ema 20", MACD 12/26/9 for "macd 12 26 9". The page of a
// node has the same rules in indicatorname.ts.
func indicatorName(name string) string {
	parts := scriptIndicator.FindStringSubmatch(name)
	if parts == nil {
		return capitalize(name) // that of a built-in strategy, such as "fast average"
	}
	function := parts[1]
	args := slices.DeleteFunc(strings.Fields(parts[2]), func(arg string) bool { return arg == "0" }) // the default kind of average
	text := strings.Join(args, "/")
	if function == "bbands" && len(args) == 3 && args[1] == args[2] {
		text = args[0] + " ±" + args[1]
	}
	return strings.TrimSpace(cmp.Or(usualNames[function], strings.ToUpper(words(function)))+" "+text) + parts[3]
}
