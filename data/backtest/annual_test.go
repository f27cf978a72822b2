package backtest_test

import (
	"encoding/json"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// holder spends its budget once and holds what it has bought.
type holder struct{ market strategy.Market }

func (h holder) Decide(*strategy.Input) (strategy.Plan, error) {
	return strategy.Plan{Orders: []strategy.TargetOrder{{Side: exchange.Buy, Spend: h.market.Budget}}}, nil
}

var holding = strategy.Definition{Name: "holder", New: func(m strategy.Market, _ strategy.Params) (strategy.Strategy, error) { return holder{m}, nil }}

// dailyTrades returns n trades, one a day, and repeats the prices.
func dailyTrades(tb failer, n int, prices ...string) []exchange.Trade {
	tb.Helper()
	all := make([]string, n)
	for i := range all {
		all[i] = prices[i%len(prices)]
	}
	trades := tradesOf(tb, all...)
	for i := range trades {
		trades[i].Time = trades[0].Time + exchange.Micros(i)*24*3600*1_000_000
	}
	return trades
}

func TestAnnualFigures(t *testing.T) {
	for _, tt := range []struct {
		name   string
		days   int
		prices []string
		want   string
	}{
		// The equity grows from 100 to 110 in a fifth of a year, which is 1.1⁵ in a year. The maximum
		// drawdown is from 110 to 100.
		{"73 days", 74, []string{"0.5", "0.55"}, `{"cagr":"0.6105","sharpe":"1.1557","sortino":"1.7397","calmar":"6.7156"}`},
		{"no change", 74, []string{"0.5"}, `{"cagr":"0","sharpe":null,"sortino":null,"calmar":null}`},
		{"too short", 30, []string{"0.5", "0.55"}, `{"cagr":null,"sharpe":null,"sortino":null,"calmar":null}`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), &holding)
			c.Settings.Budget, c.Commission = d("100"), d("0")
			for _, c.NoCurve = range []bool{false, true} {
				got := mustRun(t, c, backtest.Memory(dailyTrades(t, tt.days, tt.prices...)))
				if text, err := json.Marshal(got.Annual); err != nil || string(text) != tt.want {
					t.Errorf("got  %s, %v\nwant %s", text, err, tt.want)
				}
			}
		})
	}
}

func TestDaysWithoutTradesHaveNoReturn(t *testing.T) {
	c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), &holding)
	c.Settings.Budget = d("100")
	all := dailyTrades(t, 74, "0.5", "0.5", "0.5", "0.55", "0.55", "0.55")
	few := []exchange.Trade{}
	for i, trade := range all {
		if i == len(all)-1 || i%3 == 0 {
			trade.ID = int64(len(few)) + 1
			few = append(few, trade)
		}
	}
	want, got := mustRun(t, c, backtest.Memory(all)), mustRun(t, c, backtest.Memory(few))
	if want.Sharpe == nil || got.Sharpe == nil || !got.Sharpe.Equal(*want.Sharpe) {
		t.Errorf("Sharpe ratio %v without the trades that change no price, want %v", got.Sharpe, want.Sharpe)
	}
}

func TestCyclesByMonthAndReason(t *testing.T) {
	c := config(t, "XRPUSDT", "100", "chunks=1", "buy_down_interval=0")
	c.Settings.StopLoss, c.Settings.Pause, c.LargeAccount = d("0.2"), 0, true
	// A cycle takes several trades. It buys below 0.5, and sells above 0.502 or by stop-loss.
	got := mustRun(t, c, backtest.Memory(dailyTrades(t, 60, "0.5", "0.49", "0.51", "0.5", "0.5", "0.49", "0.3", "0.5")))
	months, exits, profit := 0, 0, d("0")
	for _, m := range got.Months {
		months += m.Cycles
		profit = profit.Add(m.Profit)
	}
	if len(got.Months) < 2 || months != got.Cycles || !profit.Equal(got.Realized) {
		t.Errorf("months %+v: want all %d cycles and the profit %s", got.Months, got.Cycles, got.Realized)
	}
	profit = d("0")
	for _, e := range got.Exits {
		exits += e.Cycles
		profit = profit.Add(e.Profit)
	}
	if len(got.Exits) != 2 || got.Exits[0].Reason != strategy.ExitStopLoss || got.Exits[1].Reason != backtest.ByStrategy || exits != got.Cycles || !profit.Equal(got.Realized) {
		t.Errorf("exits %+v: want all %d cycles and the profit %s, by stop-loss and by the strategy", got.Exits, got.Cycles, got.Realized)
	}
	if want := got.Realized.DivRound(decimal.NewFromInt(int64(got.Cycles)), 8); got.Expectancy == nil || !got.Expectancy.Equal(want) {
		t.Errorf("expectancy %v, want %s", got.Expectancy, want)
	}
}
