package series_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"hedgehog/strategy/series"
)

func TestFinishCountsTheCandlesThatResultsNeed(t *testing.T) {
	for name, test := range map[string]struct {
		build func(b *series.Builder, short, long series.Ref) series.Ref
		want  []int
	}{
		"a column": {func(_ *series.Builder, short, _ series.Ref) series.Ref { return short }, []int{1, 0}},
		"a shifted average of an average": {func(b *series.Builder, short, _ series.Ref) series.Ref {
			return b.Shift(call(b, "sma", call(b, "sma", short, 30), 10), 4)
		}, []int{1 + 4 + 9 + 29, 0}},
		"an average that is only plotted": {func(b *series.Builder, short, _ series.Ref) series.Ref {
			b.Plot("slow", call(b, "sma", short, 500))
			return short
		}, []int{1, 0}},
		"twelve minutes reach into four long candles": {func(b *series.Builder, short, long series.Ref) series.Ref {
			return call(b, "sma", b.Apply(series.Subtract, short, b.Shift(long, 20)), 12)
		}, []int{12, 4 + 20}},
	} {
		b := newBuilder(1, 5)
		x := test.build(b, b.Column(0, series.Close), b.Column(1, series.Close))
		b.Entry = b.Apply(series.Greater, x, b.Number(0))
		if _, got, err := b.Finish(); err != nil || !slices.Equal(got, test.want) {
			t.Errorf("%s: %v candles, %v; want %v", name, got, err, test.want)
		}
	}
}

func TestBuilderRefusesWhatItCannotCompute(t *testing.T) {
	repeat := func(n int, add func(b *series.Builder, x series.Ref, i int)) func(*series.Builder, series.Ref) {
		return func(b *series.Builder, x series.Ref) {
			for i := range n {
				add(b, x, i)
			}
		}
	}
	for want, build := range map[string]func(b *series.Builder, x series.Ref){
		"later ones are not known":  func(b *series.Builder, x series.Ref) { b.Shift(x, -1) },
		"shift 900: want 0 to 899":  func(b *series.Builder, x series.Ref) { b.Shift(x, 900) },
		"needs 901 candles":         func(b *series.Builder, x series.Ref) { b.Shift(b.Shift(x, 899), 1) },
		"want 2 or more":            func(b *series.Builder, x series.Ref) { call(b, "rsi", x, 1) },
		"only for decide":           func(b *series.Builder, x series.Ref) { call(b, "maxindex", x, 5) },
		"want a multiple":           func(b *series.Builder, _ series.Ref) { b.Series[0].Minutes = 3; b.Column(1, series.Close) },
		"a day has more than":       func(b *series.Builder, x series.Ref) { b.Day(x) },
		"too many series":           repeat(5000, func(b *series.Builder, _ series.Ref, i int) { b.Number(float64(i)) }),
		"too many indicators":       repeat(501, func(b *series.Builder, x series.Ref, i int) { call(b, "sma", x, 2+i) }),
		"a chart can have 10 plots": repeat(11, func(b *series.Builder, x series.Ref, i int) { b.Plot(fmt.Sprint(i), x) }),
		"another plot has the name": repeat(2, func(b *series.Builder, x series.Ref, _ int) { b.Plot("x", x) }),
	} {
		b := newBuilder(1, 5)
		build(b, b.Column(0, series.Close))
		if _, _, err := b.Finish(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}

func TestEqualNodesAreOne(t *testing.T) {
	b := newBuilder(1)
	average := func(period int) series.Ref { return call(b, "sma", b.Column(0, series.Close), period) }
	first := average(5)
	for range 1000 { // more than the limit of indicators
		if again := average(5); again != first || b.Err() != nil {
			t.Fatalf("node %d, %v; want %d", again, b.Err(), first)
		}
	}
	if average(6) == first {
		t.Error("another period has the same node")
	}
}

func TestAGraphWithoutPlotsShowsItsIndicators(t *testing.T) {
	b := newBuilder(1, 5)
	high, low := b.Column(0, series.High), b.Column(0, series.Low)
	call(b, "sma", b.Apply(series.Divide, b.Apply(series.Add, high, low), b.Number(2)), 5)
	call(b, "sma", b.Apply(series.Subtract, high, low), 5)
	call(b, "sma", b.Apply(series.Multiply, high, b.Number(3)), 5)
	call(b, "ema", call(b, "rsi", high, 14), 3)
	call(b, "sma", b.Column(0, series.Volume), 5)
	b.Call("bbands", series.Numbers{20, 2, 1.5}, b.Column(1, series.Close))
	var got []string
	for _, l := range mustFinish(t, b).Lines {
		got = append(got, fmt.Sprintf("%s: %d, price %t", l.Name, len(l.Nodes), l.Price))
	}
	want := []string{"sma 5: 1, price true", "sma 5 (2): 1, price false", "sma 5 (3): 1, price false", "rsi 14: 1, price false",
		"ema 3 of rsi: 1, price false", "sma 5 of volume: 1, price false", "bbands 20 2 1.5 0 of 5m: 3, price true"}
	if !slices.Equal(got, want) {
		t.Errorf("lines\n%q, want\n%q", got, want)
	}
}
