package replicated

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/sqlite"
)

const (
	maxProblems        = 100
	maxProblem         = 1000 // bytes
	reconciledDocument = "reconciled"
)

// Reconciliation is the result of a comparison of the books with the account. In a command it replaces the
// stored one.
type Reconciliation struct {
	Time exchange.Micros `json:"time"`
	// Outside is what the account had of each asset beside what the books hold and have earned.
	Outside map[string]decimal.Decimal `json:"outside,omitempty"`
	// Problems are the differences that a node of release 520b5db or earlier has found, a sentence each. Later ones
	// store none, and do not show them.
	Problems []string `json:"problems,omitempty"`
}

func (r *Reconciliation) validate() error {
	if len(r.Problems) > maxProblems {
		return invalid("number of problems", len(r.Problems), fmt.Sprint("at most ", maxProblems))
	}
	for _, text := range r.Problems {
		if len(text) > maxProblem {
			return invalid("problem", fmt.Sprintf("%.40q", text), fmt.Sprint("at most ", maxProblem, " bytes"))
		}
	}
	for _, asset := range slices.Sorted(maps.Keys(r.Outside)) {
		if err := cmp.Or(validText("asset", asset), validAmounts(amount{"outside of " + asset, r.Outside[asset]})); err != nil {
			return err
		}
	}
	return validNumber("time", int64(r.Time), 1)
}

func (r *Reconciliation) scope() Scope { return Scope{} }

func (r *Reconciliation) apply(ctx context.Context, tx sqlite.Tx) (Result, error) {
	return Result{Applied: 1}, putDocument(ctx, tx, reconciledDocument, r)
}

// correctReconciled adds amounts to the stored Reconciliation.Outside, so that the next one does not take them for transfers.
func correctReconciled(ctx context.Context, tx sqlite.Tx, amounts map[string]decimal.Decimal) error {
	r, exists, err := document[Reconciliation](ctx, tx, reconciledDocument)
	if !exists {
		return err
	}
	for asset, outside := range r.Outside {
		r.Outside[asset] = outside.Add(amounts[asset])
	}
	return putDocument(ctx, tx, reconciledDocument, r)
}
