package backtest_test

import (
	"fmt"
	"math"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

func TestClosedPositionHasEntryExitAndProfit(t *testing.T) {
	c := config(t, "XRPUSDT", "100", "chunks=1", "buy_down_interval=0")
	c.Settings.StopLoss, c.KeepPositions = d("0.05"), 10
	trades := minuteTrades(t, "0.5", "0.49", "0.476", "0.475")
	got := mustRun(t, c, backtest.Memory(trades)).Positions
	// 200 cost 100, and 199.8 are left after the fee. They bring 199.8 × 0.475 × 0.999 = 94.810095.
	want := []backtest.ClosedPosition{{
		EntryTime: trades[1].Time, EntryPrice: d("0.5"), ExitTime: trades[3].Time, ExitPrice: d("0.475"), Reason: strategy.ExitStopLoss,
		Duration: 120_000_000, Quantity: d("199.8"), Cost: d("100"), Profit: d("-5.189905"), ProfitShare: d("-0.05189905"),
	}}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("positions\n got %v\nwant %v", got, want)
	}
}

func TestResultListsTheLatestPositions(t *testing.T) {
	c, trades := halving(t)
	c.LargeAccount, c.KeepPositions = true, math.MaxInt
	all := mustRun(t, c, trades).Positions
	if len(all) != 38 {
		t.Fatalf("%d positions, want 38", len(all))
	}
	for _, c.KeepPositions = range []int{1, 5, 19, 38} {
		if got := mustRun(t, c, trades).Positions; !reflect.DeepEqual(got, all[38-c.KeepPositions:]) {
			t.Errorf("the latest %d positions are %v", c.KeepPositions, got)
		}
	}
	c.KeepPositions = 0
	if got := mustRun(t, c, trades).Positions; got != nil {
		t.Errorf("positions %v, want none", got)
	}
}

func TestCountsAgreeWithTheLists(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := config(t, "XRPUSDT", "100", "chunks=3", "profit_target=0.002")
		c.Settings.Pause, c.KeepPositions, c.PartialFills = 0, math.MaxInt, rapid.Bool().Draw(t, "partial fills")
		c.Settings.StopLoss = decimal.New(rapid.Int64Range(0, 5).Draw(t, "stop-loss"), -3)
		c.Settings.TrailingStop = decimal.New(rapid.Int64Range(0, 5).Draw(t, "trailing stop"), -3)
		if rapid.Bool().Draw(t, "limits") {
			c.Limits = new(strategy.DefaultLimits())
		}
		trades := walk(t, 80)
		got := mustRun(t, c, backtest.Memory(trades))
		var realized decimal.Decimal
		won := 0
		for _, p := range got.Positions {
			realized = realized.Add(p.Profit)
			won += max(p.Profit.Sign(), 0)
		}
		if got.Orders != len(got.orders) || got.Fills != len(got.fills) || got.Cycles != len(got.Positions) || got.Won != won || !got.Realized.Equal(realized) {
			t.Fatalf("%d orders, %d fills, %d cycles, %d won, realized %s; the lists have %d, %d, %d, %d and %s",
				got.Orders, got.Fills, got.Cycles, got.Won, got.Realized, len(got.orders), len(got.fills), len(got.Positions), won, realized)
		}
		profit := realized.Add(got.Remainder.Mul(got.LastPrice)).Sub(got.RemainderCost)
		for _, o := range got.Open {
			profit = profit.Add(o.Profit)
		}
		if !got.Profit.Equal(profit) {
			t.Fatalf("profit %s, but positions and the remainder add up to %s", got.Profit, profit)
		}
		filled := make(map[int64]decimal.Decimal)
		for _, f := range got.fills {
			filled[f.TradeID] = filled[f.TradeID].Add(f.Quantity)
			if has := trades[f.TradeID-1].Quantity.Decimal(); c.PartialFills && filled[f.TradeID].GreaterThan(has) {
				t.Fatalf("trade %d of %s has filled %s", f.TradeID, has, filled[f.TradeID])
			}
		}
	})
}

func TestOneTradeFilledTwoMarketOrders(t *testing.T) {
	c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), &strategy.Definition{
		Name: "twice", New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return buyTwice{}, nil },
	})
	c.PartialFills = true
	got := mustRun(t, c, backtest.Memory([]exchange.Trade{{ID: 1, Time: 1e15, Price: 5000e4, Quantity: 130e8}}))
	if len(got.fills) != 2 || !got.fills[0].Quantity.Equal(d("100")) || !got.fills[1].Quantity.Equal(d("30")) {
		t.Errorf("fills %+v, want 100 and the other 30 of the trade", got.fills)
	}
	if got.Orders != 2 || got.Refused != 0 {
		t.Errorf("%d orders and %d refused (%s), want that the expired one counts as placed", got.Orders, got.Refused, got.LastRefusal)
	}
}
