package script_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/strategytest"
)

// Errors have the position in the file and say what to change.
func TestErrors(t *testing.T) {
	for _, tt := range []struct{ name, source, want string }{
		{"syntax", "timeframe = \"15m\"\ndef decide(m)\n    return None", `x.star:2:14: got newline, want ':'`},
		{"import", "import numpy", `x.star:1:1: got import, want primary expression; there is no import; ta has the indicators`},
		{"unknown name", "timeframe = \"15m\"\ndef decide(m):\n    return bye()", `x.star:3:12: undefined: bye`},
		{"empty file", "", `x.star: it has no function decide and no entry: add a line`},
		{"no decide", "timeframe = \"15m\"", `x.star: it has no function decide and no entry: add a line`},
		{"no timeframe", "def decide(m): pass", `x.star: timeframe is missing: add a line such as timeframe = "15m"`},
		{"timeframe", "timeframe = \"7m\"\ndef decide(m): pass", `x.star: timeframe "7m": want "1m", "3m", "5m"`},
		{"warmup", "timeframe = \"1m\"\nwarmup = 5000\ndef decide(m): pass", `x.star: warmup 5000: want the number of candles that the script needs, 1 to 999`},
		{"parameter without range", "p = param(\"fast\", 9)", `x.star:1:10: param: missing argument for low: want param("fast", 9, low = 2, high = 50)`},
		{"default out of range", "p = param(\"fast\", 9, 10, 20)", `x.star:1:10: parameter fast: fast 9: want 10 to 20`},
		{"recursion", "def f(): f()\nf()", `x.star:1:10: function f called recursively; use a loop instead`},
		{"loop", "while True: pass", `x.star:1:1: it runs too long: a decision can have 20 million steps, so look for a loop that does not end`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h, err := script.Open(t.Context(), strategy.Script{Name: "x", Source: tt.source}, nil)
			if err == nil {
				h.Close()
			}
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("error %v\nwant %s", err, tt.want)
			}
		})
	}
}

// input returns an input with n candles.
func input(n int, at exchange.Micros) strategy.Input {
	prices := strategytest.Closes(0.5, n+2, 0.51, 0.52)[2:]
	return strategy.Input{Time: at, Price: strategytest.D("0.52"),
		Candles: []strategy.Candles{{Open: prices, High: prices, Low: prices, Close: prices, Volume: prices, Time: at}}}
}

const minute = exchange.Micros(60_000_000)

// decide runs the body of decide once, for up to limit.
func decide(t *testing.T, body string, limit time.Duration) (strategy.Plan, error) {
	t.Helper()
	source := "timeframe = \"1m\"\nwarmup = 40\ndef decide(m):\n    " + strings.ReplaceAll(body, "\n", "\n    ")
	h := script.NewHost(t.Context(), strategy.Script{Name: "x", Source: source}, nil)
	defer h.Close()
	h.SetLimit(limit)
	s := strategytest.New(t, h.Definition(), strategytest.Market("0.52"))
	in := input(40, 1000*minute)
	for { // as a trader does
		if plan, err := s.Decide(&in); !errors.Is(err, strategy.ErrInterrupted) {
			return plan, err
		}
	}
}

func TestPlanHasTheIndicators(t *testing.T) {
	h := host(t, "x", `
timeframe = "1m"
warmup = 40
btc = candles("1h", 20, symbol = "BTCUSDT")
def decide(m):
    ta.ema(ta.ema(m.close, 3), timeperiod = 4)
    ta.rsi(m.close)
    ta.bbands(m.close[5:], 20)
    ta.sma(m.volume, 5)
    ta.sma(btc.close, 5)
    ta.rsi(m.close)
`)
	in := input(40, 1000*minute)
	in.Candles = append(in.Candles, input(20, 960*minute).Candles...)
	plan, err := strategytest.New(t, h.Definition(), strategytest.Market("0.52")).Decide(&in)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, i := range plan.Indicators {
		got = append(got, fmt.Sprintf("%s: %d, price %t", i.Name, len(i.Values), i.Price))
	}
	want := []string{"ema 3: 1, price true", "ema 4: 1, price true", "rsi 14: 1, price false", "bbands 20 2 2 0: 3, price true",
		"sma 5: 1, price false", "sma 5 of BTCUSDT: 1, price false"}
	if !slices.Equal(got, want) {
		t.Errorf("indicators\n got %q\nwant %q", got, want)
	}
}

func TestOrders(t *testing.T) {
	for _, tt := range []struct{ body, want string }{
		{"return None", ""},
		{"return buy(spend = m.budget)", "0.0 buy market for 1000"},
		{"return buy(m.budget / 3, price = m.price * 0.9)", "0.0 buy 0.468 for 333.3333333333333"},
		{"return [buy(spend = 10, price = 0.5 - i / 100, lot = i) for i in range(3)]", "0.0 buy 0.5 for 10, 1.0 buy 0.49 for 10, 2.0 buy 0.48 for 10"},
		{"return sell(price = 0.6) if not m.held else None", "0.0 sell 0.6"},
		{"return buy(spend = ta.sma(m.close, 2)[-1])", "0.0 buy market for 0.515"},
		{"upper, middle, lower = ta.bbands(m.close, timeperiod = 20)\nreturn buy(spend = 10) if m.close[-1] > upper[-1] else None", "0.0 buy market for 10"},
		{"return buy(spend = ta.MACD(m.close)[0][-1] * 1e6) if ta.rsi(m.close)[-1] > 50 else None", "0.0 buy market for 2211.3"},
	} {
		plan, err := decide(t, tt.body, time.Minute)
		if err != nil {
			t.Errorf("%s: %v", tt.body, err)
		} else if got := strategytest.Format(plan); !strings.HasPrefix(got, tt.want) || tt.want == "" && got != "" {
			t.Errorf("%s: plan %q, want %q", tt.body, got, tt.want)
		}
	}
}

// An error ends a decision, not the script.
func TestErrorsOfDecisions(t *testing.T) {
	for _, tt := range []struct{ body, want string }{
		{"return m.close[-41]", "x.star:4:19: numbers index -41 out of range [-40:39]; raise warmup"},
		{"return 1 / 0", "x.star:4:14: floating-point division by zero; test the divisor first"},
		{"return 5", "x.star: decide returned a int: want buy(…), sell(…), a list of them, or None"},
		{"return buy()", "x.star:4:15: buy: want either spend, such as buy(spend = m.budget), or quantity"},
		{"return buy(spend = float(\"nan\"))", "x.star:4:15: buy: spend: nan: want a number up to 1e15"},
		{"return ta.ema(m.close, 50)", "x.star:4:18: ta.ema: 40 values, but it needs 50: set warmup to 50 or more"},
		{"return ta.ema(m.close, 0)", "x.star:4:18: ta.ema: timeperiod: 0: want a whole number from 1 to 1000"},
		{"return m.closes", "x.star:4:13: market has no .closes field or method (did you mean .close?)"},
		{"m.memory = sell()", "x.star: json.encode: cannot encode order as JSON; it can have numbers"},
		{"m.memory = \"x\" * 100000", "x.star: m.memory has 100002 bytes as JSON: want at most 32768"},
		{"return m.close == m.open and 1 or m.held > \"a\"", "x.star:4:"},
	} {
		_, err := decide(t, tt.body, time.Minute)
		if err == nil || !strings.Contains(err.Error(), tt.want) || errors.Is(err, strategy.ErrFault) {
			t.Errorf("%s: error %v\nwant %s", tt.body, err, tt.want)
		}
	}
}

// tooLong is the fault of any of the scripts below on a machine that is busy enough.
const tooLong = "a decision took longer than"

// A script that misbehaves gets an ErrFault in time, and does not run again.
func TestFaults(t *testing.T) {
	for _, tt := range []struct{ name, body, want string }{
		{"endless loop", "while True: pass", "it runs too long"},
		{"allocation", "return [0] * (1 << 29)", "more than 512 MB of memory"},
		{"growing list", "all = [0]\nwhile True: all = all + all", "more than 512 MB of memory"},
		{"nested values", "a = []\nfor i in range(150000): a = [a]\nreturn str(a)", "its values are nested too deeply"},
		{"slow built-in function", "a = [0] * 1000000\nwhile True: 1 in a", tooLong},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			began, limit := time.Now(), 10*time.Second
			if tt.want == tooLong {
				limit = time.Second
			}
			_, err := decide(t, tt.body, limit)
			if !errors.Is(err, strategy.ErrFault) || !strings.Contains(err.Error(), tt.want) && !strings.Contains(err.Error(), tooLong) {
				t.Errorf("error %v, want %s", err, tt.want)
			}
			t.Log(err, time.Since(began))
		})
	}
}

// Neither the rest of the computation nor its time limit may hold up a node that stops.
func TestScriptEndsWithItsContext(t *testing.T) {
	const source = "timeframe = \"1m\"\nwarmup = 1\ndef decide(m):\n    a = [0] * 1000000\n    while True: 1 in a"
	interrupted := errors.New("interrupted by the test")
	for name, open := range map[string]func(context.Context, strategy.Script) (*strategy.Definition, error){
		"in a process": func(ctx context.Context, s strategy.Script) (*strategy.Definition, error) {
			h := script.NewHost(ctx, s, nil)
			t.Cleanup(h.Close)
			h.SetLimit(time.Hour)
			return h.Definition(), nil
		},
		"in this process": func(ctx context.Context, s strategy.Script) (*strategy.Definition, error) {
			return script.Local(ctx, s, nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancelCause(t.Context())
			d, err := open(ctx, strategy.Script{Name: "x", Source: source})
			if err != nil {
				t.Fatal(err)
			}
			s := strategytest.New(t, d, strategytest.Market("0.52"))
			time.AfterFunc(100*time.Millisecond, func() { cancel(interrupted) }) // most likely during the decision
			in := input(1, minute)
			if _, err := s.Decide(&in); !errors.Is(err, interrupted) || errors.Is(err, strategy.ErrFault) {
				t.Errorf("error %v, want the cause of the context", err)
			}
			if _, err := d.New(strategytest.Market("0.52"), nil); !errors.Is(err, interrupted) {
				t.Errorf("new strategy: error %v, want the cause of the context", err)
			}
		})
	}
}

func TestHugeOutputIsCut(t *testing.T) {
	h := script.NewHost(t.Context(), strategy.Script{Name: "x", Source: "timeframe = \"1m\"\nwarmup = 1\nline = \"x\" * 10000\ndef decide(m):\n    for i in range(100000): print(line)"}, nil)
	defer h.Close()
	s := strategytest.New(t, h.Definition(), strategytest.Market("0.52"))
	in := input(1, minute)
	if _, err := s.Decide(&in); err != nil {
		t.Fatal(err)
	}
}

func TestMemoryComesBackAfterAFailover(t *testing.T) {
	const source = "timeframe = \"1m\"\nwarmup = 2\ndef decide(m):\n    m.memory[\"calls\"] = m.memory.get(\"calls\", 0) + 1\n    return buy(spend = m.memory[\"calls\"])"
	var memory any
	for call := range 3 {
		d := host(t, "x", source).Definition() // another node
		if memory != nil {
			var err error
			if memory, err = d.DecodeMemory(memory.([]byte)); err != nil {
				t.Fatal(err)
			}
		}
		in := input(2, exchange.Micros(call+1)*minute)
		in.Memory = memory
		plan := strategytest.Decide(t, strategytest.New(t, d, strategytest.Market("0.52")), in)
		if got, want := strategytest.Format(plan), "0.0 buy market for "+string(rune('1'+call)); got != want {
			t.Errorf("plan %q, want %q", got, want)
		}
		encoded, err := plan.Memory.(interface{ MarshalJSON() ([]byte, error) }).MarshalJSON()
		if err != nil {
			t.Fatal(err)
		}
		memory = encoded
	}
}

// Otherwise a script would pay fees for hundreds of trades a minute.
func TestBuysAtTheMarketPriceOnceInACandle(t *testing.T) {
	h := host(t, "x", "timeframe = \"1m\"\nwarmup = 1\ndef decide(m): return buy(spend = 10)")
	s := strategytest.New(t, h.Definition(), strategytest.Market("0.52"))
	sale := strategytest.Order(exchange.Sell, 0, strategy.Closed, "0.5", "20", "20")
	for _, tt := range []struct {
		candle exchange.Micros
		event  strategy.Event
		want   string
	}{
		{1, strategy.Event{Kind: strategy.CandleClosed}, "0.0 buy market for 10"},
		{1, strategy.Event{Kind: strategy.OrderDone, Order: &sale}, ""},
		{1, strategy.Event{Kind: strategy.Timer}, ""},
		{2, strategy.Event{Kind: strategy.CandleClosed}, "0.0 buy market for 10"},
	} {
		in := input(1, tt.candle*minute)
		in.Event = tt.event
		if got := strategytest.Format(strategytest.Decide(t, s, in)); got != tt.want {
			t.Errorf("plan %q after %+v, want %q", got, tt.event, tt.want)
		}
	}
}

func TestScriptSeesCandlesThatWereLoadedAgain(t *testing.T) {
	h := host(t, "x", "timeframe = \"1m\"\nwarmup = 40\ndef decide(m):\n    return sell() if m.close[-1] < 0.5 else None")
	s, in := strategytest.New(t, h.Definition(), strategytest.Market("0.52")), input(40, 1000*minute)
	for want, price := range []float64{0.52, 0.4} {
		in.Candles[0].Close[39], in.CandleChanges = price, want
		if plan, err := s.Decide(&in); err != nil || len(plan.Orders) != want {
			t.Errorf("after a close at %v: the orders %v and the error %v, want %d", price, plan.Orders, err, want)
		}
	}
}
