package market_test

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/shopspring/decimal"

	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
)

// recorded returns the content of a file of recorded data.
func recorded(tb testing.TB, name string) []byte {
	tb.Helper()
	content, err := os.ReadFile(exchangetest.Recorded(tb, name))
	if err != nil {
		tb.Fatal(err)
	}
	return content
}

// recordedTrades returns the trades of XRPETH on one day.
func recordedTrades(tb testing.TB) []*exchange.TradeEvent {
	tb.Helper()
	var trades []*exchange.TradeEvent
	for line := range bytes.Lines(recorded(tb, exchangetest.FirstDay)) {
		f := strings.Split(strings.TrimSpace(string(line)), ",")
		trades = append(trades, &exchange.TradeEvent{
			Symbol: "XRPETH", ID: number(tb, f[0]), Price: exchange.MustParseUnits(f[1]), Quantity: exchange.MustParseUnits(f[2]),
			TradeTime: exchange.MicrosOfMillis(number(tb, f[4])), BuyerIsMaker: f[5] == "True", Source: exchange.Replay,
		})
	}
	return trades
}

func number(tb testing.TB, s string) int64 {
	tb.Helper()
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil {
		tb.Fatal(err)
	}
	return n
}

func amount(s string) decimal.Decimal { return decimal.RequireFromString(s) }
