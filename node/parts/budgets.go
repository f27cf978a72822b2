package parts

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/node/trading"
	"hedgehog/storage/replicated"
	"hedgehog/strategy/builtin/manual"
	"hedgehog/strategy/trader"
)

// PresentBudgets returns api.Settings.PresentBudgets. The settings may be the result of a change that is not committed.
func PresentBudgets(ctx context.Context, db *replicated.DB, s replicated.Settings) (map[string]decimal.Decimal, error) {
	var budgets map[string]decimal.Decimal
	for _, book := range s.Books {
		if book.Basket || book.Strategy == manual.Name {
			continue
		}
		present, err := db.PresentBudget(ctx, s.Symbol, book)
		if err != nil {
			return nil, err
		}
		if present.Equal(book.Budget) {
			continue
		}
		if budgets == nil {
			budgets = make(map[string]decimal.Decimal)
		}
		budgets[book.Book] = present
	}
	return budgets, nil
}

// blockerFailures returns the latest blocker of each purpose and reason. A budget that is used up has a purpose of its own.
func blockerFailures(s *trading.Status) (failures []api.Failure) {
	book := s.Book
	if s.UsedUp {
		failures = append(failures, api.Failure{Book: book, Purpose: api.BudgetUsedUp, Text: trader.ErrUsedUp.Error()})
	}
	blockers := slices.DeleteFunc(slices.Clone(s.Blockers), func(b trader.Blocker) bool { return errors.Is(b.Err, trader.ErrUsedUp) })
	for _, b := range blockers.Distinct() {
		failure := api.Failure{Book: book, Purpose: b.Purpose.String(), Text: b.Text(), Cause: causeOf(book, b)}
		failure.Reason = cmp.Or(string(failure.Cause), b.Reason())
		failures = append(failures, failure)
	}
	return failures
}
