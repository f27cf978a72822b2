package series_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

func TestIndicatorsOfABlockHaveTheBitsOfTheWholeWindow(t *testing.T) {
	for _, divisor := range []float64{977, 977e9} { // sums of whole numbers have no rounding errors
		checkBitsOfABlock(t, divisor)
	}
}

// checkBitsOfABlock compares all indicators with the library's, for prices of about 1000 / divisor.
func checkBitsOfABlock(t *testing.T, divisor float64) {
	t.Helper()
	c := randomPast(1, 7000).Series(5).Block(after(6000))
	columns := [][]float64{c.Open, c.High, c.Low, c.Close, c.Volume}
	for _, column := range columns {
		for i := range column {
			column[i] /= divisor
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

// threeValued returns an And or an Or of two values, of which each is 0, 1 or undefined.
func threeValued(op series.Op, x, y float64) float64 {
	switch {
	case op == series.And && (x == 0 || y == 0):
		return 0
	case op == series.Or && (x == 1 || y == 1):
		return 1
	default:
		return x * y
	}
}

func TestChainsOfConditionsHaveTheValuesOfTheirSteps(t *testing.T) {
	blocks := [][]float64{{0, 0, 0}, {0, 0, 0}, {1, 1, 1}, {nan, nan, nan}, {1, 0, 0}, {0, 1, 1}, {1, nan, 0}}
	for seed := range uint64(30) {
		random, b := rand.New(rand.NewPCG(seed, 1)), newBuilder(1)
		var nodes []series.Ref
		for _, column := range series.Columns {
			nodes = append(nodes, b.Apply(series.Greater, b.Column(0, column), b.Number(0)))
		}
		type step struct {
			op   series.Op
			x, y int
		}
		var steps []step
		for range 150 { // most steps continue a chain, and some share its inner nodes
			s := step{series.And, len(nodes) - 1, random.IntN(1 + random.IntN(len(nodes)))}
			if len(steps)/4%2 == 1 {
				s.op = series.Or
			}
			steps, nodes = append(steps, s), append(nodes, b.Apply(s.op, nodes[s.x], nodes[s.y]))
		}
		b.Entry = nodes[len(nodes)-1]
		e := series.NewEvaluator(mustFinish(t, b))
		for block := range 30 {
			var want [][]float64
			for range series.Columns {
				want = append(want, blocks[random.IntN(len(blocks))])
			}
			e.Load(0, &strategy.Candles{Open: want[0], High: want[1], Low: want[2], Close: want[3], Volume: want[4], Time: after(3)})
			for _, s := range steps {
				values := make([]float64, 3)
				for i := range values {
					values[i] = threeValued(s.op, want[s.x][i], want[s.y][i])
				}
				want = append(want, values)
			}
			for _, at := range random.Perm(len(nodes)) {
				if got := e.Until(nodes[at], after(3)); !slices.EqualFunc(got, want[at], same) {
					t.Fatalf("seed %d, block %d: condition %d is %v, want %v", seed, block, at, got, want[at])
				}
			}
		}
	}
}

func TestBacktestWithoutAChartComputesNoLines(t *testing.T) {
	past := randomPast(1, lastDecision)
	r := series.NewRules(breakout(t, 10), spot)
	r.SetUpcoming(func(int) []strategy.Input { return nil })
	now := after(firstDecision)
	candles := []strategy.Candles{withoutFuture(window(past, 1, now)), withoutFuture(window(past, 5, now))}
	plan, err := r.Decide(&strategy.Input{Candles: candles})
	if err != nil || len(plan.Indicators) > 0 {
		t.Errorf("indicators %v and error %v, want none", plan.Indicators, err)
	}
}
