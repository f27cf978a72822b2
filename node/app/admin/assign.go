package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"

	"hedgehog/cluster"
	"hedgehog/cluster/assign"
	"hedgehog/cluster/gossip"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/app/service"
	"hedgehog/node/member"
	"hedgehog/node/trading/symbols"
	"hedgehog/storage/auditlog"
	"hedgehog/storage/replicated"
)

// Assign sets whether symbols are to run, and moves them to a node if the request names one. Other symbols then make room.
func (c *Cluster) Assign(ctx context.Context, request api.AssignRequest) (api.Plan, error) {
	if request.Weight < 0 || request.Weight > assign.MaxWeight {
		return api.Plan{}, service.Invalid("weight %d: want 1 to %d, or 0 to keep it", request.Weight, assign.MaxWeight)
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
	}
	before, plan := c.member.State(), c.plan(planned, names)
	moves := request.Node != "" && !request.Unassign
	if moves {
		owners, err := c.planMove(planned, names, request.Node)
		if err != nil {
			return api.Plan{}, err
		}
		plan.Moves = movesTo(before, owners)
	}
	command := replicated.Command{Enabled: &replicated.EnabledChange{Symbols: names, Enabled: !request.Unassign, Weight: request.Weight}}
	if request.DryRun {
		return plan, member.Observe(ctx, command)
	}
	ctx, cancel := c.member.Detach(ctx)
	defer cancel()
	result, err := c.member.Propose(ctx, command)
	if err != nil || !moves {
		return plan, err
	}
	if err := c.member.AwaitApplied(ctx, result.Index); err != nil {
		return api.Plan{}, fmt.Errorf("%w: %w", member.ErrNotReady, err)
	}
	owners, err := c.move(ctx, names, request.Node)
	if errors.Is(err, replicated.ErrConflict) {
		c.member.Record(ctx, c.member.Entry(ctx, "", refusedMove(before, planned, names, request.Node)))
	}
	return api.Plan{Symbols: names, Moves: movesTo(before, owners)}, err
}

// refusedMove returns the audit entry that replaces the committed attempts of a move. The symbols stay assigned with their new
// weights, so it keeps those changes.
func refusedMove(before, planned *cluster.State, names []string, node string) auditlog.Entry {
	fields := func(s cluster.Symbol, node string) map[string]string {
		return map[string]string{"assigned": strconv.FormatBool(s.Enabled), "weight": strconv.Itoa(max(s.Weight, 1)), "node": node}
	}
	entry := auditlog.Entry{Kind: auditlog.Cluster, Action: "cluster assign", Outcome: auditlog.Refused}
	var changes []auditlog.Change
	for _, name := range names {
		changes = append(changes, auditlog.Object{Symbol: name}.Change(fields(before.Symbols[name], ""), fields(planned.Symbols[name], node)))
	}
	entry.Add(changes)
	return entry
}

// moveAttempts is how often a move is committed. The leader can overwrite one with a plan that it has made just before.
const moveAttempts = 3

// move moves symbols to a node and waits until they are there, since only the leader knows whether the node renews its
// lease. It returns the planned owners of all symbols. It is no error if ctx ends during the handover.
func (c *Cluster) move(ctx context.Context, names []string, node string) (owners map[string]string, err error) {
	for range moveAttempts {
		if owners, err = c.planMove(c.member.State(), names, node); err != nil {
			return nil, err
		}
		index, err := c.member.HandOver(ctx, owners)
		if err != nil {
			return nil, err
		}
		if c.member.AwaitApplied(ctx, index) != nil || !c.moveIsCanceled(ctx, names, node) {
			return owners, nil
		}
	}
	return nil, fmt.Errorf("%w: the leader has canceled the move, probably because %s does not renew its lease: see 'hedgehog cluster status'",
		replicated.ErrConflict, node)
}

// moveIsCanceled blocks while symbols move to a node, until ctx ends. It reports whether one of them goes elsewhere.
func (c *Cluster) moveIsCanceled(ctx context.Context, names []string, node string) bool {
	for {
		changed, state, moving := c.member.Changed(), c.member.State(), false
		for _, name := range names {
			a := state.Assignments[name]
			if cmp.Or(a.Next, a.Node) != node {
				return true
			}
			moving = moving || a.Node != node
		}
		if !moving {
			return false
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// planMove returns the owners of all symbols after the named ones have moved to a node, or why they would not stay there.
func (c *Cluster) planMove(state *cluster.State, names []string, node string) (map[string]string, error) {
	peers := c.member.RankedPeers()
	for i, p := range peers {
		if p.Name == node && p.Rank == cluster.Unstable { // the move ends its hold
			peers[i].Rank = cluster.Healthy
		}
	}
	if !cluster.MayOwn(state, peers, node) {
		return nil, fmt.Errorf("%w: %s %s", replicated.ErrConflict, node, c.whyNoOwner(node))
	}
	owners := cluster.PlanMove(state, peers, names, node)
	for _, name := range names {
		if owner := owners[name]; owner != node && owner == state.Symbols[name].Pin {
			return nil, fmt.Errorf("%w: %s is pinned to %s: unpin it first, or pin it to %s", replicated.ErrConflict, name, owner, node)
		}
	}
	if slices.ContainsFunc(names, func(name string) bool { return owners[name] != node }) {
		return nil, fmt.Errorf("%w: %s would have more than its share of the symbols, and no others can make room: to keep them there, use 'hedgehog cluster pin'",
			replicated.ErrConflict, node)
	}
	return owners, nil
}

// whyNoOwner returns why a member gets no symbols, as a sentence without its name.
func (c *Cluster) whyNoOwner(node string) string {
	for _, n := range c.member.Members() {
		switch {
		case n.Name != node:
		case n.State != gossip.Alive:
			return "is down: start it first"
		case len(n.Differs) > 0:
			return member.DiffersText(n.Differs)
		case n.Refused != nil:
			return "is refused: " + n.Refused.Error()
		}
	}
	if faults := c.member.Health()[node].Faults; len(faults) > 0 {
		return "gets no symbols while it is unhealthy: " + faults[0].Text
	}
	return "gets no symbols at present: see 'hedgehog cluster status'"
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
	_, err := c.member.HandOver(ctx, target)
	return plan, err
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
		return nil, service.Invalid("no symbols: name at least one, or use all")
	}
	err = c.symbols.Await(ctx, func() error {
		names, err = c.matchSymbols(ctx, symbols.Distinct(patterns))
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
				return nil, service.Invalid("pattern %q: %v", pattern, err)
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
