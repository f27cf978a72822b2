package market

import (
	"context"
	"database/sql/driver"
	"encoding/binary"
	"fmt"
	"slices"
	"sort"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/human/phrase"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// MaxCandleBlock is the maximum number of candles in a block.
const MaxCandleBlock = 2048

// candleBlock is a row of the table candle_blocks. Its first and last are start times.
//
// Its data consists of varints. It begins with the greatest common divisors of the distances between the
// start times, of the prices and of the volumes, by which these are divided. Then it has for each candle:
// the distance from the previous start, the open minus the previous close, the close minus the open, how
// far the high and the low lie outside of these two, the volume, and the number of trades. An amount that
// does not fit into Units counts as 0 there, and follows the candle as text with its length. The last four
// bytes are the checksum. If an amount is not plain, exponents come first.
type candleBlock struct {
	block
	count int
}

// newCandleBlock returns a block of valid candles in order of time. There must be at least one.
func newCandleBlock(s series, candles []exchange.UnitCandle) candleBlock {
	first := candles[0].StartTime
	b := candleBlock{block{series: s, first: int64(first), last: int64(candles[len(candles)-1].StartTime)}, len(candles)}
	data := make([]byte, 0, 32+16*len(candles))
	if slices.ContainsFunc(candles, func(c exchange.UnitCandle) bool { return !c.Plain() }) {
		candles = slices.Clone(candles)
		var prices, volumes []*exchange.Units
		for i := range candles {
			c := &candles[i]
			prices, volumes = append(prices, &c.Open, &c.High, &c.Low, &c.Close), append(volumes, &c.Volume)
		}
		data = append(data, scaleDown(prices, volumes)...)
	}
	var step, tick, lot uint64
	for i := range candles {
		c := &candles[i]
		step, lot = gcd(step, uint64(c.StartTime-first)), gcd(lot, uint64(c.Volume))
		tick = gcd(gcd(gcd(gcd(tick, uint64(c.Open)), uint64(c.High)), uint64(c.Low)), uint64(c.Close))
	}
	step, tick, lot = max(step, 1), max(tick, 1), max(lot, 1)
	for _, divisor := range [...]uint64{step, tick, lot} {
		data = binary.AppendUvarint(data, divisor)
	}
	start, last := first, uint64(0)
	for i := range candles {
		c := &candles[i]
		open := uint64(c.Open) / tick
		data = binary.AppendUvarint(data, uint64(c.StartTime-start)/step)
		data = binary.AppendVarint(data, int64(open-last))
		start, last = c.StartTime, uint64(c.Close)/tick
		data = binary.AppendVarint(data, int64(last-open))
		data = binary.AppendUvarint(data, uint64(c.High)/tick-max(open, last)) // wraps around if the high is lower
		data = binary.AppendUvarint(data, min(open, last)-uint64(c.Low)/tick)
		data = binary.AppendUvarint(data, uint64(c.Volume)/lot)
		data = binary.AppendUvarint(data, uint64(c.Trades))
		if c.Exact != nil {
			data = appendExact(data, c)
		}
	}
	b.data = b.seal(data)
	return b
}

// appendExact appends the amounts that do not fit into Units.
func appendExact(data []byte, c *exchange.UnitCandle) []byte {
	for i, units := range c.Amounts() {
		if *units == 0 {
			text := c.Exact.Amounts()[i].String()
			data = append(binary.AppendUvarint(data, uint64(len(text))), text...)
		}
	}
	return data
}

// decode returns the candles. It reuses the memory of buffer.
func (b candleBlock) decode(buffer []exchange.UnitCandle) ([]exchange.UnitCandle, error) {
	data, ok := b.unseal()
	if !ok || b.count < 1 || b.count > MaxCandleBlock {
		return nil, b.damaged()
	}
	candles := slices.Grow(buffer[:0], b.count)[:b.count]
	r := columnReader{data: data}
	places, scaled := r.exponents()
	step, tick, lot := r.uvarint(), r.uvarint(), r.uvarint()
	start, last := exchange.Micros(b.first), uint64(0)
	for i := range candles {
		var v [7]uint64
		r.uvarints(v[:])
		previous, open := start, last+uint64(unzigzag(v[1]))
		start, last = start+exchange.Micros(v[0]*step), open+uint64(unzigzag(v[2]))
		c := &candles[i]
		c.StartTime, c.Open, c.Close = start, exchange.Units(open*tick), exchange.Units(last*tick)
		c.High, c.Low = exchange.Units((max(open, last)+v[3])*tick), exchange.Units((min(open, last)-v[4])*tick)
		c.Volume, c.Trades, c.Exact = exchange.Units(v[5]*lot), int64(v[6]), nil
		if scaled {
			for _, price := range [...]*exchange.Units{&c.Open, &c.High, &c.Low, &c.Close} {
				r.scaleUp(price, places.price)
			}
			r.scaleUp(&c.Volume, places.quantity)
		} else if !c.Plain() {
			return nil, b.damaged()
		}
		if min(c.Open, c.High, c.Low, c.Close, c.Volume) == 0 && !b.readExact(&r, c) || c.Trades < 0 || i > 0 && start <= previous {
			return nil, b.damaged()
		}
	}
	if r.failed || int64(candles[0].StartTime) != b.first || int64(start) != b.last {
		return nil, b.damaged()
	}
	return candles, nil
}

// readExact reads the amounts that do not fit into Units, and reports whether the candle is valid.
func (b candleBlock) readExact(r *columnReader, c *exchange.UnitCandle) bool {
	exact := c.Candle(b.symbol, b.minutes)
	for i, amount := range exact.Amounts() {
		var err error
		if *c.Amounts()[i] == 0 {
			*amount, err = exchange.ParseAmount(r.text())
		}
		if err != nil || amount.Sign() <= 0 {
			return false
		}
	}
	c.Exact = &exact
	return true
}

func (b candleBlock) damaged() error {
	first, last := exchange.Micros(b.first).Time().UTC(), exchange.Micros(b.last).Time().UTC()
	return fmt.Errorf("%w: the "+phrase.MinuteCandles+" of %s from %s to %s UTC are damaged: import them again, "+
		"or run hedgehog data download %[3]s --timeframe %[8]s --from %[6]s --to %[7]s",
		sqlite.ErrCorrupt, b.minutes, b.symbol, first.Format(time.DateTime), last.Format(time.DateTime),
		first.Format(time.DateOnly), last.AddDate(0, 0, 1).Format(time.DateOnly), strategy.TimeframeName(b.minutes))
}

// candleBlock returns the block that meets a condition with the time ?3, or one with row 0. Its data reuses buffer, which may be nil.
func (s series) candleBlock(ctx context.Context, q sqlite.Querier, buffer []byte, condition string, t int64) (b candleBlock, err error) {
	b.series = s
	err = q.EachRaw(ctx, func(row []driver.Value) error {
		var numbers [4]int64
		for i := range numbers {
			var ok bool
			if numbers[i], ok = row[i].(int64); !ok {
				return b.damaged()
			}
		}
		data, _ := row[4].([]byte) // without it, decode fails
		b.row, b.first, b.last, b.count, b.data = numbers[0], numbers[1], numbers[2], int(numbers[3]), append(buffer[:0], data...)
		return nil
	}, "SELECT rowid, first_time, last_time, count, data FROM candle_blocks WHERE symbol = ?1 AND minutes = ?2 AND "+condition, s.symbol, int64(s.minutes), t)
	return b, err
}

// candleBlockUpTo returns the last block that begins at the given time or before it.
func (s series) candleBlockUpTo(ctx context.Context, q sqlite.Querier, t int64) (candleBlock, error) {
	return s.candleBlock(ctx, q, nil, "first_time <= ?3 ORDER BY first_time DESC LIMIT 1", t)
}

// candleBlockFrom returns the first block that ends at the given time or after it.
func (s series) candleBlockFrom(ctx context.Context, q sqlite.Querier, buffer []byte, t int64) (candleBlock, error) {
	return s.candleBlock(ctx, q, buffer, `last_time >= ?3 AND first_time >= (SELECT coalesce(max(first_time), 0) FROM candle_blocks
		WHERE symbol = ?1 AND minutes = ?2 AND first_time <= ?3) ORDER BY first_time LIMIT 1`, t)
}

// countBefore returns the number of candles that start before the given time.
func countBefore(candles []exchange.UnitCandle, t int64) int {
	return sort.Search(len(candles), func(i int) bool { return int64(candles[i].StartTime) >= t })
}
