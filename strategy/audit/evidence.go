package audit

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// answerFor is how long the answer of a trader is evidence that it runs. The first fill of a position is evidence for as
// long, both for that and for a check that has not been tried yet.
const answerFor = 15 * exchange.Second

// Watch is what a node knows of a symbol that it trades.
type Watch struct {
	Trade Price `json:"trade"` // the latest of the stream
	// Halted is why the exchange accepts no orders. Other nodes see no trades, and learn minutes later that a halt has ended.
	Halted string `json:"halted,omitempty"`
	// Answered is when the trader of each book has last answered and had a price.
	Answered map[string]exchange.Micros `json:"answered,omitempty"`
	// Unverified reports whether the node has yet to check that the log has the symbol's latest orders.
	Unverified bool `json:"unverified,omitempty"`
}

// Evidence is what a node knows about the protection of a symbol's positions.
type Evidence struct {
	Now exchange.Micros // of the exchange's clock
	// Checked reports whether the latest Report is fresh. Findings are its lasting ones.
	Checked  bool
	Findings []Finding
	// Failed reports whether a reading of this node has failed since that Report.
	Failed bool
	// Unpriced reports whether it has no price for the symbol, although one is needed.
	Unpriced bool
	// Liquidation is that of the latest Report, or nil.
	Liquidation *Liquidation
	// Watch is that of the symbol's owner.
	Watch
	// Assigned is when the symbol got its owner, by the leader's clock.
	Assigned exchange.Micros
}

// newOwner reports whether the answers of the owner's traders may still be on their way to this node.
func (e *Evidence) newOwner() bool { return max(e.Now-e.Assigned, e.Assigned-e.Now) < answerFor }

// Against returns the lasting finding about a position, or nil. The cause of an exit that has failed comes before the exit.
func (e *Evidence) Against(p *strategy.Position) *Finding {
	for _, kind := range [...]Kind{Coins, Orders, Positions, Exits} {
		if i := slices.IndexFunc(e.Findings, func(f Finding) bool { return f.Kind == kind && f.Concerns(p) }); i >= 0 {
			return &e.Findings[i]
		}
	}
	return nil
}

// Confirm returns the protection that the books claim for a position if there is evidence for it and none against it, and
// otherwise why the position is unprotected.
func (e *Evidence) Confirm(p *strategy.Position, claimed strategy.Protection) strategy.Protection {
	if e.Now > claimed.Until+answerFor { // the exchange cannot be asked, so nobody knows when the wait ends
		claimed.Until = 0
	}
	if claimed.State == strategy.NoStopLoss || claimed.State == strategy.Unprotected {
		return claimed
	}
	young, against := e.Now-p.Since < answerFor, e.Against(p)
	unprotected := strategy.Protection{State: strategy.Unprotected}
	switch {
	case e.Halted != "":
		unprotected.Reason = e.Halted
	case against != nil:
		unprotected.Reason = against.Reason
	case !e.Checked && (e.Failed || !young):
		unprotected.Reason = "no node has been able to read the exchange lately"
	case young:
		return claimed
	case e.Unpriced:
		unprotected.Reason = "no trades arrive, and the price cannot be read"
	case claimed.State != strategy.ProtectedByExchange && !e.newOwner() && e.Now-e.Answered[p.Book] >= answerFor:
		unprotected.Reason = "no trader watches the price"
	default:
		return claimed
	}
	return unprotected
}
