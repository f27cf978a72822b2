package binance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

// LowestSale implements exchange.Client. Few symbols have a rule for the price range.
func (c *Client) LowestSale(ctx context.Context, symbol string) (decimal.Decimal, error) {
	down, err := fetchOptional(ctx, c, "/api/v3/executionRules", symbol, decodePriceRange)
	if err != nil || down.IsZero() {
		return decimal.Zero, err
	}
	reference, err := fetchOptional(ctx, c, "/api/v3/referencePrice", symbol, decodeReferencePrice)
	return reference.Mul(down), err
}

// fetchOptional reads an amount of a symbol. It returns 0 if the exchange does not have it.
func fetchOptional(ctx context.Context, c *Client, path, symbol string, decode func([]byte) (decimal.Decimal, error)) (decimal.Decimal, error) {
	if !exchange.ValidSymbolName(symbol) {
		return decimal.Zero, fmt.Errorf("price range: %w: %q", exchange.ErrUnknownSymbol, symbol)
	}
	r := request{method: http.MethodGet, path: path, params: url.Values{"symbol": {symbol}}, cost: cost{weight: 2}}
	value, err := fetch(ctx, c.core, r, decode)
	var rejected *wire.Error
	if errors.As(err, &rejected) && (rejected.Status == http.StatusNotFound || rejected.Code == wire.CodeNoReferencePrice) {
		return decimal.Zero, nil
	}
	if err != nil {
		return decimal.Zero, fmt.Errorf("price range of %s: %w", symbol, err)
	}
	return value, nil
}

// decodePriceRange returns the multiple of the reference price below which no sell order is executed; 0: none.
func decodePriceRange(body []byte) (decimal.Decimal, error) {
	var a struct {
		Symbols []struct {
			Rules []struct {
				Type    string `json:"ruleType"`
				AskDown amount `json:"askLimitMultDown"`
			} `json:"rules"`
		} `json:"symbolRules"`
	}
	if err := json.Unmarshal(body, &a); err != nil {
		return decimal.Zero, err
	}
	for _, s := range a.Symbols {
		for _, r := range s.Rules {
			if r.Type != "PRICE_RANGE" {
				continue
			}
			if r.AskDown.IsNegative() {
				return decimal.Zero, fmt.Errorf("askLimitMultDown %s: want 0 or more", r.AskDown)
			}
			return r.AskDown.Decimal, nil
		}
	}
	return decimal.Zero, nil
}

func decodeReferencePrice(body []byte) (decimal.Decimal, error) {
	var a struct {
		Price *amount `json:"referencePrice"` // null while there is none
	}
	if err := json.Unmarshal(body, &a); err != nil || a.Price == nil {
		return decimal.Zero, err
	}
	if a.Price.IsNegative() {
		return decimal.Zero, fmt.Errorf("referencePrice %s: want 0 or more", a.Price)
	}
	return a.Price.Decimal, nil
}
