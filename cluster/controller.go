package cluster

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"hedgehog/cluster/lease"
)

// Log is the replicated log as the leader uses it. Its methods block until ctx ends
// at the latest, and are safe for concurrent use.
type Log interface {
	// Verify returns nil if a quorum confirmed, after the call began, that this node
	// leads in the given term.
	Verify(ctx context.Context, term uint64) error
	// Barrier returns when everything committed before the call has been applied to
	// this node's state.
	Barrier(ctx context.Context) error
	// Assign commits assignments in the given term, never in a later one. An
	// assignment takes effect only if its epoch is the stored one plus one, or the
	// stored one if only Next changes. When Assign returns nil, they have been
	// applied to this node's state. After an error they may still take effect.
	Assign(ctx context.Context, term uint64, changes []Assignment) error
	// Register commits that the peers are members.
	Register(ctx context.Context, peers []Peer) error
	// UpdateServers updates the servers of the Raft group to match the living nodes. It may
	// wait for nodes that do not answer.
	UpdateServers(ctx context.Context) error
}

// ControllerConfig configures a Controller.
type ControllerConfig struct {
	Timing lease.Timing
	// HandoverTimeout is how long a handover waits until the next owner is ready. After
	// that the symbol moves anyway.
	HandoverTimeout time.Duration
	// Now is the node's monotonic clock.
	Now func() time.Time
}

// Controller grants leases and assigns symbols while its node leads the Raft group.
// Its methods are safe for concurrent use. On a node that does not lead, Renew
// returns ErrNotLeader and Flush does nothing.
type Controller struct {
	config     ControllerConfig
	log        Log
	state      func() *State
	peers      func() []Peer
	logger     *slog.Logger
	wake       chan struct{}
	wakeVoters chan struct{}

	leases *lease.Table

	mu        sync.Mutex
	leading   bool
	term      uint64
	elected   time.Time
	nodes     map[string]*nodeReport // by incarnationID; of this term
	reports   uint64                 // number of renewals that reported something new
	revoked   map[string]uint64      // symbol → revoked epoch; kept across terms, as in leases
	handovers map[string]handover    // by symbol
	active    map[string]activity    // by symbol; kept across terms
	last      decision               // of the latest reconcile

	standings      map[string]*standing // by node; of this term
	lastRenewal    time.Time            // of any node
	listeningSince time.Time            // since when renewals have arrived without a pause
}

// nodeReport is what an incarnation of a node has reported in this term.
type nodeReport struct {
	lastRenewal time.Time // when the latest renewal was received
	leaving     bool
	ready       map[string]bool // symbols that the node is ready to take over
}

// handover is a handover that waits until the next owner is ready.
type handover struct {
	next  string
	since time.Time
}

// inputs are what a plan depends on, apart from time.
type inputs struct {
	term            uint64
	state           *State
	peers, eligible []Peer
	reports         uint64
}

// decision is the result of reconcile.
type decision struct {
	inputs
	plan map[string]string
	idle bool // nothing was left to do or to wait for
}

// NewController returns a controller. state returns the replicated state as this
// node has applied it, and peers the living nodes; neither may block.
func NewController(c ControllerConfig, log Log, state func() *State, peers func() []Peer, logger *slog.Logger) *Controller {
	return &Controller{
		config: c, log: log, state: state, peers: peers, logger: logger,
		wake: make(chan struct{}, 1), wakeVoters: make(chan struct{}, 1),
		leases: lease.NewTable(c.Timing, c.Now), revoked: make(map[string]uint64), active: make(map[string]activity),
	}
}

// Wake makes the controller check the state and the peers at once. Call it after
// one of them has changed.
func (c *Controller) Wake() {
	signal(c.wake)
	signal(c.wakeVoters)
}

func signal(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}

// Lead does the leader's work for one term, until ctx ends. It first waits until the
// state includes all earlier terms: with an older state it would grant leases to
// former owners.
func (c *Controller) Lead(ctx context.Context, term uint64) error {
	// Leases and handovers expire without an event.
	ticker := time.NewTicker(c.config.Timing.Renew / 10)
	defer ticker.Stop()
	catchUp := c.logFirst("new leader cannot apply the log yet, retrying", c.log.Barrier)
	for catchUp(ctx) != nil {
		select {
		case <-ticker.C:
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	c.startTerm(term)
	defer c.endTerm()
	var background sync.WaitGroup
	defer background.Wait()
	background.Go(func() { c.updateVoters(ctx) })
	reconcile := c.logFirst("symbols not assigned, retrying", c.reconcile)
	for ctx.Err() == nil {
		_ = reconcile(ctx) // retried
		select {
		case <-c.wake:
		case <-ticker.C:
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}

// logFirst returns a function that calls do and logs its error, but only the first
// of several in a row.
func (c *Controller) logFirst(message string, do func(context.Context) error) func(context.Context) error {
	failing := false
	return func(ctx context.Context) error {
		err := do(ctx)
		if err != nil && !failing && ctx.Err() == nil {
			c.logger.Warn(message, "error", err)
		}
		failing = err != nil
		return err
	}
}

func (c *Controller) startTerm(term uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leading, c.term, c.elected = true, term, c.config.Now()
	c.leases.StartTerm()
	c.nodes, c.handovers, c.last = make(map[string]*nodeReport), make(map[string]handover), decision{}
	c.standings = make(map[string]*standing)
	c.logger.Info("leading", "term", term)
}

func (c *Controller) endTerm() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leading = false
	c.logger.Info("no longer leading", "term", c.term)
}

// currentTerm returns the term of the latest startTerm, and whether it lasts.
func (c *Controller) currentTerm() (term uint64, leading bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.term, c.leading
}

// updateVoters keeps the servers of the Raft group up to date until ctx ends. It
// runs apart from reconcile because it may wait for nodes that never answer. Each
// attempt has a time limit, since the peers may have changed meanwhile.
func (c *Controller) updateVoters(ctx context.Context) {
	ticker := time.NewTicker(c.config.Timing.Renew)
	defer ticker.Stop()
	update := c.logFirst("raft servers not updated, retrying", c.log.UpdateServers)
	for ctx.Err() == nil {
		limited, cancel := context.WithTimeout(ctx, c.config.Timing.Lease)
		_ = update(limited) // retried
		cancel()
		select {
		case <-c.wakeVoters:
		case <-ticker.C:
		case <-ctx.Done():
		}
	}
}

// Flush commits the assignments that are due. A leader calls it before it stops, so
// that the next one need not wait for them.
func (c *Controller) Flush(ctx context.Context) error {
	if _, leading := c.currentTerm(); !leading {
		return nil
	}
	return c.reconcile(ctx)
}

// reconcile registers new peers and commits the assignments that are due. If
// registering fails, it still commits the assignments.
func (c *Controller) reconcile(ctx context.Context) error {
	peers := c.peers()
	var registerErr error
	if fresh := unregistered(c.state(), peers); len(fresh) > 0 {
		registerErr = c.log.Register(ctx, fresh)
	}
	in := c.readInputs(peers)
	plan, idle := c.planFor(in)
	if idle {
		return registerErr
	}
	changes := c.changes(in, plan)
	if len(changes) == 0 {
		return registerErr
	}
	return errors.Join(registerErr, c.log.Assign(ctx, in.term, changes))
}

// unregistered returns the peers that are not members yet or have changed their
// zone.
func unregistered(state *State, peers []Peer) []Peer {
	return slices.DeleteFunc(slices.Clone(peers), func(p Peer) bool {
		m, ok := state.Members[p.Name]
		return ok && m.Zone == p.Zone
	})
}

func (c *Controller) readInputs(peers []Peer) inputs {
	// The term is read first, so that the state is at least as new.
	term, _ := c.currentTerm()
	state := c.state()
	c.mu.Lock()
	defer c.mu.Unlock()
	return inputs{term: term, state: state, peers: peers, eligible: c.eligible(peers), reports: c.reports}
}

// planFor returns the plan for the inputs, and whether the previous reconcile found
// nothing to do for the same inputs. It reuses the previous plan if it can:
// reconcile runs often, and planning thousands of symbols is expensive.
func (c *Controller) planFor(in inputs) (plan map[string]string, idle bool) {
	c.mu.Lock()
	last := c.last
	c.mu.Unlock()
	if last.state != in.state || !slices.Equal(last.eligible, in.eligible) {
		return Plan(in.state, in.eligible), false
	}
	return last.plan, last.idle && last.reports == in.reports && slices.Equal(last.peers, in.peers)
}

// eligible returns the peers that may own symbols: those that renew their leases
// and are not leaving. The caller holds mu.
func (c *Controller) eligible(peers []Peer) []Peer {
	eligible := slices.DeleteFunc(slices.Clone(peers), func(p Peer) bool {
		id := incarnationID(p.Name, p.Incarnation)
		return c.leaving(id) || !c.renewing(id)
	})
	c.rankPeers(eligible)
	return eligible
}

// renewing reports whether the lease of an incarnation may still be valid. At the
// start of a term, every node has one lease to send its first renewal. The caller
// holds mu.
func (c *Controller) renewing(id string) bool {
	at := c.elected
	if n := c.nodes[id]; n != nil {
		at = n.lastRenewal
	}
	return c.config.Now().Sub(at) <= c.config.Timing.Lease+c.config.Timing.Margin
}

// leaving reports whether an incarnation has announced that it shuts down. The
// caller holds mu.
func (c *Controller) leaving(id string) bool {
	n := c.nodes[id]
	return n != nil && n.leaving
}
