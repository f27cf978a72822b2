package script_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/strategytest"
)

// tradeBy backtests a script without fees on a trade every 20 seconds, with a budget of 100. It returns the orders, then
// the last refusal and the warning if there are any, and the printed lines.
func tradeBy(t *testing.T, source, prices string) (orders, printed []string) {
	t.Helper()
	d, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: "timeframe = \"1m\"\nwarmup = 1\n" + source},
		func(text string) { printed = append(printed, text) })
	if err != nil {
		t.Fatal(err)
	}
	symbol, err := sim.SymbolFor("XRPUSDT")
	if err != nil {
		t.Fatal(err)
	}
	exchangetest.WidenBand(&symbol)
	c := backtest.DefaultConfig(symbol, d)
	c.Settings.Budget, c.Commission = strategytest.D("100"), strategytest.D("0")
	c.Order = func(o exchange.Order) error {
		orders = append(orders, fmt.Sprint(o.Side, " ", o.Status, " ", o.Price, "/", o.StopPrice))
		return nil
	}
	var trades []exchange.Trade
	for i, p := range strings.Fields(prices) {
		trades = append(trades, exchange.Trade{ID: int64(i + 1), Time: 1000*minute + exchange.Micros(i)*minute/3, Price: exchange.MustParseUnits(p), Quantity: 1e12})
	}
	r := run(t, c, trades)
	if r.Refused > 0 {
		orders = append(orders, r.LastRefusal)
	}
	if r.WarningText() != "" {
		orders = append(orders, r.WarningText())
	}
	return orders, slices.Compact(printed)
}

func TestDecideSetsAndRaisesAStop(t *testing.T) {
	got, _ := tradeBy(t, `
def decide(m):
    if not m.held:
        return buy(spend = m.budget, stop = m.price - 0.2, target = 2)
    return sell(stop = m.close[-1] - 0.25)
`, "1 1 1  1 1 1  1.2 1.2 1.2  1.1 1.1 1.1  1.1 0.9 0.9")
	want := []string{"BUY FILLED 0/0", "SELL CANCELED 0/0.8", "SELL CANCELED 2/0", "SELL EXPIRED 2/0", "SELL FILLED 0/0.95"}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("orders %q, want %q", got, want)
	}
}

// The high of the candle before the purchase is no peak, and that between two decisions is one.
func TestDecideKnowsOpenedPeakAndEquity(t *testing.T) {
	_, got := tradeBy(t, `
def decide(m):
    if not m.buying:
        print(m.opened, m.peak, m.equity, [l.peak for l in m.lots.values()])
    return buy(spend = m.budget)
`, "1 3 1  1 1.5 1.25  1 1 0.75  2 1 1  1")
	want := []string{"None None 100.0 []", "60060 1.0 100.0 [1.0]", "60060 1.5 125.0 [1.5]", "60060 1.5 75.0 [1.5]", "60060 2.0 100.0 [2.0]"}
	if !slices.Equal(got, want) {
		t.Errorf("printed %q, want %q", got, want)
	}
}

func TestSeriesHaveExitsAndASize(t *testing.T) {
	const prices = "1 1 1  1 1 1  1.2 1.2 1.2  1.1 1.1 1.1  1.3 1.3 1.3  1.3 0.7 0.7"
	refused := func(reason string) []string {
		const warning = "the strategy could not buy for 82 % of the period, from 1970-01-01 16:41 UTC to the end, because its orders were refused: "
		return []string{reason, warning + reason}
	}
	for results, want := range map[string][]string{
		"stop = close - 0.2":                        {"BUY FILLED 0/0", "SELL FILLED 0/0.8"},
		"target = close + 0.25":                     {"BUY FILLED 0/0", "SELL FILLED 1.25/0"},
		"trail = close - 0.25":                      {"BUY FILLED 0/0", "SELL CANCELED 0/0.75", "SELL CANCELED 0/0.95", "SELL FILLED 0/1.05"},
		"trail = close - 0.25\nstop = close * 0.96": {"BUY FILLED 0/0", "SELL CANCELED 0/0.96", "SELL FILLED 0/1.05"},
		"stop = close + 1":                          refused("stop 2: want a price below that of the purchase, 1.2"),
		"trail = close + 1":                         refused("stop 2: want a price below that of the purchase, 1.2"),
		"target = close / 2":                        refused("target 0.5: want a price above that of the purchase, 1.2"),
		"trail = close / 10": {"BUY FILLED 0/0", // the stop is below the price band
			"the first position was bought at 1 with a stop at 0.1: a stop is a price, not a distance, as in close - 2 * atr"},
		"stop = close / (close - close)": nil,
		"size = close - close":           nil,
	} {
		if got, _ := tradeBy(t, "entry = close == 1\nexit = False\n"+results, prices); !slices.Equal(got, want) {
			t.Errorf("%s: orders %q, want %q", results, got, want)
		}
	}
	for size, want := range map[string]string{"0.25": "25", "close * 3": "100"} {
		in := input(40, 1000*minute)
		d := local(t, "timeframe = \"1m\"\nwarmup = 40\nentry = True\nexit = False\nsize = "+size)
		market := strategytest.Market("0.52")
		market.Budget = strategytest.D("100")
		plan, err := strategytest.New(t, d, market).Decide(&in)
		if err != nil || len(plan.Orders) != 1 || plan.Orders[0].Spend.String() != want {
			t.Errorf("size = %s: %+v, %v; want to spend %s", size, plan.Orders, err, want)
		}
	}
}

func TestConstantsThatAreMeantOtherwise(t *testing.T) {
	for line, want := range map[string]string{
		"stop = 0.05": "stop = close * 0.95", "trail = -0.02": "trail = close * 0.95", "target = 2": "target = close * 1.05", "size = 50": "size = 0.5",
	} {
		_, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: "timeframe = \"1m\"\nentry = True\nexit = False\n" + line}, nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want one with %s", line, err, want)
		}
	}
}

func TestErrorsOfOwnExits(t *testing.T) {
	for body, want := range map[string]string{
		"return buy(spend = 10, stop = -1)":     "buy: stop: -1: want more than 0",
		"return buy(spend = 10, stop = 1e-30)":  "want a stop and a target of at least 1e-16",
		"return sell(stop = None)":              "sell: stop is None",
		"return sell(stop = 0.4, quantity = 5)": "a stop sells the whole position",
		"return sell(target = 1)":               "write sell(price = …)",
	} {
		if _, err := decide(t, body, time.Minute); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %s", body, err, want)
		}
	}
}

func TestOwnExitsDoNotDependOnOtherFeatures(t *testing.T) {
	const rules = "entry = close > open\nexit = False\n"
	for source, want := range map[string]bool{
		"def decide(m): return buy(1, target = 2)":          true,
		"def decide(m): return sell(stop = 1)":              true,
		"def decide(m): return sell(**{'stop': 1})":         true,
		"b = buy\ndef decide(m): return b(1, stop = 1)":     true,
		"def decide(m): return buy(round(m.price))":         false,
		"stop = 1\ndef decide(m): return buy(spend = stop)": false,
		rules:                         false,
		rules + "trail = close * 0.9": true,
	} {
		d, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: "timeframe = '1m'\n" + source}, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := d.OwnExits(); got != want {
			t.Errorf("%s\nOwnExits() = %t, want %t", source, got, want)
		}
	}
}

func TestScriptBuysInMoreThan100Legs(t *testing.T) {
	for _, leg := range []string{`m.memory["n"]`, "m.time // 60"} {
		c := backtestOf(t, local(t, `
timeframe, warmup = "1m", 1
def decide(m):
    if m.memory.get("t") != m.time:
        m.memory["t"] = m.time
        m.memory["n"] = m.memory.get("n", -1) + 1
    return buy(spend = 0.02, leg = `+leg+")"))
		c.Settings.Params, c.Settings.StopLoss = nil, strategytest.D("0.15")
		trades := make([]exchange.Trade, 251)
		for i := range trades {
			trades[i] = exchange.Trade{ID: int64(i + 1), Time: exchange.Micros(28_000_050+i) * minute, Price: 100_000, Quantity: 1e12}
		}
		purchases, mostOrders := 0, 0
		var last strategy.Position
		c.Fill = func(exchange.Fill) error { purchases++; return nil }
		c.Position = func(_ exchange.Micros, p *strategy.Position) {
			if mostOrders = max(mostOrders, len(p.Orders)); p.End == 0 {
				last = *p.Clone()
			}
		}
		run(t, c, trades)
		if purchases != 250 || mostOrders > 101 || !last.Cost.Equal(strategytest.D("5")) || last.Since > trades[1].Time || !last.Last(exchange.Sell, strategy.StopLeg).Live() {
			t.Errorf("leg %s: %d purchases, up to %d orders in a position; the last one has cost %s since %d", leg, purchases, mostOrders, last.Cost, last.Since)
		}
	}
}
