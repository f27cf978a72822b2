package simulation_test

import (
	"maps"
	"slices"
)

// gridsInRun is the number of rows with a grid that share a run. An account's request limits serve only a few.
const gridsInRun = 4

// gridLot is the quantity of a level in the matrix.
const gridLot = 2.5

// gridRows returns the rows of -grids with a futures account, each long and short. A grid buys two lots at 100. In most rows, its lines
// are 110, 106, 102, 98 and 94, and it adds a third lot before the faults. Its average is then near 99.3, and its sale is at 102.
func gridRows() (rows []protection) {
	usual := gridTerms{best: 110, worst: 94, levels: 4, stop: 92}
	withTakeProfit := usual
	withTakeProfit.takeProfit = 104
	below := func(price float64) func(*facts) bool { return func(f *facts) bool { return f.price <= price } }
	above := func(price float64) func(*facts) bool { return func(f *facts) bool { return f.price >= price } }
	exits := []protection{
		{name: "grid stop price", scaling: &usual, prices: pricePath{trigger: 91.5}, due: below(92), rests: true, ends: true},
		// A restore keeps the tighter order, but loses the setting. The next position then has the former stop price.
		{name: "grid nearer stop price", scaling: &usual, later: (*cell).tightenStopPrice, prices: pricePath{trigger: 92.5}, due: below(93),
			rests: true, reopens: true},
		{name: "grid stop after an addition", scaling: &usual, prices: pricePath{atClose: 93.9, trigger: 91}, due: below(92),
			rests: true, ends: true},
		{name: "grid take-profit price", scaling: &withTakeProfit, prices: pricePath{trigger: 105}, due: above(104), ends: true},
		// The price jumps past four lines, so the average is still 100.
		{name: "grid margin stop", scaling: &gridTerms{best: 105.5, worst: 90.5, levels: 6, stop: 89.5}, prepare: func(*cell) {},
			prices: pricePath{trigger: 89.8}, due: below(90), rests: true, reopens: true},
		{name: "grid sale", scaling: &usual, prices: pricePath{trigger: 103}, due: above(102), rests: true,
			keeps: func(*facts) float64 { return 2 * gridLot }},
		{name: "grid sales after a jump", scaling: &usual, prices: pricePath{trigger: 107}, due: above(106),
			keeps: func(f *facts) float64 {
				if f.stopped { // only its resting sale is left
					return 2 * gridLot
				}
				return gridLot
			}},
		{name: "grid close", scaling: &usual, command: (*cell).closePosition, due: commanded, reopens: true},
		{name: "grid halt --sell", scaling: &usual, alone: true, command: func(c *cell) error { return c.halt("sell") }, due: commanded,
			ends: true},
	}
	for _, p := range exits {
		rows = append(rows, p.asPerpetual(long), p.asPerpetual(short))
	}
	// Once a limit forbids entries, the price passes the next line.
	for _, p := range perpetualRows() {
		if slices.Contains([]string{"daily loss", "drawdown", "halt"}, p.name) {
			p.scaling, p.prepare = &usual, nil
			p.prices, p.ends = pricePath{trigger: 95, forbidden: 93.5}, true
			rows = append(rows, p)
		}
	}
	for i := range rows {
		if rows[i].prepare == nil {
			rows[i].prepare = (*cell).addLot
		}
	}
	return rows
}

// startGrid starts the row's grid with a budget for lots of gridLot.
func (c *cell) startGrid(settings fields) {
	terms := *c.scaling
	terms.direction, terms.leverage = c.direction, leverage
	terms.on = true
	for terms.lot() < gridLot {
		terms.budget++
	}
	c.run.venue.futures.expectGrid(c.symbol, terms)
	maps.Copy(settings, terms.settings())
	settings["status"] = "on"
	c.change(settings)
}

// addLot passes the next line, and waits for its lot.
func (c *cell) addLot() {
	c.move(97.9)
	c.awaitHolding(3 * gridLot)
}

// tightenStopPrice moves the stop price to 93. A restore can bring the former one back, so the rules for grids allow both.
func (c *cell) tightenStopPrice() {
	c.run.venue.futures.ask(c.symbol, func(t *gridTerms) { t.stop = 93 })
	c.change(fields{"stop_price": c.direction.mirror(93)})
}
