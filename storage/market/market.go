// Package market stores the market data of one node: trades, candles, funding rates, trading rules, and the
// account's orders and fills.
//
// Trades and candles are stored in compressed blocks with a checksum, up to 8,192 trades or 2,048
// candles in each.
package market

import (
	"errors"
	"sync"

	"hedgehog/storage/sqlite"
)

// ErrContradiction is returned when imported data differs from stored data with the same id. The
// transaction is rolled back.
var ErrContradiction = errors.New("differs from stored data")

// DB is the market data in a database file.
type DB struct {
	file   *sqlite.File
	group  writeGroup
	buffer tradeBuffer

	digests digestCache
	spans   sync.Map // the last result of tradeSpans, by series
}

// New returns the market data in file.
func New(file *sqlite.File) *DB {
	return &DB{
		file: file, group: writeGroup{lead: make(chan struct{}, 1)},
		buffer: tradeBuffer{waiting: make(map[string]Batch), writable: make(map[string]bool)},
	}
}
