package series

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Label names a node for explanations. A graph lists each result, followed by the parts of its condition.
type Label struct {
	Text  string
	Depth int  // see strategy.Term
	Node  Ref  // none: the text stands alone
	Exit  bool // it belongs to a result that closes a position
	Short bool // it belongs to Graph.Short
}

// Explain implements strategy.Explainer. It shows the direction of the order or the position, and otherwise both.
func (r *Rules) Explain(in *strategy.Input, plan strategy.Plan) (e strategy.Explanation) {
	now, holds := in.Candles[0].Time, slices.ContainsFunc(in.Positions, hasCoins)
	directions := []bool{r.direction.Short}
	switch {
	case len(plan.Orders) > 0:
	case holds:
		e.Waiting = r.awaitedExit(now)
	default:
		if e.Waiting = r.awaitedEntry(now, in.Price); r.shorts {
			directions = []bool{false, true}
		}
	}
	held := r.values.held
	e.Missed = r.missed
	for _, short := range directions {
		r.turn(short)
		e.Exit = append(e.Exit, r.terms(cmp.Or(r.missed, now), true)...)
		if !holds {
			r.assumePurchase(now, in.Price)
		}
		e.Entry = append(e.Entry, r.terms(now, false)...)
		r.values.hold(held)
	}
	return e
}

// awaitedExit says why a decision has not closed the position.
func (r *Rules) awaitedExit(now exchange.Micros) string {
	switch {
	case r.Exit == 0:
		return ""
	case r.values.At(r.Exit, now) != 1:
		if r.values.graph.Nodes[r.Exit].Op == constant {
			return ""
		}
		return r.either("exit", "short exit") + " to become true"
	case r.tooEarly(now):
		return "the first candle that closes after the " + r.either("purchase", "short sale")
	default:
		return "exit_price to be a positive number"
	}
}

// awaitedEntry says why a decision has not opened a position.
func (r *Rules) awaitedEntry(now exchange.Micros, price decimal.Decimal) string {
	long, short := r.entries(now)
	onlyShort := r.values.graph.Exit == 0
	switch r.turn(short); {
	case onlyShort && !r.shorts:
		return "nothing: the script only sells short, which needs a perpetual"
	case onlyShort && !short:
		return "short entry to become true"
	case long && short:
		return "entry or short entry to become false: nothing opens while both are true"
	case !long && !r.shorts:
		return "entry to become true"
	case !long && !short:
		return "entry or short entry to become true"
	case r.ExitPrice == 0 && r.sells(now):
		return r.either("exit to become false: it would sell the purchase at once", "short exit to become false: it would close the position at once")
	case !r.buys(now, price):
		return "positive numbers for the order's prices and size"
	case r.shorts:
		return "the next candle: a position was closed in this one"
	default:
		return "the next candle: it does not buy again in the candle of a sale"
	}
}

// either returns the text for the selected direction.
func (r *Rules) either(long, short string) string {
	if r.direction.Short {
		return short
	}
	return long
}

// terms returns the values of the selected direction's entry or exit labels.
func (r *Rules) terms(now exchange.Micros, exit bool) (terms []strategy.Term) {
	g := r.values.graph
	for i, l := range g.Labels {
		if l.Exit != exit || l.Short != r.direction.Short {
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
