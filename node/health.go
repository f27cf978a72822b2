package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"hedgehog/cluster"
	"hedgehog/exchange"
	"hedgehog/exchange/link"
	"hedgehog/node/account"
	"hedgehog/node/health"
	"hedgehog/node/member"
	"hedgehog/node/symbols"
	"hedgehog/node/trading"
	"hedgehog/storage"
)

// The pauses between successful probes. A request has a weight of 4 at Binance, which makes 80 of the 6,000 in a minute.
const (
	probeExchangeEvery = 3*time.Second + 31*time.Microsecond
	probeStreamsEvery  = time.Second + 37*time.Microsecond
	probeDatabaseEvery = 4*time.Second + 41*time.Microsecond
)

const (
	probeStreamsTimeout  = 5 * time.Second
	probeDatabaseTimeout = 3 * time.Second
)

// probed are the parts of a node that its health depends on.
type probed struct {
	exchange connection
	symbols  *symbols.Registry
	watcher  *account.Watcher // nil: the node has no API key
	claim    *account.Claim
	db       *storage.DB
	writes   *health.Writes
	disk     *diskWatch
	books    *trading.Books
}

// newMonitor returns the monitor of the node's health.
func (n *Node) newMonitor(p probed, m *member.Member) *health.Monitor {
	c := health.Config{
		Probes: []health.Probe{{
			Kind: cluster.FaultDatabase, Failure: "the database is not writable", Every: probeDatabaseEvery, Timeout: probeDatabaseTimeout, Try: p.write,
		}},
		Conditions: map[cluster.FaultKind]func() string{
			cluster.FaultAccount: p.claim.Problem, cluster.FaultDisk: p.disk.Problem, cluster.FaultStalled: m.DiskProblem,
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
				err := p.request(ctx)
				if errors.Is(err, exchange.ErrTooSlow) { // the measured round trip can be from before a slow period
					return cmp.Or(slow(), fmt.Errorf("%w; if that lasts, %s", err, n.config.slowExchangeAdvice(0)))
				}
				return err
			},
		}, health.Probe{
			Kind: cluster.FaultStream, Failure: "a stream of the exchange is not connected", Every: probeStreamsEvery,
			Timeout: probeStreamsTimeout, Try: p.stream,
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

func (p probed) write(ctx context.Context) error {
	if err := p.writes.Retry(ctx); err != nil {
		return err
	}
	if err := p.db.Market.CheckTables(ctx); err != nil {
		return err
	}
	return p.db.File.CheckWritable(ctx)
}

func (p probed) request(ctx context.Context) error {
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

func (p probed) stream(ctx context.Context) error {
	if p.symbols.Status().Symbols == 0 {
		return health.ErrNoResult
	}
	return p.unlessThrottled(p.exchange.client.PingStreams(ctx))
}

// unlessThrottled returns err, except if the node has only used up its share of a rate limit. That ends within a minute,
// and another node would use up its own by taking the symbols over.
func (p probed) unlessThrottled(err error) error {
	switch {
	case !errors.Is(err, exchange.ErrRateLimited):
		return err
	case p.exchange.client.Stats().PausedFor == 0:
		return health.ErrNoResult
	default:
		return fmt.Errorf("the node is banned or must pause: %w", err)
	}
}
