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

	mu     sync.Mutex
	series map[int]*PastSeries // by the length of a candle in minutes
}

// NewPast returns a Past. load returns all candles of a length that have closed in the period, after its
// history. Indicators use about the given number of bytes. Those that do not fit are computed again by each backtest.
func NewPast(load func(minutes int) Candles, memory int64) *Past {
	p := &Past{load: load, series: make(map[int]*PastSeries)}
	p.memory.Store(memory)
	return p
}

// Series returns the candles of a length in minutes.
func (p *Past) Series(minutes int) *PastSeries {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.series[minutes]
	if s == nil {
		s = &PastSeries{past: p, all: p.load(minutes), length: (Series{Minutes: minutes}).length(), columns: make(map[Function]*pastColumn)}
		s.first = int(s.all.Time/s.length) - len(s.all.Close)
		p.series[minutes] = s
	}
	return s
}

// PastSeries has the candles of one length.
type PastSeries struct {
	past   *Past
	length exchange.Micros
	all    Candles
	first  int // number of the first candle since 1970

	mu      sync.Mutex
	columns map[Function]*pastColumn
}

// pastColumn has the results of a function, by block. Blocks are computed when they are needed.
type pastColumn []atomic.Pointer[[]float64]

// Closed returns the number of candles that have closed until a time.
func (s *PastSeries) Closed(until exchange.Micros) int { return int(until/s.length) - s.first }

// Until returns the candles that a strategy sees when the latest one has closed at a time.
func (s *PastSeries) Until(closed exchange.Micros, wanted Series) Candles {
	to := s.Closed(closed)
	c := s.all.slice(max(to-wanted.Window(closed), 0), to)
	c.Time = closed
	if wanted.Count <= FullWindow {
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
	index := func(t exchange.Micros) int { return len(c.Close) - int(c.Time/length-t/length) }
	start, longest := index(first), max(maxGapCandles, int(maxGap/length))
	from := start
	for i := start - 1; i >= max(start-MaxCandles, 0) && from-i-1 <= longest; i-- {
		if c.Volume[i] > 0 {
			from = i
		}
	}
	seen := c.slice(from, index(last))
	seen.Time = exchange.CandleStart(last, minutes)
	return seen
}

// slice returns the candles with the indexes from from to before to.
func (c *Candles) slice(from, to int) Candles {
	return Candles{Open: c.Open[from:to], High: c.High[from:to], Low: c.Low[from:to], Close: c.Close[from:to], Volume: c.Volume[from:to]}
}

// column returns the place for the results of a function.
func (s *PastSeries) column(f Function) *pastColumn {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.columns[f]
	if c == nil {
		made := make(pastColumn, (s.first+len(s.all.Close))/blockLength-s.first/blockLength+1)
		c = &made
		s.columns[f] = c
	}
	return c
}

// results returns the results of a function for the candles of a block, and for the one before as it is seen
// from the block. If the block begins before the period, the first result is for the first candle.
func (s *PastSeries) results(c *pastColumn, f Function, block int) []float64 {
	place := &(*c)[block-s.first/blockLength]
	if known := place.Load(); known != nil {
		return *known
	}
	begin := max(block*blockLength-s.first, 0)
	end := min((block+1)*blockLength-s.first, len(s.all.Close))
	from := max((block+1)*blockLength-MaxCandles-s.first, 0)
	values := append([]float64(nil), f.Compute(s.all.Close[from:end])[max(begin-1, 0)-from:]...)
	if s.past.memory.Add(int64(-8*len(values))) >= 0 {
		place.Store(&values)
	}
	return values
}
