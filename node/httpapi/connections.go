package httpapi

import (
	"fmt"
	"net/http"
	"sync"

	"hedgehog/node/api/access"
)

const (
	// maxLiveConnections is how many live connections a node has at a time.
	maxLiveConnections = 128
	// maxLiveConnectionsPerToken is how many of them one token may have, in all its sessions.
	maxLiveConnectionsPerToken = 32
)

// liveConnections counts the live connections, which are the answers to GET /live and GET
// /watch, so that one caller cannot take them all. The zero value is ready.
type liveConnections struct {
	mu      sync.Mutex // guards what follows
	all     int
	byToken map[string]int // by name; empty: local access without a token
}

// add counts a connection of the caller until release is called. It returns an error
// with status 429 or 503 when there are too many.
func (f *liveConnections) add(c access.Caller) (release func(), err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if c.Kind != access.Local && f.byToken[c.Name] >= maxLiveConnectionsPerToken {
		return nil, &requestError{status: http.StatusTooManyRequests, reason: fmt.Sprintf(
			"token %s has %d live connections to this node, the limit per token: close browser tabs or commands that use it, or create another token", c.Name, maxLiveConnectionsPerToken)}
	}
	if f.all >= maxLiveConnections {
		return nil, &requestError{status: http.StatusServiceUnavailable, reason: fmt.Sprintf(
			"this node has %d live connections, which is its limit: close some browser tabs or commands, or use another node", maxLiveConnections)}
	}
	if f.byToken == nil {
		f.byToken = make(map[string]int)
	}
	f.all++
	f.byToken[c.Name]++
	return func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.all--
		if f.byToken[c.Name]--; f.byToken[c.Name] == 0 {
			delete(f.byToken, c.Name)
		}
	}, nil
}
