package binance

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"

	"hedgehog/exchange"
)

// Commission returns the account's commission rates for a symbol.
func (c *Client) Commission(ctx context.Context, symbol string) (exchange.Commission, error) {
	if !exchange.ValidSymbolName(symbol) {
		return exchange.Commission{}, fmt.Errorf("commission: %w: %q", exchange.ErrUnknownSymbol, symbol)
	}
	r := signedRead("/api/v3/account/commission", url.Values{"symbol": {symbol}}, cost{weight: 20})
	commission, err := fetch(ctx, c.core, r, func(body []byte) (exchange.Commission, error) { return decodeCommission(body, symbol) })
	if err != nil {
		return exchange.Commission{}, fmt.Errorf("commission of %s: %w", symbol, err)
	}
	return commission, nil
}

type ratesResponse struct {
	Maker  amount `json:"maker"`
	Taker  amount `json:"taker"`
	Buyer  amount `json:"buyer"`
	Seller amount `json:"seller"`
}

func (r ratesResponse) rates() exchange.CommissionRates {
	return exchange.CommissionRates{Maker: r.Maker.Decimal, Taker: r.Taker.Decimal, Buyer: r.Buyer.Decimal, Seller: r.Seller.Decimal}
}

func decodeCommission(body []byte, symbol string) (exchange.Commission, error) {
	var a struct {
		Symbol   string         `json:"symbol"`
		Standard *ratesResponse `json:"standardCommission"`
		Special  ratesResponse  `json:"specialCommission"`
		Tax      ratesResponse  `json:"taxCommission"`
		Discount struct {
			EnabledForAccount bool   `json:"enabledForAccount"`
			EnabledForSymbol  bool   `json:"enabledForSymbol"`
			Asset             string `json:"discountAsset"`
			Factor            amount `json:"discount"`
		} `json:"discount"`
	}
	if err := json.Unmarshal(body, &a); err != nil {
		return exchange.Commission{}, err
	}
	if a.Symbol != symbol || a.Standard == nil {
		return exchange.Commission{}, fmt.Errorf("symbol %.50q, standardCommission present %t: want %s with standardCommission", a.Symbol, a.Standard != nil, symbol)
	}
	c := exchange.Commission{Symbol: a.Symbol, Standard: a.Standard.rates(), Special: a.Special.rates(), Tax: a.Tax.rates()}
	if a.Discount.EnabledForAccount && a.Discount.EnabledForSymbol {
		c.DiscountAsset, c.DiscountFactor = a.Discount.Asset, a.Discount.Factor.Decimal
	}
	return c, c.Validate()
}
