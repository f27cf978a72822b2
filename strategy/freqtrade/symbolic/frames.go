package symbolic

import (
	"cmp"
	"math"
	"slices"

	"hedgehog/strategy/freqtrade/formula"
)

// column is a Series of pandas or an array of numpy, with a row for each candle. Like them, it can be changed in place.
type column struct {
	value   Value // of any one row
	minutes int   // the length of its candles; 0 if it fits all
	born    int
	name    string          // under which it was last read
	params  []*formula.Expr // in its name; see label
	shared  bool            // it is in several frames

	mask  *formula.Expr // the rows that were selected; nil: all
	whole *column       // from which they were selected
}

// Frame is a DataFrame.
type Frame struct {
	columns *Dict // of *column and *Unknown
	minutes int
	suffix  string // for the names of its columns in the script
}

// locator is an attribute such as loc or iloc.
type locator struct {
	of         Value
	positional bool
}

// row is a row of a frame, counted back from the last one.
type row struct {
	frame *Frame
	back  Value
}

// tail is a count of rows of a frame or a column, which end some rows before the last one.
type tail struct{ of, count, back Value }

// Cell returns the value that a column has in any one row, and whether the frame may have that column.
func (f *Frame) Cell(name string) (Value, bool) {
	v, ok := f.columns.find(name)
	if c, isColumn := v.(*column); isColumn {
		return c.value, true
	}
	return v, ok
}

// Has reports whether a column was assigned.
func (f *Frame) Has(name string) bool { return f.columns.values[name] != nil }

// elementwise applies f to the values of one row. The result is a column if an argument is.
func (m *Machine) elementwise(f func(...Value) Value, args ...Value) Value {
	result, cells, rows := &column{born: m.birth()}, slices.Clone(args), m.Bool(false)
	for _, arg := range args {
		if c, ok := arg.(*column); ok {
			result.minutes = m.aligned(result.minutes, c.minutes)
			rows = m.Or(rows, cmp.Or(c.mask, m.Bool(true)))
		}
	}
	if !rows.Is(true) {
		result.mask = rows
	}
	for i, arg := range args { // as in pandas, the result has the rows of all columns
		if c, ok := arg.(*column); ok {
			if c.mask != nil && c.mask != rows && isCondition(c.value) {
				return m.unsupported("a condition that lacks some of the other operand's rows")
			}
			cells[i] = m.assigned(c, c.minutes, result.mask)
		}
	}
	if result.value = f(cells...); !slices.ContainsFunc(args, is[*column]) {
		return result.value
	}
	for _, arg := range args {
		if e, ok := arg.(*formula.Expr); ok && e.Series && e.Cause == nil { // it would have to stay the same for earlier rows
			return m.unsupported("a column that is computed from the latest price")
		}
	}
	return resolved(result)
}

func (m *Machine) aligned(a, b int) int {
	if a != 0 && b != 0 && a != b {
		panic(m.unknown(lookAhead, "This combines different timeframes row by row, without merge_informative_pair."))
	}
	return max(a, b)
}

// adoptRows gives a column that fits all candles those of the columns that change it.
func (m *Machine) adoptRows(c *column, sources ...Value) {
	for _, v := range sources {
		if other, ok := v.(*column); ok {
			c.minutes = m.aligned(c.minutes, other.minutes)
		}
	}
}

func (m *Machine) update(c *column, v Value) {
	if c.shared && !is[*Unknown](v) { // whether the other frames see the change depends on the types
		v = m.unsupported("the change of a column that two dataframes share")
	}
	c.value = v
	m.changed(place{container: c}, c.born, func(why *Unknown) { c.value = why })
}

// replace gives a column or a frame the contents of another.
func (m *Machine) replace(object, v Value) {
	f, ok := object.(*Frame)
	if !ok {
		m.adoptRows(as[*column](m, object), v)
		m.update(as[*column](m, object), as[*column](m, v).value)
		return
	}
	other := as[*Frame](m, v).columns
	f.columns.keys, f.columns.values, f.columns.rest = other.keys, other.values, other.rest
	if f.columns.born < max(m.doubt.since, m.runStart) {
		panic(cmp.Or(m.doubt.why, m.state()))
	}
}

func (m *Machine) emptyLike(f *Frame) *Frame {
	return &Frame{columns: m.newDict(), minutes: f.minutes, suffix: f.suffix}
}

// copyColumns copies the columns of a frame into another, for that one's candles. A column whose new name is None is left out.
func (m *Machine) copyColumns(to, from *Frame, rename func(Value) Value) *Frame {
	to.columns.rest = cmp.Or(to.columns.rest, from.columns.rest)
	to.columns.unsure = cmp.Or(to.columns.unsure, from.columns.unsure)
	for _, name := range from.columns.keys {
		v := from.columns.values[name]
		if c, ok := v.(*column); ok {
			v = &column{value: c.value, minutes: to.minutes, params: c.params, born: m.birth()}
		}
		if rename != nil {
			name = m.key(to.columns, rename(name))
		}
		if to.columns.values[name] != nil {
			v = m.unsupported("two columns with the name %v", name)
		}
		if name != nil {
			m.put(to.columns, name, v)
		}
	}
	return to
}

// sharing returns a frame with the columns of a frame or a dictionary, without copying them.
func (m *Machine) sharing(from Value) *Frame {
	f := m.emptyLike(&Frame{})
	for _, name := range m.items(from) {
		v := m.index(from, name)
		if c, ok := v.(*column); ok {
			if c.mask != nil {
				panic(m.unsupported("a dataframe of selected rows"))
			}
			c.shared, f.minutes = true, c.minutes
		}
		m.put(f.columns, name, v)
	}
	return f
}

// addUnknownColumns stands for a library that adds its results to a frame. They can replace any columns but those of the candles.
func (m *Machine) addUnknownColumns(frame Value, why *Unknown) {
	for _, container := range m.containers(frame) {
		columns, ok := container.(*Dict)
		if !ok {
			continue
		}
		columns.rest = why
		for _, name := range columns.keys {
			if !among(Text(name), "date open high low close volume") && !is[*Unknown](columns.Get(name)) {
				m.put(columns, name, why)
			}
		}
	}
}

func (m *Machine) setNames(f *Frame, names []Value) {
	old := m.items(f)
	m.replace(f, m.copyColumns(m.emptyLike(f), f, func(name Value) Value { return names[m.position(slices.Index(old, name), len(names))] }))
}

// columnName returns a column's name and label. If the column exists under another label, the parameters of both are fixed.
func (m *Machine) columnName(f *Frame, key Value) (Value, *label) {
	if m.Formula(key) != nil {
		return as[int](m, key), new(label)
	}
	l, ok := key.(*label)
	if !ok {
		l = &label{text: as[string](m, key), stem: Text(key)}
	}
	if c, ok := f.columns.values[l.text].(*column); ok && !slices.Equal(c.params, l.params) {
		m.fixAll(slices.Concat(c.params, l.params))
	}
	return l.text, l
}

func (m *Machine) getColumn(f *Frame, key Value) Value {
	name, _ := m.columnName(f, key)
	if v, ok := f.columns.find(name); ok {
		if c, ok := v.(*column); ok {
			c.name = Text(key)
		}
		return v
	}
	return m.broken("The dataframe has no column %.50q.", str(name))
}

func (m *Machine) setColumn(f *Frame, key, v Value) {
	key, name := m.columnName(f, key)
	if c, ok := v.(*column); ok && f.minutes == 0 {
		f.minutes = c.minutes
	}
	c := &column{minutes: f.minutes, params: name.params, born: m.birth()}
	if v != nil { // a whole column of None does not become NaN
		c.value = attempt(func() Value { return m.assigned(v, f.minutes, nil) })
	}
	m.put(f.columns, key, c)
	m.nameColumn(f, name, c)
}

// nameColumn prefers the names in the strategy's own methods to those in the functions that they call. Signals are named later,
// when they are complete.
func (m *Machine) nameColumn(f *Frame, name *label, c *column) {
	if name.text == "" || among(name.text, "buy sell enter_long exit_long enter_short exit_short") {
		return
	}
	m.suggest(c, name.stem+f.suffix, formula.Strong+formula.Rank(maxCalls-m.current.calls))
}

// assigned returns what a row gets when v is assigned to the rows of a mask.
func (m *Machine) assigned(v Value, minutes int, mask *formula.Expr) Value {
	switch v := v.(type) {
	case *column:
		m.aligned(minutes, v.minutes)
		if v.mask != nil && v.mask != mask {
			return m.choose(v.mask, v.value, math.NaN())
		}
		return v.value
	case *Frame:
		if len(m.items(v)) == 1 {
			return m.assigned(v.columns.Get(v.columns.keys[0]), minutes, mask)
		}
	case *formula.Expr:
		if !v.Series || v.Cause != nil {
			return v
		}
	case nil:
		return math.NaN()
	case bool, int, float64, string, *label, sketch:
		return v
	}
	return m.mismatch(v, "a column")
}

// eachColumn distributes a value over one name or a list of them.
func (m *Machine) eachColumn(key, v Value, set func(name, v Value)) {
	if !is[*list](key) {
		set(key, v)
		return
	}
	for i, name := range m.items(key) {
		switch from := v.(type) {
		case *list:
			set(name, m.index(from, i))
		case *Frame:
			set(name, m.getColumn(from, m.index(m.newList(m.items(from)...), i)))
		default:
			set(name, v)
		}
	}
}

// rows returns the condition with which a key selects rows.
func (m *Machine) rows(key Value, minutes int) *formula.Expr {
	switch k := resolved(key).(type) {
	case slice:
		if k == (slice{}) {
			return m.Bool(true)
		}
	case *list:
		if len(k.items) == 0 {
			return m.Bool(false)
		}
		if len(k.items) == 1 && k.tuple && is[*column](k.items[0]) {
			return m.rows(k.items[0], minutes)
		}
	case *column:
		m.aligned(minutes, k.minutes)
		if k.mask == nil && (isCondition(k.value) || is[*choice](k.value)) {
			return m.Truth(k.value)
		}
	case int:
		key = rowIndex
	}
	return m.Truth(m.mismatch(key, "a selection of rows"))
}

func (m *Machine) setRows(c *column, key, v Value) {
	m.adoptRows(c, key, v)
	mask := m.rows(key, c.minutes)
	v = m.assigned(v, c.minutes, mask)
	if is[*Unknown](v) || is[*Unknown](c.value) && !mask.Is(true) {
		need(mask.Cause, v, c.value)
	}
	m.update(c, m.choose(mask, v, c.value))
}

func (m *Machine) setLocated(l *locator, key, v Value) {
	f, ok := l.of.(*Frame)
	if !ok {
		m.setItem(l.of, key, v)
		return
	}
	if pair := as[*list](m, key); len(pair.items) != 2 || is[*Frame](v) || l.positional {
		panic(m.unsupported("this assignment to rows"))
	}
	m.eachColumn(m.index(key, 1), v, func(name, v Value) {
		at, l := m.columnName(f, name)
		if !is[*column](f.columns.values[at]) {
			m.setColumn(f, name, cmp.Or[Value](f.columns.values[at], math.NaN()))
		}
		if c, ok := f.columns.values[at].(*column); ok {
			m.mutate(c, func() { m.setRows(c, m.index(key, 0), v) })
			m.nameColumn(f, l, c)
		}
	})
}

// appendTag evaluates frame.loc[rows, "enter_tag"] += "name ", and reports whether the operands have that form. The combinations
// of such tags are too many, so it keeps only the first tag of each row.
func (m *Machine) appendTag(target, tag Value) bool {
	c, ok := target.(*column)
	if !ok || c.whole == nil || Text(tag) == "" {
		return false
	}
	var cases []Case
	for _, old := range m.Cases(c.value) {
		switch {
		case old.Value == "":
			cases = append(cases, Case{m.And(old.When, c.mask), tag})
		case is[string](old.Value):
			old.Value = sketch{Text(old.Value), Text(old.Value)}
		}
		cases = append(cases, old)
	}
	m.update(c.whole, m.Pick(cases))
	return true
}

// selection returns v[key] for a frame, a column or a locator.
func (m *Machine) selection(v, key Value) Value {
	if f, ok := v.(*Frame); ok && (isText(key) || m.Formula(key) != nil) {
		return m.getColumn(f, key)
	}
	l, ok := v.(*locator)
	if !ok {
		l = &locator{of: v}
	}
	if pair, ok := key.(*list); ok && pair.tuple && len(pair.items) == 2 {
		names := pair.items[1]
		if l.positional {
			names = m.index(m.newList(m.items(l.of)...), names)
		}
		l, key = &locator{m.selection(as[*Frame](m, l.of), names), l.positional}, pair.items[0]
		need(l.of)
	}
	result := attempt(func() Value { return m.part(l, key) })
	if u, ok := result.(*Unknown); ok && (is[slice](key) || is[*Frame](v)) {
		return u.viewOf(l.of)
	}
	return result
}

func (m *Machine) part(l *locator, key Value) Value {
	need(key)
	f, isFrame := l.of.(*Frame)
	switch e := m.Formula(key); {
	case key == slice{}:
		return l.of
	case m.callback && is[slice](key) && l.positional:
		return m.tail(l.of, as[slice](m, key))
	case e != nil && !e.Series && e.Whole && e.Value < 0:
		if !m.callback {
			return m.unknown(lookAhead, "This applies one of the dataframe's last rows to all earlier ones.")
		}
		if back := m.binary("-", -1, key); l.positional && isFrame {
			return row{f, back}
		} else if l.positional {
			return m.cell(l.of, back)
		}
	case isFrame && is[*list](key):
		chosen := m.emptyLike(f)
		for _, name := range m.items(key) {
			m.setColumn(chosen, name, m.getColumn(f, name))
		}
		return chosen
	case !isFrame && is[*column](key):
		if c := as[*column](m, l.of); c.mask == nil {
			return &column{value: c.value, minutes: c.minutes, born: m.birth(), mask: m.rows(key, c.minutes), whole: c}
		}
	}
	return m.unsupported("this selection of rows")
}

// tail returns some of the latest rows, as in iloc[-10:] or iloc[-10:-1].
func (m *Machine) tail(rows Value, s slice) Value {
	from, to := m.Formula(s.from), m.Formula(cmp.Or[Value](s.to, 0))
	fromEnd := func(e *formula.Expr) bool { return e != nil && !e.Series && e.Value < 0 }
	if !fromEnd(from) || s.step != nil || s.to != nil && !fromEnd(to) {
		return m.unsupported("this selection of rows")
	}
	return tail{rows, m.binary("-", to, from), m.binary("-", 0, to)}
}

// summary returns a method such as max of a column's latest rows.
func (m *Machine) summary(t tail, name string) Value {
	return &native{func(a arguments) Value {
		return m.cell(m.call(m.attribute(m.helper("Rolling", t.of, t.count), name), a), t.back)
	}}
}

// cell returns the value of a column some rows before the last one.
func (m *Machine) cell(v, back Value) Value { return as[*column](m, m.shift(v, back)).value }
