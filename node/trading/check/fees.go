package check

import (
	"context"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy/audit"
)

// earlierFees is the total that the books had paid in an asset before a time.
type earlierFees struct {
	before exchange.Micros
	total  decimal.Decimal
}

// readFees sets r.Fees for the assets of which the account has less than the books.
func (c *Checker) readFees(ctx context.Context, r *audit.Reading) error {
	state, err := c.db.Replicated.RiskState(ctx)
	if err != nil {
		return err
	}
	totals := make(map[string]decimal.Decimal)
	for _, a := range state.Assets {
		for asset, paid := range a.Fees {
			totals[asset] = totals[asset].Add(paid)
		}
	}
	r.Fees = make(map[string]decimal.Decimal)
	for asset, total := range totals {
		if since := r.HeldSince(asset); since != 0 && r.Account.Total(asset).LessThan(r.HeldBefore[asset]) {
			if r.Fees[asset], err = c.feesSince(ctx, asset, since, total); err != nil {
				return err
			}
		}
	}
	return nil
}

// feesSince returns the part of the total fees in an asset that is from positions which were open at a time or later. These
// can be thousands, so it reads them only when the time changes.
func (c *Checker) feesSince(ctx context.Context, asset string, since exchange.Micros, total decimal.Decimal) (decimal.Decimal, error) {
	cached, _ := c.earlierFees.Load(asset)
	if earlier, ok := cached.(earlierFees); ok && earlier.before == since {
		return total.Sub(earlier.total), nil
	}
	paid, err := c.db.Replicated.FeesSince(ctx, asset, since)
	if err != nil {
		return decimal.Zero, err
	}
	c.earlierFees.Store(asset, earlierFees{since, total.Sub(paid)})
	return paid, nil
}
