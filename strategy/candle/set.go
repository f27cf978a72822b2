package candle

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// never is a time that does not come.
const never = exchange.Micros(math.MaxInt64)

// Set has the series of candles that the strategy of a book needs. The zero value has none.
type Set struct {
	series   []*series
	past     *strategy.Past          // see NewSet
	upcoming func() []exchange.Trade // see NewSet
	others   Others                  // see SetOthers
	changes  int                     // see Changes

	// upcomingInputs and lastUpcoming reuse these buffers.
	inputs []strategy.Input
	views  []strategy.Candles // of all inputs
}

// NewSet returns a set without series. past has the candles of all trades that it will get, and upcoming returns the trades
// after the latest one. Only a backtest knows these; both may be nil.
func NewSet(past *strategy.Past, upcoming func() []exchange.Trade) Set {
	return Set{past: past, upcoming: upcoming}
}

// Others returns candles of another symbol's series that reach at least to a time at which one closes. They can begin later.
type Others func(s strategy.Series, closed exchange.Micros) *strategy.PastSeries

// SetOthers takes the place of Load for other symbols in a backtest. It is called before the series are set.
func (c *Set) SetOthers(others Others) { c.others = others }

// Preview gives a strategy.Skipper or strategy.Batcher access to the upcoming candles, if they are known. latest points to
// the price of the latest trade.
func (c *Set) Preview(s strategy.Strategy, latest *exchange.Units) {
	if c.upcoming == nil {
		return
	}
	if skipper, ok := s.(strategy.Skipper); ok && c.past == nil {
		skipper.SetUpcoming(c.lastUpcoming)
	} else if batcher, ok := s.(strategy.Batcher); ok {
		batcher.SetUpcoming(func(n int) []strategy.Input { return c.upcomingInputs(n, *latest) })
	}
}

// Missing returns the series that the strategy needs before it can decide. Pass their candles to Load.
func (c *Set) Missing() (missing []strategy.Series) {
	for _, s := range c.series {
		if !s.complete() {
			missing = append(missing, s.Series)
		}
	}
	return missing
}

// Shortest returns the length in minutes of the shortest candles of the book's symbol, or 0 if it needs none.
func (c *Set) Shortest() (minutes int) {
	for _, s := range c.series {
		if s.Symbol == "" && (minutes == 0 || s.Minutes < minutes) {
			minutes = s.Minutes
		}
	}
	return minutes
}

// Outdated reports whether a candle of another symbol has closed, so that its series is missing again.
func (c *Set) Outdated() bool {
	return slices.ContainsFunc(c.series, func(s *series) bool { return s.Symbol != "" && s.start == 0 })
}

// Drop discards the candles of the book's symbol, because trades were missed. The strategy waits until they are
// loaded again; exits do not.
func (c *Set) Drop() {
	for i, s := range c.series {
		if s.Symbol == "" {
			c.series[i] = s.emptied()
		}
	}
}

// Expire discards the series whose current candle has closed at a time, and reports whether there were any.
func (c *Set) Expire(at exchange.Micros) (expired bool) {
	for i, s := range c.series {
		if s.start != 0 && at >= s.end() {
			c.series[i], expired = s.emptied(), true
		}
	}
	return expired
}

// Reset changes the series, and keeps the candles of those that it had before.
func (c *Set) Reset(wanted []strategy.Series) {
	before := c.series
	c.series = nil
	for _, w := range wanted {
		s := newSeries(w)
		if w.Symbol != "" {
			s.others = c.others
		} else if c.past != nil {
			s.past = c.past.Series(w.Minutes)
		}
		for _, old := range before {
			if old.Series == w {
				s = old
			}
		}
		c.series = append(c.series, s)
	}
}

// Add adds a trade and reports whether a candle has closed before it.
func (c *Set) Add(t *exchange.Trade) (closed bool) {
	for _, s := range c.series {
		closed = s.add(t) || closed
	}
	return closed
}

// Close closes the candles that have ended at a time, up to which there has been no further trade. It reports whether there were any.
func (c *Set) Close(at exchange.Micros) (closed bool) {
	for _, s := range c.series {
		switch {
		case s.start == 0 || at < s.end():
			continue
		case s.Symbol != "":
			s.outdate()
		default:
			s.closeUntil(at)
		}
		closed = true
	}
	return closed
}

// AddAll adds one or more trades.
func (c *Set) AddAll(trades []exchange.Trade) {
	for _, s := range c.series {
		if s.past != nil || s.others != nil {
			s.add(&trades[len(trades)-1])
			continue
		}
		s.addAll(trades)
	}
}

// Load takes the exchange's candles for a series, if that is missing. It reports false if they are out of date.
func (c *Set) Load(now exchange.Micros, of strategy.Series, candles []exchange.Candle) bool {
	for _, s := range c.series {
		switch {
		case s.Series != of || s.complete():
			continue
		case s.Symbol != "":
			s.start = exchange.CandleStart(now, s.Minutes)
			s.loadClosed(candles, s.start)
		case !s.load(candles):
			return false
		}
		if s.differsFromEarlier() {
			c.changes++
		}
		if s.complete() {
			s.earlier = strategy.Candles{}
		}
	}
	return true
}

// Changes returns how often Load has changed a candle that the set could show before.
func (c *Set) Changes() int { return c.changes }

// Show puts the closed candles of each series into views. It reports false if a series is missing.
func (c *Set) Show(views []strategy.Candles) bool {
	for i, s := range c.series {
		if !s.complete() {
			return false
		}
		if s.past == nil || views[i].Time != s.start { // past candles never change
			views[i] = s.view()
		}
	}
	return true
}

// ValidUntil returns when the candles of Show are no longer the latest ones, or the greatest time if there are no series. The
// next one has then ended, although only a trade or Close closes it.
func (c *Set) ValidUntil() exchange.Micros {
	until := never
	for _, s := range c.series {
		until = min(until, cmp.Or(s.end(), never))
	}
	return until
}

// NextClose returns when the next candle closes that can change something, or the greatest time if there are no series.
// The strategy needs none before the time from.
func (c *Set) NextClose(from exchange.Micros) exchange.Micros {
	next := never
	for _, s := range c.series {
		if s.past != nil && s.start != 0 && !s.complete() {
			next = min(next, s.start+exchange.Micros(s.Count-s.past.Closed(s.start))*s.length)
		} else {
			next = min(next, max(s.end(), from))
		}
	}
	return next
}

// Wait is a series with fewer closed candles than the strategy needs. The zero value is none.
type Wait struct {
	strategy.Series
	Until exchange.Micros // when the last missing candle closes
}

// Wait returns the missing series that is complete last.
func (c *Set) Wait(now exchange.Micros) (wait Wait) {
	for _, s := range c.series {
		if s.complete() {
			continue
		}
		start := cmp.Or(s.start, exchange.CandleStart(now, s.Minutes))
		if s.partial {
			start += s.length
		}
		if until := start + exchange.Micros(s.Count-len(s.close))*s.length; until > wait.Until {
			wait = Wait{s.Series, until}
		}
	}
	return wait
}

// maxUpcoming is the maximum number of trades that upcomingInputs looks at.
const maxUpcoming = 4096

// upcomingInputs returns up to n inputs of the decisions that follow the present one when only candles close. price is
// that of the latest trade.
func (c *Set) upcomingInputs(n int, price exchange.Units) []strategy.Input {
	if len(c.series) == 0 || n == 0 {
		return nil
	}
	trades := c.upcoming()
	trades = trades[:min(len(trades), maxUpcoming)]
	ahead := Set{series: make([]*series, len(c.series))}
	for i, s := range c.series {
		if s.Limited {
			return nil // its indicators begin anew with each candle
		}
		if s.Symbol != "" {
			trades = trades[:sort.Search(len(trades), func(i int) bool { return trades[i].Time >= s.past.End()+s.length })]
		}
		ahead.series[i] = s.copy()
	}
	inputs, views := c.inputs[:0], slices.Grow(c.views[:0], n*len(c.series))
	for i := 0; i < len(trades) && len(inputs) < n; i++ {
		if ahead.Add(&trades[i]) {
			for _, s := range ahead.series {
				views = append(views, s.view())
			}
			inputs = append(inputs, strategy.Input{Price: price.Decimal(), Candles: views[len(views)-len(c.series):]})
		}
		price = trades[i].Price
	}
	c.inputs, c.views = inputs, views
	return inputs
}

// lastUpcoming is upcomingInputs for a strategy.Skipper. It returns one input, in which each series ends with its block or the
// known trades, and the first at most n candles later. The others go further, since their indicators would otherwise be computed
// again with each block of the first.
func (c *Set) lastUpcoming(n int) []strategy.Input {
	trades := c.upcoming()
	if len(c.series) == 0 || len(trades) == 0 || slices.ContainsFunc(c.series, func(s *series) bool { return s.Limited }) {
		return nil
	}
	trades = trades[:min(len(trades), maxUpcoming)]
	c.views = c.views[:0]
	for i, s := range c.series {
		if s.Symbol != "" { // the view leads to its block
			c.views = append(c.views, s.view())
			continue
		}
		if i == 0 {
			s.lookAhead(trades, s.start+exchange.Micros(n)*s.length)
		} else if s.ahead == nil || s.ahead.start <= s.start {
			s.lookAhead(trades, never)
		}
		c.views = append(c.views, s.ahead.view())
	}
	c.inputs = append(c.inputs[:0], strategy.Input{Candles: c.views})
	return c.inputs
}

// Builder builds the candles of one length from past trades, as a book does.
type Builder struct{ series *series }

// NewBuilder returns a builder of candles with a length in minutes.
func NewBuilder(minutes int) Builder {
	s := newSeries(strategy.Series{Minutes: minutes})
	s.keep = math.MaxInt
	return Builder{s}
}

// Add adds the next trades.
func (b Builder) Add(trades []exchange.Trade) { b.series.addAll(trades) }

// Closed returns all candles but the current one. Their Time is 0 before the first trade.
func (b Builder) Closed() strategy.Candles { return b.series.from(0) }

// Preload gives the series of the builder's length the candles before now. In a backtest it takes the place of
// Load, and is called before the first trade.
func (c *Set) Preload(now exchange.Micros, b Builder) {
	if b.series.start == 0 {
		return
	}
	b.series.closeUntil(now)
	closed := b.Closed()
	closed = closed.Between(now, now, b.series.Minutes)
	for _, s := range c.series {
		if s.Symbol != "" || s.Minutes != b.series.Minutes {
			continue
		}
		own := *s
		*s = *b.series
		s.Series, s.keep = own.Series, own.keep
		s.open, s.high, s.low = slices.Clone(closed.Open), slices.Clone(closed.High), slices.Clone(closed.Low)
		s.close, s.volume = slices.Clone(closed.Close), slices.Clone(closed.Volume)
	}
}
