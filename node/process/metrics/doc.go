// Package metrics exports a node's metrics to Prometheus.
//
// Most values are counted by other packages. Metrics reads them at every scrape, through
// the function that New takes. The package itself only records events that nothing else
// counts: latencies, the outcomes of orders, takeovers of symbols and the arrival of
// trades. The node reports them by calling methods, none of which blocks.
//
// A node exports per-symbol metrics only for symbols that it owns, so sums over all nodes
// count nothing twice. docs/reference/metrics.md lists all metrics, and a test compares it with what a
// node exports.
package metrics
