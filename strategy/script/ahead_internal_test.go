package script

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"

	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

// A backtest sends the candles of many decisions at once, and a node those of one. The last candles of a block and the
// first of the next one are among them.
func TestLaterCandlesChangeNoIndicator(t *testing.T) {
	const first, decisions = 1_000_092 - strategy.MaxCandles, 12
	r, price := rand.New(rand.NewPCG(1, 1)), 100.0
	var inputs [][]float64
	var candles []float64
	for n := range strategy.MaxCandles + decisions - 1 {
		open := price
		price *= 1 + 0.01*r.NormFloat64()
		candles = append(candles, open, max(open, price)+r.Float64(), min(open, price)-r.Float64(), price, 10*r.Float64())
		if n+1 >= strategy.MaxCandles {
			inputs = append(inputs, append([]float64{price, float64(first+n+1) * 60e6, 0, float64(len(candles) / columns)}, candles...))
			candles = nil
		}
	}
	calls := []string{"ta.sma(ta.rsi(m.close), 5)", "ta.correl(ta.ema(m.close), m.volume)", "ta.ema(m.close[5:])"}
	for name, f := range series.Functions() {
		var arguments []string
		for _, param := range strings.Fields(f.Signature) {
			if !strings.Contains(param, "=") {
				arguments = append(arguments, "m."+strings.NewReplacer("periods", "volume", "real1", "open", "real0", "close", "real", "close").Replace(param))
			}
		}
		if name == "vwap" { // a day of these candles is too long
			arguments = append(arguments, "ta.floor(m.close)")
		}
		calls = append(calls, fmt.Sprintf("ta.%s(%s)", name, strings.Join(arguments, ", ")))
	}
	for _, call := range calls {
		source := fmt.Sprintf("timeframe = 1\nwarmup = 200\ndef decide(m):\n  r = %s\n  print([(c[0], c[-2], c[-1]) for c in (r if type(r) == 'tuple' else [r])])", call)
		logs := func(together bool) (all []string) {
			c := newInterpreter(t.Context())
			if r := c.respond(&request{Name: "test", Source: source, Load: true}); r.Error != "" {
				t.Fatal(r.Error)
			}
			for len(all) < decisions {
				next := &request{}
				for _, in := range inputs[len(all):] {
					if next.Inputs = append(next.Inputs, in...); !together {
						c.instances[0].calls = nil
						break
					}
				}
				for _, a := range c.respond(next).Answers {
					if a.Error != "" {
						t.Fatalf("%s: %s", call, a.Error)
					}
					all = append(all, a.Log...)
				}
			}
			return all
		}
		if single, together := logs(false), logs(true); !reflect.DeepEqual(single, together) {
			t.Errorf("%s:\none by one %q\n  together %q", call, single, together)
		}
	}
}
