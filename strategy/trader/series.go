package trader

import (
	"cmp"
	"math"
	"slices"

	"github.com/shopspring/decimal"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// series builds the candles of a strategy.Series from the trades that the book sees, so that
// candles and trades never overtake each other. Seed gives it the candles before the first trade.
// Those of another symbol are all from LoadCandles, which is needed whenever one has closed.
type series struct {
	strategy.Series
	length exchange.Micros // of a candle
	keep   int             // number of candles that are kept at least

	// The columns have a few more candles than MaxCandles, the latest last.
	open, high, low, close, volume []float64
	// past has all candles in place of the columns, if they are known. Trades then only tell the time.
	past *strategy.PastSeries

	start                      exchange.Micros // of the current candle; 0 before the first trade
	first, highest, lowest, at exchange.Units  // prices of the current candle
	traded                     exchange.Volume // of the current candle
}

func newSeries(s strategy.Series) *series {
	return &series{Series: s, length: exchange.Minutes(s.Minutes), keep: strategy.MaxCandles + spare}
}

// Candles returns the candles of a length in minutes that a book builds from the trades, without the last one, which
// has not closed.
func Candles(trades [][]exchange.Trade, minutes int) strategy.Candles {
	s := newSeries(strategy.Series{Minutes: minutes})
	s.keep = math.MaxInt
	for _, batch := range trades {
		for i := range batch {
			s.add(&batch[i])
		}
	}
	return s.from(0)
}

// spare is the number of candles after which the oldest ones are dropped, all at once.
const spare = 128

// end returns when the current candle closes, or 0 before the first trade.
func (s *series) end() exchange.Micros {
	if s.start == 0 {
		return 0
	}
	return s.start + s.length
}

// add adds a trade and reports whether a candle has closed before it.
func (s *series) add(t *exchange.Trade) (closed bool) {
	if s.Symbol != "" {
		if s.start != 0 && t.Time >= s.end() {
			s.start = 0 // the owner has to get the new candle
			closed = true
		}
		return closed
	}
	if s.start == 0 {
		s.begin(exchange.CandleStart(t.Time, s.Minutes), t.Price)
	}
	if s.past != nil {
		if closed = t.Time >= s.end(); closed {
			s.start = exchange.CandleStart(t.Time, s.Minutes)
		}
		return closed
	}
	for t.Time >= s.start+s.length {
		s.append(s.first.Float(), s.highest.Float(), s.lowest.Float(), s.at.Float(), s.traded.Float())
		s.begin(s.start+s.length, s.at) // one without trades has the previous close as its prices
		closed = true
	}
	if s.traded.IsZero() {
		s.begin(s.start, t.Price)
	}
	s.highest, s.lowest, s.at = max(s.highest, t.Price), min(s.lowest, t.Price), t.Price
	s.traded.Add(t.Quantity)
	return closed
}

// begin begins a candle at a price.
func (s *series) begin(start exchange.Micros, price exchange.Units) {
	s.start, s.first, s.highest, s.lowest, s.at, s.traded = start, price, price, price, price, exchange.Volume{}
}

func (s *series) append(open, high, low, close, volume float64) {
	if len(s.close) >= s.keep {
		for _, column := range []*[]float64{&s.open, &s.high, &s.low, &s.close, &s.volume} {
			n := copy(*column, (*column)[len(*column)-strategy.MaxCandles+1:])
			*column = (*column)[:n]
		}
	}
	s.open, s.high, s.low = append(s.open, open), append(s.high, high), append(s.low, low)
	s.close, s.volume = append(s.close, close), append(s.volume, volume)
}

// upcomingInputs returns up to n inputs of the decisions that follow the present one when only candles close.
func (b *Book) upcomingInputs(n int) []strategy.Input {
	if len(b.candles) == 0 || n == 0 {
		return nil
	}
	trades := b.upcoming()
	trades = trades[:min(len(trades), maxUpcoming)]
	copies := make([]*series, len(b.candles))
	for i, s := range b.candles {
		if s.Symbol != "" {
			return nil // nobody knows the other symbol's
		}
		copies[i] = s.copy()
	}
	inputs, views := b.later.inputs[:0], slices.Grow(b.later.views[:0], n*len(copies))
	price := b.latest.Price
	for i := 0; i < len(trades) && len(inputs) < n; i++ {
		closed := false
		for _, s := range copies {
			closed = s.add(&trades[i]) || closed
		}
		if closed {
			for _, s := range copies {
				views = append(views, s.view())
			}
			inputs = append(inputs, strategy.Input{Price: price.Decimal(), Candles: views[len(views)-len(copies):]})
		}
		price = trades[i].Price
	}
	b.later = later{inputs, views}
	return inputs
}

// later holds the buffers that upcomingInputs reuses.
type later struct {
	inputs []strategy.Input
	views  []strategy.Candles // of all inputs
}

// maxUpcoming is the maximum number of trades that upcomingInputs looks at.
const maxUpcoming = 4096

// copy returns a copy that keeps all candles, so that add leaves earlier views as they are. It writes only beyond the
// candles of s.
func (s *series) copy() *series {
	c := *s
	c.keep = math.MaxInt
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
	s.open, s.high, s.low, s.close, s.volume = nil, nil, nil, nil, nil
	for i := range candles[:len(candles)-1] {
		c := &candles[i]
		s.append(c.Open.InexactFloat64(), c.High.InexactFloat64(), c.Low.InexactFloat64(), c.Close.InexactFloat64(), c.Volume.InexactFloat64())
	}
	units := func(d decimal.Decimal) exchange.Units {
		u, _ := exchange.UnitsOf(d) // the exchange's prices fit
		return u
	}
	first, high, low := units(current.Open), units(current.High), units(current.Low)
	if s.start == current.StartTime { // with trades that may be newer
		s.first, s.highest, s.lowest = first, max(s.highest, high), min(s.lowest, low)
	} else {
		s.begin(current.StartTime, units(current.Close))
		s.first, s.highest, s.lowest = first, high, low
	}
	if current.Volume.GreaterThan(s.traded.Decimal()) {
		s.traded = exchange.VolumeOf(current.Volume)
	}
	return true
}

// complete reports whether there are as many closed candles as the strategy needs.
func (s *series) complete() bool {
	if s.past != nil {
		return s.past.Closed(s.start) >= s.Count
	}
	return len(s.close) >= s.Count && (s.Symbol == "" || s.start != 0)
}

// loadOther replaces all candles of another symbol by those of the exchange that have closed.
func (s *series) loadOther(now exchange.Micros, candles []exchange.Candle) {
	s.open, s.high, s.low, s.close, s.volume = nil, nil, nil, nil, nil
	s.start = exchange.CandleStart(now, s.Minutes)
	for i := range candles {
		if c := &candles[i]; c.StartTime < s.start {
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

// nextCandle returns when the next candle of a series closes that can change something.
func (b *Book) nextCandle(s *series) exchange.Micros {
	if s.past != nil && s.start != 0 && !s.complete() {
		return s.start + exchange.Micros(s.Count-s.past.Closed(s.start))*s.length
	}
	if b.wake.Candle == 0 || b.problem != "" || b.blocked || slices.ContainsFunc(b.positions, b.needsCandles) {
		return s.end()
	}
	return max(s.end(), b.wake.Candle)
}

// needsCandles reports whether the trader itself may act on a position when any candle closes: it is being closed, or it
// lacks an exit at the exchange that it could get at another price, because it is worth too little now, for example.
func (b *Book) needsCandles(p *position) bool {
	stop := slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.Type.HasStopPrice() && o.Live() })
	return p.Exit != "" || b.settings.StopLoss.Sign() > 0 && !stop || b.settings.TakeProfit.Sign() > 0 && !p.selling()
}

// Series returns the candles that the strategy needs before it can decide. Pass them to LoadCandles.
func (b *Book) Series() []strategy.Series {
	var missing []strategy.Series
	for _, s := range b.candles {
		if !s.complete() {
			missing = append(missing, s.Series)
		}
	}
	return missing
}

// CandleWait is a series with fewer closed candles than the strategy needs. The zero value is none.
type CandleWait struct {
	strategy.Series
	Until exchange.Micros // when the last missing candle closes
}

// CandleWait returns the series that is complete last, if the strategy is on and waits for one.
func (b *Book) CandleWait() (wait CandleWait) {
	for _, s := range b.candles {
		if b.settings.Status != strategy.On || s.complete() {
			continue
		}
		start := cmp.Or(s.start, exchange.CandleStart(b.in.Time, s.Minutes))
		if until := start + exchange.Micros(s.Count-len(s.close))*s.length; until > wait.Until {
			wait = CandleWait{s.Series, until}
		}
	}
	return wait
}

// CandlesOutdated reports whether a candle of another symbol has closed, so that Series has to be loaded again.
func (b *Book) CandlesOutdated() bool {
	return slices.ContainsFunc(b.candles, func(s *series) bool { return s.Symbol != "" && s.start == 0 })
}

// DropCandles discards the candles of the book's symbol, because trades were missed. The strategy waits until
// Seed has replaced them; exits do not.
func (b *Book) DropCandles() {
	for i, s := range b.candles {
		if s.Symbol == "" {
			b.candles[i] = newSeries(s.Series)
		}
	}
}

// LoadCandles takes the latest candles of the exchange for one of Series: MaxCandles, or its Count for another
// symbol, and the current one.
// It reports false if they are out of date.
func (b *Book) LoadCandles(now exchange.Micros, of strategy.Series, candles []exchange.Candle) bool {
	b.in.Time = now
	for _, s := range b.candles {
		switch {
		case s.Series != of || s.complete():
		case s.Symbol != "":
			s.loadOther(max(now, b.latest.Time), candles)
		case !s.load(candles):
			return false
		}
	}
	b.decide(strategy.Event{Kind: strategy.CandleClosed})
	b.finish(now)
	return true
}

// resetSeries prepares the candles that the strategy needs with these parameters, and keeps those
// that it had before.
func (b *Book) resetSeries(p strategy.Params) {
	var wanted []strategy.Series
	if b.definition.Series != nil && b.strategy != nil {
		wanted = b.definition.Series(p)
	}
	before := b.candles
	b.candles, b.in.Candles = nil, make([]strategy.Candles, len(wanted))
	for _, w := range wanted {
		s := newSeries(w)
		if b.past != nil && w.Symbol == "" {
			s.past = b.past.Series(w.Minutes)
		}
		for _, old := range before {
			if old.Series == w {
				s = old
			}
		}
		b.candles = append(b.candles, s)
	}
}
