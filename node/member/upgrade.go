package member

import (
	"context"
	"time"

	"hedgehog/exchange"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// upgradePause is the time after a failed attempt to raise the cluster's version.
const upgradePause = 1100 * time.Millisecond

// Version returns the version of the commands' effects that is in force in the cluster; see replicated.UpgradeChange.
func (m *Member) Version() strategy.ClusterVersion {
	return max(strategy.V02, strategy.ClusterVersion(m.version.Load())) // 0 until the state is loaded
}

// AllKnow reports whether all members know the commands of a version, which may not be in force yet.
func (m *Member) AllKnow(version strategy.ClusterVersion) bool { return m.checkKnown(version) == nil }

// upgrade raises the cluster's version as soon as all members know that of this release. It runs on the leader.
func (m *Member) upgrade(ctx context.Context) {
	for {
		changed := m.Changed()
		if m.Version() >= replicated.CommandVersion {
			return
		}
		if len(m.State().Members) > 0 && m.AllKnow(replicated.CommandVersion) {
			_, err := m.commit(ctx, replicated.Command{Upgrade: &replicated.UpgradeChange{Version: replicated.CommandVersion}})
			if err == nil {
				m.log.Info("the cluster has been upgraded", "version", replicated.CommandVersion)
				return
			}
			if exchange.Sleep(ctx, upgradePause) != nil {
				return
			}
			continue
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}
