package market

import (
	"context"
	"fmt"
	"sort"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// series describes one kind of history of a symbol. Its rows have keys: trades their ids,
// candles their start times. Keys and times rise together, and the keys of consecutive rows
// differ by step.
type series struct {
	symbol  string
	kind    string
	minutes int // length of the candles; 0 for trades
	step    int64
}

func tradeSeries(symbol string) series { return series{symbol, KindTrades, 0, 1} }

func aggTradeSeries(symbol string) series { return series{symbol, KindAggTrades, 0, 1} }

func candleSeries(symbol string, minutes int) series {
	return series{symbol, KindCandles, minutes, int64(exchange.Minutes(minutes))}
}

// allSeries returns every series that symbol can have, candles last.
func allSeries(symbol string) []series {
	all := []series{tradeSeries(symbol), aggTradeSeries(symbol)}
	for _, minutes := range exchange.StoredMinutes {
		all = append(all, candleSeries(symbol, minutes))
	}
	return all
}

// span is the range of a block, or of all blocks of a series.
type span struct {
	first, last         int64 // keys
	firstTime, lastTime exchange.Micros
}

func scanSpan(row sqlite.Scanner) (p span, err error) {
	return p, row.Scan(&p.first, &p.last, &p.firstTime, &p.lastTime)
}

// table returns the table with the blocks of the series.
func (s series) table() string {
	if s.kind == KindCandles {
		return "candle_blocks"
	}
	return "trades"
}

// order returns the clause that sorts the spans of the series by means of the table's index.
func (s series) order() string {
	if s.kind == KindCandles {
		return " ORDER BY first"
	}
	return " ORDER BY last"
}

// spans returns a query for the spans of the series. Its parameters are ?1 and ?2, for args.
func (s series) spans() string {
	if s.kind == KindCandles {
		return "SELECT first_time AS first, last_time AS last, first_time, last_time FROM candle_blocks WHERE symbol = ?1 AND minutes = ?2"
	}
	return "SELECT first_id AS first, last_id AS last, first_time, last_time FROM trades WHERE symbol = ?1 AND kind = ?2"
}

// args returns the arguments of a query. Those in further are ?3 and up.
func (s series) args(further ...any) []any {
	if s.kind == KindCandles {
		return append([]any{s.symbol, s.minutes}, further...)
	}
	return append([]any{s.symbol, s.kind}, further...)
}

// extent returns a span from the first to the last row; ok is false if there are no rows.
func (s series) extent(ctx context.Context, q sqlite.Querier) (all span, ok bool, err error) {
	all, err = scanSpan(q.Row(ctx, fmt.Sprintf(`SELECT a.first, b.last, a.first_time, b.last_time
		FROM (%[1]s LIMIT 1) AS a, (%[1]s DESC LIMIT 1) AS b`, s.spans()+s.order()), s.args()...))
	if sqlite.IsNoRows(err) {
		return span{}, false, nil
	}
	return all, err == nil, err
}

// keyAtTime returns the lowest key that is above those of all rows before the given time, but
// at least that of the first row. It finds trades by binary search, because an index on the
// time would slow down collecting.
func (s series) keyAtTime(ctx context.Context, q sqlite.Querier, time exchange.Micros) (int64, error) {
	if s.kind == KindCandles {
		return int64(time), nil
	}
	all, ok, err := s.extent(ctx, q)
	if err != nil || !ok {
		return 0, err
	}
	low, high := all.first, all.last+1 // the result is in [low, high]
	for low < high {
		middle := low + (high-low)/2
		p, err := scanSpan(q.Row(ctx, s.spans()+" AND last_id >= ?3 ORDER BY last_id LIMIT 1", s.args(middle)...))
		switch {
		case err != nil:
			return 0, err
		case p.firstTime >= time:
			high = min(middle, p.first)
		case p.lastTime < time:
			low = p.last + 1
		default:
			b, err := s.blockFrom(ctx, q, middle)
			if err != nil {
				return 0, err
			}
			trades, err := b.decodeTrades(nil)
			return b.first + int64(sort.Search(len(trades), func(i int) bool { return trades[i].Time >= time })), err
		}
	}
	return low, nil
}
