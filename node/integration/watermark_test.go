package integration_test

import (
	"context"
	"database/sql"
	"log/slog"
	"net"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/cluster/peer"
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
)

// storedTrades describes the trades of XRPUSDT in a node's database.
type storedTrades struct {
	trades, first, last int64
	watermark           int64 // -1: none
}

// readStoredTrades reads the database of a running node.
func readStoredTrades(t *testing.T, dir string) storedTrades {
	t.Helper()
	db, err := sql.Open("sqlite", "file:"+filepath.Join(dir, "hedgehog.db")+"?mode=ro")
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	var s storedTrades
	err = db.QueryRowContext(t.Context(), `SELECT coalesce(sum(last_id - first_id + 1), 0), coalesce(min(first_id), 0), coalesce(max(last_id), 0),
		coalesce((SELECT trade_id FROM watermarks WHERE symbol = 'XRPUSDT'), -1) FROM trades WHERE symbol = 'XRPUSDT'`).
		Scan(&s.trades, &s.first, &s.last, &s.watermark)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func collectTrades() api.Change { return api.Change{Streaming: ptr(true), CollectTrades: ptr(true)} }

func TestTradesUpToTheWatermarkSurviveAPowerLoss(t *testing.T) {
	aloneInVirtualTime(t, func(t *testing.T) {
		dir := t.TempDir()
		disk := storagetest.NewDisk(t, dir)
		m, walk := newExchange(t), sim.DefaultWalk([]string{"XRPUSDT"})
		walk.PerSecond = 150 // enough for a watermark each second
		m.walkWith(t, walk)
		n := startNode(t, func(c *node.Config) { c.Exchange, c.DataDir = m.url, dir })
		n.mustChange(t, "XRPUSDT", collectTrades())
		var watermark int64
		for range 3 {
			watermark = waitFor(t, "a higher watermark", func() (int64, bool) {
				s := readStoredTrades(t, dir)
				return s.watermark, s.watermark >= s.first && s.first > 0 && s.watermark > watermark
			})
			copied := filepath.Join(t.TempDir(), "hedgehog.db")
			disk.CopyFlushed(t, filepath.Join(dir, "hedgehog.db"), copied)
			db, err := storage.Open(t.Context(), copied)
			if err != nil {
				t.Fatal(err)
			}
			stats, err := db.Market.TradeStats(t.Context(), "XRPUSDT")
			if err != nil || stats.LastID < watermark || stats.Missing != 0 {
				t.Errorf("watermark %d, trades after the power loss %+v, %v", watermark, stats, err)
			}
			if err := db.Close(); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestTradesAndWatermarksAreWrittenInBatches(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var reports atomic.Int64
		_, env := withBlockingConsensus(t, func(c replicated.Command) bool {
			if c.Watermarks != nil {
				reports.Add(1)
			}
			return false
		})
		m, dir := newExchange(t), t.TempDir()
		n := startNodeIn(t, env, func(c *node.Config) { c.Exchange, c.DataDir = m.url, dir })
		n.mustChange(t, "XRPUSDT", collectTrades())
		waitForStream(t, n)
		var id int64
		trade := func(count int, pause time.Duration) storedTrades {
			for range count {
				id++
				m.trade(t, id, "0.5")
			}
			time.Sleep(pause)
			return readStoredTrades(t, dir)
		}
		writes := make(map[int64]bool)
		for range 30 {
			s := trade(1, time.Second)
			if writes[s.last] = true; s.last < id-6 || s.watermark < id-21 || s.watermark > s.last {
				t.Fatalf("stored %+v of %d trades, at one a second", s, id)
			}
		}
		if len(writes) > 10 || reports.Load() > 3 {
			t.Errorf("%d writes and %d watermarks for 30 trades, want at most 10 and 3", len(writes), reports.Load())
		}
		if s := trade(200, 2*time.Second); s.watermark <= id-100 || s.watermark > s.last {
			t.Errorf("stored %+v after a burst up to trade %d", s, id)
		}
		trade(3, 100*time.Millisecond)
		n.mustChange(t, "XRPUSDT", api.Change{CollectTrades: ptr(false)})
		if s := trade(0, 500*time.Millisecond); s.trades != id {
			t.Errorf("stored %+v after the collector has stopped, want %d trades", s, id)
		}
	})
}

// blockingConsensus blocks the proposal of some commands until release is closed.
type blockingConsensus struct {
	member.Consensus
	blocks  func(replicated.Command) bool
	blocked chan struct{} // receives a value when the first command is blocked
	release chan struct{}
}

func (g blockingConsensus) Propose(ctx context.Context, data []byte) (any, error) {
	if c, err := replicated.DecodeCommand(data); err == nil && g.blocks(c) {
		select {
		case g.blocked <- struct{}{}:
		default:
		}
		select {
		case <-g.release:
		case <-ctx.Done():
			return nil, consensus.ErrUnknownOutcome
		}
	}
	return g.Consensus.Propose(ctx, data)
}

// withBlockingConsensus returns an environment whose nodes block commands for which blocks
// returns true.
func withBlockingConsensus(t *testing.T, stops func(replicated.Command) bool) (blockingConsensus, node.Environment) {
	g := blockingConsensus{blocks: stops, blocked: make(chan struct{}, 1), release: make(chan struct{})}
	env := patientEnvironment(t)
	env.OpenConsensus = func(c consensus.Config, m consensus.StateMachine, l net.Listener, d consensus.Dial, log *slog.Logger) (member.Consensus, error) {
		opened, err := consensus.New(c, m, l, d, log)
		return blockingConsensus{opened, g.blocks, g.blocked, g.release}, err
	}
	return g, env
}

// collectWithBlockedWatermark starts a node that collects XRPUSDT for the first time, and waits
// until it proposes the first watermark, which is blocked.
func collectWithBlockedWatermark(t *testing.T) (dir string, g blockingConsensus) {
	t.Helper()
	g, env := withBlockingConsensus(t, func(c replicated.Command) bool { return c.Watermarks != nil })
	dir = t.TempDir()
	m := newActiveExchange(t, "XRPUSDT")
	n := startNodeIn(t, env, func(c *node.Config) { c.Exchange, c.DataDir = m.url, dir })
	n.mustChange(t, "XRPUSDT", collectTrades())
	select {
	case <-g.blocked:
	case <-time.After(20 * time.Second):
		t.Fatal("no watermark is proposed")
	}
	return dir, g
}

func TestFirstWatermarkIsReplicatedBeforeTradesAreStored(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		dir, g := collectWithBlockedWatermark(t)
		if s := readStoredTrades(t, dir); s.trades > 0 {
			t.Errorf("stored %+v before the watermark is replicated", s)
		}
		close(g.release)
		s := waitFor(t, "trades to be stored", func() (storedTrades, bool) {
			s := readStoredTrades(t, dir)
			return s, s.trades > 0
		})
		if s.watermark < s.first-1 || s.watermark > s.last {
			t.Errorf("stored %+v, want the watermark at the first trade", s)
		}
	})
}

func TestTradesAreStoredWhileTheWatermarkCannotBeReplicated(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		dir, g := collectWithBlockedWatermark(t)
		alone := waitFor(t, "trades to be stored", func() (storedTrades, bool) {
			s := readStoredTrades(t, dir)
			return s, s.trades > 0
		})
		if alone.watermark != -1 || alone.last-alone.first+1 != alone.trades {
			t.Errorf("stored %+v, want no watermark and no gap", alone)
		}
		close(g.release)
		waitFor(t, "the watermark to be replicated", func() (storedTrades, bool) {
			s := readStoredTrades(t, dir)
			return s, s.watermark >= alone.last
		})
	})
}

// The stream of the new owner connects after the first trades of the old owner. There was no
// watermark to continue from when the new owner started.
func TestNewOwnerStoresAllTradesAfterTheWatermark(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		secret, err := peer.NewSecret()
		if err != nil {
			t.Fatal(err)
		}
		m, dirs := newExchange(t), [2]string{t.TempDir(), t.TempDir()}
		g, env := withBlockingConsensus(t, func(c replicated.Command) bool { return c.Watermarks != nil && c.Watermarks.Watermarks["XRPUSDT"] > 4 })
		first := startNodeIn(t, env, func(c *node.Config) {
			c.Name, c.Exchange, c.DataDir, c.Secret = "n1", m.url, dirs[0], secret
		})
		first.mustChange(t, "XRPUSDT", collectTrades())
		waitFor(t, "the owner's stream", func() (api.Status, bool) {
			s, err := first.Status(t.Context())
			return s, err == nil && len(s.Symbols) == 1 && s.Symbols[0].StreamConnected
		})
		connected, dialled := make(chan struct{}), make(chan struct{}, 2)
		env.Exchange = func(c *exchange.Config) {
			c.Transport = httpClient(t).Transport
			c.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
				select {
				case dialled <- struct{}{}:
				default:
				}
				select {
				case <-connected:
				case <-ctx.Done():
					return nil, context.Cause(ctx)
				}
				return networkOf(t).Dial(ctx, network, address)
			}
		}
		startNodeIn(t, env, func(c *node.Config) {
			c.Name, c.Exchange, c.DataDir, c.Secret, c.Join = "n2", m.url, dirs[1], secret, []string{first.node.Gossip()}
		})
		if _, err := first.Pin(t.Context(), api.PinRequest{Symbols: []string{"XRPUSDT"}, Node: "n2"}); err != nil {
			t.Fatal(err)
		}
		for range 2 { // the streams of orders and of trades
			<-dialled
		}
		id := int64(5)
		for ; id < 8; id++ {
			m.trade(t, id, "0.5")
		}
		waitFor(t, "the first owner to store three trades", func() (storedTrades, bool) {
			s := readStoredTrades(t, dirs[0])
			return s, s.trades == 3 && s.watermark == 4
		})
		close(connected)
		s := waitFor(t, "the new owner to store trades", func() (storedTrades, bool) {
			m.trade(t, id, "0.5")
			id++
			s := readStoredTrades(t, dirs[1])
			return s, s.trades > 0
		})
		if s.first != 5 || s.last-s.first+1 != s.trades {
			t.Errorf("stored %+v, want all trades from 5 on", s)
		}
		close(g.release)
	})
}

func TestOtherProcessesSeeTheHistoryThatANodeHasFetched(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startFaultyCluster(t, "XRPUSDT")
		c.tradeFor(10*time.Second, "0.5")
		for _, name := range []string{"n1", "n2", "n3"} {
			gaps, err := c.nodes[name].Fetch(t.Context(), api.FetchRequest{Kind: "trades", Symbols: []string{"XRPUSDT"}}, func(int64) {})
			if s := readStoredTrades(t, c.dirs[name]); err != nil || len(gaps) > 0 || s.trades != 20 {
				t.Errorf("%s has stored %+v, with the gaps %v, %v; want 20 trades", name, s, gaps, err)
			}
		}
	})
}
