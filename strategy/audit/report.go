package audit

import (
	"cmp"
	"slices"

	"hedgehog/exchange"
)

const (
	// Every is the shortest time between two readings.
	Every = 5 * exchange.Second
	// MaxEvery is the longest time between two readings.
	MaxEvery = exchange.Minute
	// perOrder lengthens the time for accounts with many orders, whose list has many pages at some exchanges.
	perOrder = 5 * exchange.Second / 1000
	// lowLimitEvery is the time after a reading of all symbols at an exchange with a low request limit.
	lowLimitEvery = 10 * exchange.Second
	// LastsFor is how long a finding must be in every reading before it counts: normally three.
	LastsFor = 9 * exchange.Second
	// overdueFor is how long a report is evidence after the next one was due. It leaves a second for the error of clocks, so
	// that evidence has expired 30 seconds after the last reading.
	overdueFor = 24 * exchange.Second
	// behindFor is how long a report may be overdue before a node with older books replaces it.
	behindFor = 7 * exchange.Second
)

// Report is the result of a reading. Nodes send it to each other and never store it. The zero value is no evidence.
type Report struct {
	Node  string          `json:"node"`    // that has made the reading
	Index uint64          `json:"index"`   // of the latest log entry that this node had applied
	Time  exchange.Micros `json:"time_us"` // of the reading
	Next  exchange.Micros `json:"next_us"` // when the next one is due
	// Findings are sorted by key.
	Findings []Finding `json:"findings,omitempty"`
	// Doubts are the positions whose figures differ, sorted by key. Those that have lasted for minutes are also Findings.
	Doubts []Finding `json:"doubts,omitempty"`
	// Wallets are those of a futures account, by asset.
	Wallets map[string]Wallet `json:"wallets,omitempty"`
	// Prices are those that were requested, since no stream had a recent one.
	Prices map[string]Price `json:"prices,omitempty"`
	// Unpriced are the symbols for which that has failed, sorted.
	Unpriced []string `json:"unpriced,omitempty"`
	// Positions are the account's, with their mark prices. They were read at Time or later.
	Positions []exchange.Position `json:"positions,omitempty"`
	// Liquidations are those that the exchange has reported, by symbol.
	Liquidations map[string]Liquidation `json:"liquidations,omitempty"`
	// Symbols are those that have open orders, sorted. AllRead is the time of the latest reading that asked for all symbols.
	Symbols []string        `json:"symbols,omitempty"`
	AllRead exchange.Micros `json:"all_read_us"`
}

// Price is the price of a symbol at a time of the exchange's clock.
type Price struct {
	Value exchange.Units  `json:"value"`
	Time  exchange.Micros `json:"time_us"`
}

// Follow returns the report of the reading after r, without Node and Index.
func (r *Report) Follow(in *Reading) *Report {
	next := &Report{Time: in.Time, Next: in.Time + Every, Findings: Check(in), Prices: in.Prices, Unpriced: in.Unpriced, AllRead: r.AllRead}
	setSince(next.Findings, r.Findings, in.Time)
	if a := in.Account; a != nil {
		r.followFigures(in, next)
		next.Next = in.Time + min(max(Every, perOrder*exchange.Micros(len(a.Open))), MaxEvery)
		if a.Traits.LowRequestLimit && a.Symbols == nil {
			next.Next = max(next.Next, in.Time+lowLimitEvery)
		}
		for i := range a.Open {
			next.Symbols = append(next.Symbols, a.Open[i].Symbol)
		}
		slices.Sort(next.Symbols)
		next.Symbols = slices.Compact(next.Symbols)
		next.Positions, next.Liquidations = a.Positions, in.liquidations()
		if a.Symbols == nil && !a.StopsOnly {
			next.AllRead = in.Time
		}
	}
	return next
}

// setSince sets the times of a reading's findings, given those of the reading before.
func setSince(found, before []Finding, now exchange.Micros) {
	since := make(map[string]exchange.Micros, len(before))
	for _, f := range before {
		since[f.Key] = f.Since
	}
	for i := range found {
		found[i].Since = cmp.Or(since[found[i].Key], now)
	}
}

// Fresh reports whether the report is still evidence.
func (r *Report) Fresh(now exchange.Micros) bool { return r.Time != 0 && now < r.Next+overdueFor }

// Supersedes reports whether r replaces another report. Of two that are close in time, the one with the newer books does:
// old books raise false findings, and end true ones.
func (r *Report) Supersedes(other *Report) bool {
	if r.Index != other.Index && r.Time < other.Next+behindFor && other.Time < r.Next+behindFor {
		return r.Index > other.Index
	}
	// Without the names, nodes that have read at the same time would each keep their own report, and go on reading together.
	return r.Time > other.Time || r.Time == other.Time && r.Node > other.Node
}

// Lasting returns the findings that count.
func (r *Report) Lasting() []Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool { return r.Time-f.Since < LastsFor })
}

// LacksCoins reports whether a lasting finding says that the account lacks the coins of a book.
func (r *Report) LacksCoins(symbol, book string) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool {
		return f.Missing && f.Symbol == symbol && f.Book == book && r.Time-f.Since >= LastsFor
	})
}

// Has reports whether the report has a finding of a kind about a book, whether it has lasted or not.
func (r *Report) Has(kind Kind, symbol, book string) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Kind == kind && f.Symbol == symbol && f.Book == book })
}
