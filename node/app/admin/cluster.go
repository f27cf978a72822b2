package admin

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"time"

	"hedgehog/cluster"
	"hedgehog/cluster/consensus"
	"hedgehog/cluster/gossip"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/node/member"
	"hedgehog/node/process/release"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage/replicated"
)

// Cluster shows and changes the nodes of the cluster, and which of them owns a symbol.
type Cluster struct {
	now     func() time.Time
	db      *replicated.DB
	member  *member.Member
	symbols *symbols.Registry
	log     *slog.Logger
}

// Status returns the cluster as this node sees it.
func (c *Cluster) Status(context.Context) (api.ClusterStatus, error) {
	return ClusterStatus(c.member, c.now()), nil
}

// ClusterStatus returns the cluster as a node sees it.
func ClusterStatus(node *member.Member, now time.Time) api.ClusterStatus {
	state := node.State()
	raft := node.Raft()
	s := api.ClusterStatus{
		Node: node.Name(), Leader: raft.Leader, Term: raft.Term, Quorum: raft.Quorum,
		Isolated: node.Contacts().Isolation().Isolated(),
	}
	s.ClusterID, _ = node.Cluster()
	owned := make(map[string]int)
	for _, a := range state.Assignments {
		owned[a.Node]++
	}
	health, contacts := node.Health(), node.Contacts()
	view := contacts.View()
	broken, silent := contacts.BrokenLinks(), contacts.SilentVoters(view)
	view.Nodes = nil // only those that are alive and not excluded can take over
	for _, m := range node.Members() {
		member := state.Members[m.Name]
		entry := api.ClusterNode{
			Name: m.Name, State: api.NodeState(m.State), Role: serverRole(m.Server, raft.Leader), Version: m.Meta.Version, Zone: m.Meta.Zone,
			Weight: max(member.Weight, 1), Draining: member.Draining, Address: m.Address, Peer: m.Meta.Peer, HTTP: m.Meta.HTTP,
			SinceUS: exchange.MicrosOf(m.Since), ActiveSymbols: owned[m.Name], Release: release.Number(m.Meta.Version),
		}
		entry.Faults, entry.Excluded = faultsOf(m, health[m.Name], broken[m.Name], slices.Contains(silent, m.Name))
		if m.Heard {
			entry.State = api.StateAlive
		}
		if m.State == gossip.Alive && !entry.Excluded {
			view.Nodes = append(view.Nodes, m.Name)
		}
		if entry.State == api.StateAlive && m.Meta.Started != 0 {
			entry.UptimeSeconds = int64(now.Sub(exchange.Micros(m.Meta.Started).Time()).Seconds())
		}
		s.Nodes = append(s.Nodes, entry)
	}
	if s.Quorum {
		s.FailureTolerance, s.Needed = view.Tolerance(), view.Needed()
	}
	return s
}

func serverRole(s consensus.Server, leader string) api.RaftRole {
	switch {
	case s.Name == "":
		return api.RoleNone
	case s.Name == leader:
		return api.RoleLeader
	case s.Voter:
		return api.RoleVoter
	default:
		return api.RoleNonVoter
	}
}

// Symbols returns symbols with their owners, sorted by name.
func (c *Cluster) Symbols(_ context.Context, query api.ClusterSymbolsQuery) ([]api.ClusterSymbol, error) {
	return ClusterSymbols(c.member.State(), query.All), nil
}

// ClusterSymbols returns the assigned symbols with their owners, and with all also those that
// are not assigned any more.
func ClusterSymbols(state *cluster.State, all bool) []api.ClusterSymbol {
	symbols := []api.ClusterSymbol{}
	for _, name := range slices.Sorted(maps.Keys(state.Symbols)) {
		s, a := state.Symbols[name], state.Assignments[name]
		if !s.Enabled && a.Node == "" && !all {
			continue
		}
		symbols = append(symbols, api.ClusterSymbol{
			Symbol: name, Node: a.Node, Epoch: a.Epoch, SinceUS: sinceOf(a), Next: a.Next, Pin: s.Pin,
			Weight: max(s.Weight, 1), Active: s.Enabled,
		})
	}
	return symbols
}

func sinceOf(a cluster.Assignment) exchange.Micros {
	if a.Since.IsZero() {
		return 0
	}
	return exchange.MicrosOf(a.Since)
}

// Events returns the latest events of the cluster that this node has seen, oldest first.
func (c *Cluster) Events(_ context.Context, query api.EventsQuery) ([]api.ClusterEvent, error) {
	return pageOfEvents(c.member.Events(member.MaxEvents), query, func(e api.ClusterEvent) exchange.Micros { return e.TimeUS }), nil
}

// TradingEvents returns the latest halts, and starts and stops of strategies, that this node has seen, oldest first.
func (c *Cluster) TradingEvents(_ context.Context, query api.EventsQuery) ([]api.TradingEvent, error) {
	return pageOfEvents(c.member.TradingEvents(member.MaxEvents), query, func(e api.TradingEvent) exchange.Micros { return e.TimeUS }), nil
}

// pageOfEvents returns the events that the query selects, oldest first. It sorts them, since their times are not all from
// one clock.
func pageOfEvents[T any](events []T, query api.EventsQuery, timeOf func(T) exchange.Micros) []T {
	events = slices.DeleteFunc(events, func(e T) bool { return !query.Has(timeOf(e)) })
	slices.SortStableFunc(events, func(a, b T) int { return cmp.Compare(timeOf(a), timeOf(b)) })
	end := max(0, len(events)-query.Skip)
	return events[max(0, end-query.Limit):end]
}

// portsTimeout is how long other nodes have to try the ports.
const portsTimeout = 6 * time.Second

// Ports has every node try the ports of all others. It also returns the nodes that did not answer.
func (c *Cluster) Ports(ctx context.Context) ([]api.PortCheck, []string, error) {
	answers, missing, err := service.QueryNodes(ctx, c.member, c.log, portsTimeout, "/api/v1/cluster/ports", struct{}{}, c.LocalPorts)
	if err != nil {
		return nil, nil, err
	}
	return append([]api.PortCheck{}, slices.Concat(answers...)...), missing, nil
}

// LocalPorts tries the ports of all other nodes from this one.
func (c *Cluster) LocalPorts(ctx context.Context, _ struct{}) ([]api.PortCheck, error) {
	return c.member.Ports(ctx), nil
}
