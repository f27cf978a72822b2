package dump

import (
	"errors"
	"fmt"
	"io"
	"time"

	"hedgehog/data/dump/table"
	"hedgehog/data/imported"
	"hedgehog/exchange"
)

// Reader reads the rows of a file, oldest first.
type Reader struct {
	form
	opts   Options
	file   string    // for errors
	closer io.Closer // can be nil

	// Rows come from lineBuffer if the file is like those of the archive, and from nextRow otherwise.
	lineBuffer
	textShare  func() float64
	timePrefix timePrefix
	nextRow    func() (table.Row, error, bool)
	stop       func()
	rowShare   float64
	feather    featherCandles // if nextRow is its method

	line   int               // number of the last line, starting at 1
	name   Name              // of the last row
	order  sequence          // of the rows with that name
	orders map[Name]sequence // of the rows with other names

	held    exchange.Candle // the next candle, which the row after it may complete; Minutes is 0 if there is none
	heldErr error           // the error after it

	futures bool // by the file's name

	leftOut     imported.LeftOut
	roundedRows int64
	skipped     int
	firstBad    error
}

// Close closes the file.
func (r *Reader) Close() error {
	if r.stop != nil {
		r.stop()
	}
	if r.closer == nil {
		return nil
	}
	return r.closer.Close()
}

// Name returns what the rows are of. If the file has symbols, that is the first row before reading, and then
// the last trade that was returned. Candles have their own symbol and length.
func (r *Reader) Name() Name { return r.name }

// HasSymbols reports whether the file has a column of symbols, so that they can differ from row to row.
func (r *Reader) HasSymbols() bool { return r.has(colSymbol) }

// Zone returns the zone in which the times are read if the file does not have theirs, and otherwise nil.
func (r *Reader) Zone() *time.Location {
	if !r.localTimes {
		return nil
	}
	return r.zone
}

// Assumption returns a note for the user if the volume is missing or an unusual column order was inferred, or else "".
func (r *Reader) Assumption() string {
	switch {
	case r.reordered:
		return "columns read as " + r.columns() + " (--columns)"
	case r.kind == Klines && !r.has(colVolume):
		return "no volume column: rules and indicators that use the volume give invalid results"
	default:
		return ""
	}
}

// Progress returns the fraction of the file that has been read, from 0 to 1.
func (r *Reader) Progress() float64 {
	if r.textShare != nil {
		return r.textShare()
	}
	return r.rowShare
}

// LeftOut returns the numbers of irregular rows so far.
func (r *Reader) LeftOut() imported.LeftOut { return r.leftOut }

// Rounded returns the number of rows so far with a price that was rounded.
func (r *Reader) Rounded() int64 { return r.roundedRows }

// FuturesAsSpot reports whether the file has prices of futures by its name, while its symbol does not say so.
func (r *Reader) FuturesAsSpot() bool { return r.futures && !futuresSymbol.MatchString(r.name.Symbol) }

// Skipped returns the number of lines skipped because of Options.SkipBad, and the error
// of the first one.
func (r *Reader) Skipped() (lines int, first error) { return r.skipped, r.firstBad }

// NextEvent returns the next trade, or io.EOF after the last one. For an invalid line it
// returns a *LineError, and the next call continues with the following line. If the file
// does not contain trades, every call returns an error. The Source of the event is
// exchange.Live; callers that replay events set their own.
func (r *Reader) NextEvent() (exchange.TradeEvent, error) {
	t, err := r.NextTrade()
	if err != nil {
		return exchange.TradeEvent{}, err
	}
	event := t.Event(r.name.Symbol)
	event.Source = exchange.Live
	return event, nil
}

// NextTrade is like NextEvent but much faster.
func (r *Reader) NextTrade() (t exchange.Trade, err error) {
	err = r.nextTrade(&t)
	return t, err
}

// ReadTrades reads up to len(trades) trades and returns their number n. If n < len(trades),
// it also returns the error that NextTrade would return for the next trade.
func (r *Reader) ReadTrades(trades []exchange.Trade) (n int, err error) {
	for n < len(trades) {
		if err := r.nextTrade(&trades[n]); err != nil {
			return n, err
		}
		n++
	}
	return n, nil
}

func (r *Reader) nextTrade(t *exchange.Trade) error {
	if r.pos < r.complete && r.kind == Trades && (r.parseTrade(t) || r.parseWideTrade(t)) {
		return nil
	}
	agg, err := next(r, Trades, row.asTrade)
	*t = agg.Trade
	return err
}

// NextAggTrade is like NextEvent for files of aggregate trades.
func (r *Reader) NextAggTrade() (t exchange.AggTrade, err error) {
	if r.pos < r.complete && r.kind == AggTrades && r.parseAggTrade(&t) {
		return t, nil
	}
	return next(r, AggTrades, row.asTrade)
}

// NextCandle is like NextEvent for files of candles. A candle has no trades if it has no volume and only one
// price. One whose number of trades is not in the file has 1.
func (r *Reader) NextCandle() (exchange.Candle, error) {
	if r.held.Minutes == 0 && r.heldErr == nil {
		r.held, r.heldErr = next(r, Klines, row.asCandle)
	}
	if err := r.heldErr; err != nil {
		r.heldErr = nil
		return exchange.Candle{}, err
	}
	var after exchange.Candle
	var err error
	if !r.convertCandle(&after) {
		after, err = next(r, Klines, row.asCandle)
	}
	c := r.held
	r.held, r.heldErr = after, err
	return c, nil
}

// next returns what parse makes of the next row that is neither left out nor skipped.
func next[T any](r *Reader, kind Kind, parse func(row) (T, error)) (none T, err error) {
	if r.kind != kind {
		return none, fmt.Errorf("%s: it has %s, want %s", r.file, r.kind.plain(), kind.plain())
	}
	for {
		w, err := r.readRow()
		if err != nil {
			return none, err
		}
		if err = w.err; err == nil {
			var value T
			if value, err = parse(w); err == nil {
				return value, nil
			}
		}
		switch {
		case err == errLeftOut:
		case !r.opts.SkipBad:
			return none, err
		default:
			if r.skipped++; r.firstBad == nil {
				r.firstBad = err
			}
		}
	}
}

// readRow returns the next row of data, whose err is set if it cannot be parsed.
func (r *Reader) readRow() (row, error) {
	for {
		cells, err := r.readCells()
		if long, ok := errors.AsType[*LineError](err); ok {
			return row{err: long}, nil
		}
		if err != nil {
			return row{}, r.readError(err)
		}
		if w := (row{Reader: r, cells: clean(cells)}); isData(w.cells) {
			w.begin(len(cells))
			return w, nil
		}
	}
}

func (r *Reader) readCells() ([]string, error) {
	if r.nextRow != nil {
		row, err, ok := r.nextRow()
		if !ok {
			return nil, io.EOF
		}
		if err == nil {
			r.line, r.rowShare = row.Line, row.Share
		}
		return row.Cells, err
	}
	if r.pos == r.complete {
		if err := r.fill(); err != nil {
			return nil, err
		}
	}
	r.line++
	line := r.skipLine()
	if len(line) > maxLine {
		return nil, &LineError{File: r.file, Line: r.line, Value: string(line[:40]) + "…", Reason: fmt.Sprintf("the line is longer than %d bytes", maxLine)}
	}
	return table.SplitLine(string(line)), nil
}

// readError adds the position to an error of the underlying reader.
func (r *Reader) readError(err error) error {
	if err == nil || err == io.EOF {
		return err
	}
	return fmt.Errorf("%s: after line %d: %w", r.file, r.line, err)
}
