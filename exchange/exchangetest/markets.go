package exchangetest

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
)

// RealMarket returns the rules of a simulated exchange with the symbols. Spot symbols have the price band of Binance's BTCUSDT, which
// refuses a stop that is more than 20 % below the average price.
func RealMarket(tb testing.TB, symbols ...string) exchange.ExchangeInfo {
	tb.Helper()
	var rules []exchange.Symbol
	for _, name := range symbols {
		s, err := sim.SymbolFor(name)
		if err != nil {
			tb.Fatal(err)
		}
		rules = append(rules, s)
	}
	return sim.InfoFor(rules)
}

// WideMarket is RealMarket with the band of WidenBand.
func WideMarket(tb testing.TB, symbols ...string) exchange.ExchangeInfo {
	tb.Helper()
	info := RealMarket(tb, symbols...)
	for i := range info.Symbols {
		WidenBand(&info.Symbols[i])
	}
	return info
}

// WidenBand gives a symbol the price band of many small coins at Binance: 0.2 to 5 times the average price. It is for tests of other
// subjects, whose prices jump or whose orders are far away.
func WidenBand(s *exchange.Symbol) {
	f := &s.Filters
	f.BidMultiplierDown, f.BidMultiplierUp = decimal.New(2, -1), decimal.New(5, 0)
	f.AskMultiplierDown, f.AskMultiplierUp = f.BidMultiplierDown, f.BidMultiplierUp
}
