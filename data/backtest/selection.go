package backtest

import (
	"context"
	"fmt"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy/basket"
)

// Candidate is a symbol that a basket may choose.
type Candidate struct {
	// Symbol has its rules. The status does not count. Without a tick size, that of the prices so far is used.
	Symbol exchange.Symbol
	// Days are its daily candles with trades, oldest first. They begin basket.Candles before the period if it is that old.
	Days []exchange.UnitCandle
}

// Selection has the members of a basket on each day of a period.
type Selection struct {
	basket.Rule
	Candidates int `json:"candidates"` // symbols that had candles
	// Delisted is how many of them had no candle for the last choice. If there are none, they were probably not
	// downloaded, and the result is too good.
	Delisted int         `json:"delisted"`
	Days     []BasketDay `json:"days"`
}

// BasketDay is the choice of one day.
type BasketDay struct {
	Start   exchange.Micros `json:"start"`
	Members []string        `json:"members"` // sorted
}

// NoChoiceError is returned if the candles of all symbols are missing for the choice of a day.
type NoChoiceError struct{ Day exchange.Micros }

// Error names the day.
func (e *NoChoiceError) Error() string {
	return fmt.Sprintf("no symbol has the daily candles of the 30 days before %s", e.Day.Time().Format(time.DateOnly))
}

// Select chooses the members of each day in [from, to), as the leader of a cluster would have at midnight: from the
// candles that had closed then. A symbol without a candle of the day before counts as suspended.
func Select(ctx context.Context, rule basket.Rule, candidates []Candidate, from, to exchange.Micros) (Selection, error) {
	s := Selection{Rule: rule}
	windows := make([]window, len(candidates))
	for i, c := range candidates {
		windows[i] = window{Market: basket.Market{Symbol: c.Symbol}, later: c.Days}
		if c.Symbol.Filters.TickSize.IsZero() {
			windows[i].tick = exchange.MustParseUnits("1")
		}
	}
	var members []string
	for today := rule.Day(from); today < to; today += rule.Length() {
		if ctx.Err() != nil {
			return s, context.Cause(ctx)
		}
		var markets []basket.Market
		s.Delisted = 0
		enough := false
		for i := range windows {
			w := &windows[i]
			if w.advance(rule, today); len(w.Days) == 0 {
				continue // not listed yet
			}
			if markets = append(markets, w.Market); w.Symbol.Halted() != "" {
				s.Delisted++
			} else if w.Days[0].StartTime <= today-(basket.Candles-1)*rule.Length() {
				enough = true
			}
		}
		if !enough {
			return s, &NoChoiceError{today}
		}
		members = basket.In(rule.Choose(today, markets, members))
		s.Candidates, s.Days = len(markets), append(s.Days, BasketDay{Start: today, Members: append([]string{}, members...)})
	}
	return s, nil
}

// window is what was known of a candidate on a day.
type window struct {
	basket.Market
	later []exchange.UnitCandle
	tick  exchange.Units // of the prices so far; 0 if the rules have one
}

// advance adds the candles that have closed before a day.
func (w *window) advance(rule basket.Rule, today exchange.Micros) {
	for ; len(w.later) > 0 && w.later[0].StartTime < today; w.later = w.later[1:] {
		c := &w.later[0]
		w.Days = append(w.Days[max(0, len(w.Days)+1-basket.Candles):], c.Candle(w.Symbol.Name, rule.Minutes))
		for _, price := range [...]exchange.Units{c.Open, c.High, c.Low, c.Close} {
			if w.tick > 0 && price.Places() > w.tick.Places() {
				w.tick, _ = exchange.NewUnits(1, price.Places())
			}
		}
	}
	if w.tick > 0 {
		w.Symbol.Filters.TickSize = w.tick.Decimal()
	}
	w.Symbol.Status = exchange.StatusBreak
	if n := len(w.Days); n > 0 && w.Days[n-1].StartTime == today-rule.Length() {
		w.Symbol.Status = exchange.StatusTrading
	}
}

// Members returns the symbols that were members on any day, sorted.
func (s *Selection) Members() []string {
	var all []string
	for _, d := range s.Days {
		all = append(all, d.Members...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Changes returns the times at which a symbol joins and leaves, in turns. At the end of the last day, all leave.
func (s *Selection) Changes(symbol string) []exchange.Micros {
	var changes []exchange.Micros
	for _, d := range s.Days {
		if was := len(changes)%2 == 1; was != slices.Contains(d.Members, symbol) {
			changes = append(changes, d.Start)
		}
	}
	if len(changes)%2 == 1 {
		changes = append(changes, s.Days[len(s.Days)-1].Start+s.Length())
	}
	return changes
}
