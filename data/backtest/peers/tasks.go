package main

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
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
)

var start = time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)

// result is a backtest of vectorbt.
type result struct {
	Name     string // both periods, and "in" or "out" of sample
	Cycles   int
	Profit   float64
	Drawdown float64 // as a fraction
	Orders   []int   // after which candles it has traded; only for a single pair of periods
}

// candles writes a year of candles of a random walk, imports them, and returns the file and the flags that use them. A
// candle opens at the previous close, so both tools trade at the same price.
func (b *bench) candles(ctx context.Context, minutes int) (path string, flags []string, err error) {
	var text bytes.Buffer
	r, price, step := rand.New(rand.NewPCG(1, 1)), 40_000.0, 0.0008*math.Sqrt(float64(minutes))
	for n := 0; n < minutesInYear; n += minutes {
		next, at := price*(1+step*r.NormFloat64()), start.UnixMilli()+int64(n)*60_000
		high, low := max(price, next)*(1+step*r.Float64()/2), min(price, next)*(1-step*r.Float64()/2)
		fmt.Fprintf(&text, "%d,%.2f,%.2f,%.2f,%.2f,100,%d,%.2f,10,50,%.2f,0\n", at, price, high, low, next, at+int64(minutes)*60_000-1, 100*next, 50*next)
		price = next
	}
	path, data := filepath.Join(b.dir, fmt.Sprintf("BTCUSDT-%dm-2025.csv", minutes)), filepath.Join(b.dir, strconv.Itoa(minutes))
	if err := os.WriteFile(path, text.Bytes(), 0o600); err != nil {
		return "", nil, err
	}
	_, _, err = execute(ctx, b.program, "data", "import", "--data-dir", data, path)
	return path, []string{"BTCUSDT", "--data-dir", data, "--candles", "--strategy", "trend", "--budget", strconv.Itoa(budget),
		"--set", fmt.Sprint("minutes=", minutes)}, err
}

// vectorbt runs its command for the first time, in which it compiles what it can keep for later runs.
func vectorbt(ctx context.Context, command []string) (results []result, err error) {
	out, _, err := execute(ctx, command...)
	if err != nil {
		return nil, err
	}
	return results, json.Unmarshal(out, &results)
}

// periods returns n numbers, separated by commas.
func periods(first, step, n int) string {
	var all []string
	for i := range n {
		all = append(all, strconv.Itoa(first+i*step))
	}
	return strings.Join(all, ",")
}

// search measures a search with 70 % of the year in sample.
func (b *bench) search(ctx context.Context) error {
	fmt.Println("a search for 1,000 pairs of averages on a year of 15-minute candles")
	path, flags, err := b.candles(ctx, 15)
	if err != nil {
		return err
	}
	fast, slow := periods(5, 1, 25), periods(30, 3, 40)
	ours := func(run int) []string {
		return slices.Concat([]string{b.program, "optimize"}, flags, []string{"--commission", "0.001", "--set", "fast=5", "--set", "slow=30",
			"--param", "fast=" + fast, "--param", "slow=" + slow, "--csv", "--name", fmt.Sprint("run", run)})
	}
	theirs := []string{b.python, b.script(), path, "0.001", strconv.Itoa(minutesInYear / 15 * 7 / 10), fast, slow}
	want, err := vectorbt(ctx, theirs)
	if err != nil {
		return err
	}
	out, _, err := execute(ctx, ours(0)...)
	if err != nil {
		return err
	}
	if err := compareTrials(out, want); err != nil {
		return err
	}
	return b.measure(ctx, ours, theirs)
}

// compareTrials checks the CSV of a search. A few crossings differ, since the averages begin with other candles. Drawdowns
// differ a little, since vectorbt sees only closing prices.
func compareTrials(text []byte, want []result) error {
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	if err != nil {
		return err
	}
	got := make(map[string]result)
	for _, row := range rows[1:] {
		cell := func(name string) string { return row[slices.Index(rows[0], name)] }
		for _, sample := range []string{"in", "out"} {
			cycles, _ := strconv.Atoi(cell(sample + "_cycles")) // a wrong number does not agree
			profit, _ := strconv.ParseFloat(cell(sample+"_profit"), 64)
			drawdown, _ := strconv.ParseFloat(cell(sample+"_max_drawdown_share"), 64)
			got[cell("fast")+" "+cell("slow")+" "+sample] = result{Cycles: cycles, Profit: profit, Drawdown: drawdown}
		}
	}
	same, cycles, worst := 0, 0, 0.0
	for _, w := range want {
		g := got[w.Name]
		difference := math.Abs(g.Profit-w.Profit) / budget
		if cycles, worst = cycles+g.Cycles, max(worst, difference); g.Cycles == w.Cycles && difference <= 0.001 && math.Abs(g.Drawdown-w.Drawdown) <= 0.01 {
			same++
		}
	}
	fmt.Printf("  %d cycles; %d of %d backtests agree in cycles, profit and drawdown; profits differ by at most %.2f %% of the budget\n",
		cycles, same, len(want), 100*worst)
	if len(got) != len(want) || same < len(want)*95/100 || worst > 0.02 {
		return fmt.Errorf("the results of %d and %d backtests do not agree", len(got), len(want))
	}
	return nil
}

// backtest measures a single backtest. It has no fee, which would use up the budget within weeks.
func (b *bench) backtest(ctx context.Context) error {
	fmt.Println("a backtest of two averages on a year of one-minute candles")
	path, flags, err := b.candles(ctx, 1)
	if err != nil {
		return err
	}
	ours := slices.Concat([]string{b.program, "backtest"}, flags, []string{"--commission", "0", "--set", "fast=12", "--set", "slow=26"})
	theirs := []string{b.python, b.script(), path, "0", strconv.Itoa(minutesInYear), "12", "26"}
	want, err := vectorbt(ctx, theirs)
	if err != nil {
		return err
	}
	fills := filepath.Join(b.dir, "fills.csv")
	if _, _, err := execute(ctx, slices.Concat(ours, []string{"--fills", fills})...); err != nil {
		return err
	}
	if err := compareFills(fills, want[0].Orders); err != nil {
		return err
	}
	return b.measure(ctx, func(int) []string { return ours }, theirs)
}

// compareFills checks that the fills in a file follow the given one-minute candles.
func compareFills(path string, want []int) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var got []int
	for line := range strings.Lines(string(text)) {
		first, _, _ := strings.Cut(line, ",")
		at, err := time.Parse(time.RFC3339, first)
		if err != nil {
			return err
		}
		got = append(got, int(at.Sub(start).Minutes())-1)
	}
	if len(got) == 0 || !slices.Equal(got, want) {
		return fmt.Errorf("the times of %d and %d orders do not agree", len(got), len(want))
	}
	fmt.Printf("  all %d orders are at the same candles\n", len(got))
	return nil
}
