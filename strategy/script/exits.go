package script

import (
	"slices"

	"go.starlark.net/resolve"
	"go.starlark.net/syntax"
)

// maySetExits reports whether a resolved script may set a stop or a target, whatever its parameters are.
func maySetExits(tree *syntax.File) (found bool) {
	globals := tree.Module.(*resolve.Module).Globals
	defines := func(names ...string) bool {
		return slices.ContainsFunc(globals, func(b *resolve.Binding) bool { return slices.Contains(names, b.First.Name) })
	}
	if !defines("decide") {
		return defines("stop", "target", "trail")
	}
	syntax.Walk(tree, func(n syntax.Node) bool {
		if call, ok := n.(*syntax.CallExpr); ok && mayPassExit(call) {
			found = true
		}
		return !found
	})
	return found
}

// mayPassExit reports whether a call may pass a stop or a target to buy or sell. A named argument counts for any function,
// which could be an alias.
func mayPassExit(call *syntax.CallExpr) bool {
	if hasArgument(call, "stop") || hasArgument(call, "target") {
		return true
	}
	if !isPredeclared(call.Fn, "buy") && !isPredeclared(call.Fn, "sell") {
		return false
	}
	const argsBeforeStop = 4 // quantity, price, lot, leg
	return len(call.Args) > argsBeforeStop || slices.ContainsFunc(call.Args, func(arg syntax.Expr) bool {
		unpacked, ok := arg.(*syntax.UnaryExpr)
		return ok && (unpacked.Op == syntax.STAR || unpacked.Op == syntax.STARSTAR)
	})
}
