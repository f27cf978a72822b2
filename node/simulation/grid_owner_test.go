package simulation_test

import (
	"context"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/checkertest"
)

// The random owner of grids on perpetuals. The usual owner's judge follows lots, which such a grid lacks, so the seeds' rules judge.

// gridCommandKinds are the owner's commands.
var gridCommandKinds = []string{"budget", "range", "leverage", "stop price", "stop", "finish", "start"}

// caseOfCommand names a command that was accepted while its grid had a position.
func caseOfCommand(kind string) checkertest.Rule { return checkertest.Rule("command: " + kind) }

func gridCommandCases() (cases []checkertest.Rule) {
	for _, kind := range gridCommandKinds {
		cases = append(cases, caseOfCommand(kind))
	}
	return cases
}

// gridCommand draws a command that names only what it changes.
func (d *dice) gridCommand(kind string, direction direction) gridCommand {
	to := d.gridTerms(direction)
	only := func(name string, mean func(*gridTerms)) gridCommand {
		return gridCommand{fields{name: to.settings()[name]}, mean}
	}
	status := func(name string) gridCommand {
		return gridCommand{fields{"status": name}, func(t *gridTerms) { t.on = name == "on" }}
	}
	return map[string]gridCommand{
		"budget":     only("budget", func(t *gridTerms) { t.budget = to.budget }),
		"leverage":   only("leverage", func(t *gridTerms) { t.leverage = to.leverage }),
		"stop price": only("stop_price", func(t *gridTerms) { t.stop = to.stop }),
		"range": only("params", func(t *gridTerms) {
			t.best, t.worst = to.best, to.worst
			t.levels, t.geometric = to.levels, to.geometric
		}),
		"stop": status("stopping"), "finish": status("shutdown"), "start": status("on"),
	}[kind]
}

// commandAtRandom sends commands during the faults, until ctx is canceled. Each is sent once, so its outcome can stay unknown.
func (r *gridRun) commandAtRandom(ctx context.Context) {
	d := r.diceFor("owner")
	for exchange.Sleep(ctx, time.Duration(d.IntN(4e9))) == nil {
		symbol := pick(d, r.symbols...)
		_ = r.send(symbol, d.gridCommand(pick(d, gridCommandKinds...), r.books[symbol].direction)) // the judge has the outcome
	}
}

// commandCalmly gives each grid commands without faults. Prices move at once after each, or when it has had its effect.
func (r *gridRun) commandCalmly() {
	for range 4 {
		for _, symbol := range r.symbols {
			if !r.isDelisted(symbol) {
				r.command(symbol)
			}
		}
		if r.dice.oneIn(2) {
			r.awaitSizes(1)
		}
		for _, symbol := range r.symbols {
			r.move(symbol, pick(r.dice, 95.2, 97.2, 99.2, 101.2, 103.2))
		}
		time.Sleep(staleBound + time.Second) // a grid that is not on would have added by then
		r.awaitSizes(1)
	}
	for _, symbol := range r.symbols {
		r.restart(symbol)
	}
	r.awaitSizes(1)
}

// command sends a random command that must be accepted.
func (r *gridRun) command(symbol string) {
	kind := pick(r.dice, gridCommandKinds...)
	if !r.termsOf(symbol).on && r.dice.oneIn(2) {
		kind = "start"
	}
	if !same(r.held(symbol), 0) {
		r.checks(caseOfCommand(kind))
	}
	command := r.dice.gridCommand(kind, r.books[symbol].direction)
	after := r.termsOf(symbol)
	command.mean(&after)
	var lost float64
	r.venue.futures.withGrid(symbol, func(c *contracts) { lost = c.grid.lost })
	if kind == "budget" && after.budget < 1.5*lost { // it is refused if the losses leave too little for the lots
		return
	}
	r.insistOn(symbol, command)
}
