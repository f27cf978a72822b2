package member

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"hedgehog/cluster/lease"
)

// TCP can deliver a call long after its sender has given up. A resume or a looser stop-loss would then overwrite what the user
// has decided since. So a call expires when its sender stops waiting. Clocks may differ, so that time is given as the receiver's
// uptime, which the sender knows from earlier answers.
const (
	expiresHeader = "Hedgehog-Expires" // of a call
	uptimeHeader  = "Hedgehog-Uptime"  // of its answer
)

var errExpired = errors.New("the call has arrived too late")

// IsQuery reports whether a call to another node does no harm if it arrives late.
func IsQuery(r *http.Request) bool { return r.Header.Get(expiresHeader) == "" }

// uptime is a time on the monotonic clock of one run of a node.
type uptime struct {
	incarnation int64
	elapsed     time.Duration
}

func (u uptime) String() string { return fmt.Sprintf("%d %d", u.incarnation, u.elapsed) }

// parseUptime returns the zero value, which matches no run, for an invalid text.
func parseUptime(text string) (u uptime) {
	if _, err := fmt.Sscanf(text, "%d %d", &u.incarnation, &u.elapsed); err != nil {
		return uptime{}
	}
	return u
}

// uptimes estimates the uptimes of other nodes. Its zero value knows none.
type uptimes struct {
	mu     sync.Mutex
	byNode map[string]uptimeReading
}

type uptimeReading struct {
	uptime
	received time.Time
}

// at returns an uptime that the node has certainly reached at a time of this node's clock.
func (r uptimeReading) at(t time.Time) uptime {
	if r.incarnation == 0 {
		return uptime{}
	}
	since := t.Sub(r.received)
	return uptime{r.incarnation, r.elapsed + since - since/1e6*2*lease.MaxDrift}
}

// record takes the uptime in a node's answer, unless an earlier answer gives a better estimate.
func (us *uptimes) record(node string, u uptime, received time.Time) {
	us.mu.Lock()
	defer us.mu.Unlock()
	if us.byNode == nil {
		us.byNode = make(map[string]uptimeReading)
	}
	if known := us.byNode[node]; known.incarnation != u.incarnation || known.at(received).elapsed < u.elapsed {
		us.byNode[node] = uptimeReading{u, received}
	}
}

// of returns the best reading of a node's uptime. It is zero for an unknown node.
func (us *uptimes) of(node string) uptimeReading {
	us.mu.Lock()
	defer us.mu.Unlock()
	return us.byNode[node]
}

// doExpiring sends a request that expires with its context, or after changeTimeout. A receiver refuses it if this node's estimate
// of its uptime is missing or too low, so the request is repeated once with the uptime from that answer.
func (c *rpc) doExpiring(r *http.Request) (*http.Response, error) {
	ctx, node := r.Context(), r.URL.Host
	for range 2 {
		body, err := r.GetBody()
		if err != nil {
			return nil, err
		}
		r = r.Clone(ctx)
		r.Body = body
		left := changeTimeout
		if deadline, ok := ctx.Deadline(); ok {
			left = min(left, time.Until(deadline))
		}
		r.Header.Set(expiresHeader, c.uptimes.of(node).at(c.now().Add(left)).String())
		response, err := c.client.Do(r)
		if err != nil {
			return nil, err
		}
		c.uptimes.record(node, parseUptime(response.Header.Get(uptimeHeader)), c.now())
		if response.StatusCode != http.StatusPreconditionFailed {
			return response, nil
		}
		_ = response.Body.Close()
	}
	return nil, errExpired
}

// refuseExpired returns a handler that passes on only the calls that have not expired.
func (c *rpc) refuseExpired(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		text := r.Header.Get(expiresHeader)
		if text == "" {
			next.ServeHTTP(w, r)
			return
		}
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, MaxCall)) // it can arrive later than the header
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		expires, now := parseUptime(text), uptime{c.started.UnixMicro(), c.now().Sub(c.started)}
		w.Header().Set(uptimeHeader, now.String())
		if expires.incarnation != now.incarnation || expires.elapsed < now.elapsed {
			w.WriteHeader(http.StatusPreconditionFailed)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		next.ServeHTTP(w, r)
	})
}
