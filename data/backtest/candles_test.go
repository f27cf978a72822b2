package backtest_test

import (
	"fmt"
	"slices"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// recorder records the candles that a strategy sees.
type recorder struct{ seen *[]string }

func (r recorder) Decide(in *strategy.Input) (strategy.Plan, error) {
	c := in.Candles[0]
	*r.seen = nil
	for i := range c.Open {
		*r.seen = append(*r.seen, fmt.Sprintln(c.Open[i], c.High[i], c.Low[i], c.Close[i], c.Volume[i]))
	}
	return strategy.Plan{}, nil
}

// The trades that AppendCandle makes from candles give a strategy the same candles again.
func TestAppendCandleKeepsCandles(t *testing.T) {
	candle := func(n int, open, high, low, last, volume string) exchange.Candle {
		return exchange.Candle{Minutes: 5, StartTime: 1570795200_000_000 + exchange.Micros(n)*300_000_000,
			Open: d(open), High: d(high), Low: d(low), Close: d(last), Volume: d(volume), Trades: 9}
	}
	candles := []exchange.Candle{
		candle(0, "0.5", "0.53", "0.49", "0.51", "400"), candle(1, "0.51", "0.51", "0.4", "0.41", "80"),
		candle(2, "0.41", "0.41", "0.41", "0.41", "0"), candle(3, "0.41", "0.6", "0.41", "0.6", "4"), candle(4, "0.6", "0.6", "0.6", "0.6", "4"),
	}
	var trades []exchange.Trade
	for i := range candles {
		trades = backtest.AppendCandle(trades, int64(len(trades))+1, &candles[i])
	}
	var got, want []string
	for _, c := range candles[:4] {
		want = append(want, fmt.Sprintln(c.Open, c.High, c.Low, c.Close, c.Volume))
	}
	definition := strategy.Definition{
		Name: "recorder", Series: func(strategy.Params) []strategy.Series { return []strategy.Series{{Minutes: 5, Count: 4}} },
		New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return recorder{&got}, nil },
	}
	mustRun(t, backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), &definition), backtest.Memory(trades))
	if !slices.Equal(got, want) {
		t.Errorf("candles\n got %q\nwant %q", got, want)
	}
	if prices := fmt.Sprint(trades[1].Price, trades[2].Price, trades[5].Price, trades[6].Price); prices != "0.49 0.53 0.51 0.4" {
		t.Errorf("the prices between open and close are %s, want the low first in a rising candle, and the high in a falling one", prices)
	}
}

// The volume of a candle of more than 92 billion coins was replaced by 10 billion.
func TestAppendCandleKeepsTheVolumeOfCheapCoins(t *testing.T) {
	const want = 4
	for _, volume := range []string{"92000000000", "93000000001", "2880000000000", "93000000000.12345678", "0.000000005"} {
		c := exchange.Candle{Minutes: 60, Open: d("0.00001"), High: d("0.00001"), Low: d("0.00001"), Close: d("0.00001"), Volume: d(volume)}
		trades := backtest.AppendCandle(nil, 7, &c)
		var sum exchange.Volume
		for i, trade := range trades {
			sum.Add(trade.Quantity)
			if trade.ID != int64(7+i) {
				t.Errorf("trade %d has the id %d", i, trade.ID)
			}
		}
		if rest := c.Volume.Sub(sum.Decimal()); len(trades) != want || rest.Abs().GreaterThan(d("0.00001")) {
			t.Errorf("volume %s: %d trades of together %s, want %d", volume, len(trades), sum.Decimal(), want)
		}
	}
}

// The volume of an hour of trillions of coins was negative.
func TestAppendCandleRoundsStoredPrices(t *testing.T) {
	d := decimal.RequireFromString
	c := exchange.Candle{Minutes: 1, Open: d("2519.689453125"), High: d("2548.814453125"), Low: d("0.000012345"), Close: d("2216.5"), Volume: d("4")}
	var prices []string
	for _, trade := range backtest.AppendCandle(nil, 1, &c) {
		prices = append(prices, trade.Price.String())
	}
	if want := []string{"2519.68945313", "2548.81445313", "0.000012345", "2216.5"}; !slices.Equal(prices, want) {
		t.Errorf("prices %q, want %q", prices, want)
	}
}

func TestStrategiesSeeTheVolumeOfCheapCoins(t *testing.T) {
	var seen []string
	var trades []exchange.Trade
	for i := range exchange.Micros(3) {
		c := exchange.Candle{Minutes: 5, StartTime: 1570795200_000_000 + i*300_000_000,
			Open: d("1"), High: d("1"), Low: d("1"), Close: d("1"), Volume: d("3600000000000")}
		trades = backtest.AppendCandle(trades, int64(len(trades))+1, &c)
	}
	definition := strategy.Definition{
		Name: "recorder", Series: func(strategy.Params) []strategy.Series { return []strategy.Series{{Minutes: 5, Count: 2}} },
		New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return recorder{&seen}, nil },
	}
	mustRun(t, backtest.DefaultConfig(mustSymbol(t, "XRPUSDT"), &definition), backtest.Memory(trades))
	if want := []string{"1 1 1 1 3.6e+12\n", "1 1 1 1 3.6e+12\n"}; !slices.Equal(seen, want) {
		t.Errorf("candles %q, want %q", seen, want)
	}
}
