package symbolic

import (
	"slices"
	"strings"

	"hedgehog/strategy/freqtrade/formula"
	"hedgehog/strategy/freqtrade/python"
)

// eval returns the value of an expression, and None for nil.
func (m *Machine) eval(n *python.Node) Value {
	if n == nil || n.Kind == python.Pass {
		return nil
	}
	return m.evalWith(n, m.expression)
}

func (m *Machine) evalWith(n *python.Node, evaluate func(*python.Node) Value) Value {
	line := m.Line
	m.depth++
	m.visit(n)
	v := attempt(func() Value { return evaluate(n) })
	if u, ok := v.(*Unknown); ok && u.Reasons[0].Line == 0 { // it belongs to the line that reads it
		v = m.unknown(u.Reasons[0].Advice, "%s", u.Reasons[0].Text)
	}
	m.Line, m.depth = line, m.depth-1
	if e, ok := v.(*formula.Expr); ok && e.Kind == formula.Literal {
		return present(e)
	}
	if v = resolved(v); is[*Unknown](v) {
		m.refusals++
	}
	return v
}

func (m *Machine) expression(n *python.Node) Value {
	switch n.Kind {
	case python.Constant:
		m.limit(len(Text(n.Value)))
		return n.Value
	case python.Name:
		return m.lookup(n.Text)
	case python.Format:
		return m.concat(m.evalAll(n.List)...)
	case python.Field:
		if v := m.eval(n.X); n.Text == "" {
			return m.formatted(v, m.eval(n.Y))
		}
		return m.unsupported("this format")
	case python.Tuple, python.List:
		l := m.newList(m.evalAll(n.List)...)
		l.tuple = n.Kind == python.Tuple
		return l
	case python.Set:
		return m.newSet(m.evalAll(n.List))
	case python.Pair:
		return m.newList(m.eval(n.X), m.eval(n.Y))
	case python.Dict:
		return m.dictOf(m.evalAll(n.List))
	case python.Unary:
		return m.unary(n.Text, m.eval(n.X))
	case python.Binary:
		if n.Text == "and" || n.Text == "or" {
			return m.shortCircuit(n)
		}
		return m.binary(n.Text, m.eval(n.X), m.eval(n.Y))
	case python.Compare:
		return m.chain(m.eval(n.X), n.List)
	case python.Conditional:
		condition := m.Truth(m.eval(n.X))
		return m.choose(condition, m.evalIf(condition, n.Y), m.evalIf(m.Not(condition), n.Z))
	case python.Attribute:
		return m.attribute(m.eval(n.X), n.Text)
	case python.Index:
		return m.subscript(m.eval(n.X), m.eval(n.Y))
	case python.Slice:
		return slice{m.eval(n.X), m.eval(n.Y), m.eval(n.Z)}
	case python.Call:
		return m.evalCall(n)
	case python.Walrus:
		v := m.eval(n.Y)
		m.assign(n.X, v)
		return v
	case python.Lambda:
		return m.define(n)
	case python.Comprehension:
		return m.comprehension(n)
	default:
		return m.unsupported("%s", n.Text)
	}
}

func (m *Machine) lookup(name string) Value {
	var stars []string
	for s := m.current.scope; s != nil; s = s.outer {
		if v, ok := s.vars[name]; ok {
			if l, ok := v.(*list); ok && l.iterator && !s.library {
				if l.used {
					return m.unsupported("the second use of an iterator")
				}
				l.used = true
			}
			return v
		}
		stars = s.stars
	}
	if m.current.scope.library && strings.HasPrefix(name, "_") {
		return m.primitive(name)
	}
	for _, prefix := range slices.Backward(stars) {
		m.spend(1)
		if m.libraryFunction(imported(prefix+name)) != nil {
			return imported(prefix + name)
		}
	}
	return imported(name)
}

// evalAll evaluates the elements of a collection. Those of a dictionary are pairs.
func (m *Machine) evalAll(nodes []*python.Node) (values []Value) {
	for _, n := range nodes {
		switch {
		case n.Kind != python.Star:
			values = append(values, m.eval(n))
		case n.Text == "*":
			values = append(values, m.items(m.eval(n.X))...)
		default:
			values = append(values, m.items(m.call(m.attribute(m.eval(n.X), "items"), positional()))...)
		}
		if n.Kind == python.Star {
			m.limit(len(values))
		}
	}
	return values
}

func (m *Machine) dictOf(pairs []Value) *Dict {
	d := m.newDict()
	for _, pair := range pairs {
		m.put(d, m.key(d, m.index(pair, 0)), m.index(pair, 1))
	}
	return d
}

func (m *Machine) newSet(items []Value) *list {
	d := m.newDict()
	for _, item := range items {
		m.put(d, m.key(d, item), nil)
	}
	return &list{items: d.keys, set: true, born: m.birth()}
}

// evalIf evaluates an expression that Python evaluates only if a condition holds.
func (m *Machine) evalIf(condition *formula.Expr, n *python.Node) (v Value) {
	m.branch(condition, func() flow { v = m.eval(n); return proceeds }, proceed)
	return v
}

func (m *Machine) shortCircuit(n *python.Node) Value {
	x := m.eval(n.X)
	holds := m.Truth(x)
	if x == Value(holds) {
		x = n.Text == "or"
	}
	if n.Text == "or" {
		y := m.evalIf(m.Not(holds), n.Y)
		return m.choose(holds, x, y)
	}
	return m.choose(holds, m.evalIf(holds, n.Y), x)
}

func (m *Machine) chain(x Value, comparisons []*python.Node) Value {
	y := m.eval(comparisons[0].X)
	v := m.binary(comparisons[0].Text, x, y)
	if len(comparisons) == 1 || v == false {
		return v
	}
	return m.And(m.Truth(v), m.Truth(m.chain(y, comparisons[1:])))
}

func (m *Machine) comprehension(n *python.Node) Value {
	a, outer := m.current, m.current.scope
	a.scope = &scope{vars: make(map[string]Value), outer: outer, library: outer.library}
	defer func() {
		a.scope = outer
		n.Walk(func(part *python.Node) {
			m.spend(1)
			if part.Kind == python.Walrus {
				m.loseVariables(m.unsupported("a variable that a comprehension sets"), part.X)
			}
		})
	}()
	result := attempt(func() Value { return m.generate(n.X, n.List) })
	items, ok := result.([]Value)
	switch {
	case !ok: // its element can still have effects
		m.repeat(&python.Node{List: n.List, Body: []*python.Node{{Kind: python.Assign, Line: n.Line, X: n.X}}}, unknownAmong(result))
		return result
	case n.X.Kind == python.Pair:
		return m.dictOf(items)
	case n.Text == "}":
		return m.newSet(items)
	}
	l := m.newList(items...)
	l.iterator = n.Text == ")"
	return l
}

func (m *Machine) generate(element *python.Node, clauses []*python.Node) (items []Value) {
	switch {
	case len(clauses) == 0:
		return []Value{m.eval(element)}
	case clauses[0].Kind == python.For:
		for _, item := range m.items(m.eval(clauses[0].Y)) {
			m.assign(clauses[0].X, item)
			items = append(items, m.generate(element, clauses[1:])...)
		}
	case as[bool](m, m.Truth(m.eval(clauses[0].X))):
		return m.generate(element, clauses[1:])
	}
	return items
}

// subscript is index for the file's code, which may go on to change an element that the machine could not identify.
func (m *Machine) subscript(container, key Value) Value {
	v := attempt(func() Value { return m.index(container, key) })
	identified := isPlain(key) || is[*label](key) || key == ownPair
	if u, ok := v.(*Unknown); ok && !identified && !is[*locator](container) && !is[*column](container) {
		return u.viewOf(u, container)
	}
	return v
}

// index returns v[key].
func (m *Machine) index(v, key Value) Value {
	switch v := m.Concrete(v).(type) {
	case *Unknown:
		return v
	case *choice:
		return m.Map(v, func(v Value) Value { return m.index(v, key) })
	case *Dict:
		certain := !is[*choice](key)
		return m.Map(key, func(key Value) Value {
			if found, ok := v.find(m.key(v, key)); ok {
				return found
			}
			if certain && m.callback {
				return m.broken("The dictionary has no key for %.50s.", str(m.key(v, key)))
			}
			return m.unsupported("the missing key %v", m.key(v, key))
		})
	case *list:
		if s, ok := key.(slice); ok {
			return m.newList(m.sliced(m.items(v), s)...)
		}
		return v.items[m.position(key, len(v.items))]
	case string:
		return m.concat(m.items(m.index(m.newList(m.items(v)...), key))...)
	case tail:
		if f, ok := v.of.(*Frame); ok && isText(key) {
			return tail{m.getColumn(f, key), v.count, v.back}
		}
		return m.unsupported("this selection of rows").viewOf(v)
	case row:
		return m.cell(m.getColumn(v.frame, key), v.back)
	case *Frame, *column, *locator:
		return m.selection(v, key)
	}
	return m.mismatch(v, "a container")
}

func (m *Machine) position(key Value, length int) int {
	i := as[int](m, key)
	if i < -length || i >= length {
		panic(m.unsupported("the index %d in a list of %d", i, length))
	}
	return (i + length) % length
}

func (m *Machine) sliced(items []Value, s slice) []Value {
	if s == (slice{step: -1}) {
		slices.Reverse(items)
		return items
	}
	if s.step != nil {
		panic(m.unsupported("a slice with a step"))
	}
	bounds := []int{0, len(items)}
	for i, bound := range []Value{s.from, s.to} {
		if bound != nil {
			if bounds[i] = min(as[int](m, bound), len(items)); bounds[i] < 0 {
				bounds[i] = max(bounds[i]+len(items), 0)
			}
		}
	}
	return items[bounds[0]:max(bounds[0], bounds[1])]
}
