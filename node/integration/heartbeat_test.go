package integration_test

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/node"
)

// heartbeatMonitor counts the heartbeats of a problemRun, and can make Telegram fail.
type heartbeatMonitor struct {
	beats        atomic.Int64
	telegramDown atomic.Bool
}

func (m *heartbeatMonitor) configure(r *problemRun, c *node.Config) {
	c.Alerts.HeartbeatURL = "https://heartbeat.invalid/"
	c.Alerts.Transport = handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		switch {
		case request.URL.Host == "heartbeat.invalid":
			m.beats.Add(1)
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
		restart(false)
		m.want(t, 0, "after the loss of the key")
	})
}
