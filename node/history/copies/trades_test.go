package copies_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster"
	"hedgehog/exchange"
	"hedgehog/node/history/copies"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

var everything, fromPeers = copies.Want{}, copies.Want{PeersOnly: true}

func TestReaderGetsTheWantedTradesOfAllOwners(t *testing.T) {
	withCluster(t, func(t *testing.T, c *testCluster, n1, n2, n3 *testNode) {
		n1.collect(100, 20_000)
		n2.collect(19_990, 20_100)
		n1.collect(30_000, 30_100) // collecting was off
		n3.fetch(copies.Want{From: c.exchange.trade(9000).Time, To: c.exchange.trade(9010).Time})
		n3.fetch(copies.Want{Last: 110})
		n3.wantStored(9000, 9010, 20_090, 20_100, 30_000, 30_100)

		n1.put(30_100, 30_200) // after the watermark, where a hole would stay if n3 took over
		n3.fetch(copies.Want{Last: 1})
		n3.wantStored(9000, 9010, 20_090, 20_100, 30_000, 30_200)
		for _, n := range c.nodes {
			n.fetch(everything)
			n.wantStored(100, 20_100, 30_000, 30_200)
		}
		c.wantRequests(0)
	})
}

func TestTradesKeepTheirNumberOfCopies(t *testing.T) {
	withCluster(t, func(t *testing.T, c *testCluster, n1, n2, n3 *testNode) {
		n1.collect(100, 200)
		n2.collect(200, 300)
		n3.collect(400, 500)
		c.background()
		c.wantCopies(100, 300, 2)
		c.wantCopies(400, 500, 2)

		n3.dead = true
		n1.collect(500, 600)
		c.background()
		c.wantCopies(400, 500, 1) // n3 may come back
		c.wantCopies(500, 600, 2)

		delete(c.nodes, "n3")
		c.background()
		n1.wantStored(100, 300, 400, 600)
		n2.wantStored(100, 300, 400, 600)
		c.wantRequests(0)
	})
}

func TestCopiesFollowTheSettingAndTheZones(t *testing.T) {
	withCluster(t, func(t *testing.T, c *testCluster, n1, n2, n3 *testNode) {
		for i, apart := range []*testNode{n2, n3} {
			c.state.Members = map[string]cluster.Member{apart.name: {Zone: "west"}}
			first := int64(100 + 100*i)
			n1.collect(first, first+100)
			c.background()
			apart.wantStored(first, first+100)
		}
		n1.collect(300, 400)
		for _, count := range []int{1, 5} {
			for _, n := range c.nodes {
				n.restart(count, 0)
			}
			c.background()
			c.wantCopies(300, 400, min(count, 3))
		}
	})
}

func TestTradesOfALostDiskAreNamedAndComeFromTheExchange(t *testing.T) {
	withCluster(t, func(t *testing.T, c *testCluster, n1, n2, n3 *testNode) {
		n3.collect(100, 2500) // no other node has heard of these
		n1.collect(2500, 2600)
		n3.collect(5000, 5100)
		n1.collect(5100, 5200)
		n3.dead = true
		n2.fetch(fromPeers, "trades of XRPUSDT before 1999-01-01 00:41:40 UTC (ids 100 to 2499) are missing: node n3 does not answer",
			"from 1999-01-01 00:43:19 to 1999-01-01 01:25:00 UTC (ids 5000 to 5099) are missing: node n3")
		ranges, silent, err := n1.Coverage(t.Context(), symbol)
		got := fmt.Sprint(silent, err)
		for _, r := range ranges {
			if r.Kind == copies.Trades {
				got += fmt.Sprint(", ", r.FirstID, r.Count, r.Nodes)
			}
		}
		if want := "[n3] <nil>, 100 2400 [], 2500 100 [n1 n2], 5000 100 [], 5100 100 [n1 n2]"; got != want {
			t.Errorf("coverage %s, want %s", got, want)
		}
		c.background()
		c.wantRequests(0)

		delete(c.nodes, "n3")
		c.exchange.oldest = 150
		c.background()
		n1.wantStored(150, 2600, 5000, 5200)
		n2.wantStored(150, 2600, 5000, 5200)
		c.wantRequests(4)
		n1.fetch(everything, "(ids 100 to 149) are missing: no node has a copy; they are no longer available from the exchange")
	})
}

func TestOnlyTheWantedPartOfALargeLossIsRequested(t *testing.T) {
	withCluster(t, func(t *testing.T, c *testCluster, n1, _, n3 *testNode) {
		n3.collect(100, 200)
		n3.report(replicated.WatermarksChange{}, 9_999_999)
		n1.report(replicated.WatermarksChange{}, 9_999_999)
		delete(c.nodes, "n2")
		delete(c.nodes, "n3")
		n1.restart(2, time.Hour)
		c.background()
		c.wantCopies(10_000_000-3600, 10_000_000, 1)
		c.wantRequests(20)
	})
	withCluster(t, func(t *testing.T, c *testCluster, n1, _, n3 *testNode) {
		n3.collect(100, 200)
		n3.report(replicated.WatermarksChange{}, 9_999_999)
		n1.collect(10_000_000, 10_000_100)
		n3.dead = true
		n1.fetch(copies.Want{From: c.exchange.trade(70_000).Time, To: c.exchange.trade(70_500).Time})
		c.wantCopies(70_000, 70_500, 1)
		c.wantRequests(32)
		n1.fetch(copies.Want{Last: 100_000, Wait: time.Second}, "node n3 does not answer; they have not been fetched from the exchange yet")
	})
}

func TestLargeLossIsFetchedInPortions(t *testing.T) {
	withCluster(t, func(t *testing.T, c *testCluster, n1, _, n3 *testNode) {
		n3.collect(100, 200)
		n3.report(replicated.WatermarksChange{}, 99_999)
		n1.collect(100_000, 100_100)
		c.nodes = map[string]*testNode{"n1": n1}
		for range 2 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			_ = n1.Run(ctx)
			cancel()
			c.wantRequests(65)
		}
		n1.wantStored(100, 100_100)
	})
}

func TestPruningStaysLocal(t *testing.T) {
	withCluster(t, func(t *testing.T, c *testCluster, n1, n2, n3 *testNode) {
		n1.collect(100, 500)
		c.background()
		n1.prune(300)
		n1.restart(2, 0)
		c.background()
		n1.fetch(copies.Want{SkipPruned: true}) // as a new owner does
		n1.wantStored(300, 500)
		c.wantCopies(100, 500, 2)

		n2.prune(200)
		n3.prune(200)
		c.background()
		n1.fetch(everything) // a reader gets what any node still has
		n1.wantStored(200, 500)
		c.wantCopies(100, 200, 0)
		c.wantRequests(0)
	})
}

func TestNodeTakesNoCopiesThatItCannotKeep(t *testing.T) {
	for _, name := range []string{"n2", "n3"} { // one of them is first in line
		withCluster(t, func(t *testing.T, c *testCluster, n1, _, _ *testNode) {
			n := c.nodes[name]
			n.restart(2, 100*time.Second)
			n1.collect(100, 500)
			c.background()
			n.full = true
			n1.collect(500, 600)
			c.background()
			c.wantCopies(100, 600, 2)
			n.fetch(copies.Want{Last: 10}, "(ids 590 to 599) are missing: the disk of node "+name+" is nearly full")
			if extra := n.stored().Without(exchange.IDs(399, 500)); len(extra) > 0 {
				t.Errorf("%s has copied %v", name, extra)
			}
		})
	}
}

func TestImportedTradesAreNotCopied(t *testing.T) {
	withCluster(t, func(t *testing.T, c *testCluster, n1, n2, _ *testNode) {
		n1.importing = true
		n1.put(10, 100) // not marked yet
		n1.collect(100, 200)
		c.background()
		n2.fetch(everything, "node n1 shares them when its import has ended")
		c.check(n1.db.Market.KeepTrades(t.Context(), symbol, exchange.IDRun{First: 10, End: 100}))
		n1.importing = false
		n2.fetch(everything)
		n2.wantStored(100, 200)
		c.wantCopies(10, 100, 1)
	})
}

func TestTradesFromBeforeARestartOfTheIDsAreNotCopied(t *testing.T) {
	for _, version := range []strategy.ClusterVersion{strategy.V05, strategy.V06} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, version, "n1", "n2", "n3")
			n1, n2, n3 := c.nodes["n1"], c.nodes["n2"], c.nodes["n3"]
			n1.collect(100, 500)
			n1.prune(150)
			c.exchange.shift = exchange.Day
			n2.report(replicated.WatermarksChange{Reset: true}, 9)
			n2.collect(10, 300)
			n3.fetch(everything)
			n3.wantStored(10, 300)
			if version == strategy.V06 {
				n1.restart(3, 0)
				c.background()
				n1.wantStored(10, 300)
			}
		})
	}
}

func TestTradesThatRelease05HasCollectedAreCopiedAfterTheUpgrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, strategy.V05, "n1", "n2")
		n1, n2 := c.nodes["n1"], c.nodes["n2"]
		n2.dead = true
		n1.collect(10, 100)
		n2.collect(100, 200)
		n2.report(replicated.WatermarksChange{}, 299) // a skip, which this version does not record
		n1.collect(300, 400)
		n1.fetch(everything, "before 1999-01-01 00:00:10 UTC may be missing: node n2", "(ids 100 to 299) may be missing: node n2 does not answer")

		n2.dead = false
		c.commit(replicated.Command{Upgrade: &replicated.UpgradeChange{Version: strategy.V06}})
		c.background()
		n1.wantStored(10, 200, 300, 400)
		n1.fetch(everything)
		c.wantRequests(0)

		n2.collect(400, 500)
		delete(c.nodes, "n2")
		c.background()
		n1.wantStored(10, 200, 300, 500)
	})
}

func TestDamagedAndInvalidBlocksAreNotStored(t *testing.T) {
	withCluster(t, func(t *testing.T, c *testCluster, n1, n2, _ *testNode) {
		n1.collect(100, 200)
		for offset, reason := range map[int]string{
			0: "have not expired", 8: "from node n1 were rejected", 16: "were not requested", 25: "truncated", 50: "from node n1 were rejected",
		} {
			n1.transmit = func(answer []byte) []byte { answer[offset]++; return answer }
			n2.fetch(fromPeers, reason)
		}
		n1.transmit = nil
		storagetest.Exec(t, n1.path, "UPDATE trades SET data = zeroblob(50)")
		n2.fetch(fromPeers, "node n1 cannot read them")
		n2.wantStored()
		n2.fetch(everything)
		n2.wantStored(100, 200)
	})
}

func TestReaderWaitsOnlyBrieflyForAnOwnerThatHangs(t *testing.T) {
	withCluster(t, func(t *testing.T, c *testCluster, n1, n2, n3 *testNode) {
		n2.collect(100, 200)
		n3.report(replicated.WatermarksChange{}, 199)
		n3.hangs = true
		began := time.Now()
		n1.fetch(copies.Want{Wait: time.Second}, "after 1999-01-01 00:03:19 UTC may be missing: node n3 does not answer")
		n1.wantStored(100, 200)
		if took := time.Since(began); took > 3*time.Second {
			t.Errorf("the fetch took %s", took)
		}
	})
}

func TestNodesWithoutHistoryAreSilent(t *testing.T) {
	withCluster(t, func(t *testing.T, c *testCluster, n1, _, _ *testNode) {
		if c.background(); c.calls.Load() > 0 {
			t.Errorf("%d calls, want none", c.calls.Load())
		}
	})
}

func TestInvalidRequestsForHoldingsAreRefused(t *testing.T) {
	n := newCluster(t, strategy.V06, "n1").nodes["n1"]
	for _, q := range []copies.HoldingsRequest{
		{Want: copies.Want{Kind: "quotes"}, Symbols: []string{symbol}},
		{Want: copies.Want{Kind: copies.Trades}, Symbols: []string{"no symbol"}},
		{Want: copies.Want{Kind: copies.Trades}, Symbols: slices.Repeat([]string{symbol}, 101)},
		{Want: copies.Want{Kind: copies.Orders}, Symbols: []string{symbol}, Account: 1},
	} {
		if _, err := n.AnswerHoldings(t.Context(), q); err == nil {
			t.Errorf("%+v was answered", q)
		}
	}
}
