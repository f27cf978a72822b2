package sim

import (
	"fmt"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// symbolDefaults describes a symbol for which there is no exchange info.
type symbolDefaults struct {
	tickSize, step string
	start          string // initial price of a random walk
	lots           int64  // largest quantity of a trade in a random walk, in steps
}

// knownSymbols are well-known symbols with the tick and step sizes of the exchange and
// prices of the right magnitude.
var knownSymbols = map[string]symbolDefaults{
	"BTCUSDT":  {tickSize: "0.01", step: "0.00001", start: "60000", lots: 50_000},
	"ETHUSDT":  {tickSize: "0.01", step: "0.0001", start: "3000", lots: 50_000},
	"BNBUSDT":  {tickSize: "0.01", step: "0.001", start: "600", lots: 20_000},
	"XRPUSDT":  {tickSize: "0.0001", step: "0.1", start: "0.5", lots: 50_000},
	"ADAUSDT":  {tickSize: "0.0001", step: "0.1", start: "0.8", lots: 50_000},
	"SOLUSDT":  {tickSize: "0.01", step: "0.001", start: "150", lots: 50_000},
	"DOGEUSDT": {tickSize: "0.00001", step: "1", start: "0.2", lots: 20_000},
	"LTCUSDT":  {tickSize: "0.01", step: "0.001", start: "100", lots: 50_000},
	"XRPETH":   {tickSize: "0.00000001", step: "1", start: "0.0014", lots: 2_000},
	"ETHBTC":   {tickSize: "0.00001", step: "0.0001", start: "0.05", lots: 50_000},
	"BNBBTC":   {tickSize: "0.000001", step: "0.001", start: "0.01", lots: 20_000},
	// Its step is coarser than at the exchange, so that a random walk has quantities above 92 billion.
	"BABYDOGEUSDT": {tickSize: "0.000000000001", step: "10000000", start: "0.000000004321", lots: 100_000},
}

// defaultsOf returns the defaults of a well-known symbol, whose name may have OKX's dash. A perpetual shares them.
func defaultsOf(name string) (d symbolDefaults, known bool) {
	d, known = knownSymbols[strings.Replace(strings.TrimSuffix(name, exchange.PerpetualSuffix), "-", "", 1)]
	return d, known
}

// otherSymbols are the defaults of all other symbols.
var otherSymbols = symbolDefaults{tickSize: "0.0001", step: "0.1", lots: 10_000}

// minNotionals are the minimum values of an order, by quote asset.
var minNotionals = map[string]string{
	"FDUSD": "5", "TUSD": "5", "USDT": "5", "BUSD": "5", "USDC": "5", "USD": "5",
	"BTC": "0.0001", "ETH": "0.005", "BNB": "0.05", "EUR": "5", "TRY": "10",
}

// InfoFor returns an exchange info with the symbols and the current rate limits of the real
// exchange.
func InfoFor(symbols []exchange.Symbol) exchange.ExchangeInfo {
	return exchange.ExchangeInfo{
		RateLimits: []exchange.RateLimit{
			{Type: "REQUEST_WEIGHT", Interval: "MINUTE", IntervalNum: 1, Limit: 6000},
			{Type: "ORDERS", Interval: "SECOND", IntervalNum: 10, Limit: 100},
			{Type: "ORDERS", Interval: "DAY", IntervalNum: 1, Limit: 200_000},
			{Type: "RAW_REQUESTS", Interval: "MINUTE", IntervalNum: 5, Limit: 61_000},
		},
		Symbols: symbols,
	}
}

// SymbolFor returns the named symbol with built-in filters. If the symbol is not well known,
// they are defaults. The name must end with a known quote asset.
func SymbolFor(name string) (exchange.Symbol, error) {
	units, known := defaultsOf(name)
	if !known {
		units = otherSymbols
	}
	return newSymbol(name, decimal.RequireFromString(units.tickSize), decimal.RequireFromString(units.step))
}

// SymbolOfTrades returns the named symbol with built-in filters. If the symbol is not well known,
// the tick and step sizes are derived from its trades.
func SymbolOfTrades(name string, trades []exchange.Trade) (exchange.Symbol, error) {
	if _, known := defaultsOf(name); known || len(trades) == 0 {
		return SymbolFor(name)
	}
	var pricePlaces, quantityPlaces int32
	for _, t := range trades {
		pricePlaces, quantityPlaces = max(pricePlaces, t.Price.Places()), max(quantityPlaces, t.Quantity.Places())
	}
	return newSymbol(name, decimal.New(1, -pricePlaces), decimal.New(1, -quantityPlaces))
}

func newSymbol(name string, tick, step decimal.Decimal) (exchange.Symbol, error) {
	if !exchange.ValidSymbolName(name) {
		return exchange.Symbol{}, fmt.Errorf("%q is not a valid symbol", name)
	}
	if base, quote, ok := exchange.SplitSymbol(name); ok && minNotionals[quote] != "" {
		maxQuantity := decimal.New(90_000_000, 0)
		if tick.Exponent() < -exchange.UnitPlaces { // the coin is worth too little for that
			maxQuantity = decimal.New(999_999_999_999_999, 0)
		}
		s := exchange.Symbol{
			Name:                name,
			Status:              exchange.StatusTrading,
			BaseAsset:           base,
			QuoteAsset:          quote,
			BaseAssetPrecision:  max(8, -int(step.Exponent())),
			QuoteAssetPrecision: max(8, -int(tick.Exponent())),
			Filters: exchange.Filters{
				MinPrice:         tick,
				MaxPrice:         decimal.New(1_000_000, 0),
				TickSize:         tick,
				MinQuantity:      step,
				MaxQuantity:      maxQuantity,
				StepSize:         step,
				NotionalFilter:   "NOTIONAL",
				MinNotional:      decimal.RequireFromString(minNotionals[quote]),
				ApplyMinToMarket: true,
				AvgPriceMinutes:  5,
				MaxNumOrders:     200,
				MaxNumAlgoOrders: 5,
			},
		}
		setBand(&s)
		return s, nil
	}
	return exchange.Symbol{}, fmt.Errorf("%s: no built-in rules, its name ends with no known quote asset; give an exchange info that lists it", name)
}

// setBand gives a spot symbol the price band of Binance's BTCUSDT. A perpetual gets a wide one, as futures accept far orders.
func setBand(s *exchange.Symbol) {
	f := &s.Filters
	if s.Perpetual() {
		f.PercentPriceFilter = "PERCENT_PRICE"
		f.BidMultiplierDown, f.BidMultiplierUp = decimal.New(2, -1), decimal.New(5, 0)
		f.AskMultiplierDown, f.AskMultiplierUp = f.BidMultiplierDown, f.BidMultiplierUp
		return
	}
	f.PercentPriceFilter = "PERCENT_PRICE_BY_SIDE"
	f.BidMultiplierDown, f.BidMultiplierUp = decimal.New(5, -1), decimal.New(12, -1)
	f.AskMultiplierDown, f.AskMultiplierUp = decimal.New(8, -1), decimal.New(2, 0)
}
