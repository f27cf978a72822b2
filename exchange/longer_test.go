package exchange_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

func TestWeeksBeginOnMonday(t *testing.T) {
	monday := exchange.Micros(time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC).UnixMicro())
	week := exchange.Minutes(exchange.WeekMinutes)
	for at, want := range map[exchange.Micros]exchange.Micros{monday: monday, monday + week - 1: monday, monday - 1: monday - week} {
		if got := exchange.CandleStart(at, exchange.WeekMinutes); got != want {
			t.Errorf("the week of %s begins at %s, want %s", at.Time(), got.Time(), want.Time())
		}
	}
}

func minuteCandle(minute int, price, volume int64) exchange.Candle {
	p := decimal.New(price, 0)
	return exchange.Candle{Minutes: 1, StartTime: exchange.Minutes(minute), Open: p, High: p, Low: p, Close: p, Volume: decimal.New(volume, 0)}
}

func describeCandles(candles []exchange.Candle) (text string) {
	for _, c := range candles {
		text += fmt.Sprintf("%d: %s %s %s %s %s, ", c.StartTime/exchange.Minute, c.Open, c.High, c.Low, c.Close, c.Volume)
	}
	return text
}

func TestMergedCandlesHaveOnlyThePricesOfTrades(t *testing.T) {
	merged := exchange.MergeCandles([]exchange.Candle{
		minuteCandle(0, 5, 1), minuteCandle(1, 9, 2), minuteCandle(2, 4, 3), minuteCandle(3, 4, 0), minuteCandle(4, 7, 1), minuteCandle(5, 7, 0), minuteCandle(10, 8, 1),
	}, 3, 10)
	if got, want := describeCandles(merged), "0: 5 9 4 4 6, 3: 7 7 7 7 1, 6: 7 7 7 7 0, 9: 8 8 8 8 1, "; got != want {
		t.Errorf("candles %q, want %q", got, want)
	}
}

// minuteSource has candles of a minute, and sends earlier ones in pages of 300.
type minuteSource []exchange.Candle

func (s minuteSource) Candles(_ context.Context, _ string, _, limit int) ([]exchange.Candle, error) {
	return s[max(len(s)-limit, 0):], nil
}

func (s minuteSource) CandlesBefore(ctx context.Context, symbol string, minutes int, before exchange.Micros) ([]exchange.Candle, error) {
	return s[:slices.IndexFunc(s, func(c exchange.Candle) bool { return c.StartTime >= before })].Candles(ctx, symbol, minutes, 300)
}

func TestLatestCandlesAreMadeFromSeveralPages(t *testing.T) {
	var source minuteSource
	for minute := range 2402 {
		source = append(source, minuteCandle(minute, int64(minute+1), 1))
	}
	for limit, want := range map[int]string{
		2: "2397: 2398 2400 2398 2400 3, ", 500: "903: 904 906 904 906 3, ", 1000: "0: 1 3 1 3 3, ",
	} {
		got, err := exchange.LatestCandles(t.Context(), source, "A", 3, limit)
		if err != nil || len(got) != min(limit, 801) {
			t.Fatalf("limit %d: %d candles, %v", limit, len(got), err)
		}
		if ends := describeCandles([]exchange.Candle{got[0], got[len(got)-1]}); ends != want+"2400: 2401 2402 2401 2402 2, " {
			t.Errorf("limit %d: the first and the last candle are %q", limit, ends)
		}
	}
}
