package main

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// result is a backtest of a search.
type result struct {
	Name     string // the values of the parameters, and "in" or "out" of sample
	Cycles   int
	Profit   float64
	Drawdown float64 // as a fraction
	Missed   bool    // vectorbt has ignored an entry, because a stop had sold in its candle
}

// compareTrials checks the CSV of a search. A few signals differ, since the indicators begin with other candles. Drawdowns
// differ a little, since vectorbt sees only closing prices.
func compareTrials(t task, text []byte, want []result) error {
	got, err := readTrials(t, text)
	if err != nil {
		return err
	}
	var ours, theirs, comparable, same int
	worst := 0.0
	for _, w := range want {
		g := got[w.Name]
		if ours, theirs = ours+g.Cycles, theirs+w.Cycles; w.Missed {
			continue
		}
		difference := math.Abs(g.Profit-w.Profit) / budget
		comparable, worst = comparable+1, max(worst, difference)
		if g.Cycles == w.Cycles && difference <= 0.001 && math.Abs(g.Drawdown-w.Drawdown) <= 0.01 {
			same++
		}
	}
	fmt.Printf("  the search closes %d positions, and vectorbt %d\n", ours, theirs)
	if comparable < len(want) {
		fmt.Printf("  in %d backtests, vectorbt ignores an entry in the candle of a stop; of the others:\n", len(want)-comparable)
	}
	fmt.Printf("  %d of %d backtests agree in positions, profit and drawdown; profits differ by at most %.2f %% of the budget\n", same, comparable, 100*worst)
	if len(got) != len(want) || same == 0 || same < comparable*95/100 || worst > 0.02 || ours < theirs*99/100 {
		return fmt.Errorf("the results of %d and %d backtests do not agree", len(got), len(want))
	}
	return nil
}

// readTrials returns the backtests in the CSV of a search, by their names.
func readTrials(t task, text []byte) (map[string]result, error) {
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	if err != nil {
		return nil, err
	}
	all := make(map[string]result)
	for _, row := range rows[1:] {
		cell := func(name string) string { return row[slices.Index(rows[0], name)] }
		var setting string
		for _, p := range t.params {
			setting += cell(p.name) + " "
		}
		for _, sample := range []string{"in", "out"} {
			cycles, _ := strconv.Atoi(cell(sample + "_cycles")) // a wrong number does not agree
			profit, _ := strconv.ParseFloat(cell(sample+"_profit"), 64)
			drawdown, _ := strconv.ParseFloat(cell(sample+"_max_drawdown_share"), 64)
			all[setting+sample] = result{Cycles: cycles, Profit: profit, Drawdown: drawdown}
		}
	}
	return all, nil
}

// order is a purchase or a sale. They take turns.
type order struct {
	Candle int // number of the candle in which or at whose close it has filled
	Price  float64
}

// readOrders returns the orders in a file of fills.
func readOrders(path string, minutes int) (all []order, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		cells := strings.Split(line, ",")
		at, timeErr := time.Parse(time.RFC3339, cells[0])
		price, err := strconv.ParseFloat(cells[2], 64)
		if err := errors.Join(timeErr, err); err != nil {
			return nil, err
		}
		all = append(all, order{int((at.Sub(start)-1)/time.Minute) / minutes, price})
	}
	return all, nil
}

// comparePositions checks that at least a share of the closed positions are opened by the same order, and that each of these
// is closed by the same order too.
func comparePositions(name string, got, want []order, share float64) error {
	sales := make(map[order]order) // by their purchases
	for i := 1; i < len(got); i += 2 {
		sales[got[i-1]] = got[i]
	}
	common := 0
	for i := 1; i < len(want); i += 2 {
		sale, ok := sales[want[i-1]]
		if !ok {
			continue
		}
		if common++; sale.Candle != want[i].Candle || math.Abs(sale.Price-want[i].Price) > 0.01 {
			return fmt.Errorf("%s sells what it has bought with %+v with %+v, and vectorbt with %+v", name, want[i-1], sale, want[i])
		}
	}
	fmt.Printf("  a backtest of %s closes %d positions, and vectorbt %d; %d have the same candles and prices\n", name, len(got)/2, len(want)/2, common)
	if common == 0 || float64(common) < share*float64(max(len(got), len(want))/2) {
		return fmt.Errorf("the positions of %s do not agree", name)
	}
	return nil
}
