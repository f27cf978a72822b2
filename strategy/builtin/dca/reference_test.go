package dca_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/strategytest"
)

var (
	d         = strategytest.D
	one, tick = d("1"), d("0.00000001")
	afterFee  = d("0.999")
)

const epoch exchange.Micros = 1704067200_000_000

// bot is a separate computation of dca, trade by trade, configured the way other bots are. It knows only how the simulated
// exchange fills: a limit order at its price once a trade has passed it, and other orders at the latest trade.
type bot struct {
	base, safety                decimal.Decimal // amounts of the first purchase and of the first safety order
	count                       int
	deviation, step, volume     decimal.Decimal
	profit, trail               decimal.Decimal
	rsiBelow, rsiPeriod, rsiMin int
	ignoresLimit                bool // of 50 cancellations in a minute

	rsi                      wilder
	ladder                   []fill
	bought, cost, held, high decimal.Decimal
	target                   decimal.Decimal
	soldIn                   exchange.Micros // the start of that candle
	waitsUntil, countsFrom   exchange.Micros
	cancellations            int

	fills []fill
	exits map[string]int
}

type fill struct {
	side            exchange.Side
	price, quantity decimal.Decimal
}

func (f fill) String() string { return fmt.Sprintf("%s %s at %s", f.side, f.quantity, f.price) }

// wilder is the RSI of closed candles.
type wilder struct {
	candle                   exchange.Micros
	closes                   int
	price, close, gain, loss float64
}

func (w *wilder) add(t exchange.Trade, period, minutes int) {
	start := t.Time - t.Time%exchange.Minutes(minutes)
	if w.candle != 0 && start > w.candle {
		if weight := float64(min(w.closes, period)); weight > 0 {
			w.gain += (max(w.price-w.close, 0) - w.gain) / weight
			w.loss += (max(w.close-w.price, 0) - w.loss) / weight
		}
		w.close, w.closes = w.price, w.closes+1
	}
	w.candle, w.price = start, t.Price.Float()
}

func (b *bot) signals() bool {
	w := &b.rsi
	isLow := w.gain > 0 && 100*w.gain/(w.gain+w.loss) < float64(b.rsiBelow)
	return b.rsiBelow == 0 || isLow && w.closes >= 10*b.rsiPeriod && w.candle != b.soldIn
}

func (b *bot) run(trades []exchange.Trade) {
	b.exits = make(map[string]int)
	for _, t := range trades {
		b.rsi.add(t, b.rsiPeriod, b.rsiMin)
		if b.held.Sign() > 0 {
			b.manage(t.Time, t.Price.Decimal())
		}
		if b.held.IsZero() && t.Time >= b.waitsUntil && b.signals() {
			b.open(t.Price.Decimal())
		}
	}
}

func purchase(amount, price decimal.Decimal) fill {
	return fill{exchange.Buy, price, amount.Div(price).RoundFloor(8)}
}

func (b *bot) open(price decimal.Decimal) {
	b.bought, b.cost = decimal.Zero, decimal.Zero
	b.high = decimal.Zero
	b.buy(purchase(b.base, price))
	fall, distance, amount := decimal.Zero, b.deviation, b.safety
	for range b.count {
		fall = fall.Add(distance)
		b.ladder = append(b.ladder, purchase(amount, price.Mul(one.Sub(fall)).RoundFloor(8)))
		distance, amount = distance.Mul(b.step), amount.Mul(b.volume)
	}
}

func (b *bot) buy(f fill) {
	b.fills = append(b.fills, f)
	b.bought, b.cost = b.bought.Add(f.quantity), b.cost.Add(f.quantity.Mul(f.price))
	b.held = b.held.Add(f.quantity.Mul(afterFee))
	b.target = b.cost.Div(b.bought).Mul(one.Add(b.profit)).Div(afterFee.Mul(afterFee)).RoundFloor(8).Add(tick)
}

func (b *bot) manage(now exchange.Micros, price decimal.Decimal) {
	for len(b.ladder) > 0 && price.LessThan(b.ladder[0].price) {
		b.buy(b.ladder[0])
		b.ladder = b.ladder[1:]
	}
	switch {
	case b.trail.IsZero():
		if price.GreaterThan(b.target) {
			b.sell(now, b.target, "strategy")
		}
	case b.high.Sign() > 0 && !price.GreaterThan(b.high.Mul(one.Sub(b.trail))):
		if b.held.Mul(price).Mul(afterFee).GreaterThan(b.cost) {
			b.sell(now, price, "take_profit")
		} else {
			b.sell(now, price, "stop_loss")
			b.waitsUntil = now + 10*exchange.Minute
		}
	case !price.LessThan(b.target):
		b.high = decimal.Max(b.high, price)
		b.cancelLadder(now)
	}
}

func (b *bot) sell(now exchange.Micros, price decimal.Decimal, exit string) {
	b.fills = append(b.fills, fill{exchange.Sell, price, b.held})
	b.exits[exit]++
	b.held, b.soldIn = decimal.Zero, b.rsi.candle
	b.cancelLadder(now)
}

// cancelLadder cancels the safety orders. After 50 in a minute, purchases wait for the end of that minute.
func (b *bot) cancelLadder(now exchange.Micros) {
	if len(b.ladder) > 0 && now >= b.countsFrom+exchange.Minute {
		b.countsFrom, b.cancellations = now, 0
	}
	b.cancellations, b.ladder = b.cancellations+len(b.ladder), nil
	if b.cancellations >= 50 && !b.ignoresLimit {
		b.waitsUntil = max(b.waitsUntil, b.countsFrom+exchange.Minute)
	}
}

// config returns the same settings for dca, in a market with eight decimal places.
func (b *bot) config(t *testing.T) backtest.Config {
	symbol, err := sim.SymbolFor("SOLUSDT")
	if err != nil {
		t.Fatal(err)
	}
	symbol.Filters = exchange.Filters{TickSize: tick, StepSize: tick}
	c := backtest.DefaultConfig(symbol, &dca.Definition)
	c.LargeAccount, c.Brake = true, new(0)
	c.Settings.Budget = b.base
	for i, amount := 0, b.safety; i < b.count; i, amount = i+1, amount.Mul(b.volume) {
		c.Settings.Budget = c.Settings.Budget.Add(amount)
	}
	c.Settings.Budget = c.Settings.Budget.RoundFloor(8)
	whole := func(n int) decimal.Decimal { return decimal.NewFromInt(int64(n)) }
	c.Settings.Params = strategy.Params{
		"safety_orders": whole(b.count), "deviation": b.deviation, "step_scale": b.step, "volume_scale": b.volume,
		"profit_target": b.profit, "trail": b.trail, "first_scale": b.base.Div(b.safety),
		"rsi_below": whole(b.rsiBelow), "rsi_period": whole(b.rsiPeriod), "rsi_minutes": whole(b.rsiMin),
	}
	return c
}

func runBacktest(t *testing.T, c backtest.Config, trades []exchange.Trade) (result backtest.Result, fills []fill) {
	t.Helper()
	c.Fill = func(f exchange.Fill) error {
		fills = append(fills, fill{f.Side, f.Price, f.Quantity})
		return nil
	}
	result, err := backtest.Run(t.Context(), c, backtest.Memory(trades))
	if err != nil {
		t.Fatal(err)
	}
	return result, fills
}

// difference runs the bot and dca, and describes their first difference, or returns "".
func (b *bot) difference(t *testing.T, trades []exchange.Trade) string {
	b.run(trades)
	result, fills := runBacktest(t, b.config(t), trades)
	near := func(x, y decimal.Decimal, share float64) bool { return math.Abs(x.Div(y).InexactFloat64()-1) < share }
	for i := range min(len(fills), len(b.fills)) {
		got, want := fills[i], b.fills[i]
		if got.side != want.side || !near(got.price, want.price, 1e-8) || !near(got.quantity, want.quantity, 1e-6) {
			return fmt.Sprintf("fill %d is %v, want %v", i, got, want)
		}
	}
	exits := make(map[string]int)
	for _, e := range result.Exits {
		exits[string(e.Reason)] = e.Cycles
	}
	if len(fills) != len(b.fills) || fmt.Sprint(exits) != fmt.Sprint(b.exits) {
		return fmt.Sprintf("%d fills and the exits %v, want %d and %v", len(fills), exits, len(b.fills), b.exits)
	}
	return ""
}

// walk returns trades five seconds apart. The price keeps returning to 100, and sometimes jumps.
func walk(random *rand.Rand, n int, step float64) (trades []exchange.Trade) {
	level := 0.0
	for i := range n {
		level += step*random.NormFloat64() - level/500
		if random.IntN(500) == 0 {
			level += 0.02 * random.NormFloat64()
		}
		price := exchange.Units(1e4*math.Exp(level)) * 1e6
		at := epoch + exchange.Micros(5*i)*exchange.Second
		trades = append(trades, exchange.Trade{ID: int64(i + 1), Time: at, Price: price, Quantity: 1e13})
	}
	return trades
}

func pick[T any](random *rand.Rand, values ...T) T { return values[random.IntN(len(values))] }

func TestFillsEqualASeparateComputation(t *testing.T) {
	exits := make(map[string]int)
	for seed := range uint64(120) {
		r := rand.New(rand.NewPCG(seed, 0))
		b := bot{
			base: d(pick(r, "1000", "2000", "5000")), safety: d("2000"), count: pick(r, 1, 5, 25, 25, 30),
			deviation: d(pick(r, "0.002", "0.005")), step: d(pick(r, "1", "1.05")), volume: d(pick(r, "1", "1.05")),
			profit: d(pick(r, "0.005", "0.01")), trail: d(pick(r, "0", "0.001", "0.004")),
			rsiBelow: pick(r, 0, 35, 50), rsiPeriod: pick(r, 3, 7), rsiMin: pick(r, 1, 1, 5),
		}
		if difference := b.difference(t, walk(r, 6000, pick(r, 0.0006, 0.0015))); difference != "" {
			t.Errorf("seed %d, %v: %s", seed, b.config(t).Settings.Params, difference)
		}
		for exit, n := range b.exits {
			exits[exit] += n
		}
	}
	if min(exits["strategy"], exits["take_profit"], exits["stop_loss"]) < 10 {
		t.Errorf("the exits are %v, want at least ten of each kind", exits)
	}
}

// Two quick positions with 25 safety orders each reach the trader's limit for orders that end without a fill.
func TestFiftyCancellationsInAMinuteDelayTheNextPosition(t *testing.T) {
	var trades []exchange.Trade
	for i := range 40 {
		price := exchange.Units(10_000+20*i) * 1e6
		at := epoch + exchange.Micros(5*i)*exchange.Second
		trades = append(trades, exchange.Trade{ID: int64(i + 1), Time: at, Price: price, Quantity: 1e13})
	}
	for _, tt := range []struct {
		count                 int
		ignoresLimit, differs bool
	}{{25, false, false}, {25, true, true}, {5, true, false}} {
		b := bot{base: d("2000"), safety: d("2000"), count: tt.count, deviation: d("0.005"), step: one, volume: one, profit: d("0.003"),
			rsiPeriod: 14, rsiMin: 15, ignoresLimit: tt.ignoresLimit}
		if difference := b.difference(t, trades); (difference != "") != tt.differs {
			t.Errorf("%+v: the difference is %q", tt, difference)
		}
	}
}

// As with a trailing stop, the high of a candle counts from its close on. The way to that high takes no decisions.
func TestTrailOnCandles(t *testing.T) {
	for name, tt := range map[string]struct {
		candles [][4]exchange.Units // open, low, high and close, in cents
		sale    string
	}{
		"a later candle falls to the stop": {[][4]exchange.Units{{10000, 10000, 10400, 10400}, {10400, 10200, 10400, 10200}}, "103.48"},
		"the close is below the stop":      {[][4]exchange.Units{{10000, 10000, 10400, 10300}, {10360, 10360, 10360, 10360}}, "103.6"},
	} {
		var trades []exchange.Trade
		for i, p := range tt.candles {
			candle := exchange.UnitCandle{StartTime: epoch + exchange.Minutes(i), Volume: 1e13,
				Open: p[0] * 1e6, Low: p[1] * 1e6, High: p[2] * 1e6, Close: p[3] * 1e6}
			trades = backtest.AppendCandles(trades, int64(len(trades)+1), 1, []exchange.UnitCandle{candle})
		}
		b := bot{base: d("2000"), safety: d("2000"), count: 1, deviation: d("0.05"), step: one, volume: one, profit: d("0.01"),
			trail: d("0.005"), rsiPeriod: 14, rsiMin: 15}
		c, decisions := b.config(t), 0
		c.CandleMinutes = 1
		c.Symbol.Filters.TickSize = d("0.01")
		c.Decided = func(*strategy.Input, []strategy.Indicator, error) { decisions++ }
		result, fills := runBacktest(t, c, trades)
		if len(fills) < 2 || fills[1].price.String() != tt.sale || result.Won != 1 || decisions > 15 {
			t.Errorf("%s: fills %v after %d decisions, want a sale at %s after at most 15", name, fills, decisions, tt.sale)
		}
	}
}
