package paper

import (
	"context"
	"fmt"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

// maxLimitWait is the longest time that a buy order waits for the order limit. That of a day takes longer.
const maxLimitWait = time.Minute

// DelaysPurchase implements exchange.Client.
func (c *Client) DelaysPurchase(_ string, ahead, elsewhere int) bool {
	return c.engine.OrderDelay(account, int(c.passed.Load())+ahead+elsewhere+1, link.BuyPercent) > 0
}

// awaitLimit waits until n orders like o leave the part of the order limit that is reserved for sell orders, as the clients of
// real exchanges do. It fails at once if that would take until the order's deadline. The caller calls done when the engine
// has counted or refused the orders. For a perpetual, entries count as buy orders and exits as sell orders.
func (c *Client) awaitLimit(ctx context.Context, o exchange.OrderRequest, n int) (done func(), err error) {
	if opens := o.Side == exchange.Buy || o.Leverage > 0; !opens || o.ReduceOnly {
		return func() {}, nil
	}
	err = c.buys.Wait(ctx, link.Claim{
		Order: true,
		Take: func() time.Duration {
			delay := c.engine.OrderDelay(account, int(c.passed.Load())+n, link.BuyPercent)
			if delay == 0 {
				c.passed.Add(int64(n))
			}
			return delay
		},
		Refuse: func(delay time.Duration) error {
			until := c.now().Add(delay)
			if delay <= maxLimitWait && (o.Deadline == 0 || until.Before(o.Deadline.Time())) {
				return nil
			}
			return fmt.Errorf("%w until %s: sell orders go first", exchange.ErrRateLimited, until.UTC().Format(time.RFC3339))
		},
	})
	return func() {
		c.passed.Add(-int64(n))
		c.buys.Retry()
	}, err
}
