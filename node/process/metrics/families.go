package metrics

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"hedgehog/cluster"
	"hedgehog/cluster/forward"
	"hedgehog/data/bus"
	"hedgehog/data/collector"
	"hedgehog/data/streamer"
	"hedgehog/exchange"
)

// emitFunc exports a value of a metric with the values of its labels.
type emitFunc func(value float64, labels ...string)

// family is a metric whose values are read from a snapshot.
type family struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
	read func(s Snapshot, emit emitFunc)
}

// snapshotCollector is a prometheus.Collector that takes a snapshot at every scrape.
type snapshotCollector struct {
	metrics  *Metrics
	families []family
}

func (c *snapshotCollector) Describe(descs chan<- *prometheus.Desc) {
	for _, f := range c.families {
		descs <- f.desc
	}
}

// readTimeout is the maximum time for taking a snapshot.
const readTimeout = 5 * time.Second

func (c *snapshotCollector) Collect(metrics chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), readTimeout)
	defer cancel()
	snapshot, err := c.metrics.read(ctx)
	if err != nil {
		metrics <- prometheus.NewInvalidMetric(prometheus.NewInvalidDesc(err), err)
	}
	for _, f := range c.families {
		f.read(snapshot, func(value float64, labels ...string) {
			metrics <- prometheus.MustNewConstMetric(f.desc, f.kind, value, labels...)
		})
	}
}

func gauge(name, help string, read func(Snapshot, emitFunc), labels ...string) family {
	return family{prometheus.NewDesc(prometheus.BuildFQName(namespace, "", name), help, labels, nil), prometheus.GaugeValue, read}
}

func counter(name, help string, read func(Snapshot, emitFunc), labels ...string) family {
	return family{prometheus.NewDesc(prometheus.BuildFQName(namespace, "", name), help, labels, nil), prometheus.CounterValue, read}
}

// number reads a metric without labels.
func number[T int | int64 | uint64 | float64](value func(Snapshot) T) func(Snapshot, emitFunc) {
	return func(s Snapshot, emit emitFunc) { emit(float64(value(s))) }
}

// boolean reads a metric without labels that is 1 for true and 0 for false.
func boolean(value func(Snapshot) bool) func(Snapshot, emitFunc) {
	return func(s Snapshot, emit emitFunc) { emit(toFloat(value(s))) }
}

func toFloat(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

func families() []family {
	return slices.Concat(nodeFamilies(), clusterFamilies(), busFamilies(), databaseFamilies(), exchangeFamilies(), streamFamilies(), tradingFamilies())
}

func nodeFamilies() []family {
	return []family{
		gauge("build_info", "Always 1. The label is the version of the program.",
			func(s Snapshot, emit emitFunc) { emit(1, s.Version) }, "version"),
		gauge("node_info", "Always 1. The labels are from the node's configuration.",
			func(s Snapshot, emit emitFunc) { emit(1, s.Node, s.Zone, s.Profile, s.ExchangeName) }, "node", "zone", "profile", "exchange"),
		gauge("ready", "Whether the node is ready, as reported by /readyz.", boolean(func(s Snapshot) bool { return s.Ready })),
		gauge("fault", "Whether the node has a fault of a kind. Healthier nodes then get its symbols.", func(s Snapshot, emit emitFunc) {
			for _, kind := range cluster.FaultKinds() {
				emit(toFloat(s.Health.Has(kind)), string(kind))
			}
		}, "kind"),
	}
}

func clusterFamilies() []family {
	return []family{
		gauge("lease_left_seconds", "Remaining time of the node's lease, 0 without one.",
			number(func(s Snapshot) float64 { return s.Cluster.LeaseLeft.Seconds() })),
		gauge("symbols_owned", "Symbols that are assigned to this node.", number(func(s Snapshot) int { return s.Cluster.Owned })),
		gauge("symbols_covered", "Owned symbols that the node's lease covers. Only these are traded.",
			number(func(s Snapshot) int { return s.Cluster.Covered })),
		gauge("symbols_left_off", "Owned symbols without metrics of their own, because the node owns too many.",
			number(func(s Snapshot) int { return s.OmittedSymbols })),
		gauge("raft_leader", "Whether this node is the Raft leader.", boolean(func(s Snapshot) bool { return s.Cluster.IsLeader })),
		gauge("raft_quorum", "Whether a majority of the Raft voters is reachable, as far as this node knows.",
			boolean(func(s Snapshot) bool { return s.Cluster.HasQuorum })),
		gauge("raft_term", "Latest Raft term that this node has seen.", number(func(s Snapshot) uint64 { return s.Cluster.Term })),
		gauge("raft_applied_index", "Index of the last Raft log entry that is applied to this node's database.",
			number(func(s Snapshot) uint64 { return s.Cluster.Applied })),
		gauge("raft_servers", "Members of the Raft group by role.", func(s Snapshot, emit emitFunc) {
			emit(float64(s.Cluster.Voters), "voter")
			emit(float64(s.Cluster.NonVoters), "non_voter")
		}, "role"),
		gauge("members", "Members of the cluster by state, as this node sees them.", func(s Snapshot, emit emitFunc) {
			for state, count := range s.Cluster.Members {
				emit(float64(count), state)
			}
		}, "state"),
		gauge("problems", "Problems of the whole cluster, as hedgehog status shows them on this node.", func(s Snapshot, emit emitFunc) {
			for p, count := range s.Problems {
				emit(float64(count), p.Severity, p.Kind)
			}
		}, "severity", "kind"),
		gauge("positions_protection", "Positions of the whole cluster that hold something, by who protects them. It is the same on every node.", func(s Snapshot, emit emitFunc) {
			for state, count := range s.Protection {
				emit(float64(count), string(state))
			}
		}, "state"),
	}
}

func busFamilies() []family {
	buses := func(value func(bus.Stats) float64) func(Snapshot, emitFunc) {
		return func(s Snapshot, emit emitFunc) {
			emit(value(s.Bus), "own")
			emit(value(s.Watched), "watched")
		}
	}
	peers := func(value func(forward.PeerStats) float64) func(Snapshot, emitFunc) {
		return func(s Snapshot, emit emitFunc) {
			for _, p := range s.Peers {
				emit(value(p), p.Name)
			}
		}
	}
	return []family{
		gauge("bus_subscriptions", "Open subscriptions of an event bus.", buses(func(b bus.Stats) float64 { return float64(b.Subscriptions) }), "bus"),
		gauge("bus_waiting_events", "Events in the queues of a bus.", buses(func(b bus.Stats) float64 { return float64(b.Waiting) }), "bus"),
		gauge("bus_fullest_queue_ratio", "Fill level of the fullest lossless queue, 0 to 1. At 1 it blocks the publishers.",
			buses(func(b bus.Stats) float64 { return b.Fullest }), "bus"),
		counter("bus_dropped_events_total", "Events that were dropped because a client that watches them is too slow.",
			buses(func(b bus.Stats) float64 { return float64(b.Dropped) }), "bus"),
		gauge("forward_connected", "Whether this node is connected to a peer to receive its events.",
			peers(func(p forward.PeerStats) float64 { return toFloat(p.Connected) }), "peer"),
		gauge("forward_waiting_events", "Events in the queue for a peer.", peers(func(p forward.PeerStats) float64 { return float64(p.Queued) }), "peer"),
		counter("forward_sent_events_total", "Events that were sent to a peer.", peers(func(p forward.PeerStats) float64 { return float64(p.Sent) }), "peer"),
		counter("forward_dropped_events_total", "Events for a peer that were dropped instead of sent.",
			peers(func(p forward.PeerStats) float64 { return float64(p.Dropped) }), "peer"),
		counter("forward_received_events_total", "Events from a peer that were published on this node.",
			peers(func(p forward.PeerStats) float64 { return float64(p.Received) }), "peer"),
		counter("forward_missed_events_total", "Events from a peer that were lost before they could be published on this node.",
			peers(func(p forward.PeerStats) float64 { return float64(p.Missed) }), "peer"),
	}
}

func databaseFamilies() []family {
	return []family{
		gauge("database_waiting_writes", "Database writes that wait for the one before them.", number(func(s Snapshot) int64 { return s.Database.Waiting })),
		counter("database_failed_writes_total", "Database transactions that failed because of the disk or the file.",
			number(func(s Snapshot) int64 { return s.Database.Failed })),
		gauge("database_size_bytes", "Size of the database file.", number(func(s Snapshot) int64 { return s.Database.Size })),
		gauge("database_log_size_bytes", "Size of the database's write-ahead log.", number(func(s Snapshot) int64 { return s.Database.Log })),
	}
}

func exchangeFamilies() []family {
	limits := func(value func(exchange.LimitUsage) int) func(Snapshot, emitFunc) {
		return func(s Snapshot, emit emitFunc) {
			for _, l := range s.Exchange.Client.Limits {
				emit(float64(value(l)), strings.ToLower(l.Type), fmt.Sprintf("%d%s", l.IntervalNum, strings.ToLower(l.Interval[:1])))
			}
		}
	}
	return []family{
		gauge("exchange_info_known", "Whether the exchange info, with all symbols and filters, is loaded.",
			boolean(func(s Snapshot) bool { return s.Exchange.InfoKnown })),
		gauge("exchange_limit", "Rate limit of the exchange for an interval.", limits(func(l exchange.LimitUsage) int { return l.Limit }), "type", "interval"),
		gauge("exchange_limit_used", "Used part of the rate limit in the current interval, including use by others with the same address or account.",
			limits(func(l exchange.LimitUsage) int { return l.Used }), "type", "interval"),
		gauge("exchange_limit_share", "Share of the rate limit that this node may use. The rest is for nodes with the same address or account.",
			limits(func(l exchange.LimitUsage) int { return l.Share }), "type", "interval"),
		gauge("exchange_limit_share_used", "Used part of this node's share of the rate limit in the current interval.",
			limits(func(l exchange.LimitUsage) int { return l.Own }), "type", "interval"),
		gauge("exchange_silence_seconds", "Remaining time for which no requests are sent, because the exchange asked to back off.",
			number(func(s Snapshot) float64 { return s.Exchange.Client.PausedFor.Seconds() })),
		counter("exchange_requests_total", "Requests that were sent to the exchange.", number(func(s Snapshot) int64 { return s.Exchange.Client.Requests })),
		counter("exchange_connections_total", "Websockets that were opened to the exchange.", number(func(s Snapshot) int64 { return s.Exchange.Client.Connections })),
		counter("exchange_bad_frames_total", "Websocket frames of the exchange that could not be decoded.",
			number(func(s Snapshot) int64 { return s.Exchange.Client.BadFrames })),
		gauge("exchange_clock_error_seconds", "Maximum error of the estimate of the exchange's clock.", func(s Snapshot, emit emitFunc) {
			if s.Exchange.ClockError >= 0 {
				emit(s.Exchange.ClockError.Seconds())
			}
		}),
	}
}

// perSymbol reads a metric of every symbol and adds the symbol's name as the first label.
func perSymbol(read func(s Symbol, emit emitFunc)) func(Snapshot, emitFunc) {
	return func(s Snapshot, emit emitFunc) {
		for _, symbol := range s.Symbols {
			read(symbol, func(v float64, labels ...string) { emit(v, append([]string{symbol.Name}, labels...)...) })
		}
	}
}

func streamFamilies() []family {
	streamed := func(value func(streamer.Stats) int64) func(Snapshot, emitFunc) {
		return perSymbol(func(s Symbol, emit emitFunc) {
			if s.Streamer != nil {
				emit(float64(value(*s.Streamer)))
			}
		})
	}
	collected := func(value func(collector.Stats) uint64) func(Snapshot, emitFunc) {
		return perSymbol(func(s Symbol, emit emitFunc) {
			if s.Collector != nil {
				emit(float64(value(*s.Collector)))
			}
		})
	}
	last := func(value func(LastTrade) float64) func(Snapshot, emitFunc) {
		return perSymbol(func(s Symbol, emit emitFunc) {
			if s.Last != nil {
				emit(value(*s.Last))
			}
		})
	}
	return []family{
		counter("stream_connections_total", "Connections of a symbol's trade stream.", streamed(func(s streamer.Stats) int64 { return s.Connections }), "symbol"),
		counter("trades_published_total", "Published trades, including backfilled ones.", streamed(func(s streamer.Stats) int64 { return s.Published }), "symbol"),
		counter("trade_gaps_total", "Gaps in the ids of the received trades.", streamed(func(s streamer.Stats) int64 { return s.Gaps }), "symbol"),
		counter("trades_backfilled_total", "Trades that were fetched to fill gaps.", streamed(func(s streamer.Stats) int64 { return s.Backfilled }), "symbol"),
		counter("trades_missing_total", "Trades in gaps that could not be filled.", streamed(func(s streamer.Stats) int64 { return s.Missing }), "symbol"),
		counter("trades_stored_total", "Stored trades.", collected(func(s collector.Stats) uint64 { return s.Trades }), "symbol"),
		counter("storing_retries_total", "Failed attempts to store a symbol's events. The events are kept and written again.",
			collected(func(s collector.Stats) uint64 { return s.Retries }), "symbol"),
		gauge("last_trade_timestamp_seconds", "When the exchange sent the latest trade, by its own clock.", last(func(l LastTrade) float64 {
			return float64(l.Sent) / float64(time.Second/time.Microsecond)
		}), "symbol"),
		gauge("last_trade_lag_seconds", "Time from when the exchange sent the latest trade to the trade's arrival.",
			last(func(l LastTrade) float64 { return l.Lag.Seconds() }), "symbol"),
	}
}

func tradingFamilies() []family {
	return []family{
		gauge("trading", "Whether a trader runs for the symbol.", perSymbol(func(s Symbol, emit emitFunc) { emit(toFloat(s.Trading)) }), "symbol"),
		gauge("trading_refused", "Whether the symbol's latest order could not be placed.",
			perSymbol(func(s Symbol, emit emitFunc) { emit(toFloat(s.LastOrderFailed)) }), "symbol"),
		gauge("market_halted", "Whether the exchange accepts no new orders of the symbol.",
			perSymbol(func(s Symbol, emit emitFunc) { emit(toFloat(s.Halted)) }), "symbol"),
		gauge("positions_open", "Open positions.", perSymbol(func(s Symbol, emit emitFunc) { emit(float64(s.Earnings.Open)) }), "symbol"),
		counter("cycles_total", "Positions that have bought and sold, since the symbol was first traded.",
			perSymbol(func(s Symbol, emit emitFunc) { emit(float64(s.Earnings.Finished)) }), "symbol"),
		gauge("profit", "Profit of these positions after fees, in the quote asset.", perSymbol(func(s Symbol, emit emitFunc) {
			emit(s.Earnings.Profit.InexactFloat64(), s.QuoteAsset)
		}), "symbol", "asset"),
		counter("part_restarts_total", "Restarts of a running part of the symbol after failures.", perSymbol(func(s Symbol, emit emitFunc) {
			for part, restarts := range s.Restarts {
				emit(float64(restarts), part)
			}
		}), "symbol", "part"),
	}
}
