package backtest_test

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// reference is a simple second implementation of the naive strategy. It applies the strategy's rules to every
// order and position at every trade, and calculates with decimals. It shares no code with the strategy, the
// trader or the engine.
type reference struct {
	tick, step decimal.Decimal
	fee        decimal.Decimal
	budget     decimal.Decimal
	params     strategy.Params // complete, with defaults

	orders    []*referenceOrder
	positions []*referencePosition
	remainder decimal.Decimal // of finished positions, for the next sell order
	inMarket  exchange.Micros // time in which a position has held something
}

type referenceOrder struct {
	side            exchange.Side
	price, quantity decimal.Decimal
	filled          bool // at the exchange
	known           bool // the trader has received the fill
}

func (o *referenceOrder) status() exchange.Status {
	if o.filled {
		return exchange.Filled
	}
	return exchange.New
}

type referencePosition struct {
	buy, sell *referenceOrder
	held      decimal.Decimal
	triggered bool
}

// holds reports whether the position has bought and not sold yet.
func (p *referencePosition) holds() bool {
	return p.buy != nil && p.buy.known && (p.sell == nil || !p.sell.known)
}

func floorTo(d, unit decimal.Decimal) decimal.Decimal { return d.Div(unit).Floor().Mul(unit) }

// run processes the trades.
func (p *reference) run(trades []exchange.Trade) {
	p.positions = []*referencePosition{{}}
	for i, t := range trades {
		if slices.ContainsFunc(p.positions, (*referencePosition).holds) {
			p.inMarket += t.Time - trades[i-1].Time
		}
		price := t.Price.Decimal()
		filled := p.fill(price)
		p.trade(price)
		for _, o := range filled {
			p.onFill(o)
		}
	}
}

// fill fills the orders whose limit the price is beyond: first buys from the highest price down, then sells
// from the lowest price up. Orders at the same price are filled in the order of creation.
func (p *reference) fill(price decimal.Decimal) (filled []*referenceOrder) {
	for _, side := range []exchange.Side{exchange.Buy, exchange.Sell} {
		var through []*referenceOrder
		for _, o := range p.orders {
			if o.side == side && !o.filled && (side == exchange.Buy && price.LessThan(o.price) || side == exchange.Sell && price.GreaterThan(o.price)) {
				through = append(through, o)
			}
		}
		slices.SortStableFunc(through, func(a, b *referenceOrder) int {
			if side == exchange.Buy {
				return b.price.Cmp(a.price)
			}
			return a.price.Cmp(b.price)
		})
		filled = append(filled, through...)
	}
	for _, o := range filled {
		o.filled = true
	}
	return filled
}

// trade applies rules 1, 5 and 7 to a trade.
func (p *reference) trade(price decimal.Decimal) {
	for i, pos := range slices.Clone(p.positions) {
		switch {
		case pos.buy == nil:
			buy := floorTo(price.Sub(price.Mul(p.params["buy_down_interval"])), p.tick)
			if p.isClose(buy) {
				continue
			}
			chunk := p.budget.DivRound(p.params["chunks"], 24)
			pos.buy = p.place(exchange.Buy, buy, floorTo(chunk.DivRound(buy, 24), p.step))
		case pos.sell != nil && pos.sell.known:
			p.positions[i] = &referencePosition{}
		case !pos.triggered && len(p.positions) < p.params.Int("chunks") &&
			price.LessThan(pos.buy.price.Sub(pos.buy.price.Mul(p.params["rebuy_interval"]))):
			pos.triggered = true
			p.positions = append(p.positions, &referencePosition{})
		}
	}
}

// isClose reports whether an open position has a buy price that is too close to the given one.
func (p *reference) isClose(price decimal.Decimal) bool {
	distance := p.params["min_distance"].Mul(p.params["rebuy_interval"])
	return slices.ContainsFunc(p.positions, func(other *referencePosition) bool {
		open := other.buy != nil && (other.sell == nil || !other.sell.known)
		return open && other.buy.price.Sub(price).Abs().LessThan(other.buy.price.Mul(distance))
	})
}

// onFill applies rules 3, 4 and 6 to a filled order.
func (p *reference) onFill(o *referenceOrder) {
	o.known = true
	for _, pos := range p.positions {
		switch o {
		case pos.sell:
			p.remainder = p.remainder.Add(pos.held).Sub(o.quantity)
		case pos.buy:
			one := decimal.New(1, 0)
			price := floorTo(o.price.Mul(one.Add(p.fee)).Mul(one.Add(p.params["profit_target"])).Mul(one.Add(p.fee)), p.tick)
			for received := one.Sub(p.fee); !price.Mul(received).Mul(received).GreaterThan(o.price); {
				price = price.Add(p.tick) // it would be a loss
			}
			pos.held = o.quantity.Sub(o.quantity.Mul(p.fee).Truncate(8))
			quantity := floorTo(pos.held.Add(p.remainder), p.step)
			if quantity.GreaterThan(pos.held) {
				pos.held, p.remainder = pos.held.Add(p.remainder), decimal.Zero
			}
			pos.sell = p.place(exchange.Sell, price, quantity)
		}
	}
}

func (p *reference) place(side exchange.Side, price, quantity decimal.Decimal) *referenceOrder {
	o := &referenceOrder{side: side, price: price, quantity: quantity}
	p.orders = append(p.orders, o)
	return o
}

// referenceAccount is the balance of an account and its statistics, computed only from trades and fills.
type referenceAccount struct {
	quote, base, fees              decimal.Decimal
	peak, drawdown, drawdownAmount decimal.Decimal
	span                           exchange.Micros
}

// computeAccount computes the account from the trades and the fills. The fills must be in the order of the
// trades.
func computeAccount(budget decimal.Decimal, trades []exchange.Trade, fills []exchange.Fill, baseAsset string) referenceAccount {
	a := referenceAccount{quote: budget, peak: budget}
	for i, t := range trades {
		price := t.Price.Decimal()
		if i > 0 {
			a.span += t.Time - trades[i-1].Time
		}
		a.record(price)
		for len(fills) > 0 && fills[0].TradeID == t.ID {
			f := fills[0]
			fills = fills[1:]
			got := f.Quantity // of the base asset
			if f.Side == exchange.Sell {
				got = got.Neg()
			}
			a.base, a.quote = a.base.Add(got), a.quote.Sub(got.Mul(f.Price))
			if f.CommissionAsset == baseAsset {
				a.base, a.fees = a.base.Sub(f.Commission), a.fees.Add(f.Commission.Mul(f.Price))
			} else {
				a.quote, a.fees = a.quote.Sub(f.Commission), a.fees.Add(f.Commission)
			}
		}
		a.record(price)
	}
	return a
}

// record updates the peak and the maximum drawdown with the equity at the price.
func (a *referenceAccount) record(price decimal.Decimal) {
	equity := a.quote.Add(a.base.Mul(price))
	a.peak = decimal.Max(a.peak, equity)
	if amount := a.peak.Sub(equity); amount.DivRound(a.peak, 24).GreaterThan(a.drawdown) {
		a.drawdown, a.drawdownAmount = amount.DivRound(a.peak, 24), amount
	}
}
