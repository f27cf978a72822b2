package live

import (
	"context"
	"net/http"
	"time"

	"github.com/gorilla/websocket"

	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/node/api"
)

// Source provides the data that a Server streams. The node implements it. Methods must be
// safe for concurrent use, and those without a context must not block.
type Source interface {
	// Cluster and Symbols return the latest state of the cluster that the node knows.
	Cluster() api.ClusterStatus
	Symbols() []api.ClusterSymbol
	// Changed returns a channel that is closed after a change of Cluster, Symbols or
	// Events. It may miss changes, so the caller must poll as well.
	Changed() <-chan struct{}
	// Events returns the events that are newer than a position, oldest first, and the
	// position after them. Position 0 returns all events that the node remembers.
	Events(after uint64) (events []api.ClusterEvent, position uint64)
	// Status returns the merged status of all nodes, and the names of the nodes that did
	// not respond within the timeout.
	Status(ctx context.Context, timeout time.Duration) (s api.Status, missing []string, err error)
	// Watch subscribes to a topic, no matter which node publishes it. The caller must call
	// release when it is done. An error is sent to the client.
	Watch(ctx context.Context, topic string) (sub *bus.Subscription, release func(), err error)
	// Now returns the node's time.
	Now() exchange.Micros
}

// Config has the intervals and limits of a Server.
type Config struct {
	// PollInterval is the maximum delay of a change that Source.Changed misses.
	PollInterval time.Duration
	// StatusInterval is the interval of heartbeats and of the nodes' status.
	StatusInterval time.Duration
	// StatusTimeout is the time that other nodes have to return their status.
	StatusTimeout time.Duration
	// WriteTimeout is the time after which a client that reads nothing is disconnected.
	WriteTimeout time.Duration
	// PingInterval is the interval of pings. A client is disconnected when it has not
	// responded for three intervals.
	PingInterval time.Duration
	// MaxEvents is the maximum number of cluster events in a frame. Older events are left
	// out.
	MaxEvents int
}

// DefaultConfig returns the configuration that nodes use.
func DefaultConfig() Config {
	return Config{
		PollInterval:   250 * time.Millisecond,
		StatusInterval: time.Second,
		StatusTimeout:  900 * time.Millisecond,
		WriteTimeout:   10 * time.Second,
		PingInterval:   10 * time.Second,
		MaxEvents:      100,
	}
}

// maxRequest is the maximum size of a frame from a client, in bytes.
const maxRequest = 8 << 10

// Server streams the data of a Source to any number of clients.
type Server struct {
	config Config
	source Source
}

// New returns a server that streams the data of source.
func New(c Config, source Source) *Server {
	return &Server{config: c, source: source}
}

// UpgradeError is the error of a request that cannot be upgraded to a websocket.
type UpgradeError struct {
	Status int // HTTP status to respond with
	Reason string
}

// Error returns the reason.
func (r *UpgradeError) Error() string { return r.Reason }

// Serve upgrades a request to a websocket and streams live data to its client. It blocks
// until the client disconnects or is disconnected, or until the request's context is done.
// If the cause of the context is access.ErrEnded, Serve asks the client to log in again.
//
// If the request cannot be upgraded, for example because it comes from a page of another
// origin, Serve returns a *UpgradeError and leaves the response to the caller.
func (s *Server) Serve(w http.ResponseWriter, r *http.Request) error {
	var refused *UpgradeError
	upgrader := websocket.Upgrader{
		HandshakeTimeout: s.config.WriteTimeout,
		Error: func(_ http.ResponseWriter, _ *http.Request, status int, reason error) {
			refused = &UpgradeError{status, reason.Error()}
		},
	}
	socket, err := upgrader.Upgrade(w, r, nil)
	switch {
	case refused != nil:
		return refused
	case err != nil:
		return nil // the client disconnected during the handshake
	}
	c := &connection{config: s.config, source: s.source, socket: socket, frames: make(chan api.LiveFrame), requests: make(chan []byte)}
	c.run(r.Context())
	return nil
}
