package member

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/replicated"
)

// HandOver has each symbol moved to its node in owners, wherever it is now. The moves are one command: the controller
// would otherwise undo the first ones to restore the balance. HandOver returns the command's index, or 0 if nothing has to
// move. The controller then carries the moves out.
func (m *Member) HandOver(ctx context.Context, owners map[string]string) (index uint64, err error) {
	for {
		changed := m.Changed()
		moves := m.movesTo(owners)
		if len(moves) == 0 {
			return index, nil
		}
		result, err := m.Propose(ctx, replicated.Command{Assign: moves})
		if index = result.Index; err != nil || result.Applied == len(moves) {
			return index, err
		}
		// Some of the symbols have got another owner meanwhile.
		select {
		case <-changed:
		case <-ctx.Done():
			return index, fmt.Errorf("move %d symbols: %w", len(moves)-result.Applied, context.Cause(ctx))
		}
	}
}

// movesTo returns the changed assignments of the symbols that neither stay on their node in owners nor move there already.
func (m *Member) movesTo(owners map[string]string) (moves []replicated.Assignment) {
	state, incarnations := m.State(), make(map[string]int64)
	for _, p := range m.Peers() {
		incarnations[p.Name] = p.Incarnation
	}
	for _, name := range slices.Sorted(maps.Keys(owners)) {
		a, node := state.Assignments[name], owners[name]
		if a.Node == "" {
			moves = append(moves, replicated.Assignment{Symbol: name, Node: node, Incarnation: incarnations[node], Epoch: int64(a.Epoch) + 1, Since: m.micros()})
			continue
		}
		move := replicated.Assignment{Symbol: name, Node: a.Node, Incarnation: a.Incarnation, Epoch: int64(a.Epoch)}
		if !a.Since.IsZero() {
			move.Since = exchange.MicrosOf(a.Since)
		}
		if node != a.Node {
			move.Next = node
		}
		if move.Next != a.Next {
			moves = append(moves, move)
		}
	}
	return moves
}
