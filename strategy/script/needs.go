package script

import (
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
			if b, ok := n.Binding.(*resolve.Binding); ok && b.Scope == resolve.Predeclared && slices.Contains(laterFunctions, n.Name) {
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
			if name := ownExitOf(n); name != "" {
				needs = name
			} else if lacksCount(n) {
				needs = "candles(…) without a count"
			}
		}
		return true
	})
	return needs, fields
}

// ownExitOf describes a call of buy or sell with a stop or a target, and returns "" for other calls.
func ownExitOf(call *syntax.CallExpr) string {
	f, ok := call.Fn.(*syntax.Ident)
	if !ok || !isPredeclared(f, "buy") && !isPredeclared(f, "sell") {
		return ""
	}
	for _, arg := range call.Args {
		if named, ok := arg.(*syntax.BinaryExpr); ok && named.Op == syntax.EQ {
			if key, ok := named.X.(*syntax.Ident); ok && (key.Name == "stop" || key.Name == "target") {
				return f.Name + "(" + key.Name + " = …)"
			}
		}
	}
	return ""
}

// isPredeclared reports whether an expression is a name that the script has not defined itself.
func isPredeclared(e syntax.Expr, name string) bool {
	id, ok := e.(*syntax.Ident)
	if !ok || id.Name != name {
		return false
	}
	b, ok := id.Binding.(*resolve.Binding)
	return ok && b.Scope == resolve.Predeclared
}

// lacksCount reports whether a call is one of candles without a count.
func lacksCount(call *syntax.CallExpr) bool {
	positions := 0
	for _, arg := range call.Args {
		if named, ok := arg.(*syntax.BinaryExpr); ok && named.Op == syntax.EQ {
			if key, ok := named.X.(*syntax.Ident); ok && key.Name == "count" {
				return false
			}
		} else if unpacked, ok := arg.(*syntax.UnaryExpr); ok && (unpacked.Op == syntax.STAR || unpacked.Op == syntax.STARSTAR) {
			return false
		} else {
			positions++
		}
	}
	return isPredeclared(call.Fn, "candles") && positions < 2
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
