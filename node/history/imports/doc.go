// Package imports adds past trades and candles to the database of a running node.
//
// A Runner downloads them from the node's exchange in the background, and imports files that users send. Package
// history does the work. The Runner keeps it out of the way of trading: requests have low priority, transactions are
// short and followed by a pause, and a reserve stays free on the disk. It refuses trades from which the symbol's streamer
// could not continue.
//
// The node never parses a file. A worker does, with limits of memory and time, and sends the rows in batches, each of which
// the node stores before it takes the next (job.go).
//
// Store adapts the database to package history, also for commands that open the database themselves.
package imports
