package dca_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
)

var (
	cent, budget = d("0.01"), d("1000")
	maintenance  = d("0.02")
)

// futuresBot is a separate computation of dca on a perpetual, trade by trade, from the rules in the manual.
type futuresBot struct {
	side, leverage, fee            decimal.Decimal // side is 1 for long and -1 for short
	first, deviation, step, volume decimal.Decimal
	count                          int
	profit, trail                  decimal.Decimal
	stopLoss, takeProfit           decimal.Decimal
	rsiBelow                       int

	rsi                 wilder
	soldIn, pausedUntil exchange.Micros
	position            futuresPosition

	fills               []fill
	cash, fees, funding decimal.Decimal
	exits               map[string]int
}

type futuresPosition struct {
	entries                              int
	start, quantity, value, cost, funded decimal.Decimal
	marginStop, trailStop                decimal.Decimal
}

func count(n int) decimal.Decimal { return decimal.NewFromInt(int64(n)) }

// gain returns by how much a price is better than another.
func (b *futuresBot) gain(price, other decimal.Decimal) decimal.Decimal {
	return price.Sub(other).Mul(b.side)
}

// moved returns a price that is better by a fraction.
func (b *futuresBot) moved(price, by decimal.Decimal) decimal.Decimal {
	return price.Mul(one.Add(by.Mul(b.side)))
}

// worseTick and betterTick round a price to a cent.
func (b *futuresBot) worseTick(price decimal.Decimal) decimal.Decimal {
	return price.Mul(b.side).RoundFloor(2).Mul(b.side)
}

func (b *futuresBot) betterTick(price decimal.Decimal) decimal.Decimal {
	return price.Mul(b.side).RoundCeil(2).Mul(b.side)
}

// order returns the amount of an entry, and its distance from the first one.
func (b *futuresBot) order(n int) (amount, distance decimal.Decimal) {
	all, part, gap := b.first, one, b.deviation
	amount = b.first
	for i := 1; i <= b.count; i++ {
		if i <= n {
			amount, distance = part, distance.Add(gap)
		}
		all = all.Add(part)
		part, gap = part.Mul(b.volume), gap.Mul(b.step)
	}
	return budget.Mul(amount).Div(all), distance
}

func (b *futuresBot) trade(quantity, price, rate decimal.Decimal) {
	side, fee := exchange.Buy, quantity.Abs().Mul(price).Mul(rate)
	if quantity.Mul(b.side).IsNegative() {
		side = exchange.Sell
	}
	b.fills = append(b.fills, fill{side, price, quantity.Abs()})
	b.cash, b.fees = b.cash.Sub(quantity.Mul(b.side).Mul(price)).Sub(fee), b.fees.Add(fee)
}

// marginStop returns the price at which losses and funding have taken half of the margin.
func (b *futuresBot) marginStop() decimal.Decimal {
	p, parts := &b.position, b.leverage.Mul(count(2))
	lost := p.value.Add(p.funded.Mul(parts))
	return b.worseTick(p.value.Mul(parts).Sub(lost.Mul(b.side)).Div(p.quantity.Mul(parts)))
}

// enter sizes an entry at the price that the node knows, and fills it at another.
func (b *futuresBot) enter(known, price decimal.Decimal) {
	p := &b.position
	if p.entries == 0 {
		p.start = price
	}
	amount, _ := b.order(p.entries)
	amount = decimal.Min(amount, budget.Sub(p.cost).Add(p.funded))
	quantity := amount.Mul(b.leverage).Div(known.Mul(one.Add(b.leverage.Mul(b.fee)))).RoundFloor(3)
	b.trade(quantity, price, b.fee)
	value := quantity.Mul(price)
	p.entries++
	p.quantity, p.value = p.quantity.Add(quantity), p.value.Add(value)
	p.cost = p.cost.Add(value.Div(b.leverage)).Add(value.Mul(b.fee))
	p.marginStop = b.marginStop()
}

func (b *futuresBot) leave(now exchange.Micros, price decimal.Decimal, exit string) {
	rate, before := b.fee, b.position
	if exit == "liquidation" {
		rate = decimal.Zero
	}
	b.trade(before.quantity.Neg(), price, rate)
	b.exits[exit]++
	if before.entries > b.count {
		b.exits["with all safety orders"]++
	}
	b.position, b.soldIn = futuresPosition{}, b.rsi.candle
	if exit != "sale" && exit != "trail" {
		b.pausedUntil = now + 10*exchange.Minute
	}
}

// salePrice returns the price that earns a fraction of the average price after fees.
func (b *futuresBot) salePrice(average, profit decimal.Decimal) decimal.Decimal {
	return b.betterTick(b.moved(average, profit.Add(b.fee)).Div(b.moved(one, b.fee.Neg())))
}

func (b *futuresBot) manage(now exchange.Micros, price decimal.Decimal) {
	p := &b.position
	average, margin := p.value.Div(p.quantity), p.value.Div(b.leverage).Add(p.funded)
	reached := func(stop decimal.Decimal) bool { return stop.IsPositive() && b.gain(price, stop).Sign() <= 0 }
	stopsLoss := b.stopLoss.IsPositive() && reached(b.worseTick(b.moved(average, b.stopLoss.Neg())))
	takesProfit := b.takeProfit.IsPositive() && b.gain(price, b.moved(average, b.takeProfit)).Sign() >= 0
	sale := b.salePrice(average, b.profit)
	fillsSale := b.trail.IsZero() && b.gain(price, sale).IsPositive()
	income := b.gain(price, average).Mul(p.quantity).Add(margin)
	switch {
	case !income.GreaterThan(p.quantity.Mul(price).Mul(maintenance)):
		b.leave(now, average.Sub(margin.Div(p.quantity).Mul(b.side)), "liquidation")
	case reached(p.trailStop) && income.Sub(p.quantity.Mul(price).Mul(b.fee)).GreaterThan(p.cost):
		b.leave(now, price, "trail")
	case reached(p.marginStop), reached(p.trailStop), stopsLoss:
		b.leave(now, price, "stop")
	case fillsSale && takesProfit && b.gain(sale, b.moved(average, b.takeProfit)).Sign() >= 0:
		b.leave(now, sale, "take-profit")
	case fillsSale:
		b.leave(now, sale, "sale")
	case takesProfit:
		b.leave(now, price, "take-profit")
	case b.trail.IsPositive() && b.gain(price, sale).Sign() >= 0:
		if stop := b.worseTick(b.moved(price, b.trail.Neg())); p.trailStop.IsZero() || b.gain(stop, p.trailStop).IsPositive() {
			p.trailStop = stop
		}
	}
}

func (b *futuresBot) signals() bool {
	w := &b.rsi
	against := w.gain // of a long position's signal
	if b.side.IsNegative() {
		against = w.loss
	}
	holds := w.gain > 0 && 100*against/(w.gain+w.loss) < float64(b.rsiBelow)
	return b.rsiBelow == 0 || holds && w.closes >= 70 && w.candle != b.soldIn
}

// fund pays the funding at the latest trade, which the margin stop can then have reached.
func (b *futuresBot) fund(rate, price decimal.Decimal, traded exchange.Micros) {
	p := &b.position
	if p.entries == 0 {
		return
	}
	amount := p.quantity.Mul(price).Mul(rate).Mul(b.side).Neg()
	b.cash, b.funding = b.cash.Add(amount), b.funding.Add(amount)
	p.funded = p.funded.Add(amount)
	if stop := b.marginStop(); b.gain(stop, p.marginStop).IsPositive() {
		p.marginStop = stop
	}
	if b.gain(price, p.marginStop).Sign() <= 0 {
		b.leave(traded, price, "stop")
	}
}

// run returns the profit at the last price.
func (b *futuresBot) run(trades []exchange.Trade, rates []exchange.FundingRate) decimal.Decimal {
	b.exits = make(map[string]int)
	p, price := &b.position, decimal.Zero
	for _, t := range trades {
		for ; len(rates) > 0 && rates[0].Time <= t.Time; rates = rates[1:] {
			b.fund(rates[0].Rate, price, t.Time-exchange.Minute)
		}
		previous, candle := price, b.rsi.candle
		price = t.Price.Decimal()
		b.rsi.add(t, 7, 5)
		if p.entries > 0 {
			b.manage(t.Time, price)
		}
		if p.entries == 0 && t.Time >= b.pausedUntil && b.signals() {
			known := price
			if b.rsiBelow > 0 && candle != b.rsi.candle { // it decides at the close
				known = previous
			}
			b.enter(known, price)
		}
		for p.entries > 0 && p.entries <= b.count && p.trailStop.IsZero() {
			_, distance := b.order(p.entries)
			if b.gain(price, b.worseTick(b.moved(p.start, distance.Neg()))).Sign() >= 0 {
				break
			}
			b.enter(price, price)
		}
	}
	return b.cash.Add(p.quantity.Mul(b.side).Mul(price))
}

func (b *futuresBot) config(rates []exchange.FundingRate) backtest.Config {
	definition := &dca.Definition
	if b.side.IsNegative() {
		definition = &dca.Short
	}
	c := backtest.DefaultConfig(perpetual("0").Symbol, definition)
	c.LargeAccount, c.Brake = true, new(0)
	c.Funding, c.Commission = rates, b.fee
	c.Settings.Budget, c.Settings.Leverage = budget, int(b.leverage.IntPart())
	c.Settings.StopLoss, c.Settings.TakeProfit = b.stopLoss, b.takeProfit
	c.Settings.Params = strategy.Params{
		"safety_orders": count(b.count), "deviation": b.deviation, "step_scale": b.step, "volume_scale": b.volume,
		"profit_target": b.profit, "trail": b.trail, "first_scale": b.first,
		"rsi_below": count(b.rsiBelow), "rsi_period": count(7), "rsi_minutes": count(5),
	}
	return c
}

// jumpyMarket returns a trade for each minute, with trends and rare jumps, and a funding rate for every eight hours.
func jumpyMarket(r *rand.Rand, minutes int) (trades []exchange.Trade, rates []exchange.FundingRate) {
	var level, drift float64
	for i := range minutes {
		if r.Float64() < 0.003 {
			drift = (r.Float64() - 0.5) * 0.002
		}
		level += drift + 0.0016*r.NormFloat64() - level/3000
		if r.Float64() < 0.002 {
			level += (r.Float64() - 0.5) * 0.45
		}
		price := exchange.Units(2e4*math.Exp(level)) * 1e6
		at := epoch + exchange.Minutes(i) + 7*exchange.Second
		trades = append(trades, exchange.Trade{ID: int64(i + 1), Time: at, Price: price, Quantity: 1e13})
	}
	for i := 0; i < minutes+480; i += 480 {
		rates = append(rates, exchange.FundingRate{Time: epoch + exchange.Minutes(i), Rate: decimal.New(r.Int64N(6001)-3000, -6)})
	}
	return trades, rates
}

func drawFuturesBot(r *rand.Rand, side int) futuresBot {
	b := pick(r,
		futuresBot{leverage: count(pick(r, 1, 3)), count: 5, deviation: cent, step: d("1.5"), volume: d("1.5"), profit: cent},
		futuresBot{leverage: count(8), count: 8, deviation: d("0.004"), step: d("1.2"), volume: d("1.3"), profit: d("0.005")},
		futuresBot{leverage: count(10), count: 3, deviation: d("0.007"), step: one, volume: d("2"), profit: cent},
	)
	b.side, b.fee = count(side), d(pick(r, "0.0005", "0.0002"))
	b.first, b.trail = d(pick(r, "1", "0.5", "2")), d(pick(r, "0", "0", "0.002"))
	b.rsiBelow = pick(r, 0, 0, 40)
	if r.IntN(4) == 0 {
		b.stopLoss, b.takeProfit = d("0.04"), d("0.008")
	}
	return b
}

// mostMargin returns the most margin that fills have ever needed.
func mostMargin(fills []fill, leverage decimal.Decimal) (most decimal.Decimal) {
	var value decimal.Decimal
	for _, f := range fills {
		if f.side != fills[0].side { // each exit closes everything
			value = decimal.Zero
			continue
		}
		value = value.Add(f.quantity.Mul(f.price))
		most = decimal.Max(most, value.Div(leverage))
	}
	return most
}

func TestFillsOnAPerpetualEqualASeparateComputation(t *testing.T) {
	near := func(x, y decimal.Decimal) bool { return x.Sub(y).Abs().LessThan(d("0.0001")) }
	for _, side := range []int{1, -1} {
		exits := make(map[string]int)
		for seed := range uint64(40) {
			r := rand.New(rand.NewPCG(seed, 1))
			b := drawFuturesBot(r, side)
			trades, rates := jumpyMarket(r, 4000)
			profit, c := b.run(trades, rates), b.config(rates)
			result, fills := runBacktest(t, c, trades)
			name := fmt.Sprintf("%s, seed %d, leverage %s, %v, stop-loss %s", c.Definition.Name, seed, b.leverage, c.Settings.Params, b.stopLoss)
			for i := range min(len(fills), len(b.fills)) {
				if got, want := fills[i], b.fills[i]; got.side != want.side || !near(got.price, want.price) || !got.quantity.Equal(want.quantity) {
					t.Errorf("%s: fill %d is %v, want %v after %v", name, i, got, want, fills[max(i-3, 0):i])
					break
				}
			}
			totalsAgree := near(result.Profit, profit) && near(result.Fees, b.fees) && near(result.Funding, b.funding)
			if len(fills) != len(b.fills) || !totalsAgree {
				t.Errorf("%s: %d fills, profit %s, fees %s and funding %s; want %d, %s, %s and %s",
					name, len(fills), result.Profit, result.Fees, result.Funding, len(b.fills), profit, b.fees, b.funding)
			}
			if most := mostMargin(fills, b.leverage); most.GreaterThan(budget) {
				t.Errorf("%s: the margin reaches %s", name, most)
			}
			for exit, n := range b.exits {
				exits[exit] += n
			}
		}
		for _, exit := range []string{"sale", "trail", "take-profit", "stop", "liquidation", "with all safety orders"} {
			if exits[exit] < 5 {
				t.Errorf("side %d: the exits are %v, want at least five of the kind %q", side, exits, exit)
			}
		}
	}
}
