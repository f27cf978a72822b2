// Package collector stores the events of a symbol.
//
// Before it: package bus delivers trades, order updates and candles to the
// collector's subscription. After it: a Store, on a node the SQLite database of
// package storage. The node starts one Collector for each symbol with collected
// topics, and restarts it after an error.
//
// A Collector takes all queued events, up to Config.BatchSize, passes them to the
// store, and takes the next ones. Without Config.Pause it never waits for a batch to fill: while
// writes are fast, batches are small; when they are slow, batches grow. A node's store
// buffers trades and candles (market.DB.WriteBuffered), so stored means visible to the node's readers.
//
// Ordering: events are written in the order in which they were published, across all
// topics. A candle is never stored before the trades that it was built from.
//
// Slow or failing store: a failed write is retried with growing pauses until it
// succeeds. Meanwhile the queue fills up and blocks the publishers, so no event is
// lost and memory stays bounded. Events that were taken off the queue are kept for the
// next Run when Run returns an error or panics. When its context ends, Run stores the
// events that are still queued, for up to Config.Grace.
//
// Replayed trades (exchange.Replay) are not stored: they come from the store.
//
// When Bus.WaitIdle returns for a topic, all events published on it before are stored.
package collector
