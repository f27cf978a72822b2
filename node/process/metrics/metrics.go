package metrics

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"hedgehog/strategy/risk"
)

// Outcome is the outcome of an attempt to place an order.
type Outcome string

// The outcomes of orders.
const (
	Placed      Outcome = "placed"       // acknowledged by the exchange
	Filtered    Outcome = "filter"       // violates one of the symbol's filters
	Rejected    Outcome = "rejected"     // rejected by the exchange for another reason
	NoLease     Outcome = "no_lease"     // not sent, because the node has no lease for the symbol
	RateLimited Outcome = "rate_limited" // not sent, because of the exchange's rate limits
	Unavailable Outcome = "unavailable"  // did not reach the exchange
	Unknown     Outcome = "unknown"      // may or may not exist; the trader queries it
	Failed      Outcome = "failed"       // any other error
)

// Outcomes returns all outcomes.
func Outcomes() []Outcome {
	return []Outcome{Placed, Filtered, Rejected, NoLease, RateLimited, Unavailable, Unknown, Failed}
}

// Takeover is the way in which a symbol moved from another node to this one.
type Takeover string

// The kinds of takeovers.
const (
	HandedOver Takeover = "handed_over" // the previous owner released it
	FailedOver Takeover = "failed_over" // the previous owner failed
)

// Metrics records and exports the metrics of a node. Use New to create it. Its methods are
// safe for concurrent use.
type Metrics struct {
	now     func() time.Time
	started time.Time
	read    func(ctx context.Context) (Snapshot, error)
	log     *slog.Logger

	lag, decisions, orderLatency, writeWaits, writes prometheus.Histogram
	orders, refused, takeovers                       *prometheus.CounterVec

	init    sync.Once
	handler http.Handler // created by the first request, because most tests send none
}

// New returns the metrics of a node. Every scrape calls read for the values that other
// parts of the node count. If read returns an error, it is logged, and the values that read
// returned with it are exported.
func New(now func() time.Time, read func(ctx context.Context) (Snapshot, error), log *slog.Logger) *Metrics {
	histogram := func(name, help string, buckets ...float64) prometheus.Histogram {
		return prometheus.NewHistogram(prometheus.HistogramOpts{Namespace: namespace, Name: name, Help: help, Buckets: buckets})
	}
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Namespace: namespace, Name: name, Help: help}, labels)
	}
	m := &Metrics{
		now: now, started: now(), read: read, log: log,
		lag: histogram("market_data_lag_seconds", "Time from when the exchange sent a trade, by its own clock, to the trade's arrival.",
			.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 60),
		decisions: histogram("decision_latency_seconds", "Time from the arrival of a trade to the decision to act on it.",
			1e-6, 2.5e-6, 5e-6, 1e-5, 2.5e-5, 5e-5, 1e-4, 2.5e-4, 5e-4, .001, .0025, .005, .01, .05, .25, 1),
		orderLatency: histogram("order_latency_seconds", "Time from sending an order to the exchange's acknowledgement, including waits for rate limits.",
			.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10),
		writeWaits: histogram("database_write_wait_seconds", "Time that database writes waited for the writes before them.",
			1e-5, 1e-4, 5e-4, .001, .0025, .005, .01, .025, .05, .1, .25, 1, 5),
		writes: histogram("database_write_seconds", "Duration of database transactions, without the wait.",
			1e-5, 1e-4, 5e-4, .001, .0025, .005, .01, .025, .05, .1, .25, 1, 5),
		orders:    counter("orders_total", "Orders of the node's traders by outcome.", "side", "outcome"),
		refused:   counter("orders_refused_total", "Orders that the cluster's risk limits or a halt have refused, by limit.", "limit"),
		takeovers: counter("takeovers_total", "Symbols that moved to this node from another, by handover or failover.", "kind"),
	}
	// Create all series with the value 0. Otherwise increase() would miss the first event.
	for _, o := range Outcomes() {
		for _, side := range []string{"BUY", "SELL"} {
			m.orders.WithLabelValues(side, string(o))
		}
	}
	for _, kind := range risk.Kinds() {
		m.refused.WithLabelValues(kind)
	}
	m.takeovers.WithLabelValues(string(HandedOver))
	m.takeovers.WithLabelValues(string(FailedOver))
	return m
}

const namespace = "hedgehog"

// ObserveOrder records an attempt to place an order. The side is BUY or SELL, and took is the time
// from sending the order to the response.
func (m *Metrics) ObserveOrder(side string, o Outcome, took time.Duration) {
	m.orders.WithLabelValues(side, string(o)).Inc()
	if o == Placed {
		m.orderLatency.Observe(took.Seconds())
	}
}

// ObserveRefusal counts a refused order. kind is one of risk.Kinds.
func (m *Metrics) ObserveRefusal(kind string) { m.refused.WithLabelValues(kind).Inc() }

// ObserveTakeover records that a symbol moved from another node to this one.
func (m *Metrics) ObserveTakeover(t Takeover) { m.takeovers.WithLabelValues(string(t)).Inc() }

// ObserveWrite records a database write: how long it waited for the writes before it, and how long
// its transaction took.
func (m *Metrics) ObserveWrite(waited, took time.Duration) {
	m.writeWaits.Observe(waited.Seconds())
	m.writes.Observe(took.Seconds())
}

// ServeHTTP responds with all metrics in Prometheus' text format.
func (m *Metrics) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.init.Do(func() {
		registry := prometheus.NewRegistry()
		registry.MustRegister(m.lag, m.decisions, m.orderLatency, m.writeWaits, m.writes, m.orders, m.refused, m.takeovers,
			&snapshotCollector{m, families()}, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
		m.handler = promhttp.HandlerFor(registry, promhttp.HandlerOpts{
			ErrorLog:            errorLog{m.log},
			ErrorHandling:       promhttp.ContinueOnError, // export the other metrics
			MaxRequestsInFlight: 4,
		})
	})
	m.handler.ServeHTTP(w, r)
}

// errorLog adapts a logger to promhttp.Logger.
type errorLog struct{ *slog.Logger }

func (l errorLog) Println(v ...any) {
	l.Warn("some metrics cannot be exported", "error", fmt.Sprint(v...))
}
