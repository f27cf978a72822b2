package integration_test

import (
	"context"
	"io"
	"log/slog"
	"net"
	"testing"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/alerts/telegramtest"
	"hedgehog/node/member"
	"hedgehog/storage/storagetest"
)

// slowInstaller needs an hour to install a snapshot, or less if it is hurried.
type slowInstaller struct {
	consensus.StateMachine
	hurried context.Context
	began   func()
}

func (s slowInstaller) Restore(r io.Reader) error {
	s.began()
	_ = exchange.Sleep(s.hurried, time.Hour)
	return s.StateMachine.Restore(r)
}

func TestInstallingASnapshotCountedAsHavingNoLeader(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const token, alert = "1:token", "CRITICAL: no leader"
		r := &problemRun{telegram: telegramtest.New(token)}
		c := startClusterWith(t, newExchange(t), func(c *node.Config) {
			c.Profile, c.Bind = "wan", bindOf(c.Name)
			c.Alerts.Node = c.Name
			c.Alerts.TelegramToken = token
			c.Alerts.TelegramChats = []int64{1}
			c.Alerts.TelegramURL, c.Alerts.Transport = "https://telegram.invalid", handlerTransport{r.telegram}
		})
		r.faultyCluster = &faultyCluster{testCluster: c}
		hurried, hurry := context.WithCancel(t.Context())
		defer hurry()
		installing, began := context.WithCancel(t.Context())
		defer began()
		open := c.env.OpenConsensus
		c.env.OpenConsensus = func(
			config consensus.Config, m consensus.StateMachine, l net.Listener, d consensus.Dial, log *slog.Logger,
		) (member.Consensus, error) {
			config.SnapshotThreshold = 1
			config.SnapshotInterval = time.Second
			config.TrailingLogs = 0
			return open(config, slowInstaller{m, hurried, began}, l, d, log)
		}
		c.startAll("n1")
		time.Sleep(5 * time.Second) // for its snapshot

		c.dirs["n2"] = storagetest.Dir(t)
		c.open("n2", "n1")
		time.Sleep(90 * time.Second)
		if installing.Err() == nil {
			t.Fatal("n2 has got no snapshot")
		}
		if r.received("CRITICAL") {
			t.Fatalf("false alert during the installation: %q", r.inbox)
		}

		c.stop("n1")
		r.await(alert, time.Now().Add(time.Minute))
	})
}
