package optimize

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Window is a walk-forward window. Settings are ranked by their results in sample, from From
// (inclusive) to Split (exclusive), and evaluated out of sample, from Split (inclusive) to To (exclusive).
type Window struct {
	From  exchange.Micros `json:"from"`
	Split exchange.Micros `json:"split"`
	To    exchange.Micros `json:"to"`
}

// ErrTooFewTrades is returned when the in-sample or out-of-sample part of a window has no trades.
var ErrTooFewTrades = errors.New("too few trades for these windows")

// Windows divides the period in which all markets have trades into the given number of windows of equal length. split is
// the in-sample part of each window as a fraction of its length. No candle is divided. Windows returns
// ErrTooFewTrades if a market has no trades in a part of a window.
func Windows(markets []Market, windows int, split decimal.Decimal) ([]Window, error) {
	begin, end := exchange.Micros(0), exchange.Micros(math.MaxInt64)
	for _, m := range markets {
		if m.Trades.Count() == 0 {
			return nil, fmt.Errorf("%w: there are none of %s", ErrTooFewTrades, m.Symbol.Name)
		}
		begin, end = max(begin, m.Trades.First().Time), min(end, m.Trades.Last().Time+1)
	}
	if begin >= end {
		return nil, fmt.Errorf("%w: there is no time with trades of all symbols", ErrTooFewTrades)
	}
	span := decimal.NewFromInt(int64(end - begin))
	// at returns the time at the given fraction of window n.
	at := func(n int, fraction decimal.Decimal) exchange.Micros {
		offset := span.Mul(decimal.NewFromInt(int64(n)).Add(fraction)).DivRound(decimal.NewFromInt(int64(windows)), 0)
		return begin + exchange.Micros(offset.IntPart())
	}
	all := make([]Window, windows)
	for i := range all {
		all[i] = Window{From: at(i, decimal.Zero), Split: at(i, split), To: at(i+1, decimal.Zero)}
	}
	all = aligned(all, markets)
	for i, w := range all {
		for _, m := range markets {
			switch {
			case m.Trades.Between(w.From, w.Split) == nil:
				return nil, fmt.Errorf("%w: window %d of %d has none in its first part (%s)", ErrTooFewTrades, i+1, windows, m.Symbol.Name)
			case m.Trades.Between(w.Split, w.To) == nil:
				return nil, fmt.Errorf("%w: window %d of %d has none in its second part (%s)", ErrTooFewTrades, i+1, windows, m.Symbol.Name)
			}
		}
	}
	return all, nil
}

// Shortened returns a warning for each market that lacks more than 1 % of the others' period, which Windows then leaves
// out for all. Each market must have trades.
func Shortened(markets []Market) (warnings []string) {
	begin, end := exchange.Micros(math.MaxInt64), exchange.Micros(0)
	for _, m := range markets {
		begin, end = min(begin, m.Trades.First().Time), max(end, m.Trades.Last().Time)
	}
	format := func(t exchange.Micros) string { return t.Time().UTC().Format("2006-01-02 15:04") }
	for _, m := range markets {
		if first, last := m.Trades.First().Time, m.Trades.Last().Time; first-begin+end-last > (end-begin)/100 {
			warnings = append(warnings, fmt.Sprintf("%s shortens the optimization for all symbols, since it has prices only from %s to %s UTC: "+
				"leave it out to use more of the period from %s to %s", m.Symbol.Name, format(first), format(last), format(begin), format(end)))
		}
	}
	return warnings
}

// aligned returns consecutive windows with the times between their parts moved to the nearest start of a candle, if trades of
// the markets are made from candles.
func aligned(windows []Window, markets []Market) []Window {
	minutes := 0
	for _, m := range markets {
		minutes = max(minutes, m.CandleMinutes)
	}
	if minutes == 0 {
		return windows
	}
	nearest := func(t exchange.Micros) exchange.Micros {
		return exchange.CandleStart(t+exchange.Minutes(minutes)/2, minutes)
	}
	windows = slices.Clone(windows)
	for i := range windows {
		w := &windows[i]
		if w.Split = nearest(w.Split); i > 0 {
			w.From = nearest(w.From)
			windows[i-1].To = w.From
		}
	}
	return windows
}
