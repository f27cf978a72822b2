package member

import (
	"context"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
)

// TransferLeadership hands leadership to the named voter, or to any other when node is empty. It returns nil only when
// this node knows that the voter leads: the leader steps down before the election, which a slow voter can lose.
func (m *Member) TransferLeadership(ctx context.Context, node string) error {
	former, ok := m.consensus.Leader()
	if !ok {
		return fmt.Errorf("%w: %w", ErrNotReady, ErrNoLeader)
	}
	term := m.consensus.Term()
	if err := m.startTransfer(ctx, former.Name, node); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	for {
		newTerm := m.consensus.Term() > term // read first, so that the leader is not of an earlier term
		switch leader, ok := m.consensus.Leader(); {
		case !ok:
		case leader.Name == node, node == "" && leader.Name != former.Name:
			return nil
		case newTerm:
			return fmt.Errorf("%w: the transfer failed, and %s won the election; try again", replicated.ErrConflict, leader.Name)
		}
		if exchange.Sleep(ctx, proposePause) != nil {
			return fmt.Errorf("%w: %s has stepped down, but %w", ErrNotReady, former.Name, ErrNoLeader)
		}
	}
}

// startTransfer makes the leader step down in favor of node.
func (m *Member) startTransfer(ctx context.Context, leader, node string) error {
	if leader != m.config.Name {
		return m.Post(ctx, leader, "/api/v1/cluster/transfer-leader", api.NodeRequest{Node: node}, new(api.Plan))
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	if err := m.consensus.TransferLeadership(ctx, node); err != nil {
		return fmt.Errorf("%w: %w", replicated.ErrConflict, err)
	}
	return nil
}
