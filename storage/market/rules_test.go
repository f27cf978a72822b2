package market_test

import (
	"fmt"
	"path/filepath"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/storagetest"
)

func TestPutRulesReplacesRules(t *testing.T) {
	db := storagetest.Open(t, filepath.Join(t.TempDir(), "hedgehog.db"))
	rules := exchange.Symbol{
		Name: "XRPETH", Status: "TRADING", BaseAsset: "XRP", QuoteAsset: "ETH", BaseAssetPrecision: 8, QuoteAssetPrecision: 8,
		Filters: exchange.Filters{
			TickSize: decimal.New(1, -8), StepSize: decimal.New(1, 0), MinQuantity: decimal.New(1, 0),
			NotionalFilter: "MIN_NOTIONAL", MinNotional: decimal.New(5, -3), AvgPriceMinutes: 5, MaxNumOrders: 200,
		},
	}
	other := exchange.Symbol{Name: "BTCUSDT", BaseAsset: "BTC", QuoteAsset: "USDT"}
	if err := db.Market.PutRules(t.Context(), []exchange.Symbol{rules, other}); err != nil {
		t.Fatal(err)
	}
	rules.Filters.TickSize = decimal.New(1, -7)
	if err := db.Market.PutRules(t.Context(), []exchange.Symbol{rules}); err != nil {
		t.Fatal(err)
	}
	got, ok, err := db.Market.Rules(t.Context(), "XRPETH")
	if err != nil || !ok || !got.Filters.TickSize.Equal(rules.Filters.TickSize) {
		t.Fatalf("rules %+v, %t, %v; want %+v", got, ok, err, rules)
	}
	if want, have := fmt.Sprint(rules), fmt.Sprint(got); have != want {
		t.Errorf("rules %s, want %s", have, want)
	}
	if _, ok, err := db.Market.Rules(t.Context(), "BTCUSDT"); err != nil || !ok {
		t.Errorf("the other symbol's rules: %t, %v; want them to stay", ok, err)
	}
	if got, ok, err := db.Market.Rules(t.Context(), "NONE"); err != nil || ok {
		t.Errorf("rules of an unknown symbol: %+v, %t, %v", got, ok, err)
	}
}

func TestPutRulesKeepsMarginTiersUntilOthersAreKnown(t *testing.T) {
	db := storagetest.Open(t, filepath.Join(t.TempDir(), "hedgehog.db"))
	tiers := func(percent int64) []exchange.MarginTier {
		return []exchange.MarginTier{{Rate: decimal.New(percent, -2)}}
	}
	for _, c := range []struct{ put, want []exchange.MarginTier }{{nil, nil}, {tiers(5), tiers(5)}, {nil, tiers(5)}, {tiers(1), tiers(1)}} {
		if err := db.Market.PutRules(t.Context(), []exchange.Symbol{{Name: "XRPUSDT.P", Tiers: c.put}}); err != nil {
			t.Fatal(err)
		}
		if got, _, err := db.Market.Rules(t.Context(), "XRPUSDT.P"); err != nil || fmt.Sprint(got.Tiers) != fmt.Sprint(c.want) {
			t.Errorf("after %v: tiers %v, %v; want %v", c.put, got.Tiers, err, c.want)
		}
	}
}
