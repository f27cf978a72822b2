package series

import (
	"math"
	"slices"
)

// Previous begins a scan over some series. It returns the node that stands for the scan's previous value, from which the caller
// builds the step for Scan.
func (b *Builder) Previous(start Ref, over ...Ref) Ref {
	if b.scans++; b.scans > maxScans {
		return b.fail("too many calls of scan: want at most %d", maxScans)
	}
	n := Node{Op: previous, Scan: b.scans, Source: b.commonSource(append([]Ref{start}, over...)), Condition: b.Nodes[start].Condition}
	n.Level = b.Nodes[start].Level
	return b.add(n)
}

// Scan returns the values of step, in which prev is the latest defined value so far, or start while there is none. Like an
// indicator, it begins with the window, so it needs no state that a failover could lose.
func (b *Builder) Scan(prev, start, step Ref) Ref {
	if b.Nodes[step].Scan == 0 {
		return step
	}
	n := b.combine(scan, []Ref{step, start, prev})
	n.Condition, n.Level = b.Nodes[step].Condition, b.Nodes[step].Level
	return b.add(n)
}

// inherit sets the fields of a node that follow from its arguments, and fails if a scan could not compute it candle by candle.
func (b *Builder) inherit(n *Node) {
	for _, arg := range n.args() {
		of := &b.Nodes[arg]
		if n.Scan != 0 && of.Scan != 0 && n.Scan != of.Scan {
			b.fail("scan: it cannot use the previous value of another scan: use that scan's result with shift(1)")
		}
		n.Scan, n.Position = max(n.Scan, of.Scan), n.Position || of.Position
		n.Numbered = n.Numbered || of.Numbered && !of.Condition
	}
	switch {
	case n.Scan == 0:
	case n.Op == scan:
		n.Scan = 0
	case n.Op == align:
		b.fail("scan: its function uses series of other candles: pass them to scan as arguments")
	case n.Op == call || n.Op == BarsSince || n.Op == ValueWhen:
		b.fail("scan: ta, bars_since and value_when cannot take the previous value: use operators, where, min, max, abs and shift")
	}
}

// step is a node that depends on the previous value of a scan, with its values and those of its arguments.
type step struct {
	*Node
	to   []float64
	args [3][]float64
}

// scan returns the values of a scan that begins a number of candles before the end of its source.
func (e *Evaluator) scan(n *Node, candles int) []float64 {
	last, start, prev := n.Args[0], e.latest(n.Args[1], candles), n.Args[2]
	id := e.graph.Nodes[prev].Scan
	values := func(node Ref) []float64 {
		if e.graph.Nodes[node].Scan != id {
			return e.latest(node, candles)
		}
		s := &e.nodes[node]
		s.steps = slices.Grow(s.steps[:0], candles)[:candles]
		return s.steps
	}
	var steps []step
	for node := prev + 1; node <= last; node++ {
		if of := &e.graph.Nodes[node]; of.Scan == id {
			s := step{Node: of, to: values(node), args: [3][]float64{start, start, start}} // operators ignore surplus arguments
			for at, arg := range of.args() {
				s.args[at] = values(arg)
			}
			steps = append(steps, s)
		}
	}
	before, results, latest := values(prev), values(last), undefined
	for i := range results {
		before[i] = fill(latest, start[i])
		for at := range steps {
			switch s := &steps[at]; {
			case s.Op != shift:
				s.Op.Apply(s.to[i:i+1], s.args[0][i:], s.args[1][i:], s.args[2][i:])
			case i < s.Lookback:
				s.to[i] = undefined
			default:
				s.to[i] = s.args[0][i-s.Lookback]
			}
		}
		latest = fill(results[i], latest)
	}
	return results
}

// fill returns x if it is defined.
func fill(x, otherwise float64) float64 {
	if math.IsNaN(x) {
		return otherwise
	}
	return x
}
