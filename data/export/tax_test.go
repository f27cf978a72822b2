package export_test

import (
	"strings"
	"testing"

	"hedgehog/data/export"
	"hedgehog/exchange"
)

func TestTaxFormats(t *testing.T) {
	fill := func(id int64, side exchange.Side, fee, asset string) export.TaxFill {
		return export.TaxFill{BaseAsset: "BTC", QuoteAsset: "USDT", Exchange: "okx", Strategy: "grid", Fill: exchange.Fill{
			Symbol: "BTCUSDT", OrderID: 7, TradeID: id, Side: side, Price: amount("50000"), Quantity: amount("0.02"),
			Commission: amount(fee), CommissionAsset: asset, Time: noon + 999_999,
		}}
	}
	fills := rowsOf(
		fill(1, exchange.Buy, "0.00000002", "BTC"), fill(2, exchange.Sell, "1", "USDT"), fill(3, exchange.Buy, "1", "USDT"),
		fill(4, exchange.Buy, "0.002", "BNB"), fill(5, exchange.Buy, "0", "BNB"),
		fill(6, exchange.Buy, "-0.1", "USDT"), fill(7, exchange.Buy, "-0.001", "BNB"),
	)
	for format, want := range map[export.Format]string{
		export.Koinly: `Date,Sent Amount,Sent Currency,Received Amount,Received Currency,Fee Amount,Fee Currency,Net Worth Amount,Net Worth Currency,Tag,Description,TxHash
2019-10-11 12:00:00,1000,USDT,0.02,BTC,0.00000002,BTC,,,,grid,BTCUSDT-7-1
2019-10-11 12:00:00,0.02,BTC,1000,USDT,1,USDT,,,,grid,BTCUSDT-7-2
2019-10-11 12:00:00,1000,USDT,0.02,BTC,1,USDT,,,,grid,BTCUSDT-7-3
2019-10-11 12:00:00,1000,USDT,0.02,BTC,0.002,BNB,,,,grid,BTCUSDT-7-4
2019-10-11 12:00:00,1000,USDT,0.02,BTC,,,,,,grid,BTCUSDT-7-5
2019-10-11 12:00:00,1000,USDT,0.02,BTC,,,,,,grid,BTCUSDT-7-6
2019-10-11 12:00:00,,,0.1,USDT,,,,,fee refund,grid,BTCUSDT-7-6-rebate
2019-10-11 12:00:00,1000,USDT,0.02,BTC,,,,,,grid,BTCUSDT-7-7
2019-10-11 12:00:00,,,0.001,BNB,,,,,fee refund,grid,BTCUSDT-7-7-rebate
`,
		export.CoinTracking: `Type,Buy Amount,Buy Currency,Sell Amount,Sell Currency,Fee,Fee Currency,Exchange,Trade-Group,Comment,Date
Trade,0.01999998,BTC,1000,USDT,0.00000002,BTC,okx,grid,BTCUSDT-7-1,2019-10-11 12:00:00
Trade,999,USDT,0.02,BTC,1,USDT,okx,grid,BTCUSDT-7-2,2019-10-11 12:00:00
Trade,0.02,BTC,1001,USDT,1,USDT,okx,grid,BTCUSDT-7-3,2019-10-11 12:00:00
Trade,0.02,BTC,1000,USDT,,,okx,grid,BTCUSDT-7-4,2019-10-11 12:00:00
Other Fee,,,0.002,BNB,,,okx,grid,BTCUSDT-7-4,2019-10-11 12:00:00
Trade,0.02,BTC,1000,USDT,,,okx,grid,BTCUSDT-7-5,2019-10-11 12:00:00
Trade,0.02,BTC,999.9,USDT,,,okx,grid,BTCUSDT-7-6,2019-10-11 12:00:00
Trade,0.02,BTC,1000,USDT,,,okx,grid,BTCUSDT-7-7,2019-10-11 12:00:00
Income,0.001,BNB,,,,,okx,grid,BTCUSDT-7-7,2019-10-11 12:00:00
`,
	} {
		if got := string(mustWrite(t, export.TaxFills(format, fills), format)); got != want {
			t.Errorf("%s:\n%s\nwant\n%s", format, got, want)
		}
	}
}

func TestTaxFormatsOfPerpetuals(t *testing.T) {
	flow := func(tradeID int64, profit, fee, funding string) export.TaxFill {
		fill := exchange.Fill{Symbol: "BTCUSDT.P", OrderID: 7, TradeID: tradeID, Commission: amount(fee), CommissionAsset: "BNB", Time: noon}
		return export.TaxFill{
			Fill: fill, BaseAsset: "BTC", QuoteAsset: "USDT", Exchange: "okx", Strategy: "trend",
			Profit: amount(profit), Funding: amount(funding),
		}
	}
	flows := rowsOf(flow(1, "5", "0.1", "0"), flow(2, "-6", "-0.2", "0"), flow(0, "0", "0", "-3"), flow(0, "0", "0", "4"))
	for format, want := range map[export.Format]string{
		export.Koinly: `2019-10-11 12:00:00,,,5,USDT,,,,,realized gain,trend,BTCUSDT.P-7-1-profit
2019-10-11 12:00:00,0.1,BNB,,,,,,,futures fee,trend,BTCUSDT.P-7-1-fee
2019-10-11 12:00:00,6,USDT,,,,,,,realized gain,trend,BTCUSDT.P-7-2-profit
2019-10-11 12:00:00,,,0.2,BNB,,,,,futures fee,trend,BTCUSDT.P-7-2-fee
2019-10-11 12:00:00,3,USDT,,,,,,,funding fee,trend,BTCUSDT.P-7-1570795200000000-funding
2019-10-11 12:00:00,,,4,USDT,,,,,funding fee,trend,BTCUSDT.P-7-1570795200000000-funding
`,
		export.CoinTracking: `Derivatives / Futures Profit,5,USDT,,,,,okx,trend,BTCUSDT.P-7-1-profit,2019-10-11 12:00:00
Other Fee,,,0.1,BNB,,,okx,trend,BTCUSDT.P-7-1-fee,2019-10-11 12:00:00
Derivatives / Futures Loss,,,6,USDT,,,okx,trend,BTCUSDT.P-7-2-profit,2019-10-11 12:00:00
Other Income,0.2,BNB,,,,,okx,trend,BTCUSDT.P-7-2-fee,2019-10-11 12:00:00
Other Fee,,,3,USDT,,,okx,trend,BTCUSDT.P-7-1570795200000000-funding,2019-10-11 12:00:00
Other Income,4,USDT,,,,,okx,trend,BTCUSDT.P-7-1570795200000000-funding,2019-10-11 12:00:00
`,
	} {
		if _, got, _ := strings.Cut(string(mustWrite(t, export.TaxFills(format, flows), format)), "\n"); got != want {
			t.Errorf("%s:\n%s\nwant\n%s", format, got, want)
		}
	}
}
