package backtest_test

import (
	"slices"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/builtin/grid"
	"hedgehog/strategy/builtin/naive"
)

// minuteTrades returns trades at the prices, a minute apart.
func minuteTrades(tb failer, prices ...string) []exchange.Trade {
	tb.Helper()
	trades := tradesOf(tb, prices...)
	for i := range trades {
		trades[i].Time = trades[0].Time + exchange.Micros(i)*60_000_000
	}
	return trades
}

// times returns the times at which the orders were placed, in minutes since the first trade.
func times(orders []exchange.Order, first exchange.Micros) []int64 {
	var all []int64
	for _, o := range orders {
		all = append(all, int64(o.Time-first)/60_000_000)
	}
	return all
}

func TestExits(t *testing.T) {
	for _, tt := range []struct {
		name   string
		exits  strategy.Exits
		prices []string
		want   []string // orders
		times  []int64
		exit   strategy.ExitReason
	}{
		{"stop-loss", strategy.Exits{StopLoss: d("0.05")},
			[]string{"0.5", "0.49", "0.476", "0.475", "0.474", "0.474", "0.474"},
			[]string{"BUY 0.5 of 200 FILLED", "SELL 0 of 199.8 FILLED", "SELL 0.502 of 199.8 EXPIRED", "BUY 0.474 of 210.9 NEW"}, []int64{0, 1, 1, 5}, strategy.ExitStopLoss},
		{"trailing stop", strategy.Exits{TrailingStop: d("0.02")},
			[]string{"0.5", "0.495", "0.501", "0.491", "0.4909", "0.4909", "0.4909"},
			[]string{"BUY 0.5 of 200 FILLED", "SELL 0.502 of 199.8 CANCELED", "SELL 0 of 199.8 FILLED", "BUY 0.4909 of 203.7 NEW"}, []int64{0, 1, 4, 6}, strategy.ExitTrailingStop},
		{"trailing stop at its exact price", strategy.Exits{TrailingStop: d("0.02")},
			[]string{"0.5", "0.495", "0.49", "0.491", "0.491"},
			[]string{"BUY 0.5 of 200 FILLED", "SELL 0.502 of 199.8 CANCELED", "SELL 0 of 199.8 FILLED", "BUY 0.491 of 203.6 NEW"}, []int64{0, 1, 2, 4}, strategy.ExitTrailingStop},
		{"take-profit", strategy.Exits{TakeProfit: d("0.001")},
			[]string{"0.5", "0.49", "0.5004", "0.5005", "0.5006", "0.5006", "0.5006"},
			[]string{"BUY 0.5 of 200 FILLED", "SELL 0.5005 of 199.8 FILLED", "BUY 0.5006 of 199.7 NEW"}, []int64{0, 1, 6}, strategy.ExitTakeProfit},
		{"maximum age", strategy.Exits{MaxAge: 3 * strategy.Minute},
			[]string{"0.5", "0.499", "0.499", "0.499", "0.499", "0.499", "0.499"},
			[]string{"BUY 0.5 of 200 FILLED", "SELL 0.502 of 199.8 CANCELED", "SELL 0 of 199.8 FILLED", "BUY 0.499 of 200.4 NEW"}, []int64{0, 1, 4, 6}, strategy.ExitMaxAge},
		{"buy timeout", strategy.Exits{BuyTimeout: 2 * strategy.Minute},
			[]string{"0.5", "0.51", "0.52", "0.53"},
			[]string{"BUY 0.5 of 200 CANCELED", "BUY 0.53 of 188.6 NEW"}, []int64{0, 3}, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := config(t, "XRPUSDT", "100", "chunks=1", "buy_down_interval=0")
			c.Settings.Exits, c.LargeAccount = tt.exits, true
			trades := minuteTrades(t, tt.prices...)
			got := mustRun(t, c, backtest.Memory(trades))
			if !slices.Equal(lines(got.orders), tt.want) || !slices.Equal(times(got.orders, trades[0].Time), tt.times) {
				t.Errorf("orders after %d minutes:\n got %q\nwant %q after %d", times(got.orders, trades[0].Time), lines(got.orders), tt.want, tt.times)
			}
			if tt.exit != "" && (len(got.Exits) != 1 || got.Exits[0].Reason != tt.exit || got.Exits[0].Cycles != 1 || !got.Exits[0].Profit.Equal(got.Realized)) {
				t.Errorf("exits %+v, want one by %s with the realized profit %s", got.Exits, tt.exit, got.Realized)
			}
		})
	}
}

func TestNoBuyOrdersDuringPauseAfterExit(t *testing.T) {
	for _, definition := range []*strategy.Definition{&naive.Definition, &dca.Definition, &grid.Definition} {
		t.Run(definition.Name, func(t *testing.T) {
			c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), definition)
			c.Settings.StopLoss, c.Settings.Pause = d("0.05"), 10*strategy.Minute
			trades := minuteTrades(t, slices.Concat([]string{"0.5", "0.499", "0.49"}, slices.Repeat([]string{"0.42"}, 20))...)
			got := mustRun(t, c, backtest.Memory(trades))
			var after []int64
			for i, minute := range times(got.orders, trades[0].Time) {
				if got.orders[i].Side == exchange.Buy && minute > 2 {
					after = append(after, minute)
				}
			}
			if len(after) == 0 || after[0] != 13 {
				t.Errorf("buy orders in the minutes %d, want the first one in minute 13, 10 minutes after the stop-loss", after)
			}
		})
	}
}
