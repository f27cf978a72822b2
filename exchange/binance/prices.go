package binance

import (
	"context"
	"encoding/json"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Prices implements exchange.Exchange.
func (c *core) Prices(ctx context.Context) (map[string]decimal.Decimal, error) {
	prices, err := fetch(ctx, c, c.market.prices.get(nil), c.market.decodePrices)
	if err != nil {
		return nil, fmt.Errorf("prices: %w", err)
	}
	return prices, nil
}

// decodePrices leaves out invalid entries: exits in other symbols can depend on the answer.
func (m *market) decodePrices(body []byte) (map[string]decimal.Decimal, error) {
	var tickers []struct {
		Symbol string `json:"symbol"`
		Price  string `json:"price"`
	}
	if err := json.Unmarshal(body, &tickers); err != nil {
		return nil, err
	}
	prices := make(map[string]decimal.Decimal, len(tickers))
	for _, t := range tickers {
		if price, err := exchange.ParseAmount(t.Price); err == nil && price.IsPositive() && exchange.ValidSymbolName(t.Symbol) {
			prices[m.symbol(t.Symbol)] = price
		}
	}
	return prices, nil
}
