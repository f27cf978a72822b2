package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"hedgehog/cluster"
	"hedgehog/exchange"
	"hedgehog/exchange/link"
	"hedgehog/node/member"
	"hedgehog/node/process/health"
	"hedgehog/storage/sqlite"
)

// The pauses between successful probes. A request has a weight of 4 at Binance, which makes 80 of the 6,000 in a minute.
const (
	probeExchangeEvery  = 3*time.Second + 31*time.Microsecond
	probeStreamsEvery   = time.Second + 37*time.Microsecond
	probeDatabaseEvery  = 4*time.Second + 41*time.Microsecond
	probeDirectoryEvery = 2*time.Second + 53*time.Microsecond
	probeProgressEvery  = time.Second + 59*time.Microsecond
)

const (
	probeStreamsTimeout  = 5 * time.Second
	probeDatabaseTimeout = 3 * time.Second
)

// newMonitor returns the monitor of the node's health.
func (n *Node) newMonitor(p *components) *health.Monitor {
	m, database := p.member, filepath.Base(n.config.databasePath())
	checkFiles := health.SameFiles(n.config.DataDir, database, "*.db-wal",
		"raft/directory-id", "raft/log/wal-meta.db", "raft/snapshots/*[0-9]/state.bin")
	lease := member.Profiles()[n.config.Profile].Lease.Lease
	c := health.Config{
		Probes: []health.Probe{{
			Kind: cluster.FaultDatabase, Failure: "the database is not writable", Every: probeDatabaseEvery,
			Timeout: probeDatabaseTimeout, Try: p.probeWrite,
		}, {
			Kind: cluster.FaultDirectory, Failure: "its data directory is damaged or gone", Every: probeDirectoryEvery,
			Timeout: probeDatabaseTimeout, Try: func(context.Context) error { return cmp.Or(m.CheckData(), checkFiles()) },
		}, {
			Kind: cluster.FaultStuck, Failure: "it is stuck", Every: probeProgressEvery, Timeout: 2 * lease,
			Try: func(ctx context.Context) error {
				ctx, cancel := context.WithTimeout(ctx, lease) // before the probe's own timeout, which would hide the reason
				defer cancel()
				return cmp.Or(p.books.CheckProgress(), m.PingRaft(ctx))
			},
		}},
		Conditions: map[cluster.FaultKind]func() string{
			cluster.FaultAccount: p.claim.Problem, cluster.FaultDisk: p.disk.Problem, cluster.FaultStalled: p.stallProblem,
			cluster.FaultBehind: func() string { return m.Contacts().Behind() },
		},
		Changed: m.Wake, Now: n.env.Now,
	}
	if p.watcher != nil {
		c.Conditions[cluster.FaultKey] = p.watcher.Problem
	}
	if !n.exchange.Generated {
		slow := func() error { return n.config.CheckRoundTrip(p.exchange.client.Clock().LatestRoundTrip()) }
		c.Probes = append(c.Probes, health.Probe{
			Kind: cluster.FaultExchange, Failure: "requests to the exchange fail", Every: probeExchangeEvery,
			Timeout: link.ResponseTimeout(n.config.recvWindow()), Slow: slow,
			Try: func(ctx context.Context) error {
				err := p.probeRequest(ctx)
				if errors.Is(err, exchange.ErrTooSlow) { // the measured round trip can be from before a slow period
					return cmp.Or(slow(), fmt.Errorf("%w; if that lasts, %s", err, n.config.slowExchangeAdvice(0)))
				}
				return err
			},
		}, health.Probe{
			Kind: cluster.FaultStream, Failure: "a stream of the exchange is not connected", Every: probeStreamsEvery,
			Timeout: probeStreamsTimeout, Try: p.probeStream,
		})
	}
	return health.New(c, n.log)
}

// errAwaitsSuccessor is returned for orders that are not sent because of awaitsSuccessor.
var errAwaitsSuccessor = fmt.Errorf("not sent, a healthier node takes over: %w", exchange.ErrUnavailable)

// awaitsSuccessor reports whether the node's requests fail while another node can send orders. An order would probably
// get no answer, and the next owner would have to wait a minute for its outcome.
func awaitsSuccessor(m *member.Member) bool {
	return m.Health()[m.Name()].Has(cluster.FaultExchange) &&
		slices.ContainsFunc(m.RankedPeers(), func(p cluster.Peer) bool { return p.Rank < cluster.NoOrders })
}

// stallProblem returns the text of the fault cluster.FaultStalled, or "" if the node does not have it.
func (p *components) stallProblem() string {
	problem, locked := p.member.DiskProblem(), p.db.File.LockedFor()
	if locked >= probeDatabaseTimeout || locked > 0 && problem != "" {
		return sqlite.ErrWriteLocked.Error()
	}
	return problem
}

func (p *components) probeWrite(ctx context.Context) error { return p.unlessBusy(ctx, p.tryWrites) }

// unlessBusy returns the error of a write, except if that has timed out behind the log's entries or a snapshot's rows, which were being
// written for most of the time.
func (p *components) unlessBusy(ctx context.Context, write func(context.Context) error) error {
	began, before := time.Now(), p.db.Replicated.ComputeTime()
	err := write(ctx)
	if ctx.Err() != nil && p.db.Replicated.ComputeTime()-before > time.Since(began)/2 {
		return nil
	}
	return err
}

func (p *components) tryWrites(ctx context.Context) error {
	if err := p.writes.Retry(ctx); err != nil {
		return err
	}
	if err := p.db.Market.CheckTables(ctx); err != nil {
		return err
	}
	return p.db.File.CheckWritable(ctx)
}

func (p *components) probeRequest(ctx context.Context) error {
	if info := p.symbols.Status(); info.Symbols == 0 { // nothing can run without the exchange info
		if info.Err == nil {
			return health.ErrNoResult
		}
		return info.Err
	}
	err := p.exchange.client.Ping(ctx)
	if err == nil {
		p.books.Reachable()
	}
	rejected := errors.Is(err, exchange.ErrUnauthorized)
	if p.watcher != nil && (err == nil || rejected) {
		p.watcher.Observe(rejected)
	}
	if rejected && p.watcher != nil && !p.watcher.MayTrade() {
		return nil // the exchange answers, and the fault is the key's
	}
	return p.unlessThrottled(err)
}

func (p *components) probeStream(ctx context.Context) error {
	if p.symbols.Status().Symbols == 0 {
		return health.ErrNoResult
	}
	return p.unlessThrottled(p.exchange.client.PingStreams(ctx))
}

// unlessThrottled returns err, except if the node has only used up its share of a rate limit. That ends within a minute,
// and another node would use up its own by taking the symbols over.
func (p *components) unlessThrottled(err error) error {
	switch {
	case !errors.Is(err, exchange.ErrRateLimited):
		return err
	case p.exchange.client.Stats().PausedFor == 0:
		return health.ErrNoResult
	default:
		return fmt.Errorf("the node is banned or must pause: %w", err)
	}
}

// checkAlive returns an error if a restart may help the node. systemd's watchdog restarts it if that lasts.
func (p *components) checkAlive(ctx context.Context) error {
	if p.monitor.Health().Has(cluster.FaultStuck) {
		return errors.New("the node is stuck")
	}
	return p.unlessBusy(ctx, p.db.File.CheckWritable)
}
