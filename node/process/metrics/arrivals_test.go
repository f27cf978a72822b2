package metrics_test

import (
	"context"
	"io"
	"log/slog"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/process/metrics"
)

// node is the metrics of a node with an empty snapshot, and a clock that the test controls.
type node struct {
	*metrics.Metrics
	now time.Time
}

func newNode() *node {
	n := &node{now: time.Now()}
	n.Metrics = metrics.New(func() time.Time { return n.now },
		func(context.Context) (metrics.Snapshot, error) { return metrics.Snapshot{}, nil }, slog.New(slog.DiscardHandler))
	return n
}

// wantLines scrapes the metrics and reports each line that is missing.
func (n *node) wantLines(t *testing.T, lines ...string) {
	t.Helper()
	response := httptest.NewRecorder()
	n.ServeHTTP(response, httptest.NewRequest("GET", "/metrics", nil))
	body, err := io.ReadAll(response.Body)
	if err != nil || response.Code != 200 {
		t.Fatalf("status %d, %v", response.Code, err)
	}
	for _, line := range lines {
		if !strings.Contains("\n"+string(body), "\n"+line+"\n") {
			name, _, _ := strings.Cut(line, " ")
			_, got, _ := strings.Cut(string(body), "\n"+name)
			got, _, _ = strings.Cut(got, "\n")
			t.Errorf("want %q, got %s%s", line, name, got)
		}
	}
}

// exchangeClock returns an exact estimate of an exchange clock that is ahead of the node's.
func (n *node) exchangeClock(ahead time.Duration) exchange.ClockEstimate {
	return exchange.EstimateClock(exchange.ClockSample{Sent: n.now, Received: n.now, Server: n.now.Add(ahead)})
}

func TestLagIsMeasuredWithTheExchangesClock(t *testing.T) {
	n := newNode()
	a := n.Arrivals()
	if _, ok := a.Last(); ok {
		t.Error("Last returns a trade before one has arrived")
	}
	sent := exchange.MicrosOf(n.now.Add(time.Minute - 30*time.Millisecond))
	a.Add(&exchange.TradeEvent{ID: 1, EventTime: sent}, exchange.ClockEstimate{})
	if _, ok := a.Last(); ok {
		t.Error("Last returns a lag without an estimate of the exchange's clock")
	}
	a.Add(&exchange.TradeEvent{ID: 2, EventTime: sent}, n.exchangeClock(time.Minute))
	if last, ok := a.Last(); !ok || last.Sent != sent || last.Lag.Round(time.Millisecond) != 30*time.Millisecond {
		t.Errorf("last %+v, %t, want a lag of 30 ms", last, ok)
	}
	a.Add(&exchange.TradeEvent{ID: 3}, n.exchangeClock(time.Minute)) // its event time is not known
	a.Add(&exchange.TradeEvent{ID: 4, EventTime: sent}, n.exchangeClock(time.Second))
	n.wantLines(t, `hedgehog_market_data_lag_seconds_count 2`, `hedgehog_market_data_lag_seconds_bucket{le="0.001"} 1`,
		`hedgehog_market_data_lag_seconds_bucket{le="0.025"} 1`, `hedgehog_market_data_lag_seconds_bucket{le="0.05"} 2`)
}

func TestDecisionLatencyIsMeasuredFromTheArrivalOfTheSameTrade(t *testing.T) {
	n := newNode()
	a := n.Arrivals()
	for id := int64(1); id <= 300; id++ {
		a.Add(&exchange.TradeEvent{ID: id}, exchange.ClockEstimate{})
		n.now = n.now.Add(time.Millisecond)
	}
	a.ObserveDecision(300) // arrived 1 ms ago
	a.ObserveDecision(200) // arrived 101 ms ago
	for _, unknown := range []int64{0, 44, 301, -1} {
		a.ObserveDecision(unknown) // never arrived, or no longer remembered
	}
	n.wantLines(t, `hedgehog_decision_latency_seconds_count 2`, `hedgehog_decision_latency_seconds_bucket{le="0.05"} 1`,
		`hedgehog_decision_latency_seconds_bucket{le="0.0005"} 0`, `hedgehog_decision_latency_seconds_bucket{le="0.001"} 1`)
}

func TestOrderLatencyIsRecordedOnlyForPlacedOrders(t *testing.T) {
	n := newNode()
	n.ObserveOrder("BUY", metrics.Placed, 20*time.Millisecond)
	n.ObserveOrder("SELL", metrics.Unknown, 5*time.Second)
	n.ObserveTakeover(metrics.FailedOver)
	n.ObserveWrite(2*time.Second, 3*time.Millisecond)
	n.wantLines(t, `hedgehog_orders_total{outcome="placed",side="BUY"} 1`, `hedgehog_orders_total{outcome="placed",side="SELL"} 0`,
		`hedgehog_orders_total{outcome="unknown",side="SELL"} 1`, `hedgehog_order_latency_seconds_count 1`,
		`hedgehog_order_latency_seconds_sum 0.02`, `hedgehog_takeovers_total{kind="failed_over"} 1`,
		`hedgehog_takeovers_total{kind="handed_over"} 0`, `hedgehog_database_write_wait_seconds_sum 2`,
		`hedgehog_database_write_seconds_sum 0.003`)
}

func BenchmarkArrival(b *testing.B) {
	m := metrics.New(time.Now, nil, slog.New(slog.DiscardHandler))
	a := m.Arrivals()
	clock := exchange.EstimateClock(exchange.ClockSample{Sent: time.Now(), Received: time.Now(), Server: time.Now()})
	t := &exchange.TradeEvent{EventTime: exchange.MicrosOf(time.Now())}
	b.ReportAllocs()
	for b.Loop() {
		t.ID++
		a.Add(t, clock)
	}
}
