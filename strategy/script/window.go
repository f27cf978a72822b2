package script

import (
	"cmp"
	"fmt"
	"slices"

	"go.starlark.net/syntax"

	"hedgehog/strategy"
	"hedgehog/strategy/script/habit"
	"hedgehog/strategy/script/output"
	"hedgehog/strategy/series"
)

// longestPeriods has the indicators that never forget a value. With a longer period, the first candle of a full window still
// counts for several percent.
var longestPeriods = map[string]int64{"ema": 300, "dema": 300, "tema": 300, "t3": 300, "trix": 300, "keltner": 300, "macd": 300,
	"rsi": 200, "atr": 200, "natr": 200, "adx": 200, "dmi": 200, "supertrend": 200}

// windowWarnings returns warnings about values that depend on where their window of candles begins. It follows values through
// variables, but not into functions.
func windowWarnings(tree *syntax.File) []output.Finding {
	w := windowCheck{variables: make(map[string]traits), functions: make(map[string]*syntax.DefStmt)}
	syntax.Walk(tree, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.DefStmt:
			w.functions[n.Name.Name] = n
		case *syntax.AssignStmt:
			value, targets := w.read(n.RHS), []syntax.Expr{n.LHS}
			if tuple, ok := n.LHS.(*syntax.TupleExpr); ok {
				targets = tuple.List
			}
			for at, target := range targets {
				if values, ok := n.RHS.(*syntax.TupleExpr); ok && len(values.List) == len(targets) {
					value = w.read(values.List[at])
				}
				if name, ok := target.(*syntax.Ident); ok {
					w.variables[name.Name] = value
				}
			}
			return false
		case syntax.Expr:
			w.read(n)
			return false
		}
		return true
	})
	return w.warnings
}

type windowCheck struct {
	variables map[string]traits
	functions map[string]*syntax.DefStmt
	warnings  []output.Finding
}

// traits are the known properties of an expression's value.
type traits struct {
	number int64            // a literal, or the default of a parameter
	count  int64            // the window of the other symbol that it is computed from
	total  *syntax.CallExpr // the cumulative indicator whose arbitrary level it has
}

func (w *windowCheck) warn(call *syntax.CallExpr, format string, args ...any) {
	f := output.Finding{Line: int(call.Lparen.Line), Severity: output.Warning, Message: fmt.Sprintf(format, args...)}
	if len(w.warnings) < habit.MaxWarnings && !slices.Contains(w.warnings, f) {
		w.warnings = append(w.warnings, f)
	}
}

// useLevel notes that the level of a value matters, and not only its changes.
func (w *windowCheck) useLevel(x traits) {
	if x.total != nil {
		w.warn(x.total, "ta.%s adds up only the latest 999 candles at most, so its level and sign differ from a chart's and can jump: "+
			"compare it with its own average or an earlier value", indicatorName(x.total))
	}
}

// compare notes the difference of two values, in which their levels cancel out.
func (w *windowCheck) compare(x, y traits) {
	if x.total == nil || y.total == nil || indicatorName(x.total) != indicatorName(y.total) {
		w.useLevel(x)
		w.useLevel(y)
	}
}

func (w *windowCheck) read(e syntax.Expr) traits {
	switch e := e.(type) {
	case *syntax.Literal:
		n, _ := e.Value.(int64)
		return traits{number: n}
	case *syntax.Ident:
		return w.variables[e.Name]
	case *syntax.ParenExpr:
		return w.read(e.X)
	case *syntax.DotExpr:
		return w.read(e.X)
	case *syntax.IndexExpr:
		return w.read(e.X)
	case *syntax.SliceExpr:
		return w.read(e.X)
	case *syntax.BinaryExpr:
		return w.binary(e.Op, w.read(e.X), w.read(e.Y))
	case *syntax.CallExpr:
		return w.call(e)
	}
	syntax.Walk(e, func(n syntax.Node) bool {
		part, ok := n.(syntax.Expr)
		if ok && part != e {
			w.read(part)
		}
		return !ok || part == e
	})
	return traits{}
}

func (w *windowCheck) binary(op syntax.Token, x, y traits) traits {
	result := traits{count: cmp.Or(x.count, y.count)}
	switch {
	case op == syntax.EQ: // a named argument
		return y
	case op == syntax.PLUS && (x.total == nil || y.total == nil), op == syntax.MINUS && y.total == nil:
		result.total = cmp.Or(x.total, y.total)
	case op == syntax.MINUS || slices.Contains(comparisons, op):
		w.compare(x, y)
	default:
		w.useLevel(x)
		w.useLevel(y)
	}
	return result
}

func (w *windowCheck) call(e *syntax.CallExpr) traits {
	all := w.read(e.Fn) // x in x.shift(1)
	args := make([]traits, max(len(e.Args), 2))
	for at, arg := range e.Args {
		x := w.read(arg)
		args[at], all = x, traits{max(all.number, x.number), cmp.Or(all.count, x.count), cmp.Or(all.total, x.total)}
	}
	switch {
	case indicatorName(e) != "":
		return w.indicator(e, all)
	case isName(e.Fn, "param"):
		return args[1]
	case isName(e.Fn, "candles") && (hasArgument(e, "symbol") || len(e.Args) == 3):
		if lacksCount(e) {
			return traits{}
		}
		return traits{count: max(args[1].number, args[len(args)-1].number)}
	case isName(e.Fn, "crossed_above") || isName(e.Fn, "crossed_below"):
		w.compare(args[0], args[1])
		return traits{}
	case isName(e.Fn, "scan") && w.functions["scan"] == nil && len(e.Args) > 0 && w.accumulates(e.Args[0]) && !mentions(e, "position"):
		w.warn(e, "this scan never resets, but covers only the latest 999 candles at most, so it jumps when older ones drop out: "+
			"reset it with where, or use ta.sum, ta.max or ta.min with a period")
	}
	return traits{count: all.count, total: all.total}
}

// indicator checks a call of ta. args has its longest period.
func (w *windowCheck) indicator(e *syntax.CallExpr, args traits) traits {
	name := indicatorName(e)
	switch most := longestPeriods[name]; {
	case most == 0:
	case args.number > most:
		w.warn(e, "with a period above %d, ta.%s depends on where its 900 to 999 candles begin, so it differs from that of a chart and jumps every 100 candles: "+
			`use a shorter period with longer candles, such as those of candles("4h")`, most, name)
	case args.count > 0 && args.number > most*args.count/strategy.FullWindow:
		w.warn(e, "ta.%s gets too few candles of the other symbol for a period of %d, so it differs from a chart's: give candles(…) a count of %d",
			name, args.number, min(5*args.number, strategy.MaxCandles))
	}
	result := traits{count: args.count}
	switch f := series.Functions()[name]; {
	case name == "obv" || name == "ad":
		result.total = e
	case f != nil && f.Price:
		result.total = args.total
	case !slices.Contains([]string{"apo", "cmo", "correl", "linearreg_angle", "linearreg_slope", "macd", "mom", "rsi", "stddev", "var"}, name):
		w.useLevel(args)
	}
	return result
}

// accumulates reports whether the function of a scan is known to be a running total or extreme.
func (w *windowCheck) accumulates(function syntax.Expr) bool {
	var params []syntax.Expr
	var body syntax.Expr
	switch f := function.(type) {
	case *syntax.LambdaExpr:
		params, body = f.Params, f.Body
	case *syntax.Ident:
		def := w.functions[f.Name]
		if def == nil {
			return f.Name == "min" || f.Name == "max"
		}
		if only, ok := def.Body[0].(*syntax.ReturnStmt); ok {
			params, body = def.Params, only.Result
		}
	}
	steps := []syntax.Expr{body}
	if several, ok := withoutParentheses(body).(*syntax.TupleExpr); ok {
		steps = several.List
	}
	for at, param := range params[:min(len(params), len(steps))] {
		if previous, ok := param.(*syntax.Ident); ok && keeps(steps[at], previous.Name) {
			return true
		}
	}
	return false
}

// keeps reports whether an expression carries a variable on in full, whatever its conditions are.
func keeps(e syntax.Expr, name string) bool {
	switch e := e.(type) {
	case *syntax.ParenExpr:
		return keeps(e.X, name)
	case *syntax.BinaryExpr:
		if mentions(e.Y, name) {
			return e.Op == syntax.PLUS && !mentions(e.X, name) && keeps(e.Y, name)
		}
		return (e.Op == syntax.PLUS || e.Op == syntax.MINUS) && keeps(e.X, name)
	case *syntax.CallExpr:
		if isName(e.Fn, "where") && len(e.Args) == 3 {
			return keeps(e.Args[1], name) && keeps(e.Args[2], name)
		}
		return (isName(e.Fn, "min") || isName(e.Fn, "max")) && slices.ContainsFunc(e.Args, func(arg syntax.Expr) bool { return isName(arg, name) })
	default:
		return isName(e, name)
	}
}

func mentions(e syntax.Expr, name string) (found bool) {
	syntax.Walk(e, func(n syntax.Node) bool {
		id, ok := n.(*syntax.Ident)
		found = found || ok && id.Name == name
		return !found
	})
	return found
}
