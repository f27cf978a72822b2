package httpapi

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"hedgehog/node/api/access"
	"hedgehog/storage/sqlite"
)

// lanes has the endpoints whose lane does not follow from their role; see laneOf.
var lanes = map[string]sqlite.Lane{
	"POST /api/v1/halt":  sqlite.Own,
	"GET /api/v1/export": sqlite.Downloads,

	"POST /api/v1/previews/live": sqlite.Searches,

	"GET /api/v1/status": sqlite.Lookups, "GET /api/v1/overview": sqlite.Lookups, "GET /api/v1/account": sqlite.Lookups,
	"GET /api/v1/balances": sqlite.Lookups, "GET /api/v1/positions": sqlite.Lookups, "GET /api/v1/profit": sqlite.Lookups,
	"GET /api/v1/symbols": sqlite.Lookups, "GET /api/v1/symbols/{symbol}": sqlite.Lookups, "GET /api/v1/baskets": sqlite.Lookups,
	"GET /api/v1/why": sqlite.Lookups, "GET /api/v1/cluster": sqlite.Lookups, "GET /api/v1/cluster/symbols": sqlite.Lookups,
	"GET /api/v1/live": sqlite.Lookups, "GET /api/v1/watch": sqlite.Lookups, "GET /metrics": sqlite.Lookups, "GET /readyz": sqlite.Lookups,
}

// laneOf returns the database connections that a user's request gets. A new read counts as a search until lanes says otherwise.
func laneOf(e endpoint) sqlite.Lane {
	if lane, listed := lanes[e.pattern]; listed {
		return lane
	}
	if e.role == access.Read || strings.HasPrefix(e.pattern, http.MethodGet) {
		return sqlite.Searches
	}
	return sqlite.Changes
}

// A node sends up to maxLongLists responses at a time that may have more than longList rows. They stay in memory after their queries.
const (
	longList     = 1000
	maxLongLists = 4
)

// inLane returns the handler of an endpoint for users' requests, which never take the connections that trading needs.
func (srv *Server) inLane(e endpoint) handler {
	lane := laneOf(e)
	return func(w http.ResponseWriter, r *http.Request) error {
		if rows, _ := strconv.Atoi(r.URL.Query().Get("limit")); rows > longList {
			defer srv.longLists.Add(-1)
			if srv.longLists.Add(1) > maxLongLists {
				return sqlite.ErrBusy
			}
		}
		return e.handle(w, r.WithContext(sqlite.InLane(r.Context(), lane)))
	}
}

// Lookups do much of their work outside of the database. If dozens of them ran at a time, Raft and the leases would wait too long for
// a processor. So maxLookups have a turn at a time. A turn ends after maxTurn, since a lookup can also wait for a node or its client.
const (
	maxLookups = 2
	maxTurn    = 251 * time.Millisecond
)

// turns has a value for each lookup that has a turn.
type turns chan struct{}

// limit returns the handler of an endpoint, which waits for its turn if it is a lookup.
func (t turns) limit(e endpoint) handler {
	if laneOf(e) != sqlite.Lookups {
		return e.handle
	}
	return func(w http.ResponseWriter, r *http.Request) error {
		select {
		case t <- struct{}{}:
		case <-r.Context().Done():
			return context.Cause(r.Context())
		}
		end := sync.OnceFunc(func() { <-t })
		defer end()
		defer time.AfterFunc(maxTurn, end).Stop()
		return e.handle(w, r)
	}
}
