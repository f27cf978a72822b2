package backtest_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/builtin/grid"
)

// coarseGrids has the values that BenchmarkSettings combines for each strategy, beside those of allStrategies.
var coarseGrids = map[string][]string{
	"naive":      {"chunks=1,5,30", "buy_down_interval=0.0001,0.01", "profit_target=0.002,0.02"},
	"grid":       {"levels=4,20,100", "width=0.15,0.4,0.7,0.9"},
	"dca":        {"safety_orders=1,5,9", "profit_target=0.003,0.03", "trail=0,0.002", "first_scale=0.5,1", "rsi_below=0,40", "rsi_minutes=1"},
	"dca-short":  {"safety_orders=1,5", "profit_target=0.003,0.03", "trail=0,0.002", "rsi_below=0,40", "rsi_minutes=1"},
	"grid-long":  {"levels=4,20,50", "width=0.1,0.2"},
	"grid-short": {"levels=4,20,50", "width=0.1,0.2"},
	"trend":      {"minutes=1,15,60", "fast=3,12"},
	"reversion":  {"minutes=1,15,60", "period=5,20"},
}

var allStrategies = []string{"stop_loss=0,0.05", "wallet=0,5000"}

// combinations returns each choice of one value from each list, as NAME=VALUE.
func combinations(lists []string) [][]string {
	all := [][]string{nil}
	for _, list := range lists {
		name, values, _ := strings.Cut(list, "=")
		var longer [][]string
		for _, chosen := range all {
			for value := range strings.SplitSeq(values, ",") {
				longer = append(longer, append(slices.Clone(chosen), name+"="+value))
			}
		}
		all = longer
	}
	return all
}

// timing is how long a backtest has taken.
type timing struct {
	settings string
	took     time.Duration
	fills    int
}

// BenchmarkSettings finds settings that are much slower than their fills explain. Such a setting would dominate an optimization.
func BenchmarkSettings(b *testing.B) {
	const candles = 7 * 1440
	trades := swings(1, 4*candles, 1, 0.001, 0)
	for _, d := range builtin.Definitions() {
		if d.TakesRequests() {
			continue
		}
		if coarseGrids[d.Name] == nil {
			b.Fatalf("%s has no grid of settings", d.Name)
		}
		b.Run(d.Name, func(b *testing.B) {
			var all []timing
			for b.Loop() {
				all = all[:0]
				for _, settings := range combinations(slices.Concat(coarseGrids[d.Name], allStrategies)) {
					all = append(all, timeSettings(b, d, settings, trades))
				}
			}
			reportSlowest(b, "candle", all, func(t timing) int { return candles })
			// With few fills, the time is that of the candles.
			reportSlowest(b, "fill", all, func(t timing) int { return max(t.fills, candles/100) })
		})
	}
	for _, c := range cliffs(b) {
		b.Run(c.name, c.measure)
	}
}

// cliff is a backtest with a detail that can cost much time without causing fills, and a sibling without that detail.
type cliff struct {
	name          string
	slow, sibling func(b *testing.B)
}

// measure reports how many times as long as its sibling the backtest takes.
func (c cliff) measure(b *testing.B) {
	var slow, sibling time.Duration
	for b.Loop() {
		began := time.Now()
		c.slow(b)
		slow += time.Since(began)
		began = time.Now()
		c.sibling(b)
		sibling += time.Since(began)
	}
	b.ReportMetric(float64(slow)/float64(sibling), "ratio")
}

const peakScript = `timeframe = "1m"
warmup = 2
def decide(m):
    if not m.held:
        return buy(spend = m.budget, stop = m.price * 0.99) if close[-1] > open[-1] else None
    return sell(price = m.entry * 1.02) if %s > 0 else None
`

func cliffs(b *testing.B) []cliff {
	const candles = 30 * 1440
	names := []string{"XRPUSDT", "ADAUSDT", "TRXUSDT"}
	var trades [][]exchange.Trade
	for i := range names {
		trades = append(trades, swings(uint64(i), 4*candles, 1, 0.0006, -0.000003))
	}
	// run returns a backtest of the first symbols. They are a basket if it has slots.
	run := func(c backtest.Config, symbols, slots int, wallet string) func(*testing.B) {
		c.Limits = new(strategy.DefaultLimits())
		c.CandleMinutes, c.NoCurve = 1, true
		return func(b *testing.B) {
			var tasks []backtest.Task
			for i, name := range names[:symbols] {
				c.Symbol = mustSymbol(b, name)
				tasks = append(tasks, backtest.Task{Config: c, Trades: backtest.Memory(trades[i])})
			}
			var err error
			if slots == 0 {
				_, err = backtest.RunPortfolio(b.Context(), d(wallet), tasks)
			} else {
				_, err = backtest.RunBasket(b.Context(), backtest.GivenBasket(names, "USDT", slots, c.Settings.Budget), d(wallet), tasks)
			}
			if err != nil {
				b.Fatal(err)
			}
		}
	}
	of := func(definition *strategy.Definition, params ...string) backtest.Config {
		return withStrategy(config(b, "XRPUSDT", "10000", params...), definition)
	}
	deals, rsi := of(&dca.Definition), of(&dca.Definition, "rsi_below=30", "rsi_minutes=1")
	deals.Settings.StopLoss, rsi.Settings.StopLoss = d("0.08"), d("0.08")
	wide := of(&grid.Definition, "levels=100", "lower=0.1", "upper=0.6")
	near := of(&grid.Definition, "levels=100", "lower=0.3", "upper=0.8")
	peak := of(localScript(b, "peak", fmt.Sprintf(peakScript, "m.peak")))
	high := of(localScript(b, "high", fmt.Sprintf(peakScript, "high[-1]")))
	return []cliff{
		{"dca_rsi_after_losses", run(rsi, 1, 0, "5000"), run(rsi, 1, 0, "1000000")},
		{"shared_wallet", run(deals, 3, 0, "15000"), run(deals, 3, 0, "1000000")},
		{"basket_after_losses", run(deals, 3, 2, "0"), run(deals, 3, 2, "1000000")},
		{"wide_grid", run(wide, 1, 0, "0"), run(near, 1, 0, "0")},
		{"script_peak", run(peak, 1, 0, "0"), run(high, 1, 0, "0")},
	}
}

func timeSettings(b *testing.B, definition *strategy.Definition, settings []string, trades []exchange.Trade) timing {
	c, limits := withStrategy(config(b, symbolFor(definition), "20000", settings...), definition), strategy.DefaultLimits()
	c.Settings.Params = definition.Initial(c.Settings.Params)
	params := c.Settings.Params
	wallet := params["wallet"]
	c.Settings.StopLoss = params["stop_loss"]
	if definition.Scales() { // its only stop is the stop price
		c.Settings.StopLoss, c.StopBelow = decimal.Zero, d("0.02").Add(params["stop_loss"])
	}
	delete(params, "wallet")
	delete(params, "stop_loss")
	c.Limits, c.CandleMinutes = &limits, 1
	c.NoCurve = true
	began := time.Now()
	p, err := backtest.RunPortfolio(b.Context(), wallet, []backtest.Task{{Config: c, Trades: backtest.Memory(trades)}})
	if err != nil {
		b.Fatal(settings, err)
	}
	return timing{strings.Join(settings, " "), time.Since(began), p.Fills}
}

// reportSlowest reports the median and the longest time per unit, and logs the slowest settings.
func reportSlowest(b *testing.B, unit string, all []timing, units func(timing) int) {
	each := func(t timing) float64 { return float64(t.took) / float64(units(t)) }
	slices.SortFunc(all, func(s, t timing) int { return cmp.Compare(each(t), each(s)) })
	b.ReportMetric(each(all[len(all)/2]), "median-ns/"+unit)
	b.ReportMetric(each(all[0]), "slowest-ns/"+unit)
	for _, t := range all[:3] {
		b.Logf("%.0f ns per %s, with %d fills: %s", each(t), unit, t.fills, t.settings)
	}
}
