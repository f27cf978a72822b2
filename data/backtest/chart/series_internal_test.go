package chart

import (
	"encoding/json"
	"math"
	"reflect"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

func TestTooManyCandlesBecomeThoseOfALongerLength(t *testing.T) {
	const minute = 60_000_000
	grown, long := series{Candles: Candles{Minutes: 1}}, series{Candles: Candles{Minutes: 5}}
	for i := range maxCandles + 100 {
		trade := exchange.Trade{Time: exchange.Micros(i+3) * minute, Price: exchange.Units(1e8 + i*7919%1000), Quantity: 1e8}
		for _, s := range []*series{&grown, &long} {
			s.addTrades([]exchange.Trade{trade})
			s.addIndicators(trade.Time, []strategy.Indicator{{Name: "count", Values: []float64{float64(i)}}})
		}
	}
	if grown.Minutes != 5 || !reflect.DeepEqual(grown, long) {
		t.Errorf("%d candles of %d minutes, want the same as the %d of 5 minutes", len(grown.Open), grown.Minutes, len(long.Open))
	}
}

func TestCandlesWithoutTradesHaveThePreviousClose(t *testing.T) {
	s := series{Candles: Candles{Minutes: 1}}
	s.addTrades([]exchange.Trade{{Time: 61e6, Price: 2e8, Quantity: 1e8}, {Time: 62e6, Price: 4e8, Quantity: 5e7}, {Time: 63e6, Price: 3e8}, {Time: 180e6, Price: 5e8, Quantity: 7e8}})
	want := Candles{From: 60e6, Minutes: 1, Open: []float64{2, 3, 5}, High: []float64{4, 3, 5}, Low: []float64{2, 3, 5}, Close: []float64{3, 3, 5}, Volume: []float64{1.5, 0, 7}}
	if !reflect.DeepEqual(s.Candles, want) {
		t.Errorf("candles %+v, want %+v", s.Candles, want)
	}
}

func TestNumbersThatJSONLacksAreNull(t *testing.T) {
	got, err := json.Marshal(Numbers{1.0 / 3, math.NaN(), math.Inf(-1), 1e300, 2e-9})
	if want := "[0.33333334,null,null,null,2e-09]"; err != nil || string(got) != want {
		t.Errorf("%s, %v; want %s", got, err, want)
	}
}
