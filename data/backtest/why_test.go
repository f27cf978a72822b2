package backtest_test

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/reversion"
	"hedgehog/strategy/builtin/trend"
	"hedgehog/strategy/script"
	"hedgehog/strategy/script/examples"
	"hedgehog/strategy/trader"
)

// Each text of an explanation is plotted in a backtest, so the test also proves that the value belongs to that text.
func TestLiveExplanationsEqualTheBacktest(t *testing.T) {
	const candles = 1100 // the indicators' window moves on
	own, others := newWalk(1), newWalk(2)
	comparison := regexp.MustCompile(`^(.+) [<>=]=? (.+)$|^crossed_above\((.+), (\w+)\)$`)
	for _, s := range examples.All() {
		t.Run(s.Name, func(t *testing.T) {
			c := newFairCase(t, localScript(t, s.Name, s.Source)).Config
			c.Candles = others.otherSymbols(candles)
			if script.SellsShort(s.Source) { // the term "short exit" is plotted as short["exit"]
				c.Symbol.Name += exchange.PerpetualSuffix
				s.Source = strings.Replace(s.Source, "sell_short(", "short = dict(", 1) + "sell_short(**short)"
			}
			trades := backtest.AppendCandles(nil, 1, c.CandleMinutes, own.candles(walkStart, 0, candles, c.CandleMinutes))
			lines := plotted(t, c, trades)
			check := func(expression, shown string, closed exchange.Micros) {
				if lines[expression] == nil {
					with, series := c, expression
					if result, ok := strings.CutPrefix(expression, "short "); ok {
						series = fmt.Sprintf("short[%q]", result)
					}
					if shown == "true" || shown == "false" { // plot takes no plain True
						series = "close > 0 and (" + series + ")"
					}
					with.Definition = localScript(t, s.Name, fmt.Sprintf("%s\nplot(%s, 'term')", s.Source, series))
					lines[expression] = plotted(t, with, trades)["term"]
				}
				got, err := strconv.ParseFloat(strings.NewReplacer("true", "1", "false", "0", "undefined", "NaN").Replace(shown), 64)
				want, ok := lines[expression][closed]
				if err != nil || !ok || math.IsNaN(got) != math.IsNaN(want) || math.Abs(got-want) > 5.1e-7*math.Abs(want) {
					t.Fatalf("%s at %v is %q, but %v (%t) in the backtest", expression, closed, shown, want, ok)
				}
			}
			decisions := explainLive(t, c, trades)
			if len(decisions) < candles/2 || len(decisions[0].Terms) < 3 {
				t.Fatalf("%d decisions, or too few terms", len(decisions))
			}
			for _, d := range decisions[1:] {
				for _, term := range d.Terms {
					check(term.Text, term.Value, d.Candle)
					m := comparison.FindStringSubmatch(term.Text)
					if m == nil || strings.Contains(term.Text, " or ") || strings.Contains(term.Text, " and ") {
						continue
					}
					for back, detail := range strings.Split(term.Detail, "; previous candle: ") {
						values, closed := strings.Split(detail, " "), d.Candle-exchange.Minutes(back*c.CandleMinutes)
						if check(m[1]+m[3], values[0], closed); len(values) > 1 {
							check(m[2]+m[4], values[2], closed)
						}
					}
				}
			}
		})
	}
}

// plotted returns the lines of a backtest, by name and by the candle's close.
func plotted(t *testing.T, c backtest.Config, trades []exchange.Trade) map[string]map[exchange.Micros]float64 {
	lines := make(map[string]map[exchange.Micros]float64)
	c.Skipped = func(closed exchange.Micros, all []strategy.Indicator) {
		for _, line := range all {
			if lines[line.Name] == nil {
				lines[line.Name] = make(map[exchange.Micros]float64)
			}
			lines[line.Name][closed] = line.Values[0]
		}
	}
	c.Decided = func(in *strategy.Input, all []strategy.Indicator, _ error) { c.Skipped(in.Candles[0].Time, all) }
	if _, err := backtest.Run(t.Context(), c, backtest.Memory(trades)); err != nil {
		t.Fatal(err)
	}
	return lines
}

// explainLive passes the trades to a halted book one by one, as a node does, and returns its decision for each candle.
func explainLive(t *testing.T, c backtest.Config, trades []exchange.Trade) (all []*strategy.Decision) {
	c.Settings.Status = strategy.On
	b := trader.NewLive(trader.LiveConfig{
		Config: trader.Config{
			Definition: c.Definition,
			Settings:   c.Settings,
			Market:     strategy.Market{Symbol: c.Symbol},
		},
		Conditions: strategy.Conditions{Halt: strategy.HaltBuying},
		Explain:    true,
	})
	if err := b.Start(trades[0].Time); err != nil {
		t.Fatal(err)
	}
	for _, trade := range trades {
		b.Trade(trade.Time, trade)
		for _, s := range b.Candles().Missing() {
			if s.Symbol != "" {
				whole := strategy.Series{Symbol: s.Symbol, Minutes: s.Minutes, Count: strategy.MaxCandles}
				candles, _ := c.Candles(t.Context(), whole, trade.Time) // a walk cannot fail
				b.LoadCandles(trade.Time, s, candles)
			}
		}
		if d := b.Why(trade.Time).Decision; d != nil {
			all = append(all, d)
		}
	}
	return slices.CompactFunc(all, func(a, b *strategy.Decision) bool { return a.Candle == b.Candle })
}

func TestBuiltInStrategiesExplainTheirIndicators(t *testing.T) {
	walk := newWalk(1)
	for line, definition := range map[string]*strategy.Definition{"fast average": &trend.Definition, "RSI": &reversion.Definition} {
		c := newFairCase(t, definition).Config
		trades := backtest.AppendCandles(nil, 1, c.CandleMinutes, walk.candles(walkStart, 0, 50, c.CandleMinutes))
		d, values := explainLive(t, c, trades)[5], plotted(t, c, trades)[line]
		want := fmt.Sprintf(`^%s crosses .*: %.7g [<>] .*; previous candle: %.7g `, line, values[d.Candle], values[d.Candle-exchange.Minutes(c.CandleMinutes)])
		if got := d.Terms[1].Text + ": " + d.Terms[1].Detail; !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
