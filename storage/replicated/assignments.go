package replicated

import (
	"cmp"
	"context"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// Assignment names the node that runs a symbol.
type Assignment struct {
	Symbol      string          `json:"symbol"`
	Node        string          `json:"node"`  // empty: nobody
	Incarnation int64           `json:"run"`   // incarnation of the node: a new one begins with each start of its process
	Epoch       int64           `json:"epoch"` // fencing token, above 0
	Since       exchange.Micros `json:"since"`
	Next        string          `json:"next,omitempty"` // node that takes the symbol over next; empty: none
}

// assignChange replaces assignments. Each is a compare-and-set. It takes effect if Epoch is the
// stored epoch plus one (the stored epoch is 0 if there is no assignment), or, to change only
// Next, if Epoch, Node and Incarnation equal the stored ones. Otherwise it is skipped without an
// error. Result.Applied is the number that took effect.
type assignChange []Assignment

func (l assignChange) validate() error {
	for _, a := range l {
		err := cmp.Or(validSymbol(a.Symbol), validNode("node", a.Node, true), validNode("next", a.Next, true),
			validNumber("run", a.Incarnation, 0), validNumber("epoch", a.Epoch, 1), validNumber("since", int64(a.Since), 0))
		if err != nil {
			return fmt.Errorf("assignment of %s: %w", a.Symbol, err)
		}
	}
	return nil
}

func (l assignChange) scope() Scope {
	symbols := make([]string, len(l))
	for i, a := range l {
		symbols[i] = a.Symbol
	}
	return Scope{Symbols: symbols}
}

func (l assignChange) apply(ctx context.Context, tx sqlite.Tx) (r Result, err error) {
	for _, a := range l {
		stored, err := storedAssignment(ctx, tx, a.Symbol)
		if err != nil {
			return r, err
		}
		switch {
		case a.Epoch-1 == stored.Epoch:
		case a.Epoch == stored.Epoch && a.Node == stored.Node && a.Incarnation == stored.Incarnation:
			a.Since = stored.Since
		default:
			continue
		}
		_, err = tx.Exec(ctx, "INSERT OR REPLACE INTO assignments (symbol, node, run, epoch, since_time, next) VALUES (?, ?, ?, ?, ?, ?)",
			a.Symbol, a.Node, a.Incarnation, a.Epoch, int64(a.Since), a.Next)
		if err != nil {
			return r, fmt.Errorf("assign %s: %w", a.Symbol, err)
		}
		r.Applied++
	}
	return r, nil
}

// storedAssignment returns the assignment of symbol, or one with epoch 0 if there is none.
func storedAssignment(ctx context.Context, tx sqlite.Tx, symbol string) (Assignment, error) {
	a, err := scanAssignment(tx.Row(ctx, selectAssignments+" WHERE symbol = ?", symbol))
	if sqlite.IsNoRows(err) {
		return Assignment{}, nil
	}
	return a, err
}

const selectAssignments = "SELECT symbol, node, run, epoch, since_time, next FROM assignments"

func scanAssignment(row sqlite.Scanner) (a Assignment, err error) {
	err = row.Scan(&a.Symbol, &a.Node, &a.Incarnation, &a.Epoch, &a.Since, &a.Next)
	return a, err
}
