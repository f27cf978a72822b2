package market

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
)

func TestBlocksKeepAmountsOfAnyScale(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		least := rapid.Int32Range(-15, exchange.MaxPlaces).Draw(t, "least places")
		amount := func() exchange.Units {
			u, _ := exchange.NewUnits(rapid.Uint64Range(1, 1e17-1).Draw(t, "digits"), rapid.Int32Range(least, exchange.MaxPlaces).Draw(t, "places"))
			return u
		}
		var trades []exchange.Trade
		var candles []exchange.UnitCandle
		for i := range rapid.Int64Range(1, 4).Draw(t, "count") {
			at := exchange.Minutes(int(i + 1))
			trades = append(trades, exchange.Trade{ID: i, Time: at, Price: amount(), Quantity: amount()})
			candles = append(candles, exchange.UnitCandle{StartTime: at, Open: amount(), High: amount(), Low: amount(), Close: amount(), Volume: amount()})
		}
		if got, err := newBlock(tradeSeries("A"), tradeList{trades: trades}).decodeTrades(nil); err != nil || !slices.Equal(got, trades) {
			t.Errorf("%v were decoded as %v, %v", trades, got, err)
		}
		if got, err := newCandleBlock(candleSeries("A", 1), candles).decode(nil); err != nil || !slices.Equal(got, candles) {
			t.Errorf("%v were decoded as %v, %v", candles, got, err)
		}
	})
}

// The first block is as release 0.4 has written it.
func TestOnlyBlocksThatNeedExponentsHaveThem(t *testing.T) {
	for _, c := range []struct {
		amounts [4]string
		want    []byte
	}{
		{[4]string{"0.0000004", "0.00000005", "0.00000041", "0.00000007"}, []byte{1, 1, 1, 7, 1, 80, 2, 5, 7, 0}},
		{[4]string{"0.00000004", "500000000001", "0.000000041", "500000000001"}, []byte{0, 9, 0, 1, 1, 0x81, 0x90, 0xca, 0xd2, 0xc6, 0x0e, 7, 1, 80, 2, 1, 1, 0}},
	} {
		u := func(i int) exchange.Units { return exchange.MustParseUnits(c.amounts[i]) }
		trades := []exchange.Trade{{ID: 1, Time: 7, Price: u(0), Quantity: u(1)}, {ID: 2, Time: 8, Price: u(2), Quantity: u(3)}}
		if got, _ := newBlock(tradeSeries("A"), tradeList{trades: trades}).columns(); !slices.Equal(got, c.want) {
			t.Errorf("%v: %v, want %v", c.amounts, got, c.want)
		}
	}
}
