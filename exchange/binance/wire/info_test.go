package wire_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
)

func amount(s string) decimal.Decimal { return decimal.RequireFromString(s) }

// failer is a testing.TB or a *rapid.T.
type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

func mustParse(tb failer, document []byte) exchange.ExchangeInfo {
	tb.Helper()
	info, err := wire.ParseExchangeInfo(document)
	if err != nil {
		tb.Fatalf("parse: %v", err)
	}
	return info
}

func mustMarshal(tb failer, info exchange.ExchangeInfo) []byte {
	tb.Helper()
	document, err := wire.MarshalExchangeInfo(info)
	if err != nil {
		tb.Fatalf("marshal: %v", err)
	}
	return document
}

// amounts returns the decimals of the filters by their names in the document.
func amounts(f exchange.Filters) map[string]decimal.Decimal {
	return map[string]decimal.Decimal{
		"minPrice": f.MinPrice, "maxPrice": f.MaxPrice, "tickSize": f.TickSize,
		"minQty": f.MinQuantity, "maxQty": f.MaxQuantity, "stepSize": f.StepSize,
		"market minQty": f.MarketMinQuantity, "market maxQty": f.MarketMaxQuantity, "market stepSize": f.MarketStepSize,
		"minNotional": f.MinNotional, "maxNotional": f.MaxNotional,
		"bidMultiplierUp": f.BidMultiplierUp, "bidMultiplierDown": f.BidMultiplierDown,
		"askMultiplierUp": f.AskMultiplierUp, "askMultiplierDown": f.AskMultiplierDown,
		"maxPosition": f.MaxPosition,
	}
}

// wantSymbol compares two symbols. Equal decimals can differ in their decimal places.
func wantSymbol(tb failer, got, want exchange.Symbol) {
	tb.Helper()
	wanted := amounts(want.Filters)
	for name, a := range amounts(got.Filters) {
		if !a.Equal(wanted[name]) {
			tb.Fatalf("%s: %s is %s, want %s", want.Name, name, a, wanted[name])
		}
	}
	rest := func(s exchange.Symbol) exchange.Symbol {
		f := s.Filters
		s.Filters = exchange.Filters{NotionalFilter: f.NotionalFilter, PercentPriceFilter: f.PercentPriceFilter,
			AvgPriceMinutes: f.AvgPriceMinutes, MaxNumOrders: f.MaxNumOrders, MaxNumAlgoOrders: f.MaxNumAlgoOrders,
			ApplyMinToMarket: f.ApplyMinToMarket, ApplyMaxToMarket: f.ApplyMaxToMarket}
		return s
	}
	if g, w := fmt.Sprintf("%+v", rest(got)), fmt.Sprintf("%+v", rest(want)); g != w {
		tb.Fatalf("%s\n got %s\nwant %s", want.Name, g, w)
	}
}

func wantInfo(tb failer, got, want exchange.ExchangeInfo) {
	tb.Helper()
	if got.ServerTime != want.ServerTime || !slices.Equal(got.RateLimits, want.RateLimits) || len(got.Symbols) != len(want.Symbols) {
		tb.Fatalf("time %d, limits %v, %d symbols; want %d, %v, %d", got.ServerTime, got.RateLimits, len(got.Symbols),
			want.ServerTime, want.RateLimits, len(want.Symbols))
	}
	for i := range want.Symbols {
		wantSymbol(tb, got.Symbols[i], want.Symbols[i])
	}
}

func TestParseExchangeInfoOf2021(t *testing.T) {
	info := mustParse(t, exchangetest.Info2021.JSON())
	if len(info.Symbols) != 1500 || info.ServerTime != 1622505600123000 {
		t.Errorf("%d symbols at %d, want 1500 at 1622505600123000", len(info.Symbols), info.ServerTime)
	}
	limits := []exchange.RateLimit{
		{Type: "REQUEST_WEIGHT", Interval: "MINUTE", IntervalNum: 1, Limit: 1200},
		{Type: "ORDERS", Interval: "SECOND", IntervalNum: 10, Limit: 50},
		{Type: "ORDERS", Interval: "DAY", IntervalNum: 1, Limit: 160000},
	}
	if !slices.Equal(info.RateLimits, limits) {
		t.Errorf("limits %v, want %v", info.RateLimits, limits)
	}
	got, err := info.Symbol("XRPETH")
	if err != nil {
		t.Fatal(err)
	}
	wantSymbol(t, got, exchange.Symbol{
		Name: "XRPETH", Status: "TRADING", BaseAsset: "XRP", QuoteAsset: "ETH", BaseAssetPrecision: 8, QuoteAssetPrecision: 8,
		Filters: exchange.Filters{
			MinPrice: amount("0.00000001"), MaxPrice: amount("1000"), TickSize: amount("0.00000001"),
			MinQuantity: amount("1"), MaxQuantity: amount("90000000"), StepSize: amount("1"),
			MarketMaxQuantity: amount("1626783.47867656"),
			NotionalFilter:    "MIN_NOTIONAL", MinNotional: amount("0.005"), ApplyMinToMarket: true,
			PercentPriceFilter: "PERCENT_PRICE", BidMultiplierUp: amount("5"), BidMultiplierDown: amount("0.2"),
			AskMultiplierUp: amount("5"), AskMultiplierDown: amount("0.2"), AvgPriceMinutes: 5, MaxNumOrders: 200, MaxNumAlgoOrders: 5,
		},
	})
	positions := 0
	for _, s := range info.Symbols {
		if s.Filters.MaxPosition.Sign() > 0 {
			positions++
		}
	}
	if positions != 10 {
		t.Errorf("%d symbols have MAX_POSITION, want 10", positions)
	}
	wantInfo(t, mustParse(t, mustMarshal(t, info)), info)
}

// document returns an exchange info document with one symbol that has the given filters.
func document(filters ...string) string {
	return `{"timezone":"UTC","serverTime":1,"rateLimits":[],"exchangeFilters":[],"symbols":[{"symbol":"XRPETH","status":"TRADING",
		"baseAsset":"XRP","baseAssetPrecision":8,"quoteAsset":"ETH","quotePrecision":8,"filters":[` + strings.Join(filters, ",") + `]}]}`
}

const (
	priceFilter = `{"filterType":"PRICE_FILTER","minPrice":"0.01","maxPrice":"1000","tickSize":"0.01"}`
	lotSize     = `{"filterType":"LOT_SIZE","minQty":"1","maxQty":"900","stepSize":"1"}`
	notional    = `{"filterType":"NOTIONAL","minNotional":"5","applyMinToMarket":true,"maxNotional":"9000","applyMaxToMarket":false,"avgPriceMins":5}`
	bySide      = `{"filterType":"PERCENT_PRICE_BY_SIDE","bidMultiplierUp":"1.2","bidMultiplierDown":"0.2","askMultiplierUp":"5","askMultiplierDown":"0.8","avgPriceMins":1}`
)

func TestParseCurrentFilters(t *testing.T) {
	info := mustParse(t, []byte(document(priceFilter, lotSize, notional, bySide,
		`{"filterType":"TRAILING_DELTA","minTrailingAboveDelta":10}`, `{"filterType":"MAX_NUM_ORDERS","maxNumOrders":200}`,
		`{"filterType":"MAX_POSITION","maxPosition":"70"}`, `{"filterType":"MAX_NUM_ALGO_ORDERS","maxNumAlgoOrders":5}`,
		`{"filterType":"MARKET_LOT_SIZE","minQty":"2","maxQty":"70.5","stepSize":"0.5"}`)))
	wantSymbol(t, info.Symbols[0], exchange.Symbol{
		Name: "XRPETH", Status: "TRADING", BaseAsset: "XRP", QuoteAsset: "ETH", BaseAssetPrecision: 8, QuoteAssetPrecision: 8,
		Filters: exchange.Filters{
			MinPrice: amount("0.01"), MaxPrice: amount("1000"), TickSize: amount("0.01"),
			MinQuantity: amount("1"), MaxQuantity: amount("900"), StepSize: amount("1"),
			MarketMinQuantity: amount("2"), MarketMaxQuantity: amount("70.5"), MarketStepSize: amount("0.5"),
			NotionalFilter: "NOTIONAL", MinNotional: amount("5"), MaxNotional: amount("9000"), ApplyMinToMarket: true,
			PercentPriceFilter: "PERCENT_PRICE_BY_SIDE", BidMultiplierUp: amount("1.2"), BidMultiplierDown: amount("0.2"),
			AskMultiplierUp: amount("5"), AskMultiplierDown: amount("0.8"), AvgPriceMinutes: 1, MaxNumOrders: 200, MaxNumAlgoOrders: 5, MaxPosition: amount("70"),
		},
	})
}

func TestParseExchangeInfoOf2026WithNonASCIINames(t *testing.T) {
	info := mustParse(t, exchangetest.Info2026.JSON())
	if len(info.Symbols) != 625 || len(info.Skipped) != 0 {
		t.Errorf("%d symbols read and %v skipped, want 625 and none", len(info.Symbols), info.Skipped)
	}
	for _, name := range []string{"BTCUSDT", "刺猬币USDT", "测试币789"} {
		if s, err := info.Symbol(name); err != nil || s.Filters.TickSize.IsZero() {
			t.Errorf("%s: tick size %s, %v", name, s.Filters.TickSize, err)
		}
	}
	wantInfo(t, mustParse(t, mustMarshal(t, info)), info)
}

func TestInvalidSymbolsAreSkipped(t *testing.T) {
	good := document(priceFilter, lotSize, notional, bySide)
	for _, c := range []struct{ name, old, new, symbol, want string }{
		{"a missing tick size", `,"tickSize":"0.01"`, ``, "XRPETH", `filter PRICE_FILTER: tickSize is missing`},
		{"a tick size of null", `"tickSize":"0.01"`, `"tickSize":null`, "XRPETH", `filter PRICE_FILTER: tickSize is missing`},
		{"a negative step size", `"stepSize":"1"`, `"stepSize":"-1"`, "XRPETH", `filter LOT_SIZE: stepSize -1: want 0 or more`},
		{"text as notional", `"minNotional":"5"`, `"minNotional":"five"`, "XRPETH", `filter NOTIONAL: minNotional "five": want a decimal number`},
		{"an empty notional", `"maxNotional":"9000"`, `"maxNotional":""`, "XRPETH", `filter NOTIONAL: maxNotional "": want a decimal number`},
		{"a number with a large exponent", `"maxPrice":"1000"`, `"maxPrice":"1e1000000000"`, "XRPETH", `filter PRICE_FILTER: maxPrice "1e1000000000": want a decimal number`},
		{"a list as number", `"maxQty":"900"`, `"maxQty":[900]`, "XRPETH", `filter LOT_SIZE: maxQty "[900]": want a decimal number`},
		{"a missing multiplier", `"askMultiplierDown":"0.8",`, ``, "XRPETH", `filter PERCENT_PRICE_BY_SIDE: askMultiplierDown is missing`},
		{"negative minutes", `"avgPriceMins":1`, `"avgPriceMins":-1`, "XRPETH", `filter PERCENT_PRICE_BY_SIDE: avgPriceMins "-1": want a whole number of 0 or more`},
		{"text as minutes", `"avgPriceMins":1`, `"avgPriceMins":"one"`, "XRPETH", `filter PERCENT_PRICE_BY_SIDE: avgPriceMins "one": want a whole number of 0 or more`},
		{"a negative number of orders", bySide, bySide + `,{"filterType":"MAX_NUM_ORDERS","maxNumOrders":-2}`, "XRPETH", `filter MAX_NUM_ORDERS: maxNumOrders "-2": want a whole number of 0 or more`},
		{"a number as flag", `"applyMinToMarket":true`, `"applyMinToMarket":1`, "XRPETH", `filter NOTIONAL: applyMinToMarket "1": want true or false`},
		{"a number as filters", `"filters":[`, `"filters":5,"were":[`, "XRPETH", `json: cannot unmarshal number into Go struct field symbolJSON.filters`},
		{"a negative precision", `"baseAssetPrecision":8`, `"baseAssetPrecision":-8`, "XRPETH", `baseAssetPrecision "-8": want a whole number of 0 or more`},
		{"a missing asset", `"quoteAsset":"ETH",`, ``, "XRPETH", `quoteAsset "": not a valid name`},
		{"an asset with a line feed", `"quoteAsset":"ETH"`, `"quoteAsset":"E\nH"`, "XRPETH", `quoteAsset "E\nH": not a valid name`},
		{"an invalid name", `"symbol":"XRPETH"`, `"symbol":"XRP/ETH"`, "XRP/ETH", `symbol "XRP/ETH": not a valid name`},
	} {
		bad := strings.Replace(good, c.old, c.new, 1)
		if bad == good {
			t.Fatalf("%s: the document is not changed", c.name)
		}
		const other = `{"symbol":"币安人生USDT","status":"TRADING","baseAsset":"币安人生","quoteAsset":"USDT","filters":[]}`
		info := mustParse(t, []byte(strings.Replace(bad, `"symbols":[`, `"symbols":[`+other+`,`, 1)))
		if names := info.Names(); len(names) != 1 || names[0] != "币安人生USDT" {
			t.Errorf("%s: symbols %q, want only the other one", c.name, names)
		}
		if len(info.Skipped) != 1 || info.Skipped[0].Name != c.symbol || !strings.HasPrefix(info.Skipped[0].Reason.Error(), c.want) {
			t.Errorf("%s\n got %v\nwant %s: %s", c.name, info.Skipped, c.symbol, c.want)
		}
		if _, err := info.Symbol(c.symbol); !errors.Is(err, exchange.ErrUnknownSymbol) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: Symbol returns %v, want the reason", c.name, err)
		}
	}
}

func TestUnusedFieldsMayHaveAnyType(t *testing.T) {
	info := mustParse(t, []byte(strings.Replace(document(priceFilter, `{"filterType":"NEW","maxNumOrders":"many","applyToMarket":{}}`),
		`"status"`, `"orderTypes":{},"isSpotTradingAllowed":"yes","permissions":7,"status"`, 1)))
	if len(info.Symbols) != 1 {
		t.Errorf("skipped %v", info.Skipped)
	}
}

func TestParseExchangeInfoRejectsOtherDocuments(t *testing.T) {
	for document, want := range map[string]string{
		strings.TrimSuffix(document(), `]}]}`): `unexpected end of JSON input`,
		`{"code":-1003,"msg":"no"}`:            `field symbols is missing`,
		`<html>`:                               `invalid character '<'`,
	} {
		if _, err := wire.ParseExchangeInfo([]byte(document)); err == nil || !strings.HasPrefix(err.Error(), "exchange info: "+want) {
			t.Errorf("%.40s: %v, want %s", document, err, want)
		}
	}
}

// drawAmount generates amounts of 0 or more with up to 8 decimal places.
func drawAmount(name string) *rapid.Generator[decimal.Decimal] {
	return rapid.Custom(func(rt *rapid.T) decimal.Decimal {
		return decimal.New(rapid.Int64Range(0, 1_000_000_000_000).Draw(rt, name), -rapid.Int32Range(0, 8).Draw(rt, "places"))
	})
}

func drawSymbol(rt *rapid.T) exchange.Symbol {
	draw := func(name string) decimal.Decimal { return drawAmount(name).Draw(rt, name) }
	s := exchange.Symbol{
		Name: rapid.StringMatching(`[A-Z0-9币安人生]{1,20}`).Draw(rt, "symbol"), Status: rapid.SampledFrom([]string{"TRADING", "BREAK"}).Draw(rt, "status"),
		BaseAsset: rapid.StringMatching(`[A-Z]{1,8}`).Draw(rt, "base"), QuoteAsset: rapid.StringMatching(`[A-Z]{1,8}`).Draw(rt, "quote"),
		BaseAssetPrecision: rapid.IntRange(0, 8).Draw(rt, "base precision"), QuoteAssetPrecision: rapid.IntRange(0, 8).Draw(rt, "quote precision"),
		Filters: exchange.Filters{
			MinPrice: draw("minPrice"), MaxPrice: draw("maxPrice"), TickSize: draw("tickSize"),
			MinQuantity: draw("minQty"), MaxQuantity: draw("maxQty"), StepSize: draw("stepSize"),
			NotionalFilter:     rapid.SampledFrom([]string{"", "MIN_NOTIONAL", "NOTIONAL"}).Draw(rt, "notional"),
			PercentPriceFilter: rapid.SampledFrom([]string{"", "PERCENT_PRICE", "PERCENT_PRICE_BY_SIDE"}).Draw(rt, "percent price"),
			MaxNumOrders:       rapid.IntRange(0, 500).Draw(rt, "maxNumOrders"), MaxPosition: draw("maxPosition"),
		},
	}
	f := &s.Filters
	if f.NotionalFilter != "" {
		f.MinNotional = draw("minNotional")
	}
	if f.NotionalFilter == "NOTIONAL" {
		f.MaxNotional = draw("maxNotional")
	}
	if f.PercentPriceFilter != "" {
		f.AvgPriceMinutes = rapid.IntRange(0, 10).Draw(rt, "minutes")
		f.BidMultiplierUp, f.BidMultiplierDown = draw("multiplierUp"), draw("multiplierDown")
		f.AskMultiplierUp, f.AskMultiplierDown = f.BidMultiplierUp, f.BidMultiplierDown
	}
	if f.PercentPriceFilter == "PERCENT_PRICE_BY_SIDE" {
		f.AskMultiplierUp, f.AskMultiplierDown = draw("askMultiplierUp"), draw("askMultiplierDown")
	}
	return s
}

func TestExchangeInfoSurvivesMarshalAndParse(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		info := exchange.ExchangeInfo{
			ServerTime: exchange.MicrosOfMillis(rapid.Int64Range(0, 4_000_000_000_000).Draw(rt, "time")),
			RateLimits: rapid.SliceOfN(rapid.Custom(func(rt *rapid.T) exchange.RateLimit {
				return exchange.RateLimit{Type: rapid.SampledFrom([]string{"REQUEST_WEIGHT", "ORDERS"}).Draw(rt, "type"), Interval: "MINUTE",
					IntervalNum: rapid.IntRange(1, 10).Draw(rt, "intervals"), Limit: rapid.IntRange(1, 10_000).Draw(rt, "limit")}
			}), 0, 3).Draw(rt, "limits"),
			Symbols: rapid.SliceOfN(rapid.Custom(drawSymbol), 0, 4).Draw(rt, "symbols"),
		}
		wantInfo(rt, mustParse(rt, mustMarshal(rt, info)), info)
	})
}

func FuzzParseExchangeInfo(f *testing.F) {
	f.Add([]byte(document(priceFilter, lotSize, notional, bySide)))
	f.Add([]byte(document(`{"filterType":"MIN_NOTIONAL","minNotional":"1e400","avgPriceMins":5}`, `{"filterType":"PERCENT_PRICE","multiplierUp":5,"multiplierDown":0.2}`)))
	f.Add([]byte(`{"symbols":[null,{"symbol":"A","filters":[null]}]}`))
	f.Add([]byte(`[]`))
	f.Fuzz(func(t *testing.T, document []byte) {
		info, err := wire.ParseExchangeInfo(document)
		if err != nil {
			if strings.ContainsAny(err.Error(), "\n\x00") {
				t.Errorf("the error is not a single line: %q", err)
			}
			return
		}
		for _, s := range info.Skipped {
			if strings.ContainsAny(s.Reason.Error(), "\n\x00") {
				t.Errorf("the reason is not a single line: %q", s.Reason)
			}
		}
		for _, s := range info.Symbols {
			if !exchange.ValidSymbolName(s.Name) {
				t.Errorf("symbol %q is accepted", s.Name)
			}
			for name, a := range amounts(s.Filters) {
				if a.IsNegative() {
					t.Errorf("%s: %s %s is accepted", s.Name, name, a)
				}
			}
		}
		// Marshalling and parsing the result again must not change it.
		written := mustMarshal(t, info)
		if again := mustMarshal(t, mustParse(t, written)); !bytes.Equal(again, written) {
			t.Errorf("written %s, then %s", written, again)
		}
	})
}

func TestPermissionsOfSymbolsAreRead(t *testing.T) {
	const document = `{"symbols":[
		{"symbol":"A","baseAsset":"A","quoteAsset":"B","permissions":[],"permissionSets":[["SPOT","GROUP_1"],["GROUP_2"]]},
		{"symbol":"OLD","baseAsset":"A","quoteAsset":"B","permissions":["SPOT"]},
		{"symbol":"ODD","baseAsset":"A","quoteAsset":"B","permissionSets":{"any":1}}]}`
	info, err := wire.ParseExchangeInfo([]byte(document))
	if err != nil || len(info.Symbols) != 3 {
		t.Fatalf("symbols %+v, skipped %v, error %v", info.Symbols, info.Skipped, err)
	}
	for i, want := range []string{"[[SPOT GROUP_1] [GROUP_2]]", "[]", "[]"} {
		if got := fmt.Sprint(info.Symbols[i].Permissions); got != want {
			t.Errorf("%s: permissions %s, want %s", info.Symbols[i].Name, got, want)
		}
	}
}
