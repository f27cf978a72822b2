package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	budget        = 1000
	minutesInYear = 365 * 24 * 60
	searchWarmUp  = 840 // candles before the period of a search, enough for all its settings
)

var start = time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)

// task is a search with 70 % of its period in sample, or a backtest of the whole year if each parameter has one value.
type task struct {
	title   string
	rule    string // the name of a script, and of a rule of vectorbt_run.py
	minutes int    // length of a candle
	fee     string
	params  []param // in the order of the script
	symbols int     // number of symbols that are traded at once
	common  float64 // least share of the positions that both tools have to open at the same candle
}

type param struct {
	name   string
	values []string
}

// When a stop has sold, Hedgehog can buy at the end of the same candle. vectorbt has one order for each candle.
var bands = task{"a search of 1,000 settings for Bollinger bands with RSI and a stop, on the same candles", "bands", 15, "0.001",
	[]param{{"period", steps(12, 4, 10)}, {"width", steps(1.5, 0.25, 5)}, {"oversold", steps(25, 5, 4)},
		{"risk", strings.Fields("1 1.5 2 3 4")}}, 1, 0.5}

var tasks = []task{
	{"a search of 1,000 settings for two averages, on a year of 15-minute candles", "averages", 15, "0.001",
		[]param{{"fast", steps(5, 1, 25)}, {"slow", steps(30, 3, 40)}}, 1, 0.99},
	bands,
	// A fee would use up the budget within weeks.
	{"one backtest of two averages, on a year of one-minute candles", "averages", 1, "0",
		[]param{{"fast", []string{"12"}}, {"slow", []string{"26"}}}, 1, 1},
}

// steps returns n evenly spaced numbers.
func steps(first, step float64, n int) (all []string) {
	for i := range n {
		all = append(all, fmt.Sprint(first+float64(i)*step))
	}
	return all
}

func (t task) isSearch() bool { return len(t.params) > 0 && len(t.params[0].values) > 1 }

// measure checks that the tools agree in a task, runs them in turns, and prints their times.
func (b *bench) measure(ctx context.Context, t task) error {
	if err := b.generateAll(t); err != nil {
		return err
	}
	trial, err := b.vectorbt(ctx, t.sample()) // it compiles what it can keep for later processes
	if err != nil {
		return err
	}
	ours, err := b.prepare(ctx, t, b.program, trial.Orders)
	if err != nil {
		return err
	}
	var former []string
	if !t.isSearch() && b.released != "" {
		if former, err = b.prepare(ctx, t, b.released, trial.Orders); err != nil {
			return err
		}
	}
	own, released := tool{name: "Hedgehog"}, tool{name: "the last release"}
	process, warm := tool{name: "vectorbt as a process"}, tool{name: "vectorbt warm"}
	for run := range b.runs {
		out, used, err := execute(ctx, t.command(ours, run)...)
		if err != nil {
			return err
		}
		own.runs = append(own.runs, used)
		if former != nil {
			if _, used, err = execute(ctx, former...); err != nil {
				return err
			}
			released.runs = append(released.runs, used)
		}
		theirs, err := b.vectorbt(ctx, t)
		if err == nil && run == 0 && t.isSearch() {
			err = compareTrials(t, out, theirs.Results)
		}
		if err != nil {
			return err
		}
		process.runs, warm.runs = append(process.runs, theirs.Process), append(warm.runs, theirs.Warm)
	}
	printTable(own, process, warm, released)
	return nil
}

// sample returns the task with at most two values of each parameter.
func (t task) sample() task {
	t.params = slices.Clone(t.params)
	for i, p := range t.params {
		t.params[i].values = p.values[:min(len(p.values), 2)]
	}
	return t
}

// inSample returns the numbers of the first candle in sample, and of the first one after it.
func (t task) inSample() (begin, end int) {
	all := minutesInYear / t.minutes
	if t.isSearch() {
		return searchWarmUp, searchWarmUp + (all-searchWarmUp)*7/10
	}
	return 0, all
}

// timeOf returns the start of a candle, as a flag takes it.
func (t task) timeOf(candle int) string {
	return start.Add(time.Duration(candle*t.minutes) * time.Minute).Format(time.RFC3339)
}

// firstSetting returns the flags for the first value of each parameter.
func (t task) firstSetting() (flags []string) {
	for _, p := range t.params {
		flags = append(flags, "--set", p.name+"="+p.values[0])
	}
	return flags
}

// command returns what a run measures. backtest is the result of prepare.
func (t task) command(backtest []string, run int) []string {
	if !t.isSearch() {
		return backtest
	}
	search := slices.Concat([]string{backtest[0], "optimize"}, backtest[2:], []string{"--csv", "--name", fmt.Sprint("run", run)})
	for _, p := range t.params {
		search = append(search, "--param", p.name+"="+strings.Join(p.values, ","))
	}
	return search
}

// prepare imports the candles of a task with a program, and returns its command for a backtest of the first setting.
// It checks that the backtest agrees with the orders of vectorbt in sample.
func (b *bench) prepare(ctx context.Context, t task, program string, want []order) ([]string, error) {
	backtest, err := b.importCandles(ctx, t, program, t.rule)
	if err != nil {
		return nil, err
	}
	backtest = append(backtest, t.firstSetting()...)
	fills := filepath.Join(b.dir, "fills.csv")
	_, end := t.inSample()
	if _, _, err := execute(ctx, slices.Concat(backtest, []string{"--fills", fills, "--to", t.timeOf(end)})...); err != nil {
		return nil, err
	}
	got, err := readOrders(fills, t.minutes)
	if err != nil {
		return nil, err
	}
	return backtest, comparePositions(t.rule+".star", got, want, t.common)
}

// importCandles imports a task's candles into a new data directory, and returns the command that backtests a script on them.
func (b *bench) importCandles(ctx context.Context, t task, program, script string) ([]string, error) {
	data, err := os.MkdirTemp(b.dir, "data")
	if err != nil {
		return nil, err
	}
	backtest := []string{program, "backtest"}
	for n := range t.symbols {
		if _, _, err := execute(ctx, program, "data", "import", "--data-dir", data, b.candles(t, n)); err != nil {
			return nil, err
		}
		backtest = append(backtest, symbol(n))
	}
	if begin, _ := t.inSample(); begin > 0 {
		backtest = append(backtest, "--from", t.timeOf(begin))
	}
	return append(backtest, "--data-dir", data, "--candles", "--strategy", filepath.Join(b.dir, script+".star"),
		"--budget", strconv.Itoa(budget), "--commission", t.fee, "--pause", "0s", "--set", fmt.Sprint("minutes=", t.minutes)), nil
}

// output is what vectorbt_run.py prints.
type output struct {
	Results       []result
	Orders        []order // of the first setting in sample
	Process, Warm usage   // until the end of the first run, and in the second; both have the memory of the first
}

// vectorbt runs a task twice in one process.
func (b *bench) vectorbt(ctx context.Context, t task) (o output, err error) {
	begin, end := t.inSample()
	command := []string{b.python, filepath.Join(b.dir, "vectorbt_run.py"), t.rule, b.candles(t, 0), t.fee, fmt.Sprint(begin), fmt.Sprint(end)}
	for _, p := range t.params {
		command = append(command, strings.Join(p.values, ","))
	}
	text, _, err := execute(ctx, command...)
	if err == nil {
		err = json.Unmarshal(text, &o)
	}
	return o, err
}

// symbol returns the name of a task's symbol with an index.
func symbol(n int) string { return fmt.Sprintf("S%dUSDT", n+1) }

// candles returns the path of the candles of a task's symbol with an index.
func (b *bench) candles(t task, n int) string {
	return filepath.Join(b.dir, fmt.Sprintf("%s-%dm-2025.csv", symbol(n), t.minutes))
}

// generateAll writes the candles of all symbols of a task.
func (b *bench) generateAll(t task) error {
	for n := range t.symbols {
		if err := generate(b.candles(t, n), t.minutes, uint64(n+1)); err != nil {
			return err
		}
	}
	return nil
}

// generate writes a year of candles of a random walk, as in a dump of Binance. A candle opens at the previous close, so both
// tools trade at the same price.
func generate(path string, minutes int, seed uint64) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	text := bufio.NewWriter(file) // not all in memory, which would count as that of each child
	r, price, step := rand.New(rand.NewPCG(seed, 1)), 40_000.0, 0.0008*math.Sqrt(float64(minutes))
	for n := 0; n < minutesInYear; n += minutes {
		next, at := price*(1+step*r.NormFloat64()), start.UnixMilli()+int64(n)*60_000
		high, low := max(price, next)*(1+step*r.Float64()/2), min(price, next)*(1-step*r.Float64()/2)
		_, _ = fmt.Fprintf(text, "%d,%.2f,%.2f,%.2f,%.2f,100,%d,%.2f,10,50,%.2f,0\n", at, price, high, low, next, at+int64(minutes)*60_000-1, 100*next, 50*next)
		price = next
	}
	return errors.Join(text.Flush(), file.Close())
}
