package app

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"hedgehog/cluster/gossip"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/storage/replicated"
)

// Drain moves all symbols of a node to others. It gets none until Undrain.
func (app *App) Drain(ctx context.Context, request api.NodeRequest) (api.Plan, error) {
	return app.setDraining(ctx, request, true)
}

// Undrain allows a drained node to own symbols again.
func (app *App) Undrain(ctx context.Context, request api.NodeRequest) (api.Plan, error) {
	return app.setDraining(ctx, request, false)
}

func (app *App) setDraining(ctx context.Context, request api.NodeRequest, draining bool) (api.Plan, error) {
	planned := app.cloneState()
	m, ok := planned.Members[request.Node]
	if !ok {
		return api.Plan{}, app.unknownNode(request.Node)
	}
	m.Draining = draining
	planned.Members[request.Node] = m
	if !request.DryRun {
		if err := app.changeMember(ctx, replicated.MemberChange{Name: request.Node, Draining: &draining}); err != nil {
			return api.Plan{}, err
		}
	}
	return app.plan(planned, nil), nil
}

// Remove removes a stopped node from the cluster. It cannot join again until Readmit.
func (app *App) Remove(ctx context.Context, request api.NodeRequest) (api.Plan, error) {
	planned := app.cloneState()
	if _, ok := planned.Members[request.Node]; !ok {
		return api.Plan{}, app.unknownNode(request.Node)
	}
	if len(planned.Members) == 1 {
		return api.Plan{}, fmt.Errorf("%w: %s is the last member", replicated.ErrConflict, request.Node)
	}
	for _, m := range app.member.Members() {
		if m.Name == request.Node && m.State == gossip.Alive {
			return api.Plan{}, fmt.Errorf("%w: %s is alive: stop it first, or drain it to move its symbols away", replicated.ErrConflict, request.Node)
		}
	}
	delete(planned.Members, request.Node)
	if !request.DryRun {
		if err := app.changeMember(ctx, replicated.MemberChange{Name: request.Node, Remove: true, Time: app.micros()}); err != nil {
			return api.Plan{}, err
		}
	}
	return app.plan(planned, nil), nil
}

// Readmit allows a removed node to join again.
func (app *App) Readmit(ctx context.Context, request api.NodeRequest) (api.Plan, error) {
	if !app.member.State().Removed[request.Node] {
		removed := slices.Sorted(maps.Keys(app.member.State().Removed))
		return api.Plan{}, fmt.Errorf("%w: %q is not one of those removed, %v", replicated.ErrUnknownNode, request.Node, removed)
	}
	if !request.DryRun {
		if err := app.changeMember(ctx, replicated.MemberChange{Name: request.Node, Readmit: true}); err != nil {
			return api.Plan{}, err
		}
	}
	return api.Plan{Moves: []api.Move{}}, nil
}

// TransferLeader transfers the leadership to a node, or to any other if the request names none.
func (app *App) TransferLeader(ctx context.Context, request api.NodeRequest) (api.Plan, error) {
	if request.Node != "" {
		if err := app.checkTarget(request.Node); err != nil {
			return api.Plan{}, err
		}
	}
	if app.member.Raft().Leader == "" {
		return api.Plan{}, fmt.Errorf("%w: %w", member.ErrNotReady, member.ErrNoLeader)
	}
	if !request.DryRun {
		if err := app.member.TransferLeadership(ctx, request.Node); err != nil {
			return api.Plan{}, err
		}
	}
	return api.Plan{Moves: []api.Move{}}, nil
}

func (app *App) changeMember(ctx context.Context, change replicated.MemberChange) error {
	_, err := app.member.Change(ctx, replicated.Command{Member: &change})
	return err
}

// checkTarget returns an error if symbols cannot be assigned to the node.
func (app *App) checkTarget(node string) error {
	if node == "" {
		return nil
	}
	m, ok := app.member.State().Members[node]
	if !ok {
		return app.unknownNode(node)
	}
	if m.Draining {
		return fmt.Errorf("%w: %s is being drained: undrain it first", replicated.ErrConflict, node)
	}
	return nil
}

func (app *App) unknownNode(node string) error {
	names := slices.Sorted(maps.Keys(app.member.State().Members))
	return fmt.Errorf("%w: %q is not one of %v", replicated.ErrUnknownNode, node, names)
}
