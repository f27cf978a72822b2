package strategy

import (
	"cmp"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Amounts are the running totals of a book, or a change of them. Money is in the quote asset.
type Amounts struct {
	Cash       decimal.Decimal            // see Totals
	Held       decimal.Decimal            // in the base asset
	Offset     decimal.Decimal            // see Totals
	Funding    decimal.Decimal            // part of Cash and Realized
	Realized   decimal.Decimal            // profit of sales
	Commission decimal.Decimal            // see Position.Commission
	Fees       map[string]decimal.Decimal // in other assets; a map is never changed
	Closed     int                        // number of finished positions
	Won        int                        // those with a profit
}

// Sub returns a minus b.
func (a Amounts) Sub(b Amounts) Amounts {
	a.Cash, a.Held, a.Realized = a.Cash.Sub(b.Cash), a.Held.Sub(b.Held), a.Realized.Sub(b.Realized)
	a.Commission, a.Closed, a.Won = a.Commission.Sub(b.Commission), a.Closed-b.Closed, a.Won-b.Won
	a.Offset, a.Funding = a.Offset.Sub(b.Offset), a.Funding.Sub(b.Funding)
	if len(b.Fees) > 0 {
		fees := make(map[string]decimal.Decimal)
		maps.Copy(fees, a.Fees)
		for asset, paid := range b.Fees {
			if fees[asset] = fees[asset].Sub(paid); fees[asset].IsZero() {
				delete(fees, asset)
			}
		}
		a.Fees = fees
	}
	return a
}

// Profit returns the realized and unrealized profit at a price.
func (a Amounts) Profit(price decimal.Decimal) decimal.Decimal {
	return a.Cash.Add(a.Held.Mul(price)).Add(a.Offset)
}

// Finished reports whether the position has ended, and had bought something.
func (p *Position) Finished() bool { return p.End != 0 && p.Bought.Sign() > 0 }

// Booking is a change of a book's amounts at a time.
type Booking struct {
	Time exchange.Micros
	Amounts
}

// Bookings returns how the positions of one book, which are sorted by number, changed its amounts. The result is sorted by time.
// No booking is later than the end of its position, so positions that ended before a time do not matter from then on.
//
// Positions keep neither single fills nor their fees. So an order counts at its last update, and a position's fees are
// divided among its orders by value. Coins that move between positions stay in the book, and have no booking.
// Funding counts when it was due.
func Bookings(positions []*Position) (all []Booking) {
	type renewal struct {
		lot int
		at  exchange.Micros
	}
	carried := make(map[renewal]purchase)
	for _, p := range slices.Backward(positions) {
		if p.Perpetual() {
			all = p.appendContractBookings(all)
			continue
		}
		end := renewal{p.Lot, p.End}
		own, inherited := p.purchases(carried[end])
		delete(carried, end)
		if p.Renewed {
			carried[renewal{p.Lot, p.Start}] = inherited
		}
		all = p.appendBookings(all, own)
	}
	for r, c := range carried { // without a predecessor
		all = append(all, Booking{r.at, Amounts{Held: c.baseFee.Neg(), Commission: c.commission}})
	}
	slices.SortFunc(all, func(a, b Booking) int { return cmp.Compare(a.Time, b.Time) })
	return all
}

// purchase is a bought quantity with its fee in the base asset, and the value of its fees in the quote asset.
type purchase struct{ quantity, baseFee, commission decimal.Decimal }

// purchases separates the position's own purchases from those of its predecessor. A renewal moves coins with their fees, so it
// needs those that were passed on to the successor.
func (p *Position) purchases(passedOn purchase) (own, inherited purchase) {
	commission, _ := p.commissions()
	all := purchase{
		p.Bought.Add(passedOn.quantity), p.Bought.Sub(p.Sold).Sub(p.Held).Add(passedOn.baseFee), commission.Add(passedOn.commission),
	}
	bought, _ := p.booked(exchange.Buy)
	if !p.Renewed || !all.quantity.GreaterThan(bought) {
		return all, purchase{}
	}
	own = purchase{bought, prorate(all.baseFee, bought, all.quantity), prorate(all.commission, bought, all.quantity)}
	return own, purchase{all.quantity.Sub(bought), all.baseFee.Sub(own.baseFee), all.commission.Sub(own.commission)}
}

func (p *Position) appendBookings(all []Booking, own purchase) []Booking {
	bought, spent := p.booked(exchange.Buy)
	sold, received := p.booked(exchange.Sell)
	_, saleFee := p.commissions()
	cost := spent
	if own.baseFee.IsZero() {
		cost = cost.Add(own.commission)
	}
	if bought.IsZero() && !p.Renewed && p.Start < p.Since { // adopted coins
		all = append(all, Booking{p.Since, Amounts{Cash: p.Cost.Neg(), Held: p.Bought}})
	}
	// If only one side has paid in the symbol's assets, as when the BNB ran out, the other fees belong to the other side.
	exempt, charged := exchange.Side(""), spent.Add(received)
	switch {
	case spent.IsZero() || received.IsZero() || own.commission.IsZero() == saleFee.IsZero():
	case saleFee.IsZero():
		exempt, charged = exchange.Buy, received
	default:
		exempt, charged = exchange.Sell, spent
	}
	// After the orders, rest has withdrawals and rounding differences.
	rest := Booking{max(p.Start, p.Since), Amounts{
		Cash: p.Income.Sub(cost), Held: bought.Sub(own.baseFee).Sub(p.Sold), Realized: p.Profit().Add(p.Invested()),
		Commission: own.commission.Add(saleFee), Fees: p.Fees,
	}}
	for i := range p.Orders {
		o := &p.Orders[i]
		quantity, value := o.Booked()
		if quantity.IsZero() {
			continue
		}
		b := Booking{Time: max(o.UpdateTime, p.Since)}
		if p.End != 0 {
			b.Time = min(b.Time, p.End)
		}
		if o.Side == exchange.Buy {
			b.Commission = prorate(own.commission, value, spent)
			b.Cash, b.Held = prorate(cost, value, spent).Neg(), quantity.Sub(prorate(own.baseFee, quantity, bought))
		} else {
			b.Commission = prorate(saleFee, value, received)
			b.Cash, b.Held, b.Realized = value.Sub(b.Commission), quantity.Neg(), p.Realized(o)
		}
		if o.Side != exempt {
			b.Fees = maps.Clone(p.Fees)
		}
		for asset, paid := range b.Fees {
			b.Fees[asset] = prorate(paid, value, charged)
		}
		all, rest = append(all, b), Booking{max(rest.Time, b.Time), rest.Sub(b.Amounts)}
	}
	if p.End != 0 && (rest.Time > p.End || !sold.Equal(p.Sold)) {
		rest.Time = p.End
	}
	return p.appendEnd(append(all, rest))
}

func (p *Position) appendContractBookings(all []Booking) []Booking {
	opened, entryValue := p.booked(exchange.Buy)
	_, exitValue := p.booked(exchange.Sell)
	entryFee, exitFee := p.commissions()
	rest := Booking{p.Since, Amounts{Cash: p.Profit(), Held: p.Signed(p.Held), Offset: p.Offset(), Funding: p.Funding,
		Realized: p.Profit().Add(p.Invested()), Commission: entryFee.Add(exitFee)}}
	if opened.IsZero() {
		return all
	}
	for i := range p.Orders {
		o := &p.Orders[i]
		quantity, value := o.Booked()
		if quantity.IsZero() {
			continue
		}
		b, notional := Booking{Time: max(o.UpdateTime, p.Since)}, value
		if p.End != 0 {
			b.Time = min(b.Time, p.End)
		}
		if o.Opens() {
			b.Commission = prorate(entryFee, value, entryValue)
		} else {
			b.Commission, b.Realized = prorate(exitFee, value, exitValue), p.Realized(o)
			quantity, value, notional = quantity.Neg(), value.Neg(), prorate(entryValue, quantity, opened).Neg()
		}
		b.Held, b.Offset = p.Signed(quantity), exchange.Margin(notional, p.Leverage).Sub(p.Signed(notional))
		b.Cash = p.Signed(value).Add(b.Offset).Add(b.Commission).Neg()
		all, rest = append(all, b), Booking{max(rest.Time, b.Time), rest.Sub(b.Amounts)}
	}
	for _, paid := range p.Payments {
		b := Booking{min(paid.Time, cmp.Or(p.End, paid.Time)), Amounts{Cash: paid.Amount, Funding: paid.Amount, Realized: paid.Amount}}
		all, rest.Amounts = append(all, b), rest.Sub(b.Amounts)
	}
	rest.Time = min(rest.Time, cmp.Or(p.End, rest.Time))
	return p.appendEnd(append(all, rest))
}

func (p *Position) appendEnd(all []Booking) []Booking {
	if p.Finished() {
		all = append(all, Booking{p.End, Amounts{Closed: 1, Won: max(0, p.Profit().Sign())}})
	}
	return all
}

// prorate returns amount × part / whole.
func prorate(amount, part, whole decimal.Decimal) decimal.Decimal {
	if part.Equal(whole) {
		return amount
	}
	return amount.Mul(part).DivRound(whole, exchange.UnitPlaces)
}
