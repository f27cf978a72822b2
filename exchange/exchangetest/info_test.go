package exchangetest_test

import (
	"encoding/json"
	"regexp"
	"testing"

	"hedgehog/exchange/exchangetest"
)

func TestInfosAreIrregular(t *testing.T) {
	for _, c := range []struct {
		info    exchangetest.Info
		symbols int
		// Each pattern matches the text of all symbols, of some but not all, or of none.
		all, some, none []string
	}{
		{
			exchangetest.Info2021, 1500,
			[]string{`"MIN_NOTIONAL"`, `"symbol":"\w+"}$`},
			[]string{
				`"status":"BREAK"`, `"isSpotTradingAllowed":false`, `"MARGIN"`, `"LEVERAGED"`,
				`"MARKET_LOT_SIZE"`, `"PERCENT_PRICE"`, `"MAX_POSITION"`, `"stepSize":"0\.00000000"`,
				`"baseAssetPrecision":2,`, `"tickSize":"0\.01"`, `"tickSize":"0\.00000001"`, `"tickSize":"1\.00000000"`,
				`"maxQty":"\d{11}\.`, `"minPrice":"[0.]*512`, `"symbol":"\d`,
			},
			[]string{`"NOTIONAL"`, `"PERCENT_PRICE_BY_SIDE"`, `"permissionSets"`},
		},
		{
			exchangetest.Info2026, 625,
			[]string{`^{"symbol"`, `"NOTIONAL"`, `"PERCENT_PRICE_BY_SIDE"`, `"TRAILING_DELTA"`, `"permissions":\[\],"permissionSets"`},
			[]string{`"status":"BREAK"`, `"status":"HALT"`, `"status":"CANCEL_ONLY"`, `"symbol":"\p{Han}+USDT"`, `"quoteAsset":"\d+"`},
			[]string{`"MIN_NOTIONAL"`, `"PERCENT_PRICE"`},
		},
	} {
		var document struct{ Symbols []json.RawMessage }
		if err := json.Unmarshal(c.info.JSON(), &document); err != nil {
			t.Fatal(err)
		}
		names, name := make(map[string]bool), regexp.MustCompile(`"symbol":"[^"]+"`)
		for _, s := range document.Symbols {
			names[string(name.Find(s))] = true
		}
		if len(document.Symbols) != c.symbols || len(names) != c.symbols {
			t.Errorf("%d: %d symbols with %d names, want %d", c.info, len(document.Symbols), len(names), c.symbols)
		}
		check := func(patterns []string, least, most int) {
			for _, pattern := range patterns {
				n, re := 0, regexp.MustCompile(pattern)
				for _, s := range document.Symbols {
					if re.Match(s) {
						n++
					}
				}
				if n < least || n > most {
					t.Errorf("%d: %s matches %d symbols, want %d to %d", c.info, pattern, n, least, most)
				}
			}
		}
		check(c.all, c.symbols, c.symbols)
		check(c.some, 1, c.symbols-1)
		check(c.none, 0, 0)
	}
}
