// Peers measures Hedgehog beside vectorbt. It runs both as whole processes on the same generated candles, in turns,
// checks that their trades agree, and prints the ratios of their times. make bench-peers runs it.
package main

import (
	"context"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"time"
)

//go:embed vectorbt_run.py
var script []byte

// bench has what the tasks need.
type bench struct {
	program, python string
	runs            int
	dir             string // for data
}

func main() {
	var b bench
	flag.StringVar(&b.program, "program", "bin/hedgehog", "the `program` to measure")
	flag.StringVar(&b.python, "python", "python3", "a Python `interpreter` that has vectorbt")
	flag.IntVar(&b.runs, "runs", 3, "`number` of runs of each tool that count")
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
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if b.dir, err = os.MkdirTemp("", "hedgehog-peers"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(b.dir)) }()
	if err := os.WriteFile(b.script(), script, 0o600); err != nil {
		return err
	}
	return errors.Join(b.search(ctx), b.backtest(ctx))
}

func (b *bench) script() string { return filepath.Join(b.dir, "vectorbt_run.py") }

// usage is what a process has used.
type usage struct {
	processor, wall float64 // seconds
	memory          float64 // MiB
}

// execute runs a command and returns its output.
func execute(ctx context.Context, command ...string) ([]byte, usage, error) {
	cmd, began := exec.CommandContext(ctx, command[0], command[1:]...), time.Now()
	out, err := cmd.Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%w\n%s", err, failed.Stderr)
	}
	if err != nil {
		return nil, usage{}, fmt.Errorf("%s: %w", command[0], err)
	}
	state := cmd.ProcessState
	memory := float64(state.SysUsage().(*syscall.Rusage).Maxrss) / 1024
	if runtime.GOOS == "darwin" { // which counts bytes
		memory /= 1024
	}
	return out, usage{(state.UserTime() + state.SystemTime()).Seconds(), time.Since(began).Seconds(), memory}, nil
}

// measure runs both commands in turns, and prints the medians. ours returns the command of a run.
func (b *bench) measure(ctx context.Context, ours func(run int) []string, theirs []string) error {
	var all [][2]usage
	for run := range b.runs {
		_, own, err := execute(ctx, ours(run+1)...)
		if err != nil {
			return err
		}
		_, other, err := execute(ctx, theirs...)
		if err != nil {
			return err
		}
		all = append(all, [2]usage{own, other})
	}
	fmt.Printf("  %-20s %9s %9s %6s\n", "", "Hedgehog", "vectorbt", "ratio")
	for _, row := range []struct {
		name string
		of   func(usage) float64
	}{
		{"processor time in s", func(u usage) float64 { return u.processor }},
		{"wall time in s", func(u usage) float64 { return u.wall }},
		{"memory in MiB", func(u usage) float64 { return u.memory }},
	} {
		var own, other, ratios []float64
		for _, pair := range all {
			a, b := row.of(pair[0]), row.of(pair[1])
			own, other, ratios = append(own, a), append(other, b), append(ratios, a/b)
		}
		fmt.Printf("  %-20s %9.1f %9.1f %6.2f\n", row.name, median(own), median(other), median(ratios))
	}
	return nil
}

func median(values []float64) float64 {
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}
