package backtest_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// purchases counts the purchases among fills.
func purchases(fills []exchange.Fill) int {
	return len(slices.DeleteFunc(slices.Clone(fills), func(f exchange.Fill) bool { return f.Side != exchange.Buy }))
}

func brakes(flaws []backtest.Flaw) bool {
	return slices.ContainsFunc(flaws, func(f backtest.Flaw) bool { return f.Kind == backtest.Brake })
}

func TestBrakeEndsLoops(t *testing.T) {
	const sellsAll = "return sell() if m.held else buy(spend = 100)"
	flat := slices.Repeat([]string{"1"}, 90)
	for name, tt := range map[string]struct {
		decide    string
		prices    []string // a minute apart
		purchases int      // with the default brake; 0: it does not engage
	}{
		"positions": {sellsAll, flat, 20},
		"lots":      {"return [sell(lot = n) for n in m.lots] if m.held else buy(spend = 100, lot = m.time // 60 % 500)", flat, 20},
		// Its average price stays far below the price, so each sale is booked with a profit.
		"within a position that has gained": {`n = m.time // 60 % 97
    if not m.held:
        return buy(quantity = 1000, leg = 99)
    return sell(quantity = 20, leg = n) if m.held > 1000 else buy(quantity = 20, leg = n)`, append([]string{"0.5", "0.5", "0.5"}, flat...), 21},
		"many lots that are stopped out together": {
			"return [buy(spend = 20, lot = n, stop = 0.9) for n in range(40)] if m.close[-1] == 1 and not m.held else None",
			[]string{"1", "1", "1", "1", "0.8", "0.8", "0.8"}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			source := "timeframe = \"1m\"\nwarmup = 1\ndef decide(m):\n    " + tt.decide + "\n"
			c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), localScript(t, "loop", source))
			run := func(c backtest.Config) outcome { return mustRun(t, c, backtest.Memory(minuteTrades(t, tt.prices...))) }
			braked := run(c)
			c.Limits = new(strategy.DefaultLimits())
			if limited := run(c); !slices.Equal(lines(limited.orders), lines(braked.orders)) {
				t.Errorf("%d orders with the default limits, and %d without", len(limited.orders), len(braked.orders))
			}
			c.Limits.Brake = new(0)
			free := run(c)
			if searched := run(c.WithoutLimits()); purchases(free.fills) < 30 || brakes(free.Flaws) || len(searched.fills) != len(free.fills) {
				t.Fatalf("without a brake: %d fills, in a search %d, flaws %q", len(free.fills), len(searched.fills), free.Flaws)
			}
			want := tt.purchases
			if want == 0 {
				want = purchases(free.fills)
			}
			if got := purchases(braked.fills); got != want || brakes(braked.Flaws) != (tt.purchases > 0) {
				t.Errorf("%d purchases and the flaws %q, want %d", got, braked.Flaws, want)
			}
		})
	}
}

func TestBrakeLeavesExitsWorking(t *testing.T) {
	c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), localScript(t, "loop", `timeframe = "1m"
warmup = 1
def decide(m):
    return [buy(spend = 100, lot = 1), sell() if 0 in m.lots else buy(spend = 100)]
`))
	c.Settings.StopLoss, c.Limits = d("0.1"), &strategy.Limits{Brake: new(3)}
	got := mustRun(t, c, backtest.Memory(minuteTrades(t, append(slices.Repeat([]string{"1"}, 10), "0.8", "0.8")...)))
	if purchases(got.fills) != 4 || len(got.Open) > 0 || !strings.Contains(got.Flaws[len(got.Flaws)-1].Message, "3 losing round trips") {
		t.Errorf("%d purchases, open positions %v, flaws %q; want 4, and lot 1 stopped out", purchases(got.fills), got.Open, got.Flaws)
	}
}

func TestBrakeAppliesToBasketsAndPortfolios(t *testing.T) {
	trades := minuteTrades(t, slices.Repeat([]string{"1"}, 90)...)
	tasks := func(definition *strategy.Definition) []backtest.Task {
		c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), definition)
		c.Limits = &strategy.Limits{Brake: new(5)}
		return []backtest.Task{{Config: c.WithoutLimits(), Trades: backtest.Memory(trades)}}
	}
	check := func(p backtest.Portfolio, err error) {
		t.Helper()
		if err != nil || p.Cycles != 5 || !brakes(p.Flaws) {
			t.Errorf("%d round trips, flaws %q, error %v; want the brake after 5", p.Cycles, p.Flaws, err)
		}
	}
	loop := localScript(t, "loop", "timeframe = \"1m\"\nwarmup = 1\ndef decide(m):\n    return sell() if m.held else buy(spend = 100)\n")
	check(backtest.RunBasket(t.Context(), backtest.GivenBasket([]string{"XRPUSDT"}, "USDT", 1, d("1000")), d("0"), tasks(loop)))

	flapping := backtest.Weights{Change: portfolio.Change{Symbols: []string{"XRPUSDT"}}}
	for i := range 40 {
		weights := map[string]decimal.Decimal{"XRPUSDT": decimal.NewFromInt(int64(1 - i%2))}
		flapping.Signals = append(flapping.Signals, portfolio.Signal{ID: strconv.Itoa(i), Time: trades[2*i+1].Time, Weights: weights})
	}
	check(backtest.RunWeights(t.Context(), flapping, tasks(&portfolio.Definition)))
}
