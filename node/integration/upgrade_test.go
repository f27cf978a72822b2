package integration_test

import (
	"context"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/exchange"
	"hedgehog/node/member"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
)

// waitingLeader leaves the cluster's version as it is while waits is set, as the leader of an earlier release does for a
// member that is down.
type waitingLeader struct {
	member.Consensus
	waits *atomic.Bool
}

func (l waitingLeader) Propose(ctx context.Context, command []byte) (any, error) {
	if c, err := replicated.DecodeCommand(command); err == nil && c.Upgrade != nil && l.waits.Load() {
		return replicated.Result{}, nil
	}
	return l.Consensus.Propose(ctx, command)
}

// At the first version, a stopped book had no exits. A trader that started before the upgrade would apply them.
func TestNoTraderStartsBeforeTheUpgradeHasTurnedExitsOff(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m := newExchange(t)
		c := startCluster(t, m, "n1")
		c.any().mustChange(t, "XRPUSDT", allPartsWith(`"budget":"100","max_age":"10m","params":{"chunks":"1"}`))
		waitForStream(t, c.any())
		c.buy()
		c.any().mustChange(t, "XRPUSDT", book(`"status":"stopping"`))
		time.Sleep(time.Second)
		c.stop("n1")
		storagetest.Exec(t, filepath.Join(c.dirs["n1"], "hedgehog.db"), "DELETE FROM documents WHERE name = 'version'")
		time.Sleep(10 * time.Minute)
		before := m.openOrders(t)

		var waits atomic.Bool
		waits.Store(true)
		open := c.env.OpenConsensus
		c.env.OpenConsensus = func(config consensus.Config, s consensus.StateMachine, l net.Listener, d consensus.Dial, log *slog.Logger) (member.Consensus, error) {
			inner, err := open(config, s, l, d, log)
			return waitingLeader{inner, &waits}, err
		}
		c.start("n1")
		wantUnsold := func(when string) {
			t.Helper()
			for range 10 {
				time.Sleep(time.Second)
				m.trade(t, nextTradeID(m), "0.45")
			}
			if now := m.openOrders(t); len(now) == 0 || !slices.EqualFunc(now, before, func(a, b exchange.Order) bool { return a.ID == b.ID }) {
				t.Fatalf("%s, the exchange has the orders %+v, want %+v", when, now, before)
			}
		}
		wantUnsold("before the upgrade")

		waits.Store(false)
		c.any().mustChange(t, "XRPUSDT", book(`"budget":"101"`)) // any command raises the version first
		waitForStream(t, c.any())
		wantUnsold("after the upgrade")

		c.any().mustChange(t, "XRPUSDT", book(`"exits_off":false`))
		waitFor(t, "the sale at the maximum age", func() ([]exchange.Order, bool) {
			m.trade(t, nextTradeID(m), "0.45")
			open := m.openOrders(t)
			return open, len(open) == 0
		})
	})
}
