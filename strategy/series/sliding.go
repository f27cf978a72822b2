package series

import (
	"hedgehog/exchange"
	"hedgehog/strategy"
)

// The window of a limited Series begins with another candle at each decision, so its indicators begin anew each time. A search
// still loads it in blocks: each value then comes from the window that ends with its candle, and trials share the results.

// looksBack reports whether a value of n depends on earlier values of its arguments.
func (n *Node) looksBack() bool { return n.Op == call || n.Op == shift || n.recursive() }

// noteMixed sets source.mixed for the sources of a node. Its earlier values belong to the present window, which a block does not have.
func (e *Evaluator) noteMixed(node Ref) {
	n, sources := &e.graph.Nodes[node], e.nodes[node].sources
	if sources == 1<<n.Source && !n.Position || !n.looksBack() {
		return
	}
	for at := range e.sources {
		e.sources[at].mixed = e.sources[at].mixed || sources&(1<<at) != 0
	}
}

// loadSliding loads the block with the latest candle of a limited Series in a search. It reports whether the graph allows that.
func (e *Evaluator) loadSliding(series int, c *strategy.Candles) bool {
	s, past := &e.sources[series], c.LimitedPast()
	if s.mixed || len(c.Close) > strategy.FullWindow {
		return false
	}
	if s.past != past || s.Time != past.Block(c.Time).Time {
		s.sliding = len(c.Close)
		e.loadBlock(series, past, c.Time)
	}
	return true
}

// slide is fill for a node of a sliding source that looks back. No decision reads the values before the block.
func (e *Evaluator) slide(to []float64, node Ref, c *source) {
	if e.window == nil {
		e.window = NewEvaluator(e.graph)
	}
	rightAlign(to, nil)
	series, results := e.graph.Nodes[node].Source, e.nodes[node].results
	wanted := strategy.Series{Minutes: e.graph.Series[series].Minutes, Count: c.sliding, Limited: true}
	length := len(to) / results
	for back := range min(length, strategy.BlockLength, c.past.Closed(c.Time)-c.sliding+1) {
		e.window.set(series, c.past.Until(c.Time-exchange.Micros(back)*c.length, wanted), nil)
		e.window.compute(node)
		for r := 1; r <= results; r++ {
			to[r*length-1-back] = e.window.nodes[node].values[r*e.window.length(node)-1]
		}
	}
}
