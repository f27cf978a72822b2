package e2e_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gorilla/websocket"
)

// brake is a subscriber that reads trades only as far as a test allows. A replay at the fastest speed waits for its
// subscribers, so it stops a few trades later.
type brake struct {
	changed chan struct{}

	mu    sync.Mutex
	last  int64         // id of the last trade that was read
	until int64         // no trade is read after this id
	pause time.Duration // after each trade
}

// newBrake stops a replay that the node is starting. An earlier subscriber would start it without the node.
func newBrake(t testing.TB, m exchangeProcess) *brake {
	t.Helper()
	m.await("replay started")
	ws, _, err := websocket.DefaultDialer.DialContext(t.Context(), "ws"+strings.TrimPrefix(m.url, "http")+"/ws/"+strings.ToLower(symbol)+"@trade", nil)
	if err != nil {
		t.Fatal(err)
	}
	b := &brake{changed: make(chan struct{}, 1), until: m.newestTrade()}
	var reading sync.WaitGroup
	t.Cleanup(func() {
		_ = ws.Close()
		reading.Wait()
	})
	reading.Go(func() {
		var trade struct {
			ID   int64 `json:"t"`
			Time int64 `json:"T"` // keeps it out of ID
		}
		for ws.ReadJSON(&trade) == nil {
			for !b.read(trade.ID) {
				select {
				case <-b.changed:
				case <-t.Context().Done():
					return
				}
			}
		}
	})
	return b
}

// read reports whether the brake may go on after a trade, and pauses if so.
func (b *brake) read(id int64) bool {
	b.mu.Lock()
	b.last = id
	free, pause := id < b.until, b.pause
	b.mu.Unlock()
	if free {
		time.Sleep(pause)
	}
	return free
}

// allow lets the replay go on to a trade, with a pause after each.
func (b *brake) allow(until int64, pause time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.until, b.pause = until, pause
	select {
	case b.changed <- struct{}{}:
	default:
	}
}

// allowed returns about the id of the last trade that the replay can make.
func (b *brake) allowed() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return max(b.until, b.last)
}
