package check

import (
	"context"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/audit"
)

// readWallets asks who has changed the wallets that have differed from the books for long. It leaves out those that it cannot read.
func (c *Checker) readWallets(ctx context.Context, r *audit.Reading) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	r.Account.UsedByOthers = make(map[string]bool)
	for asset, since := range c.Report().DueWallets(r) {
		if used, err := c.UsedByOthers(ctx, asset, since); err != nil {
			c.log.Debug("income not read", "asset", asset, "error", err)
		} else {
			r.Account.UsedByOthers[asset] = used
		}
	}
}

// UsedByOthers reports whether transfers or the user's own trades have changed a futures wallet since a time.
func (c *Checker) UsedByOthers(ctx context.Context, asset string, since exchange.Micros) (bool, error) {
	since -= since%exchange.Second + exchange.Second // the exchange cuts times down to the second, and clocks differ
	incomes, err := c.client.Incomes(ctx, since)
	if err != nil {
		return false, err
	}
	var positions []*strategy.Position
	for p, err := range c.db.Replicated.SelectPositions(ctx, "", "", since-exchange.Minute) {
		if err != nil {
			return false, err
		}
		positions = append(positions, p)
	}
	return audit.UsedByOthers(asset, incomes, positions), nil
}
