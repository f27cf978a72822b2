package symbolic

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"hedgehog/strategy/freqtrade/python"
)

// Class is a class in Python.
type Class struct {
	Name     string
	Line     int
	Strategy bool     // it inherits from IStrategy, or has a method that populates the dataframe
	Foreign  *Unknown // why some of its behaviour is not known

	attrs   *Dict
	lines   map[string]int // of its attributes
	order   []*Class       // in which attributes are searched, beginning with itself
	library bool
}

// Object is an instance of a Class.
type Object struct {
	class *Class
	attrs *Dict
}

// parent is the result of super().
type parent struct {
	self  Value
	after *Class
}

func isInstance(v Value, class string) bool {
	o, ok := v.(*Object)
	return ok && o.class.library && o.class.Name == class
}

func (m *Machine) defineClass(n *python.Node) *Class {
	a, outer := m.current, m.current.scope
	c := &Class{Name: n.Text, Line: n.Line, attrs: m.newDict(), lines: make(map[string]int), library: outer.library}
	c.order = []*Class{c}
	for _, base := range slices.Concat(n.List, n.Z.List) {
		m.inherit(c, m.eval(base))
	}
	a.scope = &scope{vars: make(map[string]Value), outer: outer, class: c, library: outer.library}
	m.block(n.Body)
	for _, s := range n.Body {
		c.lines[s.Text] = s.Line
		if s.Kind == python.Assign {
			c.lines[s.List[0].Text] = s.Line
		}
	}
	for _, name := range slices.Sorted(maps.Keys(a.scope.vars)) {
		m.put(c.attrs, name, a.scope.vars[name])
		c.Strategy = c.Strategy || strings.HasPrefix(name, "populate_") && len(n.List) > 0
	}
	a.scope, m.Classes = outer, append(m.Classes, c)
	return c
}

func (m *Machine) inherit(c *Class, base Value) {
	if path, ok := base.(imported); ok {
		base = cmp.Or(m.libraryFunction(path), base)
	}
	if b, ok := base.(*Class); ok {
		m.spend(len(c.order) * len(b.order))
		c.order = append(slices.DeleteFunc(c.order, func(other *Class) bool { return slices.Contains(b.order, other) }), b.order...)
		c.Strategy, c.Foreign = c.Strategy || b.Strategy || b.Name == "IStrategy", cmp.Or(c.Foreign, b.Foreign)
	} else if base != imported("object") && base != imported("abc.ABC") {
		c.Foreign = m.unknown("Put its file beside the strategy's, and use hedgehog strategy convert.",
			"The class %.50s builds on %.50s, which was not found.", c.Name, describe(base))
	}
}

// find returns an attribute of an object.
func (m *Machine) find(o *Object, name string) (Value, bool) {
	switch name {
	case "__class__":
		return o.class, true
	case "__dict__":
		return o.attrs, true
	}
	if v, ok := o.attrs.find(name); ok {
		return v, true
	}
	return m.inherited(o, o.class.order, name)
}

// inherited returns an attribute of the first class that has it. self is an object or a class.
func (m *Machine) inherited(self Value, classes []*Class, name string) (Value, bool) {
	for _, c := range classes {
		m.spend(1)
		v, ok := c.attrs.find(name)
		if !ok {
			continue
		}
		m.trace(c, name)
		switch f, isFunction := v.(*function); {
		case !isFunction, f.binding == "staticmethod", is[*Class](self) && f.binding != "classmethod":
			return v, true
		case f.binding == "property":
			return attempt(func() Value { return m.invoke(f, positional(self)) }), true
		default:
			if o, isObject := self.(*Object); isObject && f.binding == "classmethod" {
				self = o.class
			}
			return &native{func(a arguments) Value { return m.invoke(f, a.after(self)) }}, true
		}
	}
	return nil, false
}

// attribute returns v.name.
func (m *Machine) attribute(v Value, name string) Value {
	var found Value
	var ok bool
	var owner string
	switch v := resolved(v).(type) {
	case *Unknown:
		if mutates(name) {
			m.spoil(v, v)
		}
		if actsOnOrders(name) {
			return m.foreign(name)
		}
		return v
	case imported:
		m.limit(len(v))
		return m.imported(string(v) + "." + name)
	case *Object:
		found, ok = m.find(v, name)
		if owner = v.class.Name; !ok && among(owner, "Rolling Exponential Resampler") {
			return m.unsupported("the method %s of a window", name)
		}
	case *Class:
		if owner = v.Name; v.Foreign == nil {
			found, ok = m.inherited(v, v.order, name)
		}
	case parent:
		order := as[*Object](m, v.self).class.order
		found, ok = m.inherited(v.self, order[slices.Index(order, v.after)+1:], name)
		owner = "super()"
	case *provider:
		return m.provided(name)
	default:
		return m.member(v, name)
	}
	if ok {
		return found
	}
	return m.foreign(owner + "." + name)
}

// member returns an attribute of a value whose type is built in.
func (m *Machine) member(v Value, name string) Value {
	class := ""
	switch v := v.(type) {
	case *Frame:
		if class = "DataFrame"; v.columns.values[name] != nil {
			return m.getColumn(v, name)
		}
	case row:
		if class = "Row"; v.frame.columns.values[name] != nil {
			return m.index(v, name)
		}
	case *column:
		if name == "name" && v.name != "" {
			return v.name
		}
		if class = "Series"; is[moment](v.value) {
			return m.elementwise(func(x ...Value) Value { return m.member(x[0], name) }, v)
		}
	case tail:
		if among(name, "min max mean sum std") {
			return m.summary(v, name)
		}
	case moment:
		class = "Time"
	case *Dict:
		class = "Dictionary"
	case *list:
		class = "List"
	case *choice:
		if !mutates(name) {
			return &native{func(a arguments) Value {
				return m.Map(v, func(v Value) Value { return m.call(m.attribute(v, name), a) })
			}}
		}
	case string, *label:
		return &native{func(a arguments) Value { return m.textMethod(as[string](m, v), name, a) }}
	}
	if hasRows(v) && slices.Contains([]string{"loc", "at", "iloc", "iat"}, name) {
		return &locator{of: v, positional: name[0] == 'i'}
	}
	if c, ok := m.library.vars[class].(*Class); ok {
		if found, ok := m.inherited(v, c.order, name); ok {
			return m.guarded(v, name, found)
		}
	}
	return m.missingMember(v, name)
}

// guarded gives a method of a built-in type the argument inplace, and makes its object unknown if a change fails.
func (m *Machine) guarded(object Value, name string, member Value) Value {
	method, ok := member.(*native)
	if !ok {
		return member
	}
	return &native{func(a arguments) Value {
		inPlace := m.Truth(a.named.Get("inplace"))
		if a.named.Get("inplace") != nil {
			m.remove(a.named, "inplace")
		}
		v := attempt(func() Value { return method.call(a) })
		if !inPlace.Is(false) {
			m.mutate(object, func() { m.replace(object, m.choose(inPlace, v, object)) })
			return nil
		}
		if u := unknownAmong(v); u != nil && mutates(name) {
			m.spoil(object, u)
		}
		return v
	}}
}

func among(word, words string) bool {
	for other := range strings.FieldsSeq(words) {
		if other == word {
			return true
		}
	}
	return false
}

// mutates reports whether a method of Python, numpy or pandas changes its object.
func mutates(method string) bool {
	return strings.HasPrefix(method, "__") || among(method, "append extend insert update pop popitem remove discard clear sort reverse setdefault fill put")
}

func (m *Machine) missingMember(v Value, name string) Value {
	u := m.unsupported("the attribute %s of %s", name, describe(v))
	switch f, isFrame := v.(*Frame); {
	case hasRows(v) && among(name, "max min mean median std var sum quantile rank idxmax idxmin nlargest nsmallest bfill backfill interpolate any all"):
		u = m.wholeColumn(name)
	case among(name, "iterrows itertuples cumsum cumprod cummax cummin expanding"):
		u = m.unknown(useScan, "The method %s goes through all rows.", name)
	case isFrame && name == "ta": // pandas_ta can append columns
		f.columns.rest = u
	}
	if mutates(name) || is[*list](v) && name != "index" {
		m.spoil(v, u)
	}
	return u.viewOf(v)
}

func (m *Machine) wholeColumn(name string) *Unknown {
	if m.callback {
		return m.unknown("Use a window of a fixed length, such as ta.max(x, 200).", "%s reads a whole column.", name)
	}
	return m.unknown(lookAhead, "%s reads the whole column, including later candles.", name)
}
