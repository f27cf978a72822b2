package integration_test

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/node"
	"hedgehog/node/api"
)

// heartbeatMonitor counts the heartbeats of a problemRun, and can make Telegram fail.
type heartbeatMonitor struct {
	beats        atomic.Int64
	telegramDown atomic.Bool
	checkDeleted atomic.Bool
}

func (m *heartbeatMonitor) configure(r *problemRun, c *node.Config) {
	c.Alerts.HeartbeatURL = "https://heartbeat.invalid/"
	c.Alerts.Transport = handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		switch {
		case request.URL.Host == "heartbeat.invalid":
			m.beats.Add(1)
			if m.checkDeleted.Load() {
				_, _ = io.WriteString(w, "OK (not found)")
			}
		case m.telegramDown.Load() && strings.HasSuffix(request.URL.Path, "/sendMessage"):
			w.WriteHeader(http.StatusBadGateway)
		default:
			r.telegram.ServeHTTP(w, request)
		}
	})}
}

// want checks the number of heartbeats in the next two minutes.
func (m *heartbeatMonitor) want(t *testing.T, want int64, when string) {
	t.Helper()
	m.beats.Store(0)
	time.Sleep(2*time.Minute + time.Millisecond)
	if got := m.beats.Load(); got != want {
		t.Errorf("%d heartbeats %s, want %d", got, when, want)
	}
}

func TestNoLeaderSendsHeartbeatsWhileAlertsFail(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var m heartbeatMonitor
		r := startProblemRun(t, problemCase{nodes: 3, configure: m.configure})
		m.telegramDown.Store(true)
		userHalts(r)
		m.want(t, 0, "of the first leader")
		status, err := r.nodes["n1"].Cluster(t.Context())
		r.must(err)
		r.stop(status.Leader)
		m.want(t, 0, "of the second leader")
		m.telegramDown.Store(false)
		r.await("CRITICAL: halted", time.Now().Add(2*time.Minute))
		time.Sleep(90 * time.Second) // a follower may have delivered it before the leader's next attempt
		m.want(t, 2, "after the outage")
	})
}

func TestHeartbeatsEndWhenTheAccountHasLostItsKey(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var m heartbeatMonitor
		var hasKey bool
		r := startProblemRun(t, problemCase{configure: func(r *problemRun, c *node.Config) {
			m.configure(r, c)
			asRealExchange(r, c)
			if !hasKey {
				c.APIKey, c.APISecret = "", ""
			}
		}})
		restart := func(withKey bool) {
			r.stop("n1")
			hasKey = withKey
			r.start("n1")
			time.Sleep(10 * time.Second)
		}
		m.want(t, 2, "of a node that only collects data")
		restart(true)
		m.want(t, 2, "with the key")
		if r.received("WARNING: api key") || r.received("CRITICAL") {
			t.Errorf("alerts before the loss of the key: %q", r.inbox)
		}
		restart(false)
		m.want(t, 0, "after the loss of the key")
		r.await("WARNING: api key: No running node has an API key", time.Now())
		wantOnlyAdvisory(r, "No running node has an API key")
		restart(true)
		r.await("Solved: api key", time.Now().Add(2*time.Minute))
	})
}

func TestUnknownHeartbeatCheckIsAdvisory(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		var m heartbeatMonitor
		r := startProblemRun(t, problemCase{configure: m.configure})
		m.checkDeleted.Store(true)
		r.await("WARNING: alerts n1", time.Now().Add(4*time.Minute))
		wantOnlyAdvisory(r, "has no check")
		m.checkDeleted.Store(false)
		r.await("Solved: alerts n1", time.Now().Add(3*time.Minute))
	})
}

// wantOnlyAdvisory checks that the status has one problem besides notices, which contains a text and does not fail the doctor.
func wantOnlyAdvisory(r *problemRun, text string) {
	r.t.Helper()
	overview, err := r.nodes["n1"].Overview(r.t.Context())
	r.must(err)
	issues := slices.DeleteFunc(overview.Issues, func(i api.Issue) bool { return i.Severity == api.Notice })
	if len(issues) != 1 || !strings.Contains(issues[0].Text, text) || !issues[0].Advisory() {
		r.t.Errorf("problems %+v, want an advisory one with %q", issues, text)
	}
}
