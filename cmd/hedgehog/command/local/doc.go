// Package local has what commands share that work on this machine's files: the data directory, and files of trades or
// candles. Commands that only call a node do without it, and so without the node's libraries.
package local
