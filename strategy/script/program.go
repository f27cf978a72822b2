package script

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"go.starlark.net/lib/json"
	starmath "go.starlark.net/lib/math"
	"go.starlark.net/resolve"
	"go.starlark.net/starlark"
	"go.starlark.net/syntax"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

const (
	// maxSteps is the maximum number of steps of a decision: about a second of an empty loop.
	maxSteps = 20_000_000
	// defaultWarmup is the number of candles of a script that does not set warmup.
	defaultWarmup = 200
	// maxMemory is the maximum size of m.memory as JSON in bytes.
	maxMemory = 32 << 10
)

var options = &syntax.FileOptions{Set: true, While: true, TopLevelControl: true, GlobalReassign: true}

// predeclared are the names that scripts have besides those of Starlark.
var predeclared = []string{"ta", "math", "param", "candles", "buy", "sell", "round", "sum", "exits"}

// program is a compiled script. It is safe for concurrent use.
type program struct {
	file    string
	source  string
	summary string
	exits   bool // see maySetExits
	fields  bool // m has the laterFields
	decides bool // it defines decide
	// plain is the script as it is written, or nil if it has the names of series or no decide. A script that works without
	// series stays as it is, whatever the names of its variables.
	plain     *starlark.Program
	rewritten func() (*starlark.Program, error) // for series
	sourceMap func() *sourceMap                 // for labels
	lesson    atomic.Pointer[lesson]            // for the latest error
}

// compile compiles a script. Errors have the position in the file and say what to change.
func compile(name, source string) (*program, error) {
	p := &program{file: name + ".star", source: source}
	p.rewritten = sync.OnceValues(p.rewrite)
	p.sourceMap = sync.OnceValue(p.mapSource)
	tree, plain, err := starlark.SourceProgramOptions(options, p.file, source, func(name string) bool { return slices.Contains(predeclared, name) })
	p.decides = tree != nil && slices.ContainsFunc(tree.Module.(*resolve.Module).Globals, func(b *resolve.Binding) bool { return b.First.Name == "decide" })
	if err == nil && p.decides {
		p.plain = plain
	} else if _, err := p.rewritten(); err != nil {
		return nil, p.explain(err)
	}
	p.fields = namesLaterField(tree)
	p.exits = maySetExits(tree) || SellsShort(source)
	if len(tree.Stmts) > 0 {
		if s, ok := tree.Stmts[0].(*syntax.ExprStmt); ok {
			if text, ok := s.X.(*syntax.Literal); ok && text.Token == syntax.STRING {
				p.summary, _, _ = strings.Cut(strings.TrimSpace(text.Value.(string)), "\n")
			}
		}
	}
	return p, nil
}

// instance is a script with values for its parameters.
type instance struct {
	program *program
	given   map[string]float64
	params  []strategy.Param
	exits   *strategy.ScriptExits // nil: it has not called exits
	series  []*candles            // the first is that of timeframe and warmup
	ready   bool                  // the top level of the script has run
	decide  starlark.Callable     // nil: it has entry and exit
	thread  *starlark.Thread
	log     []string
	orders  []order // of the latest decision
	noted   []strategy.Indicator
	later   []float64 // the inputs of the request after the present one
	calls   []*call   // the latest calls of indicators, oldest first

	readCandles bool              // the top level has read a column of candles(…)
	builder     *builder          // nil: the script is plain
	graph       *series.Graph     // of the builder
	values      *series.Evaluator // of the graph for decide; nil: not needed yet
	plotted     map[string]bool   // whether what decide plots are prices, by name
}

// instanceKey is the name of the thread's local value that has its instance.
const instanceKey = "instance"

// load runs the top level of the script. Parameters that are not given have their defaults.
func (p *program) load(ctx context.Context, given map[string]float64) (*instance, error) {
	if p.plain != nil {
		i := &instance{program: p, given: given}
		// Without series, the columns of candles(…) are empty at the top level.
		if err := i.load(ctx, p.plain); err == nil || !i.readCandles || errors.Is(err, strategy.ErrFault) {
			return i, err
		}
	}
	i, err := p.loadSeries(ctx, given, 0)
	if i.builder != nil && i.builder.Provisional && i.series[0].Minutes != 0 {
		return p.loadSeries(ctx, given, i.series[0].Minutes)
	}
	return i, err
}

// loadSeries is load for a script with series. timeframe is that of an earlier run in minutes, or 0.
func (p *program) loadSeries(ctx context.Context, given map[string]float64, timeframe int) (*instance, error) {
	i := &instance{program: p, given: given}
	rewritten, err := p.rewritten()
	if err != nil {
		return i, p.explain(err)
	}
	i.builder, i.plotted = newBuilder(i), make(map[string]bool)
	i.builder.Series[0].Minutes = timeframe
	return i, i.load(ctx, rewritten)
}

func (i *instance) load(ctx context.Context, compiled *starlark.Program) error {
	p := i.program
	i.series = []*candles{{owner: i}}
	i.thread = &starlark.Thread{Name: p.file, Print: i.print, OnMaxSteps: func(t *starlark.Thread) { t.Cancel(tooManySteps) }}
	i.thread.SetLocal(instanceKey, i)
	i.thread.SetMaxExecutionSteps(maxSteps)
	defer i.interruptAfter(ctx)()
	names := starlark.StringDict{
		"ta": taModule(), "math": starmath.Module,
		"param":   starlark.NewBuiltin("param", i.param),
		"candles": starlark.NewBuiltin("candles", i.candles),
		"buy":     starlark.NewBuiltin("buy", newOrder),
		"sell":    starlark.NewBuiltin("sell", newOrder),
		"round":   starlark.NewBuiltin("round", round),
		"exits":   starlark.NewBuiltin("exits", i.declareExits),
		"sum":     starlark.NewBuiltin("sum", sum),
	}
	if i.builder != nil {
		i.builder.declare(names)
	}
	globals, err := compiled.Init(i.thread, names)
	if err = i.builder.misused(err); err != nil {
		return p.explain(err)
	}
	globals.Freeze()
	if err := i.finish(globals); err != nil {
		return fmt.Errorf("%s: %w", p.file, err)
	}
	i.ready = true
	return nil
}

// finish reads what the top level has set.
func (i *instance) finish(globals starlark.StringDict) (err error) {
	i.decide, _ = globals["decide"].(starlark.Callable)
	if i.decide == nil && (i.builder == nil || globals["entry"] == nil && i.builder.Short.Entry == 0) {
		return errors.New("it has no function decide and no entry: add a line such as entry = close > ta.sma(close, 50), " +
			"or def decide(m):, which returns buy(…), sell() or None")
	}
	main := i.series[0]
	if main.Minutes, err = minutes(globals["timeframe"]); err != nil {
		return fmt.Errorf("timeframe %w", err)
	}
	needed := make([]int, len(i.series))
	if i.builder != nil {
		if i.graph, needed, err = i.builder.finish(globals); err != nil {
			return err
		}
	}
	least, most := max(needed[0], 1), strategy.MaxCandles
	if i.decide == nil {
		least = 1                  // parameters change what series need, so warmup is only their minimum
		most = strategy.FullWindow // with more, the window would begin with another candle at each decision
	}
	warmup, given := globals["warmup"]
	if main.automatic = !given; given {
		if main.Count, err = starlark.AsInt32(warmup); err != nil || main.Count < least || main.Count > strategy.MaxCandles {
			return fmt.Errorf("warmup %.50s: want the number of candles that the script needs, %d to %d", warmup.String(), least, strategy.MaxCandles)
		}
		main.Count = max(main.Count, needed[0])
	}
	for at, s := range i.series {
		switch {
		case !s.automatic: // another symbol's count is its window, but a full one is faster if the results are the same
			s.Limited = s.Symbol != "" && (i.decide != nil || s.Count > most || i.graph.Remembers(at, s.Count))
		case given && i.decide == nil:
			s.Count = max(s.Count, needed[at], 1)
		default:
			s.Count = max(s.Count, needed[at], defaultWarmup)
		}
		if s.Count < needed[at] {
			return fmt.Errorf("%s: count %d, but its series need %d: raise it, or leave it out", s, s.Count, needed[at])
		}
		if !s.Limited {
			s.Count = min(s.Count, most)
		}
	}
	return nil
}

// interruptAfter interrupts the script when ctx ends, until stop is called.
func (i *instance) interruptAfter(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() { i.thread.Cancel("interrupted") })
}

// timeframeNames lists strategy.Timeframes.
const timeframeNames = `"1m", "3m", "5m", "15m", "30m", "1h", "2h", "3h", "4h", "6h", "8h", "12h", "1d" or "1w"`

// minutes returns the length of a candle.
func minutes(v starlark.Value) (int, error) {
	for _, length := range strategy.Timeframes {
		if n, ok := v.(starlark.Int); ok && n.Float() == starlark.Float(length) || v == starlark.String(strategy.TimeframeName(length)) {
			return length, nil
		}
	}
	if v == nil {
		return 0, errors.New(`is missing: add a line such as timeframe = "15m"`)
	}
	return 0, fmt.Errorf(`%.50s: want %s`, v.String(), timeframeNames)
}

// candles implements candles(timeframe, count=200, symbol="").
func (i *instance) candles(_ *starlark.Thread, b *starlark.Builtin, args starlark.Tuple, kwargs []starlark.Tuple) (starlark.Value, error) {
	var timeframe starlark.Value
	const unset = math.MinInt
	s := &candles{owner: i, index: len(i.series), Series: strategy.Series{Count: unset}}
	err := starlark.UnpackArgs(b.Name(), args, kwargs, "timeframe", &timeframe, "count?", &s.Count, "symbol?", &s.Symbol)
	if err != nil {
		return nil, fmt.Errorf(`%w: want candles("1h", 200), or candles("1h", 200, symbol = "BTCUSDT")`, err)
	}
	switch {
	case i.ready:
		return nil, errors.New("candles: call it at the top of the script, not in decide")
	case s.Count < 1 && s.Count != unset || s.Count > strategy.MaxCandles:
		return nil, fmt.Errorf("candles: count %d: want 1 to %d", s.Count, strategy.MaxCandles)
	case s.Symbol != "" && !exchange.ValidSymbolName(s.Symbol):
		return nil, fmt.Errorf("candles: symbol %.50q: want a name such as BTCUSDT", s.Symbol)
	}
	if s.Minutes, err = minutes(timeframe); err != nil {
		return nil, fmt.Errorf("candles: timeframe %w", err)
	}
	s.Count, s.automatic = max(s.Count, 0), s.Count == unset // finish sets one that is missing
	for _, known := range i.series[1:] {
		// In decide, the count is the length of the lists.
		if known.Symbol == s.Symbol && known.Minutes == s.Minutes && (known.Count == s.Count || !i.program.decides) && i.builder != nil {
			known.Count, known.automatic = max(known.Count, s.Count), known.automatic || s.automatic
			return known, nil
		}
	}
	if len(i.series) > maxSeries {
		return nil, fmt.Errorf("candles: a script can have %d series", maxSeries)
	}
	if i.series = append(i.series, s); i.builder != nil {
		i.builder.Series = append(i.builder.Series, s.Series)
	}
	return s, nil
}

// maxSeries is the maximum number of series that a script adds with candles.
const maxSeries = 10

// number returns a finite number.
func number(v starlark.Value) (float64, error) {
	f, ok := starlark.AsFloat(v)
	if !ok {
		return 0, fmt.Errorf("%v is no number", v)
	}
	if math.IsNaN(f) || math.Abs(f) > 1e15 {
		return 0, fmt.Errorf("%v: want a number up to 1e15", v)
	}
	return f, nil
}

// Limits of what a script prints with a decision.
const (
	maxLines = 20
	maxLine  = 500 // bytes
)

func (i *instance) print(_ *starlark.Thread, text string) {
	if len(i.log) < maxLines {
		i.log = append(i.log, strings.ToValidUTF8(text[:min(len(text), maxLine)], ""))
	}
}

// note notes the latest results of an indicator for charts.
func (i *instance) note(name string, from source, results [][]float64) {
	if from.symbol != "" {
		name += " of " + from.symbol
	}
	if len(i.noted) >= series.MaxLines || slices.ContainsFunc(i.noted, func(other strategy.Indicator) bool { return other.Name == name }) {
		return
	}
	values := make([]float64, len(results))
	for r, all := range results {
		values[r] = all[len(all)-1]
	}
	i.noted = append(i.noted, strategy.Indicator{Name: name, Price: from.price && from.symbol == "", Values: values})
}

// answer is the outcome of a decision.
type answer struct {
	Orders     []order
	Memory     []byte // JSON
	Log        []string
	Indicators []strategy.Indicator
	ReadPrice  bool // otherwise the answer is the same at any price
	Error      string
	Fault      bool // the script must not run again
}

// run decides. memory is that of the previous answer.
func (i *instance) run(m *market, memory []byte) (a answer) {
	i.log, i.noted = nil, make([]strategy.Indicator, 0, len(i.noted))
	i.noteLines()
	err := i.builder.misused(i.call(m, memory, &a))
	a.Log, a.Indicators = i.log, i.noted
	if err != nil {
		err = i.program.explain(err)
		a = answer{Memory: memory, Log: i.log, Error: err.Error(), Fault: errors.Is(err, strategy.ErrFault)}
	}
	a.ReadPrice = m.readPrice
	return a
}

func (i *instance) call(m *market, memory []byte, a *answer) error {
	i.thread.SetMaxExecutionSteps(i.thread.ExecutionSteps() + maxSteps)
	if len(memory) > 0 {
		var err error
		if m.memory, err = starlark.Call(i.thread, json.Module.Members["decode"], starlark.Tuple{starlark.String(memory)}, nil); err != nil {
			return err
		}
	}
	result, err := starlark.Call(i.thread, i.decide, starlark.Tuple{m}, nil)
	if err != nil {
		return err
	}
	if a.Orders, err = ordersOf(result); err != nil {
		return fmt.Errorf("%s: decide returned %w", i.program.file, err)
	}
	if d, ok := m.memory.(*starlark.Dict); m.memory == nil || ok && d.Len() == 0 {
		return nil
	}
	text, err := starlark.Call(i.thread, json.Module.Members["encode"], starlark.Tuple{m.memory}, nil)
	if err != nil {
		return fmt.Errorf("%s: m.memory: %w", i.program.file, err)
	}
	a.Memory = []byte(text.(starlark.String))
	if len(a.Memory) > maxMemory {
		return fmt.Errorf("%s: m.memory has %d bytes as JSON: want at most %d", i.program.file, len(a.Memory), maxMemory)
	}
	return nil
}
