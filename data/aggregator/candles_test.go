package aggregator_test

import (
	"testing"

	"pgregory.net/rapid"

	"hedgehog/data/aggregator"
	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
)

// drawTrades returns random trades with consecutive ids and times that never decrease.
func drawTrades(rt *rapid.T, symbol string) []*exchange.TradeEvent {
	at := midnight + exchange.Micros(rapid.Int64Range(0, int64(day)).Draw(rt, "start"))
	id := rapid.Int64Range(1, 1000).Draw(rt, "first id")
	var trades []*exchange.TradeEvent
	for range rapid.IntRange(0, 60).Draw(rt, "trades") {
		// Prices of different lengths, since comparing them as text would be wrong.
		price := exchange.Units(rapid.Int64Range(1, 1200).Draw(rt, "price")) * rapid.SampledFrom([]exchange.Units{1e5, 1e6, 1e7, 1e8}).Draw(rt, "unit of the price")
		trades = append(trades, &exchange.TradeEvent{
			Symbol: symbol, ID: id, TradeTime: at, Price: price, Quantity: exchange.Units(rapid.Int64Range(1, 1000).Draw(rt, "quantity")) * 1e6,
		})
		id++
		unit := rapid.SampledFrom([]exchange.Micros{1, second, minute, 60 * minute}).Draw(rt, "unit")
		at += unit * exchange.Micros(rapid.Int64Range(0, 30).Draw(rt, "pause"))
	}
	return trades
}

func TestCandlesMatchSimpleGroupingOfRandomTrades(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		trades := drawTrades(rt, symbol)
		var candles aggregator.Candles
		var complete []*exchange.Candle
		for _, trade := range trades {
			complete = candles.Add(trade, complete)
		}
		for _, minutes := range exchange.CandleMinutes {
			wantCandles(rt, ofLength(complete, minutes), plainCandles(trades, int64(minutes)))
		}
	})
}

func TestCandlesMatchSimpleGroupingOfADay(t *testing.T) {
	trades := tradesOfADay()
	var candles aggregator.Candles
	var complete []*exchange.Candle
	for _, trade := range trades {
		complete = candles.Add(trade, complete)
	}
	// One more trade a day later completes the open candles.
	next := trade(trades[len(trades)-1].ID+1, midnight+day, "0.0015")
	complete = candles.Add(next, complete)
	for _, minutes := range exchange.CandleMinutes {
		want := plainCandles(append(trades, next), int64(minutes))
		wantCandles(t, ofLength(complete, minutes), want)
		var sum int64
		for _, c := range want {
			sum += c.Trades
		}
		if sum != exchangetest.FirstDayTrades {
			t.Errorf("the candles of %d minutes count %d trades, want %d", minutes, sum, exchangetest.FirstDayTrades)
		}
	}
	whole := ofLength(complete, 1440)
	if len(whole) != 1 || whole[0].StartTime != midnight {
		t.Errorf("candles of 1440 minutes: %v, want one that starts at midnight", whole)
	}
}

func TestTradeAtStartOfCandleBelongsToIt(t *testing.T) {
	for i, minutes := range exchange.CandleMinutes {
		length := exchange.Micros(minutes) * minute
		var candles aggregator.Candles
		candles.Add(trade(1, midnight, "10"), nil)
		if complete := candles.Add(trade(2, midnight+length-1, "9.5"), nil); len(ofLength(complete, minutes)) != 0 {
			t.Errorf("the candle of %d minutes is complete a microsecond before its end: %v", minutes, complete)
		}
		complete := candles.Add(trade(3, midnight+length, "11"), nil)
		if len(complete) != i+1 {
			t.Errorf("%d candles are complete after %d minutes, want all up to that length", len(complete), minutes)
		}
		wantCandles(t, ofLength(complete, minutes), []exchange.Candle{{
			Symbol: symbol, Minutes: minutes, StartTime: midnight, Open: amount("10"), High: amount("10"), Low: amount("9.5"),
			Close: amount("9.5"), Volume: amount("4"), Trades: 2,
		}})
	}
}

func TestLateTradeIsAddedToOpenCandle(t *testing.T) {
	var candles aggregator.Candles
	candles.Add(trade(1, midnight+minute, "10"), nil)
	if complete := candles.Add(trade(2, midnight+minute-1, "12"), nil); len(complete) != 0 {
		t.Fatalf("a late trade completes %v", complete)
	}
	complete := ofLength(candles.Add(trade(3, midnight+2*minute, "11"), nil), 1)
	wantCandles(t, complete, []exchange.Candle{{
		Symbol: symbol, Minutes: 1, StartTime: midnight + minute, Open: amount("10"), High: amount("12"), Low: amount("10"),
		Close: amount("12"), Volume: amount("4"), Trades: 2,
	}})
}

func TestVolumeCanExceedUnits(t *testing.T) {
	var candles aggregator.Candles
	for id := range int64(3) {
		candles.Add(&exchange.TradeEvent{Symbol: symbol, ID: id + 1, TradeTime: midnight, Price: 1, Quantity: 90_000_000_000e8}, nil)
	}
	complete := candles.Add(trade(4, midnight+minute, "1"), nil)
	if len(complete) != 1 || complete[0].Volume.String() != "270000000000" {
		t.Errorf("candles %+v, want one with the volume 270000000000", complete)
	}
}

func BenchmarkAdd(b *testing.B) {
	var candles aggregator.Candles
	var complete []*exchange.Candle
	t := trade(1, midnight, "0.00141342")
	b.ReportAllocs()
	for b.Loop() {
		t.TradeTime += second
		complete = candles.Add(t, complete[:0])
	}
}
