package copies

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster"
	"hedgehog/cluster/gossip"
	"hedgehog/exchange"
	"hedgehog/node/member"
	"hedgehog/storage/market"
	"hedgehog/storage/storagetest"
)

// firstDay is a midnight some years before the start of virtual time.
const firstDay = 10_000 * exchange.Day

// rowsNode is one of two nodes that call each other directly. Node a owns the symbol A.
type rowsNode struct {
	*Copier
	t          testing.TB
	name       string
	other      *rowsNode
	down, full bool
	reads      int // requests for digests or rows that it has sent
	received   int // orders
}

func twoNodes(t testing.TB) (a, b *rowsNode) {
	a, b = &rowsNode{t: t, name: "a"}, &rowsNode{t: t, name: "b"}
	a.other, b.other = b, a
	for _, n := range []*rowsNode{a, b} {
		config := Config{Now: time.Now, Importing: func() bool { return false }, Room: func() int64 {
			if n.full {
				return 0
			}
			return 1 << 40
		}}
		n.Copier = New(config, storagetest.New(t), n, nil, slog.New(slog.DiscardHandler))
	}
	return a, b
}

func withTwoNodes(t *testing.T, test func(t *testing.T, a, b *rowsNode)) {
	synctest.Test(t, func(t *testing.T) {
		a, b := twoNodes(t)
		test(t, a, b)
	})
}

func (n *rowsNode) Name() string             { return n.name }
func (n *rowsNode) Changed() <-chan struct{} { return nil }

func (n *rowsNode) Members() []member.Node {
	return []member.Node{{Member: gossip.Member{Name: "a", State: gossip.Alive}}, {Member: gossip.Member{Name: "b", State: gossip.Alive}}}
}

func (n *rowsNode) State() *cluster.State {
	return &cluster.State{Assignments: map[string]cluster.Assignment{"A": {Symbol: "A", Node: "a", Epoch: 1}}}
}

func (n *rowsNode) Query(ctx context.Context, _, _ string, body, answer any) (err error) {
	if n.other.down {
		return errors.New("connection refused")
	}
	var result any
	switch q := body.(type) {
	case HoldingsRequest:
		result, err = n.other.AnswerHoldings(ctx, q)
	case ReadRequest:
		n.reads++
		result, err = n.other.AnswerRead(ctx, q)
	}
	if rows, ok := result.(rowsAnswer); ok {
		n.received += len(rows.Orders)
	}
	encoded, failed := json.Marshal(result)
	return errors.Join(err, failed, json.Unmarshal(encoded, answer))
}

func (n *rowsNode) write(b market.Batch) {
	n.t.Helper()
	if _, err := n.db.Market.Write(n.t.Context(), b); err != nil {
		n.t.Fatal(err)
	}
}

// wantGap fetches, and checks that there is one gap with this text, or none if the text is empty.
func (n *rowsNode) wantGap(w Want, text string) {
	n.t.Helper()
	gaps, err := n.Fetch(n.t.Context(), w)
	if err != nil || len(gaps) != min(len(text), 1) || text != "" && !strings.Contains(gaps[0].String(), text) {
		n.t.Errorf("gaps of %s: %v, %v; want %q", n.name, gaps, err, text)
	}
}

// wantNoReads checks that a later round only asks for the holdings.
func (n *rowsNode) wantNoReads() {
	n.t.Helper()
	time.Sleep(time.Hour)
	n.reads = 0
	if n.round(n.t.Context()); n.reads > 0 {
		n.t.Errorf("%s has sent %d requests although nothing has changed", n.name, n.reads)
	}
}

func TestInvalidQueriesForRowsAreRefused(t *testing.T) {
	a, _ := twoNodes(t)
	for _, query := range []string{
		`{"to":1}`, `{"symbol":"A","minutes":7,"to":1}`, `{"symbol":"A","from":-1}`, `{"symbol":"A","from":2,"to":1}`,
		`{"symbol":"A","to":1,"step":-1}`, `{"symbol":"A","to":9000000000000,"step":60000000}`, `{"symbol":"A","to":9223372036854775807}`,
	} {
		if _, err := a.AnswerRead(t.Context(), ReadRequest{Kind: Orders, Query: []byte(query)}); err == nil {
			t.Errorf("%s is answered", query)
		}
	}
}

// BenchmarkCompareFiveYears measures a round in which one order is new. Both nodes have five years of one-minute candles, and
// 200,000 orders.
func BenchmarkCompareFiveYears(b *testing.B) {
	const count = 200_000
	owner, other := twoNodes(b)
	id := int64(0)
	next := func() *exchange.OrderUpdate {
		id++
		u := filledOrder(id)
		u.Time = firstDay + exchange.Micros(id)*(storagetest.AgedTime/count)
		return u
	}
	for day := range 5 * 365 {
		batch := market.Batch{Candles: rightCandles(1, day*1440, 1440)}
		for id < int64(day+1)*count/(5*365) {
			batch.Orders = append(batch.Orders, next())
		}
		owner.write(batch)
	}
	start := time.Now()
	owner.round(b.Context())
	summarized := time.Since(start)
	other.round(b.Context())
	other.round(b.Context())
	copied := time.Since(start) - summarized
	for b.Loop() {
		owner.putOrders(next())
		other.round(b.Context())
	}
	if _, ok, err := other.db.Market.Order(b.Context(), "A", id); !ok {
		b.Fatalf("order %d was not copied: %v", id, err)
	}
	b.ReportMetric(summarized.Seconds(), "s/start")
	b.ReportMetric(copied.Seconds(), "s/new-node")
}
