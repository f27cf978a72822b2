package gate

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy/portfolio"
)

// Copies tells the copies among a symbol's signals. With one alert for each node, they come with a time that is up to
// portfolio.CopyWindow later. Only signals with a time of their sender have copies.
//
// An entry within that window of another one is a copy. An exit is in doubt if it repeats the exit before the present deal. It is a copy if
// the deal's entry is repeated too. Otherwise it counts after the window, so that no deal stays open against the sender's last signal.
type Copies struct {
	// Entered is the time of the latest entry that was no copy. Repeated is that of its copy, until the copy of an exit has matched it.
	Entered  exchange.Micros `json:"entered,omitempty"`
	Repeated exchange.Micros `json:"repeated,omitempty"`
	// Exited is the time of the latest exit that has ended a deal or an entry, and To its portfolio.Link.To.
	Exited exchange.Micros `json:"exited,omitempty"`
	To     string          `json:"to,omitempty"`
	// Doubted is the exit that is in doubt.
	Doubted *portfolio.Record `json:"doubted,omitempty"`
}

// follows reports whether a time can be that of a copy, given the original's. Either is 0 if the sender has named none.
func follows(sent, original exchange.Micros) bool {
	return original != 0 && original < sent && sent <= original+portfolio.CopyWindow
}

// takeEntry notes an entry, and reports whether it is a copy.
func (c *Copies) takeEntry(r *received) bool {
	isCopy := follows(r.sent, c.Entered)
	switch {
	case c.Doubted != nil && r.Time >= c.Doubted.Time:
		c.Doubted = nil
	case isCopy:
		c.Repeated = r.sent
	}
	if !isCopy {
		c.Entered, c.Repeated = r.sent, 0
	}
	return isCopy
}

// takeExit notes an exit that would end a deal or an entry. It returns why it does not do so now, or "".
func (c *Copies) takeExit(r *received) string {
	const reason = "it repeats the exit of a few seconds before"
	repeats := follows(r.sent, c.Exited) && r.To == c.To
	switch {
	case !repeats, !follows(r.sent, c.Entered), c.Doubted != nil:
		return ""
	case c.Repeated >= r.sent, r.MinProfit != nil: // the profit would be another one later
		c.Repeated = 0
		return reason
	default:
		c.Doubted = r.Record
		return reason + ", and counts only if the entry is not repeated too"
	}
}

// admitDoubted carries out an exit that has turned out to be no copy.
func (s *State) admitDoubted(m *Member, symbol string, b *Basket) {
	r := m.Copies.Doubted
	m.Copies.Doubted = nil
	if !slices.Contains(b.Stopped, symbol) {
		r.Fate, r.Reason = s.close(m, r, r.Time, b.Books[symbol].Totals.Positions > 0)
		s.changed = append(s.changed, r)
	}
}
