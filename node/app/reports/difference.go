package reports

import (
	"cmp"
	"slices"
	"sort"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// maxUnmatched is the number of positions that a difference lists.
const maxUnmatched = 1000

// maxDelay is the time within which two events count as simultaneous. It allows for a failover.
const maxDelay = 30 * exchange.Second

// entry is a position together with those that have renewed it.
type entry struct {
	*strategy.Position
	live    bool
	amounts strategy.Amounts // within the period
	profit  decimal.Decimal
	partner *entry // on the other side, or nil
}

// entries returns the positions of a ledger that were filled until the end of the period, by the time of their first fill.
func (p *period) entries(l *ledger, live bool) (all []*entry) {
	var chains [][]*strategy.Position
	latest := make(map[int]int) // index of each lot's chain
	for _, position := range l.positions {
		if i, known := latest[position.Lot]; known && position.Renewed {
			chains[i] = append(chains[i], position)
		} else {
			latest[position.Lot], chains = len(chains), append(chains, []*strategy.Position{position})
		}
	}
	for _, chain := range chains {
		bookings := strategy.Bookings(chain)
		if live {
			bookings = p.within(bookings)
		}
		if len(bookings) > 0 && chain[0].Since != 0 {
			sum := sumOf(bookings)
			all = append(all, &entry{Position: chain[0], live: live, amounts: sum, profit: sum.Profit(p.prices[l.symbol].last)})
		}
	}
	slices.SortStableFunc(all, func(a, b *entry) int { return cmp.Compare(a.Since, b.Since) })
	return all
}

// match pairs the entries of one symbol that have the same direction, and were filled at the same time. Those with the same lot,
// such as a grid's level, come first, and then the nearest.
func (r *repetition) match(live, tested []*entry, minutes int) {
	const reach = 100 // limits the work if thousands were filled together
	type pair struct {
		live, tested *entry
		distance     exchange.Micros
	}
	var pairs []pair
	for _, l := range live {
		at := sort.Search(len(tested), func(i int) bool { return tested[i].Since >= l.Since })
		for _, t := range tested[max(at-reach, 0):min(at+reach, len(tested))] {
			distance := max(l.Since-t.Since, t.Since-l.Since)
			isSimultaneous := distance <= maxDelay || r.sameCandle(l.Since, t.Since, minutes)
			isHandover := l.Own != nil && t.Own != nil && l.Since <= r.from+maxDelay
			if l.Short != t.Short || !isSimultaneous && !isHandover {
				continue
			}
			if l.Lot != t.Lot {
				distance += exchange.Minutes(minutes) + maxDelay
			}
			pairs = append(pairs, pair{l, t, distance})
		}
	}
	slices.SortStableFunc(pairs, func(a, b pair) int { return cmp.Compare(a.distance, b.distance) })
	for _, p := range pairs {
		if p.live.partner == nil && p.tested.partner == nil {
			p.live.partner, p.tested.partner = p.tested, p.live
		}
	}
}

// sameCandle reports whether a backtest on candles has its fill where it would have the live one. It invents the times within a candle,
// and trades a signal or a portfolio's task at the next open.
func (r *repetition) sameCandle(live, tested exchange.Micros, minutes int) bool {
	if minutes == 0 {
		return false
	}
	later := exchange.CandleStart(tested, minutes) - exchange.CandleStart(live, minutes)
	return later == 0 || r.Basket != nil && r.Basket.TakesSignals() && later == exchange.Minutes(minutes)
}

// candleMinutes returns the length of the candles on which a symbol is tested, or 0.
func (r *repetition) candleMinutes(symbol string) int {
	for i := range r.run.Tasks {
		if c := &r.run.Tasks[i].Config; c.Symbol.Name == symbol {
			return c.CandleMinutes
		}
	}
	return 0
}

// split returns the difference between live trading and the backtest. Each booking belongs to one entry, so the parts add up.
func (r *repetition) split(live []ledger, events *events) *api.ProfitDifference {
	d := &api.ProfitDifference{Total: r.out.Live.Profit.Sub(r.out.Backtest.Profit), Unmatched: []api.UnmatchedPosition{}}
	var all []*entry
	tested := make(map[string][]*entry)
	for _, l := range r.ledgers {
		tested[l.symbol] = r.entries(&l, false)
		all = append(all, tested[l.symbol]...)
	}
	for _, l := range live {
		own := r.entries(&l, true)
		for d.Earlier = d.Earlier.Add(r.heldProfit(&l)); len(own) > 0 && own[0].Since < r.from; own = own[1:] {
			d.Earlier = d.Earlier.Add(own[0].profit)
		}
		r.match(own, tested[l.symbol], r.candleMinutes(l.symbol))
		all = append(all, own...)
	}
	for _, e := range all {
		switch {
		case e.partner == nil && e.live:
			d.OnlyLive = d.OnlyLive.Add(e.profit)
		case e.partner == nil:
			d.OnlyBacktest = d.OnlyBacktest.Sub(e.profit)
		case e.live:
			more := e.amounts.Sub(e.partner.amounts)
			d.Matched, d.Fees, d.Funding = d.Matched+1, d.Fees.Sub(more.Commission), d.Funding.Add(more.Funding)
			d.Prices = d.Prices.Add(e.profit.Sub(e.partner.profit)).Add(more.Commission).Sub(more.Funding)
		}
	}
	all = slices.DeleteFunc(all, func(e *entry) bool { return e.partner != nil })
	slices.SortStableFunc(all, func(a, b *entry) int { return cmp.Compare(b.Since, a.Since) })
	r.unmatched = make(map[*strategy.Position]bool)
	for _, e := range all {
		r.unmatched[e.Position] = true
	}
	d.Omitted = max(len(all)-maxUnmatched, 0)
	for _, e := range all[:len(all)-d.Omitted] {
		u := api.UnmatchedPosition{Live: e.live, Symbol: e.Symbol, Number: e.Number, Short: e.Short, OpenedUS: e.Since, Profit: e.profit}
		u.Cause, u.Reason = r.explain(e, live, events)
		d.Unmatched = append(d.Unmatched, u)
	}
	return d
}
