package sim

import (
	"hash/fnv"

	"github.com/shopspring/decimal"

	"hedgehog/exchange"
)

// Generator computes the trades of a symbol from a seed. Every trade can be computed without the
// others, so all who use the same seed see the same trades. It calculates with integers only,
// because the last digit of a float can differ between processors. A Generator is safe for
// concurrent use.
//
// The trades are evenly spaced, and their ids count from 1970. The price is that of a random path: in
// the middle between two times with known prices, the price is the average of the two plus a random
// deviation. The longer the time between them, the larger is the deviation.
type Generator struct {
	rules          exchange.Symbol
	tickSize, step exchange.Units
	seed           uint64
	center         int64           // price, in steps of tickSize, around which the path moves
	lots           int64           // average quantity of a trade, in steps
	interval       exchange.Micros // between two trades
	phase          exchange.Micros // of the trade with the id 0; not all symbols trade at the same time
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

// NewGenerator returns a Generator for a symbol with a trade in each interval, which must be above 0.
func NewGenerator(rules exchange.Symbol, seed uint64, interval exchange.Micros) *Generator {
	name := fnv.New64a()
	name.Write([]byte(rules.Name))
	g := &Generator{
		rules:    rules,
		tickSize: unitOrSmallest(rules.Filters.TickSize),
		step:     unitOrSmallest(rules.Filters.StepSize),
		seed:     scramble(seed) ^ name.Sum64(),
		// Large enough for a deviation to be several ticks, whatever the tick size is.
		center: 20_000, lots: otherSymbols.lots / 2,
		interval: interval, phase: exchange.Micros(name.Sum64() % uint64(interval)),
	}
	if known, found := defaultsOf(rules.Name); found {
		g.center, g.lots = int64(exchange.MustParseUnits(known.start)/g.tickSize), known.lots/2
	}
	deviation := int64(firstDeviation)
	for level := 1; level <= pathLevels; level++ {
		g.deviation[level], g.reach[level] = deviation, g.reach[level-1]+deviation
		if level < walkLevels {
			deviation = deviation * 1414 / 1000
		} else {
			deviation = deviation * 106 / 100
		}
	}
	return g
}

// varyVolume makes the volume differ between symbols and change every five days, so that the most active symbols are
// not always the same. Call it before the Generator is used.
func (g *Generator) varyVolume() *Generator {
	g.extra, g.spell = g.lots*int64(1+scramble(g.seed)%4), max(1, int64(5*Day)/int64(g.interval))
	return g
}

func unitOrSmallest(unit decimal.Decimal) exchange.Units {
	if u, ok := exchange.UnitsOf(unit); ok && u > 0 {
		return u
	}
	return 1
}

// First returns the id of the first trade at or after a time, which must not be before 1970.
func (g *Generator) First(at exchange.Micros) int64 {
	return int64((at - g.phase + g.interval - 1) / g.interval)
}

// Time returns the time of a trade.
func (g *Generator) Time(id int64) exchange.Micros { return exchange.Micros(id)*g.interval + g.phase }

// Trade returns the trade with an id, which must not be negative.
func (g *Generator) Trade(id int64) exchange.TradeEvent {
	return exchange.TradeEvent{
		Symbol:       g.rules.Name,
		ID:           id,
		Price:        g.price(g.path(id)),
		Quantity:     g.step * exchange.Units(g.volume(id+1)-g.volume(id)),
		TradeTime:    g.Time(id),
		BuyerIsMaker: g.random(^id)>>63 == 0,
	}
}

// Candle returns the candle of the trades with the ids from first to last, at least one.
func (g *Generator) Candle(minutes int, start exchange.Micros, first, last int64) exchange.Candle {
	return exchange.Candle{
		Symbol: g.rules.Name, Minutes: minutes, StartTime: start,
		Open:   g.price(g.path(first)).Decimal(),
		High:   g.price(g.highest(first, last, 1)).Decimal(),
		Low:    g.price(-g.highest(first, last, -1)).Decimal(),
		Close:  g.price(g.path(last)).Decimal(),
		Volume: decimal.NewFromInt(g.volume(last+1) - g.volume(first)).Mul(g.step.Decimal()),
		Trades: last - first + 1,
	}
}

// volume returns the total quantity of the trades before id, in steps. The quantity of a trade is the
// difference of two volumes, so that the volume of a candle takes no loop over its trades.
func (g *Generator) volume(id int64) int64 {
	volume := id*g.lots + int64(g.random(^id)%uint64(g.lots))
	if g.extra == 0 {
		return volume
	}
	// In each spell, the sum of the extra quantities goes straight from one random lead over its average to the next.
	lead := func(spell int64) int64 { return int64(scramble(g.random(spell)) % uint64(g.extra)) }
	n := id / g.spell
	return volume + id*g.extra + g.spell*lead(n) + id%g.spell*(lead(n+1)-lead(n))
}

// price returns the price at a point of the path.
func (g *Generator) price(path int64) exchange.Units {
	return g.tickSize * exchange.Units(max(1, g.center*(billion+path)/billion))
}

// path returns the distance of a trade's price from center, in billionths of center.
func (g *Generator) path(id int64) int64 {
	from := id &^ (1<<pathLevels - 1)
	var first, end int64 // the path at from and at from + 1<<level
	for level := pathLevels; from != id; level-- {
		middle, at := g.middle(from, level, first, end)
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
func (g *Generator) middle(from int64, level int, first, end int64) (id, path int64) {
	const bits = 20
	id = from + 1<<(level-1)
	random := int64(g.random(id)>>(63-bits)) - 1<<bits
	return id, (first+end)/2 + g.deviation[level]*random>>bits
}

// highest returns the maximum of the path from first to last, both included. With the sign -1 it is
// that of the path turned upside down.
func (g *Generator) highest(first, last, sign int64) int64 {
	s := search{g: g, first: first, last: last, sign: sign}
	s.best = max(sign*g.path(first), sign*g.path(last))
	const size = 1 << pathLevels
	for from := first &^ (size - 1); from <= last; from += size {
		s.visit(from, pathLevels, 0, 0)
	}
	return s.best
}

// search looks for the highest point of a path. It skips the parts that cannot have it.
type search struct {
	g                       *Generator
	first, last, sign, best int64
}

// visit visits 1<<level trades. start and end are the path at both ends, times sign.
func (s *search) visit(from int64, level int, start, end int64) {
	if from > s.last || from+1<<level <= s.first || max(start, end)+s.g.reach[level] <= s.best {
		return
	}
	if level == 0 {
		s.best = max(s.best, start)
		return
	}
	middle, at := s.g.middle(from, level, s.sign*start, s.sign*end)
	at *= s.sign
	if start > end { // the better half first, because that rules out more of the other
		s.visit(from, level-1, start, at)
		s.visit(middle, level-1, at, end)
	} else {
		s.visit(middle, level-1, at, end)
		s.visit(from, level-1, start, at)
	}
}

// random returns 64 random bits for a number.
func (g *Generator) random(n int64) uint64 { return scramble(g.seed + uint64(n)*0x9e3779b97f4a7c15) }

// scramble is the output function of the SplitMix64 generator.
func scramble(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
