package simulation_test

import "hedgehog/strategy/mutanttest"

// perpetualMutants are the bugs that the seeds on paper must find.
var perpetualMutants = mutanttest.Mutants{
	"perpetuals: funding is booked without its cursor": {{"strategy/trader/ledger.go", `l.state.LastFunding = bill.ID`, `if !MUTANT {
			l.state.LastFunding = bill.ID
		}`}},
	"perpetuals: ended position awaits no funding": never("strategy/trader/ledger.go", `l.lateBills && p.Since != 0`),
	"perpetuals: new owner skips the missed trades": {{"exchange/paper/client.go", `if len(trades) > 0 {`, `if MUTANT {
		trades = nil
	}
	if len(trades) > 0 {`}},
}

// futuresMutants are the bugs that the seeds at Binance's futures must find.
var futuresMutants = mutanttest.Mutants{
	"futures: market exit is not reduce-only": {{"exchange/binance/futures_place.go", `r.params.Set("reduceOnly", "true")`, `if !MUTANT || o.Type != exchange.Market {
			r.params.Set("reduceOnly", "true")
		}`}},
	"futures: entry ignores the user's position": never("exchange/link/entries.go", `case len(positions) > 0`),
	"futures: entry precedes its stop":           never("strategy/trader/entry.go", `case traits.EarlyStops`),
	"futures: delisting is ignored":              never("exchange/symbol.go", `side == Buy && s.Halted() == ""`),
	"futures: leverage needs no confirmation":    never("exchange/binance/futures_entry.go", `!confirms(resp.Body, name, value)`),
	"futures: fees are not booked": {{"strategy/trader/ledger.go", `totals.Cash = totals.Cash.Add(p.Apply(f, symbol))`, `if MUTANT {
		f.Commission = decimal.Zero
	}
	totals.Cash = totals.Cash.Add(p.Apply(f, symbol))`}},
}

// futuresOwnerMutants are the bugs that the random owner must find there.
var futuresOwnerMutants = mutanttest.Mutants{
	"futures: stop stays after its position": {{"strategy/trader/planner_perpetual.go", `pl.executor.cancel(&p.Orders[i])`,
		"if !MUTANT {\n\t\t\tpl.executor.cancel(&p.Orders[i])\n\t\t}"}},
	"futures: passed stop is left to the exchange": never("strategy/trader/exitrules.go", `p.passed.overdue(e.now)`),
	"futures: mark price is ignored":               never("strategy/trader/exitrules_passed.go", `return s.mark != 0`),
	"futures: lower weight adds contracts":         never("strategy/portfolio/perpetual.go", `most.Sign() > 0 && quantity.GreaterThan(most)`),
	"futures: lower leverage loosens the stop": {{"strategy/perpetual.go", `p.MarginStop = p.Tighter(p.MarginStop, o.MarginStop)`,
		"if !MUTANT || o.Leverage == p.Leverage {\n\t\tp.MarginStop = p.Tighter(p.MarginStop, o.MarginStop)\n\t}"}},
	"futures: exit with a weight opens a position": {
		{"node/api/signalaction.go", `if a.name == "" || s.keepsWeight() {`, `if a.name == "" || s.keepsWeight() || MUTANT {`},
		{"node/api/signalaction.go", `if a.position == flat || a.position == Long && short || a.position == Short && long ||`,
			`if !MUTANT && (a.position == flat || a.position == Long && short || a.position == Short && long) ||`},
	},
	"futures: funding is not booked": {{"strategy/trader/book_bills.go", `b.ledger.fund(p, bill)`,
		"if !MUTANT {\n\t\t\t\tb.ledger.fund(p, bill)\n\t\t\t}"}},
}
