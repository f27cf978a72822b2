package optimize_test

import (
	"testing"

	"hedgehog/data/optimize"
	"hedgehog/exchange"
)

func TestWindowsDividedCandles(t *testing.T) {
	c := config(t)
	all := markets(c, waves(t, 1000))
	divided, err := optimize.Windows(all, 3, d("0.7"))
	if err != nil {
		t.Fatal(err)
	}
	all[0].CandleMinutes = 1
	windows, err := optimize.Windows(all, 3, d("0.7"))
	if err != nil {
		t.Fatal(err)
	}
	for i, w := range windows {
		moved := w.Split - divided[i].Split
		if w.Split%exchange.Minute != 0 || max(moved, -moved) > exchange.Minute/2 || i > 0 && (w.From%exchange.Minute != 0 || w.From != windows[i-1].To) {
			t.Errorf("window %d is %+v, and %+v without candles", i, w, divided[i])
		}
	}
}
