package parts

import (
	"sync"
	"time"

	"hedgehog/cluster"
	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/node/process/metrics"
)

// takeovers knows how symbols came to this node from others. Its zero value is empty.
type takeovers struct {
	mu     sync.Mutex
	latest map[string]*takeover // by symbol; guarded by mu
}

type takeover struct {
	api.Takeover
	epoch uint64
	idle  time.Time // since when the symbol is not traded; zero before the lease, and if that is not known
}

// begin notes that a symbol has been assigned to this node.
func (ts *takeovers) begin(before, after cluster.Assignment, how metrics.Takeover) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if after.Epoch != before.Epoch+1 {
		return // the node has missed an owner
	}
	if ts.latest == nil {
		ts.latest = make(map[string]*takeover)
	}
	t := &takeover{Takeover: api.Takeover{From: before.Node, TimeUS: exchange.MicrosOf(after.Since)}, epoch: after.Epoch}
	if how == metrics.HandedOver { // otherwise the previous owner has failed or was shut down
		t.Reason = api.TakeoverHandover
	}
	ts.latest[after.Symbol] = t
}

// measure completes the takeovers of the symbols that this node has the lease for and that are ready.
func (ts *takeovers) measure(roles map[string]cluster.Role, ready func(symbol string) bool, now time.Time) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	for symbol, t := range ts.latest {
		role := roles[symbol]
		if t.PauseMS != nil || role.Epoch != t.epoch || !role.HasLease || role.Gap.Since.IsZero() {
			continue
		}
		t.idle = role.Gap.Since
		if t.Reason = api.TakeoverHandover; role.Gap.Expired {
			t.Reason = api.TakeoverFailure
		}
		if ready(symbol) {
			t.end(now)
		}
	}
}

// resumed notes that the stream of a symbol has connected. measure would notice that only with the next renewal.
func (ts *takeovers) resumed(symbol string, now time.Time) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if t := ts.latest[symbol]; t != nil && t.PauseMS == nil && !t.idle.IsZero() {
		t.end(now)
	}
}

func (t *takeover) end(now time.Time) { t.PauseMS = new(now.Sub(t.idle).Milliseconds()) }

// of returns the takeover that has led to an assignment, or nil.
func (ts *takeovers) of(a cluster.Assignment) *api.Takeover {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if t := ts.latest[a.Symbol]; t != nil && t.epoch == a.Epoch {
		return new(t.Takeover)
	}
	return nil
}
