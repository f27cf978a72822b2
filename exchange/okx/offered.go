package okx

import (
	"context"
	"errors"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/okx/wire"
)

// offeredTimeout is how long the exchange info waits for the account's list of symbols.
const offeredTimeout = 10 * time.Second

// restrict sets the status of the symbols that the account may not trade. If its list cannot be read, the former one stays, and
// without one all symbols count as open: market data and trading must not depend on it.
func (c *Client) restrict(ctx context.Context, symbols []exchange.Symbol, read func(context.Context) (map[string]bool, error)) {
	limited, cancel := context.WithTimeout(ctx, offeredTimeout)
	defer cancel()
	offered, err := read(limited)
	if err == nil && len(offered) == 0 { // it would end all purchases
		err = getOffered.badResponse(errors.New("no instruments"))
	}
	if err != nil && ctx.Err() == nil {
		c.log.Warn("the account's list of symbols not read", "error", err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		c.offered = offered
	}
	for i := range symbols {
		if s := &symbols[i]; c.offered != nil && !c.offered[s.Name] && s.Status == exchange.StatusTrading {
			s.Status = exchange.StatusRestricted
		}
	}
}

// readOffered returns the instruments that the account may trade and pay in the quote asset of their name.
func (c *Client) readOffered(ctx context.Context) (map[string]bool, error) {
	listed, err := fetch(ctx, c, getOffered, inSpot(""), asIs[wire.Instrument])
	offered := make(map[string]bool, len(listed))
	for _, w := range listed {
		offered[w.InstID] = len(w.TradeQuoteCcys) == 0 || slices.Contains(w.TradeQuoteCcys, w.QuoteCcy)
	}
	return offered, err
}
