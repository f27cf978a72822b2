package alerts

import (
	"strings"
	"testing"
	"testing/synctest"

	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

var number = decimal.RequireFromString

func TestFiguresAreRoundedButNeverToZero(t *testing.T) {
	for given, want := range map[string]string{
		"-0.95943707 USDT": "-0.96", "1234.5 EUR": "+1234.50", "0 USDC": "0.00", "-0.004321 FDUSD": "-0.004", "0.0096 USDT": "+0.01",
		"1.23456789 BTC": "+1.2346", "-0.000123456789 BTC": "-0.00012346", "-0.0000000004321 BTC": "-0.0000000004", "0 BTC": "0",
		"12345678.9 SHIB": "+12345679",
	} {
		if d, asset, _ := strings.Cut(given, " "); signed(number(d), asset) != want {
			t.Errorf("%s is shown as %s, want %s", given, signed(number(d), asset), want)
		}
	}
	for given, want := range map[string]string{
		"64123.45678901": "64123.457", "104123.45": "104123.45", "12345678.912": "12345678.91", "0.00000123": "0.00000123",
	} {
		if got := average(number(given)); got != want {
			t.Errorf("the price %s is shown as %s, want %s", given, got, want)
		}
	}
	if got, want := profitText(number("-0.03"), number("1000"), "USDT"), "profit -0.03 USDT (-0.003 %)"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestBalanceHasATotalAndNamesWhatItLacks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cluster.coins = []api.Balance{{Asset: "OLD", Free: number("7")}, {Asset: "BTC", Free: number("0.01"), Locked: number("0.002")}}
		defer w.lead()()
		if got := w.ask("/balance"); !strings.HasPrefix(got, head+"Total: 15.50 USDT. Not included, for lack of a price: OLD, BTC\n") {
			t.Errorf("without prices: %q", got)
		}
		w.cluster.rates = map[string]decimal.Decimal{"BTC": number("50000")}
		w.telegram.Write(chat, "/balance")
		w.check(head + "Total: 615.50 USDT. Not included, for lack of a price: OLD\n" +
			"BTC: 0.01 free, 0.002 in orders, worth 600.00 USDT\nUSDT: 12.50 free, 3.00 in orders\nOLD: 7 free")
		w.cluster.set(func() { w.cluster.coins = []api.Balance{{Asset: "BTC", Margin: number("0.01")}} })
		if got := w.ask("/balance"); !strings.HasPrefix(got, head+"Total: 515.50 USDT, before the unrealized profit of perpetuals\n") {
			t.Errorf("with a margin: %q", got)
		}
	})
}

func TestBuyOrdersAreNotCountedAsPositions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		for n := range int64(10) {
			w.store(&strategy.Position{Symbol: "XRPUSDT", Book: "grid", Number: n + 1})
		}
		w.cluster.overview.Assets = []api.AssetOverview{{Asset: "USDT", Positions: 10, Buying: number("499.996")}}
		defer w.lead()()
		if got := w.ask("/status"); !strings.Contains(got, "0.00 invested in 0 positions, 500.00 in buy orders\n") {
			t.Errorf("with ten buy orders: %q", got)
		}
		w.cluster.set(func() { w.cluster.overview.Assets[0].Invested = number("2.51") })
		if got := w.ask("/status"); !strings.Contains(got, "2.51 in dust from closed positions, 500.00 in buy orders\n") {
			t.Errorf("with coins that were too few to sell: %q", got)
		}
		w.store(opened(11))
		if got := w.ask("/status"); !strings.Contains(got, " in 1 position, ") {
			t.Errorf("after a purchase: %q", got)
		}
	})
}
