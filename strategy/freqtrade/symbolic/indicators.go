package symbolic

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"hedgehog/strategy"
	"hedgehog/strategy/freqtrade/formula"
	"hedgehog/strategy/series"
)

// history returns a column as a formula whose earlier values are the column's earlier rows.
func (m *Machine) history(v Value) *formula.Expr {
	c := as[*column](m, v)
	switch e := m.expr(c.value); {
	case c.mask != nil:
		panic(m.unsupported("earlier values of selected rows"))
	case e.Series && e.Minutes == c.minutes, e.Cause != nil:
		return e
	case c.minutes == m.Minutes:
		return m.PerCandle(e)
	}
	panic(m.unsupported("earlier values of this column in a longer timeframe"))
}

// like returns a column with the rows of another.
func (m *Machine) like(other Value, e *formula.Expr) Value {
	if e.Lookback >= strategy.FullWindow {
		return m.tooLong(float64(e.Lookback + 1))
	}
	return &column{value: e, minutes: as[*column](m, other).minutes, born: m.birth()}
}

func (m *Machine) tooLong(candles float64) *Unknown {
	return m.unknown(`Use a shorter period on longer candles, such as those of candles("1h").`,
		"This needs %.0f candles, and a script has %d.", candles, strategy.FullWindow)
}

// setting returns a number that is the same for all candles.
func (m *Machine) setting(v Value) *formula.Expr {
	e := m.expr(v)
	if e.Series || e.Condition || math.IsNaN(e.Value) {
		panic(cmp.Or(unknownAmong(e.Cause), m.mismatch(v, "a period or a factor")))
	}
	return e
}

func (m *Machine) shift(v, candles Value) Value {
	c, n := as[*column](m, v), m.setting(candles)
	switch {
	case n.Value < 0:
		return m.unknown(lookAhead+" If a second shift undoes it, shift the other operands instead.", "A shift by %v reads later candles.", n.Value)
	case !n.Whole:
		return m.mismatch(candles, "a whole number")
	case c.mask == nil && (n == m.Number(0) || isPlain(c.value)):
		return m.elementwise(func(x ...Value) Value { return x[0] }, c)
	case is[*choice](c.value):
		cases := slices.Clone(m.Cases(c.value))
		earlier := func(v Value) Value { return m.cell(&column{value: m.Concrete(v), minutes: c.minutes, mask: c.mask}, n) }
		for i, old := range cases {
			cases[i] = Case{m.expr(earlier(old.When)), earlier(old.Value)}
		}
		return &column{value: m.Pick(cases), minutes: c.minutes, born: m.birth()}
	}
	return m.like(c, m.Shift(m.history(c), n))
}

var mathFunctions = map[string]func(float64) float64{
	"sqrt": math.Sqrt, "exp": math.Exp, "ln": math.Log, "log10": math.Log10, "floor": math.Floor, "ceil": math.Ceil, "int": math.Trunc,
	"sin": math.Sin, "cos": math.Cos, "tan": math.Tan, "tanh": math.Tanh, "atan": math.Atan,
}

// function applies one of mathFunctions to a number.
func (m *Machine) function(name string, v Value) Value {
	x, whole := m.Numeric(m.expr(v)), among(name, "floor ceil int")
	e := formula.Expr{Kind: formula.Call, Text: "ta." + name, Args: []*formula.Expr{x}, Value: mathFunctions[name](x.Value),
		Whole: whole, Positive: name == "exp" || name == "sqrt" && x.Positive}
	switch f, plain := number(v); {
	case plain:
		return present(&formula.Expr{Value: mathFunctions[name](f), Whole: whole})
	case whole && x.Whole:
		return x
	case !x.Series && (x.Kind == formula.Literal || name == "ln" || name == "log10"):
		m.Fix(x)
		return present(&e)
	case !x.Series:
		e.Text = strings.Replace("math."+name, "math.int", "int", 1)
	case name == "floor": // unlike ta, operators also take position.price
		return m.Arithmetic("-", x, m.Arithmetic("%", x, m.Number(1)))
	case name == "int":
		return m.choose(m.Compare("<", x, m.Number(0)), m.unary("-", m.function("floor", m.Abs(x))), m.function("floor", x))
	case x.Gaps == formula.Often, m.Contains(x, func(part *formula.Expr) bool { return part.Text == "position.price" }):
		return m.unsupported("%s of the latest price or of a column with gaps", name)
	case among(name, "sqrt ln log10") && !x.Positive:
		e.Gaps = formula.Rarely
		e.Caveat = "A root or a logarithm that has no finite result is undefined in a script, and indicators skip such a value."
	}
	return m.Make(e)
}

// outputs are the names of the results of indicators that have several.
var outputs = map[string]string{
	"aroon": "aroondown aroonup", "bbands": "upperband middleband lowerband", "ht_phasor": "inphase quadrature", "ht_sine": "sine leadsine",
	"macd": "macd macdsignal macdhist", "macdext": "macd macdsignal macdhist", "macdfix": "macd macdsignal macdhist", "mama": "mama fama",
	"minmax": "min max", "stoch": "slowk slowd", "stochf": "fastk fastd", "stochrsi": "fastk fastd",
	"heikinashi": "ha_open ha_high ha_low ha_close",
}

// indicator calls a function of a script's ta with columns and then numbers. It returns a column or a list of them.
func (m *Machine) indicator(name string, args []Value, sample bool) Value {
	need(args...)
	f := series.Functions()[name]
	e := formula.Expr{Kind: formula.Call, Text: "ta." + name, Results: f.Results}
	for _, arg := range args[:f.Columns] {
		x := m.Numeric(m.history(arg))
		m.aligned(as[*column](m, args[0]).minutes, as[*column](m, arg).minutes)
		if e.Args = append(e.Args, x); x.Gaps == formula.Often {
			return m.gaps(x)
		}
	}
	numbers := f.Defaults
	for i, arg := range args[f.Columns:] {
		n := m.setting(arg)
		if numbers[i], e.Args = n.Value, append(e.Args, n); n.Value > series.MaxPeriod {
			return m.tooLong(n.Value)
		}
		if f.Check(f.Columns+i, n.Value) != nil || n.Value == 1 && among(name, "macd macdfix") { // TA-Lib then shifts its results
			return m.unsupported("%s with a %s of %v", name, f.Params[f.Columns+i], n.Value)
		}
	}
	if numbers[0] == 1 && f.Params[f.Columns] == "timeperiod" && !among(name, "atr mom roc rocp rocr rocr100") {
		if !among(name, "max min sum sma ema") {
			return m.unsupported("%s with a period of 1", name)
		}
		m.Fix(e.Args[1])
		return m.like(args[0], e.Args[0])
	}
	if name == "macdext" && numbers[0] > numbers[2] { // TA-Lib swaps them
		return m.unsupported("MACDEXT whose fast period is the longer one")
	}
	if sample {
		e.Args = append(e.Args, m.Keyword("sample", m.Bool(true)))
	}
	e.Lookback, e.Caveat = f.Variant(numbers).Fails, caveat(name, slices.Max(numbers[:]))
	if x := e.Args[0]; among(name, "sma sum wma") && x.Text == "where" && !x.Whole && !x.Positive {
		e.Caveat = "While this average's input is 0, rounding errors can give freqtrade signals that the script does not have."
	}
	e.Positive = e.Args[0].Positive && (f.Price || name == "sum")
	size := m.Size()
	call := m.Make(e)
	m.spend((m.Size() - size) * int(max(slices.Max(numbers[:]), 0))) // Variant has computed the indicator
	if f.Results == 1 {
		return m.like(args[0], call)
	}
	return m.results(args[0], call, outputs[name])
}

// results returns the named results of a call as columns with the rows of another.
func (m *Machine) results(other Value, call *formula.Expr, names string) Value {
	results := m.newList()
	for i, output := range strings.Fields(names) {
		result := formula.Expr{Kind: formula.Result, Text: output, Args: []*formula.Expr{call}, Value: float64(i), Positive: call.Positive}
		results.items = append(results.items, m.like(other, m.Make(result)))
	}
	return results
}

func (m *Machine) gaps(x *formula.Expr) *Unknown {
	return cmp.Or(unknownAmong(x.Cause), m.unknown("Give all rows a value first, as with fillna(0).", "This indicator reads a column with gaps."))
}

// caveat says how an indicator depends on where its history begins. Below these periods, the start has a weight under 1e-5.
func caveat(name string, period float64) string {
	switch {
	case among(name, "obv ad"):
		return fmt.Sprintf("The level of ta.%s depends on the first candle, so only its changes equal those in freqtrade.", name)
	case among(name, "ema macd ma apo ppo adosc") && period > 130, name == "kama",
		among(name, "dema tema t3 trix rsi cmo atr natr adx adxr dx plus_di minus_di plus_dm minus_dm stochrsi") && period > 60:
		return "This average remembers more than the 900 candles that a script has, so signals can differ from freqtrade's: a few with an ema up to about 300, and all with a much longer one."
	}
	return ""
}

// talib calls a function of TA-Lib. Its abstract interface also takes a frame, and ignores the arguments that it does not know.
func (m *Machine) talib(name string, a arguments) Value {
	need(a.all()...)
	f := series.Functions()[strings.ToLower(name)]
	if f == nil || f.Positions || f.Results > 1 && outputs[f.Name] == "" || a.named.Get("prices") != nil ||
		among(f.Name, "heikinashi hma pivothigh pivotlow supertrend vwap") {
		return m.unsupported("TA-Lib's %s", name)
	}
	args, framed := slices.Clone(a.list), len(a.list) > 0 && is[*Frame](a.list[0])
	if framed {
		args = nil
		sources := map[string]Value{"real": cmp.Or(a.named.Get("price"), "close"),
			"real0": cmp.Or(a.named.Get("price0"), "high"), "real1": cmp.Or(a.named.Get("price1"), "low")}
		for _, p := range f.Params[:f.Columns] {
			args = append(args, m.index(a.list[0], cmp.Or(sources[p], Value(p))))
		}
		args = append(args, a.list[1:]...)
	}
	args = args[:min(len(args), len(f.Params))]
	given := max(len(args), min(f.Columns+1, len(f.Params)))
	for i, p := range f.Params {
		switch v := a.named.Get(p); {
		case i < len(args) && v != nil:
			return m.unsupported("%s with these arguments", name)
		case i < len(args):
		case v != nil || i < f.Columns:
			args, given = append(args, v), max(given, i+1)
		default:
			args = append(args, f.Defaults[i-f.Columns])
		}
	}
	if f.Results > 1 && f.Name != "bbands" { // a reader wants to see all periods
		given = len(args)
	}
	v := m.indicator(f.Name, args[:given], false)
	if !framed || !is[*list](v) {
		return v
	}
	return m.helper("frame_of", m.texts(strings.Fields(outputs[f.Name])), v)
}

// exponential returns the average of pandas' ewm. The weight of the latest value follows from the span, and may be nil.
func (m *Machine) exponential(v, span, weight Value) Value {
	x, n := m.Numeric(m.history(v)), m.setting(span)
	switch {
	case n.Whole || n.Value < 1:
		return m.indicator("ema", []Value{v, n}, false)
	case x.Gaps == formula.Often:
		return m.gaps(x)
	}
	alpha := m.Arithmetic("/", m.Number(2), m.Arithmetic("+", n, m.Number(1)))
	if weight != nil {
		alpha = m.setting(weight)
	}
	return m.like(v, m.Make(formula.Expr{Kind: formula.Call, Text: "ewm", Args: []*formula.Expr{x, alpha},
		Positive: x.Positive, Caveat: caveat("ema", n.Value)}))
}

// trendBands returns the direction and the two bands of pandas_ta's supertrend, for the columns of a price and of its plain bands.
func (m *Machine) trendBands(columns []Value) Value {
	e := formula.Expr{Kind: formula.Call, Text: "trend_bands", Results: len(columns)}
	for _, c := range columns {
		e.Args = append(e.Args, m.history(c))
	}
	return m.results(columns[0], m.Make(e), "direction upper_band lower_band")
}

// crossed returns crossed_above or crossed_below.
func (m *Machine) crossed(name string, x, y Value) Value {
	need(x, y)
	args := []*formula.Expr{m.Numeric(m.history(x)), nil}
	if c, ok := y.(*column); ok {
		m.aligned(as[*column](m, x).minutes, c.minutes)
		if args[1] = m.Numeric(m.expr(m.cell(c, 0))); args[1].Series && c.minutes != m.Minutes {
			args[1] = m.Numeric(m.history(c))
		}
	} else {
		args[1] = m.setting(y)
	}
	return m.like(x, m.Make(formula.Expr{Kind: formula.Call, Text: name, Args: args, Condition: true, Lookback: 1}))
}

// forwardFill returns a column with the previous value in each gap.
func (m *Machine) forwardFill(v Value) Value {
	cell := m.cell(v, 0)
	if e := m.Formula(cell); isPlain(cell) || is[moment](cell) || e != nil && (e.Gaps == formula.Never || e.Condition) {
		return m.shift(v, 0)
	}
	x := m.expr(cell)
	args := []*formula.Expr{m.Defined(x), x}
	e := m.Call("value_when", args...)
	if e.Gaps, e.Positive = formula.Never, x.Positive; x.Gaps == formula.Often {
		e.Caveat = "A script carries this value forward for at most 900 candles."
	}
	return m.like(v, e)
}
