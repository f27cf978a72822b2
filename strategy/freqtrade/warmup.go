package freqtrade

import (
	"fmt"
	"math"
	"strings"

	"hedgehog/strategy"
	"hedgehog/strategy/freqtrade/formula"
	"hedgehog/strategy/series"
)

// defaultWarmup is the least number of candles for which a script without warmup waits.
const defaultWarmup = 200

// warmup returns the line that lets the script begin when freqtrade does, or as soon afterwards as its indicators allow. A script with too
// short a warmup does not load, so the line has room for the longest periods in the parameters' ranges, or is left out.
func (t *translation) warmup(roots []*formula.Expr) string {
	const name, advice = "startup_candle_count", "For the same start in a backtest, import earlier candles, and give --from."
	skipped := 0
	if e := t.Formula(t.strategy.Get(name)); e != nil && e.Value > 0 {
		skipped = int(min(e.Value, strategy.FullWindow-1))
	}
	now, longest := t.lookback(roots)
	if longest > max(skipped, now, defaultWarmup) {
		t.note(name, fmt.Sprintf("The script waits for at least %d candles of each timeframe, and freqtrade for %d.", defaultWarmup, skipped), advice)
		return ""
	}
	if longest > skipped && (skipped > 0 || longest > now) {
		t.note(name, fmt.Sprintf("The script waits for %d candles, which its periods can need, and freqtrade for %d.", longest, skipped), advice)
	}
	return fmt.Sprintf("warmup = %d  # candles for the first decision\n", max(skipped, longest)+1)
}

// lookback returns how many of the script's own candles the formulas need before the latest: with the parameters' defaults, and at most.
func (t *translation) lookback(roots []*formula.Expr) (now, longest int) {
	needs, ranges := make(map[*formula.Expr]int), formula.Ranges(roots...)
	formula.Walk(func(e *formula.Expr) {
		if e.Minutes != t.Minutes {
			return
		}
		for _, arg := range e.Args {
			needs[e] = max(needs[e], needs[arg])
		}
		needs[e] = max(needs[e]+ownLookback(e, ranges), e.Lookback)
		now, longest = max(now, e.Lookback), max(longest, needs[e])
	}, roots...)
	return now, longest
}

// ownLookback returns the most earlier values that an expression needs of its arguments.
func ownLookback(e *formula.Expr, ranges map[*formula.Expr]formula.Range) int {
	highest := func(arg *formula.Expr) float64 { return math.Min(ranges[arg].High, strategy.FullWindow) }
	name, isIndicator := strings.CutPrefix(e.Text, "ta.")
	switch {
	case name == "shift":
		return int(highest(e.Args[1]))
	case name == "crossed_above", name == "crossed_below":
		return 1
	case !isIndicator:
		return 0
	}
	f := series.Functions()[name]
	numbers := f.Defaults
	for i, arg := range e.Args[f.Columns:] {
		if arg.Kind == formula.Item {
			continue
		}
		numbers[i] = highest(arg)
		if numbers[i] == strategy.FullWindow || f.Check(f.Columns+i, numbers[i]) != nil {
			return strategy.FullWindow
		}
	}
	return f.Variant(numbers).Fails
}
