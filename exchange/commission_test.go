package exchange_test

import (
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

func rates(maker, taker, buyer, seller string) exchange.CommissionRates {
	return exchange.CommissionRates{
		Maker: decimal.RequireFromString(maker), Taker: decimal.RequireFromString(taker),
		Buyer: decimal.RequireFromString(buyer), Seller: decimal.RequireFromString(seller),
	}
}

func commission() exchange.Commission {
	return exchange.Commission{
		Symbol: "BTCUSDT", Standard: rates("0.001", "0.002", "0.0001", "0.0002"), Special: rates("0.01", "0.02", "0", "0"),
		Tax: rates("0", "0", "0.1", "0.2"), DiscountAsset: "BNB", DiscountFactor: decimal.RequireFromString("0.75"),
	}
}

func TestCommissionRate(t *testing.T) {
	none := commission()
	none.DiscountAsset = ""
	for _, c := range []struct {
		name             string
		commission       exchange.Commission
		side             exchange.Side
		maker            bool
		full, discounted string
	}{
		{"maker buys", commission(), exchange.Buy, true, "0.1111", "0.110825"},
		{"taker buys", commission(), exchange.Buy, false, "0.1221", "0.121575"},
		{"maker sells", commission(), exchange.Sell, true, "0.2112", "0.2109"},
		{"taker sells", commission(), exchange.Sell, false, "0.2222", "0.22165"},
		{"no discount", none, exchange.Sell, false, "0.2222", "0.2222"},
	} {
		t.Run(c.name, func(t *testing.T) {
			full, discounted := c.commission.Rate(c.side, c.maker)
			if full.String() != c.full || discounted.String() != c.discounted {
				t.Errorf("rates %s and %s, want %s and %s", full, discounted, c.full, c.discounted)
			}
		})
	}
}

func TestValueOfACommissionInAThirdAsset(t *testing.T) {
	standard := rates("0.0002", "0.001", "0", "0")
	for name, test := range map[string]struct {
		rates       exchange.Commission
		asset, want string
		maker       bool
	}{
		"only the standard rate has a discount": {commission(), "BNB", "121.575", false},
		"an asset without a discount":           {commission(), "OKB", "122.1", false},
		"rates from before the choice of BNB":   {exchange.Commission{Symbol: "BTCUSDT", Standard: standard}, "BNB", "0.75", false},
		"a perpetual":                           {exchange.Commission{Symbol: "BTCUSDT.P", Standard: standard}, "BNB", "0.9", false},
		"a perpetual's maker":                   {exchange.Commission{Symbol: "BTCUSDT.P", Standard: standard}, "BNB", "0.18", true},
	} {
		f := exchange.Fill{Side: exchange.Buy, Price: decimal.New(250, 0), Quantity: decimal.New(4, 0)}
		f.CommissionAsset, f.Maker = test.asset, test.maker
		if got := test.rates.Value(&f); !got.Equal(decimal.RequireFromString(test.want)) {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
	}
}

func TestReversedCommissionHasANegativeValue(t *testing.T) {
	number := decimal.RequireFromString
	rates := exchange.Commission{Symbol: "BTCUSDT.P", Standard: exchange.CommissionRates{Taker: number("0.0005")}}
	f := exchange.Fill{Side: exchange.Sell, Price: number("100"), Quantity: number("20"), Commission: number("-0.002"), CommissionAsset: "BNB"}
	if got := rates.Value(&f); !got.Equal(number("-0.9")) {
		t.Errorf("value %s, want -0.9: 0.05 %% of 2000, less a tenth", got)
	}
}

func TestHighestCommissionCoversAllFills(t *testing.T) {
	if got := commission().Highest().String(); got != "0.2222" { // a taker sells, without the discount
		t.Errorf("highest commission %s, want 0.2222", got)
	}
	rebate := exchange.Commission{Standard: rates("-0.0001", "-0.0001", "0", "0")}
	if got := rebate.Highest(); !got.IsZero() {
		t.Errorf("highest commission %s with a rebate, want 0", got)
	}
}

func TestInvalidCommissionIsRejected(t *testing.T) {
	for want, change := range map[string]func(*exchange.Commission){
		"":                     func(*exchange.Commission) {},
		"symbol":               func(c *exchange.Commission) { c.Symbol = "a b" },
		"discount asset":       func(c *exchange.Commission) { c.DiscountAsset = strings.Repeat("B", 51) },
		"standard commission":  func(c *exchange.Commission) { c.Standard.Maker = decimal.New(11, -1) },
		"tax commission":       func(c *exchange.Commission) { c.Tax.Seller = decimal.New(1, -21) },
		"special commission":   func(c *exchange.Commission) { c.Special.Buyer = decimal.New(0, 1_000_000) },
		"discount commission ": func(c *exchange.Commission) { c.DiscountFactor = decimal.New(-2, 0) },
	} {
		c := commission()
		change(&c)
		if err := c.Validate(); (err == nil) != (want == "") || err != nil && !strings.HasPrefix(err.Error(), want) {
			t.Errorf("error %v, want one that begins with %q", err, want)
		}
	}
}
