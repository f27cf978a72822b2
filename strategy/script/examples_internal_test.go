package script

import (
	"math"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/script/examples"
	"hedgehog/strategy/series"
)

// A node has the closed candles, and a backtest also later ones. Both give each series of each example the same values.
func TestLaterCandlesChangeNoExample(t *testing.T) {
	for _, s := range examples.All() {
		t.Run(s.Name, func(t *testing.T) {
			if lines := strings.Count(s.Source, "\n"); lines > 15 || Warnings(s) != nil {
				t.Errorf("%d lines and the warnings %v, want at most 15 and none", lines, Warnings(s))
			}
			p, err := compile(s.Name, s.Source)
			if err != nil {
				t.Fatal(err)
			}
			i, err := p.load(t.Context(), nil)
			if err != nil {
				t.Fatal(err)
			}
			g := *i.graph
			g.Series = slices.Clone(g.Series)
			for at := range g.Series { // shorter candles, which begin together with the past
				g.Series[at].Minutes = 5 * min(g.Series[at].Minutes/i.graph.Series[0].Minutes, 4)
			}
			g.Lines = nil
			for at, n := range g.Nodes {
				if at > 0 && n.Function == "" { // a call has its values in the nodes for its results
					g.Lines = append(g.Lines, series.Line{Name: string(n.Op), Nodes: []series.Ref{series.Ref(at)}})
				}
			}
			var minutes []int
			for n := 4900; n < 5500; n += 5 { // more than a block of candles
				minutes = append(minutes, n)
			}
			past := randomPast(5600)
			checkBlocks(t, past, &g, minutes)
			checkDefined(t, past, &g)
		})
	}
}

// checkDefined makes sure that the values of a graph's lines are not all equal because they are undefined.
func checkDefined(t *testing.T, past *strategy.Past, g *series.Graph) {
	t.Helper()
	const minutes = 5400
	e := series.NewEvaluator(g)
	_, in := inputsAt(past, g, minutes)
	for at := range in.Candles {
		e.Load(at, &in.Candles[at])
	}
	for _, l := range e.Lines(exchange.Minutes(pastStart + minutes)) {
		if math.IsNaN(l.Values[0]) {
			t.Errorf("%s is not defined", l.Name)
		}
	}
}
