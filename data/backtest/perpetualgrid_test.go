package backtest_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/grid"
)

const contractFee = 0.0005

// contractGrid follows the manual's rules for a grid from 90 to 110 with leverage 3, price by price. Prices are in cents.
type contractGrid struct {
	side, levels int // side is 1 for long, and -1 for short

	paid                []float64 // for each held lot, with its fee
	entries, reopenings int
	cash                float64 // for lots of one unit
	fills               []string
}

// line returns the price at which lot i, from 1, is bought, and lot i+1 is sold.
func (g *contractGrid) line(i int) int { return 10000 + g.side*(1000-i*2000/g.levels) }

func (g *contractGrid) lot() float64 {
	var cost float64
	for i := 1; i <= g.levels; i++ {
		cost += float64(g.line(g.levels))/3 + math.Abs(float64(g.line(i)-g.line(g.levels)))
	}
	return math.Floor(980/(cost/100)*1000) / 1000
}

func (g *contractGrid) fill(lots, price int) {
	g.cash -= float64(g.side*lots*price) + math.Abs(float64(lots*price))*contractFee
	g.fills = append(g.fills, fmt.Sprintf("%.3f at %d", float64(g.side*lots)*g.lot(), price))
}

func (g *contractGrid) trade(price int) {
	wanted := 0
	for wanted < g.levels && g.side*(price-g.line(wanted+1)) < 0 {
		wanted++
	}
	held := len(g.paid)
	if held > 0 && g.side*(price-g.line(held-1)) > 0 {
		sold := 1
		if g.entries >= 50 {
			sold, g.reopenings = held, g.reopenings+1
		}
		g.fill(-sold, g.line(held-1))
		held -= sold
		g.paid = g.paid[:len(g.paid)-1]
	}
	if held == 0 {
		g.entries = 0
	}
	if wanted > held {
		g.fill(wanted-held, price)
		g.entries++
	}
	if held == 0 {
		g.paid = g.paid[:min(wanted, len(g.paid))]
	}
	for len(g.paid) < wanted {
		g.paid = append(g.paid, float64(price)*(1+float64(g.side)*contractFee))
	}
}

// profits returns the grid profit and the unrealized one at a price.
func (g *contractGrid) profits(price int) (sold, held float64) {
	for _, paid := range g.paid {
		held += float64(g.side) * (float64(price) - paid)
	}
	total := g.cash + float64(g.side*len(g.paid)*price)
	return (total - held) * g.lot() / 100, held * g.lot() / 100
}

func contractConfig(tb failer, side int, params ...string) backtest.Config {
	c := withStrategy(config(tb, "LTCUSDT.P", "1000", params...), map[int]*strategy.Definition{1: &grid.Long, -1: &grid.Short}[side])
	c.Symbol.Filters = exchange.Filters{TickSize: d("0.01"), StepSize: d("0.001")}
	c.Settings.Leverage, c.Settings.StopPrice = 3, inDollars(10000-side*1300)
	c.Commission, c.KeepPositions = decimal.NewFromFloat(contractFee), math.MaxInt
	return c
}

func bothSides(t *testing.T, test func(t *testing.T, side int)) {
	t.Run("long", func(t *testing.T) { test(t, 1) })
	t.Run("short", func(t *testing.T) { test(t, -1) })
}

// The price stays in the losing half of the range, so each reopening closes a position at a loss.
func TestPerpetualGridKeepsItsLotsAndItsProfitThroughReopenings(t *testing.T) {
	bothSides(t, func(t *testing.T, side int) {
		for seed := range uint64(4) {
			random, g := rand.New(rand.NewPCG(seed, 155)), &contractGrid{side: side, levels: 40}
			prices := []int{10000 + side*707}
			for i := range 4000 {
				last := prices[len(prices)-1]
				pull := (10000 + side*(700-i*1500/4000) - last) / 20
				prices = append(prices, last+max(-45, min(45, random.IntN(81)-40+pull))) // less than a level
			}
			for _, price := range prices {
				g.trade(price)
			}
			c := contractConfig(t, side, "lower=90", "upper=110", "levels=40")
			c.Settings.MaxLosses, c.Brake = d("1"), new(2)
			c.Limits = new(strategy.DefaultLimits())
			got := mustRun(t, c, tradesInCents(t, prices))

			var fills []string
			for _, f := range got.fills {
				quantity := strategy.Terms{Short: f.Side == exchange.Sell}.Signed(f.Quantity)
				fills = append(fills, fmt.Sprintf("%s at %s", quantity.StringFixed(3), f.Price.Shift(2)))
			}
			if !slices.Equal(fills, g.fills) {
				t.Fatalf("seed %d: %d fills, want %d:\n%q\n%q", seed, len(fills), len(g.fills), fills, g.fills)
			}
			if g.reopenings < 3 || got.Cycles-got.Won < 2 {
				t.Fatalf("seed %d: %d reopenings and %d losing positions, want several", seed, g.reopenings, got.Cycles-got.Won)
			}
			sold, held := g.profits(prices[len(prices)-1])
			if math.Abs(got.Grid.Profit.InexactFloat64()-sold) > 0.001 || math.Abs(got.Grid.Unrealized.InexactFloat64()-held) > 0.001 {
				t.Errorf("seed %d: %+v, want %.4f and %.4f", seed, *got.Grid, sold, held)
			}
			if sum := got.Grid.Profit.Add(got.Grid.Unrealized).Add(got.Funding); !sum.Equal(got.Profit) || sold <= 0 {
				t.Errorf("seed %d: the parts add up to %s, want %s, and a grid profit", seed, sum, got.Profit)
			}
		}
	})
}

// Each walk is also tested on its candles, whose invented prices must not flatter the grid.
func TestPerpetualGridEarnsNothingOnAFairWalk(t *testing.T) {
	bothSides(t, func(t *testing.T, side int) {
		var ofTrades, addedByCandles []float64
		for seed := range uint64(60) {
			random, prices := rand.New(rand.NewPCG(seed, 1)), []int{10000}
			for range 2000 {
				prices = append(prices, prices[len(prices)-1]+2*random.IntN(2)-1)
			}
			var candles []exchange.UnitCandle
			for i := 0; i+100 < len(prices); i += 100 {
				part, units := prices[i:i+101], func(cents int) exchange.Units { return exchange.Units(cents) * 1e6 }
				candles = append(candles, exchange.UnitCandle{StartTime: walkEpoch + exchange.Minutes(i/100), Volume: 1e14,
					Open: units(part[0]), Low: units(slices.Min(part)), High: units(slices.Max(part)), Close: units(part[100])})
			}
			profit := func(minutes int, trades backtest.Trades) float64 {
				c := contractConfig(t, side, "lower=99.5", "upper=100.5", "levels=20")
				c.Commission, c.CandleMinutes = decimal.Zero, minutes
				c.NoCurve = true
				got := mustRun(t, c, trades)
				return got.Profit.Sub(got.Funding).InexactFloat64()
			}
			exact := profit(0, tradesInCents(t, prices))
			ofTrades = append(ofTrades, exact)
			addedByCandles = append(addedByCandles, profit(1, backtest.Memory(backtest.AppendCandles(nil, 1, 1, candles)))-exact)
		}
		if mean, margin := meanWithMargin(ofTrades); margin == 0 || math.Abs(mean) > margin {
			t.Errorf("it earns %.2f ± %.2f, want nothing", mean, margin)
		}
		if mean, margin := meanWithMargin(addedByCandles); mean > margin {
			t.Errorf("candles add %.2f ± %.2f, want nothing", mean, margin)
		}
	})
}

// meanWithMargin returns the mean of samples, and three times its standard error.
func meanWithMargin(samples []float64) (mean, margin float64) {
	var squares float64
	n := float64(len(samples))
	for _, x := range samples {
		mean, squares = mean+x/n, squares+x*x/n
	}
	return mean, 3 * math.Sqrt((squares-mean*mean)/n)
}

func TestPerpetualGridWithoutARangeGetsOneAroundTheFirstPrice(t *testing.T) {
	bothSides(t, func(t *testing.T, side int) {
		c := contractConfig(t, side, "width=0.05")
		c.Settings.StopPrice, c.StopBelow = decimal.Zero, d("0.02")
		got := mustRun(t, c, tradesInCents(t, []int{20000, 20000 - side*900, 20000 - side*1500, 20000}))
		want := map[int]string{1: "190 210 186.2", -1: "190 210 214.2"}[side]
		if placed := fmt.Sprint(got.Settings.Params["lower"], got.Settings.Params["upper"], got.Settings.StopPrice); placed != want {
			t.Errorf("range and stop price %s, want %s", placed, want)
		}
		if len(got.fills) != 3 || len(got.Open) != 0 || !got.Grid.Profit.Equal(got.Profit) {
			t.Errorf("%d fills, %d open positions and %+v; want two entries, and an end at the stop", len(got.fills), len(got.Open), got.Grid)
		}
	})
}

func TestPerpetualGridRefusesUnsafeSettings(t *testing.T) {
	bothSides(t, func(t *testing.T, side int) {
		needsStop := "needs a --stop-price " + map[int]string{1: "below 90", -1: "above 110"}[side]
		for want, change := range map[string]func(*backtest.Config){
			needsStop:                 func(c *backtest.Config) { c.Settings.StopPrice = decimal.Zero },
			"is not beyond the range": func(c *backtest.Config) { c.Settings.StopPrice = inDollars(10000 - side*1000) },
			"a leverage of at most 3": func(c *backtest.Config) { c.Settings.Leverage = 4 },
			"without --stop-loss":     func(c *backtest.Config) { c.Settings.StopLoss = d("0.1") },
			"--trailing-stop":         func(c *backtest.Config) { c.Settings.TrailingStop = d("0.1") },
			"--take-profit and":       func(c *backtest.Config) { c.Settings.TakeProfit = d("0.1") },
			"--max-age":               func(c *backtest.Config) { c.Settings.MaxAge = strategy.Minute },
			"leave out --reinvest":    func(c *backtest.Config) { c.Settings.Reinvest = true },
			"does not cover the fees": func(c *backtest.Config) { c.Commission = d("0.01") },
			"too small":               func(c *backtest.Config) { c.Symbol.Filters.MinQuantity = d("3") },
			"the lower one first":     func(c *backtest.Config) { c.Settings.Params["lower"] = d("120") },
			"cannot be a basket":      func(c *backtest.Config) { c.Settings.Basket = true },
			"needs a perpetual":       func(c *backtest.Config) { c.Symbol, c.Settings.Leverage = mustSymbol(t, "LTCUSDT"), 0 },
			"grid-long or grid-short": func(c *backtest.Config) { *c = withStrategy(*c, &grid.Definition) },
		} {
			c := contractConfig(t, side, "lower=90", "upper=110")
			c.Settings.StopPrice = inDollars(10000 - side*1500)
			change(&c)
			_, err := backtest.Run(t.Context(), c, tradesInCents(t, []int{10000, 10001}))
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("error %v, want one with %q", err, want)
			}
		}
	})
}

// BenchmarkPerpetualGrid reports how many times as long as the spot grid's a backtest of a month's minute candles takes.
func BenchmarkPerpetualGrid(b *testing.B) {
	trades := swings(1, 4*30*1440, 1, 0.001, 0)
	byPrice := func(a, b exchange.Trade) int { return a.Price.Decimal().Cmp(b.Price.Decimal()) }
	lower, upper := slices.MinFunc(trades, byPrice).Price.Decimal(), slices.MaxFunc(trades, byPrice).Price.Decimal()
	run := func(definition *strategy.Definition, params ...string) func(*testing.B) {
		params = append(params, "lower="+lower.String(), "upper="+upper.String())
		c := withStrategy(config(b, symbolFor(definition), "20000", params...), definition)
		c.Limits, c.CandleMinutes = new(strategy.DefaultLimits()), 1
		c.StopBelow, c.NoCurve = d("0.02"), true
		return func(b *testing.B) {
			if _, err := backtest.Run(b.Context(), c, backtest.Memory(trades)); err != nil {
				b.Fatal(err)
			}
		}
	}
	for _, levels := range []string{"levels=10", "levels=20", "levels=50"} {
		b.Run(levels, cliff{slow: run(&grid.Long, levels), sibling: run(&grid.Definition, levels, "buy_above=1")}.measure)
	}
}
