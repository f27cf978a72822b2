package check

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"hedgehog/cluster"
	"hedgehog/exchange"
	"hedgehog/node/member"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage"
	"hedgehog/strategy/audit"
)

// Config configures a Checker.
type Config struct {
	// MayTrade says that the node has an account, and takes its turn.
	MayTrade bool
	// Paper says that the books are the account. Only their exits are checked then.
	Paper bool
	// ExchangeTime returns the estimated time of the exchange's clock, which all nodes share.
	ExchangeTime func() exchange.Micros
}

// Cluster is the part of the node's membership that a Checker uses.
type Cluster interface {
	Name() string
	Cluster() (id string, generation int64)
	State() *cluster.State
	Raft() member.Raft
	Peers() []cluster.Peer
	// Differs or OlderMajority is not empty if this node's books cannot be trusted.
	Differs() []string
	OlderMajority() []string
	Get(ctx context.Context, node, path string, answer any) error
}

// Traders are the traders of this node.
type Traders interface {
	// Watches returns what the node knows of the symbols that it trades.
	Watches() map[string]audit.Watch
	// Observe takes the Watches of another node. It does not block.
	Observe(watches map[string]audit.Watch)
	// Mark passes the traders positions with their mark prices, for which the exchange was asked at a time. It does not block.
	Mark(asked exchange.Micros, positions []exchange.Position)
	// Prompt has all traders answer, and passes them what is new in the latest report. before is that of the previous
	// call, which can be the same. It does not block.
	Prompt(report, before *audit.Report)
}

// Checker makes the node's readings and collects the evidence of all nodes. Its methods are safe for concurrent use.
type Checker struct {
	config  Config
	db      *storage.DB
	client  exchange.Client
	cluster Cluster
	symbols *symbols.Registry
	traders Traders
	log     *slog.Logger

	earlierFees sync.Map // by asset

	mu     sync.Mutex           // guards what follows
	report *audit.Report        // the latest of any node; never changed
	peers  map[string]Statement // by name
	failed exchange.Micros      // when this node's latest reading has failed; 0: it has not
}

// New returns a Checker without evidence.
func New(c Config, db *storage.DB, client exchange.Client, m Cluster, s *symbols.Registry, t Traders, log *slog.Logger) *Checker {
	return &Checker{config: c, db: db, client: client, cluster: m, symbols: s, traders: t, log: log, report: new(audit.Report), peers: make(map[string]Statement)}
}

// Run reads the exchange when it is this node's turn, and exchanges evidence with the other nodes, until ctx ends.
func (c *Checker) Run(ctx context.Context) error {
	running, ctx := errgroup.WithContext(ctx)
	running.Go(func() error { return c.share(ctx) })
	if c.config.MayTrade {
		running.Go(func() error { return c.takeTurns(ctx) })
	}
	if c.config.MayTrade && c.client.Traits().SharedPosition {
		running.Go(func() error { return c.readMarks(ctx) })
	}
	return running.Wait()
}

// Report returns the latest report of any node, which must not be changed. It is empty if there is none.
func (c *Checker) Report() *audit.Report {
	now := c.config.ExchangeTime()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.report.Time > now+audit.Every { // the estimate of the exchange's clock was corrected
		c.report = new(audit.Report)
	}
	return c.report
}

// take keeps a report if it supersedes the latest one.
func (c *Checker) take(r *audit.Report) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if r.Supersedes(c.report) {
		c.report = r
	}
}

const (
	// lookEvery is the longest time between two looks whether it is the node's turn. Like shareEvery, it is no divisor of
	// other intervals, because the simulation needs an order.
	lookEvery = 997*time.Millisecond + 13*time.Microsecond
	// idleEvery is the time between two readings while there is nothing to protect.
	idleEvery = audit.MaxEvery
	// sharedIdleEvery replaces it with the trait SharedPosition: a position that the user opens must be reported within a minute.
	sharedIdleEvery = 15 * exchange.Second
	// failedFor is how long the other nodes do not wait for one whose reading has failed.
	failedFor = exchange.Minute
)

// takeTurns makes a reading whenever it is this node's turn, until ctx ends.
func (c *Checker) takeTurns(ctx context.Context) error {
	var tried exchange.Micros
	for pause := lookEvery; ; {
		if err := exchange.Sleep(ctx, pause); err != nil {
			return err
		}
		last, now := c.Report(), c.config.ExchangeTime()
		delay := standIn(last) * exchange.Micros(c.turn(last.Node))
		if tried > now {
			tried = 0
		}
		wait := max(last.Next+delay, tried+audit.Every) - now
		if pause = lookEvery; wait > 0 {
			pause = min(pause, time.Duration(wait)*time.Microsecond)
			continue
		}
		if len(c.cluster.Differs()) > 0 || len(c.cluster.OlderMajority()) > 0 {
			continue
		}
		idle := idleEvery
		if c.client.Traits().SharedPosition {
			idle = sharedIdleEvery
		}
		if !c.symbols.Status().Ready || now < last.Time+idle+delay && c.isIdle(ctx, last) || c.isBehind(ctx, last, now) {
			continue
		}
		tried = now
		_, _, err := c.check(ctx, now-last.AllRead >= allEvery)
		if ctx.Err() == nil {
			c.noteOutcome(now, err)
		}
	}
}

// standIn returns how much longer each node waits for the report after last than the node whose turn is before: 3 s, and
// more if readings are rarer, since they then take longer.
func standIn(last *audit.Report) exchange.Micros {
	return max(last.Next-last.Time, audit.Every) * 3 / 5
}

// turn returns the number of nodes whose turn is before this one's, after a report of the named node.
func (c *Checker) turn(after string) int {
	self, living := c.cluster.Name(), c.cluster.Peers()
	readers := []string{self}
	c.mu.Lock()
	for _, p := range living {
		if c.peers[p.Name].Reads {
			readers = append(readers, p.Name)
		}
	}
	c.mu.Unlock()
	if !c.reads() {
		return len(readers) - 1
	}
	return turnOf(self, after, readers)
}

// turnOf returns the place of a node among the readers, which follow each other in the order of their names.
func turnOf(node, after string, readers []string) int {
	slices.Sort(readers)
	next, found := slices.BinarySearch(readers, after)
	if found {
		next++
	}
	return (slices.Index(readers, node) - next + len(readers)) % len(readers)
}

// reads reports whether other nodes should leave this one its turn.
func (c *Checker) reads() bool {
	now := c.config.ExchangeTime()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.config.MayTrade && len(c.cluster.Differs()) == 0 && (c.failed == 0 || now-c.failed >= failedFor)
}

// isIdle reports whether there is nothing to protect.
func (c *Checker) isIdle(ctx context.Context, last *audit.Report) bool {
	state, err := c.db.Replicated.RiskState(ctx)
	if err != nil || len(last.Findings) > 0 {
		return false
	}
	for _, a := range state.Assets {
		if a.Positions > 0 {
			return false
		}
	}
	return true
}

// isBehind reports whether a report of this node would be ignored, because its log is behind.
func (c *Checker) isBehind(ctx context.Context, last *audit.Report, now exchange.Micros) bool {
	applied, _, err := c.db.Replicated.Applied(ctx)
	return err == nil && !(&audit.Report{Index: applied, Time: now, Next: now + audit.Every}).Supersedes(last)
}

// noteOutcome records whether the node's latest reading has failed, and logs each change.
func (c *Checker) noteOutcome(now exchange.Micros, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case err != nil && c.failed == 0:
		c.log.Warn("books not compared with the exchange, trying again", "error", err)
	case err == nil && c.failed != 0:
		c.log.Info("books compared with the exchange again")
	}
	if c.failed = 0; err != nil {
		c.failed = now
	}
}

// check makes a reading and its report, which becomes the latest one. If all is set, it asks for the orders of all symbols.
func (c *Checker) check(ctx context.Context, all bool) (*audit.Reading, *audit.Report, error) {
	applied, _, err := c.db.Replicated.Applied(ctx)
	if err != nil {
		return nil, nil, err
	}
	reading, err := c.read(ctx, all)
	if err != nil {
		return nil, nil, err
	}
	last := c.Report()
	next := last.Follow(reading)
	next.Node, next.Index = c.cluster.Name(), applied
	known := last.Lasting()
	for _, f := range next.Lasting() {
		if !slices.ContainsFunc(known, func(k audit.Finding) bool { return k.Key == f.Key }) {
			c.log.Warn("books and exchange differ", "symbol", f.Symbol, "book", f.Book, "finding", f.Key, "reason", f.Reason)
		}
	}
	c.take(next)
	return reading, next, nil
}

// ReadAll makes a reading of all symbols at once, without waiting for the turn. The node must have an account.
func (c *Checker) ReadAll(ctx context.Context) (*audit.Reading, *audit.Report, error) {
	return c.check(ctx, true)
}
