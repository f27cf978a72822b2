package series

import (
	"math"
	"slices"
)

// Op is what a node does. Its text is what scripts write.
type Op string

// The nodes without arguments. The hour and the weekday are those of the candle's close in UTC. Monday is 0.
const (
	Open    Op = "open"
	High    Op = "high"
	Low     Op = "low"
	Close   Op = "close"
	Volume  Op = "volume"
	Hour    Op = "hour"
	Weekday Op = "weekday"
	// BarIndex is the number of the candle since 1970, so it does not depend on where a history begins.
	BarIndex Op = "bar_index"
)

// Columns are the columns of candles.
var Columns = []Op{Open, High, Low, Close, Volume}

// The operators.
const (
	Add       Op = "+"
	Subtract  Op = "-"
	Multiply  Op = "*"
	Divide    Op = "/"
	Remainder Op = "%" // with the sign of the divisor, as in Python
	Min       Op = "min"
	Max       Op = "max"
	Abs       Op = "abs"
	Less      Op = "<"
	AtMost    Op = "<="
	Greater   Op = ">"
	AtLeast   Op = ">="
	Equal     Op = "=="
	Unequal   Op = "!="
	And       Op = "and"
	Or        Op = "or"
	Not       Op = "not"
	Where     Op = "where"
	BarsSince Op = "bars_since"
	ValueWhen Op = "value_when"
	Defined   Op = "defined"
	Fill      Op = "fill"
)

const (
	constant Op = "constant"
	shift    Op = "shift"
	align    Op = "align"    // the value of the argument's latest candle that has closed
	call     Op = "call"     // all results of a function, one after the other
	result   Op = "result"   // one of these, or of a scan's variables
	scan     Op = "scan"     // the first variable, with the values of all, one after the other; its number counts them
	variable Op = "variable" // its arguments are the step, the start, the previous value and the next variable
	previous Op = "previous"
)

var signatures = map[Op]string{
	Add: "nnn", Subtract: "nnn", Multiply: "nnn", Divide: "nnn", Remainder: "nnn", Min: "nnn", Max: "nnn", Abs: "nn",
	Less: "nnc", AtMost: "nnc", Greater: "nnc", AtLeast: "nnc", Equal: "nnc", Unequal: "nnc",
	And: "ccc", Or: "ccc", Not: "cc", Where: "cnnn", BarsSince: "cn", ValueWhen: "cnn", Defined: "ac", Fill: "aaa",
}

// Signature has a letter for each argument of an operator and for its result: c for a condition, n for a number, a for
// either, like the first argument.
func (op Op) Signature() string { return signatures[op] }

var undefined = math.NaN()

// Apply computes an operator for each candle. Its arguments are as long as to, or nil if it does not have them. What depends
// on an undefined value is undefined. Comparisons and differences ignore rounding noise.
//
// Each operator has a loop of its own, so that the compiler cannot fuse a multiplication with an addition, which would round
// differently on some processors.
func (op Op) Apply(to, x, y, z []float64) {
	switch op {
	case Add:
		each(to, x, y, func(x, y float64) float64 { return x + y })
	case Subtract:
		each(to, x, y, func(x, y float64) float64 { return x - snap(y, x) })
	case Multiply:
		each(to, x, y, func(x, y float64) float64 { return x * y })
	case Divide:
		each(to, x, y, func(x, y float64) float64 { return choose(known(y != 0, false), x/y, 0) })
	case Remainder:
		each(to, x, y, func(x, y float64) float64 { return x - float64(y*math.Floor(x/y)) })
	case Min:
		each(to, x, y, func(x, y float64) float64 { return min(x, y) })
	case Max:
		each(to, x, y, func(x, y float64) float64 { return max(x, y) })
	case Abs:
		each(to, x, x, func(x, _ float64) float64 { return math.Abs(x) })
	case Less:
		Greater.Apply(to, y, x, nil)
	case AtMost:
		AtLeast.Apply(to, y, x, nil)
	case Greater:
		each(to, x, y, func(x, y float64) float64 { y = snap(y, x); return known(x > y, x <= y) })
	case AtLeast:
		each(to, x, y, func(x, y float64) float64 { y = snap(y, x); return known(x >= y, x < y) })
	case Equal:
		each(to, x, y, func(x, y float64) float64 { y = snap(y, x); return known(x == y, either(x < y, x > y)) })
	case Unequal:
		each(to, x, y, func(x, y float64) float64 { y = snap(y, x); return known(either(x < y, x > y), x == y) })
	case And:
		each(to, x, y, both)
	case Or:
		each(to, x, y, func(x, y float64) float64 { return known(either(x == 1, y == 1), x+y == 0) })
	case Not:
		each(to, x, x, func(x, _ float64) float64 { return 1 - x })
	case Defined:
		each(to, x, x, func(x, _ float64) float64 { return float64(bit(!math.IsNaN(x))) })
	case Fill:
		each(to, x, y, fill)
	case Where:
		for i := range to {
			to[i] = choose(x[i], y[i], z[i])
		}
	case BarsSince:
		since := undefined
		for i := range to {
			if since++; x[i] == 1 {
				since = 0
			}
			to[i] = since
		}
	case ValueWhen:
		value := undefined
		for i := range to {
			if x[i] == 1 {
				value = y[i]
			}
			to[i] = value
		}
	default:
		panic("no operator: " + op)
	}
}

func each(to, x, y []float64, f func(x, y float64) float64) {
	x, y = x[:len(to)], y[:len(to)]
	for i := range to {
		to[i] = f(x[i], y[i])
	}
}

// noise is the greatest distance of two numbers that count as equal, in units of the last place: less than 1e-12 of their size.
const noise = 4096

// snap returns y, or x if they differ only by rounding errors.
func snap(y, x float64) float64 {
	if math.Float64bits(x)-math.Float64bits(y)+noise <= 2*noise {
		return x
	}
	return y
}

// known returns the value of a condition that holds, fails, or neither. It has no branch, since no processor can predict prices.
func known(holds, fails bool) float64 { return conditions[bit(holds)|bit(fails)<<1] }

var conditions = [4]float64{undefined, 1, 0, 0}

func bit(b bool) int {
	if b {
		return 1
	}
	return 0
}

// both computes And for two conditions, each 0, 1 or NaN. The bitwise OR of 1 and NaN is NaN.
func both(x, y float64) float64 {
	a, b := math.Float64bits(x), math.Float64bits(y)
	union := a | b
	if min(a, b) == 0 {
		union = 0
	}
	return math.Float64frombits(union)
}

// either is || without a branch.
func either(a, b bool) bool { return bit(a)|bit(b) != 0 }

func choose(condition, then, otherwise float64) float64 {
	switch condition {
	case 1:
		return then
	case 0:
		return otherwise
	default:
		return undefined
	}
}

// WithoutGaps returns the values with the previous one in place of each that is not finite, since a single one would spoil an
// average for the whole window. first is the index of the first that is finite. Those before it are NaN.
func WithoutGaps(values []float64) (filled []float64, first int) {
	gap := func(v float64) bool { return !(math.Abs(v) <= math.MaxFloat64) }
	if !slices.ContainsFunc(values, gap) {
		return values, 0
	}
	filled = slices.Clone(values)
	for ; first < len(filled) && gap(filled[first]); first++ {
		filled[first] = undefined
	}
	for at := first + 1; at < len(filled); at++ {
		if gap(filled[at]) {
			filled[at] = filled[at-1]
		}
	}
	return filled, first
}
