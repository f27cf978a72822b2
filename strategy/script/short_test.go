package script_test

import (
	"fmt"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
	"hedgehog/strategy/strategytest"
)

// shortHead begins scripts for input, whose last close is 0.52.
const shortHead = "timeframe, warmup = 1, 40\nyes, also, no, nor = close > 0, close > 0.1, close > 1, close > 2\n"

func perpetual(s exchange.Symbol) exchange.Symbol {
	s.Name += exchange.PerpetualSuffix
	return s
}

func perpetualMarket() strategy.Market {
	m := strategytest.Market("0.52")
	m.Symbol = perpetual(m.Symbol)
	return m
}

// leveraged returns a position that was opened at 0.65, three candles before minute 1000.
func leveraged(short bool) *strategy.Position {
	p := &strategy.Position{Terms: strategy.Terms{Short: short, Leverage: 2}}
	f := exchange.Fill{Side: p.Mirror(exchange.Buy), Time: 997 * minute, Price: strategytest.D("0.65"), Quantity: strategytest.D("100"), Commission: strategytest.D("1")}
	o := strategytest.Order(f.Side, 0, strategy.Closed, "0.65", "100", "100")
	o.Terms, o.Fills = p.Terms, []exchange.Fill{f}
	p.Orders = []strategy.Order{o}
	p.Apply(&f, new(perpetualMarket().Symbol))
	return p
}

func TestShortRulesDecideAndExplain(t *testing.T) {
	long, short, stopped := leveraged(false), leveraged(true), leveraged(true)
	stopped.Stop = strategytest.D("0.7")
	for _, tt := range []struct {
		source      string
		position    *strategy.Position
		spot        bool
		want, terms string // the plan or what it waits for; the results in the explanation
	}{
		{source: "entry, exit, stop, size = no, yes, close / 2, 0.5\nsell_short(yes, no)",
			want: "0.0 buy short market for 500 stop 0 target 0", terms: "short entry=true, short size=0.5, short exit=false"},
		{source: "size = 0.5\nsell_short(yes, no, stop = close * 4, target = position.entry / 2, trail = close * 2, size = 0.25)",
			want:  "0.0 buy short market for 250 stop 1.04 target 0.26",
			terms: "short entry=true, short stop=2.08, short target=0.26, short size=0.25, short exit=false, short trail=1.04"},
		{source: "stop = close * 2\nsell_short(yes, no, stop = stop, trail = close * 4)", want: "0.0 buy short market for 1000 stop 1.04 target 0"},
		{source: "entry, exit = yes, no\nsell_short(no, yes, stop = close * 2, size = 0.5)", want: "0.0 buy market for 1000 stop 0 target 0", terms: "entry=true, exit=false"},
		{source: "entry, exit = yes, no\nsell_short(also, no)", want: "entry or short entry to become false: nothing opens while both are true"},
		{source: "entry, exit = yes, no\nsell_short(also, no)", spot: true, want: "0.0 buy market for 1000 stop 0 target 0"},
		{source: "entry, exit = no, no\nsell_short(yes, no)", spot: true, want: "entry to become true", terms: "entry=false, exit=false"},
		{source: "entry, exit = no, no\nsell_short(nor, yes)", want: "entry or short entry to become true",
			terms: "entry=false, short entry=false, exit=false, short exit=true"},
		{source: "sell_short(no, no)", want: "short entry to become true", terms: "short entry=false, short exit=false"},
		{source: "sell_short(yes, no)", spot: true, want: "nothing: the script only sells short, which needs a perpetual"},
		{source: "sell_short(yes, yes)", want: "short exit to become false: it would close the position at once"},
		{source: "sell_short(yes, no, stop = close - 1)", want: "positive numbers for the order's prices and size"},

		{source: "entry, exit = no, no\nsell_short(yes, yes)", position: long, want: "exit to become true", terms: "entry=false, exit=false"},
		{source: "entry, exit = yes, yes\nsell_short(no, no)", position: short, want: "short exit to become true", terms: "short entry=false, short exit=false"},
		{source: "entry, exit = yes, no\nsell_short(no, yes)", position: short, want: "0.0 sell short market", terms: "short entry=false, short exit=true"},
		{source: "sell_short(no, position.entry == 0.65 and position.profit == 0.2 and position.age == 3)", position: short, want: "0.0 sell short market"},
		{source: "entry, exit = no, position.entry == 0.65 and position.profit == -0.2", position: long, want: "0.0 sell market"},
		{source: "sell_short(no, False, trail = close * 2)", position: short, want: "trail 1.04"},
		{source: "sell_short(no, False, trail = close * 2)", position: stopped},
		{source: "sell_short(no, False, trail = close * 0)", position: stopped},
		{source: "sell_short(no, False, trail = position.entry)", position: stopped, want: "trail 0.65"},

		// A new version of the script lacks the position's direction.
		{source: "entry, exit, trail = yes, yes, close / 2", position: short, want: "warning"},
		{source: "sell_short(yes, yes, trail = close * 2)", position: long, want: "warning"},
	} {
		in, market := input(40, 1000*minute), perpetualMarket()
		if tt.spot {
			market = strategytest.Market("0.52")
		}
		if tt.position != nil {
			in.Positions = []*strategy.Position{tt.position}
		}
		s := strategytest.New(t, local(t, shortHead+tt.source), market)
		plan := strategytest.Decide(t, s, in)
		e := s.(strategy.Explainer).Explain(&in, plan)
		got := strategytest.Format(plan) + e.Waiting
		if len(plan.Orders) > 0 && plan.Orders[0].Side == exchange.Buy {
			got += fmt.Sprintf(" stop %s target %s", plan.Orders[0].Stop, plan.Orders[0].Target)
		}
		for _, stop := range plan.Stops {
			got += "trail " + stop.Price.String()
		}
		if plan.Warning != nil {
			got += "warning"
		}
		var terms []string
		for _, term := range append(e.Entry, e.Exit...) {
			if term.Depth == 0 {
				terms = append(terms, term.Text+"="+term.Value)
			}
		}
		if got != tt.want || tt.terms != "" && strings.Join(terms, ", ") != tt.terms {
			t.Errorf("%s:\n got %q, %q\nwant %q, %q", tt.source, got, terms, tt.want, tt.terms)
		}
	}
}

func TestOnlyTheScriptsExitAllowsAReversal(t *testing.T) {
	const reverses = "entry, exit = no, yes\nsell_short(yes, no)"
	for name, tt := range map[string]struct {
		source        string
		before, after strategy.ExitReason // the position's, at the script's decision and at its end
		want          string
	}{
		"own exit":            {source: reverses, want: "0.0 buy short market for 1000"},
		"take-profit first":   {source: reverses, before: strategy.ExitTakeProfit},
		"overtaken by a stop": {source: reverses, after: strategy.ExitStopLoss},
		"liquidated":          {source: reverses, after: strategy.ExitLiquidation},
		"no exit signal":      {source: "entry, exit = no, no\nsell_short(yes, no)"},
		"same direction":      {source: "entry, exit = yes, position.age > 1\nsell_short(no, no)"},
		"both entries":        {source: "entry, exit = yes, position.age > 1\nsell_short(also, no)"},
	} {
		d, p, in := local(t, shortHead+tt.source), leveraged(false), input(40, 1000*minute)
		s := failingOver(func() (strategy.Strategy, error) { return d.New(perpetualMarket(), nil) })
		p.Exit, in.Positions = tt.before, []*strategy.Position{p}
		in.Memory = strategytest.Decide(t, s, in).Memory
		if p.Exit, in.Positions = tt.after, nil; tt.after != "" {
			in.Event = strategy.Event{Kind: strategy.OrderDone, Position: p}
			in.Memory = strategytest.Decide(t, s, in).Memory
		}
		in.Event = strategy.Event{Kind: strategy.Start}
		if got := strategytest.Format(strategytest.Decide(t, s, in)); got != tt.want {
			t.Errorf("%s: plan %q, want %q", name, got, tt.want)
		}
	}
}

func TestMistakesWithShortPositions(t *testing.T) {
	for source, want := range map[string]string{
		"sell_short(entry = yes)":                        "want an entry and an exit",
		"sell_short(None, no)":                           "want an entry and an exit",
		"sell_short(close, no)":                          "sell_short: entry: got series",
		"sell_short(yes, no, entry_price = close)":       "want entry, exit, stop, target, trail or size",
		"sell_short(yes, no, stop = 0.05)":               "stop = close * 1.05",
		"sell_short(yes, no, target = 0.05)":             "target = close * 0.95",
		"size = 100\nsell_short(yes, no)":                "want a share of the budget",
		"sell_short(position.age > 1, no)":               "apply while nothing is held",
		"sell_short(yes, no, size = position.age)":       "apply while nothing is held",
		"sell_short(yes, no); sell_short(no, no)":        "call it once",
		"sell_short(yes, no)\ndef decide(m): pass":       "decide cannot sell short",
		"entry = no\nsell_short(yes, no)":                "it has no exit",
		"entry, exit = yes, no\nsell_short(entry, exit)": "neither would ever open",
		"stop = close * 2\nsell_short(yes, no)":          "stop is for long positions",
		"def decide(m): pass":                            "decide cannot trade a perpetual",
		"entry, exit, entry_price = yes, no, low":        "entry_price or exit_price cannot trade a perpetual",
		"entry, exit, exit_price = yes, no, high":        "entry_price or exit_price cannot trade a perpetual",
	} {
		d, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: shortHead + source}, nil)
		if err == nil {
			_, err = d.New(perpetualMarket(), nil)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", source, err, want)
		}
	}
}

func TestReleasedScriptsKeepTheirOwnSellShort(t *testing.T) {
	for _, source := range []string{
		"sell_short = no\nentry, exit = yes, sell_short",
		"short_entry, short_exit, entry, exit = yes, no, yes, no",
		"def sell_short(entry, stop): return entry\nentry, exit = sell_short(entry = yes, stop = 1), no",
		"def sell_short(m): return buy(spend = m.budget)\ndef decide(m): return sell_short(m)",
	} {
		d := local(t, shortHead+source)
		plan := strategytest.Decide(t, strategytest.New(t, d, strategytest.Market("0.52")), input(40, 1000*minute))
		if got := strategytest.Format(plan); got != "0.0 buy market for 1000" || script.SellsShort(source) || d.OwnStops() || d.OwnExits() {
			t.Errorf("%s: plan %q, want a plain purchase", source, got)
		}
	}
	if d := host(t, "x", shortHead+"sell_short(yes, no, trail = high)").Definition(); !d.OwnStops() || !d.OwnExits() {
		t.Error("a short trail does not count as the script's stop")
	}
}

func TestBacktestWarnsOfSellShortOnSpot(t *testing.T) {
	c := backtestOf(t, host(t, "x", "timeframe, warmup = 1, 2\nsell_short(close < open, close > open)").Definition())
	c.Settings.Params = nil
	if got := run(t, c, walk(50)); got.Orders > 0 || !strings.HasPrefix(got.WarningText(), "sell_short opens nothing on a spot symbol") {
		t.Errorf("%d orders and the warning %q, want none and one about sell_short", got.Orders, got.WarningText())
	}
}
