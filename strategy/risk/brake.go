package risk

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Window has the round trips of a book within strategy.BrakeWindow. It begins with a losing one.
type Window struct {
	Since exchange.Micros `json:"since"`
	strategy.RoundTrips
}

// Count adds round trips, and reports whether the brake engages: at least limit have lost money, and their total is a loss.
func (w *Window) Count(trips *strategy.RoundTrips, now exchange.Micros, limit int) bool {
	if w.Lost == 0 || now >= w.Since+strategy.BrakeWindow {
		*w = Window{Since: now}
	}
	w.Lost, w.Profit = w.Lost+trips.Lost, w.Profit.Add(trips.Profit)
	return limit > 0 && w.Lost >= limit && w.Profit.IsNegative()
}

// BrakedBook is a book that buys nothing until Asset.Resume.
type BrakedBook struct {
	Symbol string          `json:"symbol"`
	Book   string          `json:"book"`
	Time   exchange.Micros `json:"time"`
	Trips  int             `json:"trips"` // the losing round trips that have engaged the brake
	Loss   decimal.Decimal `json:"loss"`  // of all round trips in their window
}

// Brakes reports whether the brake of a book is engaged.
func (a *Asset) Brakes(key BookKey) bool {
	return slices.ContainsFunc(a.Braked, func(b BrakedBook) bool { return b.Symbol == key.Symbol && b.Book == key.Name })
}

// countRoundTrips adds a step's round trips to its book's window, and engages the brake if they reach the limit.
func (r *Rules) countRoundTrips(step *strategy.Step, s *Symbol, a *Asset) {
	if step.RoundTrips.IsZero() || a.Brakes(BookKey{step.Symbol, step.Book}) {
		return
	}
	w, limit := s.Windows[step.Book], r.Limits.BrakeAt()
	engages := w.Count(&step.RoundTrips, step.Time, limit)
	if engages {
		a.Braked = append(a.Braked, BrakedBook{step.Symbol, step.Book, step.Time, w.Lost, w.Profit.Neg()})
	}
	switch {
	case engages || w.Lost == 0 || limit == 0:
		delete(s.Windows, step.Book)
	case s.Windows == nil:
		s.Windows = map[string]Window{step.Book: w}
	default:
		s.Windows[step.Book] = w
	}
}
