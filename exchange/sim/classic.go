package sim

import "hedgehog/exchange"

// classicPath is the path of classic prices, which must never change: data directories and clusters go on with them.
//
// In the middle between two times with known prices, the price is the average of the two plus a random
// deviation. The longer the time between them, the larger is the deviation.
type classicPath struct {
	seed   uint64
	center int64 // price, in ticks, around which the path moves
	lots   int64 // average quantity of a trade, in steps
	// extra is the average quantity that varyVolume adds to a trade, in steps. It changes after every spell trades.
	extra, spell int64

	// deviation is the largest deviation in the middle of 1<<level trades, and reach the sum of
	// those of all levels up to this one, in billionths of center.
	deviation, reach [pathLevels + 1]int64
}

const (
	// The path has the price center at every multiple of 1<<pathLevels trades.
	pathLevels = 30
	billion    = 1_000_000_000
	// The deviations of the lowest levels grow like those of a random walk: the price moves by about
	// 1 % within a hundred trades, enough for a trader to close its positions. Those of the
	// others grow slowly, so that the price stays near center.
	firstDeviation = 2_200_000 // of center, in billionths
	walkLevels     = 5
)

func newClassicPath(seed uint64, center, lots int64) *classicPath {
	p := &classicPath{seed: seed, center: center, lots: lots}
	deviation := int64(firstDeviation)
	for level := 1; level <= pathLevels; level++ {
		p.deviation[level], p.reach[level] = deviation, p.reach[level-1]+deviation
		if level < walkLevels {
			deviation = deviation * 1414 / 1000
		} else {
			deviation = deviation * 106 / 100
		}
	}
	return p
}

// varyVolume makes the volume differ between symbols and change every five days.
func (p *classicPath) varyVolume(interval exchange.Micros) {
	p.extra, p.spell = p.lots*int64(1+scramble(p.seed)%4), max(1, int64(5*Day)/int64(interval))
}

func (p *classicPath) ticks(point int64) int64 { return max(1, p.center*(billion+point)/billion) }

func (p *classicPath) volume(id int64) int64 {
	volume := id*p.lots + int64(draw(p.seed, ^id)%uint64(p.lots))
	if p.extra == 0 {
		return volume
	}
	// In each spell, the sum of the extra quantities goes straight from one random lead over its average to the next.
	lead := func(spell int64) int64 { return int64(scramble(draw(p.seed, spell)) % uint64(p.extra)) }
	n := id / p.spell
	return volume + id*p.extra + p.spell*lead(n) + id%p.spell*(lead(n+1)-lead(n))
}

// at returns the distance of a trade's price from center, in billionths of center.
func (p *classicPath) at(id int64) int64 {
	from := id &^ (1<<pathLevels - 1)
	var first, end int64 // the path at from and at from + 1<<level
	for level := pathLevels; from != id; level-- {
		middle, at := p.middle(from, level, first, end)
		if id < middle {
			end = at
		} else {
			from, first = middle, at
		}
	}
	return first
}

// middle returns the id in the middle of 1<<level trades, and the path there. first and end are the
// path at both ends.
func (p *classicPath) middle(from int64, level int, first, end int64) (id, path int64) {
	const bits = 20
	id = from + 1<<(level-1)
	random := int64(draw(p.seed, id)>>(63-bits)) - 1<<bits
	return id, (first+end)/2 + p.deviation[level]*random>>bits
}

func (p *classicPath) highest(first, last, sign int64) int64 {
	s := search{p: p, first: first, last: last, sign: sign}
	s.best = max(sign*p.at(first), sign*p.at(last))
	const size = 1 << pathLevels
	for from := first &^ (size - 1); from <= last; from += size {
		s.visit(from, pathLevels, 0, 0)
	}
	return s.best
}

// search looks for the highest point of a path. It skips the parts that cannot have it.
type search struct {
	p                       *classicPath
	first, last, sign, best int64
}

// visit visits 1<<level trades. start and end are the path at both ends, times sign.
func (s *search) visit(from int64, level int, start, end int64) {
	if from > s.last || from+1<<level <= s.first || max(start, end)+s.p.reach[level] <= s.best {
		return
	}
	if level == 0 {
		s.best = max(s.best, start)
		return
	}
	middle, at := s.p.middle(from, level, s.sign*start, s.sign*end)
	at *= s.sign
	if start > end { // the better half first, because that rules out more of the other
		s.visit(from, level-1, start, at)
		s.visit(middle, level-1, at, end)
	} else {
		s.visit(middle, level-1, at, end)
		s.visit(from, level-1, start, at)
	}
}
