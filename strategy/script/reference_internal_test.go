package script

import (
	"maps"
	"slices"
	"strings"
	"testing"

	starmath "go.starlark.net/lib/math"
	"go.starlark.net/starlark"
)

func TestEveryNameHasHelp(t *testing.T) {
	names := append(slices.Clone(predeclared), "decide", "timeframe", "warmup")
	for _, r := range results {
		names = append(names, r.name)
	}
	for name := range seriesNames() {
		if _, err := options.ParseExpr("", name, 0); err == nil { // it is no operator
			names = append(names, name)
		}
	}
	for prefix, value := range map[string]starlark.HasAttrs{"m.": &market{later: true}, "position.": openPosition{}, "ta.": newIndicators(), "math.": starmath.Module} {
		for _, name := range value.AttrNames() {
			names = append(names, prefix+name)
		}
	}
	help := make(map[string]Help)
	for _, h := range Reference() {
		if _, twice := help[h.Name]; twice || !strings.HasPrefix(h.Signature, h.Name) || len(h.Text) < 10 || !strings.HasSuffix(h.Text, ".") || strings.Contains(h.Text, ". ") {
			t.Errorf("help %+v, want it once, with a signature and one sentence", h)
		}
		help[h.Name] = h
	}
	for _, name := range names {
		if _, ok := help[name]; !ok {
			t.Errorf("%s has no help", name)
		}
	}
	for name := range maps.Keys(help) {
		if !slices.Contains(names, name) && !starlark.Universe.Has(name) {
			t.Errorf("%s has help, but does not exist", name)
		}
	}
}
