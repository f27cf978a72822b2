package node

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"hedgehog/node/member"
	"hedgehog/storage"
)

// prepareRebuild discards the replicated state if rebuild is set, or if that was interrupted. The node stays in its cluster,
// and joins the members that it knows.
func (n *Node) prepareRebuild(ctx context.Context, db *storage.DB, rebuild bool) error {
	dir := n.config.DataDir
	if !rebuild && !discardInterrupted(dir) {
		return nil
	}
	saved, err := member.ReadSaved(dir)
	if err == nil {
		err = discardReplica(ctx, dir, db, func(string) error { return nil })
	}
	if err != nil {
		return fmt.Errorf("discard the node's state: %w", err)
	}
	join := slices.AppendSeq(slices.Clone(n.config.Join), maps.Values(saved.Members))
	slices.Sort(join)
	n.config.Join = slices.Compact(join)
	return nil
}
