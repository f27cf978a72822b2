package candle

import (
	"math"
	"slices"
	"sort"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// series builds the candles of a strategy.Series from the trades that the book sees, so that
// candles and trades never overtake each other. load gives it the candles before the first trade.
// On a node, those of another symbol are all from loadClosed, which is needed whenever one has closed.
type series struct {
	strategy.Series
	length exchange.Micros // of a candle
	keep   int             // number of candles that are kept at least

	// The columns have a few more candles than MaxCandles, the latest last.
	open, high, low, close, volume []float64
	// past has all candles in place of the columns, if they are known. Trades then only tell the time.
	past *strategy.PastSeries
	// others replaces past when that has ended. Only another symbol's series in a backtest has it.
	others Others
	// ahead is a copy that already has the candles of upcoming trades, or nil.
	ahead *series
	// earlier is the view from before the series became missing, until it is loaded again.
	earlier strategy.Candles

	start                      exchange.Micros // of the current candle; 0 before the first trade
	first, highest, lowest, at exchange.Units  // prices of the current candle
	traded                     exchange.Volume // of the current candle
	partial                    bool            // the trades have begun within the current candle, so it does not count
}

func newSeries(s strategy.Series) *series {
	return &series{Series: s, length: exchange.Minutes(s.Minutes), keep: strategy.MaxCandles + spare}
}

// spare is the number of candles after which the oldest ones are dropped, all at once.
const spare = 512

// end returns when the current candle closes, or 0 before the first trade.
func (s *series) end() exchange.Micros {
	if s.start == 0 {
		return 0
	}
	return s.start + s.length
}

// add adds a trade and reports whether a candle has closed before it.
func (s *series) add(t *exchange.Trade) (closed bool) {
	if s.others != nil {
		return s.moveTo(t.Time)
	}
	if s.Symbol != "" {
		if closed = s.start != 0 && t.Time >= s.end(); closed {
			s.outdate()
		}
		return closed
	}
	if s.start == 0 {
		s.begin(exchange.CandleStart(t.Time, s.Minutes), t.Price)
		s.partial = t.Time-s.start >= max(exchange.Minute, s.length/100) // a whole candle's first trade is a little late, too
	}
	if s.past != nil {
		if closed = t.Time >= s.end(); closed {
			s.start = exchange.CandleStart(t.Time, s.Minutes)
		}
		return closed
	}
	if closed = t.Time >= s.start+s.length; closed {
		s.closeUntil(t.Time)
	}
	if s.traded.IsZero() {
		s.begin(s.start, t.Price)
	}
	s.highest, s.lowest, s.at = s.highest.Max(t.Price), s.lowest.Min(t.Price), t.Price
	s.traded.Add(t.Quantity)
	return closed
}

// moveTo is add for a series with others.
func (s *series) moveTo(now exchange.Micros) (closed bool) {
	if now < s.end() {
		return false
	}
	closed, s.start = s.start != 0, exchange.CandleStart(now, s.Minutes)
	if s.past == nil || s.start > s.past.End() {
		s.past = s.others(s.Series, s.start)
	}
	return closed
}

// addAll adds trades. Those within a candle that has begun take a faster loop than add.
func (s *series) addAll(trades []exchange.Trade) {
	if s.ahead != nil && len(trades) > 0 {
		trades = s.catchUp(trades)
	}
	for i := 0; i < len(trades); {
		s.add(&trades[i])
		high, low, last, end := s.highest, s.lowest, s.at, s.end()
		for i++; i < len(trades) && trades[i].Time < end && (trades[i].Price | high | low).Plain(); i++ {
			last = trades[i].Price
			high, low = max(high, last), min(low, last)
			s.traded.Add(trades[i].Quantity)
		}
		s.highest, s.lowest, s.at = high, low, last
	}
}

// lookAhead sets s.ahead to the candles that one or more upcoming trades close until a time, within the current block.
func (s *series) lookAhead(trades []exchange.Trade, until exchange.Micros) {
	until = min(until, s.BlockEnd(s.start), trades[len(trades)-1].Time)
	ahead := s.copy()
	ahead.addAll(trades[:sort.Search(len(trades), func(i int) bool { return trades[i].Time >= until })])
	ahead.closeUntil(until)
	if s.ahead == nil {
		s.ahead = new(series)
	}
	*s.ahead = *ahead // saves an allocation for each decision
}

// catchUp takes the candles that the trades close from s.ahead, and returns the remaining trades.
func (s *series) catchUp(trades []exchange.Trade) []exchange.Trade {
	a := s.ahead
	start := min(exchange.CandleStart(trades[len(trades)-1].Time, s.Minutes), a.start)
	taken := sort.Search(len(trades), func(i int) bool { return trades[i].Time >= start })
	if start <= s.start || taken == 0 {
		return trades
	}
	n := len(a.close) - int((a.start-start)/s.length)
	s.open, s.high, s.low, s.close, s.volume, s.partial = a.open[:n], a.high[:n], a.low[:n], a.close[:n], a.volume[:n], false
	s.begin(start, trades[taken-1].Price)
	return trades[taken:]
}

// closeUntil closes the candles that have ended at a time.
func (s *series) closeUntil(now exchange.Micros) {
	for now >= s.start+s.length {
		if !s.partial {
			s.append(s.first.Float(), s.highest.Float(), s.lowest.Float(), s.at.Float(), s.traded.Float())
		}
		s.partial = false
		s.begin(s.start+s.length, s.at) // one without trades has the previous close as its prices
	}
}

// begin begins a candle at a price.
func (s *series) begin(start exchange.Micros, price exchange.Units) {
	s.start, s.first, s.highest, s.lowest, s.at = start, price, price, price, price
	s.traded = exchange.Volume{}
}

func (s *series) append(open, high, low, close, volume float64) {
	if len(s.close) >= s.keep && (s.ahead == nil || s.start >= s.ahead.start) { // until then, they share the columns
		for _, column := range []*[]float64{&s.open, &s.high, &s.low, &s.close, &s.volume} {
			n := copy(*column, (*column)[len(*column)-strategy.MaxCandles+1:])
			*column = (*column)[:n]
		}
	}
	s.open, s.high, s.low = append(s.open, open), append(s.high, high), append(s.low, low)
	s.close, s.volume = append(s.close, close), append(s.volume, volume)
}

// copy returns a copy that keeps all candles, so that add leaves earlier views as they are. It writes only beyond the
// candles of s.
func (s *series) copy() *series {
	c := *s
	c.keep, c.ahead = math.MaxInt, nil
	return &c
}

// load replaces all candles by those of the exchange, oldest first, the last one being the current
// one. It reports false if a trade has begun a later candle: then newer ones are needed.
func (s *series) load(candles []exchange.Candle) bool {
	if len(candles) == 0 {
		return true // a new symbol
	}
	current := candles[len(candles)-1]
	if s.start > current.StartTime {
		return false
	}
	s.loadClosed(candles[:len(candles)-1], never)
	s.partial = false
	units := func(d decimal.Decimal) exchange.Units {
		u, _ := exchange.UnitsOf(d) // the exchange's prices fit
		return u
	}
	first, high, low := units(current.Open), units(current.High), units(current.Low)
	if s.start == current.StartTime { // with trades that may be newer
		s.first, s.highest, s.lowest = first, s.highest.Max(high), s.lowest.Min(low)
	} else {
		s.begin(current.StartTime, units(current.Close))
		s.first, s.highest, s.lowest = first, high, low
	}
	if current.Volume.GreaterThan(s.traded.Decimal()) {
		s.traded = exchange.VolumeOf(current.Volume)
	}
	return true
}

// remember keeps the view of a series that is about to become missing.
func (s *series) remember() {
	if s.complete() {
		s.earlier = s.view()
	}
}

// outdate makes another symbol's series missing, because the owner has to get its new candle.
func (s *series) outdate() {
	s.remember()
	s.start = 0
}

// emptied returns the series that replaces s when its candles are discarded.
func (s *series) emptied() *series {
	s.remember()
	empty := newSeries(s.Series)
	empty.earlier = s.earlier
	return empty
}

// differsFromEarlier reports whether a candle has other values than in s.earlier.
func (s *series) differsFromEarlier() bool {
	a, b := s.earlier, s.view()
	end := len(b.Close) - int(max(b.Time-a.Time, 0)/s.length) // the later candles are new
	n := min(len(a.Close), end)
	if n <= 0 {
		return false
	}
	differ := func(before, now []float64) bool { return !slices.Equal(before[len(before)-n:], now[end-n:end]) }
	return differ(a.Open, b.Open) || differ(a.High, b.High) || differ(a.Low, b.Low) || differ(a.Close, b.Close) || differ(a.Volume, b.Volume)
}

// complete reports whether there are as many closed candles as the strategy needs.
func (s *series) complete() bool {
	if s.past != nil {
		return s.past.Closed(s.start) >= s.Count
	}
	return len(s.close) >= s.Count && (s.Symbol == "" || s.start != 0)
}

// loadClosed replaces the closed candles with those that start before a time.
func (s *series) loadClosed(candles []exchange.Candle, before exchange.Micros) {
	s.open, s.high, s.low, s.close, s.volume, s.ahead = nil, nil, nil, nil, nil, nil
	for i := range candles {
		if c := &candles[i]; c.StartTime < before {
			s.append(c.Open.InexactFloat64(), c.High.InexactFloat64(), c.Low.InexactFloat64(), c.Close.InexactFloat64(), c.Volume.InexactFloat64())
		}
	}
}

// view returns the latest closed candles, which are valid until the next call of add.
func (s *series) view() strategy.Candles {
	if s.past != nil {
		return s.past.Until(s.start, s.Series)
	}
	return s.from(max(len(s.close)-s.Window(s.start), 0))
}

// from returns the closed candles from an index on.
func (s *series) from(i int) strategy.Candles {
	return strategy.Candles{Open: s.open[i:], High: s.high[i:], Low: s.low[i:], Close: s.close[i:], Volume: s.volume[i:], Time: s.start}
}
