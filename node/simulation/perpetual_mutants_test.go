package simulation_test

import "hedgehog/strategy/mutanttest"

// perpetualMutants are the bugs that -perpetuals must find.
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
