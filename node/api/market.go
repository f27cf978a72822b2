package api

import (
	"context"
	"net/url"
	"slices"
	"strconv"

	"hedgehog/data/backtest/chart"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Queries of what a node requests from the exchange.
type (
	// ExchangeCandlesQuery selects the newest candles of a symbol: GET /exchange/candles.
	ExchangeCandlesQuery struct {
		Symbol string `query:"symbol" needed:"true"` // name of the symbol, such as XRPUSDT
		// Length of the candles in minutes.
		Minutes int `query:"minutes" default:"1" minimum:"1" maximum:"1440" enum:"1,5,15,60,240,1440"`
		// Maximum number of candles.
		Limit int `query:"limit" default:"100" minimum:"1" maximum:"2000"`
		// Only candles that start before this time, and no more than the exchange sends at once.
		BeforeUS exchange.Micros `query:"before_us" default:"0" minimum:"0" maximum:"4611686018427387904"`
	}
	// RatesQuery is that of GET /exchange/rates.
	RatesQuery struct {
		Currency string `query:"currency" needed:"true"` // the asset to convert to, such as USDT
		// Return the prices of all assets, not only of those with profits or commissions.
		All bool `query:"all"`
	}
	// IndicatorsQuery is that of GET /indicators.
	IndicatorsQuery struct {
		Symbol string `query:"symbol" needed:"true"` // name of the symbol, such as XRPUSDT
		// Maximum number of candles. The newest are returned.
		Limit int `query:"limit" default:"300" minimum:"1" maximum:"1000"`
	}
)

// Rates converts the assets in which profits were made and commissions were paid to one currency: GET /exchange/rates.
type Rates struct {
	Currency string `json:"currency"`
	// Price of each asset in the currency: that of their symbol, or through a third asset if they have none. An asset is
	// missing if the exchange has no such symbols, or no prices for them.
	Prices map[string]decimal.Decimal `json:"prices"`
	// The currencies to choose from, sorted: the quote assets of the exchange, and BTC if it is listed.
	Currencies []string `json:"currencies"`
}

// TotalCurrency returns the default currency of a total of the assets, which must not be empty.
func TotalCurrency(assets []string) string {
	if slices.Contains(assets, "USDT") {
		return "USDT"
	}
	return slices.Min(assets)
}

// Total converts amounts by asset and adds them up. known is false if a price is missing.
func (r Rates) Total(amounts map[string]decimal.Decimal) (total decimal.Decimal, known bool) {
	for asset, amount := range amounts {
		price, priced := r.Prices[asset]
		if !priced {
			return decimal.Zero, false
		}
		total = total.Add(amount.Mul(price))
	}
	return total, true
}

// Ticker has the price of a symbol and its last 24 hours: GET /exchange/tickers.
type Ticker struct {
	Symbol string `json:"symbol"`
	// Price of the latest trade, some seconds ago. Missing if it is not known.
	Price decimal.Decimal `json:"price,omitzero"`
	// Missing until the node has the candles. Each request gets those of up to 20 more symbols.
	Day *TickerDay `json:"day,omitempty"`
}

// TickerDay describes the last 24 hours of a symbol, to a quarter of an hour.
type TickerDay struct {
	Open   decimal.Decimal `json:"open"`   // the price at their beginning
	Change decimal.Decimal `json:"change"` // since then, as a fraction of open
	High   decimal.Decimal `json:"high"`
	Low    decimal.Decimal `json:"low"`
	Volume decimal.Decimal `json:"volume"` // in the base asset
	// Up to 49 prices, half an hour apart, from open to the latest price.
	Sparkline []float64 `json:"sparkline"`
}

// BookIndicators has the indicators of a book's strategy for the latest closed candles: GET /indicators. They are computed
// from the exchange's candles, as if the book had no position.
type BookIndicators struct {
	Book string `json:"book"`
	// Start of the candle with the first values. That with the index i starts i times its length later.
	FromUS     exchange.Micros   `json:"from_us"`
	Minutes    int               `json:"minutes"`         // length of the strategy's candles
	Indicators []chart.Indicator `json:"indicators"`      // the first eight
	Error      string            `json:"error,omitempty"` // why there are none
}

// ExchangeCandles returns the newest candles that the exchange has, oldest first. The last one is not closed.
func (c *Client) ExchangeCandles(ctx context.Context, symbol string, minutes, limit int) ([]exchange.Candle, error) {
	query := url.Values{"symbol": {symbol}, "minutes": {strconv.Itoa(minutes)}, "limit": {strconv.Itoa(limit)}}
	return get[[]exchange.Candle](ctx, c, "/exchange/candles", query)
}

// Tickers returns the prices of the symbols that are active or have a book, sorted by symbol.
func (c *Client) Tickers(ctx context.Context) ([]Ticker, error) {
	return get[[]Ticker](ctx, c, "/exchange/tickers", nil)
}

// Rates returns the prices of the account's quote assets in a currency.
func (c *Client) Rates(ctx context.Context, currency string) (Rates, error) {
	return get[Rates](ctx, c, "/exchange/rates", url.Values{"currency": {currency}})
}

// Indicators returns the indicators of those books of a symbol whose strategies use candles.
func (c *Client) Indicators(ctx context.Context, symbol string, limit int) ([]BookIndicators, error) {
	return get[[]BookIndicators](ctx, c, "/indicators", url.Values{"symbol": {symbol}, "limit": {strconv.Itoa(limit)}})
}
