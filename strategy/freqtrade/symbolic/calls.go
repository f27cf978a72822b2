package symbolic

import (
	"fmt"
	"slices"
	"strings"

	"hedgehog/strategy/freqtrade/python"
)

// function is a function in Python, of the file or of library.py.
type function struct {
	node        *python.Node
	scope       *scope
	defaults    map[string]Value
	class       *Class  // in which it is defined
	binding     string  // "property", "staticmethod", "classmethod" or ""
	informative []Value // the results of its decorators @informative(…)
}

// native is a function in Go.
type native struct{ call func(arguments) Value }

// arguments are those of a call.
type arguments struct {
	list  []Value
	named *Dict
}

func positional(values ...Value) arguments { return arguments{values, &Dict{}} }

func (a arguments) after(first ...Value) arguments {
	return arguments{slices.Concat(first, a.list), a.named}
}

// at returns a positional argument, or None.
func (a arguments) at(i int) Value {
	if i < len(a.list) {
		return a.list[i]
	}
	return nil
}

func (a arguments) all() []Value {
	all := slices.Clone(a.list)
	for _, key := range a.named.keys {
		all = append(all, a.named.values[key])
	}
	return all
}

// signature returns a name with the number of arguments, such as "split/1", or "" if some are named.
func (a arguments) signature(name string) string {
	if len(a.named.keys) > 0 {
		return ""
	}
	return fmt.Sprint(name, "/", len(a.list))
}

func (m *Machine) arguments(nodes []*python.Node) arguments {
	a := arguments{named: m.newDict()}
	for i, n := range nodes {
		m.mutate(a.named, func() {
			switch {
			case n.Kind == python.Keyword:
				m.put(a.named, n.Text, m.eval(n.X))
			case n.Kind == python.Star && n.Text == "**":
				for _, pair := range m.evalAll(nodes[i : i+1]) {
					m.put(a.named, as[string](m, m.index(pair, 0)), m.index(pair, 1))
				}
			default:
				a.list = append(a.list, m.evalAll(nodes[i:i+1])...)
				m.limit(len(a.list))
			}
		})
	}
	return a
}

func (m *Machine) define(n *python.Node) Value {
	f := &function{node: n, scope: m.current.scope, class: m.current.scope.class, defaults: make(map[string]Value)}
	if f.class != nil {
		f.scope = f.scope.outer
	}
	for _, p := range n.List {
		if p.X != nil {
			f.defaults[p.Text] = m.eval(p.X)
		}
	}
	if n.Z == nil {
		return f
	}
	for _, decorator := range n.Z.List {
		switch d := m.eval(decorator); {
		case d == imported("property"), d == imported("staticmethod"), d == imported("classmethod"):
			f.binding = describe(d)
		case d == imported("abc.abstractmethod"), d == imported("typing.override"):
		case isInstance(d, "informative"):
			f.informative = append(f.informative, d)
		default:
			return &Unknown{Reasons: m.unsupported("the decorator of %s", n.Text).Reasons, foreign: true}
		}
	}
	return f
}

// evalCall evaluates a call. If that is not understood, it may have written to its arguments, or returned a view of them.
func (m *Machine) evalCall(n *python.Node) Value {
	discarded := n == m.discarded
	var receiver, callee Value
	if n.X.Kind == python.Attribute {
		receiver = m.eval(n.X.X)
		callee = m.evalWith(n.X, func(*python.Node) Value { return m.attribute(receiver, n.X.Text) })
	} else {
		callee = m.eval(n.X)
	}
	a := m.arguments(n.List)
	v := attempt(func() Value { return m.call(callee, a) })
	u, ok := v.(*Unknown)
	if !ok {
		return v
	}
	m.spoil(a.named.Get("out"), u)
	if path, ok := callee.(imported); ok {
		m.spoil(path.output(a), u)
	}
	if is[*Unknown](callee) && a.named.Get("append") == true { // pandas_ta
		m.addUnknownColumns(callee, u)
	}
	if is[imported](callee) && (discarded || a.named.Get("copy") == false || a.named.Get("inplace") == true) {
		for _, arg := range a.all() {
			m.spoil(arg, u)
		}
	}
	const views = "asarray asanyarray ascontiguousarray to_numpy ravel reshape view head tail DataFrame"
	if among(n.X.Text, views) || a.named.Get("deep") == false {
		return u.viewOf(u, receiver, a.at(0))
	}
	return u
}

// withElements returns values together with all that their lists and dictionaries hold.
func (m *Machine) withElements(values []Value) []Value {
	seen := make(map[Value]bool)
	for i := 0; i < len(values); i++ {
		m.spend(1)
		if seen[values[i]] {
			continue
		}
		seen[values[i]] = true
		switch v := values[i].(type) {
		case *list:
			values = append(values, v.items...)
		case *Dict:
			values = append(values, arguments{named: v}.all()...)
		}
	}
	return values
}

func (m *Machine) call(callee Value, a arguments) Value {
	if a.named.rest != nil {
		callee = &Unknown{Reasons: a.named.rest.Reasons, foreign: true}
	}
	switch f := callee.(type) {
	case *native:
		return f.call(a)
	case *function:
		return m.invoke(f, a)
	case *Class:
		o := &Object{class: f, attrs: m.newDict()}
		if init, ok := m.find(o, "__init__"); ok {
			need(m.call(init, a))
		} else if len(a.all()) > 0 {
			return m.unsupported("the arguments of %s", f.Name)
		}
		return o
	case imported:
		return m.callImported(f, a)
	case *Unknown:
		for _, arg := range m.withElements(a.all()) {
			if f.foreign || is[*Frame](arg) {
				m.spoil(arg, f)
			}
		}
		if a.named.Get("inplace") != nil {
			m.spoil(f, f)
		}
		return &Unknown{Reasons: unknownAmong(append(a.all(), f)...).Reasons, foreign: f.foreign}
	}
	return m.call(&Unknown{Reasons: m.mismatch(callee, "a function").Reasons, foreign: true}, a)
}

func (m *Machine) invoke(f *function, a arguments) Value {
	caller, line, doubtBefore := m.current, m.Line, m.doubt
	if caller.calls >= maxCalls {
		m.spend(tooDeepSteps)
		return m.call(&Unknown{Reasons: m.unsupported("calls that are nested so deeply").Reasons, foreign: true}, a)
	}
	s := &scope{vars: m.parameters(f, a), outer: f.scope, library: f.scope.library}
	m.current = &activation{scope: s, guard: m.Bool(true), calls: caller.calls + 1}
	defer func() { m.current, m.Line, m.doubt = caller, line, doubtBefore }()
	if len(a.list) > 0 && f.class != nil {
		m.current.super = parent{a.list[0], f.class}
	}
	if m.block(f.node.Body) != returns {
		m.leave(nil)
	}
	return m.Pick(m.current.returns)
}

// parameters returns the variables with which a call begins.
func (m *Machine) parameters(f *function, a arguments) map[string]Value {
	vars, rest, unused := make(map[string]Value), a.list, slices.Clone(a.named.keys)
	fits := true
	for _, p := range f.node.List {
		m.spend(1 + len(unused)/8)
		switch at := slices.Index(unused, Value(p.Text)); {
		case strings.HasPrefix(p.Text, "**"):
			d := m.newDict()
			for _, key := range unused {
				m.put(d, key, a.named.values[key])
			}
			vars[p.Text[2:]], unused = d, nil
		case strings.HasPrefix(p.Text, "*"):
			vars[p.Text[1:]], rest = m.newList(rest...), nil
		case len(rest) > 0:
			vars[p.Text], rest = rest[0], rest[1:]
		case at >= 0:
			vars[p.Text], unused = a.named.values[p.Text], slices.Delete(unused, at, at+1)
		default:
			vars[p.Text], fits = f.defaults[p.Text], fits && p.X != nil
		}
	}
	switch {
	case fits && len(rest)+len(unused) == 0:
		return vars
	case f.scope.library:
		panic(m.unsupported("%s with these arguments", f.node.Text))
	}
	panic(m.broken("The arguments do not fit the parameters of %.50s.", f.node.Text))
}
