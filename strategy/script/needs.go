package script

import (
	"cmp"
	"slices"
	"strings"

	"go.starlark.net/resolve"
	"go.starlark.net/syntax"
)

// laterFields are the fields of m that release 0.4 does not have. They take time to keep, so only scripts that name one
// have them.
var laterFields = []string{"opened", "peak", "equity"}

// laterFunctions are the functions that release 0.4 does not have.
var laterFunctions = strings.Fields("round sum ta.donchian ta.heikinashi ta.hma ta.ichimoku ta.keltner ta.stochrsi_tv ta.supertrend ta.vwap")

// needsOf returns something that a resolved script uses and release 0.4 does not have, or "": see
// strategy.Definition.Needs. fields reports whether the script names one of laterFields.
func needsOf(tree *syntax.File) (needs string, fields bool) {
	if computesWithColumns(tree) {
		needs = "arithmetic on lists such as m.close"
	}
	syntax.Walk(tree, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Ident:
			if slices.Contains(laterFunctions, n.Name) && isPredeclared(n, n.Name) {
				needs = n.Name
			}
		case *syntax.DotExpr:
			if name := "ta." + strings.ToLower(n.Name.Name); slices.Contains(laterFunctions, name) {
				needs = name
			}
			if slices.Contains(laterFields, n.Name.Name) {
				needs, fields = "m."+n.Name.Name, true
			}
		case *syntax.CallExpr:
			needs = cmp.Or(laterCall(n), needs)
		}
		return true
	})
	return needs, fields
}

// laterCall describes a call that release 0.4 does not accept, and returns "" for other calls.
func laterCall(call *syntax.CallExpr) string {
	for _, f := range []string{"buy", "sell"} {
		for _, exit := range []string{"stop", "target"} {
			if isPredeclared(call.Fn, f) && hasArgument(call, exit) {
				return f + "(" + exit + " = …)"
			}
		}
	}
	if isPredeclared(call.Fn, "candles") && lacksCount(call) {
		return "candles(…) without a count"
	}
	return ""
}

func isName(e syntax.Expr, name string) bool {
	id, ok := e.(*syntax.Ident)
	return ok && id.Name == name
}

// isPredeclared reports whether an expression is a name that the script has not defined itself.
func isPredeclared(e syntax.Expr, name string) bool {
	if !isName(e, name) {
		return false
	}
	b, ok := e.(*syntax.Ident).Binding.(*resolve.Binding)
	return ok && b.Scope == resolve.Predeclared
}

// hasArgument reports whether a call has an argument with a name.
func hasArgument(call *syntax.CallExpr, name string) bool {
	return slices.ContainsFunc(call.Args, func(arg syntax.Expr) bool {
		named, ok := arg.(*syntax.BinaryExpr)
		return ok && named.Op == syntax.EQ && isName(named.X, name)
	})
}

// lacksCount reports whether a call of candles has no count.
func lacksCount(call *syntax.CallExpr) bool {
	positions := 0
	for _, arg := range call.Args {
		if unpacked, ok := arg.(*syntax.UnaryExpr); ok && (unpacked.Op == syntax.STAR || unpacked.Op == syntax.STARSTAR) {
			return false
		}
		if named, ok := arg.(*syntax.BinaryExpr); !ok || named.Op != syntax.EQ {
			positions++
		}
	}
	return positions < 2 && !hasArgument(call, "count")
}

// computesWithColumns reports whether an operand of + - * or / is a column of candles, a result of ta, a slice of these, or a variable
// that gets nothing else. It does not follow values into functions and lists.
func computesWithColumns(tree *syntax.File) (found bool) {
	variables := make(map[*syntax.Ident]bool) // whether one is a column, by its first mention
	var isColumn func(e syntax.Expr) bool
	isColumn = func(e syntax.Expr) bool {
		switch e := e.(type) {
		case *syntax.ParenExpr:
			return isColumn(e.X)
		case *syntax.SliceExpr:
			return isColumn(e.X)
		case *syntax.DotExpr:
			return slices.Contains(columnNames, e.Name.Name)
		case *syntax.CallExpr:
			f, ok := e.Fn.(*syntax.DotExpr)
			return ok && isPredeclared(f.X, "ta")
		case *syntax.Ident:
			b, ok := e.Binding.(*resolve.Binding)
			return ok && variables[b.First]
		default:
			return false
		}
	}
	var assign func(to, from syntax.Expr)
	assign = func(to, from syntax.Expr) {
		switch to := to.(type) {
		case *syntax.Ident:
			if b, ok := to.Binding.(*resolve.Binding); ok {
				variables[b.First] = (to == b.First || variables[b.First]) && isColumn(from)
			}
		case *syntax.TupleExpr:
			for at, one := range to.List {
				if values, ok := from.(*syntax.TupleExpr); ok && at < len(values.List) {
					assign(one, values.List[at])
				} else if _, results := from.(*syntax.CallExpr); results {
					assign(one, from)
				} else {
					assign(one, nil)
				}
			}
		}
	}
	syntax.Walk(tree, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.AssignStmt:
			assign(n.LHS, n.RHS)
		case *syntax.ForStmt:
			assign(n.Vars, nil)
		}
		return true
	})
	syntax.Walk(tree, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.BinaryExpr:
			found = found || arithmetic[n.Op] != "" && (isColumn(n.X) || isColumn(n.Y))
		case *syntax.UnaryExpr:
			found = found || n.Op == syntax.MINUS && isColumn(n.X)
		}
		return true
	})
	return found
}
