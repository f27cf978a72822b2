package okx

import (
	"context"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
)

// Prices implements exchange.Exchange. It leaves out invalid entries: exits in other symbols can depend on the answer.
func (c *Client) Prices(ctx context.Context) (map[string]decimal.Decimal, error) {
	tickers, err := fetch(ctx, c, getTickers, inSpot(""), asIs[wire.Ticker])
	if err != nil {
		return nil, fmt.Errorf("prices: %w", err)
	}
	prices := make(map[string]decimal.Decimal, len(tickers))
	for _, t := range tickers {
		if price, err := exchange.ParseAmount(t.Last); err == nil && price.IsPositive() && exchange.ValidSymbolName(t.InstID) {
			prices[t.InstID] = price
		}
	}
	return prices, nil
}
