package node

import (
	"context"
	"fmt"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/member"
	"hedgehog/node/member/backup"
	"hedgehog/node/v01"
	"hedgehog/storage"
	"hedgehog/strategy"
)

// progressEvery is the interval at which the progress of a conversion is logged.
const progressEvery = 5 * time.Second

// logConversion returns a function that logs the progress of converting the database of an earlier release.
func (n *Node) logConversion() func(done float64) {
	var logged time.Time
	return func(done float64) {
		if now := time.Now(); done == 1 || now.Sub(logged) >= progressEvery {
			logged = now
			n.log.Info("converting the database of an earlier release; it can be interrupted without loss", "percent", int(100*done))
		}
	}
}

// continueConverted begins or joins a cluster if the database comes from release 0.1.
func (n *Node) continueConverted(ctx context.Context, db *storage.DB) error {
	c := n.config
	return v01.Node{
		Name: c.Name, DataDir: c.DataDir, Join: c.Join, Account: n.account(sim.Prices{Kind: exchange.Classic, Seed: c.SimSeed}),
		Unverified: n.exchange.Unverified, CreateCluster: createCluster, Now: n.env.Now, Log: n.log,
	}.Continue(ctx, db)
}

// backUpOldState writes the backup from before an upgrade if the state is older than strategy.Oldest. The leader cannot wait for one
// before it raises such a version, since no node trades until then.
func (n *Node) backUpOldState(ctx context.Context, db *storage.DB) error {
	version, err := db.Replicated.Version(ctx)
	if err != nil || version >= strategy.Oldest {
		return err
	}
	state, err := db.Replicated.ClusterState(ctx)
	if err != nil || len(state.Settings) == 0 { // a new cluster, or a node that has yet to get the state
		return err
	}
	cluster, err := member.ClusterOf(n.config.DataDir)
	if err != nil || cluster == "" {
		return err
	}
	if err := backup.WriteAtStart(ctx, n.backupConfig(), db.Replicated, cluster, n.log); err != nil {
		return fmt.Errorf("the data is from an earlier release, and its backup cannot be written to %s: %w: "+
			"repair that directory, or choose another with --backup-dir", n.config.BackupDir, err)
	}
	return nil
}
