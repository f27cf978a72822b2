package admin

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"hedgehog/cluster/gossip"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/storage/replicated"
)

// Drain moves all symbols of a node to others. It gets none until Undrain.
func (c *Cluster) Drain(ctx context.Context, request api.NodeRequest) (api.Plan, error) {
	return c.setDraining(ctx, request, true)
}

// Undrain allows a drained node to own symbols again.
func (c *Cluster) Undrain(ctx context.Context, request api.NodeRequest) (api.Plan, error) {
	return c.setDraining(ctx, request, false)
}

func (c *Cluster) setDraining(ctx context.Context, request api.NodeRequest, draining bool) (api.Plan, error) {
	planned := cloneState(c.member.State())
	m, ok := planned.Members[request.Node]
	if !ok {
		return api.Plan{}, c.unknownNode(request.Node)
	}
	m.Draining = draining
	planned.Members[request.Node] = m
	if !request.DryRun {
		if err := c.changeMember(ctx, replicated.MemberChange{Name: request.Node, Draining: &draining}); err != nil {
			return api.Plan{}, err
		}
	}
	return c.plan(planned, nil), nil
}

// Remove removes a stopped node from the cluster. It cannot join again until Readmit.
func (c *Cluster) Remove(ctx context.Context, request api.NodeRequest) (api.Plan, error) {
	planned := cloneState(c.member.State())
	if _, ok := planned.Members[request.Node]; !ok {
		return api.Plan{}, c.unknownNode(request.Node)
	}
	if len(planned.Members) == 1 {
		return api.Plan{}, fmt.Errorf("%w: %s is the last member", replicated.ErrConflict, request.Node)
	}
	for _, m := range c.member.Members() {
		if m.Name == request.Node && m.State == gossip.Alive {
			return api.Plan{}, fmt.Errorf("%w: %s is alive: stop it first, or drain it to move its symbols away; "+
				"if it has just stopped, try again in a few seconds", replicated.ErrConflict, request.Node)
		}
	}
	delete(planned.Members, request.Node)
	if !request.DryRun {
		if err := c.changeMember(ctx, replicated.MemberChange{Name: request.Node, Remove: true, Time: exchange.MicrosOf(c.now())}); err != nil {
			return api.Plan{}, err
		}
	}
	return c.plan(planned, nil), nil
}

// Readmit allows a removed node to join again.
func (c *Cluster) Readmit(ctx context.Context, request api.NodeRequest) (api.Plan, error) {
	if !c.member.State().Removed[request.Node] {
		removed := slices.Sorted(maps.Keys(c.member.State().Removed))
		return api.Plan{}, fmt.Errorf("%w: %q is not one of those removed, %v", replicated.ErrUnknownNode, request.Node, removed)
	}
	if !request.DryRun {
		if err := c.changeMember(ctx, replicated.MemberChange{Name: request.Node, Readmit: true}); err != nil {
			return api.Plan{}, err
		}
	}
	return api.Plan{Moves: []api.Move{}}, nil
}

// TransferLeader transfers the leadership to a node, or to any other if the request names none.
func (c *Cluster) TransferLeader(ctx context.Context, request api.NodeRequest) (api.Plan, error) {
	if request.Node != "" {
		if err := c.checkTarget(request.Node); err != nil {
			return api.Plan{}, err
		}
	}
	if c.member.Raft().Leader == "" {
		return api.Plan{}, fmt.Errorf("%w: %w", member.ErrNotReady, member.ErrNoLeader)
	}
	if !request.DryRun {
		if err := c.member.TransferLeadership(ctx, request.Node); err != nil {
			return api.Plan{}, err
		}
	}
	return api.Plan{Moves: []api.Move{}}, nil
}

func (c *Cluster) changeMember(ctx context.Context, change replicated.MemberChange) error {
	_, err := c.member.Change(ctx, replicated.Command{Member: &change})
	return err
}

// checkTarget returns an error if symbols cannot be assigned to the node.
func (c *Cluster) checkTarget(node string) error {
	if node == "" {
		return nil
	}
	m, ok := c.member.State().Members[node]
	if !ok {
		return c.unknownNode(node)
	}
	if m.Draining {
		return fmt.Errorf("%w: %s is being drained: undrain it first", replicated.ErrConflict, node)
	}
	return nil
}

func (c *Cluster) unknownNode(node string) error {
	names := slices.Sorted(maps.Keys(c.member.State().Members))
	return fmt.Errorf("%w: %q is not one of %v", replicated.ErrUnknownNode, node, names)
}
