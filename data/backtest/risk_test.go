package backtest_test

import (
	"reflect"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
	"hedgehog/strategy"
)

// limitsOf returns limits for amounts in USDT.
func limitsOf(l strategy.AssetLimits) *strategy.Limits {
	return &strategy.Limits{Assets: map[string]strategy.AssetLimits{"USDT": l}}
}

func TestStrategiesShareTheSymbolBudget(t *testing.T) {
	c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), &holding)
	c.Settings.Budget, c.Limits = d("100"), limitsOf(strategy.AssetLimits{SymbolBudget: d("150")})
	trades := backtest.Memory(tradesOf(t, "0.5", "0.5"))
	p := mustRunPortfolio(t, "0", backtest.Task{c, trades}, backtest.Task{c, trades})
	if first, second := p.Results[0], p.Results[1]; first.Fills != 1 || second.Fills != 0 || !strings.Contains(second.LastRefusal, "symbol budget: 100 USDT of 150") {
		t.Errorf("%d and %d fills, refused %q; want an order of the first strategy only", first.Fills, second.Fills, second.LastRefusal)
	}
}

// averager buys for 100 at the market price, and again when the price is below 0.45.
type averager struct{}

func (averager) Decide(in *strategy.Input) (strategy.Plan, error) {
	plan := strategy.Plan{Orders: []strategy.TargetOrder{{Side: exchange.Buy, Lot: 1, Spend: d("100")}}, Wake: strategy.Wake{Below: d("0.45")}}
	if in.Price.LessThan(plan.Wake.Below) {
		plan.Orders = append(plan.Orders, strategy.TargetOrder{Side: exchange.Buy, Lot: 2, Spend: d("100")})
	}
	return plan, nil
}

var averaging = strategy.Definition{Name: "averager", New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return averager{}, nil }}

func TestLossesCountBetweenOrders(t *testing.T) {
	for _, tt := range []struct {
		name   string
		limits strategy.AssetLimits
		prices []string // an hour apart, from 22:00
		want   string   // refusal
	}{
		{"since midnight", strategy.AssetLimits{DailyLoss: d("11")}, []string{"0.5", "0.5", "0.44"}, "daily loss: 12 USDT"},
		{"on the day before", strategy.AssetLimits{DailyLoss: d("11")}, []string{"0.5", "0.46", "0.44"}, ""},
		{"since the highest profit", strategy.AssetLimits{Drawdown: d("25")}, []string{"0.5", "0.6", "0.6", "0.44"}, "drawdown: the profit is 32 USDT"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), &averaging)
			c.Settings.Budget, c.Commission, c.Limits = d("200"), d("0"), limitsOf(tt.limits)
			trades := tradesOf(t, tt.prices...)
			for i := range trades {
				trades[i].Time = exchange.Micros(18_000*24+22+i) * 3600 * 1_000_000
			}
			got := mustRun(t, c, backtest.Memory(trades))
			if (got.LastRefusal == "") != (tt.want == "") || !strings.Contains(got.LastRefusal, tt.want) {
				t.Errorf("refused %q, want %q", got.LastRefusal, tt.want)
			}
		})
	}
}

func TestLossesOfOtherSymbolsCount(t *testing.T) {
	first, second := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), &holding), backtest.DefaultConfig(mustSymbol(t, "BTCUSDT"), &holding)
	first.Limits = limitsOf(strategy.AssetLimits{DailyLoss: d("150")})
	second.Limits = first.Limits
	later := minuteTrades(t, "8000", "8000", "8000")[2:]
	p := mustRunPortfolio(t, "0", backtest.Task{first, backtest.Memory(minuteTrades(t, "0.5", "0.4"))}, backtest.Task{second, backtest.Memory(later)})
	if got := p.Results[1]; got.Fills != 0 || !strings.Contains(got.LastRefusal, "daily loss: 20") {
		t.Errorf("%d fills, refused %q; want a refusal because of the daily loss", got.Fills, got.LastRefusal)
	}
}

func TestHighLimitsChangeNothing(t *testing.T) {
	trades := exchangetest.Trades(exchangetest.FirstDay, exchangetest.SecondDay)
	c := config(t, "XRPETH", "10")
	want := mustRun(t, c, backtest.Memory(trades))
	c.Limits = &strategy.Limits{Assets: map[string]strategy.AssetLimits{"ETH": {DailyLoss: d("1000"), Drawdown: d("1000")}}}
	if got := mustRun(t, c, backtest.Memory(trades)); !reflect.DeepEqual(got, want) {
		t.Errorf("result %+v with limits that are never reached, want %+v", got.Result, want.Result)
	}
}
