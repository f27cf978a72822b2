package gossip

import (
	"sync"

	"github.com/hashicorp/memberlist"
)

// delegate implements memberlist.Delegate. It publishes the node's metadata.
type delegate struct {
	mu      sync.Mutex
	meta    Meta
	leaving bool
}

var _ memberlist.Delegate = (*delegate)(nil)

// NodeMeta returns the encoded metadata. It is always shorter than memberlist's limit.
func (d *delegate) NodeMeta(int) []byte {
	d.mu.Lock()
	defer d.mu.Unlock()
	return appendMeta(nil, d.meta, d.leaving)
}

func (d *delegate) setMeta(m Meta) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.meta = m
}

func (d *delegate) setLeaving() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.leaving = d.meta.Failure == "" // otherwise the others take the node for failed
}

// The other methods do nothing: only metadata is published.

func (d *delegate) NotifyMsg([]byte)                {}
func (d *delegate) GetBroadcasts(int, int) [][]byte { return nil }
func (d *delegate) LocalState(bool) []byte          { return nil }
func (d *delegate) MergeRemoteState([]byte, bool)   {}
