package app

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"

	"hedgehog/cluster"
	"hedgehog/cluster/assign"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/storage/replicated"
)

// Assign sets whether symbols are to run, and moves them to a node if the request names one.
func (c *Cluster) Assign(ctx context.Context, request api.AssignRequest) (api.Plan, error) {
	if request.Weight < 0 || request.Weight > assign.MaxWeight {
		return api.Plan{}, invalid("weight %d: want 1 to %d, or 0 to keep it", request.Weight, assign.MaxWeight)
	}
	names, err := c.namedSymbols(ctx, request.Symbols, request.All)
	if err != nil {
		return api.Plan{}, err
	}
	if err := c.checkTarget(request.Node); err != nil {
		return api.Plan{}, err
	}
	planned := cloneState(c.member.State())
	if request.All && request.Unassign { // nothing may stay assigned
		for name, s := range planned.Symbols {
			if s.Enabled && exchange.IsPerpetual(name) {
				names = append(names, name)
			}
		}
		slices.Sort(names)
	}
	for _, name := range names {
		s := planned.Symbols[name]
		s.Name, s.Enabled = name, !request.Unassign
		if request.Weight > 0 {
			s.Weight = request.Weight
		}
		planned.Symbols[name] = s
		if request.Node != "" {
			a := planned.Assignments[name]
			a.Symbol, a.Node = name, request.Node
			planned.Assignments[name] = a
		}
	}
	peers := c.member.RankedPeers()
	for i, p := range peers {
		if p.Name == request.Node && p.Rank == cluster.Unstable { // the move ends its hold
			peers[i].Rank = cluster.Healthy
		}
	}
	target := cluster.Plan(planned, peers)
	if err := c.checkHealth(request.Node, target); err != nil {
		return api.Plan{}, err
	}
	if request.DryRun {
		return api.Plan{Symbols: names, Moves: movesTo(c.member.State(), target)}, nil
	}
	ctx, cancel := c.member.Detach(ctx)
	defer cancel()
	if _, err := c.member.Propose(ctx, replicated.Command{Enabled: &replicated.EnabledChange{
		Symbols: names, Enabled: !request.Unassign, Weight: request.Weight,
	}}); err != nil {
		return api.Plan{}, err
	}
	if request.Node != "" {
		if err := c.member.HandOver(ctx, names, request.Node); err != nil {
			return api.Plan{}, err
		}
	}
	return api.Plan{Symbols: names, Moves: movesTo(c.member.State(), target)}, nil
}

// checkHealth returns an error if a node is to get symbols, but would get none because of a fault. A node that is
// starting or only held back is not refused.
func (c *Cluster) checkHealth(node string, target map[string]string) error {
	for _, n := range c.member.Members() {
		if n.Name == node && len(n.Differs) > 0 {
			return fmt.Errorf("%w: %s %s", replicated.ErrConflict, node, member.DiffersText(n.Differs))
		}
	}
	h := c.member.Health()[node]
	if h.Rank() <= cluster.Unstable || h.Has(cluster.FaultAccount) || slices.Contains(slices.Collect(maps.Values(target)), node) {
		return nil
	}
	return fmt.Errorf("%w: %s gets no symbols while it is unhealthy: %s", replicated.ErrConflict, node, h.Faults[0].Text)
}

// Pin pins symbols to a node, or unpins them.
func (c *Cluster) Pin(ctx context.Context, request api.PinRequest) (api.Plan, error) {
	names, err := c.namedSymbols(ctx, request.Symbols, false)
	if err != nil {
		return api.Plan{}, err
	}
	if err := c.checkTarget(request.Node); err != nil {
		return api.Plan{}, err
	}
	planned := cloneState(c.member.State())
	for _, name := range names {
		s := planned.Symbols[name]
		s.Name, s.Pin = name, request.Node
		planned.Symbols[name] = s
	}
	if !request.DryRun {
		ctx, cancel := c.member.Detach(ctx)
		defer cancel()
		for _, name := range names {
			if _, err := c.member.Propose(ctx, replicated.Command{Pin: &replicated.PinChange{Symbol: name, Node: request.Node}}); err != nil {
				return api.Plan{}, err
			}
		}
	}
	return c.plan(planned, names), nil
}

// Rebalance assigns all symbols as if none had an owner.
func (c *Cluster) Rebalance(ctx context.Context, query api.RebalanceQuery) (api.Plan, error) {
	fresh := cloneState(c.member.State())
	fresh.Assignments = make(map[string]cluster.Assignment)
	target := cluster.Plan(fresh, c.member.RankedPeers())
	state := c.member.State()
	plan := api.Plan{Moves: movesTo(state, target)}
	if query.DryRun {
		return plan, nil
	}
	ctx, cancel := c.member.Detach(ctx)
	defer cancel()
	byNode := make(map[string][]string)
	for _, m := range plan.Moves {
		byNode[m.To] = append(byNode[m.To], m.Symbol)
	}
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		if err := c.member.HandOver(ctx, byNode[node], node); err != nil {
			return api.Plan{}, err
		}
	}
	return plan, nil
}

// plan returns the moves that a planned state leads to.
func (c *Cluster) plan(planned *cluster.State, names []string) api.Plan {
	return api.Plan{Symbols: names, Moves: movesTo(c.member.State(), cluster.Plan(planned, c.member.RankedPeers()))}
}

func movesTo(state *cluster.State, target map[string]string) []api.Move {
	current := make(map[string]string)
	for symbol, a := range state.Assignments {
		if a.Node != "" {
			current[symbol] = a.Node
		}
	}
	moves := []api.Move{}
	for _, m := range assign.Moves(current, target) {
		moves = append(moves, api.Move(m))
	}
	return moves
}

// cloneState returns a copy of the cluster's state that may be changed.
func cloneState(s *cluster.State) *cluster.State {
	return &cluster.State{
		Index: s.Index, Members: maps.Clone(s.Members), Symbols: maps.Clone(s.Symbols), Assignments: maps.Clone(s.Assignments),
	}
}

// namedSymbols returns the symbols that match names and patterns, sorted. It waits for the
// exchange info if necessary.
func (c *Cluster) namedSymbols(ctx context.Context, patterns []string, all bool) (names []string, err error) {
	if all {
		patterns = []string{"*"}
	}
	if len(patterns) == 0 {
		return nil, invalid("no symbols: name at least one, or use all")
	}
	err = c.symbols.Await(ctx, func() error {
		names, err = c.matchSymbols(ctx, patterns)
		return err
	})
	return names, err
}

func (c *Cluster) matchSymbols(ctx context.Context, patterns []string) ([]string, error) {
	settings, err := c.db.AllSettings(ctx)
	if err != nil {
		return nil, err
	}
	named := make(map[string]bool)
	for _, pattern := range patterns {
		found := false
		for _, s := range settings {
			match, err := path.Match(pattern, s.Symbol)
			if err != nil {
				return nil, invalid("pattern %q: %v", pattern, err)
			}
			if match && exchange.IsPerpetual(pattern) == exchange.IsPerpetual(s.Symbol) {
				named[s.Symbol], found = true, true
			}
		}
		switch {
		case found:
		case !c.symbols.Status().Ready:
			return nil, c.symbols.NoInfo()
		default:
			return nil, fmt.Errorf("%w: no symbol of the exchange matches %q", exchange.ErrUnknownSymbol, pattern)
		}
	}
	return slices.Sorted(maps.Keys(named)), nil
}
