package market

import (
	"errors"
	"fmt"
	"math"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/sqlite"
)

// oddCandles returns candles with the extremes of what a block can have.
func oddCandles() (candles []exchange.UnitCandle) {
	for i, amounts := range [][5]string{
		{"50400", "50450.5", "49500", "49600", "600.5"},
		{"0.00000001", "92233720368.54775807", "0.00000001", "92233720368.54775807", "92233720368.54775808"},
		{"0.000000001", "3", "0.0000000001", "2", "0.30000000000000004"},
		{"2", "1", "4", "3", "1234567890123456789012345678901234567890"}, // the high is below the low
	} {
		c := exchange.Candle{Symbol: "A", Minutes: 1, StartTime: exchange.Micros(5 + i*i*60_000_000), Trades: int64(i) * (math.MaxInt64 / 3)}
		for j, amount := range c.Amounts() {
			*amount = decimal.RequireFromString(amounts[j])
		}
		candles = append(candles, c.InUnits())
	}
	return candles
}

func candlesText(candles []exchange.UnitCandle) (text string) {
	for _, c := range candles {
		text += fmt.Sprintln(c.Candle("A", 1))
	}
	return text
}

// FuzzDecodeCandleBlock decodes damaged blocks whose checksum is valid by chance.
func FuzzDecodeCandleBlock(f *testing.F) {
	s := candleSeries("A", 1)
	for _, candles := range [][]exchange.UnitCandle{oddCandles(), oddCandles()[:1], oddCandles()[2:]} {
		b := newCandleBlock(s, candles)
		content, _ := b.unseal()
		f.Add(content, b.first, b.last, b.count)
	}
	f.Fuzz(func(t *testing.T, content []byte, first, last int64, count int) {
		b := candleBlock{block{series: s, first: first, last: last}, count}
		b.data = b.seal(content[:len(content):len(content)])
		decoded, err := b.decode(nil)
		if err != nil {
			if !errors.Is(err, sqlite.ErrCorrupt) {
				t.Errorf("error %v, want %v", err, sqlite.ErrCorrupt)
			}
			return
		}
		for i := range decoded {
			if !validCandle(&decoded[i]) || i > 0 && decoded[i].StartTime <= decoded[i-1].StartTime {
				t.Fatalf("candle %d is invalid:\n%s", i, candlesText(decoded))
			}
		}
		if again, err := newCandleBlock(s, decoded).decode(nil); err != nil || candlesText(again) != candlesText(decoded) {
			t.Errorf("%swas encoded and decoded as\n%s%v", candlesText(decoded), candlesText(again), err)
		}
	})
}

func TestEveryChangeOfACandleBlockIsFound(t *testing.T) {
	b := newCandleBlock(candleSeries("A", 1), oddCandles())
	if got, err := b.decode(nil); err != nil || candlesText(got) != candlesText(oddCandles()) {
		t.Fatalf("decoded\n%s%v; want\n%s", candlesText(got), err, candlesText(oddCandles()))
	}
	for i := range b.data {
		b.data[i] ^= 1
		if _, err := b.decode(nil); !errors.Is(err, sqlite.ErrCorrupt) {
			t.Errorf("byte %d has changed: %v, want %v", i, err, sqlite.ErrCorrupt)
		}
		b.data[i] ^= 1
	}
	for name, change := range map[string]func(*candleBlock){
		"times": func(b *candleBlock) { b.first, b.last = b.first+1, b.last+1 },
		"last":  func(b *candleBlock) { b.last++ },
		"more":  func(b *candleBlock) { b.count++ },
		"fewer": func(b *candleBlock) { b.count-- },
	} {
		changed := b
		change(&changed)
		if _, err := changed.decode(nil); !errors.Is(err, sqlite.ErrCorrupt) {
			t.Errorf("%s: %v, want %v", name, err, sqlite.ErrCorrupt)
		}
	}
}
