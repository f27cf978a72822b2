package series

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// Label names a node for explanations. A graph lists each result, followed by the parts of its condition.
type Label struct {
	Text  string
	Depth int  // see strategy.Term
	Node  Ref  // none: the text stands alone
	Exit  bool // it belongs to a result that closes a position
}

// Explain implements strategy.Explainer.
func (r *Rules) Explain(in *strategy.Input, plan strategy.Plan) strategy.Explanation {
	now, holds := in.Candles[0].Time, slices.ContainsFunc(in.Positions, hasCoins)
	e := strategy.Explanation{Exit: r.terms(now, true)}
	if len(plan.Orders) == 0 {
		e.Waiting = r.waiting(in, holds)
	}
	if !holds {
		r.assumePurchase(now, in.Price)
		defer r.values.hold(holding{})
	}
	e.Entry = r.terms(now, false)
	return e
}

// waiting says why a decision has placed no order.
func (r *Rules) waiting(in *strategy.Input, holds bool) string {
	switch now := in.Candles[0].Time; {
	case holds && r.values.At(r.Exit, now) != 1:
		if r.values.graph.Nodes[r.Exit].Op == constant {
			return ""
		}
		return "exit to become true"
	case holds && r.tooEarly(now):
		return "the first candle that closes after the purchase"
	case holds:
		return "exit_price to be a positive number"
	case r.values.At(r.Entry, now) != 1:
		return "entry to become true"
	case r.ExitPrice == 0 && r.sells(now):
		return "exit to become false: it would sell the purchase at once"
	case !r.buys(now, in.Price):
		return "positive numbers for the order's prices and size"
	default:
		return "the next candle: it does not buy again in the candle of a sale"
	}
}

// terms returns the values of the entry or exit labels.
func (r *Rules) terms(now exchange.Micros, exit bool) (terms []strategy.Term) {
	g := r.values.graph
	for i, l := range g.Labels {
		if l.Exit != exit {
			continue
		}
		t := strategy.Term{Depth: l.Depth, Text: l.Text}
		if n := &g.Nodes[l.Node]; l.Node != 0 {
			v := r.values.At(l.Node, now)
			if t.Value = strategy.FormatValue(v); n.Condition && !math.IsNaN(v) {
				t.Value = strconv.FormatBool(v == 1)
			}
			if i+1 == len(g.Labels) || g.Labels[i+1].Depth <= l.Depth {
				t.Detail = r.operands(n, l.Text, now)
			} else if part := g.Labels[i+1].Node; n.Op == Or && part != l.Node && g.Nodes[part].Condition {
				t.Detail = "any of:"
			}
		}
		terms = append(terms, t)
	}
	return terms
}

// operands returns the values that a comparison or a crossing compares, and "" for other nodes.
func (r *Rules) operands(n *Node, text string, now exchange.Micros) string {
	if c := r.values.graph.crossing(n); c != nil {
		return r.operands(c, text, now) + "; previous candle: " + r.operands(c, text, now-exchange.Minutes(r.values.graph.Series[c.Source].Minutes))
	}
	if !n.compares() {
		return ""
	}
	x, y := r.values.At(n.Args[0], now), r.values.At(n.Args[1], now)
	left, right := strategy.FormatValue(x), strategy.FormatValue(y)
	if left == right && !math.IsNaN(x) && snap(y, x) != x { // rounding must not hide the difference
		left, right = fmt.Sprintf("%.14g", x), fmt.Sprintf("%.14g", y)
	}
	if rest := " " + string(n.Op) + " " + right; !strings.HasSuffix(text, rest) {
		return left + rest
	}
	return left
}

func (n *Node) compares() bool { return n.Op.Signature() == "nnc" }

// crossing returns the comparison from which Builder.Begins has made n, or nil.
func (g *Graph) crossing(n *Node) *Node {
	comparison, not := &g.Nodes[n.Args[0]], &g.Nodes[n.Args[1]]
	if n.Op != And || not.Op != Not || !comparison.compares() {
		return nil
	}
	if before := &g.Nodes[not.Args[0]]; before.Op != shift || before.Lookback != 1 || before.Args[0] != n.Args[0] {
		return nil
	}
	return comparison
}
