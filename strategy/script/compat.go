package script

import (
	"go.starlark.net/syntax"

	"hedgehog/strategy"
)

// NeededVersion returns the cluster version from which all nodes can load a script, or 0 if those of strategy.Oldest can.
// It reads the text, since other parameters can make the script take other branches.
func NeededVersion(source string) strategy.ClusterVersion {
	var position, price, exits, unless bool
	walkResolved(source, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Ident:
			position, exits = position || isPredeclared(n, "position"), exits || isPredeclared(n, "exits")
		case *syntax.DotExpr:
			price = price || n.Name.Name == "price"
		case *syntax.CallExpr:
			unless = unless || hasArgument(n, takeProfitUnless)
			price = price || isName(n.Fn, "getattr") && len(n.Args) > 1 && isText(n.Args[1], "price")
		case *syntax.Literal: // as in exits(**{…})
			unless = unless || isText(n, takeProfitUnless)
		}
		return true
	})
	if position && price || exits && unless {
		return strategy.V11
	}
	return 0
}

func isText(e syntax.Expr, text string) bool {
	literal, ok := e.(*syntax.Literal)
	return ok && literal.Value == text
}
