package copies_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/node/history/copies"
	"hedgehog/node/member"
	"hedgehog/strategy"
)

// largeCluster is a node with fourteen peers, which refuse each call after a delay.
type largeCluster struct {
	*testNode
	delay time.Duration

	mu                   sync.Mutex
	changed              chan struct{}
	restarts             int64
	open, most, ofOrders int // calls
}

func newLargeCluster(t *testing.T, delay time.Duration) *largeCluster {
	n := newCluster(t, strategy.V06, "n1").nodes["n1"]
	n.collect(100, 200)
	c := &largeCluster{testNode: n, delay: delay, changed: make(chan struct{}, 1)}
	config := copies.Config{Copies: 1, Now: time.Now, Importing: func() bool { return false }, Room: func() int64 { return 1 << 40 }}
	n.Copier = copies.New(config, n.db, c, &n.cluster.exchange, slog.New(slog.DiscardHandler))
	return c
}

func (c *largeCluster) Changed() <-chan struct{} { return c.changed }

func (c *largeCluster) Members() (members []member.Node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range 15 {
		m := gossip.Member{Name: fmt.Sprint("n", i+1), State: gossip.Alive, Meta: gossip.Meta{Started: c.restarts}}
		members = append(members, member.Node{Member: m})
	}
	return members
}

func (c *largeCluster) Query(ctx context.Context, _, _ string, body, _ any) error {
	c.mu.Lock()
	c.open++
	c.most = max(c.most, c.open)
	if body.(copies.HoldingsRequest).Want.Kind == copies.Orders {
		c.ofOrders++
	}
	c.mu.Unlock()
	select {
	case <-time.After(c.delay):
	case <-ctx.Done():
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.open--
	return errors.New("refused")
}

func (c *largeCluster) rounds() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.ofOrders / 14
}

func TestNodesAreAskedTwoAtATimeUnlessTheyHang(t *testing.T) {
	for delay, most := range map[time.Duration]int{50 * time.Millisecond: 2, time.Hour: 14} {
		synctest.Test(t, func(t *testing.T) {
			c, began := newLargeCluster(t, delay), time.Now()
			_, err := c.Fetch(t.Context(), copies.Want{Kind: copies.Orders, Symbol: symbol, PeersOnly: true})
			c.cluster.check(err)
			if took := time.Since(began); c.ofOrders != 14 || c.most > most || took > 5*time.Second {
				t.Errorf("delay %s: %d calls in %s, %d at once; want 14, and at most %d at once", delay, c.ofOrders, took, c.most, most)
			}
		})
	}
}

func TestRoundsOfCopiesWaitUntilTheClusterHasSettled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newLargeCluster(t, time.Millisecond)
		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		running.Go(func() { _ = c.Run(t.Context()) })
		for range 45 {
			time.Sleep(2 * time.Second)
			c.mu.Lock()
			c.restarts++
			c.mu.Unlock()
			select {
			case c.changed <- struct{}{}:
			default:
			}
		}
		during := c.rounds()
		time.Sleep(15 * time.Second)
		if after := c.rounds() - during; during != 1 || after != 1 {
			t.Errorf("%d rounds in 90 seconds of changes, and %d after them; want one each", during, after)
		}
	})
}
