package reports

import (
	"slices"
	"sort"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/data/performance"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/history/backtests/load"
	"hedgehog/strategy"
)

// ledger is what a book has done in a period, live or in a backtest.
type ledger struct {
	symbol    string
	held      decimal.Decimal      // at the start
	positions []*strategy.Position // sorted by number; some can be outside of the period
	bookings  []strategy.Booking   // within the period, sorted by time
}

func (l *ledger) isEmpty() bool { return len(l.bookings) == 0 && l.held.IsZero() }

// priceHistory has the prices of a symbol in a period.
type priceHistory struct {
	first, last decimal.Decimal
	candles     []exchange.UnitCandle
}

// estimate replaces an unknown first or last price with the nearest one of the candles, or else of the positions.
func (h *priceHistory) estimate(positions []*strategy.Position) {
	known := []decimal.Decimal{h.first}
	if n := len(h.candles); n > 0 {
		known, positions = append(known, h.candles[0].Open.Decimal(), h.candles[n-1].Close.Decimal()), nil
	}
	for _, p := range positions {
		buy, sell := p.FillPrices()
		known = append(known, buy, sell)
	}
	if known = slices.DeleteFunc(append(known, h.last), decimal.Decimal.IsZero); len(known) > 0 {
		h.first, h.last = known[0], known[len(known)-1]
	}
}

// period is what live trading and its backtest are both measured by.
type period struct {
	from, to exchange.Micros
	ongoing  bool // it ends now
	zone     *time.Location
	minutes  int // length of the candles
	prices   map[string]*priceHistory
	capital  decimal.Decimal   // at the start
	deposit  decimal.Decimal   // amount of each deposit
	deposits []exchange.Micros // their times
}

func (p *period) paidIn() decimal.Decimal {
	return p.capital.Add(p.deposit.Mul(decimal.NewFromInt(int64(len(p.deposits)))))
}

// isLater reports whether a time is after the period. Nothing is after now, even if the exchange's clock is ahead.
func (p *period) isLater(t exchange.Micros) bool { return t >= p.to && !p.ongoing }

// within returns those of some sorted bookings that are in the period.
func (p *period) within(all []strategy.Booking) []strategy.Booking {
	all = all[:sort.Search(len(all), func(i int) bool { return p.isLater(all[i].Time) })]
	return all[sort.Search(len(all), func(i int) bool { return all[i].Time >= p.from }):]
}

func sumOf(bookings []strategy.Booking) strategy.Amounts {
	var negative strategy.Amounts
	for i := range bookings {
		negative = negative.Sub(bookings[i].Amounts)
	}
	return strategy.Amounts{}.Sub(negative)
}

// heldProfit returns what the coins that a ledger had at the start would have made until the end.
func (p *period) heldProfit(l *ledger) decimal.Decimal {
	return l.held.Mul(p.prices[l.symbol].last.Sub(p.prices[l.symbol].first))
}

// measure returns the figures of some ledgers together.
func (p *period) measure(ledgers []ledger) *api.TradingFigures {
	f := &api.TradingFigures{ByExit: []api.Subtotal{}, BySymbol: []api.Subtotal{}}
	var closed []*strategy.Position
	for _, l := range ledgers {
		sum, before := sumOf(l.bookings), len(closed)
		for _, position := range l.positions {
			switch {
			case position.Since == 0 || p.isLater(position.Since):
			case position.End == 0 || p.isLater(position.End):
				f.Open++
			case position.Sold.Sign() > 0 && len(l.bookings) > 0 && position.End >= l.bookings[0].Time:
				closed = append(closed, position)
			}
		}
		profit := sum.Profit(p.prices[l.symbol].last).Add(p.heldProfit(&l))
		f.Profit, f.FeesPaid, f.Funding = f.Profit.Add(profit), f.FeesPaid.Add(sum.Commission), f.Funding.Add(sum.Funding)
		f.Fees = api.AddFees(f.Fees, sum.Fees)
		f.BySymbol = append(f.BySymbol, api.Subtotal{Name: l.symbol, Closed: len(closed) - before, Profit: profit})
	}
	cycles := backtest.CountCycles(closed)
	f.Closed, f.Won, f.ProfitFactor, f.ProfitByName = cycles.Cycles, cycles.Won, cycles.ProfitFactor, cycles.ProfitByName
	for _, e := range cycles.Exits {
		f.ByExit = append(f.ByExit, api.Subtotal{Name: string(e.Reason), Closed: e.Cycles, Profit: e.Profit})
	}
	f.PerPosition = perPosition(closed)
	f.ProfitShare = f.Profit.DivRound(p.paidIn(), performance.SharePlaces)
	p.addCurve(f, ledgers)
	p.addDays(f, ledgers)
	return f
}

func perPosition(closed []*strategy.Position) *api.PerPosition {
	if len(closed) == 0 {
		return nil
	}
	each := &api.PerPosition{Best: closed[0].Profit(), Worst: closed[0].Profit()}
	var total decimal.Decimal
	var seconds float64
	for _, p := range closed {
		each.Best, each.Worst = decimal.Max(each.Best, p.Profit()), decimal.Min(each.Worst, p.Profit())
		total = total.Add(p.Profit())
		seconds += p.End.Time().Sub(p.Since.Time()).Seconds()
	}
	each.Average = total.DivRound(decimal.NewFromInt(int64(len(closed))), exchange.UnitPlaces)
	each.AverageSeconds = seconds / float64(len(closed))
	return each
}

func (p *period) addCurve(f *api.TradingFigures, ledgers []ledger) {
	drawdown, paidIn, deposits := performance.NewDrawdown(p.capital), p.capital, p.deposits
	f.Curve = []api.ResultsPoint{{TimeUS: p.from}}
	var handovers []load.Handover
	for _, l := range ledgers {
		for _, h := range load.Handovers(l.positions) {
			if len(l.bookings) > 0 && h.Time >= l.bookings[0].Time {
				h.Time = max(h.Time, p.from) // a backtest begins with the trade before the period
				handovers = append(handovers, h)
			}
		}
	}
	var profit decimal.Decimal
	for at, cursors := p.from, p.cursors(ledgers); at < p.to; {
		before := at
		at = min(exchange.CandleStart(at, p.minutes)+exchange.Minutes(p.minutes), p.to)
		_, earlier := handedOver(handovers, before, at)
		for ; len(deposits) > 0 && deposits[0] < at; deposits = deposits[1:] {
			drawdown.Deposit(paidIn.Add(profit), p.deposit)
			paidIn = paidIn.Add(p.deposit)
		}
		path := p.advance(cursors, at)
		profits := path[:]
		if !earlier.IsZero() {
			drawdown.Deposit(paidIn.Add(profit), earlier)
			profits = path[atClose:] // the others lack these coins
		}
		for _, profit = range profits {
			drawdown.Record(paidIn.Add(profit))
		}
		_, peak := drawdown.Range()
		fall := peak.Sub(paidIn).Sub(profit).DivRound(peak, fractionPlaces)
		f.Curve = append(f.Curve, api.ResultsPoint{TimeUS: at, Profit: profit.InexactFloat64(), Drawdown: fall.InexactFloat64()})
	}
	f.MaxDrawdown, f.MaxDrawdownShare = drawdown.Max()
}

func (p *period) addDays(f *api.TradingFigures, ledgers []ledger) {
	var before decimal.Decimal
	for at, cursors := p.from, p.cursors(ledgers); at < p.to; {
		end := min(exchange.MicrosOf(nextPeriod(at.Time().In(p.zone), "day")), p.to)
		profit := p.advance(cursors, p.nearestClose(end))[atClose]
		f.Days = append(f.Days, api.ValuePoint{TimeUS: at, Value: profit.Sub(before).InexactFloat64()})
		at, before = end, profit
	}
}

// nearestClose returns the time nearest to t at which prices are known. In most time zones, a long candle does not close at midnight.
func (p *period) nearestClose(t exchange.Micros) exchange.Micros {
	if t == p.to {
		return t
	}
	return min(exchange.CandleStart(t+exchange.Minutes(p.minutes)/2, p.minutes), p.to)
}

// cursor is a ledger at a time, with the bookings and candles that are still to come.
type cursor struct {
	cash, held  decimal.Decimal // the profit is cash + held × price
	price, last decimal.Decimal
	bookings    []strategy.Booking
	candles     []exchange.UnitCandle
}

func (p *period) cursors(ledgers []ledger) (all []*cursor) {
	for _, l := range ledgers {
		h := p.prices[l.symbol]
		all = append(all, &cursor{l.held.Mul(h.first).Neg(), l.held, h.first, h.last, l.bookings, h.candles})
	}
	return all
}

func (c *cursor) profit(price decimal.Decimal) decimal.Decimal { return c.cash.Add(c.held.Mul(price)) }

// atClose is the index of a candle's close among its four prices.
const atClose = 3

// advance moves the cursors to a time, and returns their total profit at the four prices of the last candle, in a backtest's order.
// In a candle with a fill only the close counts, since it is unknown what was held at the high and the low.
func (p *period) advance(cursors []*cursor, to exchange.Micros) (profits [atClose + 1]decimal.Decimal) {
	lastStart := to - exchange.Minutes(p.minutes)
	if to == p.to && p.ongoing { // the current candle has no later prices yet
		lastStart = to
	}
	for _, c := range cursors {
		before, filled := c.profit(c.price), false
		for ; len(c.bookings) > 0 && (c.bookings[0].Time < to || to == p.to); c.bookings = c.bookings[1:] {
			b := &c.bookings[0]
			c.cash, c.held, filled = c.cash.Add(b.Cash).Add(b.Offset), c.held.Add(b.Held), filled || !b.Held.IsZero()
		}
		var path []exchange.Trade
		for ; len(c.candles) > 0 && c.candles[0].StartTime <= lastStart; c.candles = c.candles[1:] {
			if path = backtest.AppendCandles(path[:0], 1, p.minutes, c.candles[:1]); len(path) > 0 {
				c.price = path[atClose].Price.Decimal()
			}
		}
		if to == p.to {
			c.price = c.last
		}
		for i := range atClose {
			if len(path) > 0 && !filled && path[0].Time >= p.from {
				before = c.profit(path[i].Price.Decimal())
			}
			profits[i] = profits[i].Add(before)
		}
		profits[atClose] = profits[atClose].Add(c.profit(c.price))
	}
	return profits
}
