package report

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// maxMarks is the maximum number of marks in a chart: several for each pixel column.
const maxMarks = 4000

// Marks collects the fills of a run for a chart. Up to 4000 fills, each has its own mark. After that, a mark
// stands for all buys or all sells within a time step, at their average price. The step doubles whenever
// there are more than 4000 marks. The zero value is empty and ready to use.
type Marks struct {
	marks []mark
	fills int
	step  exchange.Micros // 0 while each fill has its own mark
}

type mark struct {
	time     exchange.Micros // of the fill, or the start of the step
	side     exchange.Side
	quantity decimal.Decimal
	value    decimal.Decimal // Σ price × quantity
}

func (m *mark) price() decimal.Decimal { return m.value.DivRound(m.quantity, 2*exchange.UnitPlaces) }

// Add adds a fill. Calls must be in the order of time.
func (m *Marks) Add(f exchange.Fill) {
	m.fills++
	m.put(mark{f.Time, f.Side, f.Quantity, f.Price.Mul(f.Quantity)})
	for len(m.marks) > maxMarks {
		m.step = max(2*m.step, exchange.Second)
		all := m.marks
		m.marks = all[:0] // safe: put never writes beyond the marks that were already read
		for _, one := range all {
			m.put(one)
		}
	}
}

// put adds a mark, or merges it into the mark of the same side and step.
func (m *Marks) put(next mark) {
	if m.step > 0 {
		next.time -= next.time % m.step
		for i := len(m.marks) - 1; i >= 0 && m.marks[i].time == next.time; i-- {
			if have := &m.marks[i]; have.side == next.side {
				have.quantity, have.value = have.quantity.Add(next.quantity), have.value.Add(next.value)
				return
			}
		}
	}
	m.marks = append(m.marks, next)
}
