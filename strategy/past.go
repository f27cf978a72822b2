package strategy

import (
	"sync"
	"sync/atomic"

	"hedgehog/exchange"
)

// Past has the closed candles of a period that is over. The backtests of a search share it, so that candles and
// indicators are computed once. It is safe for concurrent use.
type Past struct {
	load   func(minutes int) Candles
	memory atomic.Int64 // number of bytes that indicators may still use
	floor  int64        // the part of it that PopularColumn leaves to Column

	mu     sync.Mutex
	series map[int]*PastSeries // by the length of a candle in minutes
}

// NewPast returns a Past. load returns all candles of a length that have closed in the period, after its
// history. Indicators use about the given number of bytes. Those that do not fit are computed again by each backtest.
func NewPast(load func(minutes int) Candles, memory int64) *Past {
	p := &Past{load: load, floor: memory * 3 / 4, series: make(map[int]*PastSeries)}
	p.memory.Store(memory)
	return p
}

// Series returns the candles of a length in minutes.
func (p *Past) Series(minutes int) *PastSeries {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.series[minutes]
	if s == nil {
		s = p.NewSeries(p.load(minutes), minutes)
		p.series[minutes] = s
	}
	return s
}

// NewSeries returns a series for other candles than those of Series. Its indicators use the same memory.
func (p *Past) NewSeries(all Candles, minutes int) *PastSeries {
	length := exchange.Minutes(minutes)
	return &PastSeries{past: p, all: all, minutes: minutes, length: length, first: int(all.Time/length) - len(all.Close),
		columns: make(map[any]*PastColumn), requests: make(map[any]int), signals: make(map[any]PastSignals)}
}

// PastSeries has the candles of one length.
type PastSeries struct {
	past    *Past
	minutes int
	length  exchange.Micros
	all     Candles
	first   int // number of the first candle since 1970

	mu       sync.Mutex
	columns  map[any]*PastColumn
	requests map[any]int // calls of PopularColumn, by key
	signals  map[any]PastSignals
}

// PastColumn has the results of a function, block after block. A block is computed when it is first needed.
type PastColumn struct {
	values   []float64
	size     int // of the place of a block in values
	computed []sync.Once
}

// Closed returns the number of candles that have closed until a time.
func (s *PastSeries) Closed(until exchange.Micros) int { return int(until/s.length) - s.first }

// Until returns the candles that a strategy sees when the latest one has closed at a time.
func (s *PastSeries) Until(closed exchange.Micros, wanted Series) (c Candles) {
	to := s.Closed(closed)
	c.setSlice(&s.all, max(to-wanted.Window(closed), 0), to)
	c.Time = closed
	if wanted.Limited {
		c.limited = s
	} else if wanted.Count <= FullWindow {
		c.past = s
	}
	return c
}

// A gap in the history ends it if it is longer than both of these. A node would have real candles for that time, and a
// strategy must not decide from invented ones.
const (
	maxGapCandles = 24
	maxGap        = exchange.Hour
)

// Between returns those of the candles that a backtest from first to last sees: the history before first, and the ones
// that close until last. The history has up to MaxCandles, begins with a trade, and has no long gap.
func (c *Candles) Between(first, last exchange.Micros, minutes int) Candles {
	length := exchange.Minutes(minutes)
	index := func(t exchange.Micros) int {
		return max(len(c.Close)-int((c.Time-exchange.CandleStart(t, minutes))/length), 0) // a partial first candle is missing
	}
	start, longest := index(first), max(maxGapCandles, int(maxGap/length))
	from := start
	for i := start - 1; i >= max(start-MaxCandles, 0) && from-i-1 <= longest; i-- {
		if c.Volume[i] > 0 {
			from = i
		}
	}
	var seen Candles
	seen.setSlice(c, from, index(last))
	seen.Time = exchange.CandleStart(last, minutes)
	return seen
}

// setSlice sets the columns to a part of all candles.
func (c *Candles) setSlice(all *Candles, from, to int) {
	c.Open, c.High, c.Low, c.Close, c.Volume = all.Open[from:to], all.High[from:to], all.Low[from:to], all.Close[from:to], all.Volume[from:to]
}

// Past returns the candles of the search that c is from, or nil.
func (c *Candles) Past() *PastSeries { return c.past }

// LimitedPast is Past for a Limited series. Indicators over its blocks would differ from those over c.
func (c *Candles) LimitedPast() *PastSeries { return c.limited }

// End returns when the last candle closes.
func (s *PastSeries) End() exchange.Micros { return s.all.Time }

// Block returns the candles that a strategy sees at the end of the block with the candle that closes at a time.
func (s *PastSeries) Block(closed exchange.Micros) Candles {
	wanted := Series{Minutes: s.minutes}
	return s.Until(min(wanted.BlockEnd(closed), s.End()), wanted)
}

// Column returns the place for the results of a function, which a comparable key identifies, or nil if there is no room. A
// block has up to size results.
func (s *PastSeries) Column(key any, size int) *PastColumn {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.columns[key]
	if blocks := s.blocks(); c == nil && s.past.reserve(blocks*size) {
		c = &PastColumn{values: make([]float64, blocks*size), size: size, computed: make([]sync.Once, blocks)}
		s.columns[key] = c
	}
	return c
}

// PopularColumn is Column for cheap results. It returns nil until enough backtests have asked for the key to repay the
// memory, of which it uses only the first quarter.
func (s *PastSeries) PopularColumn(key any, size int) *PastColumn {
	const minRequests, maxKeys = 8, 10_000
	s.mu.Lock()
	c, requests := s.columns[key], s.requests[key]+1
	if requests > 1 || len(s.requests) < maxKeys {
		s.requests[key] = requests
	}
	s.mu.Unlock()
	if c != nil || requests < minRequests || s.past.memory.Load() <= s.past.floor {
		return c
	}
	return s.Column(key, size)
}

// Shared returns the n results of a column for the block with the candle that closes at a time. It calls compute to fill them in
// unless another backtest has.
func (s *PastSeries) Shared(c *PastColumn, closed exchange.Micros, n int, compute func(to []float64)) []float64 {
	block := s.blockAt(closed)
	values := c.values[block*c.size:][:n:c.size]
	c.computed[block].Do(func() { compute(values) })
	return values
}

func (s *PastSeries) blocks() int {
	return (s.first+len(s.all.Close))/BlockLength - s.first/BlockLength + 1
}

func (s *PastSeries) blockAt(closed exchange.Micros) int {
	return (int(closed/s.length)-1)/BlockLength - s.first/BlockLength
}

// Signals has a bit for each candle of a block at which a condition holds. The lowest bit is the last candle's.
type Signals struct{ High, Low uint64 }

// PastSignals has the Signals of a condition, block after block.
type PastSignals []struct {
	Signals
	computed sync.Once
}

// Signals is Column for a condition. Like PopularColumn, it uses only the first quarter of the memory.
func (s *PastSeries) Signals(key any) PastSignals {
	const size = 4 // of a block, in numbers
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.signals[key] == nil && s.past.memory.Load() > s.past.floor && s.past.reserve(size*s.blocks()) {
		s.signals[key] = make(PastSignals, s.blocks())
	}
	return s.signals[key]
}

// SharedSignals is Shared for a condition.
func (s *PastSeries) SharedSignals(all PastSignals, closed exchange.Micros, compute func() Signals) Signals {
	block := &all[s.blockAt(closed)]
	block.computed.Do(func() { block.Signals = compute() })
	return block.Signals
}

// reserve reports whether there is room for n more numbers.
func (p *Past) reserve(n int) bool { return p.memory.Add(int64(-8*n)) >= 0 }
