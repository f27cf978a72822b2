// Package replicated stores the state that is the same on every node: settings, baskets, the books'
// states and positions, members, assignments, watermarks and tokens.
//
// It is a state machine. Only Commands change it, except for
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
// RestoreState flushes to disk, and ApplyEntries does not. Code that truncates the log must keep a
// snapshot, and restore it when Applied returns an older index.
package replicated

import (
	"sync/atomic"

	"hedgehog/storage/sqlite"
)

// DB is the replicated state in a database file.
type DB struct {
	file        *sqlite.File
	computeTime atomic.Int64 // see ComputeTime
}

// New returns the replicated state in file.
func New(file *sqlite.File) *DB { return &DB{file: file} }
