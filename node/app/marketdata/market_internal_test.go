package marketdata

import (
	"slices"
	"testing"

	"hedgehog/exchange"
)

func TestFillsOfAMovedSymbolAreListedOnce(t *testing.T) {
	former := []exchange.Fill{{OrderID: 1, TradeID: 11, Time: 5}, {OrderID: 1, TradeID: 10, Time: 4}}
	// The new owner knows only the sums of earlier fills.
	owner := []exchange.Fill{{OrderID: 3, TradeID: 20, Time: 9}, {OrderID: 2, TradeID: -1, Time: 6}, {OrderID: 1, TradeID: -1, Time: 5}}
	want := []exchange.Fill{owner[0], owner[1], former[0], former[1]}
	same := func(a, b exchange.Fill) bool { return a.OrderID == b.OrderID && a.TradeID == b.TradeID }
	for _, answers := range [][][]exchange.Fill{{former, owner}, {owner, former}, {owner, former, former}} {
		if got := mergeFills(answers); !slices.EqualFunc(got, want, same) {
			t.Errorf("merged fills %+v, want %+v", got, want)
		}
	}
}

func TestIncompleteCandleOfOneNodeDoesNotHideTheCompleteOne(t *testing.T) {
	incomplete := []exchange.Candle{{StartTime: 1, Trades: 2}, {StartTime: 2, Trades: 9}}
	complete := []exchange.Candle{{StartTime: 1, Trades: 7}, {StartTime: 2, Trades: 3}}
	for _, answers := range [][][]exchange.Candle{{incomplete, complete}, {complete, incomplete}} {
		got := mergeCandles(answers)
		if len(got) != 2 || got[0].Trades != 7 || got[1].Trades != 9 {
			t.Errorf("merged candles %+v, want those with 7 and 9 trades", got)
		}
	}
}
