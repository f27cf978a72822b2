package ta_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/markcheno/go-talib"

	"hedgehog/strategy/series"
)

// ohlcv has the columns of candles by the names of the parameters that take them.
type ohlcv map[string][]float64

// randomCandles returns 400 candles that begin at a price of 1.
func randomCandles(seed uint64) ohlcv {
	r, price, m := rand.New(rand.NewPCG(seed, 1)), 1.0, ohlcv{}
	for i := range 400 {
		open := price
		price *= 1 + 0.004*r.NormFloat64() + 0.004*math.Sin(float64(i)/3)
		for name, v := range map[string]float64{
			"open": open, "high": max(open, price) * (1 + 0.003*r.Float64()), "low": min(open, price) * (1 - 0.003*r.Float64()),
			"close": price, "real": price, "real0": price, "real1": open, "volume": 0.1 + r.Float64(), "periods": float64(2 + i%29), "session": float64(i / 48),
		} {
			m[name] = append(m[name], v)
		}
	}
	return m
}

// with returns a copy whose columns are changed by f.
func (m ohlcv) with(f func(name string, values []float64) []float64) ohlcv {
	changed := ohlcv{}
	for name, values := range m {
		changed[name] = f(name, slices.Clone(values))
	}
	return changed
}

func (m ohlcv) times(price, volume float64) ohlcv {
	return m.with(func(name string, values []float64) []float64 {
		factor, other := map[string]float64{"volume": volume, "periods": 1, "session": 1}[name]
		if !other {
			factor = price
		}
		for i := range values {
			values[i] *= factor
		}
		return values
	})
}

// call returns the results of an indicator by the name that scripts use, with NaN before the first. Parameters after the
// numbers have their defaults.
func (m ohlcv) call(tb testing.TB, name string, numbers ...float64) [][]float64 {
	tb.Helper()
	f := series.Functions()[name]
	var columns [][]float64
	for _, param := range f.Params[:f.Columns] {
		columns = append(columns, m[param])
	}
	all := f.Defaults
	for at, n := range numbers {
		if err := f.Check(f.Columns+at, n); err != nil {
			tb.Fatal(err)
		}
		all[at] = n
	}
	results, err := f.Compute(columns, all)
	if err != nil {
		tb.Fatal(err)
	}
	for _, values := range results {
		for i := range f.Variant(all).Lookback {
			values[i] = math.NaN()
		}
	}
	return results
}

// checkScaled checks that got is want times factor, within a millionth of the largest value.
func checkScaled(tb testing.TB, title string, got, want [][]float64, factor float64) {
	tb.Helper()
	for r := range want {
		largest := 0.0
		for _, v := range want[r] {
			if math.Abs(v) > largest {
				largest = math.Abs(v)
			}
		}
		for i, v := range got[r] {
			if math.IsNaN(v) != math.IsNaN(want[r][i]) || math.Abs(v/factor-want[r][i]) > 1e-6*largest {
				tb.Errorf("%s: result %d has %v for candle %d, want %v", title, r, v, i, want[r][i]*factor)
				return
			}
		}
	}
}

// powers has the functions by the powers of the factors of prices and volumes with which their results grow.
var powers = map[[2]float64]string{
	{0, 0}: "adx adxr aroon aroonosc beta bop cci cmo correl div dmi dx ht_dcperiod ht_dcphase ht_sine ht_trendmode maxindex mfi minindex minmaxindex " +
		"minus_di natr plus_di ppo roc rocp rocr rocr100 rsi stoch stochf stochrsi stochrsi_tv trix ultosc willr",
	{1, 0}: strings.Join(namesOf(func(f *series.Function) bool { return f.Price }), " ") +
		" add apo atr ht_phasor linearreg_slope macd macdext macdfix minus_dm mom plus_dm sarext stddev sub sum trange",
	{2, 0}:   "mult var",
	{0.5, 0}: "sqrt",
	{0, 1}:   "ad adosc obv",
}

// elementary has the functions that do not scale, with what they make of each value.
var elementary = map[string]func(float64) float64{
	"acos": math.Acos, "asin": math.Asin, "atan": math.Atan, "ceil": math.Ceil, "cos": math.Cos, "cosh": math.Cosh, "exp": math.Exp,
	"floor": math.Floor, "ln": math.Log, "log10": math.Log10, "sin": math.Sin, "sinh": math.Sinh, "tan": math.Tan, "tanh": math.Tanh,
	"linearreg_angle": func(slope float64) float64 { return math.Atan(slope) * 180 / math.Pi },
}

func TestEveryIndicatorScalesWithPricesAndVolumes(t *testing.T) {
	powerOf := make(map[string][2]float64)
	for power, names := range powers {
		for _, name := range strings.Fields(names) {
			powerOf[name] = power
		}
	}
	type variant struct {
		name    string
		numbers []float64
	}
	variants := []variant{{"natr", []float64{1}}, {"stddev", []float64{20, 1.5}}}
	for name := range series.Functions() {
		variants = append(variants, variant{name: name})
	}
	for average := range 9 {
		variants = append(variants, variant{"bbands", []float64{20, 1, 3, float64(average)}}, variant{"ppo", []float64{5, 10, float64(average)}})
	}
	for exponent := -11; exponent <= 6; exponent++ {
		base, price, volume := randomCandles(uint64(exponent+11)), math.Pow10(exponent), math.Pow10([]int{-8, 0, 12}[(exponent+11)%3])
		ordinary, scaled := base.times(100, 100), base.times(price, volume)
		for _, v := range variants {
			title := fmt.Sprintf("%s%v at a price of %g and a volume of %g", v.name, v.numbers, price, volume)
			got := scaled.call(t, v.name, v.numbers...)
			if power, ok := powerOf[v.name]; ok {
				checkScaled(t, title, got, ordinary.call(t, v.name, v.numbers...), math.Pow(price/100, power[0])*math.Pow(volume/100, power[1]))
				continue
			}
			f, want := elementary[v.name], slices.Clone(scaled["real"])
			if f == nil {
				t.Fatalf("add %s to powers or elementary", v.name)
			}
			if v.name == "linearreg_angle" {
				want = scaled.call(t, "linearreg_slope")[0]
			}
			for i := range want {
				want[i] = f(want[i])
			}
			checkScaled(t, title, got, [][]float64{want}, 1)
		}
	}
}

// standingStill returns m with the candles from first to before end at the close of the one before them, without volume.
func (m ohlcv) standingStill(first, end int) ohlcv {
	return m.with(func(name string, values []float64) []float64 {
		for i := first; i < end && name != "periods" && name != "session"; i++ {
			if values[i] = m["close"][max(first-1, 0)]; name == "volume" {
				values[i] = 0
			}
		}
		return values
	})
}

func TestSmallPricesThatStandStill(t *testing.T) {
	m := randomCandles(1).standingStill(100, 160)
	for _, name := range namesOf(func(f *series.Function) bool { return f.Oscillator }) {
		if name != "bop" && !strings.HasPrefix(name, "stochrsi") { // one has no period, the others magnify rounding errors
			checkScaled(t, name, m.times(1e-8, 1).call(t, name, 4), m.times(100, 1).call(t, name, 4), 1)
		}
	}
	for _, name := range []string{"stddev", "correl", "mfi"} {
		if got := m.times(1e-5, 1).call(t, name)[0][159]; got != 0 {
			t.Errorf("%s is %v, want 0", name, got)
		}
	}
}

// A result that is too early changes when later candles are left out. One that is too late ignores its own candle.
func TestNoIndicatorIsConstantOrMisplaced(t *testing.T) {
	for _, m := range []ohlcv{randomCandles(1), randomCandles(2).standingStill(0, 40)} {
		for name := range series.Functions() {
			all := m.call(t, name)
			for r, values := range all {
				if defined := slices.DeleteFunc(slices.Clone(values), math.IsNaN); len(slices.Compact(defined)) < 5 {
					t.Errorf("result %d of %s is nearly constant: %v", r, name, values)
				}
			}
			late := true
			for end := 200; end < 220 && (late || end < 203); end++ {
				earlier := m.with(func(_ string, values []float64) []float64 { return values[:end] })
				checkScaled(t, name+" without later candles", earlier.call(t, name), all, 1)
				for name, values := range earlier {
					if name != "periods" && name != "session" {
						values[end-1] *= []float64{0.5, 2}[end%2] + map[string]float64{"high": 0.1, "real1": 0.1}[name]
					}
				}
				for r, values := range earlier.call(t, name) {
					late = late && values[end-1] == all[r][end-1]
				}
			}
			if late {
				t.Errorf("%s ignores the latest candle", name)
			}
		}
	}
}

func TestCorrectedIndicatorsKeepTheirBitsAtOrdinaryPrices(t *testing.T) {
	for seed, price := range []float64{0.5, 3, 2500, 90_000} {
		m := randomCandles(uint64(seed)).standingStill(100, 160).times(price, 1000)
		upper, middle, lower := talib.BBands(m["close"], 5, 2, 2, talib.SMA)
		deviation := talib.StdDev(m["close"], 5, 1)
		for i, still := 103, m["close"][99]; i < 160; i++ { // here the library has rounding noise
			upper[i], middle[i], lower[i], deviation[i] = still, still, still, 0
		}
		for name, want := range map[string][][]float64{
			"bbands": {upper, middle, lower},
			"stddev": {deviation},
			"correl": {talib.Correl(m["close"], m["open"], 30)},
			"mfi":    {talib.Mfi(m["high"], m["low"], m["close"], m["volume"], 14)},
			"natr":   {talib.Natr(m["high"], m["low"], m["close"], 14)},
			"rsi":    {talib.Rsi(m["close"], 14)},
		} {
			for r, got := range m.call(t, name) {
				if !slices.Equal(got[30:], want[r][30:]) {
					t.Errorf("result %d of %s at a price of %v differs from that of the library", r, name, price)
				}
			}
		}
	}
}

// namesOf returns the names of the functions that have a property.
func namesOf(has func(*series.Function) bool) (names []string) {
	for name, f := range series.Functions() {
		if has(f) {
			names = append(names, name)
		}
	}
	return names
}
