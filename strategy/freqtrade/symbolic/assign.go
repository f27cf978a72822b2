package symbolic

import (
	"cmp"
	"strings"

	"hedgehog/strategy/freqtrade/formula"
	"hedgehog/strategy/freqtrade/python"
)

// bind sets a variable, and offers its name to the script.
func (m *Machine) bind(name string, v Value) {
	if m.current.scope.shared[name] { // any call can change it
		v = m.state().viewOf(v)
	}
	m.current.scope.vars[name] = v
	rank := formula.Weak
	if m.current.calls == 1 && len(name) > 1 {
		rank = formula.Strong
	}
	if !m.callback || m.current.guard.Is(true) { // otherwise the name is for the value after the branches
		m.suggest(v, name, rank)
	}
}

func (m *Machine) suggest(v Value, name string, rank formula.Rank) {
	if c, ok := v.(*column); ok {
		v = c.value
	}
	if e, ok := v.(*formula.Expr); ok && !m.current.scope.library {
		e.Suggest(name, rank)
	}
}

// assign stores v in a target, which may be nil.
func (m *Machine) assign(target *python.Node, v Value) {
	if target == nil {
		return
	}
	switch target.Kind {
	case python.Name:
		m.bind(target.Text, v)
	case python.Tuple, python.List:
		for i, part := range target.List {
			m.assign(part, m.Map(v, func(v Value) Value {
				if items := m.items(v); len(items) == len(target.List) {
					return items[i]
				}
				return m.unsupported("the unpacking of a different number of values")
			}))
		}
	case python.Attribute:
		object := m.eval(target.X)
		m.mutate(object, func() { m.setAttribute(object, target.Text, v) })
	case python.Index:
		object, key := m.eval(target.X), m.eval(target.Y)
		m.mutate(object, func() { m.setItem(object, key, v) })
	default:
		m.assign(target.X, m.unsupported("this assignment"))
	}
}

// delete evaluates del, which also changes the length of a list or a dictionary.
func (m *Machine) delete(target *python.Node) {
	switch gone := m.unsupported("a deleted value"); {
	case target.Kind == python.Tuple, target.Kind == python.List:
		for _, part := range target.List {
			m.delete(part)
		}
	case target.Kind == python.Index && !hasRows(m.eval(target.X)):
		m.spoil(m.eval(target.X), gone)
	default:
		m.assign(target, gone)
	}
}

// mutate changes an object, or makes it unknown if the change is not understood.
func (m *Machine) mutate(object Value, change func()) {
	if why, ok := attempt(func() Value { change(); return nil }).(*Unknown); ok {
		m.spoil(object, why)
	}
}

func (m *Machine) setAttribute(object Value, name string, v Value) {
	switch o := object.(type) {
	case *Object:
		if o.class.library && o.class.Name == "Trade" && !m.current.scope.library && name != "exit_reason" && name != "sell_reason" {
			m.Report(m.unsupported("the change of trade.%s", name))
		}
		m.put(o.attrs, name, v)
	case *Class:
		m.put(o.attrs, name, v)
	case *Frame:
		if name == "columns" {
			m.setNames(o, m.items(v))
		} else {
			as[*column](m, o.columns.Get(name))
			m.setColumn(o, name, v)
		}
	case imported:
		if section, ok := strings.CutPrefix(string(o), "pandas.options."); ok {
			m.setOption(section + "." + name)
		}
		if library, _ := o.split(); !harmless(library) {
			m.Report(m.unsupported("the change of %s.%s", o, name))
		}
	default:
		if is[*Unknown](o) && m.callback { // it may be a trade
			m.Report(m.unsupported("the change of the attribute %s", name))
		}
		if name != "name" {
			panic(m.mismatch(o, "an object with attributes"))
		}
		as[*column](m, o).name = Text(v)
	}
}

func (m *Machine) setItem(object, key, v Value) {
	switch o := object.(type) {
	case *Dict:
		m.put(o, m.key(o, key), v)
	case *list:
		o.items[m.position(key, len(o.items))] = v
		m.changedList(o)
	case *Frame:
		m.eachColumn(key, v, func(name, v Value) { m.setColumn(o, name, v) })
	case *column:
		whole := m.isInteger(o.value)
		m.setRows(o, key, v)
		if whole && o.name == "" && !m.isInteger(o.value) { // numpy would truncate them, but pandas not
			panic(m.unsupported("fractions in an array of whole numbers"))
		}
	case *locator:
		m.setLocated(o, key, v)
	default:
		panic(m.mismatch(o, "a container"))
	}
}

// augment evaluates an operator such as +=, which changes lists and columns in place.
func (m *Machine) augment(n *python.Node) {
	if parts := perColumn(n); parts != nil {
		m.bind(selectedRows, m.eval(n.X.Y.List[0]))
		m.block(parts)
		return
	}
	old, operand := m.eval(n.X), m.eval(n.Y)
	if m.appendTag(old, operand) {
		return
	}
	v := m.Apply(n.Text, old, operand)
	switch o := old.(type) {
	case *list:
		if !o.tuple {
			m.mutate(o, func() { o.items = m.items(v) })
			m.changedList(o)
			v = o
		}
	case *column:
		m.mutate(o, func() { m.replace(o, v) })
		v = o
	case *Frame, *Dict, *choice, *Unknown, tail:
		m.spoil(o, cmp.Or(unknownAmong(v), m.unsupported("%s= on %s", n.Text, describe(o))))
	}
	m.assign(n.X, v)
}

// selectedRows is a variable that no file can have.
const selectedRows = "selected rows"

// perColumn splits frame.loc[rows, [a, b]] += (x, y) into a statement for each column. It returns nil for other statements.
func perColumn(n *python.Node) (parts []*python.Node) {
	key := n.X.Y
	if n.X.Kind != python.Index || key.Kind != python.Tuple || len(key.List) != 2 || key.List[1].Kind != python.List ||
		n.Y.Kind != python.Tuple || len(n.Y.List) != len(key.List[1].List) {
		return nil
	}
	for i, name := range key.List[1].List {
		part, target, pair := *n, *n.X, *key
		pair.List = []*python.Node{{Kind: python.Name, Line: n.Line, Text: selectedRows}, name}
		part.X, part.Y, target.Y = &target, n.Y.List[i], &pair
		parts = append(parts, &part)
	}
	return parts
}
