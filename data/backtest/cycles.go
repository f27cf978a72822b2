package backtest

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// cycles has the statistics of the finished positions.
type cycles struct {
	trial bool // Config.Trial

	finished, won int
	earned, lost  decimal.Decimal // by the cycles with a profit and by the others
	exits         []Exit          // sorted by reason
	months        []Month         // sorted
	names         strategy.ProfitByName

	// The latest result of monthOf.
	monthStart, monthEnd exchange.Micros
	monthName            string

	keep   int              // how many positions to list
	latest []ClosedPosition // up to twice as many
}

// CountCycles returns the figures that follow from closed positions alone, as a backtest computes them.
func CountCycles(closed []*strategy.Position) Performance {
	var c cycles
	c.count(closed)
	return c.performance()
}

// count adds the positions that have ended and sold something.
func (c *cycles) count(changed []*strategy.Position) {
	for _, p := range changed {
		if p.End == 0 || p.Sold.IsZero() {
			continue
		}
		c.finished++
		profit := p.Profit()
		if profit.Sign() > 0 {
			c.won++
			c.earned = c.earned.Add(profit)
		} else {
			c.lost = c.lost.Sub(profit)
		}
		c.addExit(Exit{Reason: cmp.Or(p.Exit, ByStrategy), Cycles: 1, Profit: profit})
		if !c.trial {
			c.addMonth(Month{Month: c.monthOf(p.End), Cycles: 1, Profit: profit})
			c.names.Count(p.EntryName, p.ExitName, profit)
		}
		c.list(p)
	}
}

// monthOf returns the name of the month of a time, which is most often that of the latest cycle.
func (c *cycles) monthOf(at exchange.Micros) string {
	if at < c.monthStart || at >= c.monthEnd {
		start := time.Date(at.Time().Year(), at.Time().Month(), 1, 0, 0, 0, 0, time.UTC)
		c.monthStart, c.monthEnd, c.monthName = exchange.MicrosOf(start), exchange.MicrosOf(start.AddDate(0, 1, 0)), start.Format("2006-01")
	}
	return c.monthName
}

// list adds a position to the latest ones.
func (c *cycles) list(p *strategy.Position) {
	if c.keep <= 0 {
		return
	}
	if len(c.latest)/2 >= c.keep {
		c.latest = slices.Delete(c.latest, 0, c.keep)
	}
	c.latest = append(c.latest, Closed(p))
}

// positions returns the latest positions, in the order in which they were closed, or nil if none are to be listed.
func (c *cycles) positions() []ClosedPosition {
	if c.keep > 0 && c.latest == nil {
		return []ClosedPosition{}
	}
	return c.latest[max(len(c.latest)-max(c.keep, 0), 0):]
}

func (c *cycles) addExit(e Exit) {
	i := slices.IndexFunc(c.exits, func(known Exit) bool { return known.Reason == e.Reason })
	if i < 0 {
		i = sort.Search(len(c.exits), func(i int) bool { return c.exits[i].Reason > e.Reason })
		c.exits = slices.Insert(c.exits, i, Exit{Reason: e.Reason})
	}
	c.exits[i].Cycles += e.Cycles
	c.exits[i].Profit = c.exits[i].Profit.Add(e.Profit)
}

func (c *cycles) addMonth(m Month) {
	i := len(c.months) - 1 // it is usually the latest
	for i >= 0 && c.months[i].Month != m.Month {
		i--
	}
	if i < 0 {
		i = sort.Search(len(c.months), func(i int) bool { return c.months[i].Month > m.Month })
		c.months = slices.Insert(c.months, i, Month{Month: m.Month})
	}
	c.months[i].Cycles += m.Cycles
	c.months[i].Profit = c.months[i].Profit.Add(m.Profit)
}

// add adds the cycles of another backtest.
func (c *cycles) add(other *cycles) {
	c.finished += other.finished
	c.won += other.won
	c.earned, c.lost = c.earned.Add(other.earned), c.lost.Add(other.lost)
	c.names = c.names.Plus(other.names)
	for _, e := range other.exits {
		c.addExit(e)
	}
	for _, m := range other.months {
		c.addMonth(m)
	}
}

// performance returns the figures that follow from the cycles.
func (c *cycles) performance() Performance {
	p := Performance{
		Cycles: c.finished, Won: c.won, Realized: c.earned.Sub(c.lost),
		Exits: append([]Exit{}, c.exits...), Months: append([]Month{}, c.months...), // never null in JSON
		ProfitByName: c.names.Plus(strategy.ProfitByName{}),
	}
	if c.finished > 0 {
		n := decimal.NewFromInt(int64(c.finished))
		rate, average := decimal.NewFromInt(int64(c.won)).DivRound(n, sharePlaces), p.Realized.DivRound(n, sharePlaces)
		p.WinRate, p.Expectancy = &rate, &average
	}
	if c.lost.Sign() > 0 {
		factor := c.earned.DivRound(c.lost, sharePlaces)
		p.ProfitFactor = &factor
	}
	return p
}
