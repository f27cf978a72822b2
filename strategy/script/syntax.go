package script

import (
	"slices"
	"strings"

	"go.starlark.net/resolve"
	"go.starlark.net/starlark"
	"go.starlark.net/syntax"
)

// walkResolved walks a script's syntax tree, in which isPredeclared works. It visits nothing if the script does not compile.
func walkResolved(source string, visit func(syntax.Node) bool) {
	tree, err := options.Parse("", source, 0)
	if err == nil && resolve.File(tree, func(string) bool { return true }, starlark.Universe.Has) == nil {
		syntax.Walk(tree, visit)
	}
}

// indicatorName returns the name of the function of ta that is called, or "".
func indicatorName(call *syntax.CallExpr) string {
	if f, ok := call.Fn.(*syntax.DotExpr); ok && isName(f.X, "ta") {
		return strings.ToLower(f.Name.Name)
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

// laterFields are fields of m that take time to keep, so only scripts that name one have them.
var laterFields = []string{"opened", "peak", "equity", "entry_name"}

// namesLaterField reports whether a script names one of laterFields.
func namesLaterField(tree *syntax.File) (found bool) {
	syntax.Walk(tree, func(n syntax.Node) bool {
		if dot, ok := n.(*syntax.DotExpr); ok && slices.Contains(laterFields, dot.Name.Name) {
			found = true
		}
		return true
	})
	return found
}
