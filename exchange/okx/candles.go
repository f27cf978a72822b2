package okx

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

// bars are the exchange's names of exchange.CandleMinutes. Without "utc", days would begin in Hong Kong.
var bars = map[int]string{1: "1m", 5: "5m", 15: "15m", 60: "1H", 240: "4H", 1440: "1Dutc"}

// candlePage is the largest number of candles in a response.
const candlePage = 300

// Candles implements exchange.Exchange. The exchange does not count trades: a candle with a volume has one.
func (c *Client) Candles(ctx context.Context, symbol string, minutes, limit int) ([]exchange.Candle, error) {
	if err := checkCandles(symbol, minutes, limit); err != nil {
		return nil, err
	}
	listed, err := c.listCandles(ctx, symbol, minutes, limit)
	if err == nil && len(listed) > 0 {
		err = c.link.CheckTime(ctx, listed[0].StartTime)
	}
	if err != nil {
		return nil, fmt.Errorf("candles %s of %s: %w", symbol, bars[minutes], err)
	}
	var candles []exchange.Candle
	for _, candle := range slices.Backward(listed) {
		candles = link.AppendCandle(candles, candle, limit)
	}
	return candles, nil
}

// CandlesBefore implements exchange.Exchange.
func (c *Client) CandlesBefore(ctx context.Context, symbol string, minutes int, before exchange.Micros) ([]exchange.Candle, error) {
	if err := checkCandles(symbol, minutes, candlePage); err != nil {
		return nil, err
	}
	id, err := c.instID(ctx, symbol)
	if err != nil {
		return nil, fmt.Errorf("candles %s of %s: %w", symbol, bars[minutes], err)
	}
	params := url.Values{"instId": {id}, "bar": {bars[minutes]}, "limit": {strconv.Itoa(candlePage)}}
	params.Set("after", formatID((before-1).Millis()+1))
	candles, err := fetch(ctx, c, getPastCandles, params, func(w wire.Candle) (exchange.Candle, error) {
		return parseEarlier(w, symbol, minutes, &before)
	})
	if err != nil {
		return nil, fmt.Errorf("candles %s of %s: %w", symbol, bars[minutes], err)
	}
	slices.Reverse(candles)
	return candles, nil
}

// checkCandles validates the arguments of a request for candles.
func checkCandles(symbol string, minutes, limit int) error {
	if err := link.CheckPage(symbol, limit); err != nil {
		return fmt.Errorf("candles: %w", err)
	}
	if bars[minutes] == "" {
		return fmt.Errorf("candles of %d minutes: want one of %v", minutes, exchange.CandleMinutes)
	}
	return nil
}

// listCandles returns the latest candles, newest first.
func (c *Client) listCandles(ctx context.Context, symbol string, minutes, limit int) ([]exchange.Candle, error) {
	id, err := c.instID(ctx, symbol)
	if err != nil {
		return nil, err
	}
	var candles []exchange.Candle
	size := min(limit, candlePage)
	params := url.Values{"instId": {id}, "bar": {bars[minutes]}, "limit": {strconv.Itoa(size)}}
	for before := exchange.Micros(0); ; params.Set("after", formatID(before.Millis())) {
		page, err := fetch(ctx, c, getCandles, params, func(w wire.Candle) (exchange.Candle, error) {
			return parseEarlier(w, symbol, minutes, &before)
		})
		if candles = append(candles, page...); err != nil || len(page) < size || len(candles) >= limit {
			return candles, err
		}
	}
}

// parseEarlier parses a candle that must start before a time, unless that is 0, and sets the time to its start.
func parseEarlier(w wire.Candle, symbol string, minutes int, before *exchange.Micros) (exchange.Candle, error) {
	candle, err := parseCandle(w, symbol, minutes)
	if err == nil && *before != 0 && candle.StartTime >= *before {
		err = fmt.Errorf("candle %d: want a time before %d", candle.StartTime, *before)
	}
	*before = candle.StartTime
	return candle, err
}

func parseCandle(w wire.Candle, symbol string, minutes int) (exchange.Candle, error) {
	var p parser
	volume := w[5]
	if exchange.IsPerpetual(symbol) {
		volume = w[6]
	}
	c := exchange.Candle{
		Symbol: symbol, Minutes: minutes, StartTime: p.time("start", w[0]),
		Open: p.positive("open", w[1]), High: p.positive("high", w[2]), Low: p.positive("low", w[3]), Close: p.positive("close", w[4]), Volume: p.amount("volume", volume),
	}
	p.check(exchange.CandleStart(c.StartTime, minutes) == c.StartTime, "start", w[0], "that of a candle")
	p.check(!c.High.LessThan(decimal.Max(c.Open, c.Close)), "high", w[2], "the highest price")
	p.check(!c.Low.GreaterThan(decimal.Min(c.Open, c.Close)), "low", w[3], "the lowest price")
	c.Trades = int64(c.Volume.Sign())
	return c, p.err
}
