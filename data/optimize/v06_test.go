package optimize_test

import (
	"strings"
	"testing"

	"hedgehog/data/optimize"
)

func TestAStudyOfAnEarlierReleaseContinuesOnlyIfItsResultsStand(t *testing.T) {
	candles := optimize.MarketDefinition{CandleMinutes: 1}
	for _, tt := range []struct {
		version int
		now     optimize.Definition
		want    bool
	}{
		{5, optimize.Definition{Strategy: "naive"}, true},
		{5, optimize.Definition{Strategy: "dca"}, false},
		{5, optimize.Definition{Strategy: "naive", Latency: 1}, false},
		{5, optimize.Definition{Strategy: "naive", MarketDefinition: candles}, false},
		{5, optimize.Definition{Strategy: "naive", Others: []optimize.MarketDefinition{candles}}, false},
		{6, optimize.Definition{Strategy: "naive", MarketDefinition: candles}, true},
		{6, optimize.Definition{Strategy: "naive", Latency: 1}, false},
		{7, optimize.Definition{Strategy: "naive", Latency: 1, MarketDefinition: candles}, true},
		{8, optimize.Definition{Strategy: "naive", Slippage: d("0.02")}, true},
		{9, optimize.Definition{Strategy: "naive"}, true},
		{9, optimize.Definition{Strategy: "naive", PartialFills: true}, false},
		{9, optimize.Definition{Strategy: "naive", Source: "digest"}, false},
		{9, optimize.Definition{Strategy: "naive", Exits: true}, false},
		{9, optimize.Definition{Strategy: "naive", Others: []optimize.MarketDefinition{{}}}, false},
		{9, optimize.Definition{Strategy: "naive", Hold: 1}, false},
		{9, optimize.Definition{Strategy: "naive", MarketDefinition: optimize.MarketDefinition{CandleMinutes: 7 * 1440}}, false},
		{9, optimize.Definition{Strategy: "grid"}, false},
		{9, optimize.Definition{Strategy: "trend"}, false},
		{10, optimize.Definition{Strategy: "naive", Hold: 1}, false},
		{10, optimize.Definition{Strategy: "grid"}, true},
		{10, optimize.Definition{Strategy: "trend"}, false},
		{10, optimize.Definition{Strategy: "dca"}, false},
		{10, optimize.Definition{Strategy: "grid", PartialFills: true}, false},
		{10, optimize.Definition{Strategy: "trend", Exits: true}, false},
		{10, optimize.Definition{Strategy: "script", Source: "digest"}, false},
		{11, optimize.Definition{Strategy: "dca", Latency: 1, PartialFills: true}, true},
		{11, optimize.Definition{Strategy: "grid"}, true},
		{11, optimize.Definition{Strategy: "dca", Exits: true}, false},
		{11, optimize.Definition{Strategy: "grid", Wallet: d("500")}, false},
		{11, optimize.Definition{Strategy: "trend", Wallet: d("500")}, false},
		{11, optimize.Definition{Strategy: "reversion", Hold: 2}, false},
		{11, optimize.Definition{Strategy: "grid", Latency: 1}, false},
		{11, optimize.Definition{Strategy: "script", Source: "digest"}, false},
		{12, optimize.Definition{Strategy: "naive"}, true},
		{12, optimize.Definition{Strategy: "grid", Latency: 1}, true},
		{12, optimize.Definition{Strategy: "dca", PartialFills: true}, true},
		{12, optimize.Definition{Strategy: "dca", Wallet: d("500")}, false},
		{12, optimize.Definition{Strategy: "grid", Hold: 2}, false},
		{12, optimize.Definition{Strategy: "naive", Exits: true}, false},
		{12, optimize.Definition{Strategy: "reversion"}, false},
		{12, optimize.Definition{Strategy: "script", Source: "digest"}, false},
	} {
		old := tt.now
		old.Version, tt.now.Version = tt.version, 13
		warns := strings.Contains(strings.Join(old.Warnings(), ""), "corrected")
		if got := tt.now.Continues(old, nil); got != tt.want || warns == tt.want || tt.now.Warnings() != nil {
			t.Errorf("%+v: continues is %t, warnings %q", old, got, old.Warnings())
		}
		otherTrades, withExits, otherBrake := tt.now, tt.now, tt.now
		otherTrades.Digest, withExits.Exits, otherBrake.Brake = "other", true, new(0)
		for _, now := range []optimize.Definition{otherTrades, withExits, otherBrake} {
			if now.Continues(old, nil) {
				t.Errorf("%+v continues %+v", now, old)
			}
		}
	}
}

func TestASearchForTheHighestCostDoesNotContinue(t *testing.T) {
	for _, costs := range [][2]bool{{false, false}, {true, false}, {false, true}} {
		old := optimize.Definition{Version: 12, Strategy: "grid", RanksCost: costs[0]}
		now := optimize.Definition{Version: 13, Strategy: "grid", RanksCost: costs[1]}
		if got := now.Continues(old, nil); got != (costs == [2]bool{}) {
			t.Errorf("costs %v: continues is %v", costs, got)
		}
		warns := strings.Contains(strings.Join(old.Warnings(), ""), "highest cost")
		if warns != old.RanksCost || len(now.Warnings()) > 0 {
			t.Errorf("costs %v: warnings %q, and %q for a new search", costs, old.Warnings(), now.Warnings())
		}
	}
}
