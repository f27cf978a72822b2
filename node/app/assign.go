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
	"hedgehog/storage/replicated"
)

// Assign sets whether symbols are to run, and moves them to a node if the request names one.
func (app *App) Assign(ctx context.Context, request api.AssignRequest) (api.Plan, error) {
	if request.Weight < 0 || request.Weight > assign.MaxWeight {
		return api.Plan{}, invalid("weight %d: want 1 to %d, or 0 to keep it", request.Weight, assign.MaxWeight)
	}
	names, err := app.namedSymbols(ctx, request.Symbols, request.All)
	if err != nil {
		return api.Plan{}, err
	}
	if err := app.checkTarget(request.Node); err != nil {
		return api.Plan{}, err
	}
	planned := app.cloneState()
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
	if request.DryRun {
		return app.plan(planned, names), nil
	}
	ctx, cancel := app.member.Detach(ctx)
	defer cancel()
	if _, err := app.member.Propose(ctx, replicated.Command{Enabled: &replicated.EnabledChange{
		Symbols: names, Enabled: !request.Unassign, Weight: request.Weight,
	}}); err != nil {
		return api.Plan{}, err
	}
	if request.Node != "" {
		if err := app.member.HandOver(ctx, names, request.Node); err != nil {
			return api.Plan{}, err
		}
	}
	return app.plan(planned, names), nil
}

// Pin pins symbols to a node, or unpins them.
func (app *App) Pin(ctx context.Context, request api.PinRequest) (api.Plan, error) {
	names, err := app.namedSymbols(ctx, request.Symbols, false)
	if err != nil {
		return api.Plan{}, err
	}
	if err := app.checkTarget(request.Node); err != nil {
		return api.Plan{}, err
	}
	planned := app.cloneState()
	for _, name := range names {
		s := planned.Symbols[name]
		s.Name, s.Pin = name, request.Node
		planned.Symbols[name] = s
	}
	if !request.DryRun {
		ctx, cancel := app.member.Detach(ctx)
		defer cancel()
		for _, name := range names {
			if _, err := app.member.Propose(ctx, replicated.Command{Pin: &replicated.PinChange{Symbol: name, Node: request.Node}}); err != nil {
				return api.Plan{}, err
			}
		}
	}
	return app.plan(planned, names), nil
}

// Rebalance assigns all symbols as if none had an owner.
func (app *App) Rebalance(ctx context.Context, query api.RebalanceQuery) (api.Plan, error) {
	fresh := app.cloneState()
	fresh.Assignments = make(map[string]cluster.Assignment)
	target := cluster.Plan(fresh, app.member.Peers())
	state := app.member.State()
	plan := api.Plan{Moves: movesTo(state, target)}
	if query.DryRun {
		return plan, nil
	}
	ctx, cancel := app.member.Detach(ctx)
	defer cancel()
	byNode := make(map[string][]string)
	for _, m := range plan.Moves {
		byNode[m.To] = append(byNode[m.To], m.Symbol)
	}
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		if err := app.member.HandOver(ctx, byNode[node], node); err != nil {
			return api.Plan{}, err
		}
	}
	return plan, nil
}

// plan returns the moves that a planned state leads to.
func (app *App) plan(planned *cluster.State, names []string) api.Plan {
	return api.Plan{Symbols: names, Moves: movesTo(app.member.State(), cluster.Plan(planned, app.member.Peers()))}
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
func (app *App) cloneState() *cluster.State {
	s := app.member.State()
	return &cluster.State{
		Index: s.Index, Members: maps.Clone(s.Members), Symbols: maps.Clone(s.Symbols), Assignments: maps.Clone(s.Assignments),
	}
}

// namedSymbols returns the symbols that match names and patterns, sorted. It waits for the
// exchange info if necessary.
func (app *App) namedSymbols(ctx context.Context, patterns []string, all bool) (names []string, err error) {
	if all {
		patterns = []string{"*"}
	}
	if len(patterns) == 0 {
		return nil, invalid("no symbols: name at least one, or use all")
	}
	err = app.symbols.Await(ctx, func() error {
		names, err = app.matchSymbols(ctx, patterns)
		return err
	})
	return names, err
}

func (app *App) matchSymbols(ctx context.Context, patterns []string) ([]string, error) {
	settings, err := app.db.Replicated.AllSettings(ctx)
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
			if match {
				named[s.Symbol], found = true, true
			}
		}
		switch {
		case found:
		case !app.exchangeStatus().Ready:
			return nil, app.symbols.NoInfo()
		default:
			return nil, fmt.Errorf("%w: no symbol of the exchange matches %q", exchange.ErrUnknownSymbol, pattern)
		}
	}
	return slices.Sorted(maps.Keys(named)), nil
}
