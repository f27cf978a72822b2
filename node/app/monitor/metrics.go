package monitor

import (
	"context"
	"errors"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/node/parts"
	"hedgehog/node/process/metrics"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
)

// maxMetricSymbols is the maximum number of symbols with metrics of their own. Each has about
// twenty, which Prometheus keeps for weeks.
const maxMetricSymbols = 200

// Metrics collects the values of this node's metrics.
type Metrics struct {
	version   string
	zone      string
	profile   string
	venue     string
	now       func() time.Time
	db        *storage.DB
	member    *member.Member
	symbols   *symbols.Registry
	parts     *parts.Runner
	client    exchange.Client
	bus       *bus.Bus
	watched   *bus.Bus // see Events
	status    *Status
	positions *Positions
	overview  *Overview
}

// Snapshot returns the current values of the node's metrics.
func (m *Metrics) Snapshot(ctx context.Context) (metrics.Snapshot, error) {
	f := metrics.Snapshot{
		Version: m.version, Node: m.member.Name(), Zone: m.zone, Profile: m.profile, ExchangeName: m.venue,
		Ready: len(m.status.Unready()) == 0, Health: m.status.health(),
		Exchange: m.exchangeMetrics(), Database: m.db.File.Stats(),
		Bus: m.bus.Stats(), Watched: m.watched.Stats(), Peers: m.member.Forwarder().Stats(),
	}
	owned := m.member.Owned()
	applied, _, appliedErr := m.db.Replicated.Applied(ctx)
	f.Cluster = m.clusterMetrics(owned, applied)
	if excess := len(owned) - maxMetricSymbols; excess > 0 {
		owned, f.OmittedSymbols = owned[:maxMetricSymbols], excess
	}
	earned, earnedErr := m.db.Replicated.Earnings(ctx, "")
	bySymbol := make(map[string]replicated.Earnings, len(earned))
	for _, e := range earned {
		sum := bySymbol[e.Symbol]
		bySymbol[e.Symbol] = replicated.Earnings{Open: sum.Open + e.Open, Finished: sum.Finished + e.Finished, Profit: sum.Profit.Add(e.Profit)}
	}
	for _, symbol := range owned {
		s := m.parts.Metrics(symbol)
		s.Earnings = bySymbol[symbol]
		f.Symbols = append(f.Symbols, s)
	}
	open, _, openErr := m.positions.OpenPositions(ctx)
	if openErr == nil {
		f.Protection = countProtection(open)
	}
	overview, overviewErr := m.overview.Get(ctx)
	if overviewErr == nil {
		f.Problems = countProblems(overview.Issues)
	}
	return f, errors.Join(appliedErr, earnedErr, openErr, overviewErr)
}

// countProblems includes the counts of 0, so that queries can tell a healthy cluster from missing data.
func countProblems(issues []api.Issue) map[metrics.Problem]int {
	counts := make(map[metrics.Problem]int)
	for _, kind := range api.IssueKinds() {
		for _, severity := range []api.Severity{api.Critical, api.Warning, api.Notice} {
			counts[metrics.Problem{Severity: string(severity), Kind: kind}] = 0
		}
	}
	for _, i := range issues {
		counts[metrics.Problem{Severity: string(i.Severity), Kind: i.Kind}]++
	}
	return counts
}

func (m *Metrics) clusterMetrics(owned []string, applied uint64) metrics.Cluster {
	raft := m.member.Raft()
	c := metrics.Cluster{
		IsLeader: raft.Leader == m.member.Name(), HasQuorum: raft.Quorum, Term: raft.Term, Applied: applied,
		Members:   map[string]int{string(gossip.Alive): 0, string(gossip.Failed): 0, string(gossip.Left): 0},
		LeaseLeft: m.member.Guard().Remaining(), Owned: len(owned),
	}
	for _, s := range raft.Servers {
		if s.Voter {
			c.Voters++
		} else {
			c.NonVoters++
		}
	}
	for _, m := range m.member.Members() {
		c.Members[string(m.State)]++
	}
	for _, symbol := range owned {
		if _, _, covered := m.member.Guard().Until(symbol); covered {
			c.Covered++
		}
	}
	return c
}

func (m *Metrics) exchangeMetrics() metrics.Exchange {
	e := metrics.Exchange{InfoKnown: m.symbols.Status().Ready, Client: m.client.Stats(), ClockError: -1}
	if clock := m.client.Clock(); !clock.IsZero() {
		e.ClockError = clock.MaxError(m.now())
	}
	return e
}
