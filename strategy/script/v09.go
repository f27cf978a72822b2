package script

import (
	"slices"

	"go.starlark.net/syntax"
)

// NeedsV10 returns something that the script uses and nodes of release 0.9 cannot run, or "".
func (h *Host) NeedsV10() (needs string) {
	const names = "named entries or exits"
	if r, _, err := h.own().load(nil); err == nil && r.Rules != nil {
		if g := r.Rules; len(g.EntryNames)+len(g.ExitNames)+len(g.Short.EntryNames)+len(g.Short.ExitNames) > 0 {
			return names
		}
	}
	walkResolved(h.script.Source, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.DotExpr:
			if isPredeclared(n.X, "position") && slices.Contains([]string{"high", "low", "entered"}, n.Name.Name) {
				needs = "position." + n.Name.Name
			} else if n.Name.Name == "entry_name" {
				needs = names
			}
		case *syntax.CallExpr:
			if (isPredeclared(n.Fn, "buy") || isPredeclared(n.Fn, "sell")) && hasArgument(n, "name") {
				needs = names
			}
		}
		return true
	})
	return needs
}
