package backtest

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// PastSignal is a signal for one symbol of a basket that waits for signals.
type PastSignal struct {
	// Received is when it arrives. It is also the time of a Signal that has none, so many can share one.
	Received exchange.Micros
	Signal   *portfolio.Signal
}

// Signals begin and end the deals of a basket. They do not change, so backtests can share them.
type Signals struct {
	maxDelay strategy.Duration
	all      []PastSignal                 // sorted by time
	times    map[string][]exchange.Micros // likewise, by symbol
}

// NewSignals returns signals that can be in any order, but must have no duplicates. It keeps the slice. maxDelay is that of gate.State.
func NewSignals(all []PastSignal, maxDelay strategy.Duration) *Signals {
	slices.SortStableFunc(all, func(a, b PastSignal) int { return cmp.Compare(a.Received, b.Received) })
	s := &Signals{maxDelay: maxDelay, all: all, times: make(map[string][]exchange.Micros)}
	for _, one := range all {
		symbol := symbolOf(one.Signal)
		s.times[symbol] = append(s.times[symbol], one.Received)
	}
	return s
}

// symbolOf returns the symbol of a signal that has one.
func symbolOf(s *portfolio.Signal) string {
	for symbol := range s.Weights {
		return symbol
	}
	return s.Symbol
}

// Digest returns the SHA-256 of the signals and their maximum delay in hexadecimal digits, or "" if s is nil.
func (s *Signals) Digest() (string, error) {
	if s == nil {
		return "", nil
	}
	sum, texts := sha256.New(), make(map[*portfolio.Signal][]byte)
	fmt.Fprintln(sum, s.maxDelay.Micros())
	for _, one := range s.all {
		if texts[one.Signal] == nil {
			text, err := json.Marshal(one.Signal)
			if err != nil {
				return "", fmt.Errorf("write signal: %w", err)
			}
			texts[one.Signal] = text
		}
		fmt.Fprintf(sum, "%d %s\n", int64(one.Received), texts[one.Signal])
	}
	return fmt.Sprintf("%x", sum.Sum(nil)), nil
}

// Signalled counts the outcomes of the signals of a basket that waits for them.
type Signalled struct {
	MaxDelay strategy.Duration `json:"max_delay"` // how long an entry waits; 0: without limit
	Signals  int               `json:"signals"`
	Deals    int               `json:"deals"` // entries that have begun a deal
	Exits    int               `json:"exits"` // exits that have ended a deal, or an entry that waited
	// Length of the candles, in minutes, at whose next open a signal acts. Missing on trades.
	Minutes int `json:"minutes,omitempty"`
	// The other signals by their reason, the most frequent first.
	Unused []UnusedSignals `json:"unused"`
}

// UnusedSignals are signals that have had no effect for the same reason.
type UnusedSignals struct {
	Reason  string `json:"reason"`
	Signals int    `json:"signals"`
}

// Reasons for UnusedSignals. For others, it is that of the record.
const (
	beforePeriod = "before the first price"
	afterPeriod  = "after the last price"
	duringDeal   = "an entry during a deal"
	withoutSlot  = "an entry while all slots were taken"
	expiredEntry = "an entry that has expired, since the strategy did not buy within --max-delay"
	revokedEntry = "an entry that has ended before the strategy bought"
	belowProfit  = "an exit below its min_profit"
	stillWaiting = "still waiting at the end"
)

// skip counts n signals without an effect.
func (s *Signalled) skip(reason string, n int) {
	switch at := slices.IndexFunc(s.Unused, func(u UnusedSignals) bool { return u.Reason == reason }); {
	case n == 0:
	case at < 0:
		s.Unused = append(s.Unused, UnusedSignals{reason, n})
	default:
		s.Unused[at].Signals += n
	}
}

// count counts a signal whose status is final. entry is the action that begins a deal.
func (s *Signalled) count(r *portfolio.Record, entry string) {
	switch {
	case r.Fate == portfolio.Done && r.Action == entry:
		s.Deals++
	case r.Fate == portfolio.Done:
		s.Exits++
	case r.Fate == portfolio.Expired:
		s.skip(expiredEntry, 1)
	case r.Fate == portfolio.Superseded:
		s.skip(revokedEntry, 1)
	default:
		s.skip(r.Reason, 1)
	}
}
