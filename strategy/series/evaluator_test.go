package series_test

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

func truth(holds bool) float64 {
	if holds {
		return 1
	}
	return 0
}

// binary has the definitions of the operators for two numbers that are defined.
var binary = map[series.Op]func(x, y float64) float64{
	series.Add:      func(x, y float64) float64 { return x + y },
	series.Subtract: func(x, y float64) float64 { return x - y },
	series.Multiply: func(x, y float64) float64 { return x * y },
	series.Min:      math.Min,
	series.Max:      math.Max,
	series.Divide: func(x, y float64) float64 {
		if y == 0 {
			return nan
		}
		return x / y
	},
	series.Less:    func(x, y float64) float64 { return truth(x < y) },
	series.AtMost:  func(x, y float64) float64 { return truth(x <= y) },
	series.Greater: func(x, y float64) float64 { return truth(x > y) },
	series.AtLeast: func(x, y float64) float64 { return truth(x >= y) },
	series.Equal:   func(x, y float64) float64 { return truth(x == y) },
	series.Unequal: func(x, y float64) float64 { return truth(x != y) },
}

// lengths are those of the two Series of a random graph, in minutes.
var lengths = [2]int{1, 5}

// expression is a node of a graph together with its values by definition, one for each candle of its source.
type expression struct {
	node   series.Ref
	text   string
	source int
	values []float64
}

// at returns a value, or NaN before the first.
func (e expression) at(i int) float64 {
	if i < 0 {
		return nan
	}
	return e.values[i]
}

// generator makes random expressions for the windows of candles at one time.
type generator struct {
	*rand.Rand
	b       *series.Builder
	candles [2]strategy.Candles
	all     []expression
}

func (g *generator) define(node series.Ref, source int, text string, value func(i int) float64) expression {
	e := expression{node, text, source, make([]float64, len(g.candles[source].Close))}
	for i := range e.values {
		e.values[i] = value(i)
	}
	g.all = append(g.all, e)
	return e
}

// closed returns when a candle closed.
func (g *generator) closed(source, i int) exchange.Micros {
	c := &g.candles[source]
	return c.Time - exchange.Minutes((len(c.Close)-1-i)*lengths[source])
}

// apply defines an operator. If the arguments have different sources, each short candle sees the latest long one that has closed.
func (g *generator) apply(op series.Op, value func(i int, args []expression) float64, args ...expression) expression {
	source, text := 1, string(op)+"("
	var nodes []series.Ref
	for _, arg := range args {
		source, nodes, text = min(source, arg.source), append(nodes, arg.node), text+arg.text+", "
	}
	for at, arg := range args {
		if arg.source == source {
			continue
		}
		args[at].values = nil
		latest := -1
		for i := range g.candles[0].Close {
			for latest+1 < len(arg.values) && g.closed(1, latest+1) <= g.closed(0, i) {
				latest++
			}
			args[at].values = append(args[at].values, arg.at(latest))
		}
	}
	return g.define(g.b.Apply(op, nodes...), source, text[:len(text)-2]+")", func(i int) float64 { return value(i, args) })
}

// binary returns a random operator for two numbers with a signature.
func (g *generator) binary(signature string, depth int) expression {
	ops := slices.DeleteFunc(slices.Sorted(maps.Keys(binary)), func(op series.Op) bool { return op.Signature() != signature })
	op := ops[g.IntN(len(ops))]
	return g.apply(op, func(i int, a []expression) float64 {
		if math.IsNaN(a[0].at(i)) || math.IsNaN(a[1].at(i)) {
			return nan
		}
		return binary[op](a[0].at(i), a[1].at(i))
	}, g.number(depth-1), g.number(depth-1))
}

func (g *generator) shift(x expression) expression {
	n := []int{0, 1, 7, 120}[g.IntN(4)]
	return g.define(g.b.Shift(x.node, n), x.source, fmt.Sprintf("%s.shift(%d)", x.text, n), func(i int) float64 { return x.at(i - n) })
}

func (g *generator) column() expression {
	source := g.IntN(2)
	c := &g.candles[source]
	op := []series.Op{series.Open, series.High, series.Low, series.Close, series.Volume, series.Hour, series.Weekday}[g.IntN(7)]
	days := []time.Weekday{time.Monday, time.Tuesday, time.Wednesday, time.Thursday, time.Friday, time.Saturday, time.Sunday}
	values := map[series.Op][]float64{series.Open: c.Open, series.High: c.High, series.Low: c.Low, series.Close: c.Close, series.Volume: c.Volume}[op]
	return g.define(g.b.Column(source, op), source, fmt.Sprint(op, lengths[source]), func(i int) float64 {
		closed := time.UnixMicro(int64(g.closed(source, i))).UTC()
		if op == series.Hour {
			return float64(closed.Hour())
		}
		if op == series.Weekday {
			return float64(slices.Index(days, closed.Weekday()))
		}
		return values[i]
	})
}

// extreme returns the highest or lowest value of a period. An indicator uses the previous value in place of a missing one.
func (g *generator) extreme(x expression) expression {
	name, of, period := "max", slices.Max[[]float64], []int{2, 5, 30}[g.IntN(3)]
	if g.IntN(2) == 0 {
		name, of = "min", slices.Min[[]float64]
	}
	filled := slices.Clone(x.values)
	for i := 1; i < len(filled); i++ {
		if math.IsNaN(filled[i]) {
			filled[i] = filled[i-1]
		}
	}
	return g.define(call(g.b, name, x.node, period), x.source, fmt.Sprintf("ta.%s(%s, %d)", name, x.text, period), func(i int) float64 {
		if i+1 < period {
			return nan
		}
		return of(filled[i+1-period : i+1])
	})
}

// lastTrue returns the latest candle up to i at which a condition held, or -1.
func lastTrue(condition expression, i int) int {
	for i >= 0 && condition.values[i] != 1 {
		i--
	}
	return i
}

func (g *generator) number(depth int) expression {
	if depth <= 0 {
		return g.column()
	}
	switch g.IntN(9) {
	case 0:
		return g.shift(g.number(depth - 1))
	case 1, 2:
		return g.extreme(g.number(depth - 1))
	case 3:
		return g.apply(series.Abs, func(i int, a []expression) float64 { return math.Abs(a[0].at(i)) }, g.number(depth-1))
	case 4:
		return g.apply(series.Where, func(i int, a []expression) float64 {
			if math.IsNaN(a[0].at(i)) {
				return nan
			}
			return a[2-int(a[0].at(i))].at(i)
		}, g.condition(depth-1), g.number(depth-1), g.number(depth-1))
	case 5:
		return g.apply(series.BarsSince, func(i int, a []expression) float64 {
			if last := lastTrue(a[0], i); last >= 0 {
				return float64(i - last)
			}
			return nan
		}, g.condition(depth-1))
	case 6:
		return g.apply(series.ValueWhen, func(i int, a []expression) float64 { return a[1].at(lastTrue(a[0], i)) }, g.condition(depth-1), g.number(depth-1))
	default:
		return g.binary("nnn", depth)
	}
}

func (g *generator) condition(depth int) expression {
	if depth <= 0 || g.IntN(2) == 0 {
		return g.binary("nnc", depth)
	}
	if g.IntN(3) == 0 {
		return g.apply(series.Not, func(i int, a []expression) float64 { return 1 - a[0].at(i) }, g.condition(depth-1))
	}
	op, decisive := series.And, 0.0 // one such argument decides, even if the other is undefined
	if g.IntN(2) == 0 {
		op, decisive = series.Or, 1
	}
	return g.apply(op, func(i int, a []expression) float64 {
		if a[0].at(i) == decisive || a[1].at(i) == decisive {
			return decisive
		}
		return math.Max(a[0].at(i), a[1].at(i))
	}, g.condition(depth-1), g.shift(g.condition(depth-1)))
}

func TestRandomGraphsAgreeWithTheirDefinitions(t *testing.T) {
	const graphs = 300
	past, defined := randomPast(1, 5200), 0
	for seed := range uint64(graphs) {
		g := &generator{Rand: rand.New(rand.NewPCG(seed, 2)), b: newBuilder(lengths[0], lengths[1])}
		now := after(5 + g.IntN([]int{200, 5000, 5000}[seed%3])) // also while the market is young
		whole := make([]strategy.Candles, 2)
		for source, length := range lengths {
			g.candles[source] = window(past, length, now)
			whole[source] = past.Series(length).Block(g.candles[source].Time)
		}
		root := g.number(3)
		graph := mustFinish(t, g.b)

		// Without an Entry, all values of all nodes can be read.
		e := series.NewEvaluator(graph)
		e.Load(0, &g.candles[0])
		e.Load(1, &g.candles[1])
		for _, x := range g.all {
			if got := e.Until(x.node, now); !slices.EqualFunc(got, x.values, same) {
				t.Fatalf("seed %d: %s is\n%v, want\n%v", seed, x.text, got, x.values)
			}
		}

		// With one, only the latest are computed. A backtest also has the later candles of the block.
		graph.Entry = g.b.Bool(true)
		want := root.at(len(root.values) - 1)
		for user, candles := range map[string][]strategy.Candles{"node": g.candles[:], "backtest": whole} {
			e := series.NewEvaluator(graph)
			e.Load(0, &candles[0])
			e.Load(1, &candles[1])
			if got := e.At(root.node, now); !same(got, want) {
				t.Fatalf("seed %d: %s is %v in a %s, want %v", seed, root.text, got, user, want)
			}
		}
		defined += int(truth(!math.IsNaN(want)))
	}
	if defined < graphs/2 {
		t.Errorf("only %d of %d graphs have a value", defined, graphs)
	}
}

func TestRemainderHasTheSignOfTheDivisor(t *testing.T) {
	got, want := make([]float64, 7), []float64{1, 2, -2, -1, 0.5, nan, nan}
	series.Remainder.Apply(got, []float64{7, -7, 7, -7, 2.5, 7, nan}, []float64{3, 3, -3, -3, 1, 0, 3}, nil)
	if !slices.EqualFunc(got, want, same) {
		t.Errorf("remainders %v, want %v", got, want)
	}
}

func TestWithoutGapsRepeatsThePreviousValue(t *testing.T) {
	values := []float64{math.Inf(-1), nan, 1, math.Inf(1), nan, 2}
	given := slices.Clone(values)
	got, first := series.WithoutGaps(given)
	if want := []float64{nan, nan, 1, 1, 1, 2}; !slices.EqualFunc(got, want, same) || first != 2 {
		t.Errorf("%v from %d, want %v from 2", got, first, want)
	}
	if !slices.EqualFunc(given, values, same) {
		t.Errorf("the argument has become %v", given)
	}
}
