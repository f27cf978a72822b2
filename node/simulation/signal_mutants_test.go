package simulation_test

import "hedgehog/strategy/mutanttest"

// signalMutants are found with -signals. Between them, they violate executed-once, signal-ends, within-cash and stays-out.
var signalMutants = mutanttest.Mutants{
	"signals: repetition is carried out": {{"storage/replicated/signals.go",
		`	case repeated:
`,
		`	case repeated && !MUTANT:
`}},
	"signals: task is an amount, not a target": {{"strategy/portfolio/strategy.go",
		`		o.Spend = in.Cash.Sub(task.Cash)
`,
		`		o.Spend = in.Cash.Sub(task.Cash)
		if MUTANT && p != nil && p.Last(exchange.Buy, o.Leg-1).Done() && in.Event.Kind == strategy.OrderDone && o.Leg%2 == 1 {
			o.Spend = p.Last(exchange.Buy, o.Leg-1).Spend
		}
`}, {"strategy/risk/rules.go",
		`	case r.Tasks && at.book.Cash`,
		`	case r.Tasks && !MUTANT && at.book.Cash`}},
	"signals: progress without an order is not committed": {{"strategy/trader/ledger.go",
		`l.state.Progress, l.changed = progress, true`,
		`l.state.Progress, l.changed = progress, l.changed || !MUTANT`}},
	"signals: purchases count on sales": {{"strategy/portfolio/advance.go",
		`		if total.GreaterThan(cash) {`,
		`		if total.GreaterThan(cash) && !MUTANT {`}},
	"signals: exit leaves the weight": {{"strategy/portfolio/signal.go",
		`			s.exit(step.Symbol, step.Time, books)
`,
		`			if !MUTANT {
				s.exit(step.Symbol, step.Time, books)
			}
`}},
	"signals: earlier signal undoes an exit": {{"strategy/portfolio/signal.go",
		`return r.Time < m.Time ||`,
		`return r.Time < m.Time && !MUTANT ||`}},
}

// chartMutants are found with -chart. They violate follows-chart, stop-of-trade and the rules for deals.
var chartMutants = mutanttest.Mutants{
	"chart: the last arrival decides": {{"strategy/portfolio/link.go",
		`	if len(ends) == 1 {
`,
		`	if MUTANT {
		return links[len(links)-1].To
	}
	if len(ends) == 1 {
`}},
	"chart: a late entry begins a deal": {{"strategy/gate/receive.go",
		`	case r.sent != 0 && r.sent < s.member(r.symbol).Time:
`,
		`	case r.sent != 0 && r.sent < s.member(r.symbol).Time && !(MUTANT && enters):
`}},
	"chart: new trade keeps the old stop": {{"strategy/portfolio/link.go",
		`	m, former := s.Members[symbol], s.replacedWeight(symbol, h.weight, books)
`,
		`	begins = begins && !MUTANT
	m, former := s.Members[symbol], s.replacedWeight(symbol, h.weight, books)
`}},
}
