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
	"hedgehog/strategy/builtin/grid"
)

// exchangeGrid is an exchange's spot grid, computed from its published rules. Prices are in cents.
type exchangeGrid struct {
	lower, upper, levels int
	geometric, trails    bool
	stop, end            int // 0: none
}

const gridBudget, gridFee = 10_000, 0.001

func (g exchangeGrid) line(i int) int {
	if g.geometric {
		return int(math.Round(float64(g.lower) * math.Pow(float64(g.upper)/float64(g.lower), float64(i)/float64(g.levels))))
	}
	return g.lower + i*((g.upper-g.lower)/g.levels)
}

// trade returns the sorted fills, and the profit at the last price. The levels above the first price are bought at that price. A level
// sells at the next line, and then buys again at its own. An order fills when a trade passes it.
func (g exchangeGrid) trade(prices []int) (fills []string, profit float64) {
	held, first := make(map[int]float64), 0
	buy := func(level, price int) {
		fills = append(fills, fmt.Sprint("BUY ", price))
		limit := min(float64(g.line(level)), float64(price)*1.005) // the quantity is what a level's amount buys at the limit
		spent := gridBudget / float64(g.levels) * float64(price) / limit
		held[level] = spent / float64(price) * (1 - gridFee)
		profit -= spent
	}
	sell := func(level, price int) {
		fills = append(fills, fmt.Sprint("SELL ", price))
		profit += held[level] * float64(price) * (1 - gridFee)
		delete(held, level)
	}
	for at, price := range prices {
		for level := first; level < first+g.levels; level++ {
			switch {
			case held[level] > 0 && g.line(level+1) < price:
				sell(level, g.line(level+1))
			case held[level] > 0, g.line(level) <= price:
			case at == 0:
				buy(level, price)
			default:
				buy(level, g.line(level))
			}
		}
		if price <= g.stop || g.end > 0 && price >= g.end {
			for level := range held {
				sell(level, price)
			}
			break
		}
		for g.trails && len(held) == 0 && price > g.line(first+g.levels+1) {
			first++
		}
	}
	for _, coins := range held {
		profit += coins * float64(prices[len(prices)-1])
	}
	slices.Sort(fills)
	return fills, profit
}

func inDollars(cents int) decimal.Decimal { return decimal.New(int64(cents), -2) }

func gridConfig(t *testing.T, params ...string) backtest.Config {
	c := config(t, "LTCUSDT", fmt.Sprint(gridBudget), params...)
	c.Definition, c.Settings.Strategy = &grid.Definition, grid.Definition.Name
	return c
}

func (g exchangeGrid) config(t *testing.T) backtest.Config {
	c := gridConfig(t, "buy_above=1", fmt.Sprint("lower=", inDollars(g.lower)), fmt.Sprint("upper=", inDollars(g.upper)),
		fmt.Sprint("levels=", g.levels))
	if g.geometric {
		c.Settings.Params["spacing"] = d("1")
	}
	if g.trails {
		c.Settings.Params["trail_up"] = d("1")
	}
	c.Settings.StopPrice, c.Settings.TakeProfitPrice = inDollars(g.stop), inDollars(g.end)
	c.LargeAccount = true
	return c
}

func tradesInCents(t *testing.T, prices []int) backtest.Trades {
	texts := make([]string, len(prices))
	for i, price := range prices {
		texts[i] = inDollars(price).String()
	}
	return backtest.Memory(tradesOf(t, texts...))
}

func TestGridEqualsAnExchanges(t *testing.T) {
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 0))
		g := exchangeGrid{lower: 8500 + random.IntN(1200), upper: 10300 + random.IntN(1500), levels: 2 + random.IntN(14)}
		g.geometric, g.trails = seed%2 == 1, seed%4 >= 2
		switch seed % 5 {
		case 0:
			g.stop = g.lower - 1 - random.IntN(300)
		case 1:
			g.end = g.upper - random.IntN(200)
		}
		prices := []int{9990}
		for i := range 1 + g.levels {
			if g.line(i) == prices[0] { // the exchanges do not say whether such a level is above the price
				prices[0]++
			}
		}
		for drift := random.IntN(3) - 1; len(prices) < 2000; {
			prices = append(prices, max(prices[len(prices)-1]+random.IntN(81)-40+drift, 5000))
		}

		got := mustRun(t, g.config(t), tradesInCents(t, prices))
		var fills []string
		for _, f := range got.fills {
			fills = append(fills, fmt.Sprint(f.Side, " ", f.Price.Shift(2).IntPart()))
			share := f.Price.Mul(f.Quantity).InexactFloat64() * float64(g.levels) / gridBudget
			if f.Side == exchange.Buy && (share < 0.99 || share > 1.0001) { // a first purchase is sized for its limit
				t.Errorf("seed %d: a purchase at %s has %.4f of a level's amount", seed, f.Price, share)
			}
		}
		slices.Sort(fills)
		want, profit := g.trade(prices)
		if !slices.Equal(fills, want) {
			t.Errorf("seed %d, %+v: fills\n got %q\nwant %q", seed, g, fills, want)
		}
		if math.Abs(got.Profit.InexactFloat64()-profit) > gridBudget*0.0002 {
			t.Errorf("seed %d, %+v: profit %s, want %.2f", seed, g, got.Profit, profit)
		}
	}
}

func TestGridOutsideItsRangeHadNoWarning(t *testing.T) {
	given := []string{"lower=90", "upper=110"}
	for _, tt := range []struct {
		params []string
		tenths []int // the price in each tenth of the period
		want   string
	}{
		{[]string{"lower=300", "upper=400"}, []int{100, 101, 99, 100, 100, 100, 100, 100, 100, 100}, "below the strategy's range for 100 %"},
		{given, []int{100, 91, 109, 100, 100, 100, 100, 100, 100, 100}, ""},
		{given, []int{100, 120, 120, 120, 100, 100, 100, 100, 100, 100}, "above the strategy's range for 30 %"},
		{given, []int{100, 120, 100, 80, 80, 100, 100, 100, 100, 80}, "outside the strategy's range for 40 %"},
		{append(given, "trail_up=1"), []int{100, 120, 119, 119, 119, 119, 119, 119, 119, 119}, ""},
		{nil, []int{100, 130, 130, 130, 130, 130, 130, 130, 100, 100}, // it follows only upwards
			"below the strategy's range for 20 % of the period, and nothing is traded there: set lower and upper"},
	} {
		var prices []int
		for _, price := range tt.tenths {
			prices = append(prices, slices.Repeat([]int{100 * price}, 1000)...)
		}
		result := mustRun(t, gridConfig(t, tt.params...), tradesInCents(t, prices))
		if got := result.WarningOf(backtest.WarnOutside); !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("%s at %d: warning %q, want %q", tt.params, tt.tenths, got, tt.want)
		}
	}
}

func TestResultHasOnlyTheChoicesThatAGridUses(t *testing.T) {
	for params, want := range map[string]string{"levels=5": "map[]", "spacing=1": "map[spacing:geometric]"} {
		result := mustRun(t, gridConfig(t, params), tradesInCents(t, []int{10000, 9900}))
		if got := fmt.Sprint(result.Chosen); got != want || len(result.Settings.Params) != 4+len(result.Chosen) {
			t.Errorf("%s: choices %s and parameters %v; want %s, and the four released ones", params, got, result.Settings.Params, want)
		}
	}
}

func TestBacktestWarnsOfARangeThatAStartRefuses(t *testing.T) {
	for params, refused := range map[string]bool{"upper=1050 buy_above=1": true, "upper=1050": false, "upper=110 buy_above=1": false} {
		result := mustRun(t, gridConfig(t, strings.Fields("lower=90 "+params)...), tradesInCents(t, []int{10000, 10001, 10000}))
		if got := result.WarningOf(backtest.WarnSettings); strings.Contains(got, "a digit too many") != refused {
			t.Errorf("%s: warning %q", params, got)
		}
	}
}
