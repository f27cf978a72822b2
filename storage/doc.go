// Package storage stores a node's data in one SQLite file.
//
// The file holds two kinds of data. Each node has its own market data: trades, candles, and
// the account's orders and fills. The replicated state is the same on every node: settings,
// baskets, the books' states and positions, members, assignments, watermarks and tokens.
//
// Open creates the file if necessary (mode 0600, in a directory of mode 0700), locks it
// against other processes and migrates its schema. A DB is safe for concurrent use. It has
// one connection that writes and several that only read; thanks to SQLite's write-ahead log
// they do not block each other. Every exported method is one transaction unless its comment
// says otherwise: its changes are stored completely or not at all.
//
// # Replicated state
//
// The replicated state is a state machine. Only Commands change it, except for
// StartGeneration, DeleteMembers, and the conversion from release b596399. The cluster agrees on their order in the Raft log, and
// every node applies that log to its own file with ApplyEntries. The effect of a command depends
// only on the command and the state before it, never on a clock, on randomness or on the
// iteration order of a map. Nodes that have applied the same entries therefore have the same rows.
//
// Each kind of command is a type with its fields, the values that it allows (validate), what it
// affects of the state that nodes keep in memory (scope) and its effect (apply), all in one file.
// To add one, write such a file, add the type to Command and its method changes, and return a new
// version from Command.Version.
//
// The index of the last applied entry is stored in the same transaction as the changes, so
// an entry that is applied again, even after a crash, has no effect. A command that fails
// returns the same error on every node and does not stop the log.
//
// Writes by a symbol's owner are fenced: a StepChange or WatermarksChange takes effect only if
// the stored assignment has the same node and epoch. The steps of a book are numbered, so that
// none is lost, repeated or applied in another order.
//
// The state of a book grows with its positions. Only the latest 10,000 are kept, and those that
// are open or have an order that can still change.
//
// # Durability
//
// When a method returns, its changes survive the end of the process. They may not survive a
// loss of power, because transactions are not flushed to disk one by one
// (synchronous=NORMAL): every collector would have to wait for the disk. After a loss of
// power the latest transactions may be missing, but never a part of one, and never one
// without those after it. The node then gets them again: market data from the exchange,
// replicated state from the Raft log, which is flushed before a command is applied.
//
// Sync flushes everything written so far. Call it before telling other nodes that data is
// stored, because they will not fetch it again. RestoreState flushes too. Whoever truncates
// the log must keep a snapshot, and restore it when Applied returns an older index.
//
// # Data format
//
// Times are INTEGER microseconds since the Unix epoch, UTC (exchange.Micros); 0 means that
// the source gives no time. Amounts are TEXT in the notation of decimal.String, without an
// exponent or trailing zeros, so equal numbers are equal text. SQL compares such text as
// strings: compare amounts in Go, or with CAST where an approximation is enough. Booleans
// are 0 or 1. All tables are STRICT, and CHECK constraints reject invalid values.
//
// Trades and candles are the exception: they are stored in compressed blocks with a checksum, up to
// 8,192 trades or 2,048 candles in each.
package storage
