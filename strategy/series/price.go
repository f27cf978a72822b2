package series

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// PositionPrice is the only series that changes between two closes. The nodes that depend on it are Intrabar. At a close they are
// computed like all others. For a price within a candle, only they are computed again, each from one value of its arguments.

// checkIntrabar fails if a node needs earlier values of PositionPrice, which nobody stores.
func (b *Builder) checkIntrabar(n *Node) {
	isOperator := n.Op.Signature() != "" && n.Op != BarsSince && n.Op != ValueWhen
	if n.Intrabar && n.Op != PositionPrice && (!isOperator || n.Scan != 0) {
		b.fail("position.price has no earlier values, so ta, shift, scan, crossings, bars_since and value_when cannot take it: " +
			"use operators, where, min, max and abs, or close in its place")
	}
}

// checkIntrabarResults fails if a result other than Trail depends on PositionPrice.
func (b *Builder) checkIntrabarResults(results []*Ref) {
	if slices.ContainsFunc(results, func(r *Ref) bool { return b.Nodes[*r].Intrabar && r != &b.Trail && r != &b.Short.Trail }) {
		b.fail("only trail can use position.price, since all other rules are evaluated when a candle closes: use close or position.profit there")
	}
}

// priceTrail implements strategy.PriceTrail with the candles of the latest decision.
type priceTrail struct {
	values   *Evaluator
	intrabar []Ref
	latest   []float64 // by node
}

// newPriceTrail returns nil if no Trail depends on PositionPrice.
func newPriceTrail(values *Evaluator) strategy.PriceTrail {
	g := values.graph
	if !g.Nodes[g.Trail].Intrabar && !g.Nodes[g.Short.Trail].Intrabar {
		return nil
	}
	t := &priceTrail{values: values, latest: make([]float64, len(g.Nodes))}
	for at := range g.Nodes {
		if g.Nodes[at].Intrabar {
			t.intrabar = append(t.intrabar, Ref(at))
		}
	}
	return t
}

func (t *priceTrail) Minutes() int { return t.values.graph.Series[0].Minutes }

func (t *priceTrail) Stop(positions []*strategy.Position, at exchange.Micros, price decimal.Decimal) decimal.Decimal {
	e, g := t.values, t.values.graph
	e.hold(holdingOf(positions)) // a partial fill causes no decision
	trail := g.Direction(e.held.short).Trail
	if !g.Nodes[trail].Intrabar || e.sources[0].after(at) >= strategy.BlockLength {
		return decimal.Zero
	}
	for _, node := range t.intrabar {
		n := &g.Nodes[node]
		if n.Op == PositionPrice {
			t.latest[node] = price.InexactFloat64()
			continue
		}
		var args [3][]float64
		for i, arg := range n.args() {
			if !g.Nodes[arg].Intrabar {
				t.latest[arg] = e.At(arg, at)
			}
			args[i] = t.latest[arg:]
		}
		n.Op.Apply(t.latest[node:node+1], args[0], args[1], args[2])
	}
	if !isAmount(t.latest[trail]) {
		return decimal.Zero
	}
	return Amount(withoutNoise(t.latest[trail]))
}
