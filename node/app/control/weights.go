package control

import (
	"context"
	"fmt"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/node/app/baskets"
	"hedgehog/node/app/service"
	"hedgehog/storage/replicated"
	"hedgehog/strategy/builtin/manual"
	"hedgehog/strategy/portfolio"
)

// resolveWeights returns the fields of a change that only a basket with weights has, with symbols in place of names.
func (bs *Baskets) resolveWeights(ctx context.Context, before *replicated.Basket, c *api.BasketChange) (*portfolio.Change, error) {
	// After that, all symbols have settings.
	if err := bs.symbols.Await(ctx, func() error { _, err := bs.symbols.All(); return err }); err != nil && before.Follow == nil {
		return nil, err
	}
	quote := before.Quote
	if c.Quote != nil {
		quote = *c.Quote
	}
	change, err := c.Resolve(baskets.Names(ctx, bs.db, bs.symbols, before, quote))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", service.ErrSettings, err)
	}
	return &change, nil
}

// checkWeights returns an error if a basket with weights could not trade its new symbols, or lacks the money for a new budget.
func (bs *Baskets) checkWeights(ctx context.Context, q *inquiry, before *replicated.BasketState, after *replicated.Basket) error {
	switch {
	case !bs.mayTrade && before.Follow == nil:
		return service.ErrNoAccount
	case after.Name() == manual.Name:
		return fmt.Errorf("%w: %s is reserved for manual orders: choose another name", service.ErrSettings, manual.Name)
	}
	for _, symbol := range after.Members {
		if before.Follow != nil && before.Follow.Members[symbol] != nil {
			continue
		}
		if err := bs.checkSymbol(ctx, q, symbol, "portfolio", after.Quote); err != nil {
			return err
		}
	}
	return bs.checkBudget(ctx, q, before, after)
}

// checkBudget returns an error if a new budget puts in much more than the account has left, or takes out more than the basket has.
func (bs *Baskets) checkBudget(ctx context.Context, q *inquiry, before *replicated.BasketState, after *replicated.Basket) error {
	budget := after.Settings.Budget
	deposit := budget
	if before.Follow != nil {
		deposit = budget.Sub(before.Settings.Budget)
		if err := baskets.CheckWithdrawal(before, deposit.Neg()); err != nil {
			return fmt.Errorf("%w: budget %s: %w", service.ErrSettings, budget, err)
		}
	}
	if deposit.Sign() <= 0 {
		return nil
	}
	left, _, known, err := q.unspent(ctx, after.Quote, deposit)
	if !known || !deposit.GreaterThan(left) {
		return err
	}
	missing := deposit.Sub(left)
	if before.Follow != nil { // its own cash may be missing too
		cash, _ := baskets.ValueOf(before)
		missing = missing.Add(decimal.Max(decimal.Zero, cash))
	}
	if !isSmallGap(missing, budget) {
		return fmt.Errorf("%w: budget %s puts in %s %s, and the account has only %s that are not invested: choose a lower --budget",
			service.ErrSettings, budget, deposit, after.Quote, left.Round(8))
	}
	if before.Follow != nil { // budgetWarnings covers a new portfolio, but takes the gains of an existing one for free money
		q.warn(fmt.Sprintf("The higher budget puts in %s %s, and the account has only %s that are not invested, so entries can be "+
			"cut or refused. Lower the budget, or deposit %[2]s.", deposit, after.Quote, human.RoundMoney(left)))
	}
	return nil
}
