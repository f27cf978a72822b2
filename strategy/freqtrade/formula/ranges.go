package formula

import (
	"math"
	"slices"
)

// Range has the bounds of a number. They are infinite where they are not known.
type Range struct{ Low, High float64 }

// Ranges returns the range of each expression that the roots need, for all values of the parameters.
func Ranges(roots ...*Expr) map[*Expr]Range {
	all := make(map[*Expr]Range)
	Walk(func(e *Expr) {
		var args []Range
		for _, arg := range e.Args {
			args = append(args, all[arg])
		}
		all[e] = Range{math.Inf(-1), math.Inf(1)}
		if values := extremes(e, args); values != nil && !slices.ContainsFunc(values, math.IsNaN) {
			all[e] = Range{slices.Min(values), slices.Max(values)}
		}
	}, roots...)
	return all
}

// extremes returns values that include the least and the greatest of e, or nil.
func extremes(e *Expr, args []Range) []float64 {
	switch {
	case e.Param != nil && !e.Param.Fixed:
		return []float64{e.Param.Low, e.Param.High, e.Value}
	case !e.Series && !slices.ContainsFunc(args, func(r Range) bool { return r.Low != r.High }):
		return []float64{e.Value}
	case e.Text == "int":
		return []float64{math.Trunc(args[0].Low), math.Trunc(args[0].High)}
	case e.Text == "where", e.Text == "fill":
		x, y := args[len(args)-2], args[len(args)-1]
		return []float64{x.Low, x.High, y.Low, y.High}
	case len(args) != 2:
		return nil
	case slices.Contains([]string{"+", "-", "*", "min", "max"}, e.Text), e.Text == "/" && args[1].Low > 0:
		op, x, y := e.Text, args[0], args[1]
		return []float64{Compute(op, x.Low, y.Low), Compute(op, x.Low, y.High), Compute(op, x.High, y.Low), Compute(op, x.High, y.High)}
	}
	return nil
}
