package sim

import (
	"math"
	"math/big"
	"math/bits"
	"strings"

	"hedgehog/exchange"
)

// realisticPath is the path of realistic and lively prices. Data directories and clusters go on with them, so it must never change.
//
// The logarithm of a price is a Brownian motion on a clock of varying speed. To find it at an id, a span of some years is
// halved again and again. Each halving gives a random share of the span's variance to the first half, which makes calm and
// wild periods of all lengths, and then draws the middle as a Brownian bridge does, which leaves nothing to predict. All
// symbols have the same clock, and every asset follows the market in part. The ends of the longest spans are drawn around
// the usual price, so prices revert over years, and only then.
type realisticPath struct {
	clock   uint64    // seed of the shares, the same for all symbols
	own     uint64    // seed of the symbol's volumes
	factors [3]factor // the market, the base asset and the quote asset
	center  int64     // usual price, in ticks
	lots    int64     // average quantity of a trade, in steps
	top     int       // the longest span has 1<<top trades
	spread  int64     // standard deviation over the longest span, at a volatility of 100 %
	// reach is how far the path may exceed both ends of a span, in 1/one of its spread. At two standard deviations, fewer than
	// one span in a thousand meets it. It lets the search for a candle's high and low skip most spans.
	reach  int64
	levels []level
	// swingsFrom is the id of the first trade of lively prices.
	swingsFrom int64
}

// factor is a source of randomness. Its weight is the volatility in a year that it adds, in 1/one.
type factor struct {
	seed   uint64
	weight int64
}

// level describes the spans of one length.
type level struct {
	splits    *[splitCount]split
	ownVolume int64 // how far the symbol's share of the volume differs from that of the market, in 1/one
	// swing is the most that lively prices add to the middle, and swingReach the sum of those of all levels up to this one,
	// in 1/logOne.
	swing, swingReach int64
}

// split is a share of the variance, with the square roots of share, 1-share and their product, all in 1/one.
type split struct{ share, first, second, bridge int64 }

// span is the 1<<level trades that begin with from. The path goes from start to end, and stays within low and high. These are
// logarithms, in 1/logOne like spread.
type span struct {
	level                    int
	from, start, end, spread int64
	low, high                int64
}

const (
	one        = 1 << 16
	logOne     = 1 << 36
	splitCount = 32
	maxNormal  = 227_024 // of normal: the square root of 12, in 1/one
	// swingPercent is the largest swing in the middle of a span, in percent of spreadOver its length. It gives a volatility
	// of about 640 % a year, ten times that of ETH.
	swingPercent = 550
	// leastSwing is the swing of spans of seconds, 0.5 %. With it, orders near the price fill as soon as with classic prices.
	leastSwing = logOne / 200

	minuteMicros = exchange.Micros(Minute)
	yearMicros   = 365 * exchange.Micros(Day)
)

var evenSplits, unevenSplits = newSplits(one * 12 / 100), newSplits(one * 29 / 100)

// newSplits returns shares that differ from a half by at most width.
func newSplits(width int64) *[splitCount]split {
	var splits [splitCount]split
	for i := range splits {
		share := one/2 + width*int64(2*i+1-splitCount)/splitCount
		splits[i] = split{share, squareRoot(share * one), squareRoot((one - share) * one), squareRoot(share * (one - share))}
	}
	return &splits
}

func squareRoot(n int64) int64 { return new(big.Int).Sqrt(big.NewInt(n)).Int64() }

// volatilities returns how much an asset moves with the market and by itself, in percent a year.
func volatilities(asset string) (market, own int64) {
	switch {
	case strings.Contains(asset, "USD"), asset == "EUR", asset == "TRY":
		return 0, 0
	case asset == "BTC":
		return 48, 18
	case asset == "ETH", asset == "BNB":
		return 55, 33
	}
	return 58, 48
}

func newRealisticPath(rules exchange.Symbol, seed uint64, interval exchange.Micros, center, lots int64) *realisticPath {
	seed = scramble(seed)
	baseMarket, baseOwn := volatilities(rules.BaseAsset)
	quoteMarket, quoteOwn := volatilities(rules.QuoteAsset)
	if baseOwn == 0 && quoteOwn == 0 {
		baseOwn = 2 // two currencies
	}
	p := &realisticPath{
		clock: scramble(seed + 1), own: scramble(seed ^ hashOf(rules.Name)), center: center, lots: lots, top: 1,
		factors: [3]factor{
			{scramble(seed + 2), (baseMarket - quoteMarket) * one / 100},
			{scramble(seed ^ hashOf(rules.BaseAsset)), baseOwn * one / 100},
			{scramble(seed ^ hashOf(rules.QuoteAsset)), -quoteOwn * one / 100},
		},
	}
	for interval<<p.top < 3*yearMicros {
		p.top++
	}
	p.spread = spreadOver(interval << p.top)
	var variance int64
	for _, f := range p.factors {
		variance += f.weight * f.weight
	}
	p.reach = 2 * squareRoot(variance)
	p.levels = make([]level, p.top+1)
	for i := 1; i <= p.top; i++ {
		l, length := level{splits: evenSplits, ownVolume: one / 20}, interval<<i
		switch {
		case length < minuteMicros/4:
			l.ownVolume = one / 4
		case length < yearMicros/3:
			l.splits, l.ownVolume = unevenSplits, one/8
		}
		p.levels[i] = l
	}
	return p
}

// spreadOver returns the standard deviation over a time at a volatility of 100 % a year.
func spreadOver(d exchange.Micros) int64 {
	return squareRoot(int64(d)) * (logOne / one) / squareRoot(int64(yearMicros)) * one
}

// addSwings makes the prices lively, from the start of the span of 5 to 10 minutes that has the trade since. The ends of
// these spans stay where they are, so the swings revert.
func (p *realisticPath) addSwings(since int64, interval exchange.Micros) {
	for i := 1; i <= p.top; i++ {
		l := &p.levels[i]
		if interval<<i < 10*minuteMicros {
			l.swing, p.swingsFrom = spreadOver(interval<<i)*swingPercent/100, since>>i<<i
			if interval<<i >= exchange.Second/2 {
				l.swing = max(l.swing, leastSwing)
			}
		}
		l.swingReach = l.swing + p.levels[i-1].swingReach
	}
}

// uniform turns random bits into a number from -1 to 1, in 1/one.
func uniform(r uint64) int64 { return int64(r%(2*one)) - one }

// normal turns random bits into a nearly normal number with the variance 1, in 1/one.
func normal(r uint64) int64 {
	return (int64(r&0xffff+r>>16&0xffff+r>>32&0xffff+r>>48) - 2*0xffff) * (maxNormal / 2) / one
}

// random returns the weighted sum of the factors at an id, in 1/one.
func (p *realisticPath) random(id int64) (sum int64) {
	for _, f := range p.factors {
		if f.weight != 0 {
			sum += f.weight * normal(draw(f.seed, id))
		}
	}
	return sum / one
}

// longest returns the longest span around an id.
func (p *realisticPath) longest(id int64) span {
	from := id >> p.top << p.top
	at := func(id int64) int64 { return p.random(id) * (logOne / one) * 6 / 10 }
	s := span{p.top, from, at(from), at(from + 1<<p.top), p.spread, math.MinInt64, math.MaxInt64}
	p.narrow(&s)
	return s
}

// narrow narrows the bounds of a span to its reach.
func (p *realisticPath) narrow(s *span) {
	reach := s.spread * p.reach / one
	if s.from+1<<s.level > p.swingsFrom {
		reach += p.levels[s.level].swingReach
	}
	s.low, s.high = max(s.low, min(s.start, s.end)-reach), min(s.high, max(s.start, s.end)+reach)
}

func (p *realisticPath) splitAt(level int, middle int64) *split {
	return &p.levels[level].splits[draw(p.clock, middle)%splitCount]
}

func (p *realisticPath) halves(s span) (first, second span) {
	middle := s.from + 1<<(s.level-1)
	split := p.splitAt(s.level, middle)
	at := s.start + (s.end-s.start)*split.share/one + s.spread*split.bridge/one*p.random(middle)/one
	if swing := p.levels[s.level].swing; swing > 0 && s.from >= p.swingsFrom {
		at += swing * uniform(draw(^p.own, middle)) / one
	}
	at = min(max(at, s.low), s.high)
	first = span{s.level - 1, s.from, s.start, at, s.spread * split.first / one, s.low, s.high}
	second = span{s.level - 1, middle, at, s.end, s.spread * split.second / one, s.low, s.high}
	p.narrow(&first)
	p.narrow(&second)
	return first, second
}

// at returns the logarithm of a trade's price divided by center.
func (p *realisticPath) at(id int64) int64 {
	s := p.longest(id)
	for s.from != id {
		first, second := p.halves(s)
		if s = second; id < second.from {
			s = first
		}
	}
	return s.start
}

// highest skips the spans that cannot have the highest point.
func (p *realisticPath) highest(first, last, sign int64) int64 {
	best := int64(math.MinInt64)
	var visit func(s span)
	visit = func(s span) {
		if s.from > last || s.from+1<<s.level <= first || max(sign*s.low, sign*s.high) <= best {
			return
		}
		if s.from >= first {
			best = max(best, sign*s.start)
		}
		if s.level == 0 {
			return
		}
		a, b := p.halves(s)
		if sign*s.start < sign*s.end { // the better half first
			a, b = b, a
		}
		visit(a)
		visit(b)
	}
	for from := first >> p.top << p.top; from <= last; from += 1 << p.top {
		visit(p.longest(from))
	}
	return best
}

func (p *realisticPath) ticks(point int64) int64 {
	// Beyond a factor of 7.4 the price follows the path more and more slowly, and it never passes one of 15.
	const free, rest = 2 * logOne, logOne * 7 / 10
	if over := max(point, -point) - free; over > 0 {
		point = point / max(point, -point) * (free + rest - rest/one*rest/((rest+over)/one))
	}
	// exp(x) is about (1 + x/n)^n, with n = 1<<20 and 56 bits after the point.
	x := uint64(1<<56 + point)
	for range 20 {
		x = multiply(x, x, 56)
	}
	return max(1, int64(multiply(x, uint64(p.center), 56)))
}

// multiply returns a*b>>shift.
func multiply(a, b uint64, shift int) uint64 {
	high, low := bits.Mul64(a, b)
	return high<<(64-shift) | low>>shift
}

// volume divides the volume between halves much like the variance, so wild periods have more of it.
func (p *realisticPath) volume(id int64) int64 {
	least := max(1, p.lots/8) // of each trade
	from, inside := id>>p.top<<p.top, (p.lots-least)<<p.top
	before := id*least + from*(p.lots-least)
	for level := p.top; from != id; level-- {
		middle := from + 1<<(level-1)
		own := uniform(draw(p.own, middle)) * p.levels[level].ownVolume / one
		share := one/2 + (p.splitAt(level, middle).share-one/2)*6/10 + own
		if first := int64(multiply(uint64(inside), uint64(share), 16)); id < middle {
			inside = first
		} else {
			from, before, inside = middle, before+first, inside-first
		}
	}
	return before
}
