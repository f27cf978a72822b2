package api

import (
	"cmp"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/strategy/portfolio"
)

// LacksPrevious reports whether a message has a position, as a chart's strategy sends it, but not the one before its order.
func (s *Signal) LacksPrevious() bool { return s.named != "" && s.Previous == "" }

// link makes a resolved signal a link if its message has the directions before and after one order.
func (s *Signal) link(r *portfolio.Signal) error {
	l := portfolio.Link{From: s.Previous, To: cmp.Or(s.direction(), s.named)}
	isPartOfExit := r.Symbol != "" && l.From != l.To
	if l.From == "" || l.To == "" || r.Whole || isPartOfExit || r.Closes != "" && r.Closes != l.From {
		return nil
	}
	symbol := r.Symbols()[0]
	if w := r.Weights[symbol]; l.From != l.To && (r.Side == exchange.Sell && w.IsPositive() || r.Side == exchange.Buy && w.IsNegative()) {
		return fmt.Errorf("the order that the message names cannot lead from %s to %s: correct the action or the positions", l.From, l.To)
	}
	if l.From == l.To && (s.Weight == nil || s.Weight.IsZero()) { // only a weight of its own resizes the position
		r.Symbol, r.Weights = symbol, nil
	}
	if l.From != l.To || r.Symbol != "" { // the link says more than the order
		r.Side, r.Adds = "", false
	}
	r.Link, r.Closes = l, ""
	return nil
}
