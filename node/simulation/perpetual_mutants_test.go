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
	"futures: entry ignores the user's position": never("exchange/binance/futures_entry.go", `case len(positions) > 0`),
	"futures: fees are not booked": {{"strategy/trader/ledger.go", `totals.Cash = totals.Cash.Add(p.Apply(f, symbol))`, `if MUTANT {
		f.Commission = decimal.Zero
	}
	totals.Cash = totals.Cash.Add(p.Apply(f, symbol))`}},
}
