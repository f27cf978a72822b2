package exchangetest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
)

// Info is a generated exchange info, with the fields and filters that Binance had in a year. It
// lists BTCUSDT, XRPUSDT and XRPETH, and many symbols with random names and rules.
type Info int

const (
	// Info2021 has 1,500 symbols. Some lack a filter, and some have amounts with two decimal places.
	Info2021 Info = 2021
	// Info2026 has 625 symbols. The names of two are not ASCII: 刺猬币USDT and 测试币789.
	Info2026 Info = 2026
)

// JSON returns the document.
func (i Info) JSON() []byte {
	if i == Info2021 {
		return fmt.Appendf(nil, document2021, symbolsOf(listings(1500), listing.json2021))
	}
	return fmt.Appendf(nil, document2026, symbolsOf(listings(625,
		listing{base: "刺猬币", quote: "USDT", tick: one / 10_000, step: one / 100, minNotional: 5 * one},
		listing{base: "测试币", quote: "789", tick: one / 10_000, step: one / 100, minNotional: 5 * one},
		listing{base: "HALTED", quote: "USDT", status: "HALT", tick: one / 100, step: one, minNotional: 5 * one},
		listing{base: "CLOSING", quote: "USDT", status: "CANCEL_ONLY", tick: one / 100, step: one, minNotional: 5 * one},
	), listing.json2026))
}

// File writes JSON to a temporary file, such as exchangeInfo-2021.json, and returns its path.
func (i Info) File(tb testing.TB) string {
	tb.Helper()
	return writeFile(tb, fmt.Sprintf("exchangeInfo-%d.json", i), i.JSON())
}

// listing is a symbol and its rules.
type listing struct {
	base, quote             string
	status                  string // empty: TRADING
	tick, step, minNotional exchange.Units

	margin      bool
	leveraged   bool // is not for spot trading, and has a narrow range of prices and a maximum position
	twoPlaces   bool // has amounts with two decimal places instead of eight
	noMarketLot bool // lacks MARKET_LOT_SIZE
	noPercent   bool // lacks PERCENT_PRICE

	maxPrice, maxQuantity, maxMarketQuantity exchange.Units
}

// listings returns n symbols: the known ones, more, and random ones.
func listings(n int, more ...listing) []listing {
	all := append([]listing{
		{base: "BTC", quote: "USDT", tick: one / 100, step: one / 1_000_000, minNotional: 10 * one, margin: true},
		{base: "XRP", quote: "USDT", tick: one / 10_000, step: one / 100, minNotional: 10 * one, margin: true},
		{base: "XRP", quote: "ETH", tick: 1, step: one, minNotional: one / 200, margin: true},
	}, more...)
	random := rand.New(rand.NewPCG(uint64(n), 0))
	for bases := map[string]bool{"BTC": true, "XRP": true}; len(all) < n; {
		base := randomAsset(random)
		if bases[base] {
			continue
		}
		bases[base] = true
		for _, q := range random.Perm(len(quotes))[:1+random.IntN(6)] {
			all = append(all, randomListing(random, len(all), base, quotes[q]))
		}
	}
	for i := range all {
		l := &all[i]
		l.maxPrice, l.maxQuantity = max(1000*one, l.tick*1e8), min(90_000_000*one, l.step*9e9)
		l.maxMarketQuantity = l.maxQuantity/100 + exchange.Units(random.Int64N(int64(l.maxQuantity/100)))
		if l.twoPlaces {
			l.maxQuantity, l.maxMarketQuantity = 90_000_000_000*one, 45_000_000_000*one // near the limit of Units
		}
	}
	return all[:n]
}

// quote is a quote asset, with the minimum value of an order.
type quote struct {
	name        string
	minNotional exchange.Units
}

var quotes = []quote{
	{"BTC", one / 10_000}, {"ETH", one / 200}, {"BNB", one / 20}, {"USDT", 10 * one}, {"USDC", 10 * one},
	{"BUSD", 10 * one}, {"TUSD", 10 * one}, {"EUR", 10 * one}, {"TRY", 100 * one}, {"BIDR", 20_000 * one},
}

// randomAsset returns a name of two to seven characters, of which a few are digits.
func randomAsset(random *rand.Rand) string {
	const characters = "BCDFGHJKLMNPQRSTVWXZ13"
	name := make([]byte, 2+random.IntN(6))
	for i := range name {
		name[i] = characters[random.IntN(len(characters))]
	}
	return string(name)
}

// randomListing returns the symbol at an index. The index decides on the rare traits, so that each occurs.
func randomListing(random *rand.Rand, index int, base string, q quote) listing {
	sizes := []exchange.Units{1, 10, 100, 1e3, 1e4, 1e5, 1e6, 1e7, one}
	l := listing{
		base: base, quote: q.name, minNotional: q.minNotional,
		tick: sizes[random.IntN(len(sizes))], step: sizes[2+random.IntN(len(sizes)-2)], margin: random.IntN(4) == 0,
		noMarketLot: index%18 == 0, noPercent: index == 1000,
	}
	switch {
	case index%150 == 77:
		l.base, l.leveraged, l.margin = base+"UP", true, false
	case index%250 == 99:
		l.twoPlaces, l.tick, l.step, l.minNotional = true, one/100, one, 20_000*one
	case random.IntN(4) == 0:
		l.status = "BREAK"
	}
	return l
}

func symbolsOf(all []listing, format func(listing) string) string {
	symbols := make([]string, len(all))
	for i, l := range all {
		if l.status == "" {
			l.status = "TRADING"
		}
		symbols[i] = format(l)
	}
	return strings.Join(symbols, ",")
}

// amount returns an amount as a JSON string.
func (l listing) amount(u exchange.Units) string {
	text := u.AppendFixed(nil)
	return `"` + string(text[:len(text)-exchange.UnitPlaces+l.places()]) + `"`
}

func (l listing) places() int {
	if l.twoPlaces {
		return 2
	}
	return exchange.UnitPlaces
}

// sizeFilters returns the filters that are the same in both years.
func (l listing) sizeFilters() []string {
	const lot = `{"filterType":"%s","maxQty":%s,"minQty":%s,"stepSize":%[3]s}`
	minPrice, maxPrice := l.tick, l.maxPrice
	if l.leveraged {
		minPrice, maxPrice = 512*l.tick, 9728*l.tick
	}
	filters := []string{
		fmt.Sprintf(`{"filterType":"PRICE_FILTER","maxPrice":%s,"minPrice":%s,"tickSize":%s}`, l.amount(maxPrice), l.amount(minPrice), l.amount(l.tick)),
		fmt.Sprintf(lot, "LOT_SIZE", l.amount(l.maxQuantity), l.amount(l.step)),
		`{"filterType":"ICEBERG_PARTS","limit":10}`,
	}
	if !l.noMarketLot {
		filters = append(filters, fmt.Sprintf(lot, "MARKET_LOT_SIZE", l.amount(l.maxMarketQuantity), l.amount(0)))
	}
	if l.leveraged {
		filters = append(filters, fmt.Sprintf(`{"filterType":"MAX_POSITION","maxPosition":%s}`, l.amount(l.maxQuantity/1000)))
	}
	return append(filters, `{"filterType":"MAX_NUM_ORDERS","maxNumOrders":200}`, `{"filterType":"MAX_NUM_ALGO_ORDERS","maxNumAlgoOrders":5}`)
}

func (l listing) permissions() string {
	switch {
	case l.leveraged:
		return `"LEVERAGED"`
	case l.margin:
		return `"SPOT","MARGIN"`
	}
	return `"SPOT"`
}

const document2021 = `{"timezone":"UTC","serverTime":1622505600123,"rateLimits":[` +
	`{"interval":"MINUTE","intervalNum":1,"limit":1200,"rateLimitType":"REQUEST_WEIGHT"},` +
	`{"interval":"SECOND","intervalNum":10,"limit":50,"rateLimitType":"ORDERS"},` +
	`{"interval":"DAY","intervalNum":1,"limit":160000,"rateLimitType":"ORDERS"}],"exchangeFilters":[],"symbols":[%s]}`

// json2021 returns the symbol with its fields in alphabetical order, so that its name comes last.
func (l listing) json2021() string {
	filters := slices.Insert(l.sizeFilters(), 2,
		fmt.Sprintf(`{"applyToMarket":true,"avgPriceMins":5,"filterType":"MIN_NOTIONAL","minNotional":%s}`, l.amount(l.minNotional)))
	if !l.noPercent {
		filters = slices.Insert(filters, 1, `{"avgPriceMins":5,"filterType":"PERCENT_PRICE","multiplierDown":"0.2","multiplierUp":"5"}`)
	}
	return fmt.Sprintf(`{"baseAsset":"%[1]s","baseAssetPrecision":%[3]d,"baseCommissionPrecision":%[3]d,"filters":[%[4]s],`+
		`"icebergAllowed":true,"isMarginTradingAllowed":%[5]t,"isSpotTradingAllowed":%[6]t,"ocoAllowed":true,`+
		`"orderTypes":["LIMIT","LIMIT_MAKER","MARKET","STOP_LOSS_LIMIT","TAKE_PROFIT_LIMIT"],"permissions":[%[7]s],`+
		`"quoteAsset":"%[2]s","quoteAssetPrecision":%[3]d,"quoteCommissionPrecision":%[3]d,"quoteOrderQtyMarketAllowed":true,`+
		`"quotePrecision":%[3]d,"status":"%[8]s","symbol":"%[1]s%[2]s"}`,
		l.base, l.quote, l.places(), strings.Join(filters, ","), l.margin, !l.leveraged, l.permissions(), l.status)
}

const document2026 = `{"timezone":"UTC","serverTime":1780272000123,"rateLimits":[` +
	`{"rateLimitType":"REQUEST_WEIGHT","interval":"MINUTE","intervalNum":1,"limit":6000},` +
	`{"rateLimitType":"ORDERS","interval":"SECOND","intervalNum":10,"limit":100},` +
	`{"rateLimitType":"ORDERS","interval":"DAY","intervalNum":1,"limit":200000},` +
	`{"rateLimitType":"RAW_REQUESTS","interval":"MINUTE","intervalNum":5,"limit":61000}],"exchangeFilters":[],"symbols":[%s],` +
	`"sors":[{"baseAsset":"XRP","symbols":["XRPUSDT","XRPETH"]}]}`

func (l listing) json2026() string {
	filters := append(l.sizeFilters(),
		`{"filterType":"TRAILING_DELTA","minTrailingAboveDelta":10,"maxTrailingAboveDelta":2000,"minTrailingBelowDelta":10,"maxTrailingBelowDelta":2000}`,
		`{"filterType":"PERCENT_PRICE_BY_SIDE","bidMultiplierUp":"5","bidMultiplierDown":"0.2","askMultiplierUp":"5","askMultiplierDown":"0.2","avgPriceMins":5}`,
		fmt.Sprintf(`{"filterType":"NOTIONAL","minNotional":%s,"applyMinToMarket":true,"maxNotional":%s,"applyMaxToMarket":false,"avgPriceMins":5}`,
			l.amount(l.minNotional), l.amount(9_000_000*one)),
		`{"filterType":"MAX_NUM_ORDER_LISTS","maxNumOrderLists":20}`,
		`{"filterType":"MAX_NUM_ORDER_AMENDS","maxNumOrderAmends":10}`)
	return fmt.Sprintf(`{"symbol":"%[1]s%[2]s","status":"%[8]s","baseAsset":"%[1]s","baseAssetPrecision":%[3]d,"quoteAsset":"%[2]s",`+
		`"quotePrecision":%[3]d,"quoteAssetPrecision":%[3]d,"baseCommissionPrecision":%[3]d,"quoteCommissionPrecision":%[3]d,`+
		`"orderTypes":["LIMIT","LIMIT_MAKER","MARKET","STOP_LOSS","STOP_LOSS_LIMIT","TAKE_PROFIT","TAKE_PROFIT_LIMIT"],`+
		`"icebergAllowed":true,"ocoAllowed":true,"otoAllowed":true,"opoAllowed":true,"quoteOrderQtyMarketAllowed":true,`+
		`"allowTrailingStop":true,"cancelReplaceAllowed":true,"amendAllowed":true,"pegInstructionsAllowed":true,`+
		`"isSpotTradingAllowed":%[6]t,"isMarginTradingAllowed":%[5]t,"filters":[%[4]s],"permissions":[],`+
		`"permissionSets":[[%[7]s,"TRD_GRP_004"]],"defaultSelfTradePreventionMode":"EXPIRE_MAKER",`+
		`"allowedSelfTradePreventionModes":["EXPIRE_TAKER","EXPIRE_MAKER","EXPIRE_BOTH","DECREMENT","TRANSFER"]}`,
		l.base, l.quote, l.places(), strings.Join(filters, ","), l.margin, !l.leveraged, l.permissions(), l.status)
}
