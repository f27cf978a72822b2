// Peers measures scripts in Hedgehog beside the same rules in vectorbt. It runs both in turns on the same generated candles,
// checks that their trades agree, and prints the ratios of their processor times. make bench-peers runs it.
// With -beside, it compares two versions of Hedgehog instead.
package main

import (
	"context"
	"embed"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"slices"
	"syscall"
)

//go:embed vectorbt_run.py *.star
var scripts embed.FS

// bench has what the tasks need.
type bench struct {
	program, released, python string
	beside                    string // another version of the program, or ""
	runs                      int
	only                      string // a rule; "": all
	dir                       string // for scripts and data
}

func main() {
	var b bench
	flag.StringVar(&b.program, "program", "bin/hedgehog", "the `program` to measure")
	flag.StringVar(&b.released, "released", "", "the `program` of the last release, to compare a single backtest with")
	flag.StringVar(&b.beside, "beside", "", "measure beside this other version of the `program`, instead of vectorbt")
	flag.StringVar(&b.python, "python", "python3", "a Python `interpreter` that has vectorbt")
	flag.IntVar(&b.runs, "runs", 3, "`number` of runs of each tool")
	flag.StringVar(&b.only, "only", "", "measure only the tasks of this `rule`, averages, bands, small or large")
	flag.Parse()
	if err := b.run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func (b *bench) run() (err error) {
	if b.runs < 1 {
		return fmt.Errorf("-runs %d: want 1 or more", b.runs)
	}
	chosen, measure := slices.Clone(tasks), b.measure
	if b.beside != "" {
		chosen, measure = append(chosen, manySymbols...), b.measureBeside
	}
	chosen = slices.DeleteFunc(chosen, func(t task) bool { return b.only != "" && t.rule != b.only })
	if len(chosen) == 0 {
		return fmt.Errorf("-only %q: want averages or bands, or with -beside also small or large", b.only)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if b.dir, err = os.MkdirTemp("", "hedgehog-peers"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(b.dir)) }()
	if err := os.CopyFS(b.dir, scripts); err != nil {
		return err
	}
	for _, t := range chosen {
		fmt.Println(t.title)
		if err := measure(ctx, t); err != nil {
			return err
		}
	}
	if b.only != "" || b.beside != "" {
		return nil
	}
	fmt.Println("the bands with a take-profit table and position.profit, beside the plain bands, for a million orders")
	return b.measurePerOrder(ctx)
}

// usage is what a run has used.
type usage struct {
	User, System float64 // seconds of processor time
	Maxrss       int64   // as getrusage has it
}

// memory returns the highest memory in MiB.
func (u usage) memory() float64 {
	if runtime.GOOS == "darwin" { // which counts bytes
		return float64(u.Maxrss) / (1 << 20)
	}
	return float64(u.Maxrss) / (1 << 10)
}

// execute runs a command and returns its output. Its usage includes that of its children.
func execute(ctx context.Context, command ...string) ([]byte, usage, error) {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	out, err := cmd.Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%w\n%s", err, failed.Stderr)
	}
	if err != nil {
		return nil, usage{}, fmt.Errorf("%s: %w", command[0], err)
	}
	state := cmd.ProcessState
	return out, usage{state.UserTime().Seconds(), state.SystemTime().Seconds(), state.SysUsage().(*syscall.Rusage).Maxrss}, nil
}

// tool has the usage of each run of a tool.
type tool struct {
	name string
	runs []usage
}

// printTable prints the medians of each tool that has run, and the ratios of the first one's time to that of the others.
func printTable(tools ...tool) {
	fmt.Printf("  %-24s %6s %6s %6s  %s\n", "", "user", "system", "MiB", "Hedgehog's share of the user time, and with system time")
	for at, t := range tools {
		if len(t.runs) == 0 {
			continue
		}
		var user, system, memory, userRatios, ratios []float64
		for run, u := range t.runs {
			own := tools[0].runs[run]
			user, system, memory = append(user, u.User), append(system, u.System), append(memory, u.memory())
			userRatios = append(userRatios, own.User/u.User)
			ratios = append(ratios, (own.User+own.System)/(u.User+u.System))
		}
		fmt.Printf("  %-24s %6.2f %6.2f %6.0f", t.name, median(user), median(system), median(memory))
		if at > 0 {
			fmt.Printf("  %s  %s", withRange(userRatios), withRange(ratios))
		}
		fmt.Println()
	}
}

// withRange formats the median of values, and their range.
func withRange(values []float64) string {
	return fmt.Sprintf("%.2f (%.2f to %.2f)", median(values), slices.Min(values), slices.Max(values))
}

func median(values []float64) float64 {
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}
