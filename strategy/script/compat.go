package script

import (
	"slices"
	"strings"

	"go.starlark.net/resolve"
	"go.starlark.net/starlark"
	"go.starlark.net/syntax"

	"hedgehog/strategy"
)

// v07Names are the names that release 0.6 does not have.
var v07Names = strings.Fields("defined exits fill position scan sell_short ta.dmi ta.pivothigh ta.pivotlow")

// needsV07 implements strategy.Definition.NeedsV07. It reads the text, so the result holds for all parameters.
func needsV07(s strategy.Script) (needs string) {
	walkResolved(s.Source, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Ident:
			if slices.Contains(v07Names, n.Name) && isPredeclared(n, n.Name) {
				needs = n.Name
			}
		case *syntax.DotExpr:
			if name := "ta." + strings.ToLower(n.Name.Name); slices.Contains(v07Names, name) {
				needs = name
			}
		case *syntax.CallExpr:
			if name := indicatorName(n); hasSample(name) && hasArgument(n, "sample") {
				needs = "ta." + name + "(sample = …)"
			}
		}
		return true
	})
	return needs
}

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
