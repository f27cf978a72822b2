package series_test

import (
	"slices"
	"testing"

	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

func TestIndicatorsOfABlockHaveTheBitsOfTheWholeWindow(t *testing.T) {
	c := randomPast(1, 7000).Series(5).Block(after(6000))
	columns := [][]float64{c.Open, c.High, c.Low, c.Close, c.Volume}
	for _, column := range columns {
		for i := range column {
			column[i] /= 977 // sums of whole numbers have no rounding errors
		}
		copy(column[940:], slices.Repeat(column[940:941], 35)) // a flat period
	}
	for name, f := range series.Functions() {
		if f.Positions {
			continue
		}
		for _, period := range []float64{f.Defaults[0], 2, 7, 150} {
			b, numbers := newBuilder(5), f.Defaults
			numbers[0] = period
			var args []series.Ref
			var values [][]float64
			for _, param := range f.Params[:f.Columns] {
				at := max(slices.Index(series.Columns, series.Op(param)), 0)
				args, values = append(args, b.Column(0, series.Columns[at])), append(values, columns[at])
			}
			results := b.Call(name, numbers, args...)
			b.Entry = b.Bool(true)
			e := series.NewEvaluator(mustFinish(t, b))
			e.Load(0, &c)
			whole, err := f.Compute(values, numbers)
			if err != nil {
				t.Fatal(err)
			}
			for r, result := range results {
				got, want := e.Until(result, c.Time), whole[r][len(c.Close)-strategy.BlockLength:]
				if !slices.EqualFunc(got, want, same) {
					t.Errorf("result %d of %s with %v is\n%v, want\n%v", r, name, period, got, want)
				}
			}
		}
	}
}

func TestAndOfConditionsThatStayTheSameForAWholeBlock(t *testing.T) {
	b := newBuilder(1)
	positive := func(column series.Op) series.Ref { return b.Apply(series.Greater, b.Column(0, column), b.Number(0)) }
	b.Entry = b.Apply(series.And, b.Apply(series.And, positive(series.Open), positive(series.High)), positive(series.Close))
	e := series.NewEvaluator(mustFinish(t, b))
	blocks := [][]float64{{0, 0, 0}, {1, 1, 1}, {nan, nan, nan}, {1, 0, 0}, {0, 0, 1}, {0, nan, 0}}
	for n := range 6 * 6 * 6 {
		x, y, z := blocks[n%6], blocks[n/6%6], blocks[n/36]
		e.Load(0, &strategy.Candles{Open: x, High: y, Close: z, Time: after(3)})
		want := make([]float64, 3)
		for i := range want {
			if x[i] != 0 && y[i] != 0 && z[i] != 0 {
				want[i] = x[i] * y[i] * z[i]
			}
		}
		if got := e.Until(b.Entry, after(3)); !slices.EqualFunc(got, want, same) {
			t.Errorf("%v and %v and %v is %v, want %v", x, y, z, got, want)
		}
	}
}
