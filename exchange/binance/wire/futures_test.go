package wire_test

import (
	"errors"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

func TestFuturesInfoHasOnlyPerpetualsOnCoins(t *testing.T) {
	info, err := wire.ParseFuturesInfo([]byte(`{"symbols":[
		{"symbol":"BTCUSDT","contractType":"PERPETUAL","status":"TRADING","baseAsset":"BTC","quoteAsset":"USDT","filters":[
			{"filterType":"MIN_NOTIONAL","notional":"100"},{"filterType":"MAX_NUM_ORDERS","limit":200},
			{"filterType":"PERCENT_PRICE","multiplierUp":"1.05","multiplierDown":"0.95"}]},
		{"symbol":"BTCUSDT_270326","contractType":"CURRENT_QUARTER","baseAsset":"BTC","quoteAsset":"USDT"},
		{"symbol":"XAUUSDT","contractType":"TRADIFI_PERPETUAL","baseAsset":"XAU","quoteAsset":"USDT"}]}`))
	if err != nil || !slices.Equal(info.Names(), []string{"BTCUSDT.P"}) || len(info.Skipped) != 1 {
		t.Fatalf("%+v, %v", info, err)
	}
	if _, err := info.Symbol("XAUUSDT.P"); !errors.Is(err, exchange.ErrSymbolNotSupported) {
		t.Errorf("gold: %v", err)
	}
	market := exchange.MarketState{AveragePrice: decimal.NewFromInt(50)}
	o := exchange.OrderRequest{Side: exchange.Sell, Type: exchange.Market, Quantity: decimal.NewFromInt(1)}
	if info.Symbols[0].CheckOrder(&o, market) == nil {
		t.Error("an entry below the minimum value passes")
	}
	o.Type, o.StopPrice, o.ReduceOnly = exchange.StopLoss, decimal.NewFromInt(25), true
	if err := info.Symbols[0].CheckOrder(&o, market); err != nil {
		t.Errorf("a stop beyond the band of limit prices: %v", err)
	}
}
