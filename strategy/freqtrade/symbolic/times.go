package symbolic

import "hedgehog/strategy/freqtrade/formula"

// moment is a time or a duration in minutes: nows × the close of the present candle + ages × the position's age + offset. A
// difference of two times has no nows, and is a number.
type moment struct {
	nows, ages int
	offset     Value
	stamp      bool // it is a number of seconds, from timestamp()
}

func (m *Machine) timeOperator(op string, x, y Value) Value {
	a, b := as[moment](m, x), as[moment](m, y)
	_, compares := formula.Holds(op, 0, 0)
	switch {
	case op == "+":
		return moment{a.nows + b.nows, a.ages + b.ages, m.binary(op, a.offset, b.offset), false}
	case op == "-":
		difference := moment{a.nows - b.nows, a.ages - b.ages, m.binary(op, a.offset, b.offset), false}
		if a.stamp {
			return m.binary("*", m.duration(difference), 60)
		}
		return difference
	case compares && a.nows == b.nows && a.ages >= b.ages:
		return m.binary(op, m.duration(moment{ages: a.ages - b.ages, offset: 0}), m.binary("-", b.offset, a.offset))
	case compares && a.nows == b.nows:
		return m.binary(op, m.binary("-", a.offset, b.offset), m.duration(moment{ages: b.ages - a.ages, offset: 0}))
	}
	return m.binary(op, m.duration(a), m.duration(b))
}

// duration returns a number of minutes.
func (m *Machine) duration(d moment) Value {
	switch {
	case d.nows != 0:
		panic(m.unsupported("a date as a number"))
	case d.ages == 0:
		return d.offset
	}
	return m.binary("+", m.binary("*", d.ages, m.MinutesHeld()), d.offset)
}

// calendar returns the hour or the weekday of the present time, or of the date of a candle, which is when it opens.
func (m *Machine) calendar(t moment, part string) Value {
	e := m.Make(formula.Expr{Kind: formula.Atom, Text: part, Series: true, Whole: true, Minutes: m.Minutes})
	switch t {
	case moment{nows: 1, offset: 0}:
		return e
	case moment{nows: 1, offset: -m.Minutes}:
		return m.Shift(e, m.Number(1))
	}
	return m.unsupported("the %s of this time", part)
}

// Position returns a series of the open position, such as "entry".
func (m *Machine) Position(name string) *formula.Expr {
	return m.Make(formula.Expr{Kind: formula.Atom, Text: "position." + name, Series: true, Position: true, Minutes: m.Minutes,
		Positive: name != "age", Whole: name == "age"})
}

// MinutesHeld returns the age of the open position.
func (m *Machine) MinutesHeld() *formula.Expr {
	return m.Arithmetic("*", m.Position("age"), m.Number(float64(m.Minutes))).Suggest("minutes_held", formula.Final)
}
