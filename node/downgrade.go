package node

import (
	"context"
	"errors"
	"fmt"

	"hedgehog/node/member"
	"hedgehog/node/member/backup"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
)

// checkVersion returns replicated.ErrNewerPeer if a newer release has upgraded the cluster. The node would refuse itself as a
// member, and trade nothing.
func checkVersion(ctx context.Context, db *storage.DB) error {
	version, err := db.Replicated.Version(ctx)
	if err != nil {
		return err
	}
	if version > replicated.CommandVersion {
		return fmt.Errorf("data %w: the cluster has version %d and this release knows versions up to %d: install the newer release",
			replicated.ErrNewerPeer, version, replicated.CommandVersion)
	}
	return nil
}

// explainTooOld adds the way back to an error about the data of a newer release. It returns other errors unchanged.
func (c Config) explainTooOld(err error) error {
	if !errors.Is(err, replicated.ErrNewerPeer) && !errors.Is(err, sqlite.ErrNewerVersion) {
		return err
	}
	const manual = "docs/operations/upgrades.md#go-back"
	err = fmt.Errorf("this release is too old for %s: %w", c.DataDir, err)
	cluster, _ := member.ClusterOf(c.DataDir) // without it, no backup matches
	file := backup.FindBeforeUpgrade(c.BackupDir, cluster)
	if file == "" {
		return fmt.Errorf("%w. This node has no backup from before the upgrade: see %s", err, manual)
	}
	return fmt.Errorf("%w. To go back instead, stop all nodes, move hedgehog.db*, raft and cluster-id out of that directory, "+
		"and run 'hedgehog restore %s --data-dir %s --name %s --yes'. First read what that loses in %s",
		err, file, c.DataDir, c.Name, manual)
}
