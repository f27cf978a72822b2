package series

import (
	"slices"

	"hedgehog/strategy"
)

// The rules of a large script are long chains of And and Or, most of which are false for a whole block. A chain is computed as
// one node from all its terms. Their order does not change the result, also where some are undefined.

// never has the values of all conditions that are false for a whole block. It is read-only.
var never [strategy.BlockLength + whole]float64

// terms returns the conditions that an And or an Or combines. It includes the terms of inner nodes with the same operator, unless
// other nodes need those too.
func (e *Evaluator) terms(node Ref) []Ref {
	s, nodes := &e.nodes[node], e.graph.Nodes
	if s.terms != nil {
		return s.terms
	}
	s.terms = slices.Clone(nodes[node].args())
	for at := 0; at < len(s.terms); {
		if inner := &nodes[s.terms[at]]; inner.Op == nodes[node].Op && e.nodes[s.terms[at]].uses == 1 {
			s.terms = append(s.terms, inner.Args[1])
			s.terms[at] = inner.Args[0]
		} else {
			at++
		}
	}
	return s.terms
}

// and returns the latest n values of an And. It stops at the term that leaves no candle, and begins with that one the next time.
func (e *Evaluator) and(node Ref, n int) (values []float64) {
	terms := e.terms(node)
	for at, term := range terms {
		if next := e.latest(term, n); at == 0 || isNever(next) {
			values = next
		} else {
			to := e.nodes[node].own(n)
			And.Apply(to, values, next, nil)
			values = to
		}
		if isNever(values) || !slices.ContainsFunc(values, func(v float64) bool { return v != 0 }) {
			copy(terms[1:], terms[:at])
			terms[0] = term
			return never[:n]
		}
	}
	return values
}

// or returns the latest n values of an Or.
func (e *Evaluator) or(node Ref, n int) []float64 {
	values := never[:n]
	for _, term := range e.terms(node) {
		if next := e.latest(term, n); !isNever(next) {
			to := e.nodes[node].own(n)
			Or.Apply(to, values, next, nil)
			values = to
		}
	}
	return values
}

// isNever reports whether values are empty or a part of never.
func isNever(values []float64) bool { return len(values) == 0 || &values[0] == &never[0] }
