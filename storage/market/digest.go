package market

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"

	"hedgehog/exchange"
)

// RowSet identifies rows that nodes compare by their digests: a symbol's candles of one length, or its orders with their fills.
type RowSet struct {
	Symbol  string `json:"symbol"`
	Minutes int    `json:"minutes,omitempty"` // 0 for orders
}

// Digest summarizes the rows of a period. A candle counts at its start, and an order with its fills when it was accepted.
type Digest struct {
	First exchange.Micros `json:"first"` // time of the first row
	Last  exchange.Micros `json:"last"`
	Rows  int64           `json:"rows"`
	Hash  uint64          `json:"hash"` // the sum of the rows' hashes

	incomplete int64 // number of orders that lack fills
}

// Forever is later than all rows. As the step of Digests, it gives a single digest.
const Forever exchange.Micros = math.MaxInt64 / 2 / exchange.Day * exchange.Day

// digestsByStart has digests by the start of their period.
type digestsByStart map[exchange.Micros]Digest

func (m digestsByStart) add(d Digest, step exchange.Micros) {
	start := d.First - d.First%step
	if sum, ok := m[start]; ok {
		d = Digest{min(sum.First, d.First), max(sum.Last, d.Last), sum.Rows + d.Rows, sum.Hash + d.Hash, sum.incomplete + d.incomplete}
	}
	m[start] = d
}

// Digests divides the rows in [from, to) at the multiples of step, and returns the digests of the periods that have rows, in
// order. Digests of whole days are cached: the first call reads the whole set, and later ones only the days that have changed.
func (db *DB) Digests(ctx context.Context, s RowSet, from, to, step exchange.Micros) ([]Digest, error) {
	if s.Minutes > 0 {
		db.flushCandles(ctx, s.Symbol)
	}
	sums := make(digestsByStart)
	add := func(d Digest) { sums.add(d, step) }
	first, end := dayOf(from+exchange.Day-1), dayOf(to)
	var err error
	if step%exchange.Day != 0 || first >= end {
		err = db.hashRows(ctx, s, from, to, add)
	} else {
		err = cmp.Or(db.hashRows(ctx, s, from, first, add), db.hashDays(ctx, s, first, end, add), db.hashRows(ctx, s, end, to, add))
	}
	if err != nil {
		return nil, fmt.Errorf("summarize the history of %s: %w", s.Symbol, err)
	}
	return slices.SortedFunc(maps.Values(sums), func(a, b Digest) int { return cmp.Compare(a.First, b.First) }), nil
}

func dayOf(t exchange.Micros) exchange.Micros { return t - t%exchange.Day }

// hashRows calls visit with the digest of each row in [from, to), in order of time.
func (db *DB) hashRows(ctx context.Context, s RowSet, from, to exchange.Micros, visit func(Digest)) error {
	switch {
	case from >= to:
		return nil
	case s.Minutes == 0:
		return db.hashOrders(ctx, s.Symbol, from, to, visit)
	}
	return db.eachIntactCandle(ctx, s, from, to, func(c *exchange.UnitCandle) {
		visit(Digest{First: c.StartTime, Last: c.StartTime, Rows: 1, Hash: hashCandle(c)})
	})
}

// hashDays calls visit with the digest of each day in [from, to), in no certain order.
func (db *DB) hashDays(ctx context.Context, s RowSet, from, to exchange.Micros, visit func(Digest)) error {
	c := db.digests.of(s)
	select {
	case c.turn <- struct{}{}:
		defer func() { <-c.turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	db.digests.mu.Lock()
	changed := slices.Sorted(maps.Keys(c.changed))
	clear(c.changed)
	db.digests.mu.Unlock()
	add := func(d Digest) { c.days.add(d, exchange.Day) }
	for i, day := range changed {
		delete(c.days, day)
		if err := db.hashRows(ctx, s, day, min(day+exchange.Day, c.read), add); err != nil {
			db.digests.touch(s, changed[i:]...)
			return err
		}
	}
	delete(c.days, c.read) // an interrupted call has read a part of it
	err := db.hashRows(ctx, s, c.read, Forever, func(d Digest) {
		add(d)
		c.read = dayOf(d.First)
	})
	if err != nil {
		return err
	}
	c.read = Forever
	for day, d := range c.days {
		if from <= day && day < to {
			visit(d)
		}
	}
	return nil
}

// digestCache has the digests of days. It is kept in memory, so that it adds nothing to what is written. The zero value is empty.
type digestCache struct {
	mu   sync.Mutex
	sets map[RowSet]*cachedDays
}

type cachedDays struct {
	changed map[exchange.Micros]bool // days that must be read again; guarded by digestCache.mu

	turn chan struct{} // guards what follows
	days digestsByStart
	read exchange.Micros // the days before it have been read
}

func (c *digestCache) of(s RowSet) *cachedDays {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.sets == nil {
		c.sets = make(map[RowSet]*cachedDays)
	}
	if c.sets[s] == nil {
		c.sets[s] = &cachedDays{changed: make(map[exchange.Micros]bool), turn: make(chan struct{}, 1), days: make(digestsByStart)}
	}
	return c.sets[s]
}

// touch records that the rows of these times have changed. Call it after the commit.
func (c *digestCache) touch(s RowSet, times ...exchange.Micros) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if cached := c.sets[s]; cached != nil {
		for _, t := range times {
			cached.changed[dayOf(t)] = true
		}
	}
}

// forget records that any row of the set may have changed. Call it after the commit.
func (c *digestCache) forget(s RowSet) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.sets, s)
}

func (c *digestCache) forgetAll() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.sets)
}

// touchBatch invalidates the digests that a stored batch may have changed.
func (db *DB) touchBatch(ctx context.Context, b Batch) {
	for _, c := range b.Candles {
		db.digests.touch(RowSet{c.Symbol, c.Minutes}, c.StartTime)
	}
	for _, u := range b.Orders {
		s := RowSet{Symbol: u.Symbol}
		if u.Time != 0 {
			db.digests.touch(s, 0, u.Time) // it may have been stored without its time
		} else if stored, _, err := db.Order(ctx, u.Symbol, u.ID); err == nil {
			db.digests.touch(s, stored.Time)
		} else {
			db.digests.forget(s)
		}
	}
}

// mix adds numbers to a hash. Nodes of different releases compare the results, so it must not change.
func mix(hash uint64, numbers ...int64) uint64 {
	for _, n := range numbers {
		hash = (hash + uint64(n) + 1) * 0x9e3779b97f4a7c15
		hash ^= hash >> 32
	}
	return hash
}

func mixText(hash uint64, text string) uint64 {
	for i := range len(text) {
		hash = mix(hash, int64(text[i]))
	}
	return hash
}
