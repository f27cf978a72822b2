package backtest_test

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/naive"
)

func d(s string) decimal.Decimal { return decimal.RequireFromString(s) }

// config returns the configuration of a backtest of the naive strategy with the given budget and
// parameters, as NAME=VALUE, and the defaults of the others.
func config(tb failer, symbol, budget string, params ...string) backtest.Config {
	tb.Helper()
	c := backtest.DefaultConfig(mustSymbol(tb, symbol), &naive.Definition)
	c.Settings.Budget, c.Settings.Params = d(budget), make(strategy.Params)
	for _, text := range params {
		name, value, _ := strings.Cut(text, "=")
		c.Settings.Params[name] = d(value)
	}
	return c
}

// failer is a testing.TB or a *rapid.T.
type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

func mustSymbol(tb failer, name string) exchange.Symbol {
	tb.Helper()
	s, err := sim.SymbolFor(name)
	if err != nil {
		tb.Fatalf("%v", err)
	}
	return s
}

// outcome is the result of a run with its orders and fills.
type outcome struct {
	backtest.Result
	orders []exchange.Order
	fills  []exchange.Fill
}

func mustRun(tb failer, c backtest.Config, trades backtest.Trades) outcome {
	tb.Helper()
	var o outcome
	c.Order = func(order exchange.Order) error { o.orders = append(o.orders, order); return nil }
	c.Fill = func(f exchange.Fill) error { o.fills = append(o.fills, f); return nil }
	var err error
	if o.Result, err = backtest.Run(context.Background(), c, trades); err != nil {
		tb.Fatalf("run: %v", err)
	}
	return o
}

// lines returns a description of each order.
func lines(orders []exchange.Order) []string {
	var all []string
	for _, o := range orders {
		all = append(all, fmt.Sprintf("%s %s of %s %s", o.Side, o.Price, o.OriginalQuantity, o.Status))
	}
	return all
}

// compare fails if the orders or figures of the run differ from those of the reference implementation.
func compare(tb failer, c backtest.Config, trades []exchange.Trade, got outcome) {
	tb.Helper()
	params, err := c.Definition.Complete(c.Settings.Params)
	if err != nil {
		tb.Fatalf("%v", err)
	}
	p := reference{tick: c.Symbol.Filters.TickSize, step: c.Symbol.Filters.StepSize, fee: c.Commission, budget: c.Settings.Budget, params: params}
	p.run(trades)
	var want []string
	for _, o := range p.orders {
		want = append(want, fmt.Sprintf("%s %s of %s %s", o.side, o.price, o.quantity, o.status()))
	}
	have := lines(got.orders)
	for i := range max(len(have), len(want)) {
		if i >= len(have) || i >= len(want) || have[i] != want[i] {
			tb.Fatalf("order %d of %d differs from the %d of the reference:\n got %s\nwant %s", i+1, len(have), len(want),
				slices.Concat(have[min(i, len(have)):], []string{"none"})[0], slices.Concat(want[min(i, len(want)):], []string{"none"})[0])
		}
	}
	a := computeAccount(c.Settings.Budget, trades, got.fills, c.Symbol.BaseAsset)
	last := trades[len(trades)-1].Price.Decimal()
	for _, figure := range []struct {
		name      string
		got, want decimal.Decimal
	}{
		{"profit", got.Profit, a.quote.Add(a.base.Mul(last)).Sub(c.Settings.Budget)},
		{"fees", got.Fees, a.fees},
		{"maximum drawdown", got.MaxDrawdown.Round(12), a.drawdownAmount.Round(12)},
		{"maximum drawdown as a fraction", got.MaxDrawdownShare, a.drawdown.Round(8)},
		{"time in market", got.TimeInMarket, decimal.NewFromInt(int64(p.inMarket)).DivRound(decimal.NewFromInt(max(1, int64(a.span))), 8)},
	} {
		if !figure.got.Equal(figure.want) {
			tb.Fatalf("%s is %s, want %s", figure.name, figure.got, figure.want)
		}
	}
}

func TestTwoDaysMatchReference(t *testing.T) {
	trades := exchangetest.Trades(exchangetest.FirstDay, exchangetest.SecondDay)
	for name, c := range map[string]backtest.Config{
		"defaults":               config(t, "XRPETH", "10"),
		"a lower profit":         config(t, "XRPETH", "10", "profit_target=0.001"),
		"one chunk":              config(t, "XRPETH", "10", "chunks=1"),
		"many chunks, far apart": config(t, "XRPETH", "10", "chunks=20", "rebuy_interval=0.01"),
		"far below the price":    config(t, "XRPETH", "10", "buy_down_interval=0.003"),
		"positions kept apart":   config(t, "XRPETH", "10", "min_distance=1"),
		"without commission": func() backtest.Config {
			c := config(t, "XRPETH", "10")
			c.Commission = decimal.Zero
			return c
		}(),
	} {
		t.Run(name, func(t *testing.T) {
			got := mustRun(t, c, backtest.Memory(trades))
			if len(got.orders) < 10 || got.Cycles == 0 {
				t.Fatalf("%d orders and %d cycles: too few for a comparison", len(got.orders), got.Cycles)
			}
			compare(t, c, trades, got)
		})
	}
}

// walk draws trades of XRPUSDT at random prices from 0.4 to 0.6.
func walk(t *rapid.T, n int) []exchange.Trade {
	price := int64(5000)
	at := exchange.Micros(1_600_000_000_000_000)
	trades := make([]exchange.Trade, 0, n)
	for i := range n {
		price = min(max(price+rapid.Int64Range(-12, 12).Draw(t, "step"), 4000), 6000)
		at += exchange.Micros(rapid.Int64Range(0, 3_000_000).Draw(t, "pause"))
		trades = append(trades, exchange.Trade{ID: int64(i) + 1, Time: at, Price: exchange.Units(price * 1e4), Quantity: exchange.Units(rapid.Int64Range(1, 500).Draw(t, "lots") * 1e7)})
	}
	return trades
}

// inBatches returns the trades in batches of the given size.
func inBatches(trades []exchange.Trade, size int) backtest.Trades {
	return func(yield func([]exchange.Trade, error) bool) {
		for batch := range slices.Chunk(trades, size) {
			if !yield(batch, nil) {
				return
			}
		}
	}
}

func TestRandomTradesMatchReference(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := config(t, "XRPUSDT", "1000")
		c.Settings.Params["chunks"] = decimal.NewFromInt(rapid.Int64Range(1, 6).Draw(t, "chunks"))
		c.Settings.Params["buy_down_interval"] = decimal.New(rapid.Int64Range(0, 40).Draw(t, "buy down"), -4)
		c.Settings.Params["profit_target"] = decimal.New(rapid.Int64Range(1, 40).Draw(t, "target"), -4)
		c.Settings.Params["rebuy_interval"] = decimal.New(rapid.Int64Range(0, 40).Draw(t, "rebuy"), -4)
		c.Settings.Params["min_distance"] = decimal.New(rapid.Int64Range(0, 30).Draw(t, "distance"), -1)
		trades := walk(t, rapid.IntRange(1, 300).Draw(t, "trades"))
		got := mustRun(t, c, inBatches(trades, rapid.IntRange(1, 50).Draw(t, "batch")))
		compare(t, c, trades, got)
		if again := mustRun(t, c, backtest.Memory(trades)); !reflect.DeepEqual(got, again) {
			t.Fatalf("the same trades in one batch give %+v, want %+v", again.Result, got.Result)
		}
	})
}

func TestNoCurveDoesNotChangeOtherFigures(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := config(t, "XRPETH", "10")
		trades := walk(t, 500)
		with := mustRun(t, c, backtest.Memory(trades))
		c.NoCurve = true
		without := mustRun(t, c, backtest.Memory(trades))
		if len(with.Curve) == 0 || len(without.Curve) > 0 {
			t.Fatalf("%d and %d points", len(with.Curve), len(without.Curve))
		}
		with.Curve, without.Curve = nil, nil
		// These come with the curve.
		with.Days, with.MonthlyProfits = nil, nil
		with.BuyAndHoldDrawdownShare, with.BuyAndHoldSharpe = nil, nil
		if !reflect.DeepEqual(without, with) {
			t.Fatalf("without the curve %+v, with it %+v", without.Result, with.Result)
		}
	})
}

// tradesOf returns trades at the prices, a second apart.
func tradesOf(tb failer, prices ...string) []exchange.Trade {
	tb.Helper()
	var trades []exchange.Trade
	for i, price := range prices {
		units, err := exchange.ParseUnits(price)
		if err != nil {
			tb.Fatalf("%v", err)
		}
		trades = append(trades, exchange.Trade{ID: int64(i) + 1, Time: exchange.Micros(1e15 + i*1e6), Price: units, Quantity: 1e8})
	}
	return trades
}

func TestWorkedExample(t *testing.T) {
	c := config(t, "XRPUSDT", "100", "buy_down_interval=0.0025", "profit_target=0.001")
	trades := tradesOf(t, "0.43183010", "0.43183020", "0.43183030", "0.4307", "0.43065", "0.43189", "0.4319", "0.43205", "0.43205", "0.43210")
	got := mustRun(t, c, backtest.Memory(trades))
	want := []string{"BUY 0.4307 of 46.4 FILLED", "SELL 0.4319 of 46.3 FILLED", "BUY 0.431 of 46.4 NEW"}
	if !slices.Equal(lines(got.orders), want) {
		t.Errorf("orders\n got %q\nwant %q", lines(got.orders), want)
	}
	if got.Cycles != 1 || len(got.Open) != 0 || got.Orders != 3 || got.Fills != 2 || got.WarningText() != "" {
		t.Errorf("%d cycles, %d open, %d orders, %d fills; want 1, 0, 3 and 2", got.Cycles, len(got.Open), got.Orders, got.Fills)
	}
}

func TestPartialFillIsLimitedToTradeQuantity(t *testing.T) {
	c := config(t, "XRPUSDT", "100", "chunks=1", "buy_down_interval=0")
	c.PartialFills = true
	trades := tradesOf(t, "0.5", "0.499", "0.499")
	trades[1].Quantity, trades[2].Quantity = 150e8, 500e8
	got := mustRun(t, c, backtest.Memory(trades))
	var quantities []string
	for _, f := range got.fills {
		quantities = append(quantities, f.Quantity.String())
	}
	if want := []string{"150", "50"}; !slices.Equal(quantities, want) {
		t.Errorf("fills of %q, want %q", quantities, want)
	}
	if len(got.Open) != 1 || !got.Open[0].Quantity.Equal(d("199.8")) || !got.Open[0].Cost.Equal(d("100")) {
		t.Errorf("open %+v, want 199.8 that cost 100", got.Open)
	}
}

// Live, an order is refused if it has not arrived after a second.
func TestLatencyMayExceedOrderDeadline(t *testing.T) {
	c := config(t, "XRPUSDT", "100", "chunks=1")
	c.Latency = time.Minute
	got := mustRun(t, c, backtest.Memory(minuteTrades(t, "0.5", "0.5", "0.49", "0.49", "0.51")))
	if got.Refused > 0 || got.Fills != 2 {
		t.Errorf("%d orders refused (%s), %d fills; want none and 2", got.Refused, got.LastRefusal, got.Fills)
	}
}

// An order that takes a second to arrive is not filled by the trades of that second.
func TestOrderArrivesAfterLatency(t *testing.T) {
	c := config(t, "XRPUSDT", "100", "chunks=1", "buy_down_interval=0")
	c.Latency = time.Second
	second := exchange.Micros(1_000_000)
	trades := []exchange.Trade{
		{ID: 1, Time: 1e15, Price: 5000e4, Quantity: 1e8},
		{ID: 2, Time: 1e15 + second/2, Price: 4990e4, Quantity: 1e8}, // the order has not arrived
		{ID: 3, Time: 1e15 + second - 1, Price: 5000e4, Quantity: 1e8},
		{ID: 4, Time: 1e15 + second, Price: 4980e4, Quantity: 1e8}, // now it has
		{ID: 5, Time: 1e15 + 9*second, Price: 4980e4, Quantity: 1e8},
	}
	got := mustRun(t, c, backtest.Memory(trades))
	if len(got.fills) != 1 || got.fills[0].TradeID != 4 {
		t.Errorf("fills %+v, want one by trade 4", got.fills)
	}
	if len(got.orders) != 2 || got.orders[0].Time != 1e15+second || got.orders[1].Time != 1e15+2*second {
		t.Errorf("orders %+v, want the buy accepted after 1 s and the sell after 2 s", got.orders)
	}
}

func TestCancellationsArriveAfterTheLatency(t *testing.T) {
	c := config(t, "XRPUSDT", "100", "chunks=1", "buy_down_interval=0")
	c.Settings.BuyTimeout, c.Latency = strategy.Minute, time.Second
	trades := minuteTrades(t, "0.5", "0.5", "0.49", "0.49")
	trades[2].Time = trades[1].Time + 500_000 // the cancellation has not arrived
	got := mustRun(t, c, backtest.Memory(trades))
	if len(got.fills) == 0 || got.fills[0].TradeID != 3 || got.orders[0].Status != exchange.Filled {
		t.Errorf("orders %q and fills %+v, want the buy order filled by trade 3", lines(got.orders), got.fills)
	}
}

func TestRunReturnsErrors(t *testing.T) {
	trade := func(id int64, at exchange.Micros) exchange.Trade {
		return exchange.Trade{ID: id, Time: 1e15 + at, Price: 5000e4, Quantity: 1e8}
	}
	failing := func(yield func([]exchange.Trade, error) bool) {
		if yield([]exchange.Trade{trade(1, 0)}, nil) {
			yield(nil, errors.New("the disk is gone"))
		}
	}
	one := backtest.Memory([]exchange.Trade{trade(1, 0)})
	for name, tt := range map[string]struct {
		trades backtest.Trades
		change func(*backtest.Config)
		want   string
	}{
		"no trades":             {backtest.Memory(nil), nil, "there are no trades"},
		"missing trades":        {backtest.Memory([]exchange.Trade{trade(1, 0), trade(5, 1)}), nil, "trades 2 to 4 of XRPUSDT are missing (3)"},
		"a decreasing id":       {backtest.Memory([]exchange.Trade{trade(5, 0), trade(4, 1)}), nil, "trade 4 of XRPUSDT comes after trade 5"},
		"a duplicate id":        {backtest.Memory([]exchange.Trade{trade(5, 0), trade(5, 1)}), nil, "trade 5 of XRPUSDT comes after trade 5"},
		"a decreasing time":     {backtest.Memory([]exchange.Trade{trade(1, 5), trade(2, 4)}), nil, "times must not go backwards"},
		"a price of zero":       {backtest.Memory([]exchange.Trade{{ID: 1, Time: 1, Quantity: 1}}), nil, "price 0"},
		"a failing source":      {failing, nil, "the disk is gone"},
		"an invalid setting":    {one, func(c *backtest.Config) { c.Settings.StopLoss = d("5") }, "stop_loss 5"},
		"an invalid parameter":  {one, func(c *backtest.Config) { c.Settings.Params["chunks"] = d("0") }, "chunks 0"},
		"another strategy":      {one, func(c *backtest.Config) { c.Settings.Strategy = "grid" }, `strategy "grid"`},
		"a commission of 100 %": {one, func(c *backtest.Config) { c.Commission = d("1") }, "commission 1"},
	} {
		t.Run(name, func(t *testing.T) {
			c := config(t, "XRPUSDT", "1000")
			if tt.change != nil {
				tt.change(&c)
			}
			if _, err := backtest.Run(t.Context(), c, tt.trades); err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("error %v, want one with %q", err, tt.want)
			}
		})
	}
}

func TestAllowedHolesAreCounted(t *testing.T) {
	c := config(t, "XRPUSDT", "1000")
	c.AllowHoles = true
	trades := tradesOf(t, "0.5", "0.5", "0.5")
	trades[1].ID, trades[2].ID = 5, 7
	if got := mustRun(t, c, backtest.Memory(trades)); got.Missing != 4 || got.Trades != 3 {
		t.Errorf("%d trades and %d missing, want 3 and 4", got.Trades, got.Missing)
	}
}

func TestRunStopsWhenContextIsCancelled(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	stopped := errors.New("stopped")
	endless := func(yield func([]exchange.Trade, error) bool) {
		for id := int64(1); yield([]exchange.Trade{{ID: id, Time: exchange.Micros(id), Price: 5000e4, Quantity: 1e8}}, nil); id++ {
			if id == 1000 {
				cancel(stopped)
			}
		}
	}
	if _, err := backtest.Run(ctx, config(t, "XRPUSDT", "1000"), endless); !errors.Is(err, stopped) {
		t.Errorf("run: %v, want the cause of the cancellation", err)
	}
}

func TestRefusedOrderIsCountedAndExplained(t *testing.T) {
	c := config(t, "XRPUSDT", "10") // 2 for each chunk, and the minimum is 5
	got := mustRun(t, c, backtest.Memory(tradesOf(t, "0.5", "0.5")))
	if got.Refused != 1 || !strings.Contains(got.LastRefusal, "NOTIONAL") || got.Orders != 0 {
		t.Errorf("%d refused, %q, %d orders; want 1, NOTIONAL and none", got.Refused, got.LastRefusal, got.Orders)
	}
	if !strings.Contains(got.WarningText(), "budget 10: an order of 2 USDT is too small") {
		t.Errorf("warning %q, want that the budget is too small", got.WarningText())
	}
}

// buyOnce buys for 100 at the market price and holds.
type buyOnce struct{}

func (buyOnce) Decide(*strategy.Input) (strategy.Plan, error) {
	return strategy.Plan{Orders: []strategy.TargetOrder{{Side: exchange.Buy, Spend: decimal.New(100, 0)}}}, nil
}

func TestDrawdownMissedTheFeeOfAMarketOrder(t *testing.T) {
	c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), &strategy.Definition{
		Name: "once", New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return buyOnce{}, nil },
	})
	c.Settings.Budget = decimal.New(100, 0)
	got := mustRun(t, c, backtest.Memory(minuteTrades(t, "0.5", "0.6", "0.7")))
	fee := c.Commission.Mul(c.Settings.Budget)
	if !got.MaxDrawdown.Equal(fee) || !got.Curve[0].Drawdown.Equal(c.Commission) {
		t.Errorf("maximum drawdown %s, and %s at the first point; want the fee of %s", got.MaxDrawdown, got.Curve[0].Drawdown, fee)
	}
}

// buyTwice buys for 50 at the market price in each of two positions and holds.
type buyTwice struct{}

func (buyTwice) Decide(*strategy.Input) (strategy.Plan, error) {
	return strategy.Plan{Orders: []strategy.TargetOrder{
		{Side: exchange.Buy, Lot: 1, Spend: decimal.New(50, 0)}, {Side: exchange.Buy, Lot: 2, Spend: decimal.New(50, 0)},
	}}, nil
}

func TestLatencyAddedUpOverOrdersSentTogether(t *testing.T) {
	c := backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), &strategy.Definition{
		Name: "twice", New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return buyTwice{}, nil },
	})
	c.Settings.Budget, c.Latency = decimal.New(100, 0), time.Second
	got := mustRun(t, c, backtest.Memory(tradesOf(t, "0.5", "0.5", "0.5", "0.5")))
	if len(got.orders) != 2 || got.orders[0].Time != 1e15+1e6 || got.orders[1].Time != 1e15+1e6 {
		t.Errorf("orders %+v, want two, accepted after 1 s", got.orders)
	}
}

func TestTimeInMarketIncludedRemainders(t *testing.T) {
	c := config(t, "XRPUSDT", "100", "buy_down_interval=0.0025", "profit_target=0.001")
	// The second trade fills the buy order, and the third the sell order. 0.05 XRP are left.
	got := mustRun(t, c, backtest.Memory(tradesOf(t, "0.4318", "0.43", "0.44", "0.44", "0.44")))
	if got.Cycles != 1 || got.Remainder.IsZero() || !got.TimeInMarket.Equal(d("0.25")) {
		t.Errorf("%d cycles, remainder %s, time in market %s; want 1, some and 0.25", got.Cycles, got.Remainder, got.TimeInMarket)
	}
}
