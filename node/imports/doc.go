// Package imports adds past trades and candles to the database of a running node.
//
// A Runner downloads them from the node's exchange in the background, and imports files that users send. Package
// history does the work. The Runner keeps it out of the way of trading: requests have low priority, transactions are
// short and followed by a pause, and nothing is stored while the disk is nearly full. It refuses rows from which the
// symbol's streamer or aggregator could not continue.
//
// Store adapts the database to package history, also for commands that open the database themselves.
package imports
