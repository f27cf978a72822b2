// Package worker computes in child processes of the same binary, so that no script, backtest or imported file can
// delay or crash a node that trades.
//
// A worker has a low priority, and limits of memory and processor time. It gets one request, reads the node's
// database without writing to it, reports its progress, returns one result and ends. What it wants stored, it sends to the
// node (Env.Ask). It is killed when its context ends, and ends by itself when the node dies. It starts no processes: scripts
// run in it (script.Local).
//
// A kind of work is a Job, which a package defines in a variable with Define. A node has one Pool, which counts the
// workers of each Job separately. So a short job never waits for a long one.
package worker
