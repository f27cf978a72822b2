package script

import (
	"slices"

	"go.starlark.net/syntax"

	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

const namedOrders = "named entries or exits"

// needsV10 implements strategy.Definition.NeedsV10.
func (i *instance) needsV10() string {
	for _, s := range i.series {
		if s.Minutes == 180 || s.Minutes == 480 {
			return "the timeframe " + strategy.TimeframeName(s.Minutes)
		}
	}
	switch g := i.graph; {
	case i.program.needsV10 != "" || i.builder == nil:
		return i.program.needsV10
	case len(g.EntryNames)+len(g.ExitNames)+len(g.Short.EntryNames)+len(g.Short.ExitNames) > 0:
		return namedOrders
	case i.builder.scansSeveral:
		return "a scan with several values"
	default:
		return i.builder.BeyondV07()
	}
}

// namesV10Feature returns something that V10 added and that a script's text uses, even where it never runs, or "". A name that
// the script defines itself does not count.
func namesV10Feature(source string) (feature string) {
	const barIndex = string(series.BarIndex)
	walkResolved(source, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Ident:
			if isPredeclared(n, barIndex) {
				feature = barIndex
			}
		case *syntax.DotExpr:
			switch field := n.Name.Name; {
			case field == barIndex:
				feature = barIndex
			case field == "entry_name":
				feature = namedOrders
			case isPredeclared(n.X, "position") && slices.Contains([]string{"high", "low", "entered"}, field):
				feature = "position." + field
			}
		case *syntax.CallExpr:
			if (isPredeclared(n.Fn, "buy") || isPredeclared(n.Fn, "sell")) && hasArgument(n, "name") {
				feature = namedOrders
			}
		}
		return feature == ""
	})
	return feature
}
