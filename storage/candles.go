package storage

import (
	"context"
	"fmt"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

const (
	selectCandles = "SELECT symbol, minutes, start_time, open, high, low, close, volume, trades FROM candles"

	upsertCandle = `INSERT INTO candles (symbol, minutes, start_time, open, high, low, close, volume, trades)
		VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO UPDATE SET open = excluded.open, high = excluded.high,
		low = excluded.low, close = excluded.close, volume = excluded.volume, trades = excluded.trades
		WHERE (CAST(excluded.volume AS REAL), excluded.trades) > (CAST(candles.volume AS REAL), candles.trades)`
)

func upsertCandles(ctx context.Context, tx writeTx, candles []*exchange.Candle) (int64, error) {
	var written int64
	for _, c := range candles {
		n, err := putCandle(ctx, tx, upsertCandle, c)
		if err != nil {
			return 0, err
		}
		written += n
	}
	return written, nil
}

// putCandle runs the statement with the candle's values and returns the number of changed
// rows.
func putCandle(ctx context.Context, tx writeTx, statement string, c *exchange.Candle) (int64, error) {
	n, err := tx.exec(ctx, statement, c.Symbol, c.Minutes, int64(c.StartTime), amountText(c.Open), amountText(c.High),
		amountText(c.Low), amountText(c.Close), amountText(c.Volume), c.Trades)
	if err != nil {
		return 0, fmt.Errorf("%s candle of %d minutes at %d: %w", c.Symbol, c.Minutes, c.StartTime, err)
	}
	return n, nil
}

// LastCandle returns the latest stored candle of symbol with the given length; ok is false
// if there is none.
func (db *DB) LastCandle(ctx context.Context, symbol string, minutes int) (c exchange.Candle, ok bool, err error) {
	c, err = scanCandle(db.reader.row(ctx,
		selectCandles+" WHERE symbol = ? AND minutes = ? ORDER BY start_time DESC LIMIT 1", symbol, minutes))
	switch {
	case isNoRows(err):
		return exchange.Candle{}, false, nil
	case err != nil:
		return exchange.Candle{}, false, fmt.Errorf("last %s candle of %d minutes: %w", symbol, minutes, err)
	default:
		return c, true, nil
	}
}

// CandleRange selects stored candles. Zero fields select all.
type CandleRange struct {
	From  exchange.Micros // minimum start time
	To    exchange.Micros // start time is before this
	Limit int             // maximum number of candles, the latest of the range; 0: no limit
}

// Candles returns the selected candles of symbol with the given length, sorted by time.
func (db *DB) Candles(ctx context.Context, symbol string, minutes int, r CandleRange) ([]exchange.Candle, error) {
	where, args := " WHERE symbol = ? AND minutes = ? AND start_time >= ?", []any{symbol, minutes, int64(r.From)}
	if r.To > 0 {
		where, args = where+" AND start_time < ?", append(args, int64(r.To))
	}
	limit := -1 // no limit
	if r.Limit > 0 {
		limit = r.Limit
	}
	candles, err := collect(ctx, db.reader, scanCandle,
		"SELECT * FROM ("+selectCandles+where+" ORDER BY start_time DESC LIMIT ?) ORDER BY start_time", append(args, limit)...)
	if err != nil {
		return nil, fmt.Errorf("read %s candles of %d minutes: %w", symbol, minutes, err)
	}
	return candles, nil
}

func scanCandle(row scanner) (c exchange.Candle, err error) {
	err = row.Scan(&c.Symbol, &c.Minutes, &c.StartTime, &c.Open, &c.High, &c.Low, &c.Close, &c.Volume, &c.Trades)
	return c, err
}

const (
	// maxHole is the maximum time without stored candles that ClosedCandles fills. It is longer than the
	// exchange's outages.
	maxHole = 2 * 24 * 60 * 60_000_000
	// maxDelay is the same after the last stored candle. The next one is stored after the next trade.
	maxDelay = 10 * 60_000_000
)

// ClosedCandles returns the latest candles of another symbol that a strategy needs and that have closed
// before a time: s.Count, or fewer if there are no more. A missing candle has the previous close as its prices
// and no volume. If too many are missing, it returns an error.
func (db *DB) ClosedCandles(ctx context.Context, s strategy.Series, before exchange.Micros) ([]exchange.Candle, error) {
	length := exchange.Micros(s.Minutes) * 60_000_000
	end := exchange.CandleStart(before, s.Minutes)
	stored, err := db.Candles(ctx, s.Symbol, s.Minutes, CandleRange{To: end, Limit: s.Count})
	if err != nil {
		return nil, err
	}
	if len(stored) == 0 {
		return nil, fmt.Errorf("the strategy needs candles of %s, and none of %d minutes are stored of the time before %s: get them with hedgehog data download %[1]s --kind klines --minutes %[2]d --from %[4]s",
			s.Symbol, s.Minutes, before.Time().UTC().Format(time.DateTime), (end - exchange.Micros(s.Count)*length).Time().UTC().Format(time.DateOnly))
	}
	limit := exchange.Micros(maxHole)
	if closed := stored[len(stored)-1].StartTime + length; end > closed+maxDelay {
		later, err := db.Candles(ctx, s.Symbol, s.Minutes, CandleRange{From: end, To: closed + maxHole + 1, Limit: 1})
		if err != nil {
			return nil, err
		}
		if len(later) == 0 {
			limit = 0
		}
	}
	var candles []exchange.Candle // latest first
	for _, c := range slices.Backward(stored) {
		closed := c.StartTime + length
		if end-closed > limit {
			return nil, fmt.Errorf("the strategy needs candles of %s, and those of %d minutes are stored only up to %s: get the next ones with hedgehog data download %[1]s --kind klines --minutes %[2]d --from %[4]s",
				s.Symbol, s.Minutes, closed.Time().UTC().Format(time.DateTime), closed.Time().UTC().Format(time.DateOnly))
		}
		for end -= length; end > c.StartTime && len(candles) < s.Count; end -= length {
			candles = append(candles, exchange.Candle{Symbol: c.Symbol, Minutes: c.Minutes, StartTime: end, Open: c.Close, High: c.Close, Low: c.Close, Close: c.Close})
		}
		if len(candles) == s.Count {
			break
		}
		candles = append(candles, c)
	}
	slices.Reverse(candles)
	return candles, nil
}
