package trader

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// countLoss counts a position that has just ended towards Exits.MaxLosses, and starts the pause if there are that many. The count
// begins again after it. Positions that a user has closed, a portfolio has rebalanced or a grid reopens are left out.
func (l *ledger) countLoss(p *position) {
	if l.settings.MaxLosses.IsZero() || !l.pauseAfterExit || !p.hasLost() {
		return
	}
	byStrategy := p.Exit == "" && !l.followTasks && !l.reopens || p.Exit == strategy.ExitSignal
	if !byStrategy && !slices.Contains(strategy.AutomaticExits, p.Exit) {
		return
	}
	if l.now < l.state.LossPauseUntil {
		return
	}
	window, pause := l.settings.LossTimes()
	expired := func(at exchange.Micros) bool { return at <= l.now-window.Micros() || l.state.LossPauseUntil != 0 }
	l.state.Losses, l.state.LossPauseUntil = append(slices.DeleteFunc(slices.Clone(l.state.Losses), expired), l.now), 0
	if l.settings.TooManyLosses(len(l.state.Losses)) {
		l.state.LossPauseUntil = l.estimate.deadline(l.now + pause.Micros())
	}
}

func (p *position) hasLost() bool {
	return p.Sold.Sign() > 0 && p.Profit().Add(p.ExemptLoss()).Sign() < 0
}

// forgetLosses ends the count of losses and their pause if the setting is off, or now allows more than have started the pause.
func (l *ledger) forgetLosses() {
	losses := len(l.state.Losses)
	turnedOff := losses > 0 && l.settings.MaxLosses.IsZero()
	raised := l.state.LossPauseUntil != 0 && !l.settings.TooManyLosses(losses)
	if turnedOff || raised {
		l.state.Losses, l.state.LossPauseUntil, l.changed = nil, 0, true
	}
}

// roundTrips is what a book has counted for the brake.
type roundTrips struct {
	strategy.RoundTrips      // since TakeRoundTrips
	bought              bool // since the latest losing sale
}

// countRoundTrip counts a fill for the brake. Old fills, which a recovery finds all at once, are left out.
func (l *ledger) countRoundTrip(p *position, f *exchange.Fill) {
	if p.Mirror(f.Side) == exchange.Buy {
		p.lastEntry, l.trips.bought = f.Price, true
		return
	}
	if p.lastEntry.IsZero() || f.Time < l.now-strategy.BrakeWindow {
		return
	}
	profit := p.Signed(f.Price.Sub(p.lastEntry)).Sub(f.Price.Add(p.lastEntry).Mul(l.market.Fee)).Mul(f.Quantity)
	l.trips.Profit = l.trips.Profit.Add(profit)
	if l.trips.bought && profit.IsNegative() {
		l.trips.Lost, l.trips.bought = l.trips.Lost+1, false
	}
}

// TakeRoundTrips returns the round trips since the previous call. Step calls it.
func (b *Book) TakeRoundTrips() (trips strategy.RoundTrips) {
	trips, b.ledger.trips.RoundTrips = b.ledger.trips.RoundTrips, trips
	return trips
}
