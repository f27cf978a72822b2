package account

import (
	"testing"
	"time"
)

// SetRemainderTimeout sets how long "hedgehog halt --sell" waits for remainders, until the test ends.
func SetRemainderTimeout(tb testing.TB, d time.Duration) {
	usual := remainderTimeout
	remainderTimeout = d
	tb.Cleanup(func() { remainderTimeout = usual })
}

// SetAddTimeout sets how long "hedgehog position add" waits for its order, until the test ends.
func SetAddTimeout(tb testing.TB, d time.Duration) {
	usual := addTimeout
	addTimeout = d
	tb.Cleanup(func() { addTimeout = usual })
}
