package node

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"hedgehog/node/member"
	"hedgehog/storage"
)

// Run runs the node until ctx ends. It returns nil after a clean stop. Run fails immediately if an
// address, the data directory or the database is unavailable. If the exchange is unavailable, the
// node waits for it. A node whose state differs from the majority's starts again without it.
func (n *Node) Run(ctx context.Context) error {
	for rebuild := false; ; rebuild = true {
		if err := n.run(ctx, rebuild); !errors.Is(err, member.ErrRebuild) {
			return err
		}
		if ctx.Err() != nil {
			return nil // the leader asks again after the next start
		}
		n.log.Warn("rebuilding the node's state from the majority's", "data_dir", n.config.DataDir)
		n.config.HTTP = n.Address().String()
		n.config.RevokeTokens, n.config.NewAccount = false, false // they were meant for the first start
	}
}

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
