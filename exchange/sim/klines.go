package sim

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Kline is a candle with those of its properties that only the exchange's protocol shows.
type Kline struct {
	exchange.Candle                 // Minutes is 0 if the kline is shorter than a minute
	End             exchange.Micros // start of the next kline
	Quote           decimal.Decimal // value of the trades in the quote asset
	TakerVolume     decimal.Decimal // bought by takers, in the base asset
	TakerQuote      decimal.Decimal // likewise, in the quote asset
	FirstID, LastID int64           // of the trades; -1 without trades
}

// KlineQuery selects klines.
type KlineQuery struct {
	Interval   Interval
	Start, End exchange.Micros // range of their start times, inclusive; 0 means no limit
	Limit      int             // 0 means 500
	Traded     bool            // leaves out those without trades
}

// Klines returns the klines of symbol that q selects, oldest first. If there are more than the
// limit, it returns the newest, or the oldest if q has a start. They begin with the symbol's past (WalkConfig.Past),
// or else with the oldest of the KeptMinutes, or the oldest trade in the history if they are shorter than a minute.
// They end with the newest trade. A kline without trades has the previous close as its prices.
func (e *Engine) Klines(symbol string, q KlineQuery) ([]Kline, error) {
	sums, past, err := e.sums(symbol, q)
	var klines []Kline
	for _, sum := range sums { // without the lock, since a long past takes time
		end := q.Interval.end(sum.Start)
		if past.complete(&sum, end); sum.Trades > 0 || !q.Traded {
			klines = append(klines, sum.kline(symbol, end))
		}
	}
	return klines, err
}

// sums returns the Engine's own trades in each kline that q selects, and the past before these trades.
func (e *Engine) sums(symbol string, q KlineQuery) ([]bar, past, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, err := e.market(symbol)
	p := e.pasts[symbol]
	if err != nil || len(m.history.trades) == 0 && p.generator == nil {
		return nil, p, err
	}
	first, last := p.end, p.end-1
	if trades := m.history.kept(); len(trades) > 0 {
		first, last = m.history.minutes[0].Start, trades[len(trades)-1].Time
		if q.Interval == Second {
			first = trades[0].Time
		}
	}
	if p.generator != nil {
		p, first = p.before(first), p.start
	}
	if q.End != 0 {
		last = min(last, q.End)
	}
	first, last = q.Interval.start(first), q.Interval.start(last)
	limit := limitOrDefault(q.Limit)
	if q.Start == 0 {
		first = q.Interval.back(last, first, limit-1)
	} else if start := min(q.Start, last+1); start > first {
		first = q.Interval.end(q.Interval.start(start - 1))
	}
	bars, price := m.history.bars(q.Interval, first, q.Interval.end(last))
	var sums []bar
	for start := first; start <= last && len(sums) < limit; {
		end := q.Interval.end(start)
		sum := bar{Start: start, Open: price, High: price, Low: price, Close: price, FirstID: -1, LastID: -1}
		for len(bars) > 0 && bars[0].Start < end {
			sum.add(bars[0])
			bars = bars[1:]
		}
		if start = end; q.Traded && len(bars) > 0 && end >= p.end {
			start = q.Interval.start(bars[0].Start)
		}
		if sum.Trades > 0 || !q.Traded || sum.Start < p.end {
			sums = append(sums, sum)
		}
		price = sum.Close
	}
	return sums, p, nil
}

// Summary returns the sum of the minutes that end with the newest trade of symbol and cover the interval,
// and the last price before them. Without trades it is zero.
func (e *Engine) Summary(symbol string, i Interval) (sum Kline, before decimal.Decimal, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	m, err := e.market(symbol)
	if err != nil || len(m.history.trades) == 0 {
		return Kline{}, decimal.Zero, err
	}
	end := m.history.minutes[len(m.history.minutes)-1].Start + exchange.Micros(Minute)
	total := bar{Start: end - exchange.Micros(i)}
	bars, price := m.history.bars(i, total.Start, end)
	for _, b := range bars {
		total.add(b)
	}
	return total.kline(symbol, end), price.Decimal(), nil
}
