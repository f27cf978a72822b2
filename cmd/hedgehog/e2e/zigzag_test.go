package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
)

// zigzag returns the flags of an exchange whose prices are the same at any time of day. Generated prices depend on the clock, and can
// leave a limit order behind forever.
//
// Each symbol has ten trades a second for ten minutes, and no earlier candles. Its price swings around 50 and turns every two
// seconds. Each high or low is 0.1 % beyond the one before, so it also crosses an order that was placed at that turn.
func zigzag(t testing.TB, symbols ...string) []string {
	t.Helper()
	const trades, perSwing = 6000, 20
	turn := func(n int) float64 { return 50 + (0.1+0.025*float64(n))*float64(1-2*(n%2)) }
	start := time.Date(2019, time.October, 11, 0, 0, 0, 0, time.UTC).UnixMilli()
	var dump []byte
	for i := range trades {
		from, to := turn(i/perSwing), turn(i/perSwing+1)
		price := from + (to-from)*float64(i%perSwing)/perSwing
		// An unknown symbol gets its tick and step sizes from the digits of its trades.
		dump = fmt.Appendf(dump, "%d,%.2f,10.001,%.2f,%d,True,True\n", i+1, price, 10.001*price, start+100*int64(i))
	}
	dir, flags := t.TempDir(), []string{"--times", "now", "--start", "now"}
	for _, symbol := range symbols {
		path := filepath.Join(dir, symbol+"-trades.csv")
		check(t, os.WriteFile(path, dump, 0o600))
		flags = append(flags, "--replay", path)
	}
	return flags
}

// bitcoinPerpetual returns the flags of an exchange with Binance's rules for BTCUSDT.P. For ten minutes, the price falls from 100,000
// by a tick with each trade.
func bitcoinPerpetual(t *testing.T) []string {
	t.Helper()
	const info = `{"rateLimits": [
		{"rateLimitType": "REQUEST_WEIGHT", "interval": "MINUTE", "intervalNum": 1, "limit": 2400},
		{"rateLimitType": "ORDERS", "interval": "MINUTE", "intervalNum": 1, "limit": 1200}
	], "symbols": [{
		"symbol": "BTCUSDT.P", "status": "TRADING", "baseAsset": "BTC", "quoteAsset": "USDT", "baseAssetPrecision": 8, "quotePrecision": 8,
		"filters": [
			{"filterType": "PRICE_FILTER", "minPrice": "0.1", "maxPrice": "1000000", "tickSize": "0.1"},
			{"filterType": "LOT_SIZE", "minQty": "0.001", "maxQty": "1000", "stepSize": "0.001"},
			{"filterType": "MIN_NOTIONAL", "minNotional": "50", "applyToMarket": true}
		]
	}]}`
	start := time.Date(2025, time.January, 7, 0, 0, 0, 0, time.UTC).UnixMilli()
	var dump []byte
	for i := range int64(6000) {
		price := 100_000 - 0.1*float64(i)
		dump = fmt.Appendf(dump, "%d,%.1f,1,%.1f,%d,True,True\n", i+1, price, price, start+100*i)
	}
	return []string{
		"--times", "now", "--start", "now", "--exchange-info", commandtest.WriteFile(t, "info.json", info),
		"--replay", commandtest.WriteFile(t, "BTCUSDT.P-trades.csv", string(dump)),
	}
}
