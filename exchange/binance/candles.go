package binance

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

// intervals are the exchange's names of exchange.CandleMinutes.
var intervals = map[int]string{1: "1m", 5: "5m", 15: "15m", 60: "1h", 240: "4h", 1440: "1d"}

// Candles returns up to limit (1 to 1000) of the latest candles of symbol; see
// exchange.Exchange. The exchange has none for times at which it was down. They are filled in
// as candles without trades.
func (c *core) Candles(ctx context.Context, symbol string, minutes, limit int) ([]exchange.Candle, error) {
	return c.candles(ctx, symbol, minutes, limit, url.Values{})
}

// CandlesBefore implements exchange.Exchange.
func (c *core) CandlesBefore(ctx context.Context, symbol string, minutes int, before exchange.Micros) ([]exchange.Candle, error) {
	return c.candles(ctx, symbol, minutes, 1000, url.Values{"endTime": {strconv.FormatInt((before - 1).Millis(), 10)}})
}

// candles returns the last limit candles of those that params select.
func (c *core) candles(ctx context.Context, symbol string, minutes, limit int, params url.Values) ([]exchange.Candle, error) {
	if err := link.CheckPage(symbol, limit); err != nil {
		return nil, fmt.Errorf("candles: %w", err)
	}
	interval, known := intervals[minutes]
	if !known {
		return nil, fmt.Errorf("candles of %d minutes: want one of %v", minutes, exchange.CandleMinutes)
	}
	maps.Copy(params, url.Values{"symbol": {symbol}, "interval": {interval}, "limit": {strconv.Itoa(limit)}})
	r := c.market.candles(limit).get(params)
	candles, err := fetch(ctx, c, r, func(body []byte) ([]exchange.Candle, error) { return decodeCandles(body, symbol, minutes, limit) })
	if err == nil && len(candles) > 0 {
		err = c.link.CheckTime(ctx, candles[len(candles)-1].StartTime)
	}
	if err != nil {
		return nil, fmt.Errorf("candles %s of %s: %w", symbol, interval, err)
	}
	return candles, nil
}

// decodeCandles decodes a list of klines, which must be sorted by time. It fills gaps and
// returns the last limit candles.
func decodeCandles(body []byte, symbol string, minutes, limit int) ([]exchange.Candle, error) {
	var items []klineResponse
	if err := json.Unmarshal(body, &items); err != nil {
		return nil, err
	}
	var candles []exchange.Candle
	for _, item := range items {
		candle, err := item.candle(symbol, minutes)
		if err != nil {
			return nil, err
		}
		if n := len(candles); n > 0 {
			next := candles[n-1].Next()
			if candle.StartTime < next.StartTime {
				return nil, fmt.Errorf("kline %d: want a time of %d or later", candle.StartTime, next.StartTime)
			}
		}
		candles = link.AppendCandle(candles, candle, limit)
	}
	return candles, nil
}

// klineResponse is a kline, which the exchange encodes as an array.
type klineResponse struct {
	start, end                     int64
	open, high, low, close, volume amount
	trades                         int64
}

// UnmarshalJSON parses the array up to the number of trades. The other values are not needed.
func (k *klineResponse) UnmarshalJSON(text []byte) error {
	var quote amount
	fields := []any{&k.start, &k.open, &k.high, &k.low, &k.close, &k.volume, &k.end, &quote, &k.trades}
	want := len(fields)
	if err := json.Unmarshal(text, &fields); err != nil {
		return err
	}
	if len(fields) < want || slices.Contains(fields, nil) {
		return fmt.Errorf("kline %.200s: want at least %d values", text, want)
	}
	return nil
}

// candle validates the kline and converts it to a candle.
func (k *klineResponse) candle(symbol string, minutes int) (exchange.Candle, error) {
	c := exchange.Candle{
		Symbol: symbol, Minutes: minutes, StartTime: exchange.MicrosOfTimestamp(k.start),
		Open: k.open.Decimal, High: k.high.Decimal, Low: k.low.Decimal, Close: k.close.Decimal, Volume: k.volume.Decimal, Trades: k.trades,
	}
	switch end := exchange.MicrosOfTimestamp(k.end); {
	case k.start <= 0 || exchange.CandleStart(c.StartTime, minutes) != c.StartTime:
		return c, fmt.Errorf("kline %d: want the start of %d minutes", k.start, minutes)
	case exchange.CandleStart(end, minutes) != c.StartTime:
		return c, fmt.Errorf("kline %d: close time %d: want the end of %d minutes", k.start, k.end, minutes)
	case c.Low.Sign() <= 0:
		return c, fmt.Errorf("kline %d: low %s: want more than 0", k.start, c.Low)
	case c.Low.GreaterThan(c.Open) || c.Low.GreaterThan(c.Close):
		return c, fmt.Errorf("kline %d: low %s: want the lowest of the prices", k.start, c.Low)
	case c.High.LessThan(c.Open) || c.High.LessThan(c.Close):
		return c, fmt.Errorf("kline %d: high %s: want the highest of the prices", k.start, c.High)
	case c.Volume.IsNegative():
		return c, fmt.Errorf("kline %d: volume %s: want 0 or more", k.start, c.Volume)
	case c.Trades < 0:
		return c, fmt.Errorf("kline %d: %d trades: want 0 or more", k.start, c.Trades)
	default:
		return c, nil
	}
}
