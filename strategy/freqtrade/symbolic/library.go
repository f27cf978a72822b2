package symbolic

import (
	"cmp"
	_ "embed" // for library.py
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"

	"hedgehog/strategy/freqtrade/formula"
	"hedgehog/strategy/freqtrade/python"
)

//go:embed library.py
var librarySource []byte

var libraryTree = sync.OnceValue(func() []*python.Node {
	tree, err := python.Parse(librarySource)
	if err != nil {
		panic("library.py: " + err.Error())
	}
	return tree
})

// split returns the library and the last name of a path. Libraries export a function from several of their modules.
func (path imported) split() (library, name string) {
	parts := strings.Split(string(path), ".")
	library, name = parts[0], parts[len(parts)-1]
	switch {
	case len(parts) == 1:
		library = "builtins"
	case slices.Contains(parts, "qtpylib"):
		library = "qtpylib"
	case among(library, "numpy math"):
		library, name = "numpy", strings.Join(parts[1:], "_")
	}
	return library, name
}

// harmless reports whether a library's functions only compute, without effects on orders or on the columns that they get.
func harmless(library string) bool {
	return among(library, `numpy pandas talib qtpylib technical pandas_ta ta finta scipy statistics itertools operator collections
		datetime time arrow typing skopt sys pathlib copy re logging warnings`)
}

// imported returns the value of a dotted path.
func (m *Machine) imported(path string) Value {
	if v, ok := m.fromModule(path); ok {
		return v
	}
	averages := strings.Fields("SMA EMA WMA DEMA TEMA TRIMA KAMA MAMA T3")
	switch library, name := imported(path).split(); {
	case library == "numpy" && strings.EqualFold(name, "nan"):
		return math.NaN()
	case library == "numpy" && among(name, "pi e inf"):
		return map[string]float64{"pi": math.Pi, "e": math.E, "inf": math.Inf(1)}[name]
	case library == "talib" && strings.Contains(path, ".MA_Type.") && slices.Contains(averages, name):
		return slices.Index(averages, name)
	}
	return imported(path)
}

// libraryFunction returns what library.py has for a path, or nil.
func (m *Machine) libraryFunction(path imported) Value {
	library, name := path.split()
	if m.library != nil && library == strings.ToLower(library) {
		if c, ok := m.library.vars[library].(*Class); ok {
			m.trace(c, name)
			return c.attrs.Get(name)
		}
	}
	return nil
}

// onUse is nil outside of tests, which learn from it which members of library.py's classes they cover.
var onUse func(member string)

func (m *Machine) trace(c *Class, name string) {
	if onUse != nil && c.library && m.library != nil {
		onUse(c.Name + "." + name)
	}
}

// helper calls a function or a class at the top level of library.py.
func (m *Machine) helper(name string, args ...Value) Value {
	return attempt(func() Value { return m.call(m.library.vars[name], positional(args...)) })
}

func (m *Machine) callImported(path imported, a arguments) Value {
	if strings.HasPrefix(string(path), "talib.stream") || path == "math.isclose" { // they differ from their namesakes
		return unknownAmong(append(a.all(), m.unsupported("%s", path))...)
	}
	if f := m.libraryFunction(path); f != nil {
		return m.call(f, a)
	}
	library, name := path.split()
	switch {
	case library == "logging", library == "warnings", path == "print":
		return imported("logging.Logger")
	case library == "talib":
		return m.talib(name, a)
	case library == "numpy" && mathFunctions[name] != nil && a.signature("") == "/1":
		return m.call(m.primitive("_math"), a.after(name))
	case library == "builtins":
		return m.builtin(name, a)
	case among(name, "argrelextrema argrelmax argrelmin find_peaks savgol_filter filtfilt"),
		library == "numpy" && among(name, "max min mean std percentile gradient") && slices.ContainsFunc(a.list, hasRows):
		return m.wholeColumn(name)
	case !harmless(library), library == "numpy" && among(name, "put place putmask copyto"),
		library == "operator" && among(name, "setitem delitem iadd isub imul itruediv iand ior"):
		return m.call(m.foreign(string(path)), a)
	}
	u := m.unsupported("%s", path)
	for _, arg := range a.all() {
		if is[*Frame](arg) && among(library, "technical ta") {
			m.addUnknownColumns(arg, u)
		}
	}
	if name == "set_option" {
		for pair := range slices.Chunk(a.list, 2) {
			m.setOption(Text(pair[0]))
		}
	}
	return unknownAmong(append(a.all(), u)...)
}

// setOption refuses an option of pandas unless it only concerns output and warnings.
func (m *Machine) setOption(name string) {
	last := name[strings.LastIndex(name, ".")+1:]
	if !strings.HasPrefix(name, "display.") && !among(last, "chained_assignment no_silent_downcasting max_rows max_columns") {
		m.Report(m.unsupported("pandas' option %q", name))
	}
}

// output returns the argument to which a function of numpy writes its result, or nil.
func (path imported) output(a arguments) Value {
	switch library, name := path.split(); {
	case library != "numpy":
	case mathFunctions[name] != nil, among(name, "abs absolute fabs negative log log2 log1p square sign invert logical_not"):
		return a.at(1)
	case among(name, "add subtract multiply divide power minimum maximum fmin fmax logical_and logical_or logical_xor round"):
		return a.at(2)
	case name == "clip":
		return a.at(3)
	}
	return nil
}

// foreign returns a part of the bot or of a module of which nothing is known.
func (m *Machine) foreign(path string) *Unknown {
	advice := noAccess
	library, name := imported(path).split()
	switch {
	case name == "freqai", among(library, "sklearn tensorflow keras torch xgboost lightgbm catboost darts stable_baselines3 joblib"):
		advice = "Scripts have no machine learning. Run the model elsewhere, and send its signals to Hedgehog."
	case library != "freqtrade" && library != "self" && library == strings.ToLower(library):
		advice = "If it is your own code, put its file beside the strategy's, and use hedgehog strategy convert. Otherwise write this part manually."
	}
	u := m.unknown(advice, "The converter does not know %.100s.", path)
	if u.foreign = true; actsOnOrders(name) {
		m.Report(u)
	}
	return u
}

// actsOnOrders reports whether a method of freqtrade changes orders, whatever becomes of its result.
func actsOnOrders(method string) bool {
	return among(method, "lock_pair unlock_pair unlock_reason adjust_stop_loss")
}

// builtin calls those of Python's built-in functions that library.py cannot express.
func (m *Machine) builtin(name string, a arguments) Value {
	switch a.signature(name) {
	case "super/0":
		return m.current.super
	case "super/2":
		return parent{a.list[1], as[*Class](m, a.list[0])}
	case "type/1":
		return as[*Object](m, a.list[0]).class
	case "len/1":
		if c, ok := a.list[0].(*column); ok && c.mask == nil || is[*Frame](a.list[0]) {
			return rowCount
		}
		return m.Map(a.list[0], func(v Value) Value { return len(m.items(v)) })
	case "range/1":
		return m.numbers(0, as[int](m, a.list[0]), 1)
	case "range/2", "range/3":
		return m.numbers(as[int](m, a.list[0]), as[int](m, a.list[1]), as[int](m, append(a.list, 1)[2]))
	case "getattr/2":
		return m.attribute(a.list[0], as[string](m, a.list[1]))
	case "getattr/3", "hasattr/2":
		if name == "hasattr" && m.Formula(a.list[0]) != nil && a.list[1] == "value" { // a number in place of a parameter
			return false
		}
		v := m.attribute(as[*Object](m, a.list[0]), as[string](m, a.list[1]))
		if name == "getattr" || is[*Unknown](v) {
			return v
		}
		return true
	case "int/1", "float/1":
		return m.Map(a.list[0], func(v Value) Value { return m.toNumber(v, name == "int") })
	}
	if among(name, "isinstance type sorted filter repr format next iter divmod id") {
		return cmp.Or(unknownAmong(a.list...), m.unsupported("this call of %s", name))
	}
	u := m.foreign(name)
	if among(name, "exec locals globals vars") {
		m.Report(u)
	}
	return m.call(u, a)
}

func (m *Machine) numbers(from, to, step int) Value {
	var items []Value
	for i := from; len(items) <= maxItems && (step >= 0 && i < to || step < 0 && i > to); i += step {
		m.spend(1)
		items = append(items, i)
	}
	return m.newList(items...)
}

func (m *Machine) toNumber(v Value, whole bool) Value {
	if f, err := strconv.ParseFloat(strings.TrimSpace(Text(v)), 64); err == nil && is[string](m.Concrete(v)) {
		v = f
	}
	if whole {
		return m.function("int", v)
	}
	if f, ok := number(v); ok {
		return f
	}
	return m.Numeric(m.expr(v))
}

// primitive returns a function that only library.py can call.
func (m *Machine) primitive(name string) Value {
	return &native{func(a arguments) Value {
		v := a.list
		switch name {
		case "_kind":
			need(v[0])
			return describe(v[0])
		case "_refuse":
			return m.unsupported("%s", Text(v[0]))
		case "_str":
			return m.Map(v[0], func(v Value) Value { return m.concat(v) })
		case "_ahead":
			need(v...)
			return m.wholeColumn(Text(v[0]))
		case "_note":
			m.note(Text(v[0]), "")
			return nil
		case "_ta":
			return m.indicator(Text(v[0]), v[1:], a.named.Get("sample") == true)
		case "_shift":
			return m.shift(v[0], v[1])
		case "_ewm":
			return m.exponential(v[0], v[1], a.named.Get("alpha"))
		case "_trend_bands":
			return m.trendBands(v)
		case "_complete":
			e := m.Formula(m.cell(v[0], 0))
			return e != nil && e.Gaps == formula.Never
		case "_column":
			return &column{value: m.assigned(v[0], 0, nil), born: m.birth()}
		case "_crossed":
			return m.crossed(Text(v[0]), v[1], v[2])
		case "_ffill":
			return m.forwardFill(v[0])
		case "_bar_index":
			return m.barIndex(v[0])
		case "_each":
			return m.each(v[0], v[1])
		case "_index":
			return rowIndex
		case "_opaque":
			return marker("the time of the analysis")
		case "_frame":
			return m.emptyLike(&Frame{})
		case "_sharing":
			return m.sharing(v[0])
		case "_renamed":
			f := as[*Frame](m, v[0])
			return m.copyColumns(m.emptyLike(f), f, m.renamer(v[1]))
		case "_mapped":
			return m.mapColumns(as[*Frame](m, v[0]), v[1])
		case "_merge":
			return m.merge(as[*Frame](m, v[0]), v[1], m.renamer(v[2]))
		case "_minutes":
			return m.minutesOf(v[0])
		case "_resample":
			return m.resample(as[*Frame](m, v[0]), m.minutesOf(v[1]))
		}
		need(v...)
		return m.elementwise(func(cells ...Value) Value { return m.cellPrimitive(name, cells) }, v...)
	}}
}

// cellPrimitive has the primitives that take single values, and thereby also columns.
func (m *Machine) cellPrimitive(name string, v []Value) Value {
	switch name {
	case "_where":
		return m.choose(m.Truth(v[0]), v[1], v[2])
	case "_math":
		return m.function(Text(v[0]), v[1])
	case "_min", "_max":
		return m.binary(name[1:], v[0], v[1])
	case "_abs":
		return m.Abs(m.expr(v[0]))
	case "_round":
		return m.round(m.Concrete(v[0]), as[int](m, v[1]))
	case "_defined":
		return m.Map(v[0], func(v Value) Value {
			if v == nil || isText(v) {
				return v != nil
			}
			return m.Defined(m.expr(v))
		})
	case "_fill":
		return m.Map(v[0], func(x Value) Value {
			if isCondition(x) || isText(x) || is[moment](x) {
				return x
			}
			return m.Fill(m.expr(x), m.Numeric(m.expr(v[1])))
		})
	case "_duration":
		return moment{offset: v[0]}
	case "_length":
		return m.duration(as[moment](m, v[0]))
	case "_stamp":
		t := as[moment](m, v[0])
		t.stamp = true
		return t
	case "_calendar":
		return m.calendar(as[moment](m, v[0]), Text(v[1]))
	}
	panic("library.py: no primitive " + name)
}

// round rounds half to even, as Python and numpy do.
func (m *Machine) round(v Value, decimals int) Value {
	if f, ok := number(v); ok && decimals >= 0 && decimals < 20 {
		rounded, _ := strconv.ParseFloat(strconv.FormatFloat(f, 'f', decimals, 64), 64)
		return rounded
	}
	scale := math.Pow10(decimals)
	raised := m.binary("+", m.binary("*", v, scale), 0.5)
	nearest := m.binary("-", m.function("floor", raised), m.binary("==", m.binary("%", raised, 2), 1))
	return m.binary("/", nearest, scale)
}

func (m *Machine) renamer(f Value) func(Value) Value {
	if f == nil {
		return nil
	}
	return func(name Value) Value { return m.call(f, positional(name)) }
}

// each calls a function for each row of a column or a frame. What it stores would carry over to the next row.
func (m *Machine) each(v, f Value) Value {
	if frame, ok := v.(*Frame); ok {
		v = &column{value: row{frame, 0}, minutes: frame.minutes}
	}
	before := m.doubt
	defer func() { m.doubt = before }()
	m.doubt = doubt{m.birth(), &Unknown{Reasons: []Finding{{m.Line, "This keeps a value from one row to the next.", useScan, true}}}}
	return m.elementwise(func(cell ...Value) Value {
		m.call(f, positional(cell...))
		result := m.call(f, positional(cell...))
		if hasRows(result) {
			return m.mismatch(result, "the value of a row")
		}
		return result
	}, v)
}

// mapColumns applies a function to each column. The names of the former columns remain valid.
func (m *Machine) mapColumns(from *Frame, f Value) Value {
	to := m.copyColumns(m.emptyLike(from), from, nil)
	for _, name := range to.columns.keys {
		if c, ok := to.columns.values[name].(*column); ok {
			c.value = attempt(func() Value { return m.cell(m.call(f, positional(c)), 0) })
			if e, ok := c.value.(*formula.Expr); ok {
				e.Suggest(Text(name), formula.Weak)
			}
		}
	}
	return to
}
