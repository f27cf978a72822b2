package script_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

// minuteOf returns the index of the candle of a walk that includes a time.
func minuteOf(trades []exchange.Trade, at exchange.Micros) int {
	return int((at - trades[0].Time) / minute)
}

func TestNamesDecideExitsAndSplitTheProfit(t *testing.T) {
	const head = "timeframe, warmup = 1, 20\nsteep, down = close < open * 0.998, close < open\n"
	const rules = `{"steep": steep, "down": down}, {"early": position.entered("steep") and position.age >= 2, "late": position.age >= 4}`
	trades := walk(400)
	for _, source := range []string{
		"entry, exit = " + rules,
		"sell_short(" + rules + ")",
		`def decide(m):
    if not m.held:
        return buy(spend = m.budget, name = "steep" if steep[-1] else "down") if down[-1] else None
    age = (m.time - m.opened + 59) // 60
    if age >= (2 if m.entry_name == "steep" else 4):
        return sell(name = "early" if age < 4 else "late")`,
	} {
		ordersEverywhere(t, head+source, trades)
		c := backtestOf(t, local(t, head+source))
		if script.SellsShort(source) {
			c.Symbol = perpetual(c.Symbol)
		}
		c.Settings.Params, c.Settings.Pause, c.LargeAccount, c.KeepPositions = nil, 0, true, 1000
		r := run(t, c, trades)
		entries, exits := []strategy.NameProfit{{Name: "down"}, {Name: "steep"}}, []strategy.NameProfit{{Name: "early"}, {Name: "late"}}
		for _, p := range r.Positions {
			bought := minuteOf(trades, p.EntryTime)
			entry, exit, age := &entries[0], &exits[1], 4
			if trades[3*bought-1].Price.Float() < trades[3*bought-3].Price.Float()*0.998 {
				entry, exit, age = &entries[1], &exits[0], 2
			}
			if p.EntryName != entry.Name || p.ExitName != exit.Name || minuteOf(trades, p.ExitTime) != bought+age {
				t.Fatalf("%s: %+v, want %s and %s after %d candles", source, p, entry.Name, exit.Name, age)
			}
			for _, n := range []*strategy.NameProfit{entry, exit} {
				n.Closed, n.Won, n.Profit = n.Closed+1, n.Won+max(p.Profit.Sign(), 0), n.Profit.Add(p.Profit)
			}
		}
		if got, want := fmt.Sprint(r.ByEntryName, r.ByExitName), fmt.Sprint(entries, exits); got != want {
			t.Errorf("%s: profit by name\n got %s\nwant %s", source, got, want)
		}
	}
}

func TestOnlyTheOrderThatSellsNamesTheExit(t *testing.T) {
	c := backtestOf(t, local(t, `timeframe, warmup = 1, 20
entry, exit, exit_price = {"down": close < open, "up": close > open}, {"limit": True}, position.entry * 1.004
stop = position.entry * where(position.entered("down"), 0.995, 0.99)`))
	c.Settings.Params, c.Settings.Pause, c.LargeAccount, c.KeepPositions = nil, 0, true, 1000
	seen := make(map[string]bool)
	for _, p := range run(t, c, walk(600)).Positions {
		seen[fmt.Sprint(p.EntryName, " ", p.Reason, " ", p.ExitName)] = true
	}
	if got := fmt.Sprint(seen); got != "map[down stop_loss :true down strategy limit:true up stop_loss :true up strategy limit:true]" {
		t.Errorf("entries, reasons and exits: %s", got)
	}
}

func TestPositionWithAnUnknownNameCausesAWarning(t *testing.T) {
	s, err := local(t, shortHead+`entry, exit = {"dip": no}, position.entered("dip")`).New(perpetualMarket(), nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"dip", "older", ""} {
		in := input(40, 1000*minute)
		in.Positions = []*strategy.Position{leveraged(false)}
		in.Positions[0].EntryName = name
		if plan, err := s.Decide(&in); err != nil || (len(plan.Orders) == 1) != (name == "dip") || (plan.Warning == nil) != (name == "dip") {
			t.Errorf("%q: plan %+v, error %v", name, plan, err)
		}
	}
}

func TestMistakesWithNames(t *testing.T) {
	for source, want := range map[string]string{
		"entry = {}": "entry: 0 names",
		"entry = {str(n): True for n in range(201)}":    "want 1 to 200",
		"entry = {1: True}":                             "got int: want a text",
		"entry = {'a': close}":                          `entry: "a": got series: want a condition`,
		"exit = {'': True}":                             "want 1 to 50 bytes",
		"exit = {'x' * 51: True}":                       "want 1 to 50 bytes",
		`exit = {'a\x1b[2J': True}`:                     "printable text",
		`exit = {'a\u202eb': True}`:                     "printable text",
		`buy(spend = 1, name = 'a\nb')`:                 "buy: name",
		"stop = {'a': close}":                           "stop: got dict",
		"exit = position.entered('dpi')":                `no entry has the name "dpi"`,
		"exit = position.entered()":                     "want names of entries",
		"exit = position.entered":                       "want a condition",
		"entry = {'a': position.entered('a')}":          "apply while nothing is held",
		"sell_short({'a': close > position.low}, True)": "apply while nothing is held",
	} {
		_, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: "timeframe, entry, exit = 1, True, False\n" + source}, nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", source, err, want)
		}
	}
}

func TestMadeUpNamesCannotGrowAReport(t *testing.T) {
	var b strategy.ProfitByName
	for n := range 1000 {
		b.Count(fmt.Sprint(n), "", decimal.New(1, 0))
	}
	if len(b.ByEntryName) != 401 || fmt.Sprint(b.ByEntryName[0]) != "{(others) 600 600 600}" {
		t.Errorf("%d names, the first is %v", len(b.ByEntryName), b.ByEntryName[0])
	}
}

// extremesOf returns the extremes of a position that was opened by an order, after some of its candles have closed.
func extremesOf(trades []exchange.Trade, entry exchange.Order, age int) (high, low float64) {
	high, low = fillPrice(entry), fillPrice(entry)
	bought := minuteOf(trades, entry.UpdateTime)
	for _, trade := range trades[3*bought+2 : 3*(bought+age)] {
		high, low = max(high, trade.Price.Float()), min(low, trade.Price.Float())
	}
	return high, low
}

// A limit order fills within a candle, whose high is often from before that.
func TestExtremesHaveOnlyPricesSinceTheEntry(t *testing.T) {
	const head = "timeframe, warmup = 1, 20\nwide = position.high / position.low > 1.006\n"
	trades := walk(1100)
	for _, source := range []string{"entry, exit, entry_price = True, wide, close * 0.998", "sell_short(close < open, wide)"} {
		orders := slices.DeleteFunc(ordersEverywhere(t, head+source, trades), func(o exchange.Order) bool { return o.ExecutedQuantity.IsZero() })
		if len(orders) < 50 {
			t.Fatalf("%s: only %d orders", source, len(orders))
		}
		for i := 0; i+1 < len(orders); i += 2 {
			age := minuteOf(trades, orders[i+1].Time) - minuteOf(trades, orders[i].UpdateTime)
			for n := 1; n <= age; n++ {
				if high, low := extremesOf(trades, orders[i], n); (high/low > 1.006) != (n == age) {
					t.Fatalf("%s: closed after %d candles, but after %d the prices were from %v to %v", source, age, n, low, high)
				}
			}
		}
	}
}

func TestExtremesOutliveTheWindow(t *testing.T) {
	trades := walk(1400)
	trades[3*40+1].Price, trades[3*50+1].Price = 200_000, 90_000
	orders := ordersEverywhere(t, "timeframe, warmup = 1, 20\nentry, exit = True, position.age >= 1300\n"+
		"exit_price = position.high.shift(10) + position.low / 2", trades)
	if len(orders) != 2 || math.Abs(orders[1].Price.InexactFloat64()-0.00245) > 1e-12 {
		t.Errorf("orders %v, want a sell order at 0.002 + 0.0009 / 2", orders)
	}
}
