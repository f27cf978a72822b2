package sim

import (
	"slices"
	"sort"

	"hedgehog/exchange"
)

// KeptMinutes is the number of minutes with trades of which the Engine keeps a symbol's klines: those of a
// week.
const KeptMinutes = 7 * 24 * 60

// history holds the newest trades of one symbol, and the bars of the minutes with trades, in order.
type history struct {
	keep    int // number of trades
	trades  []exchange.Trade
	minutes []bar
}

// add appends the next trade and deletes old ones.
func (h *history) add(t exchange.Trade) {
	h.trades = trim(append(h.trades, t), h.keep)
	n := len(h.minutes)
	switch {
	case n > 0 && t.ID <= h.minutes[n-1].LastID: // of a snapshot, whose minutes have it already
	case n > 0 && t.Time < h.minutes[n-1].Start+exchange.Micros(Minute):
		h.minutes[n-1].add(barOf(t))
	default:
		b := barOf(t)
		b.Start = Minute.start(t.Time)
		h.minutes = trim(append(h.minutes, b), KeptMinutes)
	}
}

// trim deletes the oldest rows when there are an eighth more than keep. Deleting only then copies each row
// a few times at most.
func trim[T any](rows []T, keep int) []T {
	if len(rows) <= keep+keep/8 {
		return rows
	}
	return slices.Delete(rows, 0, len(rows)-keep)
}

// kept returns the newest keep trades.
func (h *history) kept() []exchange.Trade {
	return h.trades[max(0, len(h.trades)-h.keep):]
}

// from returns up to limit trades with ids from fromID upwards: the newest if fromID is
// zero, the oldest if it is negative.
func (h *history) from(symbol string, fromID int64, limit int) []exchange.TradeEvent {
	trades := h.kept()
	if fromID == 0 {
		trades = trades[max(0, len(trades)-limit):]
	} else {
		trades = trades[sort.Search(len(trades), func(i int) bool { return trades[i].ID >= fromID }):]
	}
	return events(symbol, trades[:min(limit, len(trades))])
}

// events returns the trades as events. The time at which they were sent is not kept.
func events(symbol string, trades []exchange.Trade) []exchange.TradeEvent {
	all := make([]exchange.TradeEvent, len(trades))
	for i, t := range trades {
		all[i] = t.Event(symbol)
		all[i].Source = exchange.Live
	}
	return all
}

// bars returns the bars from a time on of which klines of the interval consist, and the last price before
// them, or the first price if there is none. Those of klines of a second end before to.
func (h *history) bars(i Interval, from, to exchange.Micros) (bars []bar, before exchange.Units) {
	if len(h.trades) == 0 {
		return nil, 0
	}
	if i != Month && i < Minute {
		trades := h.kept()
		first := sort.Search(len(trades), func(i int) bool { return trades[i].Time >= from })
		for _, t := range trades[first:] {
			if t.Time >= to {
				break
			}
			bars = append(bars, barOf(t))
		}
		return bars, trades[max(first-1, 0)].Price
	}
	first := sort.Search(len(h.minutes), func(i int) bool { return h.minutes[i].Start >= from })
	if first == 0 {
		return h.minutes, h.minutes[0].Open
	}
	return h.minutes[first:], h.minutes[first-1].Close
}
