package simulation_test

import (
	"fmt"
	"maps"
	"slices"

	"hedgehog/exchange/sim"
	"hedgehog/exchange/sim/binanceserver"
)

// matrixBudget gives each of three entries 5 coins at 100.
const matrixBudget = 300.75

// ladderRows returns the rows of -deals, each long and short. Before the faults, a deal has added once, at 97.9, so its average is
// near 99. Its last safety order is below 96, and its sale near 104.
func ladderRows() (rows []protection) {
	reachesTarget := func(f *facts) bool { return f.price >= 1.055*f.average }
	for _, p := range []protection{
		{name: "deal stop-loss", settings: wideStop, later: tightenStop, prices: pricePath{trigger: 93}, due: belowStop, rests: true},
		{name: "deal margin stop", prices: pricePath{trigger: 88}, due: func(f *facts) bool { return f.price <= 88 }, rests: true},
		{name: "deal stop after an addition", prices: pricePath{atClose: 95.9, trigger: 87}, rests: true,
			due: func(f *facts) bool { return f.price <= 87 }},
		{name: "deal sale", prices: pricePath{trigger: 106}, due: reachesTarget, rests: true, reopens: true},
		{name: "deal trail", deal: fields{"trail": "0.03"}, prices: pricePath{atClose: 110, afterClose: 108, trigger: 103}, reopens: true,
			due: func(f *facts) bool {
				if f.stopped { // a stopped deal sells at its target instead
					return reachesTarget(f)
				}
				return f.high >= 110 && f.price <= 0.97*f.high
			}},
		{name: "deal take-profit", settings: fields{"take_profit_table": "0s=0.03"}, prices: pricePath{trigger: 103},
			due: func(f *facts) bool { return f.price >= 1.03*f.average }},
		{name: "deal close", command: (*cell).closePosition, due: commanded, reopens: true},
		{name: "deal halt --sell", alone: true, command: func(c *cell) error { return c.halt("sell") }, due: commanded},
	} {
		params := fields{"safety_orders": "2", "deviation": "0.02", "step_scale": "1", "volume_scale": "1", "profit_target": "0.05"}
		maps.Copy(params, p.deal)
		p.deal, p.prepare = params, (*cell).addOnce
		rows = append(rows, p.asPerpetual(long), p.asPerpetual(short))
	}
	return rows
}

// startDeal starts dca with the settings of a row.
func (c *cell) startDeal(settings fields) {
	c.run.venue.futures.expectLadder(c.symbol, ladderTerms{c.direction, matrixBudget, []float64{0.02, 0.04}})
	maps.Copy(settings, fields{"status": "on", "strategy": c.direction.dealStrategy(), "params": c.deal, "budget": fmt.Sprint(matrixBudget)})
	c.change(settings)
}

// addOnce passes the first safety order, and waits for it.
func (c *cell) addOnce() {
	c.move(97.9)
	c.awaitHolding(5 + 500/c.direction.mirror(97.9))
}

// ladderFaults returns the columns of -deals.
func ladderFaults() []matrixFault {
	withSales := func(rule sim.LimitExits) func(*matrixRun) {
		return func(r *matrixRun) { r.venue.changeFaults(func(f *binanceserver.Faults) { f.LimitExits = rule }) }
	}
	columns := slices.DeleteFunc(perpetualFaults(), func(f matrixFault) bool { return f.replacesScripts() })
	return append(columns,
		matrixFault{name: "sale blocks other exits", begin: withSales(sim.LimitExitsBlock)},
		matrixFault{name: "sale outlives its position", begin: withSales(sim.LimitExitsStay), quiet: true},
	)
}
