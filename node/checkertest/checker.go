package checkertest

import (
	"fmt"
	"slices"
	"sync"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// Checker checks one run of a cluster that trades on one account. Its methods are safe
// for concurrent use, but must be called in order: RecordEntry for each entry of the
// exchange's journal from the first to the last, and RecordAssignment before the
// entries of the new owner.
type Checker struct {
	cfg Config

	mu         sync.Mutex // guards the following fields
	symbols    map[string]*symbolState
	late       map[string]bool // see ExpectLate
	lateCancel map[string]bool // see ExpectLateCancel
	foreign    map[string]bool // see ExpectForeign
	now        exchange.Micros // time of the latest entry
	limits     strategy.Limits
	halted     bool
	baskets    map[string]*basket // by name
	minute     exchange.Micros    // number of the latest minute with orders
	orders     int                // number of orders in that minute
	sells      []exchange.Micros  // times of sell orders in the journal that orders does not include yet
	counts     Counts
	usage      map[Rule]RuleUsage
	violations []Violation
}

// Counts are statistics of a journal.
type Counts struct {
	Orders, Fills, Cancels int
	Cycles                 int // filled sell orders
	Rejects                int
	// BasketOpens is how often a basket has opened a symbol, and BasketFull how often that took its last place.
	BasketOpens, BasketFull int
}

// symbolState is the state of a symbol according to the journal and the replicated log.
type symbolState struct {
	rules      exchange.Symbol
	ownerships []ownership                // sorted by epoch
	orders     map[int64]*order           // by the exchange's order id
	accepted   map[string]*order          // by client order id
	intents    map[string]*strategy.Order // first version in the log, by client order id
	began      map[string]exchange.Micros // the start of each order's position, by client order id
	books      map[string]*book           // by bookKey
	logged     map[string]*loggedBook     // by book
	// foreignSale means that somebody else has sold coins. Books then end positions that the journal shows as open.
	foreignSale bool
	// givenUp means that an order was accepted after it had been given up, which can have the same effect.
	givenUp   bool
	ofBaskets map[string]basketOrder // by client order id
}

// New returns a Checker, or an error if cfg is invalid.
func New(cfg Config) (*Checker, error) {
	if err := cfg.Validate(); err != nil {
		return nil, fmt.Errorf("checkertest: %w", err)
	}
	c := &Checker{
		cfg: cfg, symbols: make(map[string]*symbolState), baskets: make(map[string]*basket), usage: make(map[Rule]RuleUsage),
		late: make(map[string]bool), lateCancel: make(map[string]bool), foreign: make(map[string]bool),
	}
	for _, s := range cfg.Symbols {
		c.symbols[s.Name] = &symbolState{
			rules:     s,
			orders:    make(map[int64]*order),
			accepted:  make(map[string]*order),
			intents:   make(map[string]*strategy.Order),
			began:     make(map[string]exchange.Micros),
			books:     make(map[string]*book),
			logged:    make(map[string]*loggedBook),
			ofBaskets: make(map[string]basketOrder),
		}
	}
	return c, nil
}

// Violations returns the violations found so far, in the order in which they were
// found.
func (c *Checker) Violations() []Violation {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.violations)
}

// Counts returns the statistics of the journal so far.
func (c *Checker) Counts() Counts {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.counts
}

// violate adds a violation at the time of the latest entry.
func (c *Checker) violate(rule Rule, symbol, format string, args ...any) {
	c.violateAt(c.now, rule, symbol, format, args...)
}

func (c *Checker) violateAt(at exchange.Micros, rule Rule, symbol, format string, args ...any) {
	c.violations = append(c.violations, Violation{At: at, Rule: rule, Symbol: symbol, Text: fmt.Sprintf(format, args...)})
}
