package symbolic

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"hedgehog/strategy/freqtrade/formula"
)

// Value is a value of Python: nil, a bool, an int, a float64, a string, or a type of this package. A *formula.Expr is a single
// number or condition that depends on parameters or on the present candle. All values are comparable.
type Value = any

// list is a list, a tuple, a set or an iterator.
type list struct {
	items          []Value
	tuple, set     bool
	iterator, used bool // an iterator is empty after its first use
	born           int
	lost           *Unknown // why its items are no longer known
}

// Dict is a dictionary.
type Dict struct {
	keys   []Value
	values map[Value]Value
	born   int
	rest   *Unknown // why it may have other keys
	unsure *Unknown // why it may lack some of its keys
}

type (
	slice    struct{ from, to, step Value }
	imported string // the dotted path of a module, or of something in it
	marker   string // a value of which only the nature is known; the text describes it
)

const (
	ownPair  marker = "the pair's name"
	rowCount marker = "the number of rows"
	rowIndex marker = "the index of the rows"
)

func (m *Machine) newList(items ...Value) *list {
	m.limit(len(items))
	return &list{items: items, born: m.birth()}
}

func (m *Machine) limit(items int) {
	if items > maxItems {
		panic(m.unsupported("a list or a text with more than %d elements", maxItems))
	}
	m.spend(items / 8)
}

func (m *Machine) changedList(l *list) {
	m.changed(place{container: l}, l.born, func(why *Unknown) { l.lost = why })
}

func (m *Machine) newDict() *Dict { return &Dict{values: make(map[Value]Value), born: m.birth()} }

// Keys returns the keys in their order.
func (d *Dict) Keys() []Value { return d.keys }

// Get returns the value of a key, or nil.
func (d *Dict) Get(key Value) Value {
	v, _ := d.find(key)
	return v
}

func (d *Dict) find(key Value) (Value, bool) {
	v, ok := d.values[key]
	if !ok && d.rest != nil {
		return d.rest, true
	}
	return resolved(v), ok
}

func (m *Machine) put(d *Dict, key, v Value) {
	m.spend(1)
	old, ok := d.values[key]
	if !ok {
		m.spend(keySteps)
		d.keys = append(d.keys, key)
	}
	d.values[key] = v
	m.changed(place{d, key}, d.born, func(why *Unknown) {
		if d.values[key] = why.viewOf(old, v); !ok {
			d.unsure = why
		}
	})
}

func (m *Machine) remove(d *Dict, key Value) {
	m.put(d, key, nil)
	if d.born >= max(m.doubt.since, m.runStart) {
		m.spend(len(d.keys) / 8)
		d.keys = slices.DeleteFunc(slices.Clone(d.keys), func(k Value) bool { return k == key })
		delete(d.values, key)
	} else {
		d.values[key] = m.state()
	}
}

// key returns v as the key of a dictionary.
func (m *Machine) key(d *Dict, v Value) Value {
	v = m.Concrete(v)
	_, isText := v.(string)
	if _, byPair := d.values[ownPair]; v == ownPair && !byPair && len(d.keys) > 0 || isText && byPair {
		panic(m.unknown("Convert it once for each pair, with that pair's values.", "This depends on the pair's name."))
	}
	if f, ok := number(v); ok && f == math.Trunc(f) {
		return int(f)
	}
	if !isPlain(v) && v != ownPair {
		panic(m.mismatch(v, "a key"))
	}
	return v
}

// resolved returns the unknown that an object has become, or else the value itself.
func resolved(v Value) Value {
	switch v := v.(type) {
	case *list:
		if v.lost != nil {
			return v.lost
		}
	case *column:
		if u, ok := v.value.(*Unknown); ok {
			return u.viewOf()
		}
	}
	return v
}

func isPlain(v Value) bool {
	switch v.(type) {
	case nil, bool, int, float64, string:
		return true
	}
	return false
}

func is[T any](v Value) bool {
	_, ok := v.(T)
	return ok
}

// as returns v as a type, or ends the attempt.
func as[T any](m *Machine, v Value) T {
	t, ok := m.Concrete(v).(T)
	if !ok {
		panic(m.mismatch(v, describe(t)))
	}
	return t
}

// mismatch returns the reason why v cannot serve as something.
func (m *Machine) mismatch(v Value, want string) *Unknown {
	for _, c := range m.Cases(v) {
		if u := unknownAmong(c.Value, c.When.Cause); u != nil {
			return u
		}
	}
	if v == rowCount || v == rowIndex {
		return m.unknown(useScan, "This works on the rows one by one.")
	}
	return m.unsupported("%s as %s", describe(v), want)
}

func describe(v Value) string {
	switch v := v.(type) {
	case nil:
		return "None"
	case bool, float64:
		return "a number"
	case int:
		return "a whole number"
	case string, *label:
		return "a text"
	case *formula.Expr, *choice, sketch:
		return "a changing value"
	case *list:
		return "a list"
	case *Dict:
		return "a dictionary"
	case *column:
		return "a column"
	case *Frame:
		return "a dataframe"
	case moment:
		return "a time"
	case imported:
		return string(v)
	case marker:
		return string(v)
	}
	return "an object"
}

func number(v Value) (float64, bool) {
	switch v := v.(type) {
	case bool:
		if v {
			return 1, true
		}
		return 0, true
	case int:
		return float64(v), true
	case float64:
		return v, true
	}
	return 0, false
}

// Concrete returns the present value of what depends only on parameters, and fixes these. Other values stay as they are.
func (m *Machine) Concrete(v Value) Value {
	switch v := v.(type) {
	case *label:
		m.fixAll(v.params)
		return v.text
	case *formula.Expr:
		if !v.Series {
			m.Fix(v)
			return present(v)
		}
	}
	return resolved(v)
}

func (m *Machine) fixAll(params []*formula.Expr) {
	for _, p := range params {
		m.Fix(p)
	}
}

func present(e *formula.Expr) Value {
	switch {
	case e.Condition:
		return e.Value != 0
	case e.Whole && math.Abs(e.Value) <= maxNumber:
		return int(e.Value)
	}
	return e.Value
}

// maxNumber is the greatest number that scripts accept.
const maxNumber = 1e15

// Formula returns a number or a condition as a formula, and nil for other values.
func (m *Machine) Formula(v Value) *formula.Expr {
	if holds, ok := v.(bool); ok {
		return m.Bool(holds)
	}
	if f, ok := number(v); ok && !(math.Abs(f) > maxNumber) {
		return m.Number(f)
	}
	e, _ := v.(*formula.Expr)
	return e
}

func (m *Machine) expr(v Value) *formula.Expr {
	e := m.Formula(v)
	if e == nil {
		panic(m.mismatch(v, "a number in a formula"))
	}
	return e
}

// items returns what a loop over v gets.
func (m *Machine) items(v Value) (items []Value) {
	switch v := m.Concrete(v).(type) {
	case *list:
		items = v.items
	case *Frame:
		return m.items(v.columns)
	case *Dict:
		if why := cmp.Or(v.rest, v.unsure); why != nil {
			panic(why)
		}
		items = v.keys
	case string:
		for _, r := range v {
			items = append(items, string(r))
		}
	case *column:
		panic(m.mismatch(rowIndex, ""))
	default:
		panic(m.mismatch(v, "a list"))
	}
	m.spend(len(items) / 4)
	return slices.Clone(items)
}

// Items returns the elements of a list or the keys of a dictionary, and whether they are known.
func (m *Machine) Items(v Value) ([]Value, bool) {
	items, ok := attempt(func() Value { return m.items(v) }).([]Value)
	return items, ok
}

// FromJSON converts what encoding/json has decoded.
func (m *Machine) FromJSON(v any) Value {
	switch v := v.(type) {
	case float64:
		return present(m.Number(v))
	case []any:
		l := m.newList()
		for _, item := range v {
			l.items = append(l.items, m.FromJSON(item))
		}
		return l
	case map[string]any:
		d := m.newDict()
		for _, key := range slices.Sorted(maps.Keys(v)) {
			m.put(d, key, m.FromJSON(v[key]))
		}
		return d
	}
	if !isPlain(v) {
		return m.unsupported("a setting of the type %T", v)
	}
	return v
}
