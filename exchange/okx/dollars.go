package okx

import (
	"context"
	"slices"
	"time"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/okx/wire"
)

// OKX limits the value of orders in US dollars, and Hedgehog needs the limits in the quote asset.

// stablecoins are the quote assets that are worth a dollar.
var stablecoins = []string{"USDT", "USDC", "USD", "USDG"}

var (
	// stableRate is the rate of stablecoins. It leaves room for their deviation, and for a price that rises while an order is sent.
	stableRate = decimal.New(102, -2)
	// unknownRate is assumed without a price. No currency at OKX is worth as much. For a coin that is worth more, the limit is then
	// too high, and traders learn it from rejected orders.
	unknownRate = decimal.New(15, -1)
	// Another asset's rate is its price times rateMargin. It stays while it is between minMargin and maxMargin times the
	// price, since each change of a symbol's rules is an event.
	minMargin, rateMargin, maxMargin = decimal.New(104, -2), decimal.New(110, -2), decimal.New(120, -2)
)

// ratesTimeout is how long the exchange info waits for prices.
const ratesTimeout = 3 * time.Second

// updateRates reads the prices of the quote assets that need a rate. If that fails, the former rates stay.
func (c *Client) updateRates(ctx context.Context, instruments []instrument) {
	needsRate := func(in instrument) bool { return !slices.Contains(stablecoins, in.QuoteAsset) }
	if !slices.ContainsFunc(instruments, needsRate) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, ratesTimeout)
	defer cancel()
	prices, err := c.pricesOf(ctx, wire.Spot)
	if err != nil {
		c.log.Warn("prices of quote assets not read, estimating the limits of orders", "error", err)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, in := range instruments {
		price, rate := dollarPrice(prices, in.QuoteAsset), c.rates[in.QuoteAsset]
		if price.IsPositive() && (rate.LessThan(price.Mul(minMargin)) || rate.GreaterThan(price.Mul(maxMargin))) {
			c.rates[in.QuoteAsset] = price.Mul(rateMargin)
		}
	}
}

// dollarPrice returns the price of an asset in a stablecoin, or 0 if prices has none.
func dollarPrice(prices map[string]decimal.Decimal, asset string) decimal.Decimal {
	for _, coin := range stablecoins {
		if price, ok := prices[asset+"-"+coin]; ok {
			return price
		}
		if price, ok := prices[coin+"-"+asset]; ok {
			return decimal.New(1, 0).Div(price)
		}
	}
	return decimal.Zero
}

// fromDollars returns an amount of an asset that is worth somewhat less than the dollars, in three significant digits. The
// caller holds c.mu.
func (c *Client) fromDollars(dollars decimal.Decimal, asset string) decimal.Decimal {
	rate, known := c.rates[asset]
	switch {
	case slices.Contains(stablecoins, asset):
		rate = stableRate
	case !known:
		rate = unknownRate
	}
	amount := dollars.DivRound(rate, 8)
	return amount.RoundFloor(3 - int32(amount.NumDigits()) - amount.Exponent())
}

// minValue returns the smallest value of an order in an asset. OKX does not publish it; users report a dollar. The result is
// worth at least that, in two significant digits. It is 0 without a rate, since a guess could make a whole position too small
// to sell. The caller holds c.mu.
func (c *Client) minValue(asset string) decimal.Decimal {
	if slices.Contains(stablecoins, asset) {
		return decimal.New(1, 0)
	}
	rate, known := c.rates[asset]
	if !known {
		return decimal.Zero
	}
	amount := maxMargin.Div(rate)
	return amount.RoundCeil(2 - int32(amount.NumDigits()) - amount.Exponent())
}
