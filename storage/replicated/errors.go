package replicated

import (
	"errors"

	"hedgehog/exchange/human/phrase"
	"hedgehog/storage/sqlite"
)

// Errors that callers tell apart with errors.Is.
var (
	// ErrInvalid is returned when a value is invalid, so that trying again cannot help.
	ErrInvalid = sqlite.ErrInvalid

	// ErrUnknownSymbol is returned when a symbol has no settings.
	ErrUnknownSymbol = errors.New("symbol has no settings")

	// ErrUnknownNode is returned when a node is not a member of the cluster.
	ErrUnknownNode = errors.New("node is not a member of the cluster")

	// ErrUnknownToken is returned when no token has the given name.
	ErrUnknownToken = errors.New("no such token")

	// ErrConflict is returned when the current state does not allow the change.
	ErrConflict = errors.New(phrase.NotPossibleNow)

	// ErrNewerPeer is returned when a command or snapshot comes from a newer release.
	ErrNewerPeer = errors.New("created by a newer release")

	// ErrOlderPeer is returned when a member of the cluster may not know a command.
	ErrOlderPeer = errors.New("not possible until all nodes have the same version")

	// ErrCorruptSnapshot is returned when a snapshot is incomplete or damaged.
	ErrCorruptSnapshot = errors.New("snapshot is corrupt")
)
