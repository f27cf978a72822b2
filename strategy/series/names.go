package series

import (
	"errors"
	"slices"

	"hedgehog/exchange"
)

// Name is a named part of an entry or an exit.
type Name struct {
	Text      string
	Condition Ref
}

// Entered returns the condition that the open position's entry has a name.
func (b *Builder) Entered(name string) Ref {
	return b.add(Node{Op: positionEntered, Function: name, Condition: true, Position: true})
}

// CheckNames fails if Entered was called with a name that no entry has. A misspelt name would keep an exit from ever selling.
func (b *Builder) CheckNames() {
	for at := range b.Nodes {
		if n := &b.Nodes[at]; n.Op == positionEntered && !b.hasEntry(n.Function) && !b.Short.hasEntry(n.Function) {
			b.fail("position.entered: no entry has the name %q: write entry = {%[1]q: condition}, with False if it no longer buys", n.Function)
		}
	}
}

func (r *Results) hasEntry(name string) bool {
	return slices.ContainsFunc(r.EntryNames, func(n Name) bool { return n.Text == name })
}

// firstName returns the first name whose condition holds, or "".
func (r *Rules) firstName(names []Name, now exchange.Micros) string {
	for _, n := range names {
		if r.values.At(n.Condition, now) == 1 {
			return n.Text
		}
	}
	return ""
}

var errUnknownEntry = errors.New("the open position has none of this script's entry names, so position.entered is false for it: " +
	"wait for a stop or another exit, or use 'hedgehog position close'")

// has reports whether a node has one of the operators.
func (g *Graph) has(ops ...Op) bool {
	for at := range g.Nodes {
		if slices.Contains(ops, g.Nodes[at].Op) {
			return true
		}
	}
	return false
}
