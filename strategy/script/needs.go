package script

import (
	"slices"

	"go.starlark.net/resolve"
	"go.starlark.net/syntax"
)

// laterFields are the fields of m that release 0.4 does not have. They take time to keep, so only scripts that name one
// have them.
var laterFields = []string{"opened", "peak", "equity"}

// needsOf returns something that a resolved script uses and release 0.4 does not have, or "": see
// strategy.Definition.Needs. fields reports whether the script names one of laterFields.
func needsOf(tree *syntax.File) (needs string, fields bool) {
	syntax.Walk(tree, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.DotExpr:
			if slices.Contains(laterFields, n.Name.Name) {
				needs, fields = "m."+n.Name.Name, true
			}
		case *syntax.CallExpr:
			if name := ownExitOf(n); name != "" {
				needs = name
			}
		}
		return true
	})
	return needs, fields
}

// ownExitOf describes a call of buy or sell with a stop or a target, and returns "" for other calls.
func ownExitOf(call *syntax.CallExpr) string {
	f, ok := call.Fn.(*syntax.Ident)
	if !ok || f.Name != "buy" && f.Name != "sell" {
		return ""
	}
	if b, ok := f.Binding.(*resolve.Binding); !ok || b.Scope != resolve.Predeclared {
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
