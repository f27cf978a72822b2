package aggregator

import (
	"iter"

	"hedgehog/exchange"
)

// Rebuild returns the candles, by length, for which trades is provably complete: it has all ids from the last trade before
// the candle to the first one after it. The trades are in order of id.
func Rebuild(trades iter.Seq2[exchange.TradeEvent, error]) (map[int][]exchange.UnitCandle, error) {
	var open Candles
	var complete []*exchange.Candle
	next := int64(-1)
	for t, err := range trades {
		if err != nil {
			return nil, err
		}
		if t.ID != next {
			open.Drop()
			for _, minutes := range exchange.CandleMinutes {
				open.SkipUntil(minutes, exchange.CandleStart(t.TradeTime, minutes)+exchange.Minutes(minutes))
			}
		}
		complete, next = open.Add(&t, complete), t.ID+1
	}
	byLength := make(map[int][]exchange.UnitCandle)
	for _, c := range complete {
		byLength[c.Minutes] = append(byLength[c.Minutes], c.InUnits())
	}
	return byLength, nil
}
