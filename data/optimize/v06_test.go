package optimize_test

import (
	"strings"
	"testing"

	"hedgehog/data/optimize"
	"hedgehog/exchange"
)

func TestAStudyOfRelease06ContinuesOnlyIfItsResultsStand(t *testing.T) {
	for _, tt := range []struct {
		now  optimize.Definition
		want bool
	}{
		{optimize.Definition{Strategy: "grid"}, true},
		{optimize.Definition{Strategy: "dca"}, true},
		{optimize.Definition{Strategy: "dca", Slippage: d("0.02")}, false},
		{optimize.Definition{Strategy: "trend"}, false},
		{optimize.Definition{Strategy: "grid", Source: "digest"}, false},
		{optimize.Definition{Strategy: "grid", Latency: 1}, false},
		{optimize.Definition{Strategy: "grid", PartialFills: true}, false},
		{optimize.Definition{Strategy: "grid", MarketDefinition: optimize.MarketDefinition{CandleMinutes: 1}}, false},
		{optimize.Definition{Strategy: "grid", Others: []optimize.MarketDefinition{{CandleMinutes: 1}}}, false},
	} {
		old := tt.now
		old.Version, tt.now.Version = 5, 8
		warns := strings.Contains(strings.Join(old.Warnings(), ""), "corrected")
		if got := tt.now.Continues(old, nil); got != tt.want || warns == tt.want || tt.now.Warnings() != nil {
			t.Errorf("%+v: continues is %t, warnings %q", old, got, old.Warnings())
		}
		if old.Digest = "other trades"; tt.now.Continues(old, nil) {
			t.Errorf("%+v continues with other trades", old)
		}
	}
}

func TestAStudyOfRelease07To09ContinuesOnlyIfItsResultsStand(t *testing.T) {
	candles := optimize.MarketDefinition{CandleMinutes: 1}
	for _, tt := range []struct {
		version int
		now     optimize.Definition
		want    bool
	}{
		{6, optimize.Definition{Source: "digest", MarketDefinition: candles}, true},
		{6, optimize.Definition{Strategy: "grid", PartialFills: true}, true},
		{6, optimize.Definition{Strategy: "grid", PartialFills: true, MarketDefinition: candles}, false},
		{6, optimize.Definition{Strategy: "grid", Latency: 1}, false},
		{7, optimize.Definition{Strategy: "dca", Latency: 1, MarketDefinition: candles}, true},
		{7, optimize.Definition{Strategy: "grid", PartialFills: true}, true},
		{8, optimize.Definition{Strategy: "grid", PartialFills: true, MarketDefinition: candles}, true},
		{8, optimize.Definition{Source: "digest", MarketDefinition: candles}, true},
		{8, optimize.Definition{Source: "digest", Candles: "of another symbol"}, false},
		{8, optimize.Definition{Source: "digest", Latency: 1}, false},
		{8, optimize.Definition{Strategy: "trend", PartialFills: true}, false},
		{7, optimize.Definition{Strategy: "grid", PartialFills: true, Others: []optimize.MarketDefinition{{Rules: exchange.Symbol{Name: "BTCUSDT.P"}}}}, false},
		{7, optimize.Definition{Strategy: "grid", PartialFills: true, MarketDefinition: candles}, false},
	} {
		old := tt.now
		old.Version, tt.now.Version = tt.version, 9
		warns := strings.Contains(strings.Join(old.Warnings(), ""), "corrected")
		if got := tt.now.Continues(old, nil); got != tt.want || warns == tt.want {
			t.Errorf("%+v: continues is %t, warnings %q", old, got, old.Warnings())
		}
	}
}
