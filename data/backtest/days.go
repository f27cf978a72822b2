package backtest

import (
	"cmp"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Day is the state of a run at the end of a day in UTC. With longer candles, only their last days have one.
type Day struct {
	Time   exchange.Micros // start of the day
	Close  exchange.Units
	Profit decimal.Decimal // since the start of the run
}

// endDays ends the days that are over at a time. price is the last one before it.
func (r *run) endDays(now exchange.Micros, price exchange.Units) {
	equity := r.ledger.equity(price)
	for end := r.days.End(); end <= now; end = r.days.End() {
		r.days.Advance(end, equity)
		if !r.config.NoCurve {
			r.daily = append(r.daily, Day{Time: end - exchange.Day, Close: price, Profit: r.ledger.profit(price)})
		}
	}
}

// endLastDay ends the day of the last trade.
func (r *run) endLastDay() {
	last := r.feed.last
	r.endDays(r.days.End(), last.Price)
	if len(r.daily) > 0 {
		r.daily[len(r.daily)-1].Time = last.Time - last.Time%exchange.Day
	}
}

// MonthlyProfit is by how much trading has changed the equity in a month.
type MonthlyProfit struct {
	Month    string          `json:"month"`    // year and month in UTC, such as 2019-10
	Cycles   int             `json:"cycles"`   // that ended in it
	Realized decimal.Decimal `json:"realized"` // profit of those cycles
	Open     decimal.Decimal `json:"open"`     // change in the profit of open positions
	Profit   decimal.Decimal `json:"profit"`   // sum of both
}

// addMonths sets MonthlyProfits from the days and the cycles of a result.
func (r *Result) addMonths() {
	if len(r.Days) == 0 {
		return
	}
	var before decimal.Decimal
	for i, d := range r.Days {
		endsMonth := i == len(r.Days)-1 || r.Days[i+1].Time.Time().Month() != d.Time.Time().Month()
		if endsMonth {
			r.addMonth(MonthlyProfit{Month: d.Time.Time().Format("2006-01"), Profit: d.Profit.Sub(before)})
			before = d.Profit
		}
	}
	for _, m := range r.Months {
		r.addMonth(MonthlyProfit{Month: m.Month, Cycles: m.Cycles, Realized: m.Profit})
	}
}

// addMonth adds to one of MonthlyProfits. It ignores m.Open, which follows from the other amounts.
func (p *Performance) addMonth(m MonthlyProfit) {
	i, found := slices.BinarySearchFunc(p.MonthlyProfits, m, func(a, b MonthlyProfit) int { return cmp.Compare(a.Month, b.Month) })
	if !found {
		p.MonthlyProfits = slices.Insert(p.MonthlyProfits, i, MonthlyProfit{Month: m.Month})
	}
	sum := &p.MonthlyProfits[i]
	sum.Cycles += m.Cycles
	sum.Realized = sum.Realized.Add(m.Realized)
	sum.Profit = sum.Profit.Add(m.Profit)
	sum.Open = sum.Profit.Sub(sum.Realized)
}

// DailyEquity is the value of a portfolio at the end of a day.
type DailyEquity struct {
	Time   exchange.Micros // start of the day
	Equity decimal.Decimal // with the deposits so far
	Profit decimal.Decimal // since the start
}

// DailyEquity returns the equity for each of the results' Days, oldest first.
func (p *Portfolio) DailyEquity() []DailyEquity {
	changes := make(map[exchange.Micros]decimal.Decimal)
	for i := range p.Results {
		var before decimal.Decimal
		for _, d := range p.Results[i].Days {
			changes[d.Time] = changes[d.Time].Add(d.Profit.Sub(before))
			before = d.Profit
		}
	}
	paidIn, deposits := p.Wallet, p.deposits
	for _, d := range deposits {
		paidIn = paidIn.Sub(d.amount)
	}
	var all []DailyEquity
	var profit decimal.Decimal
	for _, day := range slices.Sorted(maps.Keys(changes)) {
		for ; len(deposits) > 0 && deposits[0].time < day+exchange.Day; deposits = deposits[1:] {
			paidIn = paidIn.Add(deposits[0].amount)
		}
		profit = profit.Add(changes[day])
		all = append(all, DailyEquity{Time: day, Equity: paidIn.Add(profit), Profit: profit})
	}
	return all
}
