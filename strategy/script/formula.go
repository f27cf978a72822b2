package script

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

// formula is a series or a condition as a value of a script. At the top level its operators add nodes to the graph. In decide
// it has the values of the closed candles, like a column.
type formula struct {
	opaque
	builder *builder
	node    series.Ref

	// Only conditions have these, for their labels.
	at       location
	operands []starlark.Value
}

func (f *formula) condition() bool { return f.builder.Nodes[f.node].Condition }

func (f *formula) Type() string {
	if f.condition() {
		return "condition"
	}
	return "series"
}

func (f *formula) String() string {
	if f.builder.owner.ready {
		return f.column().String()
	}
	return f.Type()
}

// Truth implements starlark.Value. It cannot return an error, so the script fails later.
func (f *formula) Truth() starlark.Bool {
	advice := "use and, or, not, or where(condition, a, b)"
	if f.builder.owner.ready {
		advice = "test the latest, as in if rises[-1]:"
	}
	f.builder.noteMisuse("a series has a value for each candle, so if cannot test it: " + advice)
	return false
}

// column returns the values for a decision. There are none at the top level.
func (f *formula) column() *column {
	i, n := f.builder.owner, &f.builder.Nodes[f.node]
	if !i.ready {
		f.builder.noteMisuse("outside of decide, a series has no list of values")
		return new(column)
	}
	s := i.series[n.Source]
	window := i.evaluator().Until(f.node, s.time)
	return &column{values: latest(window, s.Count), window: window, source: source{price: n.Price(), numbered: n.Numbered}, computed: true}
}

// Len implements starlark.Indexable.
func (f *formula) Len() int {
	if i := f.builder.owner; i.ready {
		s := i.series[f.builder.Nodes[f.node].Source]
		return min(s.Count, len(s.kept[closing]))
	}
	return f.column().Len()
}

// Index implements starlark.Indexable. A condition that is not defined is False.
func (f *formula) Index(at int) starlark.Value {
	v := f.column().values[at]
	if f.condition() {
		return starlark.Bool(v == 1)
	}
	return starlark.Float(v)
}

// elements returns the values as a list that Starlark can slice and iterate.
func (f *formula) elements() interface {
	starlark.Sliceable
	starlark.Iterable
} {
	c := f.column()
	if !f.condition() {
		return c
	}
	holds := make(starlark.Tuple, len(c.values))
	for at, v := range c.values {
		holds[at] = starlark.Bool(v == 1)
	}
	return holds
}

func (f *formula) Slice(start, end, step int) starlark.Value {
	return f.elements().Slice(start, end, step)
}
func (f *formula) Iterate() starlark.Iterator { return f.elements().Iterate() }
func (f *formula) AttrNames() []string        { return []string{"shift"} }

// Attr implements starlark.HasAttrs.
func (f *formula) Attr(name string) (starlark.Value, error) {
	if name != "shift" {
		return nil, nil
	}
	return starlark.NewBuiltin(name, func(_ *starlark.Thread, _ *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
		if f.builder.owner.ready {
			return nil, errors.New("shift: in decide, x[-2] is the value for the candle before the latest")
		}
		candles := 1
		if err := starlark.UnpackArgs(name, args, kwargs, "candles?", &candles); err != nil {
			return nil, err
		}
		return f.builder.value(f.builder.Shift(f.node, candles))
	}), nil
}

// The operators that need no rewrite: those that decide has too, and the others.
var (
	arithmetic = map[syntax.Token]series.Op{syntax.PLUS: series.Add, syntax.MINUS: series.Subtract, syntax.STAR: series.Multiply, syntax.SLASH: series.Divide}
	topLevel   = map[syntax.Token]series.Op{syntax.AMP: series.And, syntax.PIPE: series.Or, syntax.PERCENT: series.Remainder}
)

// Binary implements starlark.HasBinary.
func (f *formula) Binary(token syntax.Token, other starlark.Value, side starlark.Side) (starlark.Value, error) {
	op, ok := arithmetic[token]
	if ok && f.builder.owner.ready && !f.condition() {
		return f.column().Binary(token, other, side)
	}
	if !ok {
		if op, ok = topLevel[token]; !ok {
			return nil, nil
		}
	}
	if side == starlark.Left {
		return f.builder.apply(op, f, other)
	}
	return f.builder.apply(op, other, f)
}

// Unary implements starlark.HasUnary.
func (f *formula) Unary(token syntax.Token) (starlark.Value, error) {
	switch token {
	case syntax.MINUS:
		return f.Binary(syntax.STAR, starlark.Float(-1), starlark.Left)
	case syntax.TILDE:
		return f.builder.apply(series.Not, f)
	default:
		return nil, nil
	}
}

// Binary implements starlark.HasBinary with the operators of series.
func (c *column) Binary(token syntax.Token, other starlark.Value, side starlark.Side) (starlark.Value, error) {
	op, ok := arithmetic[token]
	if !ok {
		return nil, nil
	}
	if s := c.origin.series; s != nil && !s.owner.ready { // program.load then runs the script with series
		return nil, errors.New("there are no candles outside of decide")
	}
	x, y := c.widest(), []float64(nil)
	result := &column{source: c.source, computed: true}
	switch v := asColumn(other).(type) {
	case *column:
		if len(v.values) != len(c.values) {
			return nil, fmt.Errorf("%s: %d and %d numbers: want the same length", op, len(c.values), len(v.values))
		}
		y = v.widest()
		result.source.numbered = c.source.numbered || v.source.numbered
		result.source.price = c.source.price != v.source.price || c.source.price && op == series.Add
	case starlark.Int, starlark.Float:
		f, _ := starlark.AsFloat(v)
		y = slices.Repeat([]float64{f}, len(x))
	default:
		return nil, nil
	}
	if side == starlark.Right {
		x, y = y, x
	}
	all := make([]float64, min(len(x), len(y)))
	op.Apply(all, latest(x, len(all)), latest(y, len(all)), nil)
	if result.values = latest(all, len(c.values)); c.window != nil {
		result.window = all
	}
	return result, nil
}

// Unary implements starlark.HasUnary.
func (c *column) Unary(token syntax.Token) (starlark.Value, error) {
	if token != syntax.MINUS {
		return nil, nil
	}
	return c.Binary(syntax.STAR, starlark.Float(-1), starlark.Left)
}

// widest returns the window, or the values if there is none.
func (c *column) widest() []float64 {
	if c.window != nil {
		return c.window
	}
	return c.values
}

// asColumn returns the column of a series, and other values as they are.
func asColumn(v starlark.Value) starlark.Value {
	if f, ok := v.(*formula); ok && !f.condition() {
		return f.column()
	}
	return v
}

// withoutGaps returns an argument of ta in decide as a graph would pass it.
func withoutGaps(v starlark.Value) starlark.Value {
	c, ok := asColumn(v).(*column)
	if !ok || !c.computed {
		return v
	}
	all, _ := series.WithoutGaps(c.widest())
	filled := &column{values: latest(all, len(c.values)), source: c.source}
	if c.window != nil {
		filled.window = all
	}
	return filled
}

// evaluator returns the evaluator of the graph with the candles of the present decision, and with those of their blocks that the
// request has.
func (i *instance) evaluator() *series.Evaluator {
	if i.values == nil {
		i.values = series.NewEvaluator(i.graph)
	}
	for at, s := range i.series {
		if i.values.Covers(at, &strategy.Candles{Close: s.window(closing), Time: s.time}) {
			continue
		}
		length, now := exchange.Minutes(s.Minutes), len(s.window(closing))
		var all [columns][]float64
		for index := range all {
			if all[index] = s.window(index); !s.Limited {
				all[index] = i.withLater(all[index], origin{series: s, index: index})
				all[index] = all[index][:min(len(all[index]), now+int((s.BlockEnd(s.time)-s.time)/length))]
			}
		}
		i.values.Load(at, &strategy.Candles{Open: all[open], High: all[high], Low: all[low], Close: all[closing], Volume: all[volume],
			Time: s.time + exchange.Micros(len(all[closing])-now)*length})
	}
	return i.values
}

// noteLines notes the lines of the graph for charts.
func (i *instance) noteLines() {
	if i.graph == nil || len(i.graph.Lines) == 0 {
		return
	}
	for _, l := range i.evaluator().Lines(i.series[0].time) {
		l.Values = slices.Clone(l.Values)
		i.noted = append(i.noted, l)
	}
}

// plot implements plot in decide. A number is drawn with the prices if it was near the price when it was first drawn.
func (i *instance) plot(v starlark.Value, name string) error {
	if list, ok := v.(starlark.Indexable); ok && list.Len() > 0 {
		v = list.Index(list.Len() - 1)
	}
	f, ok := starlark.AsFloat(v)
	if holds, isBool := v.(starlark.Bool); isBool {
		if ok = true; holds {
			f = 1
		}
	}
	if !ok {
		return fmt.Errorf("plot: got %s: want a number or a series", v.Type())
	}
	if math.IsNaN(f) {
		return nil
	}
	isPrice, known := i.plotted[name]
	if closes := i.series[0].kept[closing]; !known && len(closes) > 0 && len(i.plotted) < series.MaxLines {
		isPrice = math.Abs(f/closes[len(closes)-1]-1) < 0.5
		i.plotted[name] = isPrice
	}
	i.note(name, source{price: isPrice}, [][]float64{{f}})
	return nil
}
