package dump

import (
	"iter"
	"math"
	"time"

	"hedgehog/data/dump/table"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// featherCandles reads a feather file with only the six columns of candles, as freqtrade writes it. Regular rows are
// converted directly, which is several times as fast as parsing their text.
type featherCandles struct {
	layout    *layout
	nextBatch func() (*table.Batch, error, bool)
	batch     *table.Batch
	at, rows  int // index of the next row in batch, and their number

	time    func(i int) time.Time // nil: the batch has other types
	amounts [5][]float64          // in the order of exchange.Candle.Amounts
}

var amountColumns = [...]role{colOpen, colHigh, colLow, colClose, colVolume}

// likeFreqtrade reports whether the rows are candles with six columns, oldest first.
func (f *form) likeFreqtrade() bool {
	return f.kind == Klines && f.width == 1+len(amountColumns) && f.has(colVolume) && f.firstLine == 1 && f.sign == '.' && !f.newestFirst
}

// readBatches makes r read the batches of a feather file itself.
func (r *Reader) readBatches(batches iter.Seq2[*table.Batch, error]) {
	r.feather.layout, r.nextRow = &r.layout, r.feather.nextRow
	r.feather.nextBatch, r.stop = iter.Pull2(batches)
}

// nextRow is Reader.nextRow.
func (f *featherCandles) nextRow() (_ table.Row, err error, ok bool) {
	for f.at == f.rows {
		if f.batch, err, ok = f.nextBatch(); err != nil || !ok {
			return table.Row{}, err, ok
		}
		f.at, f.rows, f.time = 0, f.batch.Len(), f.batch.Times(f.layout.at[colTime])
		for i, column := range amountColumns {
			if f.amounts[i] = f.batch.Floats(f.layout.at[column]); f.amounts[i] == nil || f.batch.Width() != f.layout.width {
				f.time = nil
			}
		}
	}
	row, err := f.batch.Row(f.at)
	f.at++
	return row, err, true
}

// convertCandle sets c to the next row of a feather file, as row.asCandle would. It returns false and consumes nothing
// if the row is irregular in any way.
func (r *Reader) convertCandle(c *exchange.Candle) (ok bool) {
	f := &r.feather
	if f.at == f.rows || f.time == nil {
		return false
	}
	var v [len(amountColumns)]float64
	for i, amount := range c.Amounts() {
		v[i] = f.amounts[i][f.at]
		if *amount, ok = shortDecimal(v[i]); !ok {
			return false
		}
	}
	at, minutes := f.time(f.at), r.name.Minutes
	start := exchange.MicrosOf(at)
	id := int64(start / exchange.Minutes(minutes))
	if v[1] < max(v[0], v[3]) || v[2] > min(v[0], v[3]) || at.Before(firstTime.Time()) || !at.Before(endOfTime.Time()) ||
		exchange.CandleStart(start, minutes) != start || !r.order.follows(id, start) {
		return false
	}
	c.Symbol, c.Minutes, c.StartTime, c.Trades = r.name.Symbol, minutes, start, 1
	r.order.add(id, start)
	r.line, r.rowShare = f.batch.Position(f.at)
	f.at++
	return true
}

// shortDecimal returns the shortest decimal of which f is the nearest float, if it is above 0 and has at most 15 digits
// and 8 places. No two such numbers have the same float.
func shortDecimal(f float64) (decimal.Decimal, bool) {
	for places, scale := int32(0), 1.0; places <= exchange.UnitPlaces && f > 0 && f*scale < 1e15; places, scale = places+1, scale*10 {
		if n := math.RoundToEven(f * scale); n/scale == f {
			return decimal.New(int64(n), -places), true
		}
	}
	return decimal.Decimal{}, false
}
