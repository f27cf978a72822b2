package series_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/series"
)

var spot = strategy.Market{Budget: decimal.New(1000, 0)}

// The minutes of randomPast in which the breakout trades. They span several blocks.
const firstDecision, lastDecision = 1000, 1750

// breakout buys when the close rises above the highs of a period, and sells below the lows of five minutes. Its stop trails
// the close of five-minute candles.
func breakout(tb testing.TB, period int) *series.Graph {
	b := newBuilder(1, 5)
	closes, highest := b.Column(0, series.Close), call(b, "max", b.Column(0, series.High), period)
	b.Entry = b.Begins(b.Apply(series.Greater, closes, b.Shift(highest, 1)))
	b.Exit = b.Apply(series.Less, closes, b.Shift(call(b, "min", b.Column(0, series.Low), 5), 1))
	b.Trail = b.Apply(series.Subtract, b.Column(1, series.Close), b.Number(20))
	b.Plot("highest", highest)
	return mustFinish(tb, b)
}

// plainBreakout returns what breakout has to do.
func plainBreakout(c strategy.Candles, period int) (actions []string) {
	above := func(i int) bool { return c.Close[i] > slices.Max(c.High[i-period:i]) }
	holds, stop := false, 0.0
	for minute := firstDecision; minute <= lastDecision; minute++ {
		i, trail := minute-1, c.Close[minute-minute%5-1]-20
		below := c.Close[i] < slices.Min(c.Low[i-5:i])
		switch {
		case holds && below:
			holds, actions = false, append(actions, fmt.Sprint(minute, " sell"))
		case holds && trail > stop:
			stop, actions = trail, append(actions, fmt.Sprint(minute, " raise ", trail))
		case !holds && above(i) && !above(i-1) && !below:
			holds, stop, actions = true, trail, append(actions, fmt.Sprint(minute, " buy ", trail))
		}
	}
	return actions
}

// trade runs rules as a trader does whose orders are filled at once. It skips the candles that a plan lets it skip.
func trade(tb testing.TB, r *series.Rules, input func(minute int) strategy.Input, decided func(minute int, plan strategy.Plan)) (actions []string) {
	tb.Helper()
	var (
		plan      strategy.Plan
		positions []*strategy.Position
	)
	for minute := firstDecision; minute <= lastDecision; minute++ {
		if after(minute) < plan.Wake.Candle {
			continue
		}
		for _, event := range []strategy.EventKind{strategy.CandleClosed, strategy.OrderDone} {
			in := input(minute)
			in.Event.Kind, in.Positions, in.Memory = event, positions, plan.Memory
			var err error
			if plan, err = r.Decide(&in); err != nil {
				tb.Fatal(err)
			}
			decided(minute, plan)
			if len(plan.Orders) == 0 {
				for _, s := range plan.Stops {
					positions[0].Stop, actions = s.Price, append(actions, fmt.Sprint(minute, " raise ", s.Price))
				}
				break
			}
			if o := plan.Orders[0]; o.Side == exchange.Buy {
				positions, actions = []*strategy.Position{{
					Held:      decimal.New(1, 0),
					ExitState: strategy.ExitState{Stop: o.Stop},
				}}, append(actions, fmt.Sprint(minute, " buy ", o.Stop))
			} else {
				positions, actions = nil, append(actions, fmt.Sprint(minute, " sell"))
			}
		}
	}
	return actions
}

func TestNodesBacktestsAndSearchesTradeByTheRules(t *testing.T) {
	for seed := range uint64(3) {
		past := randomPast(seed, lastDecision) // the searches share its indicators
		all := past.Series(1).Until(after(lastDecision), strategy.Series{Minutes: 1, Count: lastDecision})
		known := func(minute int) strategy.Input {
			return strategy.Input{Candles: []strategy.Candles{window(past, 1, after(minute)), window(past, 5, after(minute))}}
		}
		live := func(minute int) strategy.Input {
			in := known(minute)
			return strategy.Input{Candles: []strategy.Candles{withoutFuture(in.Candles[0]), withoutFuture(in.Candles[1])}}
		}
		for _, period := range []int{10, 40, 10} {
			want := plainBreakout(all, period)
			if len(want) < 10 {
				t.Fatalf("seed %d, period %d: too few actions to compare: %q", seed, period, want)
			}
			for _, user := range []string{"node", "backtest", "search"} {
				title := fmt.Sprintf("seed %d, period %d, %s", seed, period, user)
				r, input, present, decisions := series.NewRules(breakout(t, period), spot), live, 0, 0
				lines := make(map[exchange.Micros]float64)
				switch user {
				case "search":
					input = known
				case "backtest":
					input = func(minute int) strategy.Input { present = minute; return live(minute) }
					r.SetSkipped(func(closed exchange.Micros, all []strategy.Indicator) { lines[closed] = all[0].Values[0] })
					r.SetUpcoming(func(n int) (next []strategy.Input) {
						for minute := present + 1; minute <= min(present+n, lastDecision); minute++ {
							next = append(next, live(minute))
						}
						return next
					})
				}
				got := trade(t, r, input, func(minute int, plan strategy.Plan) {
					if decisions++; len(plan.Indicators) > 0 {
						lines[after(minute)] = plan.Indicators[0].Values[0]
					}
				})
				if !slices.Equal(got, want) {
					t.Errorf("%s:\n%q, want\n%q", title, got, want)
				}
				if user != "node" && decisions > (lastDecision-firstDecision)/2 {
					t.Errorf("%s: %d decisions, want most candles skipped", title, decisions)
				}
				for minute := firstDecision; minute <= lastDecision && user != "search"; minute++ {
					if got, want := lines[after(minute)], slices.Max(all.High[minute-period:minute]); got != want {
						t.Fatalf("%s: the line is %v after %d minutes, want %v", title, got, minute, want)
					}
				}
			}
		}
	}
}

func TestTrailCountsTheCandlesThatANodeHasMissed(t *testing.T) {
	past := randomPast(1, lastDecision)
	closes := past.Series(1).Until(after(lastDecision), strategy.Series{Minutes: 1, Count: lastDecision}).Close
	for now := firstDecision; now <= lastDecision; now += 37 {
		for _, ago := range []struct{ decided, bought, counted int }{{1, 60, 1}, {40, 60, 40}, {60, 20, 20}, {300, 400, 100}} {
			want := 0.0
			for minute := now - ago.counted + 1; minute <= now; minute++ {
				want = max(want, closes[minute-minute%5-1]-20)
			}
			plan, err := series.NewRules(breakout(t, 10), spot).Decide(&strategy.Input{
				Candles:   []strategy.Candles{withoutFuture(window(past, 1, after(now))), withoutFuture(window(past, 5, after(now)))},
				Positions: []*strategy.Position{{Held: decimal.New(1, 0), Since: after(now - ago.bought)}}, Memory: after(now - ago.decided),
			})
			if err != nil || len(plan.Stops) != 1 || plan.Stops[0].Price.InexactFloat64() != want {
				t.Errorf("minute %d, %+v: stops %v and error %v, want %v", now, ago, plan.Stops, err, want)
			}
		}
	}
}

func TestOrdersFollowFromTheResults(t *testing.T) {
	type results = map[string]float64
	now := after(10)
	held := &strategy.Position{Held: decimal.New(1, 0)}
	buying := &strategy.Position{Orders: []strategy.Order{{Order: exchange.Order{Side: exchange.Buy, Type: exchange.Market}, State: strategy.Pending}}}
	for name, test := range map[string]struct {
		results  results
		position *strategy.Position
		memory   any
		want     string
	}{
		"an entry spends the budget":           {results: results{"entry": 1}, want: "BUY spend 1000 price 0 stop 0 target 0"},
		"an entry has its prices":              {results: results{"entry": 1, "entry_price": 9.5, "stop": 9, "target": 11}, want: "BUY spend 1000 price 9.5 stop 9 target 11"},
		"the higher of stop and trail counts":  {results: results{"entry": 1, "stop": 9, "trail": 8}, want: "BUY spend 1000 price 0 stop 9 target 0"},
		"size is a share of the budget":        {results: results{"entry": 1, "size": 0.25}, want: "BUY spend 250 price 0 stop 0 target 0"},
		"size cannot exceed the budget":        {results: results{"entry": 1, "size": 3}, want: "BUY spend 1000 price 0 stop 0 target 0"},
		"no entry with a size of 0":            {results: results{"entry": 1, "size": 0}},
		"no entry with an undefined stop":      {results: results{"entry": 1, "stop": nan}},
		"no entry with a negative target":      {results: results{"entry": 1, "target": -1}},
		"no entry that is undefined":           {results: results{"entry": nan}},
		"no entry that would be sold at once":  {results: results{"entry": 1, "exit": 1}},
		"an exit with a limit allows an entry": {results: results{"entry": 1, "exit": 1, "exit_price": 12}, want: "BUY spend 1000 price 0 stop 0 target 0"},
		"no entry at the candle of an exit":    {results: results{"entry": 1}, memory: now},
		"an entry at the candle after an exit": {results: results{"entry": 1}, memory: after(9), want: "BUY spend 1000 price 0 stop 0 target 0"},
		"no second position":                   {results: results{"entry": 1}, position: held},
		"a market order is kept":               {results: results{"exit": 1}, position: buying, want: "keep BUY"},
		"an exit has its price":                {results: results{"exit": 1, "exit_price": 12}, position: held, want: "SELL spend 0 price 12 stop 0 target 0"},
		"no exit with an undefined price":      {results: results{"exit": 1, "exit_price": nan}, position: held},
	} {
		b := newBuilder(1)
		b.Entry, b.Exit = b.Bool(false), b.Bool(false)
		for result, value := range test.results {
			*map[string]*series.Ref{"entry": &b.Entry, "exit": &b.Exit, "entry_price": &b.EntryPrice, "exit_price": &b.ExitPrice,
				"stop": &b.Stop, "target": &b.Target, "trail": &b.Trail, "size": &b.Size}[result] = b.Number(value)
		}
		in := strategy.Input{Candles: []strategy.Candles{withoutFuture(window(randomPast(1, 10), 1, now))}, Memory: test.memory}
		if test.position != nil {
			in.Positions = []*strategy.Position{test.position}
		}
		plan, err := series.NewRules(mustFinish(t, b), spot).Decide(&in)
		got := ""
		for _, o := range plan.Orders {
			if o.Keep {
				got += fmt.Sprint("keep ", o.Side)
			} else {
				got += fmt.Sprintf("%s spend %s price %s stop %s target %s", o.Side, o.Spend, o.Price, o.Stop, o.Target)
			}
		}
		if err != nil || got != test.want {
			t.Errorf("%s: %q, %v; want %q", name, got, err, test.want)
		}
	}
}

func TestAmountIsTheShortestTextOfANumber(t *testing.T) {
	r, numbers := rand.New(rand.NewPCG(1, 1)), []float64{0, 1, 100, -2.5, 0.1, 5e-324, 1e18, math.Nextafter(1e18, 0), 1e300}
	for range 2000 {
		numbers = append(numbers, r.NormFloat64()*math.Pow10(r.IntN(42)-21))
	}
	for _, f := range numbers {
		want := decimal.RequireFromString(strconv.FormatFloat(f, 'f', -1, 64)).Truncate(2 * exchange.UnitPlaces)
		if got := series.Amount(f); !got.Equal(want) || got.Exponent() != want.Exponent() {
			t.Errorf("%g is %s with the exponent %d, want %s with %d", f, got, got.Exponent(), want, want.Exponent())
		}
	}
}
