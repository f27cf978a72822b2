package okx

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
)

// Prices implements exchange.Exchange. It leaves out invalid entries: exits in other symbols can depend on the answer.
func (c *Client) Prices(ctx context.Context) (map[string]decimal.Decimal, error) {
	prices, err := c.pricesOf(ctx, wire.Spot)
	swaps := c.knownSwaps()
	if err != nil || len(swaps) == 0 {
		return prices, err
	}
	ctx, cancel := context.WithTimeout(ctx, swapPricesTimeout)
	defer cancel()
	more, err := c.swapPrices(ctx)
	if err != nil {
		c.log.Debug("prices of perpetuals not read", "error", err)
	}
	maps.Copy(prices, more)
	return prices, nil
}

// swapPrices returns the prices of the known perpetuals. With an error, it returns those that it has read.
func (c *Client) swapPrices(ctx context.Context) (map[string]decimal.Decimal, error) {
	swaps := c.knownSwaps()
	types := slices.DeleteFunc(slices.Clone(perpetualTypes), func(instType string) bool { return len(ofType(swaps, instType)) == 0 })
	lists, errs := exchange.Parallel(types, func(instType string) (map[string]decimal.Decimal, error) { return c.pricesOf(ctx, instType) })
	prices := map[string]decimal.Decimal{}
	for _, more := range lists {
		for name, price := range more {
			if _, listed := swaps[name]; listed {
				prices[name] = price
			}
		}
	}
	return prices, cmp.Or(errs...)
}

func (c *Client) pricesOf(ctx context.Context, instType string) (map[string]decimal.Decimal, error) {
	tickers, err := fetch(ctx, c, getTickers, url.Values{"instType": {instType}}, asIs[wire.Ticker])
	if err != nil {
		return nil, fmt.Errorf("prices: %w", err)
	}
	prices := make(map[string]decimal.Decimal, len(tickers))
	for _, t := range tickers {
		name := c.symbolOf(t.InstID)
		if price, err := exchange.ParseAmount(t.Last); err == nil && price.IsPositive() && exchange.ValidSymbolName(name) {
			prices[name] = price
		}
	}
	return prices, nil
}
