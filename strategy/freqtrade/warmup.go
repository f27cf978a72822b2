package freqtrade

import (
	"fmt"

	"hedgehog/strategy"
	"hedgehog/strategy/freqtrade/formula"
)

// warmup returns the line that lets the script begin when freqtrade does, or as soon afterwards as its indicators allow.
func (t *translation) warmup(roots []*formula.Expr) string {
	const name = "startup_candle_count"
	var skipped, needed int
	if e := t.Formula(t.strategy.Get(name)); e != nil && e.Value > 0 {
		skipped = int(min(e.Value, strategy.FullWindow-1))
	}
	formula.Walk(func(e *formula.Expr) {
		if e.Minutes == t.Minutes {
			needed = max(needed, e.Lookback)
		}
	}, roots...)
	if skipped > 0 && needed > skipped {
		t.note(name, fmt.Sprintf("The script waits for %d candles, which its periods need, and freqtrade for %d.", needed, skipped),
			"For the same start in a backtest, import earlier candles, and give --from.")
	}
	return fmt.Sprintf("warmup = %d  # candles for the first decision\n", max(skipped, needed)+1)
}
