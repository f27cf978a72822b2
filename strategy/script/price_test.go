package script_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

// inDirection returns a script of five-minute candles that opens a position after each falling one, and closes it after twelve.
// sign is -1 for short positions.
func inDirection(sign float64, trail, rest string) string {
	rules := "entry, exit, trail = close < open, position.age >= 12, %s\n%s"
	if sign < 0 {
		rules = "sell_short(close < open, position.age >= 12, trail = %s)\n%s"
	}
	return fmt.Sprintf("timeframe, warmup, sign = 5, 2, %v\n", sign) + fmt.Sprintf(rules, trail, rest)
}

// seen is what a script of inDirection knows at a trade.
type seen struct {
	price, close float64
	rose, opens  bool // the last closed candle has risen; the trade is the first of its candle
}

// checkExits checks that each position ends with the first trade at which a judge, given its entry price, wants that.
func checkExits(t *testing.T, source string, newJudge func(entry float64) func(seen) bool) {
	t.Helper()
	const perCandle = 15
	trades := walk(2003)[9:] // from the start of a candle
	orders := ordersEverywhere(t, source, trades)
	orders = slices.DeleteFunc(orders, func(o exchange.Order) bool { return o.ExecutedQuantity.IsZero() })
	orders = slices.CompactFunc(orders, func(a, b exchange.Order) bool { return a.Side == b.Side }) // without the sales of remainders
	judged := 0
	for i := 0; i+1 < len(orders); i += 2 {
		bought := slices.IndexFunc(trades, func(k exchange.Trade) bool { return k.Time == orders[i].UpdateTime })
		ends, at := newJudge(fillPrice(orders[i])), bought+1
		for ; at/perCandle < bought/perCandle+12; at++ {
			first := at - at%perCandle
			open, last := trades[first-perCandle].Price.Float(), trades[first-1].Price.Float()
			if ends(seen{trades[at].Price.Float(), last, last > open, at == first}) {
				judged++
				break
			}
		}
		if got := orders[i+1].UpdateTime; got != trades[at].Time {
			t.Fatalf("%s\nposition %d from %v has ended at %v, want %v", source, i/2, orders[i].UpdateTime, got, trades[at].Time)
		}
	}
	if judged < 20 {
		t.Errorf("%s\nonly %d positions have ended by the exit under test", source, judged)
	}
}

func TestTrailFollowsThePriceWithTheLastClosedCandle(t *testing.T) {
	const trail = "where(sign * (position.price / position.entry - 1) > 0.002, position.price * (1 - sign * where(close > open, 0.009, 0.004)), 0)"
	for _, sign := range []float64{1, -1} {
		checkExits(t, inDirection(sign, trail, ""), func(entry float64) func(seen) bool {
			stop := math.Inf(-1)
			return func(s seen) bool {
				for _, price := range []float64{s.close, s.price} {
					if sign*(price/entry-1) > 0.002 && (s.opens || price == s.price) {
						stop = max(stop, sign*price-price*map[bool]float64{true: 0.009, false: 0.004}[s.rose])
					}
				}
				return sign*s.price <= stop
			}
		})
	}
}

func TestTakeProfitWaitsWhileItsConditionHolds(t *testing.T) {
	for _, sign := range []float64{1, -1} {
		checkExits(t, inDirection(sign, "None", "exits(take_profit = 0.004, take_profit_unless = {'fell': close <= open})"), func(entry float64) func(seen) bool {
			applied := false
			return func(s seen) bool {
				reached := func(price float64) bool { return sign*(price/entry-1) >= 0.004 }
				rested := applied && sign > 0 // the trade that closes a candle fills the order before it is withdrawn
				applied = s.rose
				return (rested || applied) && reached(s.price) || applied && s.opens && reached(s.close)
			}
		})
	}
}

func TestExitsOnCandles(t *testing.T) {
	const trail, profit = "trail = where(position.price > 1.03 * position.entry, position.price * 0.99, 0)", "exits(take_profit = 0.02, "
	const breakEven = `def decide(m):
    if not m.held:
        return buy(spend = 1, stop = 0.00097) if entry[-1] else None
    return sell(stop = 0.001) if m.peak >= 0.00103 else sell(quantity = 500, price = 0.00103)`
	rising := [][4]exchange.Units{{1000, 1030, 1000, 1030}, {1030, 1060, 1030, 1060}, {1060, 1060, 900, 900}}
	for name, tt := range map[string]struct {
		rules   string
		candles [][4]exchange.Units // open, high, low and close, after a purchase at 1000
		want    float64
	}{
		"a low after the high does not reach the new stop": {trail, [][4]exchange.Units{{1000, 1100, 900, 950}, {950, 950, 950, 950}}, 950},
		"the new stop applies to the next candle":          {trail, [][4]exchange.Units{{1000, 1100, 900, 1095}, {1095, 1095, 950, 950}}, 1089},
		"a close below the new stop sells at the open":     {trail, [][4]exchange.Units{{1000, 1100, 1000, 1050}, {1099, 1200, 1099, 1200}}, 1099},
		"the take-profit sells when it returns":            {profit + "take_profit_unless = position.age < 2)", rising, 1060},
		"an undefined condition withdraws nothing":         {profit + "take_profit_unless = close / 0 > 0)", rising, 1020},
		"a stop after the sale of an OCO waits too":        {breakEven, [][4]exchange.Units{{1020, 1040, 980, 1010}, {990, 990, 990, 990}}, 990},
		"the stop stays":                  {profit + "take_profit_unless = True, stop_loss = 0.05)", rising, 950},
		"the position's own target stays": {profit + "take_profit_unless = True)\ntarget = position.entry * 1.05", rising, 1050},
	} {
		var candles []exchange.UnitCandle
		for i, c := range append(slices.Repeat([][4]exchange.Units{{1000, 1000, 1000, 1000}}, 4), tt.candles...) {
			candles = append(candles, exchange.UnitCandle{StartTime: exchange.Minutes(28_000_000 + i),
				Open: 100 * c[0], High: 100 * c[1], Low: 100 * c[2], Close: 100 * c[3], Volume: 1e15})
		}
		c := backtestOf(t, local(t, "timeframe, warmup, entry, exit = 1, 2, bar_index == 28000003, False\n"+tt.rules))
		c.Settings.Params, c.CandleMinutes, c.LargeAccount = nil, 1, true
		var got float64
		c.Fill = func(f exchange.Fill) error {
			got = 1e6 * f.Price.InexactFloat64()
			return nil
		}
		run(t, c, backtest.AppendCandles(nil, 1, 1, candles))
		if math.Abs(got-tt.want) > 0.02 {
			t.Errorf("%s: sold at %v, want %v", name, got, tt.want)
		}
	}
}

func TestMisusedPriceAndConditionAreRefused(t *testing.T) {
	const onlyTrail, noHistory = "only trail can use position.price", "position.price has no earlier values"
	for rules, want := range map[string]string{
		"exit = position.price > 1":                                  onlyTrail,
		"trail = position.price * 0.9\nstop = trail":                 onlyTrail,
		"sell_short(False, False, target = position.price)":          onlyTrail,
		"exits(take_profit_unless = position.price > 1)":             onlyTrail,
		"trail = ta.sma(position.price * 0.9, 3)":                    noHistory,
		"trail = position.price.shift(1)":                            noHistory,
		"trail = scan(max, position.price, start = 0)":               noHistory,
		"trail = scan(max, close, start = position.price)":           noHistory,
		"trail = value_when(close > open, position.price)":           noHistory,
		"trail = bars_since(position.price > 1)":                     noHistory,
		"exits(take_profit_unless = close)":                          "want a condition",
		"exits(take_profit_unless = True)\ndef decide(m):\n    pass": "is for scripts with entry and exit",
	} {
		_, err := script.Local(t.Context(), strategy.Script{Name: "mine", Source: "timeframe, entry, exit = 1, True, False\n" + rules}, nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", rules, err, want)
		}
	}
}
