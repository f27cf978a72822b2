package script_test

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/strategytest"
)

// failingOver makes each decision as a node that has just taken over: with a new instance, the stored memory, and no future.
type failingOver func() (strategy.Strategy, error)

func (create failingOver) Decide(in *strategy.Input) (strategy.Plan, error) {
	s, err := create()
	if err != nil {
		return strategy.Plan{}, err
	}
	stored, err := json.Marshal(in.Memory)
	if err != nil {
		return strategy.Plan{}, err
	}
	restored := *in
	restored.Memory = json.RawMessage(stored)
	return s.Decide(&restored)
}

// ordersEverywhere returns the orders of a backtest. An optimization must have the same, and so must nodes, even if they keep failing over.
func ordersEverywhere(t *testing.T, source string, trades []exchange.Trade) (orders []exchange.Order) {
	t.Helper()
	var want []string
	for _, user := range []string{"backtest", "optimization", "node", "failover"} {
		d := local(t, source)
		if create := d.New; user == "failover" {
			d.New = func(m strategy.Market, p strategy.Params) (strategy.Strategy, error) {
				return failingOver(func() (strategy.Strategy, error) { return create(m, p) }), nil
			}
		} else if user == "node" { // it knows no future, so it skips nothing
			d.New = func(m strategy.Market, p strategy.Params) (strategy.Strategy, error) {
				s, err := create(m, p)
				return struct{ strategy.Strategy }{s}, err
			}
		}
		var got []string
		c := backtestOf(t, d)
		if script.SellsShort(source) {
			c.Symbol = perpetual(c.Symbol)
		}
		c.Settings.Params, c.Settings.Pause, c.LargeAccount, orders = nil, 0, true, nil
		c.Limits = &strategy.Limits{Brake: new(0)} // many of these scripts trade every few minutes
		c = c.WithoutLimits()
		c.Order = func(o exchange.Order) error {
			orders, got = append(orders, o), append(got, fmt.Sprint(o.Time, o.Side, o.Type, o.Status, o.Price, o.StopPrice, o.QuoteQuantity))
			return nil
		}
		task := backtest.Task{Config: c, Trades: backtest.Memory(trades)}
		if user == "optimization" {
			task = backtest.NewPeriod([][]exchange.Trade{trades}, nil, 1<<20).Task(c)
		}
		if _, err := backtest.Run(t.Context(), task.Config, task.Trades); err != nil {
			t.Fatal(err)
		}
		if user == "backtest" {
			want = got
		} else if !slices.Equal(got, want) {
			t.Errorf("%s: %d orders, and %d in a backtest:\n%.600s\n%.600s", user, len(got), len(want), strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
	return orders
}

func fillPrice(o exchange.Order) float64 {
	return o.QuoteQuantity.InexactFloat64() / o.ExecutedQuantity.InexactFloat64()
}

func TestPositionIsSoldAtTheFirstCloseThatFitsItsExit(t *testing.T) {
	trades := walk(1200) // more than a window
	const entry = "timeframe, warmup = 1, 20\nentry = scan(lambda p, falls: where(falls, p + 1, 0), close < open, start = 0) >= 2\nexit = "
	// Each function gets the profits at the closes since the purchase.
	for exit, sells := range map[string]func(profits []float64, latest float64) bool{
		"position.profit > 0.004 or position.age >= 7": func(all []float64, p float64) bool { return p > 0.004 || len(all) >= 7 },
		"crossed_above(abs(position.profit), 0.003)":   func(_ []float64, p float64) bool { return math.Abs(p) > 0.003 },
		"position.profit < scan(max, position.profit, start = 0) - 0.005": func(all []float64, p float64) bool {
			return p < max(slices.Max(all), 0)-0.005
		},
		"close > position.entry or position.age == 5\nentry_price = close * 0.999": func(all []float64, p float64) bool { return p > 1e-9 || len(all) == 5 },
	} {
		orders := slices.DeleteFunc(ordersEverywhere(t, entry+exit, trades), func(o exchange.Order) bool { return o.ExecutedQuantity.IsZero() })
		if len(orders) < 50 {
			t.Fatalf("%s: only %d orders", exit, len(orders))
		}
		for i := 0; i+1 < len(orders); i += 2 {
			bought, sold := int((orders[i].UpdateTime-trades[0].Time)/minute), int((orders[i+1].Time-trades[0].Time)/minute)
			var profits []float64
			for len(profits) == 0 || !sells(profits, profits[len(profits)-1]) {
				profits = append(profits, trades[3*(bought+len(profits))+2].Price.Float()/fillPrice(orders[i])-1)
			}
			if sold != bought+len(profits) {
				t.Fatalf("%s: bought in minute %d and sold in %d, want after the profits %v", exit, bought, sold, profits)
			}
		}
	}
}

func TestPricesFollowTheEntryPrice(t *testing.T) {
	const entry = "timeframe, warmup = 1, 20\nentry = close < open\nexit = position.age >= 9\n"
	for rule, factor := range map[string]float64{
		"exit, exit_price = True, position.entry * 1.001\nstop = close * 0.99": 1.001,
		"trail = position.entry * 0.99":                                        0.99,
		"trail = where(position.profit > 0.005, position.entry, 0)":            1,
	} {
		bought, checked := 0.0, 0
		for _, o := range ordersEverywhere(t, entry+rule, walk(400)) {
			price := o.StopPrice
			if factor > 1 {
				price = o.Price
			}
			if o.Side == exchange.Buy {
				bought = fillPrice(o)
			} else if !price.IsZero() && o.StopPrice.IsZero() == (factor > 1) {
				if checked++; math.Abs(price.InexactFloat64()-bought*factor) > 1.1e-8 {
					t.Fatalf("%s: an order at %s after a purchase at %v", rule, price, bought)
				}
			}
		}
		if checked < 5 {
			t.Errorf("%s: only %d orders with a price", rule, checked)
		}
	}
}

func TestStopAndTargetSeeTheOrderPriceAsEntry(t *testing.T) {
	for limit, want := range map[string]string{"None": "0.3 1.2", "0.4": "0.2 0.8"} {
		d := local(t, "timeframe, warmup, entry, exit = 1, 40, True, False\nstop, target = position.entry / 2, position.entry * 2\nentry_price = "+limit)
		in := input(40, 1000*minute)
		in.Price = strategytest.D("0.6")
		orders := strategytest.Decide(t, strategytest.New(t, d, strategytest.Market("0.6")), in).Orders
		if len(orders) != 1 || fmt.Sprint(orders[0].Stop, orders[0].Target) != want {
			t.Errorf("limit %s: orders %v, want the stop and target %s", limit, orders, want)
		}
	}
}

func TestMistakesWithPositionAndScan(t *testing.T) {
	for source, want := range map[string]string{
		"entry = position.age > 1":               "apply while nothing is held",
		"exit = position.size > 0":               "want position.entry, position.profit, position.age",
		"exit = position and close > 1":          "position is not a condition",
		"a = position.age\ndef decide(m): pass":  "in decide, use m.entry",
		"scan()":                                 "missing argument for function",
		"scan(max, close)":                       "missing argument for start",
		"scan(max, 'a', start = 0)":              "scan: got string",
		"scan(lambda p: p > 1, start = 0)":       "start a condition with True or False",
		"scan(lambda p: (p, p), start = 0)":      "returns 2 values, but start has 1",
		"scan(lambda p: ta.sma(p), start = 0)":   "cannot take the previous value",
		"scan(lambda p: 1 if p else 0, start=0)": "where(condition, a, b)",
		"fill(close, False)":                     "fill: got bool",
		"ta.stddev(close, 1, sample = True)":     "want 2 or more",
		"ta.bbands(close, sample = (1,))":        "want True or False",

		"scan(lambda p: scan(lambda q: p + q, start = 0), start = 0)": "another scan",
		"scan(lambda p, x: p + close, candles(5).close, start = 0)":   "pass them to scan as arguments",
	} {
		_, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: "timeframe, entry, exit = 1, True, False\n" + source}, nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", source, err, want)
		}
	}
}

func TestRoundingNoiseDoesNotMoveAPriceByATick(t *testing.T) {
	const source = "timeframe, warmup = 1, 20\nentry, exit = close < open, position.age >= 9\n"
	orders := ordersEverywhere(t, source+"trail = where(position.profit > 0.005, position.entry * (0.3 / (0.1 * 3)), 0)", walk(400))
	checked := 0
	for i, o := range orders {
		if o.StopPrice.IsZero() {
			continue
		}
		if checked++; !o.StopPrice.Mul(orders[i-1].ExecutedQuantity).Equal(orders[i-1].QuoteQuantity) {
			t.Fatalf("a break-even stop at %s after a purchase at %v", o.StopPrice, fillPrice(orders[i-1]))
		}
	}
	if checked < 5 {
		t.Errorf("only %d stop orders", checked)
	}
}
