// Package sqlite owns a node's database file: its lock, connections, transactions and schema.
//
// Open creates the file if necessary (mode 0600, in a directory of mode 0700), locks it
// against other processes and migrates its schema. A File has one connection that writes and
// several that only read; thanks to SQLite's write-ahead log they do not block each other.
//
// # Durability
//
// When Update returns, its changes survive the end of the process. They may not survive a
// loss of power, because transactions are not flushed to disk one by one
// (synchronous=NORMAL): every collector would have to wait for the disk. After a loss of
// power the latest transactions may be missing, but never a part of one, and never one
// without those after it. The node then gets them again: market data from the exchange,
// replicated state from the Raft log, which is flushed before a command is applied.
//
// Writes made with Defer share a transaction for up to a second, so a crash can also lose them. Queries still
// see them, because a query commits that transaction first.
//
// Sync flushes everything written so far. Call it before telling other nodes that data is
// stored, because they will not fetch it again.
//
// # Data format
//
// Times are INTEGER microseconds since the Unix epoch, UTC (exchange.Micros); 0 means that
// the source gives no time. Amounts are TEXT in the notation of decimal.String, without an
// exponent or trailing zeros, so equal numbers are equal text. SQL compares such text as
// strings: compare amounts in Go, or with CAST where an approximation is enough. Booleans
// are 0 or 1. All tables are STRICT, and CHECK constraints reject invalid values.
package sqlite
