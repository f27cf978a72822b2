package series

import (
	"crypto/sha256"
	"encoding/binary"
	"math"
	"slices"
	"sync"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/ta"
)

// Evaluator computes the nodes of a graph when they are needed, and keeps their values until their candles change.
type Evaluator struct {
	graph   *Graph
	sources []source // by Series
	nodes   []state
	lines   []strategy.Indicator

	known, signaled nodeSet // the nodes whose values and whose signals are up to date

	held      holding
	dependent nodeSet // the nodes that depend on it

	window *Evaluator // computes the values of sliding sources
}

// source has the candles of a Series. They can go beyond the present, to the end of its block.
type source struct {
	strategy.Candles
	length exchange.Micros      // of a candle
	past   *strategy.PastSeries // that they are a block of, or nil
	space  [5][]float64
	used   [5]bool // by Columns
	// dependent are the nodes that depend on its candles.
	dependent nodeSet
	// sliding is the count of a limited Series that is loaded in blocks, and otherwise 0; see loadSliding.
	sliding int
	mixed   bool // a node needs earlier values of what is computed from this Series together with another or with the position
}

type state struct {
	source  *source // for whose candles it has values
	earlier int     // number of values before those of a block that are needed
	sources uint32  // has a bit for each Series that it depends on
	uses    uint16  // number of times that it is an argument
	fixed   bool    // it is a constant
	results int
	terms   []Ref     // of an And or an Or; see Evaluator.terms
	values  []float64 // for the latest candles of its source
	space   []float64
	steps   []float64                   // the values within its scan
	shared  func() *strategy.PastColumn // in an optimization; it returns nil if there is no room

	signals       strategy.Signals
	sharedSignals strategy.PastSignals // in an optimization, or nil
}

// whole is state.earlier of a node that is needed for the whole window.
const whole = strategy.MaxCandles

// NewEvaluator returns an evaluator without candles. If the graph has an Entry, only the latest values of its nodes can be read.
// That saves nine tenths of the work.
func NewEvaluator(g *Graph) *Evaluator {
	e := &Evaluator{graph: g, sources: make([]source, len(g.Series)), nodes: make([]state, len(g.Nodes))}
	for at, s := range g.Series {
		e.sources[at].length = exchange.Minutes(s.Minutes)
	}
	for at := len(g.Nodes) - 1; at > 0; at-- {
		n, s := &g.Nodes[at], &e.nodes[at]
		switch {
		case g.Entry == 0 || n.Op == BarsSince || n.Op == ValueWhen || n.Scan != 0:
			s.earlier = whole
		case n.Op == call || n.Op == scan: // few different numbers, so that trials can share results
			rounded := 4
			for rounded < s.earlier {
				rounded *= 4
			}
			s.earlier = min(rounded, whole)
		}
		earlier := min(s.earlier+n.Lookback, whole)
		if n.Position {
			e.dependent.add(Ref(at))
		}
		if s.results = n.results(); n.Op == call || n.Op == scan {
			earlier = whole
		}
		for _, arg := range n.args() {
			e.nodes[arg].earlier = max(e.nodes[arg].earlier, earlier)
			e.nodes[arg].uses++
		}
	}
	for at := range g.Nodes {
		e.nodes[at].source, e.nodes[at].fixed = &e.sources[g.Nodes[at].Source], g.Nodes[at].Op == constant
		if column := slices.Index(Columns, g.Nodes[at].Op); column >= 0 {
			e.nodes[at].source.used[column] = true
		}
		if n := &g.Nodes[at]; n.Op != constant {
			e.nodes[at].sources = 1 << n.Source
			for _, arg := range n.args() {
				e.nodes[at].sources |= e.nodes[arg].sources
			}
			e.noteMixed(Ref(at))
		}
		for series := range e.sources {
			if e.nodes[at].sources&(1<<series) != 0 {
				e.sources[series].dependent.add(Ref(at))
			}
		}
	}
	return e
}

// Covers reports whether the candles that the evaluator has for a Series begin with the same one as c, and include its latest.
func (e *Evaluator) Covers(series int, c *strategy.Candles) bool {
	s := &e.sources[series]
	later := len(s.Close) - len(c.Close)
	return later >= 0 && later < strategy.BlockLength && s.Time == c.Time+exchange.Micros(later)*s.length
}

// Load copies the needed columns of a Series' candles. They begin as strategy.Series.Window says, and can go on to the end of the block.
func (e *Evaluator) Load(series int, c *strategy.Candles) {
	to := &e.sources[series].space
	for at, column := range [...][]float64{c.Open, c.High, c.Low, c.Close, c.Volume} {
		if e.sources[series].used[at] || Columns[at] == Close { // the closes also count the candles
			to[at] = append(to[at][:0], column...)
		}
	}
	e.set(series, strategy.Candles{Open: to[0], High: to[1], Low: to[2], Close: to[3], Volume: to[4], Time: c.Time}, nil)
}

// loadBlock takes the block of a search with the candle that has closed at a time.
func (e *Evaluator) loadBlock(series int, past *strategy.PastSeries, closed exchange.Micros) {
	if e.sources[series].past != past {
		e.share(series, past)
	}
	e.set(series, past.Block(closed), past)
}

func (e *Evaluator) set(series int, c strategy.Candles, past *strategy.PastSeries) {
	e.sources[series].Candles, e.sources[series].past = c, past
	e.outdate(e.sources[series].dependent)
}

// outdate makes the evaluator compute some nodes again when they are needed.
func (e *Evaluator) outdate(nodes nodeSet) {
	e.known.remove(nodes)
	e.signaled.remove(nodes)
}

// share finds the places for the results of the nodes that depend only on one Series. Equal nodes of other graphs have the
// same places.
func (e *Evaluator) share(series int, past *strategy.PastSeries) {
	type key struct {
		call    [sha256.Size]byte
		earlier int
	}
	sums := make([][sha256.Size]byte, len(e.nodes))
	var text []byte
	for at := range e.nodes {
		n, s := &e.graph.Nodes[at], &e.nodes[at]
		text = append(append(text[:0], n.Op...), n.Function...)
		text = binary.LittleEndian.AppendUint64(text, uint64(e.sources[series].sliding))
		for _, number := range n.Numbers {
			text = binary.LittleEndian.AppendUint64(text, math.Float64bits(number))
		}
		for _, arg := range n.args() {
			text = append(text, sums[arg][:]...)
		}
		if sums[at] = sha256.Sum256(text); n.Scan == 0 && !n.Position && s.sources == 1<<series {
			size := s.results * min(strategy.BlockLength+s.earlier, strategy.MaxCandles)
			column := past.PopularColumn
			if n.Op == call || n.Op == scan || s.source.sliding > 0 && n.looksBack() {
				column = past.Column
			}
			s.shared = sync.OnceValue(func() *strategy.PastColumn { return column(key{sums[at], s.earlier}, size) }) // none if it is only plotted
			if g := e.graph; slices.Contains([]Ref{g.Entry, g.Exit, g.Short.Entry, g.Short.Exit}, Ref(at)) {
				s.sharedSignals = past.Signals(sums[at])
			}
		}
	}
}

// Until returns the values of a node up to the latest of its candles that has closed at a time. They are valid until the
// next Load.
func (e *Evaluator) Until(node Ref, now exchange.Micros) []float64 {
	s := e.nodes[node].source
	values := e.latest(node, e.length(node))
	return values[:max(len(values)-s.after(now), 0)]
}

// At returns the last of the values of Until.
func (e *Evaluator) At(node Ref, now exchange.Micros) float64 {
	if values := e.Until(node, now); len(values) > 0 {
		return values[len(values)-1]
	}
	return undefined
}

// Lines returns the values of the graph's lines at a time. They are valid until the next call.
func (e *Evaluator) Lines(now exchange.Micros) []strategy.Indicator {
	for at, l := range e.graph.Lines {
		if at == len(e.lines) {
			e.lines = append(e.lines, strategy.Indicator{Name: l.Name, Price: l.Price, Values: make([]float64, len(l.Nodes))})
		}
		for i, node := range l.Nodes {
			e.lines[at].Values[i] = e.At(node, now)
		}
	}
	return e.lines
}

// after returns the number of candles that close after a time.
func (s *source) after(now exchange.Micros) int {
	if now >= s.Time {
		return 0
	}
	return int((s.Time - now + s.length - 1) / s.length)
}

// length returns the number of values of a node.
func (e *Evaluator) length(node Ref) int {
	return min(len(e.nodes[node].source.Close), strategy.BlockLength+e.nodes[node].earlier)
}

// latest returns the last n values of a node, or all if it has fewer.
func (e *Evaluator) latest(node Ref, n int) []float64 {
	s := &e.nodes[node]
	if !s.fixed {
		e.compute(node)
	} else if len(s.values) < n {
		s.values = slices.Repeat(e.graph.Nodes[node].Numbers[:1], n)
	}
	return s.values[max(len(s.values)-n, 0):]
}

// compute computes the values of a node unless they are known.
func (e *Evaluator) compute(node Ref) {
	if e.known.has(node) {
		return
	}
	e.known.add(node)
	n, s := &e.graph.Nodes[node], &e.nodes[node]
	c, length := &e.sources[n.Source], e.length(node)
	switch n.Op {
	case Open, High, Low, Close, Volume:
		s.values = [...][]float64{c.Open, c.High, c.Low, c.Close, c.Volume}[slices.Index(Columns, n.Op)]
	case result:
		e.compute(n.Args[0])
		each := e.length(n.Args[0])
		s.values = e.nodes[n.Args[0]].values[int(n.Numbers[0])*each:][:each]
	default:
		switch all := length * s.results; {
		case c.past != nil && s.shared != nil && s.shared() != nil:
			s.values = c.past.Shared(s.shared(), c.Time, all, func(to []float64) { e.fill(to, node, c) })
		case n.Op == And:
			s.values = e.and(node, length)
		case n.Op == Or:
			s.values = e.or(node, length)
		default:
			e.fill(s.own(all), node, c)
		}
	}
}

// own sets the node's values to n elements of its buffer, and returns them.
func (s *state) own(n int) []float64 {
	s.space = slices.Grow(s.space[:0], n)[:n]
	s.values = s.space
	return s.values
}

// fill computes the latest values of a node for the candles c.
func (e *Evaluator) fill(to []float64, node Ref, c *source) {
	n := &e.graph.Nodes[node]
	if c.sliding > 0 && n.looksBack() {
		e.slide(to, node, c)
		return
	}
	first := c.Time - exchange.Micros(len(to)-1)*c.length // when the candle of to[0] closed
	switch n.Op {
	case call:
		e.call(to, n, Functions()[n.Function])
	case scan:
		e.scan(to, n, len(c.Close))
	case Hour:
		for i := range to {
			to[i] = float64((first + exchange.Micros(i)*c.length).Time().UTC().Hour())
		}
	case Weekday:
		for i := range to {
			to[i] = float64(((first + exchange.Micros(i)*c.length).Time().UTC().Weekday() + 6) % 7)
		}
	case BarIndex:
		for i := range to {
			to[i] = float64(BarIndexAt(first, c.length) + i)
		}
	case PositionEntry, PositionProfit, PositionAge, PositionHigh, PositionLow, PositionPrice, positionEntered:
		e.held.fill(to, n, c)
	case previous: // outside of its scan
		rightAlign(to, nil)
	case shift:
		x := e.latest(n.Args[0], min(len(to)+n.Lookback, len(c.Close)))
		rightAlign(to, x[:max(len(x)-n.Lookback, 0)])
	case align:
		e.align(to, n.Args[0], first, c.length)
	default:
		var args [3][]float64
		for at, arg := range n.args() {
			args[at] = e.latest(arg, len(to))
		}
		n.Op.Apply(to, args[0], args[1], args[2])
	}
}

// align fills in the values that a node has at evenly spaced times.
func (e *Evaluator) align(to []float64, node Ref, now, step exchange.Micros) {
	x, longer := e.latest(node, e.length(node)), e.nodes[node].source
	value, changes := undefined, now
	for i := range to {
		if now >= changes {
			later := longer.after(now)
			changes = longer.Time - exchange.Micros(later-1)*longer.length
			if later < len(x) {
				value = x[len(x)-1-later]
			}
		}
		to[i] = value
		now += step
	}
}

// BarIndexAt returns the BarIndex of the candle of a length that closes at a time.
func BarIndexAt(closed, length exchange.Micros) int { return int(closed/length) - 1 }

// call computes the latest values of each result of a function. A function begins where all arguments are defined.
func (e *Evaluator) call(to []float64, n *Node, f *Function) {
	length, window := len(to)/f.Results, len(e.sources[n.Source].Close)
	real, first := make([][]float64, f.Columns), 0
	for at, arg := range n.args() {
		if real[at] = e.latest(arg, window); !slices.Contains(Columns, e.graph.Nodes[arg].Op) {
			var begins int
			real[at], begins = WithoutGaps(real[at])
			first = max(first, begins)
		}
	}
	if window-first > n.Lookback+length && n.fillLast(to, real, first) {
		return
	}
	if f.memoryless {
		first = max(first, window-length-n.Lookback)
	}
	var results [][]float64
	if window-first > n.Lookback {
		for at := range real {
			real[at] = real[at][first:]
		}
		compute := f.Compute
		if n.Numbered {
			compute = f.ComputeNumbered
		}
		results, _ = compute(real, n.Numbers) // without results, nothing is defined
	}
	for r := range f.Results {
		var defined []float64
		if results != nil {
			defined = results[r][n.Lookback:]
		}
		rightAlign(to[r*length:][:length], defined)
	}
}

// fillLast computes the latest results of the most common indicators without an allocation, and reports whether n is one of them.
// Its arguments begin at the index first. The results must all be defined.
func (n *Node) fillLast(to []float64, args [][]float64, first int) bool {
	switch values, period := args[0][first:], int(n.Numbers[0]); n.Function {
	case "rsi":
		lastRSI(to, ta.Enlarge(values)[0], period)
	case "atr":
		if period == 1 { // the library does not smooth it
			return false
		}
		lastATR(to, values, args[1][first:], args[2][first:], period)
	case "ema":
		ta.LastEma(to, values, period)
	case "sma":
		ta.LastSMA(to, values, period)
	case "bbands":
		if n.Numbered || period == 1 || n.recursive() {
			return false
		}
		length := len(to) / 3
		ta.LastBBands(to[:length], to[length:2*length], to[2*length:], values, period, n.Numbers[1], n.Numbers[2])
	default:
		return false
	}
	return true
}

// rightAlign copies the last values to the end of to. Those before them are undefined.
func rightAlign(to, values []float64) {
	missing := max(len(to)-len(values), 0)
	for i := range missing {
		to[i] = undefined
	}
	copy(to[missing:], values[max(len(values)-len(to), 0):])
}
