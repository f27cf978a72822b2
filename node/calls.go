package node

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"hedgehog/cluster/peer"
	"hedgehog/node/httpapi"
	"hedgehog/node/member"
)

const (
	// lateAnswerWait is how long after a query's deadline its connection waits for the answer.
	lateAnswerWait = 5 * time.Second
	// maxLateAnswer is the size in bytes from which a late answer costs more than a new connection.
	maxLateAnswer = 64 << 10
)

// portCalls sends and serves HTTP calls between nodes on their TLS port, which authenticates both
// ends.
type portCalls struct {
	*http.Transport
	listener net.Listener
	serving  context.Context // ends when Serve returns
	stop     context.CancelFunc
	queries  *sync.RWMutex // each goroutine of RoundTrip holds a read lock, so that Serve can wait for them
}

func openCalls(port member.Port, address func(node string) (string, error)) member.Calls {
	transport := &http.Transport{
		// The host of a URL is the name of the node.
		DialContext: func(ctx context.Context, _, host string) (net.Conn, error) {
			node, _, err := net.SplitHostPort(host)
			if err != nil {
				return nil, err
			}
			at, err := address(node)
			if err != nil {
				return nil, err
			}
			return port.Dial(ctx, peer.Call, at, node)
		},
		MaxIdleConnsPerHost: 48, // more than the steps in progress, each of which would otherwise need a handshake
		IdleConnTimeout:     time.Minute,
	}
	serving, stop := context.WithCancel(context.Background())
	return portCalls{transport, port.Listener(peer.Call), serving, stop, new(sync.RWMutex)}
}

// Serve implements member.Calls.
func (c portCalls) Serve(ctx context.Context, handler http.Handler) error {
	defer func() {
		c.stop()
		c.queries.Lock()
		defer c.queries.Unlock()
		c.CloseIdleConnections()
	}()
	return httpapi.Serve(ctx, c.listener, handler, func(ctx context.Context, conn net.Conn) context.Context {
		return member.WithCaller(ctx, peer.PeerName(conn))
	}, nil)
}

// RoundTrip implements member.Calls. A query that misses its deadline fails at once, but its connection waits for the answer, and
// is used again. http.Transport would close it. Nodes that are slow for a moment would then need a TLS handshake for each
// query, which keeps them slow.
func (c portCalls) RoundTrip(r *http.Request) (*http.Response, error) {
	caller := r.Context()
	deadline, limited := caller.Deadline()
	ended := caller.Err() != nil || c.serving.Err() != nil
	if !limited || !member.IsQuery(r) || ended {
		return c.Transport.RoundTrip(r)
	}
	ctx, cancel := context.WithDeadline(c.serving, deadline.Add(lateAnswerWait))
	var response *http.Response
	answered := make(chan error)
	c.queries.RLock()
	go func() {
		defer c.queries.RUnlock()
		var err error
		response, err = c.Transport.RoundTrip(r.WithContext(ctx))
		select {
		case answered <- err:
		case <-caller.Done():
			if err == nil {
				_, _ = io.Copy(io.Discard, io.LimitReader(response.Body, maxLateAnswer))
				_ = response.Body.Close()
			}
			cancel()
		}
	}()
	select {
	case err := <-answered:
		context.AfterFunc(caller, cancel) // the caller still reads the body
		return response, err
	case <-caller.Done():
		if errors.Is(caller.Err(), context.Canceled) {
			cancel()
		}
		return nil, context.Cause(caller)
	}
}
