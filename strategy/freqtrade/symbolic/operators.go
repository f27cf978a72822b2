package symbolic

import (
	"math"
	"slices"
	"strings"

	"hedgehog/strategy"
	"hedgehog/strategy/freqtrade/formula"
)

func (m *Machine) unary(op string, v Value) Value {
	switch op {
	case "not":
		return m.Not(m.Truth(v))
	case "-":
		if f, ok := v.(float64); ok && math.IsInf(f, 0) {
			return -f
		}
		if c, ok := v.(*column); !ok || !isCondition(c.value) { // for conditions, it is the same as ~
			return m.binary("*", -1, v)
		}
	case "+":
		return v
	}
	return m.elementwise(func(x ...Value) Value {
		if e := m.expr(x[0]); e.Condition && is[*column](v) {
			return m.Not(e)
		}
		return m.unsupported("~ on anything but a column of conditions")
	}, v)
}

// Apply returns the result of a binary operator of Python.
func (m *Machine) Apply(op string, x, y Value) Value {
	return attempt(func() Value { return m.binary(op, x, y) })
}

func (m *Machine) binary(op string, x, y Value) Value {
	m.spend(1)
	x, y = resolved(x), resolved(y)
	switch {
	case op == "not in":
		return m.Not(m.Truth(m.binary("in", x, y)))
	case op == "is not":
		return m.Not(m.Truth(m.binary("is", x, y)))
	case op != "is" && op != "in" && (is[*column](x) || is[*column](y)):
		return m.elementwise(func(v ...Value) Value { return m.cellOperator(op, v[0], v[1]) }, x, y)
	case op == "&" && (is[*Unknown](x) || is[*Unknown](y)) && (m.Concrete(x) == false || m.Concrete(y) == false):
		return &column{value: false, born: m.birth()}
	}
	need(x, y)
	_, compares := formula.Holds(op, 0, 0)
	switch {
	case len(m.Cases(x))*len(m.Cases(y)) > maxCases:
		return m.unsupported("a value with more than %d cases", maxCases)
	case is[*choice](x):
		return m.Map(x, func(x Value) Value { return m.binary(op, x, y) })
	case is[*choice](y):
		return m.Map(y, func(y Value) Value { return m.binary(op, x, y) })
	case op == "in":
		return m.contains(y, x)
	case op == "is":
		return m.identical(x, y)
	case is[moment](x) || is[moment](y):
		return m.timeOperator(op, x, y)
	case m.Formula(x) != nil && m.Formula(y) != nil:
		return m.numeric(op, x, y)
	case compares:
		return m.compare(op, x, y)
	}
	return m.sequenceOperator(op, x, y)
}

// cellOperator is binary for the values of columns. A draft keeps the known parts of a condition.
func (m *Machine) cellOperator(op string, x, y Value) Value {
	switch {
	case op == "&" || op == "|":
		return m.logical(op, x, y)
	case !isCondition(x) || !isCondition(y):
	case op == "-", op == "+" && (m.expr(x).Text == "shift" || m.expr(y).Text == "shift"):
		return m.unknown("Convert them with astype(int) first.", "The result of %s on these conditions depends on their type in pandas.", op)
	case op == "+" || op == "*": // as in numpy
		return m.logical(map[string]string{"+": "|", "*": "&"}[op], x, y)
	}
	return m.binary(op, x, y)
}

func isCondition(v Value) bool {
	e, ok := v.(*formula.Expr)
	return ok && e.Condition || is[bool](v)
}

func (m *Machine) isInteger(v Value) bool {
	e := m.Formula(v)
	return e != nil && e.Whole && !e.Condition
}

func (m *Machine) logical(op string, x, y Value) Value {
	a, b := m.flag(x), m.flag(y)
	if m.isInteger(x) && m.isInteger(y) {
		return m.Numeric(m.expr(m.logical(op, a, b)))
	}
	if op == "|" {
		return m.Or(a, b)
	}
	for _, side := range []*formula.Expr{a, b} {
		if !side.Series && side.Value == 0 { // a parameter has switched the other side off, which may be unknown
			return m.Concrete(side)
		}
	}
	return m.And(a, b)
}

// flag returns an operand of & or | as a condition.
func (m *Machine) flag(v Value) *formula.Expr {
	switch e := m.Formula(v); {
	case e != nil && e.Condition:
		return e
	case e != nil && m.Among(e, 0, 1):
		return m.Compare("==", e, m.Number(1))
	}
	return m.Truth(m.mismatch(v, "an operand of & or |"))
}

func (m *Machine) numeric(op string, x, y Value) Value {
	a, _ := number(x)
	b, _ := number(y)
	plain := isPlain(x) && isPlain(y) // they keep all their digits
	switch holds, compares := formula.Holds(op, a, b); {
	case op == "&" || op == "|":
		return m.logical(op, x, y)
	case compares && plain:
		return holds
	case compares:
		return m.Compare(op, m.expr(x), m.expr(y))
	case plain && b == 0 && among(op, "/ // %"):
		return m.unsupported("a division by zero")
	case op == "//" && plain: // the quotient may have been rounded up to a whole number
		return m.function("floor", math.Round((a-formula.Compute("%", a, b))/b))
	case op == "//":
		return m.function("floor", m.numeric("/", x, y))
	case op == "**":
		return m.power(m.expr(x), m.expr(y))
	case !among(op, "+ - * / % min max"):
		return m.unsupported("the operator %s", op)
	case !plain:
		return m.Arithmetic(op, m.expr(x), m.expr(y))
	}
	return present(&formula.Expr{Value: formula.Compute(op, a, b), Whole: op != "/" && !is[float64](x) && !is[float64](y)})
}

func (m *Machine) power(x, y *formula.Expr) Value {
	switch {
	case !x.Series && !y.Series:
		return present(m.Number(math.Pow(m.Fix(x), m.Fix(y))))
	case y == m.Number(0.5):
		return m.function("sqrt", x)
	case !y.Series && y.Whole && m.Fix(y) >= 1 && y.Value <= 8:
		product := x
		for range int(y.Value) - 1 {
			product = m.Arithmetic("*", product, x)
		}
		return product
	case x.Positive:
		return m.function("exp", m.binary("*", y, m.function("ln", x)))
	}
	return m.unsupported("this power of a number that may be negative")
}

func (m *Machine) identical(x, y Value) Value {
	if y == nil && !is[imported](x) {
		return x == nil
	}
	if x = m.Concrete(x); is[bool](y) && isPlain(x) {
		return x == y
	}
	return m.mismatch(x, `an operand of "is"`)
}

// compare compares values that are not both numbers.
func (m *Machine) compare(op string, x, y Value) Value {
	x, y = m.Concrete(x), m.Concrete(y)
	if n, ok := number(y); ok && x == rowCount && n < strategy.FullWindow { // a check for enough candles, which the warm-up replaces
		holds, _ := formula.Holds(op, strategy.FullWindow, n)
		return holds
	}
	known := func(v Value) bool { return isPlain(v) || is[*formula.Expr](v) }
	s, sketched := x.(sketch)
	switch text, isText := y.(string); {
	case op != "==" && op != "!=":
	case known(x) && known(y), x == ownPair && y == ownPair, y == nil && !is[imported](x),
		sketched && isText && !strings.HasPrefix(text, s.prefix):
		return (x == y) == (op == "==")
	}
	return m.unsupported("the comparison of %s with %s", describe(x), describe(y))
}

func (m *Machine) contains(container, v Value) Value {
	switch c := m.Concrete(container).(type) {
	case string:
		m.limit(len(c))
		return strings.Contains(c, as[string](m, v))
	case row:
		return m.contains(c.frame, v)
	case *Frame:
		return m.contains(c.columns, v)
	case *Dict:
		found, ok := c.find(m.key(c, v))
		need(found)
		return ok
	}
	found := m.Bool(false)
	for _, item := range m.items(container) {
		if item != v && (is[string](v) && isPlain(item) || is[int](v) && is[int](item)) { // saves steps in long lists
			continue
		}
		found = m.Or(found, m.Truth(m.binary("==", v, item)))
	}
	return found
}

func (m *Machine) sequenceOperator(op string, x, y Value) Value {
	switch l, isList := x.(*list); {
	case op == "+" && isText(x) && isText(y):
		return m.concat(x, y)
	case op == "%" && is[string](x):
		return m.percent(as[string](m, x), y)
	case op == "+" && isList:
		return m.newList(slices.Concat(l.items, as[*list](m, y).items)...)
	case op == "*" && isList:
		times := min(max(as[int](m, y), 0), maxItems+1)
		m.limit(times * len(l.items))
		return m.newList(slices.Repeat(l.items, times)...)
	case x == rowCount || y == rowCount:
		return m.mismatch(rowCount, "")
	}
	return m.unsupported("%s %s %s", describe(x), op, describe(y))
}
