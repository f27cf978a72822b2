package strategy

import (
	"fmt"

	"hedgehog/exchange"
)

// Conditions are what the state of the cluster means for a book. Unlike its Settings, they are not chosen by a user and
// not stored with the book. The zero value restricts nothing.
type Conditions struct {
	// Halt is the level of the cluster's emergency stop. It is also HaltBuying after a limit of losses was reached.
	Halt HaltLevel
	// BasketFull reports whether the book's basket has no place for another symbol.
	BasketFull bool
	// MixedVersions reports whether nodes of a release without exits in stopped books may be members. They must be able
	// to read the book's steps.
	MixedVersions bool
	// PlainScripts reports whether nodes of a release may be members whose scripts have neither series nor exits of their
	// own. They could not take over a book that uses these.
	PlainScripts bool
	// NoRenewal reports whether nodes of a release may be members that cannot read renewed positions.
	NoRenewal bool
}

// Allow returns an error if some node lacks the script feature that needs names; see Definition.Needs.
func (c Conditions) Allow(needs string) error {
	if !c.PlainScripts || needs == "" {
		return nil
	}
	return fmt.Errorf("the script uses %s, which release 0.4 does not have: upgrade all nodes first, with 'hedgehog cluster upgrade'", needs)
}

// AllowStrategy calls Allow for each feature that a strategy uses. Parameters that are not given have their defaults.
func (c Conditions) AllowStrategy(d *Definition, given Params) error {
	if !c.PlainScripts || d.Needs == nil { // Needs runs the script
		return nil
	}
	if params, err := d.Complete(given); err == nil && d.Series != nil { // the caller reports invalid ones
		for _, s := range d.Series(params) {
			if exchange.BaseMinutes(s.Minutes) != s.Minutes {
				return c.Allow("candles of " + TimeframeName(s.Minutes))
			}
		}
	}
	return c.Allow(d.Needs())
}
