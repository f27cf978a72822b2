package series

import (
	"math"
	"slices"
)

// Previous begins a scan over some series, with a variable for each start. It returns the nodes that stand for their previous
// values, from which the caller builds the steps for Scan.
func (b *Builder) Previous(starts []Ref, over ...Ref) []Ref {
	if b.scans++; b.scans > maxScans {
		b.fail("too many calls of scan: want at most %d", maxScans)
	}
	prevs, source := make([]Ref, len(starts)), b.commonSource(slices.Concat(starts, over))
	for at, start := range starts {
		of := &b.Nodes[start]
		prevs[at] = b.add(Node{Op: previous, Numbers: Numbers{float64(at)}, Scan: b.scans, Source: source, Condition: of.Condition, Level: of.Level})
	}
	return prevs
}

// Scan returns the values of each step, in which each of prevs is the latest defined value of its step so far, or its start while
// there is none. Like an indicator, it begins with the window, so it needs no state that a failover could lose.
func (b *Builder) Scan(prevs, starts, steps []Ref) []Ref {
	if !slices.ContainsFunc(steps, func(step Ref) bool { return b.Nodes[step].Scan != 0 }) {
		return steps
	}
	source := b.commonSource(slices.Concat(steps, starts, prevs))
	var n Node
	for at, step := range slices.Backward(steps) {
		var rest Ref
		if at+1 < len(steps) {
			rest = b.add(n)
		}
		n = Node{Op: variable, Source: source, Args: [MaxColumns]Ref{b.align(step, source), b.align(starts[at], source), b.align(prevs[at], source), rest}}
	}
	n.Op, n.Numbers[0] = scan, float64(len(steps))
	results := make([]Ref, len(steps))
	for at, step := range steps {
		one := n // a single variable needs no further node
		if len(steps) > 1 {
			one = Node{Op: result, Args: [MaxColumns]Ref{b.add(n)}, Numbers: Numbers{float64(at)}, Source: source}
		}
		one.Condition, one.Level = b.Nodes[step].Condition, b.Nodes[step].Level
		results[at] = b.add(one)
	}
	return results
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
		n.Intrabar = n.Intrabar || of.Intrabar
	}
	b.checkIntrabar(n)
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

// scanned has the values of a scan's variable.
type scanned struct {
	start, before, results []float64
	latest                 float64 // that is defined
}

// scan computes the latest values of each variable of a scan, which begins a number of candles before the end of its source.
func (e *Evaluator) scan(to []float64, n *Node, candles int) {
	nodes, first, last := e.graph.Nodes, n.Args[2], Ref(0)
	id := nodes[first].Scan
	values := func(node Ref) []float64 {
		if nodes[node].Scan != id {
			return e.latest(node, candles)
		}
		s := &e.nodes[node]
		s.steps = slices.Grow(s.steps[:0], candles)[:candles]
		return s.steps
	}
	variables := make([]scanned, n.results())
	for at := range variables {
		variables[at] = scanned{results: values(n.Args[0]), start: e.latest(n.Args[1], candles), before: values(n.Args[2]), latest: undefined}
		last, n = max(last, n.Args[0]), &nodes[n.Args[3]]
	}
	var steps []step
	for node, unused := first, variables[0].start; node <= last; node++ {
		if of := &nodes[node]; of.Scan == id && of.Op != previous && of.Op != variable {
			s := step{Node: of, to: values(node), args: [3][]float64{unused, unused, unused}} // operators ignore surplus arguments
			for at, arg := range of.args() {
				s.args[at] = values(arg)
			}
			steps = append(steps, s)
		}
	}
	for i := range candles {
		for at := range variables {
			v := &variables[at]
			v.before[i] = fill(v.latest, v.start[i])
		}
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
		for at := range variables {
			v := &variables[at]
			v.latest = fill(v.results[i], v.latest)
		}
	}
	length := len(to) / len(variables)
	for at, v := range variables {
		rightAlign(to[at*length:][:length], v.results)
	}
}

// fill returns x if it is defined.
func fill(x, otherwise float64) float64 {
	if math.IsNaN(x) {
		return otherwise
	}
	return x
}
