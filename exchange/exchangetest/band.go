package exchangetest

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// WidenBand gives a symbol the price band of many small coins at Binance: 0.2 to 5 times the average price. It is for tests of other
// subjects, whose prices jump or whose orders are far away.
func WidenBand(s *exchange.Symbol) {
	f := &s.Filters
	f.BidMultiplierDown, f.BidMultiplierUp = decimal.New(2, -1), decimal.New(5, 0)
	f.AskMultiplierDown, f.AskMultiplierUp = f.BidMultiplierDown, f.BidMultiplierUp
}
