package copies_test

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster"
	"hedgehog/cluster/gossip"
	"hedgehog/exchange"
	"hedgehog/node/history/copies"
	"hedgehog/node/member"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

const symbol = "XRPUSDT"

// testExchange has one trade a second, from 1999 on: virtual time begins in 2000.
type testExchange struct {
	exchange.Client
	oldest   int64 // earlier trades are gone
	shift    exchange.Micros
	requests atomic.Int64
}

func (x *testExchange) trade(id int64) exchange.Trade {
	noise := int64(uint64(id) * 0x9e3779b97f4a7c15 >> 40)
	return exchange.Trade{
		ID: id, Time: x.shift + exchange.Micros(915148800+id)*exchange.Second + exchange.Micros(noise%100)*1000,
		Price: exchange.Units(5000+noise%31) * 1e4, Quantity: exchange.Units(1+noise%50_000) * 1e6, BuyerIsMaker: noise%3 == 0,
	}
}

func (x *testExchange) trades(first, end int64) (trades []exchange.Trade) {
	for id := first; id < end; id++ {
		trades = append(trades, x.trade(id))
	}
	return trades
}

func (x *testExchange) TradesFrom(ctx context.Context, _ string, first int64, limit int) (page []exchange.TradeEvent, err error) {
	if x.requests.Add(1); !exchange.LowPriority(ctx) {
		return nil, errors.New("this request competes with trading")
	}
	first = max(first, x.oldest)
	for _, t := range x.trades(first, first+int64(limit)) {
		page = append(page, t.Event(symbol))
	}
	return page, nil
}

// testCluster has nodes with real databases. The test plays the replicated log, gossip and the collectors.
type testCluster struct {
	t        testing.TB
	exchange testExchange
	nodes    map[string]*testNode
	state    cluster.State
	calls    atomic.Int64
}

type testNode struct {
	*copies.Copier
	cluster                      *testCluster
	name, path                   string
	db                           *storage.DB
	dead, hangs, full, importing bool
	// transmit carries the node's blocks; may be nil.
	transmit func([]byte) []byte
}

func newCluster(t testing.TB, version strategy.ClusterVersion, names ...string) *testCluster {
	c := &testCluster{t: t, nodes: make(map[string]*testNode)}
	for _, name := range names {
		n := &testNode{cluster: c, name: name, path: filepath.Join(t.TempDir(), "hedgehog.db")}
		n.db, c.nodes[name] = storagetest.Open(t, n.path), n
		n.restart(copies.DefaultCopies, 0)
	}
	c.commit(replicated.Command{Upgrade: &replicated.UpgradeChange{Version: version}})
	c.commit(replicated.Command{Seed: []string{symbol}})
	for _, name := range names {
		c.commit(replicated.Command{Member: &replicated.MemberChange{Name: name, Address: name + ":1", Time: 1}})
	}
	return c
}

// withCluster runs a test with three nodes in virtual time.
func withCluster(t *testing.T, test func(t *testing.T, c *testCluster, n1, n2, n3 *testNode)) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, strategy.V06, "n1", "n2", "n3")
		test(t, c, c.nodes["n1"], c.nodes["n2"], c.nodes["n3"])
	})
}

func (c *testCluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *testCluster) commit(command replicated.Command) {
	c.t.Helper()
	for _, n := range c.nodes {
		c.check(storagetest.Apply(c.t, n.db, command).Err)
	}
}

// background lets each living node run for a while, one after the other, three times.
func (c *testCluster) background() {
	for _, name := range slices.Repeat(slices.Sorted(maps.Keys(c.nodes)), 3) {
		if n := c.nodes[name]; !n.dead {
			ctx, cancel := context.WithTimeout(c.t.Context(), 50*time.Second)
			_ = n.Run(ctx)
			cancel()
		}
	}
}

// wantCopies checks how many living nodes have each of the trades.
func (c *testCluster) wantCopies(first, end int64, want int) {
	c.t.Helper()
	var sets []exchange.IDSet
	for _, n := range c.nodes {
		if !n.dead {
			sets = append(sets, n.stored())
		}
	}
	for id := first; id < end; id++ {
		if got := len(slices.DeleteFunc(slices.Clone(sets), func(s exchange.IDSet) bool { return !s.Contains(id) })); got != want {
			c.t.Fatalf("trade %d has %d copies, want %d: the nodes have %v", id, got, want, sets)
		}
	}
}

func (c *testCluster) wantRequests(most int64) {
	c.t.Helper()
	if got := c.exchange.requests.Swap(0); got > most {
		c.t.Fatalf("%d requests to the exchange, want at most %d", got, most)
	}
}

func (n *testNode) restart(count int, keep time.Duration) {
	n.Copier = copies.New(copies.Config{
		Copies: count, KeepTrades: keep, Now: time.Now, Importing: func() bool { return n.importing },
		Room: func() int64 { return map[bool]int64{false: 1 << 40}[n.full] },
	}, n.db, n, &n.cluster.exchange, slog.New(slog.DiscardHandler))
}

func (n *testNode) Name() string             { return n.name }
func (n *testNode) State() *cluster.State    { return &n.cluster.state }
func (n *testNode) Changed() <-chan struct{} { return nil }

func (n *testNode) Members() (members []member.Node) {
	for name, other := range n.cluster.nodes {
		m := gossip.Member{Name: name, State: gossip.Alive}
		if other.dead {
			m.State = gossip.Failed
		}
		members = append(members, member.Node{Member: m})
	}
	return members
}

func (n *testNode) Query(ctx context.Context, node, path string, body, answer any) (err error) {
	n.cluster.calls.Add(1)
	to := n.cluster.nodes[node]
	var result any
	switch {
	case to.dead, to.hangs:
		<-ctx.Done()
		return ctx.Err()
	case path == copies.HoldingsPath:
		result, err = to.AnswerHoldings(ctx, body.(copies.HoldingsRequest))
	default:
		result, err = to.AnswerRead(ctx, body.(copies.ReadRequest))
	}
	if err != nil {
		return err
	}
	if raw, ok := result.(member.Bytes); ok {
		if to.transmit != nil {
			raw = to.transmit(raw)
		}
		*answer.(*member.Bytes) = raw
		return ctx.Err()
	}
	encoded, err := json.Marshal(result)
	return errors.Join(err, ctx.Err(), json.Unmarshal(encoded, answer))
}

// report makes the node the owner, and commits a watermark.
func (n *testNode) report(change replicated.WatermarksChange, watermark int64) {
	c := n.cluster
	epoch := int64(c.state.Assignments[symbol].Epoch + 1)
	c.state.Assignments = map[string]cluster.Assignment{symbol: {Node: n.name, Epoch: uint64(epoch)}}
	c.commit(replicated.Command{Assign: []replicated.Assignment{{Symbol: symbol, Node: n.name, Incarnation: 1, Epoch: epoch, Since: 1}}})
	change.Node, change.Epochs, change.Watermarks = n.name, map[string]int64{symbol: epoch}, map[string]int64{symbol: watermark}
	c.commit(replicated.Command{Watermarks: &change})
}

// collect stores trades as the owner does. Those between the watermark and first are skipped.
func (n *testNode) collect(first, end int64) {
	record, err := n.db.Collection(n.cluster.t.Context(), symbol)
	n.cluster.check(err)
	var change replicated.WatermarksChange
	if record.End > 0 && record.End < first {
		change.Skipped = map[string][]exchange.IDRun{symbol: exchange.IDs(record.End, first)}
	}
	n.report(change, first-1)
	n.put(first, end)
	n.report(replicated.WatermarksChange{}, end-1)
}

func (n *testNode) put(first, end int64) {
	_, err := n.db.Market.PutTrades(n.cluster.t.Context(), symbol, n.cluster.exchange.trades(first, end))
	n.cluster.check(err)
}

func (n *testNode) prune(before int64) {
	_, err := n.db.Market.Prune(n.cluster.t.Context(), symbol, market.PruneOptions{Before: n.cluster.exchange.trade(before).Time})
	n.cluster.check(err)
}

// fetch checks that there is one gap for each text, and that it contains the text.
func (n *testNode) fetch(w copies.Want, texts ...string) {
	t := n.cluster.t
	t.Helper()
	w.Kind = copies.Trades
	gaps, err := n.Fetch(t.Context(), w)
	ok := err == nil && len(gaps) == len(texts)
	for i := 0; ok && i < len(gaps); i++ {
		ok = strings.Contains(gaps[i].String(), texts[i])
	}
	if !ok {
		t.Fatalf("%s has the gaps %q and the error %v, want gaps with %q", n.name, gaps, err, texts)
	}
}

// stored returns the ids of the node's trades, and checks each against the exchange.
func (n *testNode) stored() (ids exchange.IDSet) {
	c := n.cluster
	c.t.Helper()
	c.check(n.db.Market.TradeBatches(c.t.Context(), symbol, market.TradeRange{}, func(batch []exchange.Trade) error {
		run := exchange.IDRun{First: batch[0].ID, End: batch[len(batch)-1].ID + 1}
		if ids = ids.With(run); !slices.Equal(batch, c.exchange.trades(run.First, run.End)) {
			c.t.Errorf("the trades %v on %s are not the exchange's", run, n.name)
		}
		return nil
	}))
	return ids
}

// wantStored checks the node's trades. edges has the first id and the end of each run.
func (n *testNode) wantStored(edges ...int64) {
	n.cluster.t.Helper()
	var got []int64
	for _, run := range n.stored() {
		got = append(got, run.First, run.End)
	}
	if !slices.Equal(got, edges) {
		n.cluster.t.Fatalf("%s has the trades %v, want %v", n.name, got, edges)
	}
}
