package script

import (
	"strings"

	"go.starlark.net/syntax"

	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

// needsV10 implements strategy.Definition.NeedsV10.
func (i *instance) needsV10() string {
	for _, s := range i.series {
		if s.Minutes == 180 || s.Minutes == 480 {
			return "the timeframe " + strategy.TimeframeName(s.Minutes)
		}
	}
	switch {
	case i.program.numbered:
		return string(series.BarIndex)
	case i.builder == nil:
		return ""
	case i.builder.scansSeveral:
		return "a scan with several values"
	default:
		return i.builder.BeyondV07()
	}
}

// usesBarIndex reports whether a script's text uses bar_index, even where it never runs. A name that the script defines itself
// does not count.
func usesBarIndex(source string) (found bool) {
	const name = string(series.BarIndex)
	if strings.Contains(source, name) {
		walkResolved(source, func(n syntax.Node) bool {
			switch n := n.(type) {
			case *syntax.Ident:
				found = found || isPredeclared(n, name)
			case *syntax.DotExpr:
				found = found || n.Name.Name == name
			}
			return !found
		})
	}
	return found
}
