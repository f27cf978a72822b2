package consensus

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Consensus is one node of the Raft group. All methods are safe for concurrent use.
// Before Run has started and after it has returned, they return ErrStopped or zero
// values.
type Consensus struct {
	config   Config
	fsm      StateMachine
	listener net.Listener
	dial     Dial
	log      *slog.Logger

	acks          *acks
	resignation   *resignation
	logWrites     *writeTimer
	stateWrites   *writeTimer
	verifications *verifyQueue
	changes       chan Leadership           // holds the latest change that was not received yet
	serversLock   chan struct{}             // holds a value while SetServers runs
	attempt       snapshotAttempt           // the latest one; guarded by serversLock
	stopped       chan struct{}             // closed when Run has ended
	elected       atomic.Pointer[time.Time] // nil unless this node leads
	proposers     atomic.Int64              // number of running calls of Propose

	stores atomic.Pointer[stores] // nil until Run has opened the log

	mu        sync.Mutex
	started   bool
	closing   bool
	raft      *raft.Raft     // nil unless Run is running
	transport *transport     // of raft
	inFlight  sync.WaitGroup // calls that wait for the library
}

// New returns a Consensus, which takes ownership of listener. The listener must accept
// authenticated peers only, and dial must verify that it has reached the requested
// server.
func New(config Config, fsm StateMachine, listener net.Listener, dial Dial, log *slog.Logger) (*Consensus, error) {
	if err := raft.ValidateConfig(config.raftConfig(Start{}, nil)); err != nil {
		return nil, fmt.Errorf("consensus config: %w", err)
	}
	if config.Address == "" {
		config.Address = listener.Addr().String()
	}
	return &Consensus{
		config:        config,
		fsm:           fsm,
		listener:      listener,
		dial:          dial,
		log:           log,
		acks:          newAcks(),
		resignation:   newResignation(),
		logWrites:     newWriteTimer(config, config.Timing.Heartbeat/2), // a vote takes three writes within an election timeout
		stateWrites:   newStateTimer(config),
		verifications: newVerifyQueue(),
		changes:       make(chan Leadership, 1),
		serversLock:   make(chan struct{}, 1),
		stopped:       make(chan struct{}),
	}, nil
}

// Run takes part in the group until ctx is canceled, and then returns nil. A leader
// first transfers its leadership to another voter, which takes at most a few election
// timeouts. Run returns ErrCorrupt or ErrInUse if the Raft directory cannot be opened,
// ErrApply if the state machine fails, ErrCorrupt for damage beyond repair, and another error
// if the log cannot grow. It can be called only once.
func (c *Consensus) Run(ctx context.Context, start Start) error {
	c.mu.Lock()
	again := c.started
	c.started = true
	c.mu.Unlock()
	if again {
		return fmt.Errorf("run consensus again: %w", ErrStopped)
	}
	defer close(c.stopped)
	instance, err := c.open(start)
	if err != nil {
		_ = c.listener.Close()
		return fmt.Errorf("consensus of %s: %w", c.config.Name, err)
	}
	c.stores.Store(instance.stores)

	work, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	var parts sync.WaitGroup
	parts.Go(func() { c.watchLeadership(work, instance.raft, instance.leaderNotices) })
	parts.Go(func() { c.verifyLoop(work, instance.raft) })
	c.mu.Lock()
	c.raft, c.transport = instance.raft, instance.transport
	c.mu.Unlock()

	select {
	case <-ctx.Done():
	case <-instance.fsm.failed:
	case <-instance.stores.log.stuck.Done():
		err = context.Cause(instance.stores.log.stuck)
		if errors.Is(err, errStuck) {
			c.log.Error("raft log not writable", "error", err)
		}
	}
	c.prepareShutdown(work, instance.raft)
	err = errors.Join(err, instance.fsm.err(), instance.close())
	cancel()
	parts.Wait()
	c.mu.Lock()
	c.raft = nil
	c.mu.Unlock()
	if err != nil {
		return fmt.Errorf("consensus of %s: %w", c.config.Name, err)
	}
	return nil
}

// raftInstance is the running Raft library with its files and connections.
type raftInstance struct {
	raft          *raft.Raft
	transport     *transport
	stores        *stores
	fsm           *applier
	guard         *guard
	guarding      sync.WaitGroup
	leaderNotices chan bool // must be read, or the library blocks
	logger        *hclogAdapter
}

// open opens the Raft directory and starts the library.
func (c *Consensus) open(start Start) (*raftInstance, error) {
	fsm, err := newApplier(timedState{c.fsm, c.stateWrites})
	if err != nil {
		return nil, err
	}
	fsm.proposers = &c.proposers
	logger := newHclogAdapter(c.log)
	stores, err := openStores(c.config.Dir, logger)
	if err != nil {
		return nil, err
	}
	if err := stores.repair(fsm, nil); err != nil {
		return nil, errors.Join(err, stores.close())
	}
	restore, err := stores.needsRestore(fsm.applied)
	if err != nil {
		return nil, errors.Join(err, stores.close())
	}
	i := &raftInstance{stores: stores, fsm: fsm, logger: logger, leaderNotices: make(chan bool)}
	i.transport = newTransport(c.config.Address, c.listener, c.dial, c.config.Timing, c.acks, c.resignation, logger)
	i.guard = newGuard(stores)
	i.transport.damaged = i.guard.stop
	conf := c.config.raftConfig(start, logger)
	conf.NoSnapshotRestoreOnStart = !restore
	conf.NotifyCh = i.leaderNotices
	if start.Bootstrap {
		err = stores.bootstrap(conf, Server{Name: c.config.Name, Directory: start.Directory, Address: c.config.Address, Voter: true}, i.transport)
	}
	if err == nil {
		i.raft, err = stores.start(conf, fsm, i.transport, c.logWrites, i.guard)
	}
	if err != nil {
		return nil, errors.Join(err, i.transport.Close(), stores.close())
	}
	i.transport.attach(i.raft)
	i.guarding.Go(func() { i.guard.run(i.raft, i.transport.ended) })
	if group := c.servers(i.raft); isOnlyVoter(group, conf.LocalID) {
		i.transport.startElection() // the only voter has no leader to wait for
	}
	return i, nil
}

// close stops the library. It closes the connections first, because the library's
// goroutines may be waiting for responses on them.
func (i *raftInstance) close() error {
	i.logger.mute()
	ended := i.raft.Shutdown()
	err := errors.Join(i.transport.Close(), ended.Error())
	i.guarding.Wait()
	return errors.Join(err, i.stores.close())
}

// prepareShutdown rejects new calls, transfers leadership if there is another voter,
// and waits for the calls in flight, up to a time limit. Without the wait, the library
// would shut down with commands in its queue and never answer their callers.
func (c *Consensus) prepareShutdown(ctx context.Context, r *raft.Raft) {
	bound := 2*c.config.Timing.Election + c.config.Timing.RPC
	ctx, cancel := context.WithTimeout(ctx, bound)
	defer cancel()
	c.mu.Lock()
	c.closing = true
	c.mu.Unlock()
	answered := make(chan struct{})
	go func() { // after the time limit, it ends with the library
		if hasOtherVoter(c.servers(r), c.config.Name) && c.leadership(r).Leading {
			target, err := c.transferTarget(r, "")
			if err == nil {
				err = r.LeadershipTransferToServer(target.id(), raft.ServerAddress(target.Address)).Error()
			}
			if err != nil {
				c.log.Warn("leadership transfer failed", "error", err)
			}
		}
		c.inFlight.Wait()
		close(answered)
	}()
	select {
	case <-answered:
	case <-ctx.Done():
	}
}
