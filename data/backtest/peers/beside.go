package main

import "context"

// manySymbols are tasks without a counterpart in vectorbt.
var manySymbols = []task{
	{title: "one backtest of a small script, on 20 symbols with 5-minute candles", rule: "small", minutes: 5, fee: "0.001", symbols: 20},
	{title: "one backtest of a large script, on 20 symbols with 5-minute candles", rule: "large", minutes: 5, fee: "0.001", symbols: 20},
}

// measureBeside runs a task with two versions of Hedgehog in turns, and prints their times.
func (b *bench) measureBeside(ctx context.Context, t task) error {
	if err := b.generateAll(t); err != nil {
		return err
	}
	tools := []tool{{name: b.program}, {name: b.beside}}
	var backtests [][]string
	for _, version := range tools {
		backtest, err := b.importCandles(ctx, t, version.name, t.rule)
		if err != nil {
			return err
		}
		backtests = append(backtests, append(backtest, t.firstSetting()...))
	}
	for run := range b.runs {
		for i, backtest := range backtests {
			_, used, err := execute(ctx, t.command(backtest, run)...)
			if err != nil {
				return err
			}
			tools[i].runs = append(tools[i].runs, used)
		}
	}
	printTable(tools...)
	return nil
}
