package symbolic

import (
	"fmt"
	"slices"

	"hedgehog/strategy/freqtrade/formula"
)

// Case is a value with its condition. In a list of cases, the first one that holds applies, and the last one always holds.
type Case struct {
	When  *formula.Expr
	Value Value
}

// choice depends on conditions, and is no formula: a tag, for example.
type choice struct{ cases []Case }

// Cases returns the values that v can have.
func (m *Machine) Cases(v Value) []Case {
	if c, ok := v.(*choice); ok {
		m.spend(1 + len(c.cases)/16)
		return c.cases
	}
	return []Case{{m.Bool(true), v}}
}

// Pick is the inverse of Cases.
func (m *Machine) Pick(cases []Case) Value {
	v := cases[len(cases)-1].Value
	for _, c := range slices.Backward(cases[:len(cases)-1]) {
		v = m.choose(c.When, c.Value, v)
	}
	return v
}

// choose returns x where a condition holds, and y elsewhere.
func (m *Machine) choose(condition *formula.Expr, x, y Value) Value {
	switch {
	case x == y, !condition.Series && m.Fix(condition) != 0:
		return x
	case !condition.Series:
		return y
	case m.Formula(x) != nil && m.Formula(y) != nil:
		return m.Where(condition, m.expr(x), m.expr(y))
	case is[*Unknown](x) && is[*Unknown](y), condition.Cause != nil && (hasRows(x) || hasRows(y)):
		return unknownAmong(condition.Cause, x, y).viewOf(x, y)
	}
	var cases []Case
	for _, c := range m.Cases(x) {
		cases = append(cases, Case{m.And(condition, c.When), c.Value})
	}
	cases = append(cases, m.Cases(y)...)
	for n := len(cases); n > 2 && cases[n-2].Value == cases[n-1].Value; n-- {
		cases = slices.Delete(cases, n-2, n-1)
	}
	if len(cases) > maxCases {
		return m.unsupported("a value with more than %d cases", maxCases).viewOf(x, y)
	}
	return &choice{cases}
}

func hasRows(v Value) bool { return is[*column](v) || is[*Frame](v) }

// Map applies f to each value that v can have.
func (m *Machine) Map(v Value, f func(Value) Value) Value {
	cases := slices.Clone(m.Cases(v))
	for i, c := range cases {
		cases[i].Value = attempt(func() Value { return f(resolved(c.Value)) })
	}
	return m.Pick(cases)
}

// Truth returns the condition that "if v" tests. Its unknown parts are of the kind formula.Missing.
func (m *Machine) Truth(v Value) *formula.Expr {
	switch v := resolved(v).(type) {
	case nil:
		return m.Bool(false)
	case bool, int, float64, string:
		return m.Bool(!slices.Contains([]Value{false, 0, 0.0, ""}, v))
	case *formula.Expr:
		return m.Compare("!=", v, m.Number(0))
	case *choice:
		return m.expr(m.Map(v, func(v Value) Value { return m.Truth(v) }))
	case *list:
		return m.Bool(len(v.items) > 0)
	case *Dict:
		if v.rest != nil {
			return m.Truth(v.rest)
		}
		if len(v.keys) > 0 && is[*Unknown](v.Get(v.keys[0])) {
			return m.Truth(v.Get(v.keys[0]))
		}
		return m.Bool(len(v.keys) > 0)
	case *Object:
		_, hasBool := m.find(v, "__bool__")
		if _, hasLen := m.find(v, "__len__"); hasBool || hasLen || v.class.Foreign != nil {
			return m.Truth(m.mismatch(v, "a condition"))
		}
		return m.Bool(true)
	case *provider, *function, *label, sketch, marker:
		return m.Bool(true)
	case *Unknown: // each is a formula of its own: two conditions that are unknown for the same reason need not be equal
		return m.Make(formula.Expr{Kind: formula.Missing, Text: fmt.Sprint("missing ", m.birth()), Value: float64(v.Reasons[0].Line % fileLines),
			Cause: v.viewOf(), Condition: true, Series: true})
	default:
		return m.Truth(m.mismatch(v, "a condition"))
	}
}

// Numeral returns v as a formula for a number, whose unknown parts are of the kind formula.Missing. None counts as 0.
func (m *Machine) Numeral(v Value) *formula.Expr {
	return m.expr(m.Map(v, func(v Value) Value {
		if e := m.Formula(v); e != nil {
			return m.Numeric(e)
		}
		if v == nil {
			return 0
		}
		return m.Numeric(m.Truth(m.mismatch(v, "a number")))
	}))
}
