package backtest_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/builtin/grid"
	"hedgehog/strategy/builtin/trend"
	"hedgehog/strategy/portfolio"
)

// apart returns the trades with a hole before each, so that none is skipped.
func apart(trades []exchange.Trade) []exchange.Trade {
	trades = slices.Clone(trades)
	for i := range trades {
		trades[i].ID *= 2
	}
	return trades
}

// atEveryCandle returns a definition whose plans let no candle be skipped.
func atEveryCandle(original *strategy.Definition) *strategy.Definition {
	d := *original
	d.New = func(m strategy.Market, p strategy.Params) (strategy.Strategy, error) {
		s, err := original.New(m, p)
		return wakeful{s}, err
	}
	return &d
}

type wakeful struct{ strategy.Strategy }

func (w wakeful) SetBudget(budget decimal.Decimal) { strategy.SetBudget(w.Strategy, budget) }

func (w wakeful) Decide(in *strategy.Input) (strategy.Plan, error) {
	plan, err := w.Strategy.Decide(in)
	plan.Wake.Candle = 0
	return plan, err
}

// drawMember returns the configuration for all symbols of a test, with a budget of 1,000.
func drawMember(rt *rapid.T, minutes int, scripts map[string]*strategy.Definition) (c backtest.Config) {
	pick := func(name string, values ...string) string { return rapid.SampledFrom(values).Draw(rt, name) }
	switch name := pick("strategy", "dca", "dca", "dca", "grid", "grid", "naive", "trend", "rules", "decide"); name {
	case "dca":
		c = config(rt, "XRPUSDT", "1000", "safety_orders="+pick("safety orders", "1", "3"), "trail="+pick("trail", "0", "0.002"),
			"rsi_below="+pick("RSI", "0", "45"), "rsi_period=2", fmt.Sprint("rsi_minutes=", max(minutes, 1)))
		c = withStrategy(c, &dca.Definition)
	case "grid":
		c = withStrategy(config(rt, "XRPUSDT", "1000", "levels=6", "width="+pick("width", "0.05", "0.2")), &grid.Definition)
	case "naive":
		c = config(rt, "XRPUSDT", "1000", "chunks="+pick("chunks", "3", "10"), "buy_down_interval=0.004",
			"rebuy_interval="+pick("rebuy interval", "0.005", "0.02"))
	case "rules", "decide":
		c = withStrategy(config(rt, "XRPUSDT", "1000"), scripts[name])
	default:
		c = withStrategy(config(rt, "XRPUSDT", "1000", fmt.Sprint("minutes=", max(minutes, 1)), "fast=2", "slow=4"), &trend.Definition)
	}
	c.Settings.StopLoss, c.Settings.Reinvest = d(pick("stop-loss", "0", "0.01", "0.03")), rapid.Bool().Draw(rt, "reinvest")
	c.Settings.TrailingStop = d(pick("trailing stop", "0", "0", "0", "0.02"))
	c.Settings.MaxAge = rapid.SampledFrom([]strategy.Duration{0, 0, 0, 20 * strategy.Minute}).Draw(rt, "age")
	c.Latency = rapid.SampledFrom([]time.Duration{0, 0, 0, time.Minute}).Draw(rt, "latency")
	c.CandleMinutes, c.AllowHoles = minutes, true
	c.NoCurve, c.Brake = true, new(0)
	return c
}

// randomSignals returns entries and some exits during the time of the trades.
func randomSignals(seed uint64, symbols []string, trades []exchange.Trade) *backtest.Signals {
	r := rand.New(rand.NewPCG(seed, 2))
	all := make([]backtest.PastSignal, 30)
	for i := range all {
		weights := map[string]decimal.Decimal{among(r, symbols...): d(among(r, "1", "1", "0"))}
		all[i] = backtest.PastSignal{Received: among(r, trades...).Time + 1, Signal: &portfolio.Signal{ID: fmt.Sprint(i), Weights: weights}}
	}
	return backtest.NewSignals(all, strategy.Minute)
}

func TestSkippingChangesNoResultOfSeveralSymbols(t *testing.T) {
	scripts := map[string]*strategy.Definition{
		"rules": localScript(t, "rules", "timeframe = \"5m\"\nwarmup = 2\nentry = close > open\nexit = close < open"),
		"decide": localScript(t, "decide", "timeframe = \"5m\"\nwarmup = 2\ndef decide(m):\n"+
			"    return sell(price = m.entry * 1.01) if m.held else buy(price = close[-1] * 0.998, spend = m.budget)"),
	}
	rapid.Check(t, func(rt *rapid.T) {
		minutes, step := rapid.SampledFrom([]int{0, 1, 5}).Draw(rt, "minutes"), rapid.SampledFrom([]float64{0.002, 0.008}).Draw(rt, "step")
		member := drawMember(rt, minutes, scripts)
		names := []string{"XRPUSDT", "ADAUSDT", "TRXUSDT"}[:rapid.IntRange(1, 3).Draw(rt, "symbols")]
		hold := rapid.IntRange(0, len(names)).Draw(rt, "slots") // 0: no basket
		wallet, seed := d(rapid.SampledFrom([]string{"0", "700", "1500"}).Draw(rt, "wallet")), rapid.Uint64().Draw(rt, "seed")
		basket := backtest.GivenBasket(names, "USDT", hold, d(fmt.Sprint(1000*hold)))
		if isDealer := member.Definition == &dca.Definition; isDealer && rapid.Bool().Draw(rt, "signals") {
			basket.Signals = randomSignals(seed, names, swings(seed, 600, minutes, step, 0))
		}
		run := func(taskOf func(backtest.Config, []exchange.Trade) backtest.Task) (o activity) {
			var tasks []backtest.Task
			orders := make([][]string, len(names))
			for i, name := range names {
				c := member
				c.Symbol, c.Order = mustSymbol(rt, name), listOrders(&orders[i])
				tasks = append(tasks, taskOf(c, swings(seed+uint64(i), 600, minutes, step, 0)))
			}
			var p backtest.Portfolio
			var err error
			if hold == 0 {
				p, err = backtest.RunPortfolio(t.Context(), wallet, tasks)
			} else {
				p, err = backtest.RunBasket(t.Context(), basket, wallet, tasks)
			}
			if err != nil {
				rt.Fatal(err)
			}
			figures := []any{p.Performance}
			for _, r := range p.Results {
				figures = append(figures, r.Performance, r.Refused, r.Open, r.Settings)
			}
			text, err := json.Marshal(figures)
			if err != nil {
				rt.Fatal(err)
			}
			return activity{orders: append(slices.Concat(orders...), string(text))}
		}
		want := run(func(c backtest.Config, trades []exchange.Trade) backtest.Task {
			if c.Definition == &dca.Definition {
				c.Definition = atEveryCandle(c.Definition)
			}
			return backtest.Task{Config: c, Trades: inBatches(apart(trades), 250)}
		})
		checkSameOrders(rt, run(func(c backtest.Config, trades []exchange.Trade) backtest.Task {
			return backtest.Task{Config: c, Trades: inBatches(trades, 250)}
		}), want)
		checkSameOrders(rt, run(func(c backtest.Config, trades []exchange.Trade) backtest.Task {
			return backtest.NewPeriod([][]exchange.Trade{trades}, nil, 1<<20).Task(c)
		}), want)
	})
}
