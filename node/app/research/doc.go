// Package research stores scripts, imports history, and runs backtests and optimizations on a node.
//
// Scripts are replicated. Backtests and optimizations belong to the node that was asked, and run in its worker processes.
package research
