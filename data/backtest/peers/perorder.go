package main

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
)

// measurePerOrder runs the optimizations of table.star and bands.star in turns, and prints their times for a million orders.
// vectorbt has no take-profit table, so the bands are the reference.
func (b *bench) measurePerOrder(ctx context.Context) error {
	if err := b.generateAll(bands); err != nil {
		return err
	}
	tools := []tool{{name: "table"}, {name: "bands"}}
	for range b.runs {
		for i := range tools {
			used, err := b.perMillionOrders(ctx, tools[i].name)
			if err != nil {
				return err
			}
			tools[i].runs = append(tools[i].runs, used)
		}
	}
	printTable(tools...)
	return nil
}

// perMillionOrders optimizes a script with the bands' parameters. An optimization counts only positions, so the orders per
// position come from a backtest with the middle value of each parameter.
func (b *bench) perMillionOrders(ctx context.Context, script string) (usage, error) {
	backtest, err := b.importCandles(ctx, bands, b.program, script)
	if err != nil {
		return usage{}, err
	}
	for _, p := range bands.params {
		backtest = append(backtest, "--set", p.name+"="+p.values[len(p.values)/2])
	}
	out, _, err := execute(ctx, slices.Concat(backtest, []string{"--json"})...)
	if err != nil {
		return usage{}, err
	}
	var middle struct{ Orders, Cycles float64 }
	if err := json.Unmarshal(out, &middle); err != nil {
		return usage{}, err
	}
	out, used, err := execute(ctx, bands.command(backtest, 0)...)
	if err != nil {
		return usage{}, err
	}
	trials, err := readTrials(bands, out)
	if err != nil {
		return usage{}, err
	}
	positions := 0
	for _, t := range trials {
		positions += t.Cycles
	}
	if positions == 0 || middle.Cycles == 0 {
		return usage{}, fmt.Errorf("%s.star closed no position", script)
	}
	millions := float64(positions) * middle.Orders / middle.Cycles / 1e6
	used.User, used.System = used.User/millions, used.System/millions
	return used, nil
}
