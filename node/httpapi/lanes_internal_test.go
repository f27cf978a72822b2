package httpapi

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/node/api/access"
	"hedgehog/storage/sqlite"
)

func TestOnlyAHaltSharesConnectionsWithTrading(t *testing.T) {
	endpoints := new(Server).endpoints()
	for _, e := range endpoints {
		var lane sqlite.Lane
		e.handle = func(_ http.ResponseWriter, r *http.Request) error {
			lane = sqlite.LaneOf(r.Context())
			return nil
		}
		_ = new(Server).inLane(e)(nil, httptest.NewRequest(http.MethodGet, "/", nil))
		if (lane == sqlite.Own) != (e.pattern == "POST /api/v1/halt") || lane == sqlite.Changes && e.role == access.Read {
			t.Errorf("%s for the role %s is in lane %d", e.pattern, e.role, lane)
		}
	}
	for pattern := range lanes {
		if !slices.ContainsFunc(endpoints, func(e endpoint) bool { return e.pattern == pattern }) {
			t.Errorf("%s has a lane, but is no endpoint", pattern)
		}
	}
}

func TestBusyNodeSaysWhenToTryAgain(t *testing.T) {
	srv, answer := &Server{log: slog.New(slog.DiscardHandler)}, httptest.NewRecorder()
	srv.writeError(answer, httptest.NewRequest(http.MethodGet, "/", nil), fmt.Errorf("read the audit log: %w", sqlite.ErrBusy))
	if answer.Code != http.StatusServiceUnavailable || answer.Header().Get("Retry-After") == "" {
		t.Errorf("status %d with %v, want 503 and Retry-After", answer.Code, answer.Header())
	}
}

func TestLongListsAreLimitedAndShortOnesAreNot(t *testing.T) {
	var list handler
	depth := 0
	get := func(limit string) error { return list(nil, httptest.NewRequest(http.MethodGet, "/?limit="+limit, nil)) }
	var e endpoint
	e.handle = func(_ http.ResponseWriter, r *http.Request) error {
		if r.URL.Query().Get("limit") == "1000" {
			return nil
		}
		depth++
		return errors.Join(get("1000"), get("1001")) // while this one is being sent
	}
	list = new(Server).inLane(e)
	for round := 1; round <= 2; round++ {
		if err := get("1001"); !errors.Is(err, sqlite.ErrBusy) || depth != 4*round {
			t.Errorf("%d long lists after round %d, then %v; want 4 in each and a refusal", depth, round, err)
		}
	}
}

func TestLookupsTakeTurnsAndAHaltDoesNot(t *testing.T) {
	for _, tt := range []struct {
		pattern    string
		each, want time.Duration // of one request, and of six
	}{
		{"GET /api/v1/positions", 10 * time.Millisecond, 30 * time.Millisecond},
		{"GET /api/v1/live", time.Hour, time.Hour + 2*maxTurn},
		{"POST /api/v1/halt", time.Second, time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			e := endpoint{pattern: tt.pattern}
			e.handle = func(http.ResponseWriter, *http.Request) error {
				time.Sleep(tt.each)
				return nil
			}
			handle, began := make(turns, maxLookups).limit(e), time.Now()
			var requests sync.WaitGroup
			for range 6 {
				requests.Go(func() { _ = handle(nil, httptest.NewRequest(http.MethodGet, "/", nil)) })
			}
			if requests.Wait(); time.Since(began) != tt.want {
				t.Errorf("six requests of %s took %v, want %v", tt.pattern, time.Since(began), tt.want)
			}
		})
	}
}
